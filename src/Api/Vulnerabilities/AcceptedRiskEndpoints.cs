using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Vulnerabilities;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Grains.Operations;

namespace NannyOrleans.Api.Vulnerabilities;

/// <summary>The vulnerabilities that people have decided to live with for a time.</summary>
internal static class AcceptedRiskEndpoints
{
    private const string Path = "/api/accepted-risks";

    public static void MapAcceptedRisks(this IEndpointRouteBuilder routes)
    {
        var risks = routes.MapGroup(Path).WithTags("Vulnerabilities");
        risks.MapGet("/", List).Needs(Permissions.View).WithName("ListAcceptedRisks")
            .WithSummary("List accepted risks, the next to end first. After them come those that ended in the last 30 days.");
        risks.MapPost("/", Accept).Needs(Permissions.Operate).WithName("AcceptRisk")
            .WithSummary("Accept the risk of a vulnerability on one machine or all. It replaces an earlier one for the same machines.")
            .ProducesProblem(StatusCodes.Status404NotFound).ProducesProblem(StatusCodes.Status409Conflict);
        risks.MapDelete("/{id}", End).Needs(Permissions.Operate).WithName("EndAcceptedRisk")
            .WithSummary("End an accepted risk. Its vulnerability counts again.").ProducesProblem(StatusCodes.Status404NotFound);
    }

    /// <summary>The 403 for somebody who may not decide about a risk: on its cluster, or for all machines on all. Else null.</summary>
    public static ProblemHttpResult? Refused(this Requester who, AcceptedRisk risk) =>
        risk.Cluster is { } cluster ? who.Refused(cluster) : who.Refused([]);

    internal static async Task<Results<Ok<AcceptedRisk[]>, ValidationProblem>> List(
        HttpContext http, Requester who, IGrainFactory grains, TimeProvider clock)
    {
        if (http.Request.Query.Keys.FirstOrDefault() is { } odd)
        {
            return Problems.Invalid(new Dictionary<string, string[]> { [odd] = ["There is no such parameter; this list has none."] });
        }

        var now = clock.GetUtcNow();
        var shown = AcceptedRisks.Shown((await Advisories(grains).Book()).Accepted, who.ClusterScope, now);
        return TypedResults.Ok(shown.OrderBy(risk => risk.Until <= now).ThenBy(risk => (risk.Until - now).Duration()).ToArray());
    }

    internal static async Task<Results<Created<AcceptedRisk>, ValidationProblem, ProblemHttpResult>> Accept(
        JsonBody<AcceptedRiskRequest> body, Requester who, IGrainFactory grains, TimeProvider clock, AnswerNotice notice)
    {
        var now = clock.GetUtcNow();
        var errors = new Dictionary<string, string[]>();
        if (body.Value.Read(errors, who.Name, now) is not { } risk)
        {
            return Problems.Invalid(errors);
        }

        if (body.Value.AgentId is { } id)
        {
            var (target, problem) = await grains.ResolveAgent(id.Trim(), who);
            if (target is null)
            {
                return problem!;
            }

            risk = AcceptedRiskReading.On(risk, await grains.Inside(target));
        }

        var advisories = Advisories(grains);
        var book = await advisories.Book();
        if (risk.Judge(book, who, now).Problem is { } refused)
        {
            return refused;
        }

        var isUnknown = book.Feeds.Count > 0 && !UnmaintainedSoftware.IsId(risk.Cve) && await advisories.Describe(risk.Cve) is [];
        var stored = await advisories.Accept(risk);
        if (stored.IsRefused)
        {
            return TypedResults.Problem(stored.Refusal.ToProblem());
        }

        var before = AcceptedRisks.Find(book.Accepted, risk.Cve, risk.AgentId);
        if (before == stored.Value)
        {
            notice.NothingChanged("This risk is accepted already.");
        }
        else if (before?.Until > now)
        {
            notice.Say($"It replaces the earlier decision of {before.AcceptedBy}.");
        }

        notice.Say(isUnknown ? $"No advisories that were downloaded or imported name {risk.Cve}. Check the number." : null);
        notice.SayTime("until", body.Value.Until, now);
        return TypedResults.Created($"{Path}/{stored.Value.Id}", stored.Value);
    }

    /// <param name="id">The id of the accepted risk.</param>
    /// <param name="who">Who ends it.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="clock">The server's clock.</param>
    /// <param name="note">Is told what it was.</param>
    internal static async Task<Results<NoContent, ProblemHttpResult>> End(
        string id, Requester who, IGrainFactory grains, TimeProvider clock, AuditNote note)
    {
        var shown = AcceptedRisks.Shown((await Advisories(grains).Book()).Accepted, who.ClusterScope, clock.GetUtcNow());
        if (shown.FirstOrDefault(risk => string.Equals(risk.Id, id, StringComparison.OrdinalIgnoreCase)) is not { } found)
        {
            return TypedResults.Problem(Problems.NotFound("accepted risk", id));
        }

        if (who.Refused(found) is { } refused)
        {
            return refused;
        }

        await Advisories(grains).EndAcceptance(found.Id);
        note.Detail = $"{found.Cve} on {found.AgentId ?? "all machines"}";
        return TypedResults.NoContent();
    }

    private static IAdvisoriesGrain Advisories(IGrainFactory grains) => grains.GetGrain<IAdvisoriesGrain>(0);
}
