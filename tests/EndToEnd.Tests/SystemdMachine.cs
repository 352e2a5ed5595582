using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using NannyOrleans.Scripts.Tests;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary>
/// A Debian machine that systemd has booted, in a container that shares this machine's network: empty, or with agent and server
/// installed by hand from their programs and unit files.
/// </summary>
internal sealed class SystemdMachine : IAsyncDisposable
{
    /// <summary>A directory in it for containers of its own, which cannot lie on the machine's own file system: an overlay.</summary>
    public const string Lab = "/lab";

    private const string Name = "machine";

    private readonly string directory;
    private string root = "";

    private SystemdMachine(string directory) => this.directory = directory;

    /// <summary>The file with which <c>nsenter --net</c> gets into its network.</summary>
    public string Network => $"{Path.GetDirectoryName(root)}/ns/net";

    /// <summary>Where this machine sees its files.</summary>
    public string Root => root;

    /// <summary>Boots one whose packages come from an own repository at <c>/srv/repo</c> alone. Its security archive is empty.</summary>
    /// <param name="server">The address of the agent's server; null for a machine with nothing of ours, and no .NET.</param>
    /// <param name="shared">Directories of this machine that are in that one, too, read-only, and where they are there.</param>
    public static async Task<SystemdMachine> Boot(string? server, params (string Here, string There)[] shared) =>
        await Boot(await DebianBase.Path("systemd"), [], server, shared);

    /// <summary>Boots an empty one with a network of its own, which has only a loopback interface.</summary>
    public static async Task<SystemdMachine> BootAlone(params (string Here, string There)[] shared) =>
        await Boot(await DebianBase.Path("systemd"), [], null, shared, network: "empty");

    /// <summary>Boots one that also has the lab's Docker. Its units are masked: they would use this machine's network.</summary>
    public static async Task<SystemdMachine> BootWithDocker(string? server, string network = "none", params (string, string)[] shared)
    {
        var lower = $"{(await DebianBase.Path("systemd")).Split(':')[0]}:{await DebianBase.Path("docker")}";
        string[] masked = ["containerd.service", "docker.service", "docker.socket", "docker-registry.service"];
        return await Boot(lower, masked, server, shared, network);
    }

    private static async Task<SystemdMachine> Boot(
        string lower, string[] masked, string? server, (string Here, string There)[] shared, string network = "none")
    {
        var machine = new SystemdMachine(Directory.CreateTempSubdirectory("nanny-systemd-").FullName);
        var own = $"{machine.directory}/{Name}";
        Directory.CreateDirectory($"{own}/upper");
        Directory.CreateDirectory($"{own}/lab");

        await File.WriteAllTextAsync(
            $"{own}/config",
            $"""
            lxc.uts.name = systemd-01
            lxc.rootfs.path = overlay:{lower}:{own}/upper
            lxc.apparmor.profile = unconfined
            lxc.mount.auto = proc:mixed sys:mixed cgroup:mixed
            {(server is null ? "" : await InstallByHand(own, server))}
            lxc.mount.entry = {own}/lab {Lab[1..]} none bind,create=dir 0 0
            {string.Join('\n', shared.Select(one => $"lxc.mount.entry = {one.Here} {one.There[1..]} none bind,ro,create=dir 0 0"))}
            # The kernel lets a container's container see what somebody above sees whole, and here that is these two.
            lxc.mount.entry = proc dev/.lxc/proc proc create=dir,optional 0 0
            lxc.mount.entry = sys dev/.lxc/sys sysfs create=dir,optional 0 0
            lxc.cap.drop = mac_admin mac_override sys_module sys_rawio sys_time
            {LimitMemory()}
            lxc.net.0.type = {network}
            lxc.pty.max = 1024
            lxc.init.cmd = /lib/systemd/systemd
            lxc.signal.halt = SIGRTMIN+3

            """);
        await Put(own, "etc/hostname", "systemd-01\n");
        await Put(own, "etc/machine-id", $"{Guid.NewGuid():N}\n");
        await Put(own, "etc/apt/sources.list", "deb [trusted=yes] file:/srv/repo ./\ndeb [trusted=yes] file:/srv/security ./\n");
        await Put(own, "srv/security/Packages", "");
        await Put(
            own, "srv/security/Release",
            "Origin: Debian\nLabel: Debian-Security\nCodename: trixie-security\nDate: Thu, 01 Jan 1970 00:00:00 UTC\n"
            + $"SHA256:\n {Sha256([])} 0 Packages\n");

        // A container's /dev is put together by LXC, and systemd cannot make another of it.
        await Put(own, "etc/systemd/system/service.d/container.conf", "[Service]\nPrivateDevices=no\n");

        // The network is not its own: nothing in there sets it up, nor waits for it.
        string[] without =
        [
            "systemd-sysctl.service", "systemd-networkd.service", "systemd-udevd.service", "apt-daily.timer", "apt-daily-upgrade.timer",
            "lxc.service", "lxc-net.service", "nftables.service", .. masked,
        ];
        foreach (var unit in without)
        {
            File.CreateSymbolicLink($"{own}/upper/etc/systemd/system/{unit}", "/dev/null");
        }

        await Command.Succeed("lxc-start", "-P", machine.directory, "-n", Name, "-o", $"{own}/log", "-l", "ERROR");
        try
        {
            machine.root = $"/proc/{(await Command.Succeed("lxc-info", "-P", machine.directory, "-n", Name, "-pH")).Trim()}/root";
            await Waiting.Until(() => machine.Try("systemctl is-system-running --wait"), state => state is "running\n" or "degraded\n", "systemd to have booted");
            return machine;
        }
        catch
        {
            await machine.DisposeAsync();
            throw;
        }
    }

