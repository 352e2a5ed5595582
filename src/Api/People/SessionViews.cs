using System.Security.Claims;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Contracts.People;
using OpenIddict.Abstractions;
using static OpenIddict.Abstractions.OpenIddictConstants;

namespace NannyOrleans.Api.People;

/// <summary>Makes the answer about a sign-in.</summary>
internal static class SessionViews
{
    /// <summary>The view of who calls.</summary>
    public static async Task<SessionView> Of(ClaimsPrincipal caller, PersonAccess access) => new(
        caller.GetClaim(Claims.Name)!,
        [.. caller.GetScopes().Where(scope => scope is not OpenIddictConstants.Scopes.OfflineAccess)],
        [.. (await access.Of(caller.GetClaim(Claims.Subject)!))?.Grants.Select(RoleView.Of) ?? []]);
}
