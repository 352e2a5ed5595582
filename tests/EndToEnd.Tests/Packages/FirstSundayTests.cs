using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using CliWrap;
using CliWrap.Buffered;
using Microsoft.Playwright;
using NannyOrleans.Browsing;
using NannyOrleans.Scripts.Tests;
using static Microsoft.Playwright.Assertions;

namespace NannyOrleans.EndToEnd.Tests.Packages;

/// <summary>From a host with nothing of ours to a Sunday on which all kinds of updates are installed: one line and a few clicks.</summary>
/// <remarks>
/// Packages, apt, systemd, LXC, Docker, TLS and the browser are real. Proxmox VE's commands, the template and the VM are the lab's, the
/// helper script is our own, and the clocks of server and agent are set forward. The network has no way out, and no DHCP.
/// </remarks>
[Collection(nameof(PackageTests))]
public sealed class FirstSundayTests : IDisposable
{
    private const int Web = 100;
    private const int Shop = 101;
    private const int Wiki = 102;
    private const int ItsOwn = 103;
    private const int Vm = 201;

    private const string Address = "10.99.0.103";
    private const string Url = $"https://{Address}:8443";
    private const string Repository = "http://10.99.255.254/repo";

    // "Advanced" and "Proceed" on the warning of an unknown authority. A browser without a window has no such page.
    private const int ClicksOfTheWarning = 2;

    private const string ComposeProject = """
        lab-image shop:1 one
        mkdir -p /opt/shop; cd /opt/shop
        echo 'services: {web: {image: "127.0.0.1:5000/shop:1", network_mode: host, restart: unless-stopped}}' >compose.yaml
        docker compose up -d
        lab-image shop:1 two
        """;

    private const string HelperScript = """
        mkdir -p /srv/www/main/ct
        echo 'echo 2.0 >~/.my-wiki' >/srv/www/main/ct/wiki.sh
        echo 1.0 >/root/.my-wiki
        echo 'bash -c "$(curl -fsSL http://127.0.0.1:8000/main/ct/wiki.sh)"' >/usr/bin/update
        setsid busybox httpd -p 127.0.0.1:8000 -h /srv/www </dev/null >/dev/null 2>&1
        """;

    private readonly DataDirectory directory = new();
    private SystemdMachine machine = null!;
    private string password = string.Empty;
    private string token = string.Empty;

    public void Dispose() => directory.Dispose();

    [Long]
    [Fact]
    public async Task One_line_and_ten_clicks_update_a_container_an_image_a_helper_script_and_a_VM_under_protection()
    {
        Releases.Need();
        var key = await BuildRepository();
        await DebianBase.Path("template");
        await DebianBase.Path("docker");
        await using var booted = machine = await SystemdMachine.BootAlone([(directory.PathOf("repo"), "/opt/repo"), .. InnerLab.Shared]);
        await MakeHost();
        string[] before = ["1.18.0", "one", "1.0", "1.18.0"];
        Assert.Equal(before, await Versions());

        var line = $"curl -fsSL {Repository}/setup.sh | bash -s -- --key {key} --repository {Repository} --ip {Address}/16 "
            + "--update-commands --yes";
        var clock = Stopwatch.StartNew();
        var said = await machine.RunToEnd(line);
        Note($"The line took {clock.Elapsed.TotalSeconds:F0} s:\n{said}");
        await Its_last_words_lead_to_a_server_that_protects_and_runs_nothing_of_others(said);

        var clicks = await GoThroughTheChecklist();
        Note($"Clicks: {clicks}");
        Assert.InRange(clicks, 1, 10);
        Assert.Equal(before, await Versions());

        await AwaitSunday();
        Assert.Equal(["1.24.0", "two", "2.0", "1.24.0"], await Versions());
        await The_line_run_again_changes_nothing(line);
    }

