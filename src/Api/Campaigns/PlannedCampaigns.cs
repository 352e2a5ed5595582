using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Clusters;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Patches;
using NannyOrleans.Contracts;
using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Silo.FeatureLevels;

namespace NannyOrleans.Api.Campaigns;

/// <summary>Rolling updates that start later. Each is a schedule with one window (<see cref="OneTime"/>).</summary>
internal static class PlannedCampaigns
{
    private const string Path = "/api/campaigns/planned";

    public static void MapPlannedCampaigns(this IEndpointRouteBuilder routes)
    {
        routes.MapPost("/api/clusters/{cluster}/campaigns/planned", Add).WithTags("Campaigns").Needs(Permissions.Operate)
            .WithName("StartCampaignLater")
            .WithSummary("Start a rolling update later, at start_at. Freezes, the caller's rights and all conditions are checked then.");
        routes.MapGet(Path, List).WithTags("Campaigns").Needs(Permissions.View).WithName("ListPlannedCampaigns")
            .WithSummary("List rolling updates that wait for their start, and for a week those that did not start. The earliest first.");
        routes.MapPost($"{Path}/{{id}}/cancel", Cancel).WithTags("Campaigns").Needs(Permissions.Operate).WithName("CancelPlannedCampaign")
            .WithSummary("Cancel a rolling update that has not started.");
    }

    /// <param name="cluster">The cluster: its id, or its name where only one has it.</param>
    /// <param name="body">What is asked for, and when.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="clock">The server's clock.</param>
    /// <param name="notice">Says what would keep it from starting.</param>
    internal static async Task<Results<Created<PlannedCampaign>, ValidationProblem, ProblemHttpResult>> Add(
        string cluster, JsonBody<LaterCampaignRequest> body, Requester who, IGrainFactory grains, TimeProvider clock, AnswerNotice notice)
    {
        var now = clock.GetUtcNow();
        var (order, start, errors) = body.Value.ReadLater(who.Name, now);
        if (body.Value.StartAt is null)
        {
            errors["start_at"] = [$"It is missing: the start, as {TimeFields.Examples}."];
        }

        if (order is null || start is null)
        {
            return Problems.Invalid(errors);
        }

        notice.Say(body.Value.UnderstoodTimes(now));
        var (found, problem) = await ClusterEndpoints.Find(cluster, who, grains);
        if (found is null)
        {
            return problem!;
        }

        var plan = await grains.GetGrain<IClusterPatchOrchestrator>(found.Id.Value).Plan(order);
        if (CampaignEndpoints.FieldOf(plan.Refusal) is { } field)
        {
            return Problems.Invalid(new Dictionary<string, string[]> { [field] = [plan.Refusal!.Message] });
        }

        if (await grains.RefusedByOlderRelease(order) is { } tooEarly)
        {
            return TypedResults.Problem(tooEarly.ToProblem());
        }

        var window = OneTime.WindowFor(order, start.Value, plan.Nodes.Count);
        var ownerless = OneTime.RollingUpdate(PatchStart.NewId(now), found.Id, found.Name, order, window, now);
        var schedule = ownerless with { OwnerId = who.Id, Options = body.Value.AsOptions() };
        var book = await grains.Book().Get();
        if (book.Schedules.Any(other => OneTime.IsRollingUpdate(other) && other.When == schedule.When && other.Clusters[0] == found.Id))
        {
            var twice = new Refusal("planned-already", "A rolling update of this cluster is planned for that time. Cancel it first.");
            return TypedResults.Problem(twice.ToProblem());
        }

        if (await grains.Book().Put(schedule) is { } refusal)
        {
            return TypedResults.Problem(refusal.ToProblem());
        }

        var planned = Waiting(schedule, await Obstacle(book, schedule, who.Rights, grains, now));
        notice.Say(planned.Reason);
        if (plan.Refusal is { } today)
        {
            notice.Say($"As the cluster is now, it could not start: {today.Message}");
        }

        return TypedResults.Created(Path, planned);
    }

    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="people">Knows the rights of those who planned them.</param>
    /// <param name="clock">The server's clock.</param>
    internal static async Task<Ok<IEnumerable<PlannedCampaign>>> List(
        Requester who, IGrainFactory grains, PersonAccess people, TimeProvider clock)
    {
        var book = await grains.Book().Get();
        var planned = new List<PlannedCampaign>();
        foreach (var schedule in book.Schedules.Where(schedule => IsSeen(schedule, who)))
        {
            var run = await RunOf(schedule, grains);
            if (run is not null && OneTime.HasStarted(run))
            {
                continue;
            }

            if (run is { EndedAt: not null })
            {
                planned.Add(Waiting(schedule, OneTime.WhyNotStarted(run)) with { Status = PlannedStatus.NotStarted });
                continue;
            }

            var owner = await people.Of(schedule.OwnerId);
            var rights = owner is null ? null : new Rights(owner.Grants);
            var now = clock.GetUtcNow();
            var waiting = Waiting(schedule, await Obstacle(book, schedule, rights, grains, now));

            // A schedule that is switched off makes no run.
            var isPassedOver = !schedule.Enabled && now >= waiting.WindowEnd;
            planned.Add(isPassedOver ? waiting with { Status = PlannedStatus.NotStarted } : waiting);
        }

        return TypedResults.Ok<IEnumerable<PlannedCampaign>>(planned.OrderBy(campaign => campaign.StartAt));
    }

