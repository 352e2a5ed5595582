using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Schedules;
using NannyOrleans.Contracts.Attention;
using NannyOrleans.Domain.Access;

namespace NannyOrleans.Api.Attention;

internal static class AttentionEndpoints
{
    public static void MapAttention(this IEndpointRouteBuilder routes) =>
        routes.MapGet("/api/attention", Get).WithTags("Alerts").Needs(Permissions.View).WithName("GetAttention")
            .WithSummary("List what needs attention, the worst first: open alerts, failures, approvals and new hosts.");

    internal static async Task<Ok<AttentionView>> Get(
        Requester who, IGrainFactory grains, Previews previews, AccountsDb accounts, TimeProvider clock, ILogger<AttentionReader> logger) =>
        TypedResults.Ok(await new AttentionReader(who, grains, previews, accounts, clock, logger).Read());
}
