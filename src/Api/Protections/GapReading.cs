using NannyOrleans.Api.Accounts;
using NannyOrleans.Contracts.Protections;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Api.Protections;

/// <summary>Reads what <see cref="ProtectionGaps"/> decides from.</summary>
internal static class GapReading
{
    /// <summary>Lists the guests that a person sees and that can't have their protection, by name, each with its groups.</summary>
    public static async Task<MemberGap[]> ReadGaps(this IGrainFactory grains, Requester who) =>
        await grains.ReadGaps(await grains.GetGrain<IGroupsGrain>(0).All(), who);

    /// <summary>The same for settings that need not be the stored ones.</summary>
    public static async Task<MemberGap[]> ReadGaps(this IGrainFactory grains, GroupsState all, Requester who)
    {
        var scopes = all.Protections;
        if (scopes.Count is 0 && all.GuestSettings is null)
        {
            return [];
        }

        var members = await grains.ReadMembers(all.Rules, clusters: []);
        var gaps = new List<MemberGap>();
        foreach (var member in members.Where(member => who.ClusterScope.Sees(member.Home)))
        {
            if (member.Gap(scopes) is { } gap)
            {
                gaps.Add(new(gap, member.Groups));
            }
        }

        return [.. gaps.OrderBy(found => found.Gap.Name, StringComparer.Ordinal)];
    }

    /// <summary>Picks the gaps of a group's members.</summary>
    public static ProtectionGap[] OfGroup(this IEnumerable<MemberGap> gaps, string group) =>
        [.. gaps.Where(found => found.Groups.Contains(group)).Select(found => found.Gap)];

    /// <summary>Says why one guest can't have its merged protection; null when nothing is known against it.</summary>
    public static async Task<ProtectionGap?> GapOf(this IGrainFactory grains, Target guest, Protection merged) =>
        ProtectionGaps.Of(merged, asked: null, await grains.Inside(guest), guest);

    /// <summary>The check that a diagnosis has of a target's protection; null without one.</summary>
    public static async Task<Check?> ProtectionCheck(this IGrainFactory grains, Target target, ClusterScope clusterScope)
    {
        var guest = target;
        if (target.Machine?.Vm is { } vm && await grains.Find(vm.Guest, clusterScope) is [var around])
        {
            guest = around;
        }

        if (guest.Guest is null)
        {
            return null;
        }

        return ProtectionGaps.CheckOf(await grains.ProtectionOf(guest), await grains.Inside(guest), guest);
    }
}
