using System.Globalization;
using System.Text.Json.Nodes;

namespace NannyOrleans.EndToEnd.Tests.Protections;

/// <summary>
/// A cluster whose containers each run a small web service, with an update pending that breaks it. Each test takes containers of its own.
/// </summary>
public sealed class ProtectionLab : IAsyncLifetime
{
    /// <summary>How many guests are protected side by side; <c>NANNY_PROTECTED_GUESTS</c> makes it a measurement.</summary>
    internal static readonly int Many =
        int.Parse(Environment.GetEnvironmentVariable("NANNY_PROTECTED_GUESTS") ?? TestSize.Of("4", "6"), CultureInfo.InvariantCulture);

    /// <summary>The first of the containers with Docker, which are off. Long runs have more of them.</summary>
    internal const int FirstWithDocker = 150;

    /// <summary>A container with Podman, which is off. Only long runs have it.</summary>
    internal const int WithPodman = 160;

    /// <summary>A VM with Docker, which is off. Only long runs have it.</summary>
    internal const int VmWithDocker = 205;

    private const int First = 300;

    // The containers that the other tests of one lab take. Each is made with the lab and listed in every inventory, used or not.
    private static readonly int Others = TestSize.Of(usual: 34, whenLong: 99);

    private const string Storages = """
        dir: local
        	content rootdir,images
        	lab-used 10G

        lvmthin: thin
        	thinpool data
        	vgname pve

        lvmthin: full
        	thinpool full
        	vgname pve
        	lab-used 92G

        lvmthin: tight
        	thinpool tight
        	vgname pve
        	lab-used 88G

        lvmthin: worn
        	thinpool worn
        	vgname pve
        	lab-metadata 90M

        zfspool: zfs
        	pool tank

        zfspool: bursting
        	pool small
        	lab-used 97G

        nfs: nas
        	content backup

        pbs: pbs
        	content backup
        	lab-used 50G
        	lab-verification ok

        """;

    // The service starts with the container, unless its package is broken.
    private const string Service = """
        cat >/var/tmp/lab-init <<'END'
        [ -e /usr/share/lab-web/broken ] || perl -MIO::Socket::INET -e '$SIG{PIPE} = "IGNORE";
            $s = IO::Socket::INET->new(Listen => 9, LocalPort => 8080, ReuseAddr => 1); open P, ">/run/web.pid"; print P $$; close P;
            while ($c = $s->accept) { 1 while <$c> =~ /\S/; print $c "HTTP/1.0 200 OK\r\n\r\n", `cat /etc/lab-web.conf`; close $c }' &
        exec sleep infinity
        END
        setsid sh /var/tmp/lab-init </dev/null >/dev/null 2>&1 &
        until [ -s /run/web.pid ]; do sleep 0.05; done
        """;

    // Publishes version $1 of lab-web, whose postinst ends with $2.
    private const string Package = """
        mkdir -p /tmp/p/DEBIAN /tmp/p/usr/share/lab-web /var/tmp/bad; cd /var/tmp/bad; : >/tmp/p/usr/share/lab-web/broken
        printf 'Package: lab-web\nVersion: %s\nArchitecture: all\nMaintainer: x\nDescription: x\n' "$1" >/tmp/p/DEBIAN/control
        printf '#!/bin/sh\nmkdir -p /var/tmp/reached; while [ -e /var/tmp/hold ]; do sleep 0.1; done\n%s\n' "$2" >/tmp/p/DEBIAN/postinst
        touch -d yesterday /tmp/p/usr/share/lab-web/broken # a package is built before the snapshot
        chmod -R 755 /tmp/p; dpkg-deb -Zgzip --build /tmp/p web.deb >/dev/null
        { cat /tmp/p/DEBIAN/control; printf 'Filename: ./web.deb\nSize: %s\nSHA256: %.64s\n' $(stat -c %s web.deb) "$(sha256sum web.deb)"
        } >Packages
        echo 'deb [trusted=yes] file:/var/tmp/bad ./' >/etc/apt/sources.list.d/bad.list
        """;

