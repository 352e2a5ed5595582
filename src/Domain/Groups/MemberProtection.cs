using NannyOrleans.Domain.Protections;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Groups;

/// <summary>Asks <see cref="ProtectionGaps"/> about members of the fleet.</summary>
public static class MemberProtection
{
    /// <summary>Says why a member can't have its protection; null when nothing is known against it.</summary>
    /// <param name="member">The member.</param>
    /// <param name="scopes">The protections by scope.</param>
    /// <param name="asked">The fields of a request or schedule; null for none.</param>
    public static ProtectionGap? Gap(this FleetMember member, IReadOnlyDictionary<string, Protection> scopes, Protection? asked = null)
    {
        if (scopes.Count is 0 && asked is null && member.Target.Guest is not { AgentlessVm: true })
        {
            return null;
        }

        var ofScopes = new Protection();
        if (member.Guest is { } guest)
        {
            ofScopes = ProtectionScopes.Of(scopes, guest.Id, member.Groups);
        }

        return ProtectionGaps.Of(ofScopes, asked, member.Target, member.Around);
    }

    /// <summary>Lists the members that can't have their protection, by name.</summary>
    public static ProtectionGap[] Gaps(
        this IEnumerable<FleetMember> members, IReadOnlyDictionary<string, Protection> scopes, Protection? asked = null) =>
        [.. members.Select(member => member.Gap(scopes, asked)).OfType<ProtectionGap>().OrderBy(gap => gap.Name, StringComparer.Ordinal)];
}
