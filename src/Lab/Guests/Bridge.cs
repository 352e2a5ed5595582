using System.Diagnostics;
using CliWrap;
using CliWrap.Buffered;
using NannyOrleans.Lab.Commands;
using NannyOrleans.Lab.Linux;

namespace NannyOrleans.Lab.Guests;

/// <summary>
/// The lab's <c>vmbr0</c>: a real bridge in a network namespace of its own, which has no way out. One process holds the namespace, notes
/// the sender of each frame, and serves package archives.
/// </summary>
internal sealed class Bridge(LabDirectory directory)
{
    /// <summary>The bridge's own address, at which the archives are.</summary>
    public const string Address = "10.99.255.254";

    /// <summary>A file of this name in a container's directory says that its interfaces end at the bridge.</summary>
    public const string Mark = "bridged";

    private readonly string folder = $"{directory.Path}/state/bridge";

    private string Listener => $"{folder}/listen.pl";
    private string Frames => $"{folder}/frames";

    public bool Has(int vmid) => File.Exists($"{directory.Container(vmid)}/{Mark}");

    /// <summary>Serves a directory as <c>http://ADDRESS/NAME</c>.</summary>
    public void Serve(string name, string archive)
    {
        using var held = Lock();
        var link = $"{Directory.CreateDirectory($"{folder}/www").FullName}/{name}";
        File.Delete(link);
        File.CreateSymbolicLink(link, archive);
    }

    /// <summary>The file with which <c>nsenter --net</c> gets to the bridge. The bridge is made first when it is not there.</summary>
    public string NetworkNamespace() => $"/proc/{Ensure()}/ns/net";

    /// <summary>The command that LXC runs with the host's end of a new interface. The bridge is made first when it is not there.</summary>
    public string PlugCommand(int vmid, string key, string value) =>
        $"/bin/sh {folder}/plug.sh {Ensure()} {PortOf(vmid, key)} {(NetworkOption.IsDown(value) ? "down" : "up")}";

    /// <summary>The command that LXC runs for an interface when its container has stopped.</summary>
    public string UnplugCommand(int vmid, string key) => $"/bin/sh {folder}/plug.sh {Ensure()} {PortOf(vmid, key)} gone";

    /// <summary>Connects or disconnects an interface that a running container was started with.</summary>
    public void Replug(int vmid, string key, string value)
    {
        string[] state = NetworkOption.IsDown(value) ? ["nomaster", "down"] : ["master", "vmbr0", "up"];
        var ended = Cli.Wrap(Programs.Need("nsenter", "util-linux"))
            .WithArguments(["-t", $"{Ensure()}", "-n", Programs.Need("ip", "iproute2"), "link", "set", "dev", PortOf(vmid, key), .. state])
            .WithValidation(CommandResultValidation.None).ExecuteBufferedAsync().Task.GetAwaiter().GetResult();
        if (ended.ExitCode is not 0) { throw new LabFailure($"{key} of {vmid} was not there at its start: {ended.StandardError.Trim()}"); }
    }

    /// <summary>A line <c>MAC FRAMES</c> for each sender that was heard since the bridge was made.</summary>
    public string Heard()
    {
        if (!Processes.Find(IsListener).Any()) { throw new LabFailure("nobody listens: no container with the word `bridge` has started"); }
        var senders = File.ReadLines(Frames).CountBy(sender => sender).OrderBy(sender => sender.Key, StringComparer.Ordinal);
        return string.Concat(senders.Select(sender => $"{sender.Key} {sender.Value}\n"));
    }

    /// <summary>Ends the processes, and with them the namespace.</summary>
    public void Remove() => Processes.KillAll(() => Processes.Find(IsListener));

    private static string PortOf(int vmid, string key) => $"veth{vmid}i{key["net".Length..]}";

    private bool IsListener(string[] words) => words.Contains(Listener);

    /// <returns>The pid of a process in the bridge's namespace.</returns>
    private int Ensure()
    {
        using var held = Lock();
        if (RunningProcess.Read($"{folder}/process") is { } running) { return running.Pid; }
        Remove();
        LabDirectory.Replace(Listener, Resource.Text("listen.pl"));
        LabDirectory.Replace($"{folder}/plug.sh", Resource.Text("plug.sh"));
        string[] words = ["--net", "--", Programs.Need("perl", "perl-base"), Listener, folder, Address, Programs.Need("ip", "iproute2")];
        var start = new ProcessStartInfo(Programs.Need("unshare", "util-linux"), words)
        {
            RedirectStandardOutput = true,
            WorkingDirectory = "/",
        };

        // It prints the pid of the process that stays, once that listens.
        using var starter = Process.Start(start)!;
        if (!int.TryParse(starter.StandardOutput.ReadLine(), out var pid)) { throw new LabFailure($"no bridge: see {folder}/log"); }
        RunningProcess.Write($"{folder}/process", pid);
        return pid;
    }

    private LockFile Lock() => LockFile.Take($"{Directory.CreateDirectory(folder).FullName}/lock", TimeSpan.FromMinutes(1))
        ?? throw new LabFailure($"{folder}/lock has been held for a minute");
}
