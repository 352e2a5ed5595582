using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace NannyOrleans.EndToEnd.Tests.Packages;

/// <summary>The packages from installing to purging, on a Debian that systemd has booted, by the commands that people type.</summary>
[Collection(nameof(PackageTests))]
public sealed partial class PackageTests(Releases releases) : IClassFixture<Releases>
{
    private const int Guest = 600;
    private const string AptGet = "DEBIAN_FRONTEND=noninteractive apt-get -qq -y";

    // The homelab of docs/large-fleets.md has twenty.
    private static readonly int Containers = int.Parse(Environment.GetEnvironmentVariable("NANNY_PACKAGE_CONTAINERS") ?? "1");

    private readonly string url = $"http://127.0.0.1:{Port.Free()}";
    private readonly string secure = $"https://127.0.0.1:{Port.Free()}";
    private SystemdMachine machine = null!;
    private string token = string.Empty;

    [Fact]
    public async Task Packages_are_installed_patch_a_container_are_upgraded_under_a_job_and_leave_nothing()
    {
        Releases.Need();
        await using var booted = machine = await SystemdMachine.Boot(null, [releases.Shared, .. InnerLab.Shared]);
        await Prepare($"{url};{secure}");
        await MakeItAHost();
        await Packages_and_the_install_line_lead_to_pending_updates();
        await Further_members_need_no_approval();
        await The_host_moves_to_https_and_keeps_its_registration();
        await The_server_is_upgraded_while_a_container_is_patched();

        await machine.Succeed("nannyctl host upgrade pve9 --yes");
        Assert.Equal(Releases.New, (string?)(await Ask("/api/agents/pve9"))["agent_version"]);
        Assert.Contains("not newer", await machine.Try("/usr/lib/nannyagent/upgrade 0.0.9-1"));
        await machine.Succeed("systemctl start nanny-backup && nanny-api audit verify");
        await machine.Succeed($"curl -fsSL {url}/install.sh | sh -s -- --uninstall && {AptGet} remove nannyorleans");
        await machine.Succeed("! systemctl is-active nanny-api && test -s /var/lib/nannyorleans/grains.db");
        await machine.Succeed($"{AptGet} purge nannyorleans nannyctl");
        Assert.Equal(string.Empty, await machine.Try("""
            rm -r /usr/local/sbin/nannyagent /root/.config/nanny*
            find / /tmp /run -xdev -iname '*nanny*' ! -path '*nanny-lab*'
            grep nanny /etc/passwd /etc/group
            systemctl list-units --all --no-legend 'nanny*'
            grep -hs nanny /proc/*/comm | grep -v nanny-lab
            """));
    }

    // With NANNY_TEST_PROGRAMS at the programs of an older release, it is that release which is taken over.
    [Fact]
    [Long]
    public async Task An_installation_made_by_hand_is_taken_over_and_upgrades_that_fail_leave_the_old_versions_running()
    {
        Releases.Need();
        await using var booted = machine = await SystemdMachine.Boot(url, releases.Shared);
        await Prepare();
        await machine.Succeed($"""
            useradd --system --home-dir /var/lib/nannyorleans --shell /usr/sbin/nologin nannyorleans
            echo 'NANNY_ADMIN_PASSWORD="{Server.Password}"' >/etc/nannyorleans/nannyorleans.env
            sed -i '/^User=/a Environment=NANNY_Silo__OperationDays=77' /etc/systemd/system/nanny-api.service
            systemctl daemon-reload && systemctl enable --now nanny-api
            """);
        await Until($"curl -s {url}/healthz", "ok");
        await SignIn(Server.Password);
        await Approved("nannyagent register && systemctl enable --now nannyagent", Approve);
        var agent = (string)(await Ask("/api/agents"))[0]!["id"]!;

        var said = await machine.Succeed($"{AptGet} install /opt/releases/{Releases.Old}/repo/nannyorleans_*.deb");
        Assert.Contains("/var/backups/nannyorleans/before-upgrade-", said);
        var server = await Ask("/api/server");
        Assert.Equal((Releases.Old, 77), ((string?)server["version"], (int?)server["operation_days"]));
        await The_line_checks_what_it_installs_and_works_offline_by_wget_and_through_a_proxy();
        await Until(Curl($"/api/agents/{agent}"), $"\"agent_version\":\"{Releases.Old}\"");
        await machine.Succeed("systemctl is-enabled nanny-api && systemctl is-enabled nannyagent");
        await A_server_that_does_not_start_gives_way_to_the_old_one();
        await An_agent_that_does_not_report_gives_way_to_the_old_one(agent);
    }

