using System.Globalization;
using NannyOrleans.Lab.Hosts;
using NannyOrleans.Lab.Linux;

namespace NannyOrleans.Lab.RealCeph;

/// <summary>Starts and stops the daemons of a real Ceph, as systemd does on their hosts. Without one it does nothing.</summary>
internal sealed class CephServices(LabDirectory directory, LabPlan plan)
{
    /// <summary>Seconds from a host's boot to the start of its daemons, unless somebody has set others.</summary>
    public const int UsualDelay = 5;

    /// <summary>The delay of a daemon that does not start at a boot.</summary>
    public const string Never = "never";

    private const int SigTerm = 15;

    /// <summary>What systemd gives a service before it kills it.</summary>
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(90);

    private readonly CephSystem system = new(directory);

    public IReadOnlyList<CephDaemon> All { get; } = CephDaemon.Of(plan);

    /// <summary>A line for each start and stop.</summary>
    public string LogFile => $"{directory.Ceph}/daemons.log";

    public List<CephDaemon> On(string host) => [.. All.Where(daemon => daemon.Host.Name == host)];

    public bool IsRunning(CephDaemon daemon) => RunningProcess.Read(PidFile(daemon)) is not null;

    /// <summary>Starts a daemon unless it runs, or its host does not.</summary>
    /// <param name="daemon">The daemon.</param>
    /// <param name="variables">More of its environment, each as <c>NAME=VALUE</c>.</param>
    public void Start(CephDaemon daemon, params string[] variables)
    {
        using var held = Lock();
        var host = directory.ReadHosts(plan).Single(state => state.Name == daemon.Host.Name);
        if (IsRunning(daemon) || !host.IsOn || host.IsRestarting) { return; }
        Forget(daemon);
        string[] addresses = daemon.Kind is "osd" ? ["--public-addr", daemon.Host.Ip, "--cluster-addr", daemon.Host.Ip] : [];
        var pid = system.Spawn(daemon.Name,
        [
            "unshare", "--uts", "sh", "-c", """hostname "$0" && exec env "$@" """, host.Name,
            $"LD_PRELOAD=/lab/{Library(host.Name)}", .. variables, $"/usr/bin/ceph-{daemon.Kind}", "-f", "-i", daemon.Id, .. addresses,
        ]);
        RunningProcess.Write(PidFile(daemon), pid);
        LabDirectory.Replace(BootFile(daemon), host.BootId);
        Show(daemon, pid);
        Log($"start {daemon.Name} on {host.Name}");
    }

    /// <summary>Stops daemons together, and waits for their end.</summary>
    /// <param name="daemons">Those that do not run are left out.</param>
    /// <param name="isClean">False kills them.</param>
    public void Stop(IEnumerable<CephDaemon> daemons, bool isClean = true)
    {
        if (All.Count is 0) { return; }
        var running = new List<(CephDaemon Daemon, RunningProcess Process)>();
        using (Lock())
        {
            foreach (var daemon in daemons)
            {
                if (RunningProcess.Read(PidFile(daemon)) is not { } process) { continue; }
                Log($"{(isClean ? "stop" : "kill")} {daemon.Name} on {daemon.Host.Name}");
                LabDirectory.Replace(StoppedFile(daemon), "");
                Native.SendSignal(process.Pid, isClean ? SigTerm : Native.SigKill);
                running.Add((daemon, process));
            }
        }

        // Without the lock: a power cut does not wait for a clean stop.
        foreach (var (daemon, process) in running)
        {
            while (!Processes.AwaitEnd(process.Pid, StopLimit)) { Native.SendSignal(process.Pid, Native.SigKill); }
            using var held = Lock();
            if (!IsRunning(daemon)) { Forget(daemon); }
        }
    }

    /// <summary>Stops a host's daemons as its shutdown does: the monitor last, so that the others can say that they go.</summary>
    public void ShutDown(string host)
    {
        Stop(On(host).Where(daemon => daemon.Kind is not "mon"));
        Stop(On(host));
    }

