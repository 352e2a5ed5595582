using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Nodes;

/// <summary>Keeps downloads out of the way of a host's other work.</summary>
public static class DownloadTurns
{
    /// <summary>Downloads side by side on one host. They have places of their own, beside those of the guests' jobs.</summary>
    public const int AtOnce = 2;

    /// <summary>The length of an outbox from which it takes no download, so that installations always find room.</summary>
    public const int OutboxLimit = NodeMachine.OutboxLimit / 2;

    /// <summary>
    /// Adds a job to an outbox. Downloads that were not sent stay behind all other jobs. Those that were sent are cancelled when they
    /// would make anything but routine work wait.
    /// </summary>
    public static IReadOnlyList<OutboxEntry> Add(IReadOnlyList<OutboxEntry> outbox, OutboxEntry added)
    {
        if (added.Operation.Work is WorkKind.Download || !outbox.Any(entry => entry.Operation.Work is WorkKind.Download))
        {
            return [.. outbox, added];
        }

        OutboxEntry[] ordered = [.. outbox.Where(entry => !IsUnsentDownload(entry)), added, .. outbox.Where(IsUnsentDownload)];
        if (added.Operation.IsRoutine || NodeMachine.RunsBesideOthers(added.Job))
        {
            return ordered;
        }

        // The new job also waits for the host's earlier jobs, and so for the downloads that those wait for.
        var waiting = ordered.Where(entry => entry.Job.Target is null && IsOtherWork(entry)).Append(added).ToArray();
        return [.. ordered.Select(GiveWay)];

        OutboxEntry GiveWay(OutboxEntry entry)
        {
            var isRunning = entry is { Operation.Work: WorkKind.Download, Agent: not null, CancelRequested: false };
            if (isRunning && waiting.Any(work => WaitsFor(work.Job, entry.Job)))
            {
                return entry with { CancelRequested = true };
            }

            return entry;
        }
    }

    /// <summary>True when a job can't begin beside a download. A host's check disturbs no guest; its other jobs may.</summary>
    internal static bool WaitsFor(Job work, Job download)
    {
        if (work.Target == download.Target)
        {
            return true;
        }

        return work.Target is null && work is not PatchHost { Mode: PatchMode.DryRun };
    }

    private static bool IsUnsentDownload(OutboxEntry entry) => entry is { Operation.Work: WorkKind.Download, Agent: null };

    private static bool IsOtherWork(OutboxEntry entry) =>
        entry.Operation.Work is not WorkKind.Download && !NodeMachine.RunsBesideOthers(entry.Job);
}
