using NannyOrleans.Domain;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Guests;
using NannyOrleans.Grains.Schedules;

namespace NannyOrleans.Grains.Settings;

/// <summary>
/// The one way in which a machine's settings follow a replaced host or a restored guest, and go with a forgotten machine. Each step is
/// idempotent: after a crash the same call finishes the work.
/// </summary>
public static class SettingsMoving
{
    /// <summary>Gives successors the settings of their predecessors.</summary>
    /// <returns>Why their holds could not be copied; null when all is done.</returns>
    public static async Task<Refusal?> MoveSettings(this IGrainFactory grains, SettingsMove move)
    {
        // Otherwise a report in between could take a restored copy for a stranger with a deleted guest's VMID, and reset what it got.
        foreach (var (from, to) in move.Heirs.Where(heir => heir.IsRestore))
        {
            await grains.GetGrain<IClusterGrain>(move.To.Value).RecordRestore(from.Place.Vmid!.Value, to.Place.Vmid!.Value);
        }

        // The brakes first: a successor must not be in a schedule before it has them.
        await grains.GetGrain<IGroupsGrain>(0).MoveSettings(move);
        var refusal = await grains.GetGrain<IPackageExceptionsGrain>(0).MoveSettings(move);
        await grains.MoveAnnotations(move);
        await grains.Alerting().MoveSettings(move);
        await grains.GetGrain<IAdvisoriesGrain>(0).MoveSettings(move);
        if (refusal is null)
        {
            await grains.Book().MoveSettings(move);
        }

        return refusal;
    }

    /// <summary>Drops the settings of machines. Their tags and notes go with their entries in their cluster.</summary>
    public static async Task DropSettings(this IGrainFactory grains, SettingsDrop drop)
    {
        await grains.DropSettingsButHolds(drop);
        await grains.DropHolds(drop);
    }

    /// <summary>Drops the holds of machines. They go last: a machine that stays after a failure must not get what was held.</summary>
    public static Task DropHolds(this IGrainFactory grains, SettingsDrop drop) =>
        grains.GetGrain<IPackageExceptionsGrain>(0).DropSettings(drop);

    /// <summary>Drops all other settings of machines.</summary>
    public static async Task DropSettingsButHolds(this IGrainFactory grains, SettingsDrop drop)
    {
        await grains.Book().DropSettings(drop);
        await grains.Alerting().DropSettings(drop);
        await grains.GetGrain<IAdvisoriesGrain>(0).DropSettings(drop);
        await grains.GetGrain<IGroupsGrain>(0).DropSettings(drop);
        foreach (var place in drop.Machines.Select(machine => machine.Place))
        {
            if (place.Vmid is { } vmid)
            {
                await grains.GetGrain<IGuestGrain>(new GuestKey(place.Cluster, vmid).ToString()).Forget();
            }
        }
    }

    private static async Task MoveAnnotations(this IGrainFactory grains, SettingsMove move)
    {
        var cluster = grains.GetGrain<IClusterGrain>(move.To.Value);
        var before = await grains.GetGrain<IClusterGrain>(move.From.Value).Stored();
        foreach (var (from, to) in move.Heirs.Where(heir => !heir.IsRestore))
        {
            var inherited = before.Guests.FirstOrDefault(note => note.Vmid == from.Place.Vmid)?.Annotation
                ?? before.Nodes.FirstOrDefault(member => member.Node == from.Place.Node)?.Annotation;
            if (inherited is not null)
            {
                await cluster.Inherit(to.Place, inherited);
            }
        }
    }
}
