using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Contracts.Settings;
using NannyOrleans.Domain.Access;
using NannyOrleans.Silo.Heartbeats;

namespace NannyOrleans.Api.Settings;

/// <summary>What this server is, and how it was set up. Nothing of it is secret, and nothing can be changed while it runs.</summary>
internal static class ServerEndpoints
{
    public static void MapServer(this IEndpointRouteBuilder routes, ServerView setUp) => routes
        .MapGet("/api/server", (IServer server, HeartbeatStatus heartbeat) => Get(server, heartbeat, setUp))
        .Needs(Powers.View).WithTags("Server").WithName("GetServer").WithSummary("Get this server's version, addresses and settings.");

    internal static Ok<ServerView> Get(IServer server, HeartbeatStatus heartbeat, ServerView setUp)
    {
        var last = heartbeat.Last;
        return TypedResults.Ok(setUp with
        {
            Addresses = [.. server.Features.Get<IServerAddressesFeature>()?.Addresses ?? []],
            Heartbeat = heartbeat.IsSet,
            HeartbeatSucceededAt = last.SucceededAt,
            HeartbeatProblem = last.NotHealthy is { } reason ? $"No heartbeat is sent. {reason}" : last.CallProblem,
        });
    }
}
