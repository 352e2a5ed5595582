using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Nodes;

/// <summary>Restarts that wait for a look at their conditions: what held when they were asked for may not hold in their turn.</summary>
public static class HeldReboots
{
    /// <summary>The first one whose turn it is; null when there is none.</summary>
    public static OutboxEntry? AtItsTurn(NodeState node) => node.Outbox.FirstOrDefault(entry => IsAtItsTurn(node, entry));

    /// <summary>True for one that is held and has nothing before it. The work on other guests is not before a guest's.</summary>
    public static bool IsAtItsTurn(NodeState node, OutboxEntry restart)
    {
        if (!restart.IsHeld || NodeMachine.IsCancelledUnsent(restart))
        {
            return false;
        }

        var before = node.Outbox.TakeWhile(entry => entry.Job.Id != restart.Job.Id)
            .Where(entry => entry.Job is not Diagnose { UpgradeCheck: false } && !NodeMachine.IsCancelledUnsent(entry))
            .Where(entry => entry.Operation.Work is not WorkKind.Download || DownloadTurns.WaitsFor(restart.Job, entry.Job));
        return !before.Any(entry => restart.Job.Target is null || entry.Job.Target is null || entry.Job.Target == restart.Job.Target);
    }

    /// <summary>One that is held, whether it is its turn or not; null when there is none of that id.</summary>
    public static OutboxEntry? Find(NodeState node, JobId job) =>
        NodeMachine.Find(node, job) is { IsHeld: true } held && !NodeMachine.IsCancelledUnsent(held) ? held : null;

    /// <summary>
    /// For a node whose agent is offline: ends a host's restart as too late if it only waits for the probes of its guests. It would
    /// otherwise begin whenever that agent returns.
    /// </summary>
    public static NodeState ExpireBehindProbes(NodeState node, DateTimeOffset now)
    {
        var withoutProbes = node with { Outbox = [.. node.Outbox.Where(entry => entry.Job.Protection?.Look?.IsBeforeRestart is not true)] };
        if (AtItsTurn(withoutProbes) is not { Job: RebootHost } restart || IsAtItsTurn(node, restart) || !(restart.Job.StartBy < now))
        {
            return node;
        }

        return NodeMachine.Replace(node, restart with { IsHeld = false, CancelRequested = true });
    }

    /// <summary>Lets one go whose turn it is. Any other stays as it is.</summary>
    /// <param name="node">The node.</param>
    /// <param name="job">The restart.</param>
    /// <param name="startBy">When it is too late to begin: from then on nobody knows how the cluster is.</param>
    public static NodeState LetGo(NodeState node, JobId job, DateTimeOffset startBy) =>
        Find(node, job) is { } held && IsAtItsTurn(node, held)
        ? node with { Outbox = [.. node.Outbox.Select(entry => entry == held ? held with { IsHeld = false, Job = held.Job with { StartBy = startBy } } : entry)] }
        : node;
}
