using System.Globalization;
using NannyOrleans.Agent.Configuration;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Readers;

namespace NannyOrleans.Agent.Inventories;

/// <summary>
/// The tasks of Backup Servers in this host's containers, which need no agent of their own for that. A container that does not answer
/// counts only when its control group shows a Backup Server's daemon, and only such a one is worth a <c>pct exec</c>.
/// </summary>
internal sealed class ContainerBackupServers(Host host, ContainerProbe how, TimeProvider clock)
{
    private const int MostDaemons = 100;
    private const int MostNamed = 3;
    private const int SideBySide = 4;
    private const int OutputLimit = 1024 * 1024;
    private static readonly TimeSpan ServerLimit = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan OtherLimit = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan AllOthersLimit = TimeSpan.FromSeconds(10);
    private static readonly string[] Hierarchies = ["/sys/fs/cgroup", "/sys/fs/cgroup/unified", "/sys/fs/cgroup/systemd"];
    private static readonly string[] Services = ["proxmox-backup-proxy.service", "proxmox-backup.service"];

    private readonly Programs programs = new(host);

    /// <summary>Why a running container must not be stopped now; null when it has no Backup Server, or that is known to be idle.</summary>
    public async Task<string?> Obstacle(Vmid vmid, CancellationToken cancellationToken)
    {
        var hasDaemon = HasDaemon(vmid);
        var isDirect = how is ContainerProbe.LxcAttach && programs.Find("lxc-attach") is not null;
        if (!hasDaemon && !isDirect)
        {
            return null;
        }

        var list = await Read([BackupServerFacts.ActiveTasks], hasDaemon ? ServerLimit : OtherLimit);
        if (list.Problem is { } unread)
        {
            return hasDaemon && !IsMissing(list, BackupServerFacts.ActiveTasks) ? Unknown(unread) : null;
        }

        if (!hasDaemon && !list.Output.Contains("UPID:", StringComparison.Ordinal))
        {
            return null;
        }

        var problems = new List<string>();
        var files = new HashSet<string>(StringComparer.Ordinal);
        if (BackupServerFacts.Running(list.Output, NoteDaemon, problems) is null)
        {
            return Unknown(problems[^1]);
        }

        if (files.Count is 0)
        {
            return null;
        }

        // The list has the numbers that processes have inside the container.
        var daemons = await Read([.. files.Take(MostDaemons)], ServerLimit);
        var tasks = BackupServerFacts.Running(list.Output, daemon => !HasEnded(daemon, daemons), problems)!;
        if (tasks is [])
        {
            return null;
        }

        return $"the Backup Server in container {vmid} is busy: {Wording.FirstOf(tasks, MostNamed)}";

        bool NoteDaemon(ProcessStat daemon)
        {
            files.Add(StatFile(daemon));
            return false;
        }

        string Unknown(string why) => PlainText.Of($"it is not known which tasks the Backup Server in container {vmid} runs: {why}");

        Task<ProgramEnd> Read(string[] paths, TimeSpan limit) => isDirect
            ? programs.Run("lxc-attach", ["-n", vmid.ToString(), "--", "cat", .. paths], limit, OutputLimit, cancellationToken)
            : programs.Run("pct", ["exec", vmid.ToString(), "--", "cat", .. paths], limit, OutputLimit, cancellationToken);
    }

    /// <summary>The same for all containers that run: those that must not be stopped now, each with the reason.</summary>
    public async Task<Dictionary<Vmid, string>> Obstacles(CancellationToken cancellationToken)
    {
        var containers = Running();
        var found = new Dictionary<Vmid, string>();
        var began = clock.GetTimestamp();
        var options = new ParallelOptions { MaxDegreeOfParallelism = SideBySide, CancellationToken = cancellationToken };
        await Parallel.ForAsync(0, containers.Count, options, async (index, stop) =>
        {
            // Containers that hang must not use up the time in which a restart has to begin.
            var vmid = containers[index];
            if ((clock.GetElapsedTime(began) < AllOthersLimit || HasDaemon(vmid)) && await Obstacle(vmid, stop) is { } obstacle)
            {
                lock (found)
                {
                    found[vmid] = obstacle;
                }
            }
        });
        return found;
    }

    /// <summary>Why the host must not go down, or send its guests away, now; null when no container is against it.</summary>
    public async Task<string?> HostObstacle(CancellationToken cancellationToken)
    {
        var all = await Obstacles(cancellationToken);
        return all.Count is 0 ? null : PlainText.Of(string.Join("; ", all.Values.Order(StringComparer.Ordinal)));
    }

    // Where LXC's sockets can't be listed, the control groups say which containers run.
    private List<Vmid> Running()
    {
        if (new RunningGuests(host).Containers().Found is { } running)
        {
            return [.. running];
        }

        var found = new HashSet<Vmid>();
        foreach (var groups in Hierarchies.Select(top => host.At($"{top}/lxc")).Where(Directory.Exists))
        {
            foreach (var group in Directory.EnumerateDirectories(groups))
            {
                if (Vmid.TryParse(Path.GetFileName(group), null, out var vmid))
                {
                    found.Add(vmid);
                }
            }
        }

        return [.. found];
    }

    private bool HasDaemon(Vmid vmid) =>
        Hierarchies.Any(top => Services.Any(service => Directory.Exists(host.At($"{top}/lxc/{vmid}/ns/system.slice/{service}"))));

    // One of which nothing is said may still run.
    private static bool HasEnded(ProcessStat daemon, ProgramEnd read)
    {
        foreach (var line in read.Output.Split('\n'))
        {
            if (ProcessStat.TryParse(line, out var now) && now.Pid == daemon.Pid)
            {
                return now.StartTime != daemon.StartTime || now.State is 'Z' or 'X';
            }
        }

        return IsMissing(read, StatFile(daemon));
    }

    private static bool IsMissing(ProgramEnd read, string path) => read.Error.Contains($"{path}: No such ", StringComparison.Ordinal);

    private static string StatFile(ProcessStat process) => string.Create(CultureInfo.InvariantCulture, $"/proc/{process.Pid}/stat");
}
