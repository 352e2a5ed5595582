using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using NannyOrleans.Scripts.Tests;
using NannyOrleans.Tests.Postgres;

namespace NannyOrleans.EndToEnd.Tests.Packages;

/// <summary>A new user's installation, with the commands that the README and the manual print.</summary>
/// <remarks>
/// Packages, apt, systemd, LXC, PostgreSQL 15 and Debian 13's client are real, and Proxmox VE's commands are the lab's. The build packs the
/// programs that are already published, outside the clone, and the installer gets <c>--ip</c> because the network has no DHCP.
/// </remarks>
[Long]
[Collection(nameof(PackageTests))]
public sealed class ReadmeInstallationTests : IDisposable
{
    private const int Web = 100;
    private const int Shop = 101;
    private const int ServerId = 102;
    private const string Address = "10.99.0.102";
    private const string Url = $"https://{Address}:8443";

    private readonly DataDirectory directory = new();
    private SystemdMachine node = null!;
    private string buildNetwork = string.Empty;
    private string password = string.Empty;

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task The_READMEs_installation_updates_exports_upgrades_and_restores_on_both_databases()
    {
        Releases.Need();
        Assert.SkipWhen(PrivatePostgres.WhyNot is not null, PrivatePostgres.WhyNot ?? string.Empty);
        await DebianBase.Path("template");
        await using var booted = node = await SystemdMachine.BootAlone(InnerLab.Shared);
        buildNetwork = await node.BecomeNode($"guest {Web} lxc pve9 on web", $"guest {Shop} lxc pve9 on shop");

        password = Regex.Match(await InstallFromClone(Releases.Old), @"Password: +(\S+)").Groups[1].Value;
        await AwaitAgent();
        await Ctl("setup --yes");
        await CheckWithoutBuildMachine();
        await Update(Web);
        Assert.Contains("signatures.json", await InServer("ls /usr/lib/nannyorleans/current/"));
        var settings = await ExportAndApply();

        await InstallFromClone(Releases.New);
        await RestoreOnSqlite();
        await ResumeWith(settings);

        // The database listens on the loopback interface of the server's container.
        var process = (await node.Succeed("pidof -s nanny-api")).Trim();
        await using var postgres = await PrivatePostgres.Start(network: $"{node.Root}/proc/{process}/ns/net");
        await RestoreOnPostgres(postgres);
        await ResumeWith(settings);
        await Update(Shop);
    }

    private static string[] ReadCommands(string page, string heading)
    {
        var sections = File.ReadAllText($"{BuiltProgram.Repository}/{page}").Split("\n## ");
        var section = sections.Single(text => text.StartsWith($"{heading}\n", StringComparison.Ordinal));
        return [.. Regex.Matches(section, "(?s)```sh\n(.*?)\n```").SelectMany(block => block.Groups[1].Value.Split('\n'))];
    }

    // The build machine is off again when this returns.
    private async Task<string> InstallFromClone(string version)
    {
        var commands = ReadCommands("README.md", "Install");
        Assert.Equal(2, commands.Length);
        var build = $"cd '{BuiltProgram.Repository}' && exec {commands[0]} --programs artifacts --version {version} "
            + $"--repository {directory.PathOf("repo")} --sign {directory.PathOf("release.key")}";
        await using var serving = new RunningProgram(
            ["nsenter", $"--net={buildNetwork}", "sh", "-c", build], new Dictionary<string, string> { ["NANNY_COMPRESSOR"] = "none" });
        var printed = await serving.Line("curl ");
        var installer = commands[1].Replace("BUILD-MACHINE", "10.99.255.254", StringComparison.Ordinal)
            .Replace("CHECKSUM", Regex.Match(printed, "'([0-9a-f]{64}) ").Groups[1].Value, StringComparison.Ordinal)
            .Replace("FINGERPRINT", printed.Split(' ')[^1], StringComparison.Ordinal);
        Assert.Equal(installer, printed);

        var output = await Run($"{installer} --ip {Address}/16");

        Assert.Equal(0, await serving.Terminate());
        var download = installer.Split(" && ")[0];
        await Waiting.Until(() => node.Try(download), said => said.Contains("curl: (7)"), "the build machine to be off");
        Assert.Equal(version, await ReadServerVersion());
        Assert.Equal($"{version}\n", await node.Succeed("cat /usr/lib/nannyagent/version"));
        return output;
    }

    private async Task CheckWithoutBuildMachine()
    {
        // The lab's template has no apt sources, so this one stands in for Debian's mirror.
        await InServer("""
            mkdir -p /srv/mirror
            dpkg-query --status base-files | grep -v ^Status: >/srv/mirror/Packages
            echo "deb [trusted=yes] file:/srv/mirror ./" >/etc/apt/sources.list.d/mirror.list
            apt-get -qq update --error-on=any
            """);
        Assert.Empty(await node.Try("grep -rF 10.99.255.254 /etc/apt /etc/nannyagent"));
        await Ctl("check pve9 nannyorleans");

        // A new node downloads the agent in the same way.
        await node.Succeed("dpkg --remove nannyagent");
        var lines = (await Ctl("server install-line")).Split('\n');
        await Run(lines.Single(line => line.Contains("/install.sh")));
        await AwaitAgent();
    }

