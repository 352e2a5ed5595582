using System.Security.Claims;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.HostRegistration;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Protocol;
using OpenIddict.Abstractions;
using OpenIddict.EntityFrameworkCore.Models;
using OpenIddict.Server;
using static OpenIddict.Abstractions.OpenIddictConstants;
using static OpenIddict.Server.OpenIddictServerEvents;

namespace NannyOrleans.Api.HostRegistration;

/// <summary>
/// Registers a further member of an approved cluster without a person: root on one member is root on all. The host polls with its device
/// code as ever. OpenIddict refuses a code that nobody has approved, so a request that the cluster admits is turned into a grant of our
/// own.
/// </summary>
internal sealed class MemberGrant(IOpenIddictTokenManager tokens, IGrainFactory grains, TimeProvider clock)
    : IOpenIddictServerHandler<ExtractTokenRequestContext>
{
    private (OpenIddictEntityFrameworkCoreToken Code, WaitingHost Host)? admitted;

    /// <inheritdoc/>
    public async ValueTask HandleAsync(ExtractTokenRequestContext context)
    {
        if (context.Request is not { GrantType: GrantTypes.DeviceCode, DeviceCode: { Length: > 0 } device } request
            || await tokens.FindByReferenceIdAsync(device) is not OpenIddictEntityFrameworkCoreToken { Status: Statuses.Inactive } code
            || !(code.ExpirationDate > clock.GetUtcNow().UtcDateTime)
            || Registrations.HostOf(code) is not { AsMember: true } host
            || !(await grains.GetGrain<IFleetGrain>(0).Clusters()).Contains(host.Cluster))
        {
            return;
        }

        var proof = (string?)request[Membership.ProofParameter];
        if (await grains.GetGrain<IClusterGrain>(host.Cluster.Value).Admits(new(host.Node, device, proof, Key: null)))
        {
            (admitted, request.GrantType) = ((code, host), TokenSetup.MemberGrantType);
        }
    }

    /// <summary>Uses up the codes of this request.</summary>
    /// <returns>The new agent; null when no host was admitted, or another request was faster.</returns>
    public async Task<ClaimsPrincipal?> Redeem()
    {
        if (admitted is not var (code, host) || !await tokens.TryRedeemAsync(code))
        {
            return null;
        }

        if (await tokens.FindByReferenceIdAsync(host.Code.Replace("-", string.Empty, StringComparison.Ordinal)) is { } shown)
        {
            await tokens.TryRevokeAsync(shown);
        }

        return new(new ClaimsIdentity("member", Claims.Name, Claims.Role)
            .SetClaim(Claims.Subject, Ulid.NewUlid(clock.GetUtcNow()).ToString())
            .SetClaim(AgentClaims.Node, new NodeKey(host.Cluster, host.Node).ToString())
            .SetClaim(Registration.Hostname, host.Hostname)
            .SetClaim(Registration.ClusterName, host.ClusterName)
            .SetClaim(TokenAudit.ApprovedBy, "its cluster's key")
            .SetScopes(Registration.AgentScope, Scopes.OfflineAccess));
    }
}
