using System.Globalization;
using System.Text;
using CliWrap;
using CliWrap.Buffered;
using NannyOrleans.Lab.Commands;
using NannyOrleans.Lab.Linux;

namespace NannyOrleans.Lab.RealCeph;

/// <summary>The Debian in which all programs of a lab's real Ceph run, with mounts and a network of its own.</summary>
internal sealed class CephSystem(LabDirectory directory)
{
    private const string MarkName = "NANNY_LAB_CEPH";

    /// <summary>A directory that its programs see as <c>/lab</c>.</summary>
    public string Shared => $"{directory.Ceph}/shared";

    public bool IsRunning => RunningProcess.Read(KeeperFile) is not null;

    private string KeeperFile => $"{directory.Ceph}/keeper";

    /// <summary>Makes its namespaces. What was written in earlier ones is still there.</summary>
    /// <param name="layers">The Debian with Ceph, as overlayfs takes it.</param>
    /// <param name="addresses">Those of the hosts. Nothing outside reaches them.</param>
    public void Start(string layers, IEnumerable<string> addresses)
    {
        KillAll();
        foreach (var folder in new[] { "upper", "work", "root", "shared" }) { Directory.CreateDirectory($"{directory.Ceph}/{folder}"); }
        var log = $"{directory.Ceph}/root.log";
        string[] unshare = [Programs.Need("unshare", "util-linux"), "--mount", "--net", "--propagation", "private"];
        var pid = Detach(log, [.. unshare, "/bin/sh", "-c", Resource.Text("ceph/root.sh"), "sh", directory.Ceph, layers, .. addresses]);
        while (Processes.CommandLine(pid)[0] is not "sleep")
        {
            if (Processes.StartTicks(pid) is null) { throw new LabFailure($"Ceph's system did not start: {File.ReadAllText(log).Trim()}"); }
            Thread.Sleep(10);
        }

        RunningProcess.Write(KeeperFile, pid);
    }

    /// <summary>Ends all its programs, also those that a killed verb left unrecorded. The namespaces go with the last one.</summary>
    public void KillAll()
    {
        if (!Directory.Exists(directory.Ceph)) { return; }
        var mark = $"{MarkName}={directory.Path}";
        var killed = new HashSet<int>();
        Processes.KillAll(() =>
        {
            var found = Processes.Find(_ => true).Where(pid => Processes.Variables(pid).Contains(mark)).ToList();
            killed.UnionWith(found);
            return found;
        });
        foreach (var pid in killed) { Processes.AwaitEnd(pid, TimeSpan.FromSeconds(30)); }
    }

    /// <summary>Runs a program to its end.</summary>
    public BufferedCommandResult Try(params string[] command) => Run(Entering(command));

    /// <summary>Runs a program that must succeed, and returns its output.</summary>
    public string Must(params string[] command)
    {
        var result = Try(command);
        return result.ExitCode is 0
            ? result.StandardOutput
            : throw new LabFailure($"`{string.Join(' ', command)}` ended with {result.ExitCode}: {result.StandardError.Trim()}");
    }

    /// <summary>Starts a program that stays, and returns its pid. Its output goes to <c>NAME.out</c>.</summary>
    public int Spawn(string name, params string[] command) => Detach($"{directory.Ceph}/{name}.out", Entering(command));

    /// <summary>Has a host's command go on as a program in there.</summary>
    public Answer Become(params string[] command) =>
        new Answer.Becomes("/usr/bin/env", [.. Clean(Entering(command)).Prepend("env").Select(Encoding.UTF8.GetBytes)], [], "/");

    private string[] Entering(string[] command)
    {
        var keeper = RunningProcess.Read(KeeperFile) ?? throw new LabFailure("this lab's Ceph does not run: `nanny-lab up` starts it");
        return [Programs.Need("nsenter", "util-linux"), "--target", $"{keeper.Pid}", "--mount", "--net", "--", .. command];
    }

    private int Detach(string log, string[] command)
    {
        var started = Run(["/bin/sh", "-c", """exec setsid "$@" </dev/null >>"$0" 2>&1 & echo $!""", log, .. command]);
        return int.Parse(started.StandardOutput, CultureInfo.InvariantCulture);
    }

    private BufferedCommandResult Run(string[] command) => Cli.Wrap("/usr/bin/env").WithArguments(Clean(command)).WithWorkingDirectory("/")
        .WithValidation(CommandResultValidation.None).ExecuteBufferedAsync().Task.GetAwaiter().GetResult();

    /// <summary>The arguments of <c>env</c>: nothing of the caller's environment, and the mark by which `down` finds it.</summary>
    private string[] Clean(string[] command) =>
        ["-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LANG=C.UTF-8", "HOME=/root", $"{MarkName}={directory.Path}", .. command];
}