    private async Task Update(int guest)
    {
        string[] readVersion = ["cat", "/usr/share/lab-web/version"];
        Assert.Equal("1.18.0", (await node.Inside(guest, readVersion)).Trim());

        await Ctl($"install lxc-{guest} --yes");

        Assert.Equal("1.24.0", (await node.Inside(guest, readVersion)).Trim());
        Assert.Contains("nanny-", await node.Succeed($"pct listsnapshot {guest}"));
        Assert.NotEmpty(await node.Inside(guest, ["ls", "/var/cache/nannyorleans/previous"]));
    }

    private async Task<string> ExportAndApply()
    {
        var settings = await Export();
        Assert.All(["guests", "security", "hosts", "nightly: true", "revert: true"], text => Assert.Contains(text, settings));
        Assert.Contains("Nothing to change.", await Ctl("apply -f /root/nanny.yaml --prune --yes"));
        Assert.Equal(settings, await Export());
        return settings;
    }

    private async Task RestoreOnSqlite()
    {
        await BackUp();
        await node.Succeed($"pct exec {ServerId} -- tar -C /root -c backup | tar -C /root -x --no-same-owner");
        await node.Succeed($"pct stop {ServerId} && pct destroy {ServerId}");

        await Run(ReadCommands("docs/server.md", "Disaster recovery").Single(command => command.Contains("setup.sh")));

        Assert.Equal(Releases.New, await ReadServerVersion());
    }

    private async Task RestoreOnPostgres(PrivatePostgres postgres)
    {
        await InServer($"echo \"{await postgres.NewDatabase()}\" | nanny-api move-to-postgres");
        await BackUp();
        await InServer("systemctl stop nanny-api");
        await postgres.Psql("postgres", "DROP DATABASE db1 WITH (FORCE)");
        await postgres.Psql("postgres", $"CREATE DATABASE db1 OWNER {PrivatePostgres.Role}");

        await InServer(ReadCommands("docs/server.md", "Disaster recovery").Single(command => command.Contains("nanny-api restore")));

        Assert.Contains("postgresql", $"{await Get("/api/server")}");
    }

    private async Task ResumeWith(string settings)
    {
        await AwaitAgent();
        Assert.Contains("restored from its backup", $"{await Get("/api/pause")}");
        await Ctl("schedule resume");
        Assert.Equal(settings, await Export());
        Assert.Equal("succeeded", $"{Assert.Single((await Get("/api/patches?mode=apply")).AsArray())!["status"]}");
        await InServer("nanny-api audit verify");
    }

    private Task<string> BackUp() => InServer("nanny-api backup copy && mv /var/backups/nannyorleans/copy /root/backup");

    private async Task<string> Export()
    {
        await Ctl("export >/root/nanny.yaml");
        return await node.Inside(ServerId, ["cat", "/root/nanny.yaml"]);
    }

    private async Task<string> ReadServerVersion() =>
        (await node.Inside(ServerId, ["cat", "/usr/lib/nannyorleans/current/version"])).Trim();

    private async Task AwaitAgent()
    {
        // After a restore, the installer promises a few minutes.
        await Waiting.Until(
            () => node.Try("sleep 2; nannyagent status"), said => Regex.IsMatch(said, "server: +connected"), "the agent",
            TimeSpan.FromMinutes(4));
        await Waiting.Until(() => Get("/api/agents"), machines => $"{machines}".Contains($"lxc-{ServerId}"), "the node's guests");
    }

    private async Task<string> Ctl(string arguments) => await InServer(
        "[ -s /root/ca.pem ] || nanny-api authority | cat >/root/ca.pem; "
        + $"SSL_CERT_FILE=/root/ca.pem NANNY_URL={Url} NANNY_TOKEN={await SignIn()} nannyctl {arguments}");

    private async Task<string> SignIn()
    {
        var form = $"grant_type=password&client_id=nanny-cli&scope=api&username=admin&password={password}";
        return $"{(await Curl("/connect/token", $"-d '{form}'"))["access_token"]}";
    }

    private async Task<JsonNode> Get(string path) => await Curl(path, $"-H 'Authorization: Bearer {await SignIn()}'");

    private async Task<JsonNode> Curl(string path, string options) =>
        JsonNode.Parse(await node.Succeed($"curl -sS --fail-with-body --cacert /etc/nannyagent/authority.pem {options} '{Url}{path}'"))!;

    private Task<string> InServer(string script) => Run($"pct exec {ServerId} -- sh -ec '{script}' </dev/null");

    private async Task<string> Run(string line)
    {
        var output = await node.RunToEnd(line);
        TestContext.Current.TestOutputHelper!.WriteLine(output);
        return output;
    }
}