    // Without its mark, the old version counts as a release whose settings systemd has read itself.
    [Fact]
    public async Task A_line_that_systemd_passed_over_does_not_move_the_data_in_an_upgrade_or_on_the_way_back()
    {
        Releases.Need();
        await using var booted = machine = await SystemdMachine.Boot(null, [releases.Shared]);
        await Prepare();

        // These make its many starts cheaper. The first test has the runtime's own settings.
        await machine.Write(
            "/etc/systemd/system/nanny-api.service.d/quick.conf",
            "[Service]\nEnvironment=DOTNET_EnableWriteXorExecute=0 DOTNET_JITMinOpts=1\n");
        var installed = await machine.Succeed($"{AptGet} install /opt/releases/{Releases.Old}/repo/nannyorleans_*.deb");
        await SignIn(Password().Match(installed).Groups[1].Value);
        await machine.Succeed("""
            rm /usr/lib/nannyorleans/current/read-by-settings-sh
            echo 'export NANNY_Silo__DataDirectory=/var/lib/nannyorleans/other' >>/etc/nannyorleans/api.env
            echo 'export NANNY_Silo__OperationDays=many' >>/etc/nannyorleans/api.env
            """);

        // A backup that fails stops the upgrade before anything has changed.
        await machine.Succeed("mv /var/lib/nannyorleans/token-signing.pem /root/");
        var said = await machine.Try($"{AptGet} install /opt/releases/{Releases.New}/repo/nannyorleans_*.deb");
        Assert.Matches("(?s)token-signing.pem is missing.*stays at the previous version", said);
        await machine.Succeed("mv /root/token-signing.pem /var/lib/nannyorleans/");
        await machine.Succeed($"grep {Releases.Old} /usr/lib/nannyorleans/current/version");

        said = await machine.Try("dpkg --configure nannyorleans");
        Assert.Matches("(?s)kept in /etc/nannyorleans/kept.env.*OperationDays.*The previous version is running again", said);
        Assert.Equal(Releases.Old, (string?)(await Ask("/api/server"))["version"]);

        await machine.Succeed("sed -i s/many/44/ /etc/nannyorleans/api.env && dpkg --configure nannyorleans");
        var server = await Ask("/api/server");
        Assert.Equal((Releases.New, 44), ((string?)server["version"], (int?)server["operation_days"]));
        await machine.Succeed("test ! -e /var/lib/nannyorleans/other");
        Assert.Equal("1\n", await machine.Succeed("ls /var/backups/nannyorleans | grep -c before-upgrade")); // of the last try alone
    }