    // The limit includes the machine's own containers, and the files that it writes to a tmpfs.
    private static string LimitMemory()
    {
        const string Controllers = "/sys/fs/cgroup/cgroup.controllers";
        if (Directory.Exists("/sys/fs/cgroup/memory"))
        {
            return "lxc.cgroup.memory.limit_in_bytes = 6G";
        }

        var hasController = File.Exists(Controllers) && File.ReadAllText(Controllers).Contains("memory", StringComparison.Ordinal);
        return hasController ? "lxc.cgroup2.memory.max = 6G" : string.Empty;
    }

    /// <summary>Registers the agent that runs in it, an administrator approving the code it shows.</summary>
    /// <param name="server">Its server.</param>
    /// <param name="agent">The agent's command, with options where it needs some.</param>
    public async Task Register(Server server, string agent = "nannyagent")
    {
        await using var register = Start($"{agent} register");
        await server.Approve((await register.Line("  code:")).Split(':')[1].Trim());
        Assert.True(await register.Exit() is 0, register.Log);
    }

    /// <summary>Hides the MAC addresses that this machine shares with the server, because the server never rolls back its own VM.</summary>
    public Task HideNetworkCards() => Succeed("mount -t tmpfs -o size=1m tmpfs /sys/class/net");

    /// <summary>Starts a shell command in it.</summary>
    public RunningProgram Start(string command) => new(Entry(command), new Dictionary<string, string>());

    /// <summary>Installs packages, as if they had always been there.</summary>
    public async Task Install(Package package)
    {
        await package.Build($"{root}/root/installed");
        await Succeed("dpkg -i /root/installed/*.deb");
    }

    /// <summary>Makes a package all that is in the machine's repository.</summary>
    public async Task Publish(Package package)
    {
        var file = await package.Build($"{root}/srv/repo");
        var index = $"{package.Control}Filename: ./{Path.GetFileName(file)}\nSize: {new FileInfo(file).Length}\nSHA256: {Sha256(await File.ReadAllBytesAsync(file))}\n";
        await File.WriteAllTextAsync($"{root}/srv/repo/Packages", index);
        await File.WriteAllTextAsync(
            $"{root}/srv/repo/Release",
            $"Origin: Tests\nSuite: stable\nDate: Thu, 01 Jan 1970 00:00:00 UTC\nSHA256:\n {Sha256(Encoding.UTF8.GetBytes(index))} {index.Length} Packages\n");
    }

