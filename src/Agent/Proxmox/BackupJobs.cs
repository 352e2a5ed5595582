using System.Globalization;
using System.Text.Json;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Ids;
using static NannyOrleans.Agent.Proxmox.LenientJson;

namespace NannyOrleans.Agent.Proxmox;

/// <summary>The next run of a backup job.</summary>
/// <param name="Job">The job.</param>
/// <param name="At">When it is due.</param>
/// <param name="Following">When it is due after that; null when never.</param>
internal sealed record BackupRun(BackupJob Job, DateTimeOffset At, DateTimeOffset? Following)
{
    /// <summary>Says so, without a figure that changes at each look.</summary>
    public string Text => string.Create(CultureInfo.InvariantCulture, $"the backup job {Job.Id} is due at {At.UtcDateTime:HH:mm} UTC");
}

/// <summary>
/// Asks Proxmox VE for the owner's backup jobs on this node, and when they run. An answer is kept until the jobs change or the run is
/// past. Whatever can't be found out throws an <see cref="UnreadableException"/>. Callers with the same question share one command.
/// </summary>
internal sealed class BackupJobs(Host host, NodeName node, BoundedReads reads, TimeProvider clock)
{
    /// <summary>How long after its time a job may not show as a task yet: pvescheduler and cron look once a minute.</summary>
    public static readonly TimeSpan StartDelay = TimeSpan.FromMinutes(1);

    // Moving the guests away, the restart, and their way back usually take less.
    private static readonly TimeSpan RebootTime = TimeSpan.FromMinutes(15);

    // A job that runs this often loses little with one run, and might never leave time for a restart.
    private static readonly TimeSpan Frequent = TimeSpan.FromHours(2);
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    private readonly Lock gate = new();
    private readonly Dictionary<string, KnownTimes> runs = [];
    private (string Files, Task<JsonElement>? Rows) listed = (string.Empty, null);

    /// <summary>Lists the jobs that are enabled and run on this node.</summary>
    public async Task<BackupJob[]> Enabled(CancellationToken cancellationToken) =>
        Array.FindAll(await ListAll(cancellationToken), job => job.IsEnabled && (job["node"] ?? node.Value) == node.Value);

    /// <summary>Lists all jobs of the cluster.</summary>
    public async Task<BackupJob[]> ListAll(CancellationToken cancellationToken)
    {
        var files = await Read("jobs.cfg", cancellationToken) + await Read("vzdump.cron", cancellationToken);
        if (!files.Split('\n').Any(line => !line.StartsWith('#') && line.Contains("vzdump", StringComparison.Ordinal)))
        {
            return [];
        }

        var rows = await GetRows(files).WaitAsync(cancellationToken);
        var pools = UserCfg.Pools(await Read("user.cfg", cancellationToken));
        return [.. Items(rows).Select(row => new BackupJob(row, pools))];
    }

    /// <summary>Lists the next run of each of some jobs, the earliest first. A run counts until its task must have shown.</summary>
    public async Task<List<BackupRun>> NextRuns(Func<BackupJob, bool> counts, CancellationToken cancellationToken)
    {
        var next = new List<BackupRun>();
        foreach (var job in (await Enabled(cancellationToken)).Where(counts))
        {
            var times = await GetTimes(job["schedule"] ?? string.Empty).WaitAsync(cancellationToken);
            if (times is not [])
            {
                next.Add(new(job, times[0], times.Length > 1 ? times[1] : null));
            }
        }

        return [.. next.OrderBy(run => run.At)];
    }

    /// <summary>Says why a restart of this node now could cost one of these guests its backup; null when it could not.</summary>
    public async Task<string?> DueDuringReboot(IReadOnlyList<Vmid> guests, CancellationToken cancellationToken)
    {
        try
        {
            var next = await NextRuns(job => guests.Any(job.Includes), cancellationToken);
            var rare = next.Where(run => run.Following is not { } following || following - run.At > Frequent);
            return rare.FirstOrDefault(run => run.At < clock.GetUtcNow() + RebootTime)?.Text;
        }
        catch (UnreadableException e)
        {
            return PlainText.Of(e.Message);
        }
    }

    private Task<JsonElement> GetRows(string files)
    {
        lock (gate)
        {
            if (listed.Files != files || listed.Rows is not { IsFaulted: false })
            {
                listed = (files, Ask(["/cluster/backup"]));
                runs.Clear();
            }

            return listed.Rows;
        }
    }

    private Task<DateTimeOffset[]> GetTimes(string schedule)
    {
        lock (gate)
        {
            var since = clock.GetUtcNow() - StartDelay;
            var zone = new FileInfo(host.At("/etc/localtime")).LinkTarget;
            if (!runs.TryGetValue(schedule, out var known) || !known.IsValid(since, zone))
            {
                known = runs[schedule] = new(since, zone, AskForTimes(schedule, since));
            }

            return known.Times;
        }
    }

    private async Task<DateTimeOffset[]> AskForTimes(string schedule, DateTimeOffset since)
    {
        string[] question =
            ["/cluster/jobs/schedule-analyze", "--schedule", schedule, "--iterations", "2", "--starttime", $"{since.ToUnixTimeSeconds()}"];
        var times = new List<DateTimeOffset>();
        foreach (var row in Items(await Ask(question)))
        {
            if (Number(row, "timestamp") is not { } seconds || seconds is < 0 or > uint.MaxValue)
            {
                throw Unknown("a run has no time");
            }

            times.Add(DateTimeOffset.FromUnixTimeSeconds(seconds));
        }

        return [.. times];
    }

    private async Task<string> Read(string file, CancellationToken cancellationToken) =>
        await reads.Read(host.At("/etc/pve"), () => HaFiles.Text(host, $"/etc/pve/{file}"), cancellationToken) + "\n";

    private async Task<JsonElement> Ask(string[] question)
    {
        // No caller may cancel it, because others may be waiting for the same answer.
        string[] arguments = ["get", .. question, "--output-format", "json"];
        var end = await new Programs(host).Run("pvesh", arguments, Limit, 4 << 20, CancellationToken.None);
        if (end.Problem is { } problem)
        {
            throw Unknown(problem);
        }

        try
        {
            var answer = JsonElement.Parse(end.Output.TrimEnd().Split('\n')[^1]);
            return answer.ValueKind is JsonValueKind.Array ? answer : throw Unknown($"the answer of pvesh get {question[0]} is no list");
        }
        catch (JsonException)
        {
            throw Unknown($"the answer of pvesh get {question[0]} cannot be read");
        }
    }

    private static UnreadableException Unknown(string reason) => new($"the backup jobs are not known: {reason}");

    private sealed record KnownTimes(DateTimeOffset Since, string? Zone, Task<DateTimeOffset[]> Times)
    {
        public bool IsValid(DateTimeOffset since, string? zone)
        {
            if (since < Since || zone != Zone)
            {
                return false;
            }

            return !Times.IsCompleted || (Times.IsCompletedSuccessfully && Times.Result.All(time => time > since));
        }
    }
}
