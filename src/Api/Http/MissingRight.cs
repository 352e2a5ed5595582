using NannyOrleans.Domain.Access;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Api.Http;

/// <summary>
/// Why somebody was refused, in words for him: what he and his token may, and what it takes. Of others, and of what he can't see, it says
/// nothing.
/// </summary>
/// <param name="Words">The sentence.</param>
internal sealed record MissingRight(string Words)
{
    /// <summary>An agent's token is shown where people and programs are let in.</summary>
    public const string OfAgent = "This is the token of a host's agent; users and programs have their own.";

    /// <summary>Somebody has a token that is good for nothing here, or an account that was taken away.</summary>
    public const string OfNobody =
        "This token gives no access to the API: it has no API scope, or its account may not sign in any more.";

    /// <summary>A program's token is shown where the person himself is wanted.</summary>
    public const string OfProgram = "A user must sign in for this. A token for programs is not accepted.";

    /// <summary>Somebody is no agent.</summary>
    public const string OfPerson = "This is for the agents of hosts.";

    /// <summary>What is missing on one cluster. One on which the person has no role is not named.</summary>
    public static string On(ClusterId cluster, Rights rights, Permissions needed)
    {
        if (!rights.Scope.HasFlag(needed))
        {
            return OfToken(rights.Scope, needed);
        }

        var grants = rights.Grants.Where(grant => grant.Cluster is null || grant.Cluster == cluster).ToArray();
        if (grants is [])
        {
            return $"This reaches a cluster on which you have no role; it needs the permission to {Name(needed)} there.";
        }

        return $"Your role on {cluster} is {Roles(grants)}; this needs the permission to {Name(needed)}.";
    }

    /// <summary>What is missing wherever one looks, or is there for single clusters where it must be for all.</summary>
    public static string Anywhere(Rights rights, Permissions needed) => rights switch
    {
        _ when !rights.Scope.HasFlag(needed) => OfToken(rights.Scope, needed),
        { Grants: [] } => $"You have no role yet; this needs the permission to {Name(needed)}.",
        _ when rights.Anywhere.HasFlag(needed) =>
            $"You may {Name(needed)} single clusters; this needs the permission to {Name(needed)} everywhere.",
        _ => $"Your role is {Roles(rights.Grants)}; this needs the permission to {Name(needed)}.",
    };

    private static string OfToken(Permissions scope, Permissions needed)
    {
        var may = Enum.GetValues<Permissions>()
            .Where(power => power is not (Permissions.None or Permissions.All) && scope.HasFlag(power)).Select(Name);
        return $"This token may only {string.Join(" and ", may)}, as its scope says; this needs the permission to {Name(needed)}.";
    }

    private static string Roles(IEnumerable<Grant> grants) =>
        string.Join(" and ", grants.Select(grant => $"{grant.Role}".ToLowerInvariant()).Distinct());

    private static string Name(Permissions power) => $"{power}".ToLowerInvariant();
}