    private async Task Packages_and_the_install_line_lead_to_pending_updates()
    {
        var key = await machine.Succeed($"sha256sum </opt/releases/{Releases.Old}/repo/key.gpg");
        var installLine = $"curl -fsSL {url}/install.sh | sh -s -- --key {key[..64]}";
        var clock = Stopwatch.StartNew();
        var installed = await machine.Succeed(
            $"cd /opt/releases/{Releases.Old} && yes | apt install ./repo/nannyorleans_*.deb ./repo/nannyctl_*.deb");
        await SignIn(Password().Match(installed).Groups[1].Value);
        await Approved($"nannyctl login --url {url}", Approve);
        Assert.Contains("Nothing was installed", await machine.Try($"curl -fsSL {url}/install.sh | sh -s -- --key 0123"));
        var said = await Approved(
            installLine, code => machine.Succeed($"nannyctl host waiting | grep {code} && nannyctl host approve {code} -y"));
        Assert.Matches("(?s)Release key: [0-9a-f]{64}.*█.*Registered as agent.*Checking this host", said);
        await Until("nannyctl updates", "lab-tls");
        Note($"From nothing to the first pending updates: {clock.Elapsed.TotalSeconds:F0} s");
        Assert.Contains("Already registered", await machine.Succeed(installLine));
        await machine.Succeed("zcat /usr/share/man/man1/nannyctl.1.gz | grep -q 'NANNYCTL NODE UPGRADE'");
    }

    // The lab's hosts have no sshd. This ssh takes the script, and starts an agent for the host that is named.
    private async Task Further_members_need_no_approval()
    {
        await machine.Write("/usr/local/sbin/ssh", $"""
            #!/bin/sh -e
            grep -c '^install_agent' && echo "$*"
            node=$(echo "$*" | sed 's/.*HostKeyAlias=\([a-z0-9]*\).*/\1/')
            root={InnerLab.Hosts}/$node
            install -D /etc/nannyagent/config.yml $root/etc/nannyagent/config.yml
            agent="/usr/bin/env PATH=$root/usr/sbin:$root/usr/bin:/usr/sbin:/usr/bin /usr/bin/nannyagent --root $root"
            $agent register --as-member
            systemd-run --unit=member-$node $agent run
            """);
        var said = await machine.Succeed($"chmod +x /usr/local/sbin/ssh && curl -fsSL {url}/install.sh | sh -s -- --all-nodes");
        Assert.Matches("(?s)root@10.97.0.12 sh -s -- --key [0-9a-f]{64} .*Registered as.*root@10.97.0.13 .*Registered as", said);
        await Until(Curl("/api/summary"), $"\"pending\":{3 + Containers},");
        Assert.Equal(3, (await Ask("/api/clusters/lab/campaigns/plan", """{"mode":"apply"}"""))["nodes"]!.AsArray().Count);
        await machine.Succeed("nannyctl patch 'packaged-*' --exclude lab-slow --yes");
        await machine.Succeed("systemctl stop 'member-*'");
        Note(await machine.Succeed("""
            systemctl show -p MemoryMax -p MemoryCurrent -p NRestarts nanny-api
            grep -E 'VmHWM|Rss' /proc/$(systemctl show -p MainPID --value nanny-api)/status
            """));
    }

    // All that follows goes over HTTPS, also the agent's upgrade.
    private async Task The_host_moves_to_https_and_keeps_its_registration()
    {
        var lines = await Ask("/api/server/install-line");
        var line = (string)lines["line"]!;
        var authority = (await machine.Succeed("nanny-api authority --fingerprint")).Trim();
        Assert.Contains("Nothing was installed", await machine.Try(line.Replace(authority, new string('0', 64))));
        await machine.Succeed("test ! -e /etc/nannyagent/authority.pem");

        var byWget = $"mv /usr/bin/curl /root/ && {lines["wget_line"]} && mv /root/curl /usr/bin/";
        Assert.Matches($"(?s)authority: {authority}.*Already registered.*the server answers", await machine.Succeed(byWget));
        Assert.Contains("Already registered", await machine.Succeed(line));
        await Until("journalctl -u nannyagent", $"Connected to {secure}");
        await machine.Succeed($"grep {secure} /etc/nannyagent/packages.list && ! curl -s {secure}/healthz");
    }

