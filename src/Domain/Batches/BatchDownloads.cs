using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Batches;

/// <summary>
/// The decisions about the batch that downloads before an installation. It takes no turns in groups, and nothing waits for it.
/// </summary>
public static class BatchDownloads
{
    /// <summary>The hours between a download and its installation, unless a schedule names others.</summary>
    public const int UsualHours = 6;

    /// <summary>No download begins closer to its installation: it would only be cancelled for that.</summary>
    public static readonly TimeSpan ShortestLead = TimeSpan.FromMinutes(15);

    /// <summary>How long after the end of its window a machine keeps a download.</summary>
    public static readonly TimeSpan KeptAfterWindow = TimeSpan.FromDays(1);

    private static readonly TimeSpan UsualWindow = TimeSpan.FromHours(4);

    /// <summary>True while the download for an installation may begin.</summary>
    public static bool IsTime(DateTimeOffset start, int hours, DateTimeOffset now) =>
        start - now <= TimeSpan.FromHours(hours) && start - now >= ShortestLead;

    /// <summary>True when a person's batch that starts later has no download yet, and it is time for one.</summary>
    public static bool IsDue(BatchState batch, DateTimeOffset now)
    {
        if (batch is not { DownloadBatch: null, Cancelled: false, Alone: null, Order: { StartAt: { } start } order })
        {
            return false;
        }

        var installs = order is { Work: WorkKind.Install, Origin: OperationOrigin.Person };
        return installs && IsTime(start, UsualHours, now) && batch.Targets.Any(target => CanDownload(order, target));
    }

    /// <summary>Names the download of such a batch, once it is due. Otherwise the batch stays as it is.</summary>
    public static BatchState Plan(BatchState batch, DateTimeOffset now, Func<JobId> next) =>
        IsDue(batch, now) ? batch with { DownloadBatch = next() } : batch;

    /// <summary>The download that <see cref="Plan"/> has named.</summary>
    public static BatchState Before(BatchState batch, DateTimeOffset now, Func<JobId> next)
    {
        var order = batch.Order!;
        var start = order.StartAt!.Value;
        var targets = batch.Targets.Select(target => target with { Operation = next() });
        return Of(batch.DownloadBatch!.Value, order, targets, start, order.StartBy ?? start + UsualWindow, now);
    }

    /// <summary>The batch that downloads for some installations.</summary>
    /// <param name="id">Its id.</param>
    /// <param name="installation">The order of the installations.</param>
    /// <param name="targets">Their targets, each with the id of its download. Those of other sources are left out.</param>
    /// <param name="start">The start of their window.</param>
    /// <param name="end">The end of their window.</param>
    /// <param name="now">The server's clock.</param>
    public static BatchState Of(
        JobId id, PatchOrder installation, IEnumerable<BatchTarget> targets, DateTimeOffset start, DateTimeOffset end, DateTimeOffset now)
    {
        // Like a schedule's checks they are not audited, and are kept for three days.
        var order = installation with
        {
            Work = WorkKind.Download,
            IsScheduledCheck = true,
            StartStopped = false,
            StartAt = null,
            StartBy = start,
            KeepDownloadUntil = end + KeptAfterWindow,
        };
        return new() { Id = id, Order = order, CreatedAt = now, Targets = [.. targets.Where(target => CanDownload(order, target))] };
    }

    private static bool CanDownload(PatchOrder order, BatchTarget target) =>
        target.Step is BatchStep.Waiting && DownloadRequests.IsFor(target.Source ?? order.Source);
}
