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
/// Takes away what other grains store about a guest whose VMID another one has, or may have, taken over. Filters stay as they are, because
/// they name the VMID. This runs before the cluster stores the new identity, so after a crash the next report repeats it.
/// </summary>
internal sealed class ReplacedGuestSettings(ClusterId cluster, IGrainFactory grains, TimeProvider clock)
{
    /// <summary>Returns true if the previous guest had holds, a protection or guest settings of its own. Idempotent.</summary>
    public async Task<bool> Reset(GuestReplacement replacement)
    {
        var id = GuestIds.Of(cluster, replacement.Previous.Type, replacement.Previous.Vmid);
        var place = new ExceptionTarget(cluster, replacement.Previous.Vmid, null);
        var groups = grains.GetGrain<IGroupsGrain>(0);
        var stored = await groups.All();
        var protection = stored.Protections.GetValueOrDefault(id);
        var settings = stored.GuestSettings?.GetValueOrDefault(id);
        var hadSettings = protection is not null || settings is not null || (await grains.ExceptionsFor(place)).Count > 0;
        if (hadSettings)
        {
            await Audit(id, replacement);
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

    private Task Audit(string id, GuestReplacement replacement)
    {
        var detail = replacement.IsCertain
            ? $"A different guest has the VMID of {replacement.Previous.Name}, and starts with the defaults."
            : GuestReplacement.Doubt;
        var entry = new AuditEntry(clock.GetUtcNow(), AuditEntry.System, "reset-guest", id, "done", detail) { Cluster = cluster };
        return grains.GetGrain<IHistoryGrain>(0).AddAudit(entry);
    }
}