    /// <summary>Starts the daemons whose delay after the boot of their host is over, once in each boot.</summary>
    public void StartDue()
    {
        if (All.Count is 0 || !File.Exists(directory.CephMadeMark) || !system.IsRunning) { return; }
        foreach (var host in directory.ReadHosts(plan).Where(state => state.IsOn))
        {
            foreach (var daemon in On(host.Name).Where(daemon => Processes.Lines(BootFile(daemon)).FirstOrDefault() != host.BootId))
            {
                var delay = Processes.Lines(DelayFile(daemon)).FirstOrDefault() ?? $"{UsualDelay}";
                var sinceBoot = DateTimeOffset.UtcNow.ToUnixTimeSeconds() - host.Started;
                if (delay is not Never && sinceBoot > int.Parse(delay, CultureInfo.InvariantCulture)) { Start(daemon); }
            }
        }
    }

    /// <summary>Sets how long after a boot a daemon starts, also for the present boot: seconds, or <see cref="Never"/>.</summary>
    public void SetDelay(CephDaemon daemon, string delay) => LabDirectory.Replace(DelayFile(daemon), delay);

    /// <summary>Puts a new file in the place of a library that all daemons of a host have mapped, as dpkg does.</summary>
    public void ReplaceLibrary(string host) => system.Must(
        "sh", "-c", """mkdir -p "${0%/*}" && cp /usr/lib/*/libanl.so.1 "$0.new" && mv "$0.new" "$0" """, $"/lab/{Library(host)}");

    private static string Library(string host) => $"lib/{host}/libanl.so.1";

    /// <summary>Lists the process in its host's <c>proc</c>, in the control group that systemd would give it.</summary>
    private void Show(CephDaemon daemon, int pid)
    {
        var making = Directory.CreateDirectory($"{Proc(daemon)}/making").FullName;
        File.WriteAllText($"{making}/cgroup", $"0::/system.slice/system-ceph\\x2d{daemon.Kind}.slice/{daemon.Unit}.service\n");
        MachineLinks.Link($"{making}/exe", $"/usr/bin/ceph-{daemon.Kind}");
        foreach (var file in new[] { "maps", "stat", "comm", "cmdline" }) { MachineLinks.Link($"{making}/{file}", $"/proc/{pid}/{file}"); }
        Directory.Move(making, $"{Proc(daemon)}/{pid}");
    }

    /// <summary>Removes what is left of a process that has ended, and logs an end that nobody asked for.</summary>
    private void Forget(CephDaemon daemon)
    {
        if (Processes.Lines(PidFile(daemon)).FirstOrDefault() is not { } line) { return; }
        if (!File.Exists(StoppedFile(daemon))) { Log($"died {daemon.Name} on {daemon.Host.Name}"); }
        var shown = $"{Proc(daemon)}/{line.Split(' ')[0]}";
        if (Directory.Exists(shown)) { Directory.Delete(shown, recursive: true); }
        File.Delete(PidFile(daemon));
        File.Delete(StoppedFile(daemon));
    }

    private void Log(string text) =>
        File.AppendAllText(LogFile, string.Create(CultureInfo.InvariantCulture, $"{DateTime.UtcNow:yyyy-MM-ddTHH:mm:ss.fff}Z {text}\n"));

    private LockFile Lock() =>
        LockFile.Take($"{Folder}/lock", TimeSpan.FromMinutes(1)) ?? throw new LabFailure($"{Folder}/lock has been held for a minute");

    private string Folder => Directory.CreateDirectory($"{directory.Ceph}/daemons").FullName;

    private string Proc(CephDaemon daemon) => $"{directory.Host(daemon.Host.Name)}/proc";

    private string PidFile(CephDaemon daemon) => $"{Folder}/{daemon.Name}.pid";

    private string BootFile(CephDaemon daemon) => $"{Folder}/{daemon.Name}.boot";

    private string DelayFile(CephDaemon daemon) => $"{Folder}/{daemon.Name}.delay";

    private string StoppedFile(CephDaemon daemon) => $"{Folder}/{daemon.Name}.stopped";
}