    private async Task The_server_is_upgraded_while_a_container_is_patched()
    {
        var slow = new SlowPackage(Guest, command => machine.Inside(Guest, command));
        await slow.Hold();
        var patch = await Ask("/api/patches", $$"""{"agent_id":"lxc-{{Guest}}","mode":"apply"}""");
        await slow.Reached();
        var said = await machine.Succeed($"""
            echo NANNY_Silo__OperationDays=99 >>/etc/nannyorleans/nannyorleans.env
            echo 'deb [signed-by=/etc/nannyagent/key.gpg] file:/opt/releases/{Releases.New}/repo ./' >/etc/apt/sources.list
            {AptGet} update --error-on=any && {AptGet} install nannyorleans
            """);
        var backup = Regex.Match(said, @"stays for 30 days: (\S+)").Groups[1].Value;
        await machine.Succeed($"test -s {backup}/backup.json && test -s {backup}/grains.db");
        await slow.Release();
        await Until(Curl($"/api/patches/{patch["operation_id"]}"), "\"status\":\"succeeded\"");
        Assert.Equal("1.1\n", await machine.Inside(Guest, ["cat", "/usr/share/lab-slow/version"]));
        var server = await Ask("/api/server");
        Assert.Equal((Releases.New, 99), ((string?)server["version"], (int?)server["operation_days"]));
        Assert.Equal("2\n", await machine.Succeed("journalctl -u nanny-api | grep -c 'Application started'"));
    }

    private async Task The_line_checks_what_it_installs_and_works_offline_by_wget_and_through_a_proxy()
    {
        Assert.Contains("\nserver=''", await machine.Succeed($"curl -s -H \"Host: a'b\" {url}/install.sh"));
        var repository = $"/opt/releases/{Releases.Old}/repo";
        await machine.Succeed($"mkdir /root/copy && cd {repository} && cp InRelease Packages key.gpg nannyagent_* /root/copy");
        await machine.Succeed("printf x | dd of=$(echo /root/copy/*.deb) bs=1 seek=9 conv=notrunc");
        var refused = await machine.Try($"sh {repository}/install.sh --from /root/copy --server {url}");
        Assert.True(refused.Contains("Hash Sum mismatch"), refused);
        Assert.Contains("Already registered", await machine.Succeed($"sh {repository}/install.sh --from {repository} --server {url}"));

        var proxy = Port.Free();
        await machine.Write("/root/proxy.conf", $"Listen 127.0.0.1\nPort {proxy}\nLogFile \"/root/proxy.log\"\n");
        await machine.Succeed("systemd-run tinyproxy -d -c /root/proxy.conf");
        await Until("cat /root/proxy.log", "Accepting connections");
        await machine.Succeed($"""
            export http_proxy=http://127.0.0.1:{proxy}
            mv /usr/bin/curl /root/ && wget -qO- {url}/install.sh | sh && mv /root/curl /usr/bin/
            grep key.gpg /root/proxy.log && grep InRelease /root/proxy.log
            """);
        await Until("cat /root/proxy.log", "CONNECT 127.0.0.1"); // the agent's WebSocket
    }

    // Only the new version finds a database that it can't migrate.
    private async Task A_server_that_does_not_start_gives_way_to_the_old_one()
    {
        await machine.Write("/var/lib/nannyorleans/broken/history.db", new string('x', 4096));
        await machine.Write("/etc/systemd/system/nanny-api.service.d/broken.conf", $"""
            [Service]
            ExecStart=
            ExecStart=/bin/sh -c 'cd /usr/lib/nannyorleans/current; \
                grep -q {Releases.Old} version || NANNY_Silo__DataDirectory=/var/lib/nannyorleans/broken; exec ./nanny-api'
            """);
        await machine.Succeed("cd /var/lib/nannyorleans && chown -R nannyorleans broken && chmod -R go= broken");
        var said = await machine.Try($"{AptGet} install /opt/releases/{Releases.New}/repo/nannyorleans_*.deb");
        Assert.Matches("(?s)not a database.*The previous version is running again", said);
        Assert.Equal(Releases.Old, (string?)(await Ask("/api/server"))["version"]);
        await machine.Succeed("rm /etc/systemd/system/nanny-api.service.d/broken.conf");
        Assert.Contains("No backup was made", await machine.Succeed("NANNY_UPGRADE_WITHOUT_BACKUP=yes dpkg --configure nannyorleans"));
        Assert.Equal(Releases.New, (string?)(await Ask("/api/server"))["version"]);
    }

