using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Nodes;

/// <summary>The decisions about a job whose guest had gone to another node before it began: the job goes after it.</summary>
public static class Following
{
    /// <summary>
    /// Takes the last word about a job that goes on elsewhere; the same node when it does not. Nothing may have been run here. A campaign decides
    /// itself what becomes of its jobs. An agent that had the job before would take it for one that is over.
    /// </summary>
    /// <param name="node">The node that the job was sent to.</param>
    /// <param name="name">Its name.</param>
    /// <param name="report">What its agent says.</param>
    public static NodeState Leave(NodeState node, NodeName name, JobReport report) =>
        report is { Outcome: JobOutcome.Failed, Code: JobCode.NotOnNode, StartedAt: null, MovedTo: { } next }
            && NodeMachine.Find(node, report.Id) is { CancelRequested: false, MovedTo: null, Operation: { Campaign: null, Vmid: not null } } entry
            && next != name
            && entry.Operation.LeftNodes?.Contains(next) is not true
            ? node with { Outbox = [.. node.Outbox.Select(known => known == entry ? entry with { MovedTo = next } : known)] }
            : node;

    /// <summary>Jobs that are on their way to another node. Taking one there twice is harmless.</summary>
    public static IEnumerable<OutboxEntry> Leaving(NodeState node) => node.Outbox.Where(entry => entry.MovedTo is not null);

    /// <summary>The job as the next node gets it.</summary>
    /// <param name="entry">A job that is leaving.</param>
    public static OutboxEntry Onward(OutboxEntry entry) => new(
        entry.Job,
        entry.Operation with { Node = entry.MovedTo!.Value, LeftNodes = [.. entry.Operation.LeftNodes ?? [], entry.Operation.Node] },
        LastOutcome: null,
        Agent: null)
    {
        Hold = entry.Hold,
    };

    /// <summary>Takes note of where an operation is carried out now. One that has ended, or is known to be further, stays as it is.</summary>
    public static OperationRecord Follow(OperationRecord known, OperationRecord moved) => known.Status.IsFinal() || (moved.LeftNodes?.Count ?? 0) <= (known.LeftNodes?.Count ?? 0)
        ? known
        : known with { Node = moved.Node, LeftNodes = moved.LeftNodes, WaitingFor = null };

    /// <summary>How a job ends that the next node does not take.</summary>
    public static JobReport EndOf(OutboxEntry entry, Refusal refusal) =>
        new(entry.Job.Id, JobOutcome.Failed, $"guest {entry.Job.Target} has moved to {entry.MovedTo}, and cannot be reached there: {refusal.Message}") { Code = JobCode.NotOnNode };
}
