using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.History;
using NannyOrleans.Grains.Updates;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Clusters;

/// <summary>
/// Has the settings in other grains follow the identities of guests. Filters stay as they are, because they name the VMID. This runs before
/// the cluster stores the new identities, so after a crash the next report repeats it.
/// </summary>
internal sealed class GuestSettingsFollower(ClusterId cluster, IGrainFactory grains, TimeProvider clock)
{
    /// <summary>Returns the replacements whose previous guest had settings of its own. Idempotent.</summary>
    public async Task<List<GuestReplacement>> Follow(IdentityChanges changes)
    {
        var withSettings = new List<GuestReplacement>();
        foreach (var replacement in changes.Replacements)
        {
            if (await Reset(replacement))
            {
                withSettings.Add(replacement);
            }
        }

        foreach (var copy in changes.Copies)
        {
            await CopySettings(copy);
        }

        return withSettings;
    }

    private async Task CopySettings(GuestCopy copy)
    {
        var (from, to) = (CreateReference(copy.Original.Vmid), CreateReference(copy.Vmid));
        var isOnlyOne = copy.Original.DeletedAt is not null;
        var groups = grains.GetGrain<IGroupsGrain>(0);
        var stored = await groups.All();
        await grains.GetGrain<IPackageExceptionsGrain>(0).MoveSettings(new([new(from, to)], ClusterEnds: false));
        if (stored.Protections.TryGetValue(from.Id, out var protection))
        {
            await groups.Protect(to.Id, isOnlyOne ? protection : CautiousSettings.Reduce(protection));
        }

        if (stored.GuestSettings?.GetValueOrDefault(from.Id) is { } settings)
        {
            await Audit("put-guest-settings", to.Id, $"It was restored from a backup of {from.Id}, and gets its guest settings.");
            await groups.SetGuestSettings(to.Id, isOnlyOne ? settings : CautiousSettings.Reduce(settings));
        }

        MachineRef CreateReference(Vmid vmid) => new(GuestIds.Of(cluster, copy.Original.Type, vmid), new(cluster, vmid, null));
    }

    private async Task<bool> Reset(GuestReplacement replacement)
    {
        var id = GuestIds.Of(cluster, replacement.Previous.Type, replacement.Previous.Vmid);
        var place = new ExceptionTarget(cluster, replacement.Previous.Vmid, null);
        var groups = grains.GetGrain<IGroupsGrain>(0);
        var stored = await groups.All();
        var protection = stored.Protections.GetValueOrDefault(id);
        var settings = stored.GuestSettings?.GetValueOrDefault(id);
        var hadSettings = protection is not null || settings is not null || replacement.Annotation is not null
            || (await grains.ExceptionsFor(place)).Count > 0;
        if (hadSettings)
        {
            var ofStranger = $"A different guest has the VMID of {replacement.Previous.Name}, and starts with the defaults.";
            await Audit("reset-guest", id, replacement.IsCertain ? ofStranger : GuestReplacement.Doubt);
        }

        if (protection is not null)
        {
            await groups.Protect(id, replacement.IsCertain ? null : CautiousSettings.Reduce(protection));
        }

        if (settings is not null)
        {
            await groups.SetGuestSettings(id, replacement.IsCertain ? null : CautiousSettings.Reduce(settings));
        }

        var drop = new SettingsDrop([new(id, place)]);
        await grains.Alerting().DropSettings(drop);
        await grains.GetGrain<IAdvisoriesGrain>(0).DropSettings(drop);
        if (replacement.IsCertain)
        {
            await grains.GetGrain<IUpdatesGrain>(0).Forget([id]);
            await grains.GetGrain<IPackageExceptionsGrain>(0).DropSettings(drop);
        }

        return hadSettings;
    }

    private Task Audit(string action, string id, string detail)
    {
        var entry = new AuditEntry(clock.GetUtcNow(), AuditEntry.System, action, id, "done", detail) { Cluster = cluster };
        return grains.GetGrain<IHistoryGrain>(0).AddAudit(entry);
    }
}