    // Installs version 1 of a package that harms nothing, and publishes version 2. apt has to download from a "copy:" repository.
    private const string Extra = """
        mkdir -p /tmp/e/DEBIAN /var/tmp/extra; chmod -R 755 /tmp/e; cd /var/tmp/extra
        for version in 1 2; do
            printf 'Package: lab-extra\nVersion: %s\nArchitecture: all\nMaintainer: x\nDescription: x\n' $version >/tmp/e/DEBIAN/control
            [ -e extra-$version.deb ] || dpkg-deb -Zgzip --build /tmp/e extra-$version.deb >/dev/null
        done
        PATH=$PATH:/usr/sbin:/sbin dpkg -i extra-1.deb >/dev/null 2>&1
        { cat /tmp/e/DEBIAN/control
          printf 'Filename: ./extra-2.deb\nSize: %s\nSHA256: %.64s\n' $(stat -c %s extra-2.deb) "$(sha256sum extra-2.deb)"
        } >Packages
        echo 'deb [trusted=yes] copy:/var/tmp/extra ./' >/etc/apt/sources.list.d/extra.list
        """;

    private readonly DataDirectory directory = new();
    private int taken;

    /// <summary>The folder with the server and agent of a release to begin with; null for this build's.</summary>
    internal string? Release { get; init; }

    /// <summary>The numbers of further containers, which boot with systemd.</summary>
    internal IReadOnlyList<int> WithSystemd { get; init; } = [];

    /// <summary>The lines of a plan with the host pve1, in place of the usual one.</summary>
    internal IReadOnlyList<string>? Plan { get; init; }

    /// <summary>For a new installation that has no setup yet: the variables of its server and agent.</summary>
    internal (string, string)[]? VariablesWithoutSetup { get; init; }

    internal Server Server { get; private set; } = null!;

    internal LabCluster Lab { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        if (Cluster.Missing() is not null)
        {
            return;
        }

        Lab = new(directory.PathOf("lab")) { AgentVariables = VariablesWithoutSetup ?? [] };
        await File.WriteAllLinesAsync(directory.PathOf("plan"), Plan ??
        [
            .. Enumerable.Range(1, 3).Select(at => $"host {at} pve{at} 10.97.0.1{at}"),
            .. Enumerable.Range(First, Others + Many).Select(vmid => $"guest {vmid} lxc pve1 off web-{vmid}"),
            .. WithSystemd.Select(vmid => $"guest {vmid} lxc pve1 off systemd-{vmid} systemd"),
            .. Enumerable.Range(FirstWithDocker, TestSize.Of(4, 10)).Select(vmid => $"guest {vmid} lxc pve1 off docker-{vmid} docker"),
            .. TestSize.Of<string[]>([], [$"guest {WithPodman} lxc pve1 off podman-{WithPodman} podman"]),
            .. TestSize.Of<string[]>([], [$"guest {VmWithDocker} qemu pve1 off docker-{VmWithDocker} docker"]),
            "guest 201 qemu pve1 off by-guest-agent", "guest 202 qemu pve1 off by-own-agent",
            "guest 203 qemu pve1 off with-commands", "guest 204 qemu pve1 off own-agent-with-commands",
        ]);
        await Lab.Verb("up", "--plan", directory.PathOf("plan"));
        await WriteClusterFile("storage.cfg", Storages);
        Server = await StartServer();
        var commands = Release is null ? "update_commands: true" : string.Empty; // the agent of a release does not know the key
        await Lab.Register("pve1", Server, more: $"custom_scripts: true\n{commands}");
        Lab.StartAgent("pve1");
        await Server.Knows(hosts: 1, containers: 0);
        if (VariablesWithoutSetup is not null)
        {
            return;
        }

        if (Release is null)
        {
            await Server.ChangeProtection("""{"tries":2,"settle_seconds":0}""");
        }
        else
        {
            await Put("default", """{"method":"snapshot","tries":2,"settle_seconds":0}""");
        }
    }