    private async Task An_agent_that_does_not_report_gives_way_to_the_old_one(string agent)
    {
        await machine.Write("/etc/systemd/system/nannyagent.service.d/broken.conf", $"""
            [Service]
            ExecStart=
            ExecStart=/bin/sh -c 'grep -q {Releases.Old} /usr/lib/nannyagent/version && exec nannyagent run'
            """);
        await Until(Curl($"/api/agents/{agent}"), "\"status\":\"online\"");
        var upgrade = await Ask($"/api/agents/{agent}/upgrade", "{}");
        await Until("systemctl show -p SubState nannyagent", "auto-restart");
        await Until("cat /usr/lib/nannyagent/version", Releases.Old);
        await Until(Curl($"/api/operations/{upgrade["id"]}"), $"Version {Releases.Old} is installed again");
        Assert.Equal("failed", (string?)(await Ask("/api/upgrades"))[0]!["status"]);
    }

    // The network is this machine's, so the ports are free ones. The memory is what the unit takes of a container with 256 MiB.
    private async Task Prepare(string? addresses = null)
    {
        await machine.Write("/etc/nannyorleans/api.env", $"NANNY_urls={addresses ?? url}\nNANNY_Silo__Port=0\n");
        await machine.Write("/etc/systemd/system/nanny-api.service.d/small.conf", "[Service]\nMemoryMax=230M\n");
        var deadProxy = $"http://127.0.0.1:{Port.Free()}";
        await machine.Write("/etc/apt/apt.conf.d/76pveproxy", $"Acquire::http::Proxy \"{deadProxy}\";\n");
        await machine.Succeed("rm -f /usr/sbin/policy-rc.d; : >/etc/apt/sources.list");
    }

    private async Task MakeItAHost()
    {
        var guests = Enumerable.Range(Guest, Containers).Select(vmid => $"guest {vmid} lxc pve{9 - (vmid % 3)} on packaged-{vmid}");
        await machine.StartLab("/usr/bin/nannyagent", ["host 2 pve8 10.97.0.12", "host 3 pve7 10.97.0.13", .. guests]);
        await machine.PrepareForPackagedAgent();
    }

    private async Task SignIn(string password) => token = (string)JsonNode.Parse(await machine.Succeed(
        $"curl -sf {url}/connect/token -d 'grant_type=password&client_id=nanny-cli&scope=api&username=admin&password={password}'"))!["access_token"]!;

    private async Task<string> Approved(string command, Func<string, Task> approve)
    {
        await using var asking = machine.Start(command);
        await approve((await asking.Line("user_code=")).Split("user_code=")[1]);
        Assert.True(await asking.Exit() is 0, asking.Log);
        return asking.Log;
    }

    private async Task Approve(string code) => await machine.Succeed($"{Curl("/device")} -d 'decision=approve&user_code={code}'");

    private string Curl(string path) => $"curl -s --fail-with-body -H 'Authorization: Bearer {token}' {url}{path}";

    private async Task<JsonNode> Ask(string path, string? body = null) =>
        JsonNode.Parse(await machine.Succeed(body is null ? Curl(path) : $"{Curl(path)} -d '{body}'"))!;

    // Each look starts programs in the machine, so there is a pause between two.
    private async Task Until(string command, string text) =>
        await machine.WithJournal(Waiting.Until(() => machine.Try($"sleep 1; {command}"), said => said.Contains(text), text));

    private static void Note(string figures) => TestContext.Current.TestOutputHelper!.WriteLine(figures);

    [GeneratedRegex("password '([^']+)'")]
    private static partial Regex Password();
}
