using System.Globalization;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Inventories;

/// <summary>Proxmox Backup Server on this machine: its version, and the tasks that run. Not for use from two places at once.</summary>
internal sealed class BackupServerFacts(Host host)
{
    /// <summary>The list of tasks that run or have just ended.</summary>
    public const string ActiveTasks = $"{TaskDirectory}/active";

    private const string Package = "proxmox-backup-server";
    private const string TaskDirectory = "/var/log/proxmox-backup/tasks";
    private const int MostTasks = 100;

    private readonly HostTexts texts = new(host);
    private (DateTime Changed, long Length)? statusRead;
    private string? version;

    /// <summary>Adds them to the facts of a machine outside Proxmox VE. Without a Backup Server these stay as they are.</summary>
    public HostSeen AddToMachine(HostSeen seen, List<string> problems) =>
        IsThere(problems) ? seen with { BackupServerVersion = version, RunningTasks = Tasks(problems) } : seen;

    /// <summary>Adds them to the facts of a Proxmox VE host. Its tasks are known only when both lists could be read.</summary>
    public HostSeen AddToHost(HostSeen seen, List<string> problems)
    {
        if (!IsThere(problems))
        {
            return seen;
        }

        var tasks = Tasks(problems);
        if (tasks is null || seen.RunningTasks is null)
        {
            return seen with { BackupServerVersion = version, RunningTasks = null };
        }

        return seen with { BackupServerVersion = version, RunningTasks = [.. seen.RunningTasks, .. tasks] };
    }

    /// <summary>Why the machine must not be restarted now; null when it has no Backup Server, or that is known to be idle.</summary>
    public string? RebootObstacle()
    {
        var problems = new List<string>();
        if (!IsThere(problems))
        {
            return null;
        }

        return Tasks(problems) switch
        {
            null => $"it is not known which tasks the Backup Server runs: {problems[^1]}",
            [] => null,
            [var first, ..] => $"the Backup Server is busy: {first}",
        };
    }

    // Where dpkg's file can't be read, the directory of the tasks says it.
    private bool IsThere(List<string> problems)
    {
        var isRead = ReadVersion(problems);
        return version is not null || (!isRead && Directory.Exists(host.At(TaskDirectory)));
    }

    // The file has megabytes: it is read again only when it has changed.
    private bool ReadVersion(List<string> problems)
    {
        try
        {
            var file = new FileInfo(host.At("/var/lib/dpkg/status"));
            if (!file.Exists)
            {
                return false;
            }

            var status = (file.LastWriteTimeUtc, file.Length);
            if (statusRead != status)
            {
                version = VersionIn(File.ReadLines(file.FullName));
                statusRead = status;
            }

            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            problems.Add(failure.Message);
            return false;
        }
    }

    // In the middle of an upgrade the package is "unpacked" or "half-configured", and its daemons run all the same.
    private static string? VersionIn(IEnumerable<string> status)
    {
        var fields = status.SkipWhile(line => line is not $"Package: {Package}").TakeWhile(line => line is not "").ToArray();
        var state = Field("Status: ")?.Split(' ')[^1];
        if (state is null or "not-installed" or "config-files")
        {
            return null;
        }

        return PlainText.Of(Field("Version: ") ?? "unknown", 100);

        string? Field(string name) => fields.FirstOrDefault(line => line.StartsWith(name, StringComparison.Ordinal))?[name.Length..].Trim();
    }

    // Null is never "none": what is in its way is said. The daemons make the directory when they start, and the file with the first task.
    private List<string>? Tasks(List<string> problems)
    {
        if (!Directory.Exists(host.At(TaskDirectory)))
        {
            problems.Add($"{TaskDirectory} is missing: start proxmox-backup.service, which makes it");
            return null;
        }

        var before = problems.Count;
        var active = texts.Read(ActiveTasks, problems) ?? string.Empty;
        if (problems.Count > before)
        {
            return null;
        }

        try
        {
            return Running(active, daemon => daemon.IsAlive(), problems);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            problems.Add($"it is not known which tasks of the Backup Server still run: {failure.Message}");
            return null;
        }
    }

    /// <summary>The tasks of a list that still run, in a person's words; null, with a problem, when it has a line that is none.</summary>
    /// <remarks>
    /// A line is UPID:node:pid:pstart:task:starttime:type:id:user: with hexadecimal numbers, one more than Proxmox VE has. A task that has
    /// ended has its end and result after that. The process is the daemon's: after a crash or a restart its tasks are still listed.
    /// </remarks>
    public static List<string>? Running(string active, Func<ProcessStat, bool> isAlive, List<string> problems)
    {
        var running = new List<string>();
        foreach (var line in active.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            var words = line.Split(' ', 3);
            if (words.Length is 2
                || words[0].Split(':') is not ["UPID", _, var pid, var start, _, _, { Length: > 0 } type, var id, var user, ""]
                || !int.TryParse(pid, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var process)
                || !long.TryParse(start, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var started))
            {
                problems.Add($"{ActiveTasks} has a line that is no task: {PlainText.Of(line, 80)}");
                return null;
            }

            var hasEnded = words.Length is 3;
            var isLoginShell = type is "termproxy";
            if (hasEnded || isLoginShell || running.Count is MostTasks || !isAlive(new(process, 'S', started)))
            {
                continue;
            }

            var subject = id is "" ? string.Empty : $" of {Unescaped(id)}";
            running.Add(PlainText.Of($"{type}{subject} by {user}", 200));
        }

        return running;
    }

    // As in the name of a systemd unit: "-" stands for "/", and \xHH for another character.
    private static string Unescaped(string id) =>
        Uri.UnescapeDataString(id.Replace('-', '/').Replace(@"\x", "%", StringComparison.Ordinal));
}