    [Long]
    [Fact]
    public async Task One_line_rebuilds_a_lost_server_at_its_old_address_and_at_a_new_one()
    {
        Releases.Need();
        var key = await BuildRepository();
        await DebianBase.Path("template");
        await DebianBase.Path("docker");
        await using var booted = machine = await SystemdMachine.BootAlone([(directory.PathOf("repo"), "/opt/repo"), .. InnerLab.Shared]);
        await MakeHost();
        var line = $"curl -fsSL {Repository}/setup.sh | bash -s -- --key {key} --repository {Repository} --yes";
        password = Regex.Match(await machine.RunToEnd($"{line} --ip {Address}/16"), @"Password: +(\S+)").Groups[1].Value;
        var agent = Regex.Match(await machine.Succeed("nannyagent status"), "as agent [0-9A-Z]+").Value;
        await machine.Succeed($"""
            pct exec {ItsOwn} -- nanny-api backup nightly </dev/null &&
                pct exec {ItsOwn} -- tar -C /var/backups/nannyorleans -c nightly | tar -C /root -x --no-same-owner
            """);

        foreach (var (address, option) in new[] { (Address, ""), ("10.99.0.77", "--ip 10.99.0.77/16") })
        {
            await machine.Succeed($"pct stop {ItsOwn} && pct destroy {ItsOwn}");
            var said = await machine.RunToEnd($"{line} --restore /root/nightly {option}");
            Note(said);
            Assert.Contains(option is "" ? "reconnect by themselves" : "Already registered", said, StringComparison.Ordinal);
            await Waiting.Until(
                () => machine.Succeed("sleep 2; nannyagent status"),
                status => Regex.IsMatch(status, $"(?s){agent} at https://{address}:8443.*server: +connected"),
                "the same agent to connect",
                TimeSpan.FromMinutes(4));
        }
    }

    private async Task<string> BuildRepository()
    {
        string[] options =
        [
            "--repository", directory.PathOf("repo"), "--sign", directory.PathOf("release.key"), "--version", Releases.Old,
            "--programs", $"{BuiltProgram.Repository}/artifacts",
        ];
        var built = await Cli.Wrap($"{BuiltProgram.Repository}/nanny").WithArguments(["package", .. options])
            .WithEnvironmentVariables(variables => variables.Set("NANNY_COMPRESSOR", "none")).ExecuteBufferedAsync();
        return Regex.Match(built.StandardOutput, "release key: ([0-9a-f]{64})").Groups[1].Value;
    }

    private async Task MakeHost()
    {
        await machine.BecomeNode(
            $"guest {Web} lxc pve9 on web", $"guest {Shop} lxc pve9 on shop docker", $"guest {Wiki} lxc pve9 on wiki docker",
            $"guest {Vm} qemu pve9 on cloud");
        await machine.Inside(Shop, ["sh", "-ec", ComposeProject]);
        await machine.Inside(Wiki, ["sh", "-ec", HelperScript]);
    }

    // Read beside the agent: the container's package, the image, the application and the VM's package.
    private async Task<string[]> Versions()
    {
        var inVm = JsonNode.Parse(await machine.Succeed($"qm guest exec {Vm} -- cat /usr/share/lab-web/version"))!;
        string[] read =
        [
            await machine.Inside(Web, ["cat", "/usr/share/lab-web/version"]),
            await machine.Inside(Shop, ["docker", "exec", "shop-web-1", "/bin/busybox", "cat", "/version"]),
            await machine.Inside(Wiki, ["cat", "/root/.my-wiki"]),
            $"{inVm["out-data"]}",
        ];
        return [.. read.Select(version => version.Trim())];
    }

    private async Task Its_last_words_lead_to_a_server_that_protects_and_runs_nothing_of_others(string said)
    {
        var end = Regex.Match(said, @"Address: +(\S+)\s+Authority: +(\S+).*\s+User name: +admin\s+Password: +(\S+)");
        Assert.Equal(Url, end.Groups[1].Value);
        password = end.Groups[3].Value;
        var pinned = await machine.Succeed("openssl x509 -in /etc/nannyagent/authority.pem -outform der | sha256sum");
        Assert.Equal(end.Groups[2].Value, pinned[..64]);
        Assert.Contains($"api_url: {Url}\n", await machine.Succeed("cat /etc/nannyagent/config.yml"));

        await SignIn();
        Assert.Equal("snapshot-or-backup", $"{(await Ask("/api/protections/default"))["spec"]!["method"]}");
        Assert.Empty((await Ask("/api/schedules")).AsArray());
        Assert.Empty((await Ask("/api/guest-settings")).AsArray());
        Assert.False((bool)(await Ask("/api/advisories"))["download"]!);
        Assert.Matches(
            $@"(?s)^nannyorleans:.*{Repository} \./ Packages.*nannyctl:.*{Repository} \./ Packages",
            await machine.Inside(ItsOwn, ["apt-cache", "policy", "nannyorleans", "nannyctl"]));
    }

