using NannyOrleans.Domain;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Scripts;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Scripts;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Grains.Operations;

/// <summary>Prepares the reverts that users ask for, and starts the repair of a machine whose update has failed late.</summary>
public static class RevertStart
{
    // Five weeks of nightly updates, from several sources.
    private const int UpdatesRead = 150;

    /// <summary>Lists the updates of a machine that can be reverted, newest first.</summary>
    public static async Task<RevertOption[]> ListRevertOptions(this IGrainFactory grains, Target machine, DateTimeOffset now)
    {
        var query = new OperationQuery(OperationKind.Patch, 0, UpdatesRead) { Target = machine.Id, Mode = PatchMode.Apply };
        var updates = await grains.GetGrain<IOperationsGrain>(0).List(query);
        return RevertOption.List(updates.Operations, FollowUpProbes.LedgerOf(machine), now);
    }

    /// <summary>Creates a revert that is ready to be queued, or says why there can be none. It changes nothing.</summary>
    /// <param name="grains">The control plane.</param>
    /// <param name="settings">Scripts and groups.</param>
    /// <param name="id">The id it gets.</param>
    /// <param name="machine">The guest, host or machine; for a VM with its own agent, the machine inside.</param>
    /// <param name="option">The update.</param>
    /// <param name="order">What is reverted.</param>
    /// <param name="requestedBy">Who asks.</param>
    /// <param name="now">When.</param>
    public static async Task<Outcome<OutboxEntry>> PrepareRevert(
        this IGrainFactory grains, PatchSettings settings, JobId id, Target machine, RevertOption option, RevertOrder order,
        string requestedBy, DateTimeOffset now)
    {
        var route = PatchRoutes.Of(machine);
        var carrier = OperationTarget.Of(machine);
        var ofGuest = machine.Guest is { } guest ? GuestAgents.Refused(guest, changes: true) : null;
        if ((machine.WatchOnly ?? route.Refusal ?? carrier.Refusal ?? ofGuest) is { } refusal)
        {
            return refusal;
        }

        var source = settings.Sources.Find(SourceName.Packages).Value!;
        var script = Array.Empty<CustomScript>().SelectScript(settings.Keys, source, route.Value!);
        if (script.IsRefused)
        {
            return script.Refusal;
        }

        var all = await grains.GetGrain<IGroupsGrain>(0).All();
        var groups = await grains.GroupsOf(all.Rules, machine);
        var checks = ProtectionScopes.ProbesAlone(requestedBy, machine, all.Protections, groups);
        if (order.IsAutomatic && (checks.Policy.Revert ?? option.Update.Protection?.Revert) is not true)
        {
            return new Refusal(Reverts.NotRevertible, "Revert is turned off in its protection.");
        }

        if (FollowUpProbes.WatchOf(machine) is { IsUnhealthy: true } watch)
        {
            var cause = await grains.GetGrain<IOperationGrain>(watch.Update.Value).Get();
            var keptFor = TimeSpan.FromDays(Reverts.CountDays(machine, checks.Policy));
            var mayHaveSnapshot = watch.Updates.Contains(option.Update.Id) || now - option.Update.ReportedAt < keptFor;
            checks = checks with
            {
                Policy = FollowUpProbes.WithProbesOfToday(cause?.Protection, checks.Policy) with { Method = ProtectionMethod.None },
                Before = cause?.Evidence?.Before ?? option.Update.Evidence?.Before,
                Look = new(watch.Probes, IsUnhealthy: false),
                SnapshotAt = mayHaveSnapshot ? option.Update.Evidence?.Snapshot?.At : null,
            };
        }

        var never = ProtectionScopes.NeverRestarted(all.Protections, machine, groups);
        return option.Prepare(id, carrier.Value!, script.Value, order, checks, never, now);
    }

    /// <summary>Queues the repair that a machine's ledger asks for. Returns false if there is none, and a health check is due.</summary>
    internal static async Task<bool> TryStartRepair(this IGrainFactory grains, PatchSettings settings, Target machine, DateTimeOffset now)
    {
        if (FindDueRepair(machine, now) is not { } watch)
        {
            return false;
        }

        // The ledger moves its time when a repair has ended, so asking again finds the same task.
        var id = watch.Update.Derive($"repair {watch.LookAt.UtcTicks}");
        if (await grains.GetGrain<IOperationGrain>(id.Value).Get() is { } known)
        {
            return !known.Status.IsFinal() || now - known.ReportedAt < TimeSpan.FromMinutes(1);
        }

        var repair = await grains.PrepareRepair(settings, id, machine, watch, now);
        return repair is not null && !(await grains.Queue(repair)).IsRefused;
    }

    /// <summary>True when <see cref="TryStartRepair"/> has a repair to start, or has started one that has not ended.</summary>
    internal static async Task<bool> WillRepair(this IGrainFactory grains, PatchSettings settings, Target machine, DateTimeOffset now) =>
        FindDueRepair(machine, now) is { } watch && await grains.PrepareRepair(settings, watch.Update, machine, watch, now) is not null;

    private static UpdateWatch? FindDueRepair(Target machine, DateTimeOffset now)
    {
        if (FollowUpProbes.WatchOf(machine) is not { } watch || !watch.NeedsRepair(now) || FollowUpProbes.ShowsNothing(machine, watch)
            || machine.Policy is not UpdatePolicy.Automatic || machine.Node.Means is not { Reverts: true })
        {
            return null;
        }

        return watch;
    }

    private static async Task<OutboxEntry?> PrepareRepair(
        this IGrainFactory grains, PatchSettings settings, JobId id, Target machine, UpdateWatch watch, DateTimeOffset now)
    {
        var suspects = LateRepairs.ListSuspects(await grains.ListRevertOptions(machine, now), FollowUpProbes.LedgerOf(machine));
        if (machine.IsHost)
        {
            // On a node, only the night's own Debian fixes are safe to revert without a user.
            var fixes = Array.Find(suspects, option => option.Update.DebianSecurity && option.Update.Id == watch.Update);
            return fixes is null ? null : await Prepare(fixes, fixes.OrderRepair(watch));
        }

        if (suspects.Length > 0)
        {
            var revert = await Prepare(suspects[0], suspects[0].OrderRepair(watch));
            return revert is null ? null : revert with { Operation = revert.Operation with { HasOlderSuspect = suspects.Length > 1 } };
        }

        // An older agent goes on to run the script's survey, which a script without reverts would take for an installation.
        var family = PatchRoutes.Of(machine).Value?.Family ?? PlatformFamily.Unknown;
        var cause = await grains.GetGrain<IOperationGrain>(watch.Update.Value).Get();
        if (!Reverts.IsSupported(family) || cause is null || !LateRepairs.MayOnlyRestart(watch, cause))
        {
            return null;
        }

        return await Prepare(new(cause, Packages: [], Until: null), new(id) { IsAutomatic = true, OnlyRestarts = true });

        async Task<OutboxEntry?> Prepare(RevertOption option, RevertOrder order) =>
            (await grains.PrepareRevert(settings, id, machine, option, order, FollowUpProbes.Automatic, now)).Value;
    }
}
