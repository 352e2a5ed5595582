using System.Text.Json.Serialization;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Batches;

/// <summary>How far the download before an installation is. A machine with several sources counts once.</summary>
/// <param name="Batch">The batch of the downloads.</param>
/// <param name="Start">The start of the window that they are for.</param>
/// <param name="End">The end of that window.</param>
public sealed record DownloadProgress(JobId Batch, DateTimeOffset Start, DateTimeOffset End)
{
    private const int MostNamed = 5;
    private const int LongestCause = 300;

    /// <summary>The number of machines. Those in none of the other numbers were skipped, and download in the window.</summary>
    public int Total { get; init; }

    /// <summary>The number that have their updates.</summary>
    public int Downloaded { get; init; }

    /// <summary>The number whose download has failed, and that have had no good download or installation since.</summary>
    public int Failed { get; init; }

    /// <summary>The number whose download waits or runs.</summary>
    public int Waiting { get; init; }

    /// <summary>The first five failures. Those that do not pass by themselves come first.</summary>
    public IReadOnlyList<FailedDownload> Failures { get; init; } = [];

    /// <summary>The one cluster of all its machines; missing when they are in several.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ClusterId? Cluster { get; init; }

    /// <summary>All this for a person, such as "Downloaded for 18 of 20 machines; 2 failed".</summary>
    public string Text { get; init; } = string.Empty;

    /// <summary>True for a download that was tried without success. One that came too late, or found its guest stopped, was not.</summary>
    public static bool IsFailure(OperationRecord download) =>
        download is { Status: OperationStatus.Failed or OperationStatus.Interrupted, Failure: { } failure }
        && failure.Code is not (JobCode.TooLate or JobCode.ContainerNotRunning or JobCode.VmNotRunning or JobCode.UnsupportedJob);

    /// <summary>True when a later task has downloaded or installed what a download has failed to get.</summary>
    public static bool MakesUpFor(OperationRecord later, OperationRecord failed) =>
        later.Status is OperationStatus.Succeeded && later.Work is WorkKind.Download or WorkKind.Install
        && later.Target == failed.Target && later.Source == failed.Source && later.ReportedAt >= failed.ReportedAt;

    /// <summary>Sums up a batch of <see cref="BatchDownloads.Of"/>.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="statuses">Its operations by id.</param>
    /// <param name="unsuccessful">Its failed and interrupted operations.</param>
    /// <param name="madeUp">Those of them that a later task <see cref="MakesUpFor"/>.</param>
    public static DownloadProgress Of(
        BatchState batch, IReadOnlyDictionary<string, OperationStatus> statuses, IEnumerable<OperationRecord> unsuccessful,
        IReadOnlySet<JobId> madeUp)
    {
        var open = unsuccessful.Where(download => IsFailure(download) && !madeUp.Contains(download.Id))
            .ToDictionary(download => download.Id);
        var machines = BatchSources.ByMachine(batch).ToArray();
        var failures = new List<OperationRecord>();
        var waiting = 0;
        var downloaded = 0;
        foreach (var tasks in machines)
        {
            if (tasks.FirstOrDefault(task => open.ContainsKey(task.Operation)) is { } failed)
            {
                failures.Add(open[failed.Operation]);
            }
            else if (tasks.Any(task => BatchSources.IsUnended(task, statuses)))
            {
                waiting++;
            }
            else if (tasks.All(HasUpdates))
            {
                downloaded++;
            }
        }

        var order = batch.Order!;
        var clusters = batch.Targets.Select(target => target.Cluster).Distinct().ToArray();
        var progress = new DownloadProgress(
            batch.Id!.Value, order.StartBy!.Value, order.KeepDownloadUntil!.Value - BatchDownloads.KeptAfterWindow)
        {
            Total = machines.Length,
            Downloaded = downloaded,
            Failed = failures.Count,
            Waiting = waiting,
            Failures = [.. failures.OrderBy(download => FailureAdvice.Passes(download.Failure!.Code)).Take(MostNamed).Select(Named)],
            Cluster = clusters.Length is 1 ? clusters[0] : null,
        };
        return progress with { Text = InWords(progress) };

        bool HasUpdates(BatchTarget task) =>
            madeUp.Contains(task.Operation) || statuses.GetValueOrDefault(task.Operation.Value) is OperationStatus.Succeeded;
    }

    private static FailedDownload Named(OperationRecord download)
    {
        var failure = download.Failure!;
        if (failure.Message.Length > LongestCause)
        {
            failure = failure with { Message = failure.Message[..LongestCause] };
        }

        return new(download.Target, download.Name, download.Id, failure);
    }

    private static string InWords(DownloadProgress progress)
    {
        var text = $"Downloaded for {progress.Downloaded} of {Wording.Count(progress.Total, "machine")}";
        var skipped = progress.Total - progress.Downloaded - progress.Failed - progress.Waiting;
        (int Count, string Word)[] others = [(progress.Failed, "failed"), (progress.Waiting, "under way"), (skipped, "skipped")];
        return text + string.Concat(others.Where(other => other.Count > 0).Select(other => $"; {other.Count} {other.Word}"));
    }
}

/// <summary>A machine whose download has failed.</summary>
/// <param name="AgentId">Its id.</param>
/// <param name="Name">Its name.</param>
/// <param name="OperationId">The download.</param>
/// <param name="Failure">The cause.</param>
public sealed record FailedDownload(string AgentId, string Name, JobId OperationId, Refusal Failure);
