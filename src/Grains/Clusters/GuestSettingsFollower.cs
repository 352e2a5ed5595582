using NannyOrleans.Domain.Clusters;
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
/// Has the settings in other grains follow the identities of guests. Filters don't, because they name the VMID. This runs
/// before the cluster stores the new identities, so after a crash the next report repeats it.
/// </summary>
internal sealed class GuestSettingsFollower(ClusterId cluster, IGrainFactory grains, TimeProvider clock)
{
    private IGroupsGrain Groups => grains.GetGrain<IGroupsGrain>(0);

    private IPackageExceptionsGrain Holds => grains.GetGrain<IPackageExceptionsGrain>(0);

    /// <summary>Lists the replacements whose previous guest has settings of its own.</summary>
    public async Task<GuestReplacement[]> ListWithSettings(IReadOnlyList<GuestReplacement> replacements)
    {
        if (replacements is [])
        {
            return [];
        }

        var stored = await Groups.All();
        var held = (await Holds.All()).Select(hold => hold.Target).ToHashSet();
        return [.. replacements.Where(replacement => replacement.Annotation is not null || HasSettings(CreateReference(replacement)))];

        bool HasSettings(MachineRef guest) =>
            stored.Protections.ContainsKey(guest.Id) || stored.GuestSettings?.ContainsKey(guest.Id) is true || held.Contains(guest.Place);
    }

    /// <summary>Resets the settings of replaced guests, and gives copies theirs. Idempotent.</summary>
    public async Task Follow(IdentityChanges changes, GuestReplacement[] withSettings)
    {
        foreach (var replacement in withSettings)
        {
            await Reset(replacement);
        }

        var onRecord = changes.Replacements.Where(replacement => !replacement.IsPresumed);
        MachineRef[] replaced = [.. onRecord.Union(withSettings).Select(CreateReference)];
        if (replaced is not [])
        {
            await grains.Alerting().DropSettings(new(replaced));
            await grains.GetGrain<IAdvisoriesGrain>(0).DropSettings(new(replaced));
        }

        MachineRef[] gone = [.. changes.Replacements.Where(replacement => replacement.IsCertain).Select(CreateReference)];
        if (gone is not [])
        {
            await grains.GetGrain<IUpdatesGrain>(0).Forget([.. gone.Select(guest => guest.Id)]);
            await Holds.DropSettings(new(gone));
        }

        foreach (var copy in changes.Copies)
        {
            await CopySettings(copy);
        }
    }

    private MachineRef CreateReference(GuestReplacement replacement) => CreateReference(replacement.Previous, replacement.Previous.Vmid);

    private MachineRef CreateReference(GuestIdentity guest, Vmid vmid) =>
        new(GuestIds.Of(cluster, guest.Type, vmid), new(cluster, vmid, null));

    private async Task CopySettings(GuestCopy copy)
    {
        var from = CreateReference(copy.Original, copy.Original.Vmid);
        var to = CreateReference(copy.Original, copy.Vmid);
        var stored = await Groups.All();
        await Holds.MoveSettings(new([new(from, to)], ClusterEnds: false));
        if (stored.Protections.TryGetValue(from.Id, out var protection))
        {
            await Groups.Protect(to.Id, copy.GetsAll ? protection : CautiousSettings.Reduce(protection));
        }

        if (stored.GuestSettings?.GetValueOrDefault(from.Id) is { } settings)
        {
            await Audit("put-guest-settings", to.Id, $"It was restored from a backup of {from.Id}, and gets its guest settings.");
            await Groups.SetGuestSettings(to.Id, copy.GetsAll ? settings : CautiousSettings.Reduce(settings));
        }
    }

    private async Task Reset(GuestReplacement replacement)
    {
        var id = CreateReference(replacement).Id;
        var stored = await Groups.All();
        var ofStranger = $"A different guest has the VMID of {replacement.Previous.Name}, and starts with the defaults.";
        await Audit("reset-guest", id, replacement.IsCertain ? ofStranger : GuestReplacement.Doubt);
        if (stored.Protections.TryGetValue(id, out var protection))
        {
            await Groups.Protect(id, replacement.IsCertain ? null : CautiousSettings.Reduce(protection));
        }

        if (stored.GuestSettings?.GetValueOrDefault(id) is { } settings)
        {
            await Groups.SetGuestSettings(id, replacement.IsCertain ? null : CautiousSettings.Reduce(settings));
        }
    }

    private Task Audit(string action, string id, string detail)
    {
        var entry = new AuditEntry(clock.GetUtcNow(), AuditEntry.System, action, id, "done", detail) { Cluster = cluster };
        return grains.GetGrain<IHistoryGrain>(0).AddAudit(entry);
    }
}
