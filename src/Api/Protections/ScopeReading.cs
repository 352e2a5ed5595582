using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Http;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Grains.Fleet;

namespace NannyOrleans.Api.Protections;

/// <summary>What protections and guest settings do alike with their scopes.</summary>
internal static class ScopeReading
{
    /// <summary>Sorts scopes for a list: the default, the groups, then single machines.</summary>
    public static IEnumerable<KeyValuePair<string, T>> WidestFirst<T>(this IEnumerable<KeyValuePair<string, T>> scopes) =>
        scopes.OrderBy(scope => !ProtectionScopes.IsWide(scope.Key)).ThenBy(scope => scope.Key, StringComparer.Ordinal);

    /// <summary>The 404 for the scope of a group that is not there; null for any other scope.</summary>
    public static ProblemHttpResult? NoSuchGroup(this GroupRules groups, string scope)
    {
        if (ProtectionScopes.GroupOf(scope) is { } name && groups.Find(name) is null)
        {
            return TypedResults.Problem(Problems.NotFound("group", name));
        }

        return null;
    }

    /// <summary>The name of a scope's guest or machine; else the scope.</summary>
    public static async Task<string> NameOfScope(this IGrainFactory grains, string scope)
    {
        if (!ProtectionScopes.IsWide(scope) && await grains.Find(scope, ClusterScope.All) is [var target])
        {
            return FleetMember.NameOf(target);
        }

        return scope;
    }
}