    // All that is pressed goes through Click, also the fields that are typed in.
    private async Task<int> GoThroughTheChecklist()
    {
        var program = directory.PathOf("browser");
        await File.WriteAllTextAsync(program, $"#!/bin/sh\nexec nsenter --net={machine.Network} {Chromium.Path} \"$@\"\n");
        File.SetUnixFileMode(program, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        await using var chromium = await Chromium.Start(program, Address);
        var page = await chromium.Browser.NewPageAsync(new() { IgnoreHTTPSErrors = true, TimezoneId = Chromium.Zone.Id });
        var patience = (float)Waiting.Limit.TotalMilliseconds;
        page.SetDefaultTimeout(patience);
        var clicks = ClicksOfTheWarning;

        await page.GotoAsync(Url);
        await Type("User name", "admin");
        await Type("Password", password);
        await Click(Button("Sign in"));
        await page.Locator(Chromium.Live).WaitForAsync(new() { State = WaitForSelectorState.Attached });
        var list = page.GetByRole(AriaRole.Region, new() { Name = "Get started" });
        await Click(Button("Set up"));
        await Shows("next run on Sun ");
        await Shows("Update 1 VM");
        await Shows("Update 1 Compose project");
        await Shows("Run 1 helper script");
        await Click(Button("Turn on selected"));
        await Expect(Button("Turn on selected")).ToHaveCountAsync(0, new() { Timeout = patience });

        // The other answer is one click too, and needs the internet.
        await Click(Button("Leave off"));
        await Shows("4 of 5 done");
        await The_plain_port_only_lets_a_browser_sign_in_once_it_is_opened(chromium);
        return clicks;

        ILocator Button(string name) => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

        Task Shows(string text) => Expect(list).ToContainTextAsync(text, new() { Timeout = patience });

        Task Click(ILocator place)
        {
            clicks++;
            return place.ClickAsync();
        }

        async Task Type(string label, string text)
        {
            await Click(page.GetByLabel(label, new() { Exact = true }));
            await page.Keyboard.TypeAsync(text);
        }
    }

    // Only here is the server's address not localhost, which a browser treats like HTTPS.
    private async Task The_plain_port_only_lets_a_browser_sign_in_once_it_is_opened(Chromium chromium)
    {
        Assert.Contains("plain-port-closed", await machine.Succeed($"curl -s http://{Address}:8090/api/agents"));
        await machine.Succeed($"{Curl("/api/server/plain-port/open")} -X POST");
        var page = await chromium.Browser.NewPageAsync(new() { TimezoneId = Chromium.Zone.Id });
        page.SetDefaultTimeout((float)Waiting.Limit.TotalMilliseconds);
        await page.GotoAsync($"http://{Address}:8090");
        await page.GetByLabel("User name").FillAsync("admin");
        await page.GetByLabel("Password", new() { Exact = true }).FillAsync(password);
        await page.Keyboard.PressAsync("Enter");
        await page.Locator(Chromium.Live).WaitForAsync(new() { State = WaitForSelectorState.Attached });
    }

    // Nobody starts the run: the clocks are set to a minute before it.
    private async Task AwaitSunday()
    {
        var start = (DateTimeOffset)(await Ask("/api/schedules/guests"))["next"]!["start"]!;
        var local = TimeZoneInfo.ConvertTime(start, Chromium.Zone);
        Assert.Equal((DayOfWeek.Sunday, 3), (local.DayOfWeek, local.Hour));
        await SetClocks(Math.Max(0, (long)(start - DateTimeOffset.UtcNow).TotalSeconds - 60));
        await SignIn();

        var runs = await Waiting.Until(
            () => AskLater("/api/schedules/guests/runs"),
            all => all.AsArray().Any(one => one!["ended_at"] is not null),
            "Sunday's run to end",
            TimeSpan.FromMinutes(12));
        var run = await Ask($"/api/schedules/guests/runs/{Assert.Single(runs.AsArray())!["id"]}");
        Note($"{run}");
        var updated = new List<string>();
        foreach (var target in run["targets"]!.AsArray().Where(target => target!["operation_id"] is not null))
        {
            var task = await Ask($"/api/patches/{target!["operation_id"]}");
            Assert.True($"{task["status"]}" is "succeeded", $"{task}");
            if (task["packages"] is JsonArray { Count: > 0 })
            {
                Assert.True(task["evidence"]?["snapshot"] is not null, $"No snapshot: {task}");
                updated.Add($"{task["name"]} {task["source"] ?? "packages"}");
            }
        }

        Assert.Superset(new HashSet<string> { "web packages", "shop compose", "wiki application", "cloud packages" }, updated.ToHashSet());
        foreach (var vmid in (int[])[Web, Shop, Wiki, Vm])
        {
            Assert.Contains("nanny-", await machine.Succeed($"{(vmid is Vm ? "qm" : "pct")} listsnapshot {vmid}"));
        }
    }

    private async Task SetClocks(long secondsAhead)
    {
        var unit = $"""
            [Service]
            Environment=LD_PRELOAD=/usr/lib/faketime.so FAKETIME=+{secondsAhead} FAKETIME_DONT_FAKE_MONOTONIC=1
            Environment=FAKETIME_FORCE_MONOTONIC_FIX=0
            """;
        File.Copy("/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1", directory.PathOf("repo/faketime.so"));
        await machine.Write("/etc/systemd/system/nannyagent.service.d/clock.conf", unit);
        await machine.Succeed($"""
            set -e
            systemctl stop nannyagent
            {InstallerNode.Lab} clock {secondsAhead}
            cp /opt/repo/faketime.so /usr/lib/
            pct exec {ItsOwn} -- sh -c 'cat >/usr/lib/faketime.so' </usr/lib/faketime.so
            pct exec {ItsOwn} -- sh -ec 'cd /etc/systemd/system; mkdir -p nanny-api.service.d; cat >nanny-api.service.d/clock.conf
                systemctl daemon-reload; systemctl restart nanny-api' </etc/systemd/system/nannyagent.service.d/clock.conf
            systemctl daemon-reload
            systemctl start nannyagent
            """);
    }

    private async Task The_line_run_again_changes_nothing(string line)
    {
        await machine.Succeed($"{Curl("/api/protections/default")} --request DELETE");
        var said = await machine.RunToEnd(line);
        Assert.Matches($"(?s)Container {ItsOwn} on pve9 is from an earlier run.*Already registered.*{password}", said);
        Assert.Empty((await Ask("/api/protections")).AsArray());
        Assert.Equal("4\n", await machine.Succeed("ls /etc/pve/lxc | wc -l"));
    }

    private async Task SignIn()
    {
        var form = $"grant_type=password&client_id=nanny-cli&scope=api&username=admin&password={password}";
        token = $"{JsonNode.Parse(await machine.Succeed($"{Curl("/connect/token", isSignedIn: false)} -d '{form}'"))!["access_token"]}";
    }

    private string Curl(string path, bool isSignedIn = true) =>
        $"curl -sS --fail-with-body --cacert /etc/nannyagent/authority.pem {Url}{path}"
        + (isSignedIn ? $" -H 'Authorization: Bearer {token}'" : string.Empty);

    private async Task<JsonNode> Ask(string path) => JsonNode.Parse(await machine.Succeed(Curl(path)))!;

    // Each look starts programs in the machine, so there is a pause between two.
    private async Task<JsonNode> AskLater(string path) => JsonNode.Parse(await machine.Succeed($"sleep 3; {Curl(path)}"))!;

    private static void Note(string figures) => TestContext.Current.TestOutputHelper!.WriteLine(figures);
}
