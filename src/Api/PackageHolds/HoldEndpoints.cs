using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.PackageHolds;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Api.PackageHolds;

/// <summary>Package exceptions: what operations leave as it is on one target.</summary>
internal static class HoldEndpoints
{
    private const string Path = "/api/packages/exceptions";

    public static void MapHolds(this IEndpointRouteBuilder routes)
    {
        var exceptions = routes.MapGroup(Path).WithTags("Packages");
        exceptions.MapPost("/", Add).Needs(Permissions.Operate).WithName("AddPackageException")
            .WithSummary("Hold packages back in every update of a host or guest.")
            .Produces<HoldView>(StatusCodes.Status201Created).ProducesProblem(StatusCodes.Status404NotFound).ProducesProblem(StatusCodes.Status409Conflict);
        exceptions.MapGet("/", List).Needs(Permissions.View).WithName("ListPackageExceptions")
            .WithSummary("List holds, all or those of one host or guest; expired ones for 30 days.")
            .Produces<IEnumerable<HoldView>>();
        exceptions.MapGet("/{id}", Get).Needs(Permissions.View).WithName("GetPackageException")
            .WithSummary("Get one hold, also one that expired in the last 30 days.");
        exceptions.MapPatch("/{id}", Change).Needs(Permissions.Operate).WithName("ChangePackageException")
            .WithSummary("Change an exception's package_names, reason or expires_at. Null removes a reason or an end.");
        exceptions.MapDelete("/{id}", Remove).Needs(Permissions.Operate).WithName("DeletePackageException")
            .WithSummary("Release a hold. Tasks that started before keep it.");
    }

    internal static async Task<Results<Created<HoldView>, ValidationProblem, ProblemHttpResult>> Add(
        JsonBody<HoldRequest> body, Requester who, IGrainFactory grains, TimeProvider clock, AnswerNotice notice)
    {
        var now = clock.GetUtcNow();
        var (agent, asked, errors) = body.Value.ReadNew(now);
        if (asked is null)
        {
            return Problems.Invalid(errors);
        }

        var (target, problem) = await grains.ResolveAgent(agent!, who);
        if (target is null)
        {
            return problem!;
        }

        target = await grains.Inside(target); // what an update of a VM goes to
        var hold = asked.HoldOn(target, Ulid.NewUlid(now).ToString(), who, now);
        var judged = await hold.JudgeNew(target, await grains.Holds().All(), await grains.ReadGroups(), who, grains);
        if (judged.Problem is { } refused)
        {
            return refused;
        }

        var doubt = judged.Warnings.SingleOrDefault();
        if (body.Value.Understood() is { } understood)
        {
            doubt = $"{understood} {doubt}".TrimEnd();
        }

        var name = HoldReading.NameOf(target);
        var added = await grains.Holds().Add(hold);
        if (added.IsRefused)
        {
            return TypedResults.Problem(added.Refusal.ToProblem());
        }

        grains.CheckSourcesSoon(added.Value, added.Value.PackageNames);
        notice.Say(doubt);
        notice.SayTime("expires_at", body.Value.EndText(), now);
        return TypedResults.Created($"{Path}/{added.Value.Id}", HoldView.Of(added.Value, name, now) with { Notice = doubt });
    }

    /// <param name="agent_id">Only those of this host or guest, by its id or any short form.</param>
    /// <param name="http">Has all names in the address.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="clock">The server's clock.</param>
    internal static async Task<Results<Ok<IEnumerable<HoldView>>, ValidationProblem, ProblemHttpResult>> List(
        string? agent_id, HttpContext http, Requester who, IGrainFactory grains, TimeProvider clock)
    {
        if (http.Request.Query.Keys.FirstOrDefault(name => name is not "agent_id") is { } odd)
        {
            return Problems.Invalid(new Dictionary<string, string[]> { [odd] = ["There is no such parameter; there is agent_id."] });
        }

        Dictionary<ExceptionTarget, string>? only = null;
        if (!string.IsNullOrWhiteSpace(agent_id))
        {
            var (target, problem) = await grains.ResolveAgent(agent_id.Trim(), who);
            if (target is null)
            {
                return problem!;
            }

            var inside = await grains.Inside(target);
            only = new[] { inside, target }.DistinctBy(HoldReading.KeyOf).ToDictionary(HoldReading.KeyOf, HoldReading.NameOf);
        }

        var now = clock.GetUtcNow();
        var all = await grains.Holds().All();
        var holds =
            all.Where(hold => who.ClusterScope.Sees(hold.Target.Cluster) && (only is null || only.ContainsKey(hold.Target))).ToArray();
        var names = only ?? await grains.NamesOf(holds);
        return TypedResults.Ok(holds.Select(hold => HoldView.Of(hold, names.GetValueOrDefault(hold.Target), now)));
    }

