using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Nodes;

/// <summary>Makes the outbox entry of a patch.</summary>
public static class PatchEntries
{
    /// <summary>The operation and its job, ready to be queued at the route's node.</summary>
    public static OutboxEntry At(
        this PatchOrder order, JobId id, ClusterId cluster, PatchRoute route, ScriptReference script, DateTimeOffset now)
    {
        var entry = new OutboxEntry(
            order.JobOf(id, route, script, now),
            new(order)
            {
                Id = id,
                Cluster = cluster,
                Vmid = route.Vmid,
                Type = route.Vmid is null ? null : route.Type,
                Agent = route.Vmid is null ? route.Agent : null,
                Name = route.Name,
                Node = route.Node,
                Family = route.Family,
                Mode = StoredWork.FieldsOf(order.Work).Mode,
                Reason = order.Reason,
                Exclusions = order.Exclusions,
                Only = order.Only,
                Fixes = order.Fixes,
                Script = script,
                Plan = order.Plan?.Operation,
                Applications = ApplicationRun.Following(order.Plan),
                Batch = order.Batch,
                Campaign = order.Campaign,
                RequestedBy = order.RequestedBy,
                Origin = order.Origin,
                RequestedAt = order.RequestedAt,
                IsScheduledCheck = order.IsScheduledCheck,
                CreatedAt = now,
            },
            LastOutcome: null,
            Agent: null);
        return entry.WithServiceRestart(byGroup: false, never: []);
    }

    /// <summary>
    /// Has a patch restart services, if its request or a group wants that and its target is no Proxmox VE host. Without that wish it
    /// still gets the services that are never restarted: the machine's needrestart may have a wish of its own.
    /// </summary>
    /// <param name="entry">The patch.</param>
    /// <param name="byGroup">Whether a group of the target wants it.</param>
    /// <param name="never">The services that people have added to those that are never restarted.</param>
    public static OutboxEntry WithServiceRestart(this OutboxEntry entry, bool byGroup, IReadOnlyList<string> never)
    {
        var operation = entry.Operation;
        if (entry.Job is not PatchJob job || operation.IsOfHost || operation.IsRoutine)
        {
            return entry;
        }

        // A list that is cut would have services restarted that must not be. "*" also covers the choice of needrestart.
        var sparesAll = operation.RestartsNoService && !byGroup; // a request can't switch a group's wish off
        var spared = sparesAll || never.Count > ServiceRestart.MaxNever ? ["*"] : never;
        ServiceRestart? wanted = null;
        if (UpdateSourceKind.Of(operation.Source).RestartsServices && (operation.RestartServices || byGroup))
        {
            wanted = new(spared) { Alone = operation.Work is WorkKind.ServiceRestart };
        }

        var restart = job.Mode is PatchMode.Apply ? wanted : null;
        return entry with
        {
            Job = job with
            {
                RestartServices = restart,
                NeverRestart = restart is null && spared.Count > 0 ? spared : null,
                ListsRestarts = restart is null && wanted is not null,
            },
            Operation = operation with { ServiceOrder = wanted },
        };
    }

    /// <summary>
    /// An operation that is about to be queued, with the exceptions that hold for its target: its job leaves their packages alone too, and
    /// its record says which they were.
    /// </summary>
    public static Outcome<OutboxEntry> Merge(
        OutboxEntry entry, IReadOnlyList<ExceptionRecord> own, params IEnumerable<AppliedHold> ofGroups)
    {
        List<AppliedHold> holding = [.. own.Select(hold => hold.ToApplied()), .. ofGroups];
        var source = entry.Operation.Source;
        holding.RemoveAll(hold => !hold.PackageNames.Any(name => SourcePatterns.Reaches(name, source)));
        if (holding.Count is 0 || entry.Operation.Work is WorkKind.ServiceRestart || entry.Job is not PatchJob job)
        {
            return entry;
        }

        var looksPastVersions = HeldVersions.IgnoresHolds(entry.Operation);
        var excluded = holding.Where(hold => hold.Versions is null || !looksPastVersions).SelectMany(ListExclusions)
            .Where(name => SourcePatterns.Reaches(name, source));
        string[] exclusions = [.. job.Exclusions.Concat(excluded).Distinct(StringComparer.Ordinal)];
        var heldVersions = looksPastVersions ? null : HeldVersions.ListReplaceable(job, holding);
        return exclusions.Length > PackagePattern.MaxCount
            ? new Refusal("too-many-exclusions", $"With its holds, {exclusions.Length} packages would be held or skipped; the limit is {PackagePattern.MaxCount}. Combine some of them with a pattern, such as php*.")
            : entry with
            {
                Job = job with { Exclusions = exclusions, HeldVersions = heldVersions },
                Operation = entry.Operation with
                {
                    Exclusions = [.. entry.Operation.Exclusions.Union(excluded, StringComparer.Ordinal)],
                    Exceptions = holding,
                },
            };

        IEnumerable<string> ListExclusions(AppliedHold hold) => own.Any(one => one.IsClusterWide && one.Id.Value == hold.Id)
            ? hold.PackageNames.Select(KernelHolds.LimitToSeries)
            : hold.PackageNames;
    }
}
