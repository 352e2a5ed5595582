using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Settings;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Silo.Heartbeats;

namespace NannyOrleans.Api.Settings;

/// <summary>What this server is, and how it was set up. Nothing of it is secret, and nothing can be changed while it runs.</summary>
internal static class ServerEndpoints
{
    private static readonly TimeSpan MembersAwaited = TimeSpan.FromSeconds(3);

    public static void MapServer(this IEndpointRouteBuilder routes, ServerView setUp)
    {
        routes.MapGet("/api/server", (IServer server, HeartbeatStatus heartbeat, IGrainFactory grains) =>
                Get(server, heartbeat, grains, setUp))
            .Needs(Permissions.View).WithTags("Server").WithName("GetServer")
            .WithSummary("Get this server's version, addresses and settings, and the other servers of its installation.");
        routes.MapDelete("/api/server/members/{name}", ForgetMember).NeedsEverywhere(Permissions.Administer)
            .WithTags("Server").WithName("ForgetServer").WithSummary("Stop expecting a server that is gone for good.")
            .ProducesProblem(StatusCodes.Status404NotFound).ProducesProblem(StatusCodes.Status409Conflict);
    }

    /// <param name="name">The server's name, as <c>GET /api/server</c> lists it.</param>
    /// <param name="grains">The control plane.</param>
    internal static async Task<Results<NoContent, ProblemHttpResult>> ForgetMember(string name, IGrainFactory grains)
    {
        if ((await grains.Servers().List()).FirstOrDefault(member => member.Name == name) is not { } known)
        {
            return TypedResults.Problem(Problems.NotFound("server", name));
        }

        if (known.Status is "online")
        {
            var running = new Refusal("server-online", $"{name} has reported within the last minute. Stop it first, and wait a minute.");
            return TypedResults.Problem(running.ToProblem());
        }

        await grains.Servers().Forget(name);
        return TypedResults.NoContent();
    }

    internal static async Task<Ok<ServerView>> Get(IServer server, HeartbeatStatus heartbeat, IGrainFactory grains, ServerView setUp)
    {
        var last = heartbeat.Last;
        return TypedResults.Ok(setUp with
        {
            Addresses = [.. server.Features.Get<IServerAddressesFeature>()?.Addresses ?? []],
            Heartbeat = heartbeat.IsSet,
            HeartbeatSucceededAt = last.SucceededAt,
            HeartbeatProblem = last.NotHealthy is { } reason ? $"No heartbeat is sent. {reason}" : last.CallProblem,
            Members = await TryListMembers(grains),
        });
    }

    // The rest of the answer matters most when the silos are in trouble.
    private static async Task<ServerMemberView[]?> TryListMembers(IGrainFactory grains)
    {
        try
        {
            if (!await grains.AreAllSilosUpgraded().WaitAsync(MembersAwaited, TimeProvider.System))
            {
                return null;
            }

            var members = await grains.Servers().List().WaitAsync(MembersAwaited, TimeProvider.System);
            return [.. members.Select(one => new ServerMemberView(one.Name, one.Role, one.Status, one.Version, one.LastSeenAt))];
        }
        catch (Exception failure) when (Problems.IsUnavailable(failure))
        {
            return null;
        }
    }
}