    /// <param name="id">Its id, as the list has it.</param>
    /// <param name="who">Who cancels it.</param>
    /// <param name="grains">The control plane.</param>
    internal static async Task<Results<NoContent, ProblemHttpResult>> Cancel(string id, Requester who, IGrainFactory grains)
    {
        var book = await grains.Book().Get();
        if (book.Schedules.FirstOrDefault(schedule => schedule.Id.Value == id && IsSeen(schedule, who)) is not { } found)
        {
            return TypedResults.Problem(Problems.NotFound("planned rolling update", id));
        }

        if (who.Refused(found.Clusters) is { } refused)
        {
            return refused;
        }

        if (await RunOf(found, grains) is { } run && OneTime.HasStarted(run))
        {
            var late = new Refusal("started-already", "This rolling update has started already. End it if it still runs.");
            return TypedResults.Problem(late.ToProblem());
        }

        if (await grains.RunsOf(found).Delete() is { } refusal)
        {
            return TypedResults.Problem(refusal.ToProblem());
        }

        return TypedResults.NoContent();
    }

    /// <summary>Adds the freezes to a plan that is for a later start, or for now.</summary>
    internal static async Task<CampaignPlan> WithFreezes(
        CampaignPlan plan, ClusterId cluster, DateTimeOffset? start, IGrainFactory grains, DateTimeOffset now)
    {
        var window = OneTime.WindowFor(plan.Order, start ?? now, plan.Nodes.Count);
        var active = (await grains.Book().Get()).ActiveFreezes(new() { Action = ScheduleAction.Campaign }, window, now);
        return plan with { Freezes = await Freezes(active, cluster, window, isLater: start is not null, grains) };
    }

    private static async Task<PlanFreeze[]> Freezes(
        ActiveFreeze[] active, ClusterId cluster, Period window, bool isLater, IGrainFactory grains)
    {
        string[] groups = [];
        if (active.Any(freeze => freeze.Freeze.Groups.Count > 0))
        {
            var members = await grains.ReadMembers(await grains.ReadGroups(), [cluster]);
            groups = [.. members.Where(member => member.Home == cluster).SelectMany(member => member.Groups).Distinct()];
        }

        return OneTime.Freezes(active, cluster, groups, window, isLater);
    }

    private static async Task<string?> Obstacle(ScheduleBook book, Schedule schedule, Rights? owner, IGrainFactory grains,
        DateTimeOffset now)
    {
        if (new ScheduleContext(book, schedule, owner, now).Halt is { } halt)
        {
            return halt.Message;
        }

        var window = WindowOf(schedule);
        var freezes = await Freezes(book.ActiveFreezes(schedule, window, now), schedule.Clusters[0], window, isLater: true, grains);
        return freezes.FirstOrDefault()?.Text;
    }

    private static bool IsSeen(Schedule schedule, Requester who) =>
        OneTime.IsRollingUpdate(schedule) && who.ClusterScope.Sees(schedule.Clusters[0]);

    // Not a run that a person has started by hand, and not one for a time that was changed since.
    private static async Task<ScheduleRun?> RunOf(Schedule schedule, IGrainFactory grains)
    {
        var runs = grains.RunsOf(schedule);
        var start = WindowOf(schedule).Start;
        var own = (await runs.Runs(10)).FirstOrDefault(run => run.Start == start);
        return own is null ? null : await runs.Find(own.Id);
    }

    private static Period WindowOf(Schedule schedule)
    {
        var start = OneTime.Parse(schedule.When)!.Value;
        return new(start, start + schedule.Length);
    }

    private static PlannedCampaign Waiting(Schedule schedule, string? reason)
    {
        var window = WindowOf(schedule);
        return new(schedule.Id, schedule.Clusters[0], PlannedStatus.Waiting, reason, window.Start, window.End, schedule.Name,
            schedule.Campaign!);
    }
}
