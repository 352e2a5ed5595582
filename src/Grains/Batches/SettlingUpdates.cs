using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Batches;

/// <summary>Asks the nodes which of a batch's updates have given up their slots. An update without an answer keeps its slot.</summary>
internal sealed class SettlingUpdates(IGrainFactory grains, NodeOptions options, GroupRules rules)
{
    // This runs every second, so its cost must not grow with the fleet.
    private const int MostQuestions = 128;
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(1);

    public async Task<HashSet<JobId>> Find(
        BatchState batch, IReadOnlyDictionary<string, OperationStatus> statuses, IReadOnlyDictionary<JobId, string> waits)
    {
        if (options.IsLimitStrict || batch.Work is not WorkKind.Install || MayBeStoppedByFailures(batch))
        {
            return [];
        }

        var blocking = BatchTurns.ListBlocking(batch, statuses, waits, options.GuestJobsAtOnce).Take(MostQuestions);
        var entries = await Task.WhenAll(blocking.Select(TryRead));
        return [.. entries.OfType<OutboxEntry>().Where(NodeMachine.IsSettling).Select(entry => entry.Job.Id)];
    }

    // Its owner wants a bad update to reach as few guests as possible.
    private bool MayBeStoppedByFailures(BatchState batch) =>
        batch.Targets.SelectMany(target => target.Groups ?? []).Any(name => rules.Find(name)?.StopAfterFailures is not null);

    private async Task<OutboxEntry?> TryRead(BatchTarget target)
    {
        try
        {
            return await grains.GetGrain<INodeGrain>(target.Via!.ToString()).Unended(target.Operation).WaitAsync(AnswerLimit);
        }
        catch (Exception failure) when (failure is OrleansException or TimeoutException)
        {
            return null;
        }
    }
}
