using System.Security.Claims;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.HostRegistration;
using NannyOrleans.Protocol;
using OpenIddict.Abstractions;

namespace NannyOrleans.Api.HostRegistration;

/// <summary>Makes the answer about a host that asks to join.</summary>
internal static class DeviceViews
{
    /// <summary>The view of what was asked for.</summary>
    public static DeviceView Of(ClaimsPrincipal asked) => asked.HasClaim(AgentClaims.Node)
        ? new(asked.GetClaim(Registration.Hostname)!, asked.NodeKey().Node.Value,
            asked.NodeKey().Cluster.IsMachine ? null : asked.GetClaim(Registration.ClusterName))
        : new(asked.GetClaim(Registration.Hostname)!, null, null);
}
