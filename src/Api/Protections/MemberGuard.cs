using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Groups;

namespace NannyOrleans.Api.Protections;

/// <summary>Keeps <see cref="MemberChanges"/> for administrators of the installation.</summary>
internal static class MemberGuard
{
    /// <summary>The 403 for a change of a group, or with null for its removal; null when the person may make it.</summary>
    public static ProblemHttpResult? RefusedMembers(this Requester who, GroupsState stored, string name, Group? next) =>
        IsAdministrator(who) ? null : Forbidden(MemberChanges.OfGroup(stored.GuestRules, name, next));

    /// <summary>The 403 for a change of a machine; null when the person may make it.</summary>
    public static async Task<ProblemHttpResult?> RefusedMember(
        this IGrainFactory grains, Requester who, Target target, AnnotationChange change)
    {
        if (IsAdministrator(who))
        {
            return null;
        }

        var stored = await grains.GetGrain<IGroupsGrain>(0).All();
        return Forbidden(MemberChanges.OfMachine(stored.GuestRules, target, change));
    }

    private static bool IsAdministrator(Requester who) => who.Rights.Everywhere.HasFlag(Permissions.Administer);

    private static ProblemHttpResult? Forbidden(string? why)
    {
        if (why is null)
        {
            return null;
        }

        return TypedResults.Problem(Problems.Forbidden($"{why} Ask an administrator of all clusters to make this change."));
    }
}