    /// <summary>Writes a file in it.</summary>
    public async Task Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(root + path)!);
        await File.WriteAllTextAsync(root + path, text);
    }

    /// <summary>Runs a shell command in it that must succeed; gives what it wrote.</summary>
    public async Task<string> Succeed(string command)
    {
        var result = await Command.Run("lxc-attach", Entry(command)[1..]);
        Assert.True(result.ExitCode is 0, $"{command} exited {result.ExitCode}: {result.Output}{result.Errors}");
        return result.Output;
    }

    /// <summary>Runs a shell command in it; gives what it wrote, whatever its end.</summary>
    public async Task<string> Try(string command)
    {
        var result = await Command.Run("lxc-attach", Entry(command)[1..]);
        return result.Output + result.Errors;
    }

    /// <summary>A wait for something that the agent has to do: one that takes too long tells what the agent has said.</summary>
    public async Task<T> WithJournal<T>(Task<T> wait)
    {
        try
        {
            return await wait;
        }
        catch (TimeoutException late)
        {
            throw new TimeoutException($"The machine's journal ends with:\n{await Try("journalctl --no-pager --lines 40; systemctl --failed --no-pager")}\n{late.Message}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Command.Run("lxc-stop", ["-P", directory, "-n", Name, "--kill"]);
        Directory.Delete(directory, recursive: true);
    }

    // Gives the lines of the container's configuration.
    private static async Task<string> InstallByHand(string own, string server)
    {
        await Put(own, "etc/dotnet/install_location", "/opt/dotnet\n");
        await Put(own, "etc/nannyagent/config.yml",
            $"api_url: {server}\nproxmox_mode: false\nmetrics_interval: 5\nguest_discovery_interval: 10\n");
        foreach (var script in (string[])["backup.sh", "settings.sh"])
        {
            await Put(own, $"opt/nannyorleans/{script}", await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, script)));
            File.SetUnixFileMode($"{own}/upper/opt/nannyorleans/{script}", (UnixFileMode)0b111_101_101);
        }

        foreach (var unit in (string[])["nannyagent.service", "nanny-api.service", "nanny-backup.service"])
        {
            await Put(own, $"etc/systemd/system/{unit}", await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, unit)));
        }

        Directory.CreateDirectory($"{own}/upper/usr/local/bin");
        File.CreateSymbolicLink($"{own}/upper/usr/local/bin/nannyagent", "/opt/nannyagent/nannyagent");

        // Programs are this machine's, read-only: the agent's, and the runtime that it needs as long as it is no native binary.
        var (agent, api) = (Path.GetDirectoryName(BuiltProgram.Of("Agent"))!, Path.GetDirectoryName(BuiltProgram.Of("Api"))!);
        var runtime = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../.."));
        return $"""
            lxc.mount.entry = {agent} opt/nannyagent none bind,ro,create=dir 0 0
            lxc.mount.entry = {api} opt/nannyorleans/api none bind,ro,create=dir 0 0
            {PagesFiles(api, own)}
            lxc.mount.entry = {runtime} opt/dotnet none bind,ro,create=dir 0 0
            """;
    }

    private static Task Put(string own, string file, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName($"{own}/upper/{file}")!);
        return File.WriteAllTextAsync($"{own}/upper/{file}", text);
    }

    /// <summary>
    /// A server that was built and not published finds its pages' files where its project and its packages have them, by a list.
    /// In the machine they are beside it.
    /// </summary>
    private static string PagesFiles(string api, string own)
    {
        const string List = "nanny-api.staticwebassets.runtime.json";
        if (!File.Exists($"{api}/{List}"))
        {
            return "";
        }

        var list = JsonNode.Parse(File.ReadAllText($"{api}/{List}"))!;
        var roots = list["ContentRoots"]!.AsArray().Select(root => (string)root!).ToArray();
        list["ContentRoots"] = new JsonArray([.. roots.Select((_, at) => JsonValue.Create($"/opt/nannyorleans/pages/{at}/"))]);
        File.WriteAllText($"{own}/{List}", list.ToJsonString());
        var pages = roots.Select((root, at) => $"lxc.mount.entry = {root} opt/nannyorleans/pages/{at} none bind,ro,create=dir 0 0");
        return string.Join('\n', pages.Append($"lxc.mount.entry = {own}/{List} opt/nannyorleans/api/{List} none bind,ro 0 0"));
    }

    private static string Sha256(byte[] bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes));

    private string[] Entry(string command) =>
    [
        "lxc-attach", "-P", directory, "-n", Name, "--clear-env", "--set-var", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "--", "sh", "-c", command,
    ];
}
