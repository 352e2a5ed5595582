using System.Text.Json.Serialization;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Protections;

/// <summary>The two tasks that compare a guest before and after its host's restart. The ledger takes the second as a restart.</summary>
/// <param name="Cause">The host's restart, or a round of a campaign. The tasks' ids come from it.</param>
/// <param name="Host">The host that restarts.</param>
/// <param name="RequestedBy">Who has asked for that.</param>
public sealed record RebootProbes(JobId Cause, NodeName Host, string RequestedBy)
{
    private const int Seconds = 3600;

    /// <summary>True when the checks afterwards run a second time, under ids of their own.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRepeat { get; init; }

    /// <summary>Names the running guests that Proxmox VE does not start after a restart of their host; null when there is none.</summary>
    public static string? StayStopped(IEnumerable<GuestSeen> guests)
    {
        var stopped = guests.Where(guest => guest is { Status: GuestStatus.Running, OnBoot: false, HaManaged: false }).ToArray();
        if (stopped is [])
        {
            return null;
        }

        var names = string.Join(", ", stopped.Select(guest => $"{guest.Vmid} {guest.Name}"));
        return $"Start at boot is off for these guests, so they stay stopped after the restart: {names}. Start them yourself.";
    }

    /// <summary>The id of the probes before.</summary>
    public JobId IdBefore(Vmid guest) => Cause.Derive($"probes before {guest}");

    /// <summary>The id of the probes afterwards.</summary>
    public JobId IdAfter(Vmid guest) => Cause.Derive(IsRepeat ? $"probes again {guest}" : $"probes after {guest}");

    /// <summary>The probes before, ready to be queued.</summary>
    /// <param name="guest">The guest.</param>
    /// <param name="target">That guest, or the machine inside it.</param>
    /// <param name="order">Its probes.</param>
    /// <param name="now">When.</param>
    public Outcome<OutboxEntry> Before(Vmid guest, Target target, ProtectionOrder order, DateTimeOffset now)
    {
        var entry = Prepare(IdBefore(guest), target, order with { Look = new([], IsUnhealthy: false) { IsBeforeRestart = true } }, now);
        if (entry.IsRefused)
        {
            return entry;
        }

        var operation = entry.Value.Operation with { Reason = $"Health checks before the update or reboot of {Host}" };
        return entry.Value with { Operation = operation };
    }

    /// <summary>The probes afterwards. They get the results of those before when they are sent.</summary>
    /// <inheritdoc cref="Before"/>
    public Outcome<OutboxEntry> After(Vmid guest, Target target, ProtectionOrder order, DateTimeOffset now)
    {
        var entry = Prepare(IdAfter(guest), target, order with { Look = new([], IsUnhealthy: false) { IsAfterRestart = true } }, now);
        if (entry.IsRefused)
        {
            return entry;
        }

        var operation = entry.Value.Operation with
        {
            Work = WorkKind.Probe,
            Follows = IdBefore(guest),
            Reason = $"Health checks after the update or reboot of {Host}",
        };
        return entry.Value with { Operation = operation };
    }

    /// <summary>Puts the probes around a host's restart in its outbox. There it waits for all before it, and holds back the rest.</summary>
    public NodeState Around(NodeState node, IReadOnlyList<OutboxEntry> before, IReadOnlyList<OutboxEntry> after) =>
        node with { Outbox = [.. node.Outbox.SelectMany(entry => entry.Job.Id == Cause ? [.. before, entry, .. after] : new[] { entry })] };

    /// <summary>Drops the probes that no agent has got yet, for a restart that never began.</summary>
    public NodeState Drop(NodeState node)
    {
        return node.Outbox.Any(IsUnsent) ? node with { Outbox = [.. node.Outbox.Where(entry => !IsUnsent(entry))] } : node;

        bool IsUnsent(OutboxEntry entry) =>
            entry is { Agent: null, Job: LookAgain look } && (look.Id == IdBefore(look.Vmid) || look.Id == IdAfter(look.Vmid));
    }

    private Outcome<OutboxEntry> Prepare(JobId id, Target target, ProtectionOrder order, DateTimeOffset now)
    {
        if (target.Guest is { } guest && !GuestAgents.TakesCommands(guest))
        {
            return new Refusal(JobCode.NotCovered, "It has no agent, and no command can run in it through its QEMU guest agent.");
        }

        var carrier = OperationTarget.Of(target);
        if (carrier.IsRefused)
        {
            return carrier.Refusal;
        }

        Job job = new Diagnose(id, Seconds, null);
        if (carrier.Value.Vmid is { } vmid)
        {
            job = new LookAgain(id, Seconds, vmid, Cause);
        }

        return carrier.Value.Protect(job with { Protection = order with { Owner = RequestedBy } }, now).From(OperationOrigin.Automatic);
    }
}
