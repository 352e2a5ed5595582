using System.Net;
using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.DataProtection;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.HostRegistration;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Grains.History;
using NannyOrleans.Protocol;
using OpenIddict.Abstractions;
using OpenIddict.Server.AspNetCore;
using static OpenIddict.Abstractions.OpenIddictConstants;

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
