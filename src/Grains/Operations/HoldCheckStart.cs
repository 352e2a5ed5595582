using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Grains.Operations;

/// <summary>Prepares the routine check that may release a hold (<see cref="HeldVersions"/>), or blocks its versions in the guest.</summary>
internal static class HoldCheckStart
{
    /// <summary>Returns null if that check exists already, or can't run on the same node. The daily check then takes its place.</summary>
    public static async Task<OutboxEntry?> PrepareHoldCheck(
        this IGrainFactory grains, PatchSettings settings, OperationRecord ended, DateTimeOffset now)
    {
        var id = ended.Id.Derive("holds");
        if (await grains.GetGrain<IOperationGrain>(id.Value).Get() is not null
            || await grains.Find(ended.Target, ClusterScope.All) is not [{ Guest: null or { Status: GuestStatus.Running } } target])
        {
            return null;
        }

        // Unlike an automatic check, a scheduled one waits for its turn on a busy machine.
        var order = UpdateChecks.Order(now, ended.Source) with
        {
            Origin = OperationOrigin.Schedule,
            IsScheduledCheck = true,
            StartBy = now + TimeSpan.FromHours(6),
        };
        var entry = (await grains.PreparePatch(settings, id, target, order, now)).Value;
        return entry?.Operation.Cluster == ended.Cluster && entry.Operation.Node == ended.Node ? entry : null;
    }
}