    internal async Task<int> Guest(string storage = "thin", string? breaks = "kill $(cat /run/web.pid)")
    {
        Cluster.NeedContainers();
        var vmid = First + taken++;
        await Lab.Verb("conf", $"{vmid}", "rootfs", $"{storage}:vm-{vmid}-disk-0,size=4G");
        await Pct("start", $"{vmid}");
        await Lab.Inside(vmid, "sh", "-ec", Service);
        await (breaks is null ? Task.CompletedTask : Break(vmid, breaks));
        return vmid;
    }

    internal async Task WriteClusterFile(string name, string text) =>
        await CliWrap.Cli.Wrap(BuiltProgram.Of("Lab")).WithArguments(["write", name, "--dir", directory.PathOf("lab")])
            .WithStandardInputPipe(CliWrap.PipeSource.FromString(text)).ExecuteAsync();

    internal Task Break(int vmid, string postInstall) => Lab.Inside(vmid, "sh", "-ec", Package, "sh", "2.0", postInstall);

    internal Task BreakVm(int vmid) =>
        Lab.OnHost("pve1", "qm", "guest", "exec", $"{vmid}", "--", "sh", "-ec", Package, "sh", "2.0", "false");

    /// <summary>Makes a harmless update pending, also a second time. A guest without any update gets no snapshot or backup.</summary>
    internal Task OfferUpdate(int vmid) => OfferUpdateOf(vmid, "extra");

    /// <summary>The same for the package lab-NAME. A second offer downgrades it, which counts as the owner's undo.</summary>
    internal Task OfferUpdateOf(int vmid, string name) =>
        Lab.Inside(vmid, "sh", "-ec", Extra.Replace("extra", name, StringComparison.Ordinal));

    internal Task OfferUpdateInVm(int vmid) => Lab.OnHost("pve1", "qm", "guest", "exec", $"{vmid}", "--", "sh", "-ec", Extra);

    internal Task<string> Pct(params string[] arguments) => Lab.OnHost("pve1", "pct", arguments);

    internal string Conf(int vmid) =>
        File.ReadAllText($"{Lab.RootOf("pve1")}/etc/pve/{(vmid / 100 is 2 ? "qemu-server" : "lxc")}/{vmid}.conf");

    internal string[] Snapshots(int vmid) => [.. Conf(vmid).Split('\n').Where(line => line is ['[', ..]).Select(line => line[1..^1])];

    /// <summary>How many tasks of a type Proxmox VE has begun for a guest.</summary>
    internal int Tasks(string type, int vmid) =>
        Directory.GetFiles($"{Lab.RootOf("pve1")}/var/log/pve/tasks", $"UPID:*:{type}:{vmid}:*", SearchOption.AllDirectories).Length;

    /// <summary>Kills the agent of pve1. A power cut also kills its jobs and the commands at a pause point, and boots the host.</summary>
    internal async Task KillAgent(bool isPowerCut)
    {
        await Lab.KillAgent("pve1");
        if (isPowerCut)
        {
            var runners = Directory.GetFiles($"{Lab.RootOf("pve1")}/var/lib/nannyagent/jobs", "runner", SearchOption.AllDirectories)
                .Where(file => !File.Exists($"{Path.GetDirectoryName(file)}/exit"))
                .Select(file => $"-{File.ReadAllText(file).Split(' ')[0]}");
            var paused = Directory.GetFiles(State(""), "pause-*.reached").Where(file => File.Exists(Path.ChangeExtension(file, null)));
            await Scripts.Tests.Command.Run("kill", ["-KILL", "--", .. runners, .. paused.Select(File.ReadAllText)]);
            await EndFilters();
            await Lab.Verb("host", "pve1", "off");
            await Lab.Verb("host", "pve1", "on");
        }
    }

