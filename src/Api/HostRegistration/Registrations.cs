using System.Text.Json;
using Microsoft.AspNetCore;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.EntityFrameworkCore;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Live;
using NannyOrleans.Contracts.HostRegistration;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.Changes;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Ids;
using OpenIddict.Abstractions;
using OpenIddict.EntityFrameworkCore.Models;
using OpenIddict.Server;
using QRCoder;
using static OpenIddict.Abstractions.OpenIddictConstants;
using static OpenIddict.Server.OpenIddictServerEvents;

namespace NannyOrleans.Api.HostRegistration;

/// <summary>The hosts that wait for approval. Each is noted in the row of its device code, so it leaves the list with that code.</summary>
internal static class Registrations
{
    private const string Property = "waiting_host";
    private const int Most = 1000;

    public static void MapRegistrations(this IEndpointRouteBuilder routes) => routes.MapGet("/api/registrations", List)
        .RequireAuthorization().WithTags("Agents").WithName("ListRegistrations")
        .WithSummary(
            "List hosts that wait for approval, the newest 1,000. POST /device with user_code and decision=approve approves one.");

    /// <summary>The host that a device code's row is for; null when the code is a command line's.</summary>
    public static WaitingHost? HostOf(OpenIddictEntityFrameworkCoreToken code) =>
        code.Properties is { } json && JsonElement.Parse(json).TryGetProperty(Property, out var host)
            ? host.Deserialize<WaitingHost>()
            : null;

    internal static async Task<Ok<IEnumerable<WaitingHost>>> List(AccountsDb accounts, TimeProvider clock)
    {
        var now = clock.GetUtcNow().UtcDateTime;
        var codes = await accounts.Set<OpenIddictEntityFrameworkCoreToken>().AsNoTracking()
            .Where(code => code.Status == Statuses.Inactive && code.ExpirationDate > now && code.Properties != null)
            .OrderByDescending(code => code.CreationDate).Take(Most).ToListAsync();
        return TypedResults.Ok(codes.Select(HostOf).OfType<WaitingHost>());
    }

    /// <summary>Ends the codes that a node has asked for before the one that it registers with: nobody waits for them any more.</summary>
    internal sealed class EarlierCodes(AccountsDb accounts, IOpenIddictTokenManager tokens)
    {
        /// <summary>Ends them. Repeating it changes nothing.</summary>
        public async Task End(NodeKey node, string deviceCode)
        {
            if (await tokens.FindByReferenceIdAsync(deviceCode) is not OpenIddictEntityFrameworkCoreToken used
                || HostOf(used) is not { } registered)
            {
                return;
            }

            var cluster = node.Cluster.Value;
            var waiting = await accounts.Set<OpenIddictEntityFrameworkCoreToken>()
                .Where(code => code.Status == Statuses.Inactive && code.Id != used.Id && code.Properties!.Contains(cluster))
                .OrderByDescending(code => code.CreationDate).Take(Most).ToListAsync();
            foreach (var code in waiting)
            {
                if (HostOf(code) is not { } host || new NodeKey(host.Cluster, host.Node) != node || host.AskedAt > registered.AskedAt)
                {
                    continue;
                }

                await tokens.TryRevokeAsync(code);
                if (await tokens.FindByReferenceIdAsync(host.Code.Replace("-", string.Empty, StringComparison.Ordinal)) is { } shown)
                {
                    await tokens.TryRevokeAsync(shown);
                }
            }
        }
    }

    /// <summary>Notes a host when it gets its code.</summary>
    internal sealed class Note(IOpenIddictTokenManager tokens, ChangeFeed changes, TimeProvider clock)
        : IOpenIddictServerHandler<ApplyDeviceAuthorizationResponseContext>
    {
        /// <inheritdoc/>
        public async ValueTask HandleAsync(ApplyDeviceAuthorizationResponseContext context)
        {
            if (context is not { Request: { ClientId: Registration.ClientId } asked, Response: { DeviceCode: { } device } answer }
                || await tokens.FindByReferenceIdAsync(device) is not OpenIddictEntityFrameworkCoreToken code)
            {
                return;
            }

            var host = new WaitingHost(
                answer.UserCode!, Text(Registration.Hostname), NodeName.Parse(Text(Registration.Node)),
                ClusterId.Parse(Text(Registration.Cluster)), Text(Registration.ClusterName),
                Audited.Address(context.Transaction.GetHttpRequest()?.HttpContext), clock.GetUtcNow(),
                Text(Registration.AsMember) is "true");
            code.Properties = JsonSerializer.Serialize(new Dictionary<string, WaitingHost> { [Property] = host });
            await tokens.UpdateAsync(code);
            changes.Say(new(ChangeKind.People));

            // Drawn here: the agent stays small.
            if (Text(Registration.QrCode) is "true" && answer.VerificationUriComplete is { Length: < 400 } address)
            {
                using var drawn = new AsciiQRCode(QRCodeGenerator.GenerateQrCode(address, QRCodeGenerator.ECCLevel.L));
                answer[Registration.QrCode] = drawn.GetGraphicSmall();
            }

            string Text(string name) => (string?)asked[name] ?? string.Empty;
        }
    }
}
