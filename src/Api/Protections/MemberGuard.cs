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
    public static Task<ProblemHttpResult?> RefusedMembers(this IGrainFactory grains, Requester who, string name, Group? next) =>
        Refused(grains, who, rules => MemberChanges.OfGroup(rules, name, next));

    /// <summary>The 403 for a change of a machine; null when the person may make it.</summary>
    public static Task<ProblemHttpResult?> RefusedMember(
        this IGrainFactory grains, Requester who, Target target, AnnotationChange change) =>
        Refused(grains, who, rules => MemberChanges.OfMachine(rules, target, change));

    private static async Task<ProblemHttpResult?> Refused(IGrainFactory grains, Requester who, Func<GuestRules?, string?> cause)
    {
        if (who.Rights.Everywhere.HasFlag(Powers.Administer))
        {
            return null;
        }

        if (cause((await grains.GetGrain<IGroupsGrain>(0).All()).GuestRules) is not { } why)
        {
            return null;
        }

        return TypedResults.Problem(Problems.Forbidden($"{why} Ask an administrator of all clusters to make this change."));
    }
}