    /// <summary>Kills the processes that hold the filters of isolated guests, as their time limit does.</summary>
    internal async Task EndFilters()
    {
        var folder = Directory.CreateDirectory($"{Lab.RootOf("pve1")}/run/nannyagent-isolation");
        foreach (var file in folder.GetFiles())
        {
            await Scripts.Tests.Command.Run("kill", ["-KILL", "--", $"-{(await File.ReadAllTextAsync(file.FullName)).Split(' ')[0]}"]);
        }
    }

    internal string Data => directory.PathOf("data");

    internal string State(string file) => directory.PathOf($"lab/state/{file}");

    internal Task Put(string scope, string json) => Send(HttpMethod.Put, $"protections/{scope}", json);

    /// <summary>For a test of the automatic rollback in a guest that is not isolated.</summary>
    /// <param name="vmid">The guest.</param>
    /// <param name="revert">False where a revert would repair the fault first.</param>
    internal Task AcceptDataLoss(int vmid, bool revert = false) =>
        Put($"{vmid}", $$"""{"rollback":"with-data","revert":{{(revert ? "true" : "false")}}}""");

    internal async Task<JsonNode> Send(HttpMethod method, string path, string json)
    {
        var (status, body) = await Server.Send(method, $"/api/{path}", JsonNode.Parse(json));
        Assert.True(status < 300, $"{status}: {body}");
        return body!;
    }

    internal Task<string> Start(int vmid, string protection = "{}") =>
        Server.StartPatch(new() { ["agent_id"] = $"{vmid}", ["mode"] = "apply", ["protection"] = JsonNode.Parse(protection) });

    /// <summary>Waits for an update's end, which must have this failure, or none.</summary>
    internal async Task<JsonNode> Ends(Task<string> id, string? code)
    {
        var ended = await Server.Operation(await id, "succeeded", "failed", "interrupted", "cancelled");
        Assert.True(
            (string?)ended["failure"]?["code"] == code, $"{ended["name"]}: {ended["failure"]} {ended["evidence"]} {ended["warnings"]}");
        return ended;
    }

    internal Task<JsonNode> Points(int vmid, Func<JsonArray, bool> areThere) =>
        Server.Until(() => Server.Get($"/api/agents/{vmid}/restore-points"), all => areThere(all.AsArray()), "the restore points");

    internal async Task<string> Ctl(params string[] arguments)
    {
        var token = Server.Client.DefaultRequestHeaders.Authorization!.Parameter!;
        await using var program = new RunningProgram(
            [BuiltProgram.Of("Ctl"), .. arguments], new Dictionary<string, string> { ["NANNY_URL"] = Server.Url, ["NANNY_TOKEN"] = token });
        await program.Exit();
        return program.Log;
    }

    private Task<Server> StartServer()
    {
        if (Release is not null)
        {
            Lab.AgentProgram = $"{Release}/Agent/nannyagent";
            return Server.StartProgram($"{Release}/Api/nanny-api", directory.PathOf("data"));
        }

        if (VariablesWithoutSetup is not null)
        {
            return Server.StartWithoutSetup(directory.PathOf("data"), VariablesWithoutSetup);
        }

        return Server.Start(
            directory.PathOf("data"),
            ("NANNY_Silo__GuestJobsAtOnce", "16"),
            ("NANNY_Silo__AlertSeconds", "5"),
            ("DOTNET_STARTUP_HOOKS", $"{BuiltProgram.Repository}/tests/AppSource/{BuiltProgram.Output}NannyOrleans.AppSource.dll"));
    }

    public async ValueTask DisposeAsync()
    {
        await (Lab?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (Server?.DisposeAsync() ?? ValueTask.CompletedTask);
        directory.Dispose();
    }
}