    /// <param name="id">The exception's id.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="clock">The server's clock.</param>
    internal static async Task<Results<Ok<HoldView>, ProblemHttpResult>> Get(string id, Requester who, IGrainFactory grains, TimeProvider clock)
    {
        var (found, problem) = Find(id, await grains.Holds().All(), who);
        return found is null ? problem! : TypedResults.Ok(await ViewOf(found, grains, clock.GetUtcNow()));
    }

    /// <param name="id">The exception's id.</param>
    /// <param name="body">What changes. Absent fields stay as they are.</param>
    /// <param name="who">Who changes it.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="clock">The server's clock.</param>
    /// <param name="notice">Says how the end was read.</param>
    internal static async Task<Results<Ok<HoldView>, ValidationProblem, ProblemHttpResult>> Change(
        string id, JsonBody<HoldRequest> body, Requester who, IGrainFactory grains, TimeProvider clock, AnswerNotice notice)
    {
        var now = clock.GetUtcNow();
        var (change, errors) = body.Value.ReadChange(now);
        if (change is null)
        {
            return Problems.Invalid(errors);
        }

        var stored = await grains.Holds().All();
        var (found, problem) = Find(id, stored, who);
        if (found is null)
        {
            return problem!;
        }

        if ((await found.JudgeChange(change, stored, await grains.ReadGroups(), who, grains, now)).Problem is { } refused)
        {
            return refused;
        }

        var changed = await grains.Holds().Change(found.Id, change);
        if (changed.IsRefused)
        {
            return changed.Refusal.Code is HoldRules.Unknown ? None(id) : TypedResults.Problem(changed.Refusal.ToProblem());
        }

        grains.CheckSourcesSoon(changed.Value, [.. found.PackageNames, .. changed.Value.PackageNames]);
        notice.SayTime("expires_at", body.Value.EndText(), now);
        return TypedResults.Ok(await ViewOf(changed.Value, grains, now));
    }

    /// <param name="id">The exception's id.</param>
    /// <param name="who">Who takes it back.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="note">Is told what it was.</param>
    internal static async Task<Results<NoContent, ProblemHttpResult>> Remove(string id, Requester who, IGrainFactory grains, AuditNote note)
    {
        var (found, problem) = Find(id, await grains.Holds().All(), who);
        if (found is null)
        {
            return problem!;
        }

        if (await grains.Holds().Remove(found.Id) is not { } gone)
        {
            return None(id);
        }

        grains.CheckSourcesSoon(gone, gone.PackageNames);
        note.Detail = $"{gone.AgentId}: {string.Join(", ", gone.PackageNames)}";
        return TypedResults.NoContent();
    }

    private static (ExceptionRecord? Found, ProblemHttpResult? Problem) Find(string id, IReadOnlyList<ExceptionRecord> all, Requester who)
    {
        var found = ExceptionId.TryParse(id, null, out var wanted) ? all.FirstOrDefault(hold => hold.Id == wanted) : null;
        if (found is null || !who.ClusterScope.Sees(found.Target.Cluster))
        {
            return (null, None(id));
        }

        return who.Refused(found.Target.Cluster) is { } refused ? (null, refused) : (found, null);
    }

    private static async Task<HoldView> ViewOf(ExceptionRecord hold, IGrainFactory grains, DateTimeOffset now) =>
        HoldView.Of(hold, (await grains.NamesOf([hold])).GetValueOrDefault(hold.Target), now);

    private static ProblemHttpResult None(string id) => TypedResults.Problem(Problems.NotFound("hold", id));
}
