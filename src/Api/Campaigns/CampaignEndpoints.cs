using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Clusters;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Patches;
using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Readers;
using NannyOrleans.Silo.FeatureLevels;

namespace NannyOrleans.Api.Campaigns;

/// <summary>Rolling campaigns: a cluster patched node by node.</summary>
internal static class CampaignEndpoints
{
    private const int MostListed = 1000;

    public static void MapCampaigns(this IEndpointRouteBuilder routes)
    {
        var campaigns = routes.MapGroup("/api/clusters/{cluster}/campaigns").WithTags("Campaigns");
        routes.MapPlannedCampaigns();
        routes.MapGet("/api/campaigns", ListAll).WithTags("Campaigns").Needs(Permissions.View).WithName("ListAllCampaigns")
            .WithSummary("List rolling updates of all clusters, newest first, 100 a page. The total is in X-Total-Count.")
            .Produces<IEnumerable<CampaignView>>().ProducesValidationProblem().ProducesProblem(StatusCodes.Status404NotFound).ProducesProblem(StatusCodes.Status409Conflict).ProducesProblem(StatusCodes.Status503ServiceUnavailable);
        routes.MapPost("/api/campaigns", StartMany).WithTags("Campaigns").Needs(Permissions.Operate).WithName("StartCampaigns")
            .WithSummary("Start rolling updates of several clusters at once. The answer says of each cluster what became of it.");
        campaigns.MapPost("/", Start).Needs(Permissions.Operate).WithName("StartCampaign")
            .WithSummary("Start a rolling update: update a cluster node by node, with reboots where needed. It keeps quorum.");
        campaigns.MapPost("/plan", Plan).Needs(Permissions.View).WithName("PlanCampaign")
            .WithSummary("Plan a rolling update: its reboots, downtimes and obstacles, node by node. Changes nothing.")
            .ThatChangesNothing();
        campaigns.MapGet("/", List).Needs(Permissions.View).WithName("ListCampaigns")
            .WithSummary("List a cluster's rolling updates, newest first, 100 a page.");
        campaigns.MapGet("/{id}", Get).Needs(Permissions.View).WithName("GetCampaign")
            .WithSummary("Get one rolling update, with the step of each node.");
        campaigns.MapGet("/{id}/plan", GetPlan).Needs(Permissions.View).WithName("GetCampaignPlan")
            .WithSummary("Get the plan with which a rolling update was started.");
        campaigns.MapGet("/{id}/timeline", Timeline).Needs(Permissions.View).WithName("GetCampaignTimeline")
            .WithSummary("List a rolling update's events, oldest first, with the conditions that were checked; "
                + "1,000 at most, continue with after. follow=true streams them as server-sent events until the rolling update ends.")
            .Produces<IEnumerable<CampaignEvent>>().ProducesValidationProblem().ProducesProblem(StatusCodes.Status404NotFound);
        campaigns.MapPost("/{id}/pause", Pause).Needs(Permissions.Operate).WithName("PauseCampaign")
            .WithSummary("Pause a rolling update at its next check. "
                + "A node that is being drained stays in maintenance mode until it is resumed or ended.");
        campaigns.MapPost("/{id}/resume", Resume).Needs(Permissions.Operate).Accepts<ResumeRequest>(isOptional: true, "application/json", "*/*").WithName("ResumeCampaign")
            .WithSummary("Resume a rolling update after a pause or halt, retrying what failed.");
        campaigns.MapPost("/{id}/abort", Abort).Needs(Permissions.Operate).WithName("AbortCampaign")
            .WithSummary("End a rolling update: nothing new begins, maintenance mode and Ceph's flags are removed.");
        campaigns.MapPost("/{id}/skip", SkipEndpoint.Skip).Needs(Permissions.Operate).WithName("SkipGuest")
            .WithSummary("Skip a guest at which a rolling update has halted. It goes on when no other guest has halted it.");
        campaigns.MapPost("/{id}/skip-host", SkipEndpoint.SkipHost).Needs(Permissions.Operate).WithName("SkipHost")
            .WithSummary("Skip the node at which a rolling update has halted, and go on with the next. Refused where that is not safe.");
        campaigns.MapPost("/{id}/approve", Approve).Needs(Permissions.Approve).WithName("ApproveReboot")
            .WithSummary("Approve the reboot of a node that waits for it. With by_hand: say that your work on the node is done.");
    }

    /// <param name="query">What is wanted.</param>
    /// <param name="http">Gets the headers.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    internal static async Task<IResult> ListAll([AsParameters] CampaignListRequest query, HttpContext http, Requester who, IGrainFactory grains)
    {
        var (selected, problem) = await query.Answer(http, who, grains);
        return problem ?? TypedResults.Ok(selected!.Campaigns.Select(one => CampaignView.Of(one.Cluster, one.Campaign)));
    }

    /// <param name="cluster">The cluster: its id, or its name where only one has it.</param>
    /// <param name="body">What is asked for.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="clock">The server's clock.</param>
    /// <param name="notice">Says how times were read.</param>
    internal static async Task<Results<Accepted<CampaignView>, ValidationProblem, ProblemHttpResult>> Start(
        string cluster, JsonBody<CampaignRequest> body, Requester who, IGrainFactory grains, TimeProvider clock, AnswerNotice notice)
    {
        var (now, person) = (clock.GetUtcNow(), who.Name);
        var (order, errors) = body.Value.Read(person, now);
        if (order is null)
        {
            return Problems.Invalid(errors);
        }

        notice.Say(body.Value.UnderstoodTimes(now));
        var (found, problem) = await ClusterEndpoints.Find(cluster, who, grains);
        return found is null ? problem! : await StartOn(found.Id, order, grains, now);
    }

    /// <param name="body">The clusters and what is asked for.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="clock">The server's clock.</param>
    /// <param name="notice">Says how times were read.</param>
    internal static async Task<Results<Accepted<IReadOnlyList<StartedCampaign>>, ValidationProblem>> StartMany(
        JsonBody<CampaignsRequest> body, Requester who, IGrainFactory grains, TimeProvider clock, AnswerNotice notice)
    {
        var now = clock.GetUtcNow();
        var (order, errors) = body.Value.Read(who.Name, now);
        notice.Say(body.Value.UnderstoodTimes(now));
        var clusters = (body.Value.Clusters ?? []).OfType<string>().Select(name => name.Trim()).Where(name => name.Length > 0)
            .Distinct(StringComparer.Ordinal).ToArray();
        if (clusters.Length is 0 or > CampaignsRequest.MostClusters)
        {
            errors["clusters"] = [$"There must be 1 to {CampaignsRequest.MostClusters}: ids or names of clusters."];
        }

        if (order is null || errors.Count > 0)
        {
            return Problems.Invalid(errors);
        }

        var known = await grains.ReadClusters(who.ClusterScope);
        var started = new List<StartedCampaign>();
        foreach (var some in clusters.Chunk(AtOnce))
        {
            started.AddRange(await Task.WhenAll(some.Select(cluster => StartNamed(cluster, known, order, who, grains, now))));
        }

        return TypedResults.Accepted("/api/campaigns", (IReadOnlyList<StartedCampaign>)started);
    }

    private const int AtOnce = 16;

    private static async Task<StartedCampaign> StartNamed(
        string name, IReadOnlyList<ClusterBrief> known, CampaignOrder order, Requester who, IGrainFactory grains, DateTimeOffset now)
    {
        var meant = known.Where(one => one.Id.Value == name).ToArray() is { Length: 1 } exact
            ? exact
            : [.. known.Where(one => one.Name == name)];
        if (meant is not [var only])
        {
            return new(name, null, meant is []
                ? new("not-found", $"There is no cluster '{name}'.")
                : new("ambiguous-id",
                    $"'{name}' is the name of {meant.Length} clusters: {string.Join(", ", meant.Select(one => one.Id))}."));
        }

        // Of one that does not answer the others are told all the same.
        return (who.Refused(only.Id) is { } refused ? refused : (await StartOn(only.Id, order, grains, now)).Result) switch
        {
            Accepted<CampaignView> accepted => new(name, accepted.Value, null),
            ProblemHttpResult { ProblemDetails: var no } =>
                new(name, null, new($"{no.Extensions["code"]}", no.Detail ?? no.Title ?? "It was refused.")),
            ValidationProblem { ProblemDetails: var wrong } =>
                new(name, null, new("invalid-request", string.Join(' ', wrong.Errors.SelectMany(one => one.Value)))),
            var other => throw new InvalidOperationException($"{other} is no answer to a campaign's start."),
        };
    }

    private static async Task<Results<Accepted<CampaignView>, ValidationProblem, ProblemHttpResult>> StartOn(
        ClusterId cluster, CampaignOrder order, IGrainFactory grains, DateTimeOffset now)
    {
        var id = PatchStart.NewId(now);
        try
        {
            if (await grains.RefusedByOlderRelease(order) is { } tooEarly)
            {
                return TypedResults.Problem(tooEarly.ToProblem());
            }

            var started = await grains.GetGrain<IClusterPatchOrchestrator>(cluster.Value).Start(id, order);
            return started switch
            {
                { IsRefused: false } =>
                    TypedResults.Accepted(Path(cluster, started.Value.Id!.Value), CampaignView.Of(cluster, started.Value)),
                { Refusal: var refusal } when FieldOf(refusal) is { } field => Problems.Invalid(new Dictionary<string, string[]> { [field] = [refusal.Message] }),
                { Refusal: var refusal } => TypedResults.Problem(refusal.ToProblem()),
            };
        }
        catch (Exception failure) when (Problems.IsUnavailable(failure))
        {
            return TypedResults.Problem(Problems.UnknownOutcome(id, $"/api/clusters/{cluster}/campaigns"));
        }
    }

    /// <param name="cluster">The cluster: its id, or its name where only one has it.</param>
    /// <param name="body">What would be asked for.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="clock">The server's clock.</param>
    /// <param name="notice">Says how times were read.</param>
    internal static async Task<Results<Ok<CampaignPlan>, ValidationProblem, ProblemHttpResult>> Plan(
        string cluster, JsonBody<LaterCampaignRequest> body, Requester who, IGrainFactory grains, TimeProvider clock, AnswerNotice notice)
    {
        var (order, start, errors) = body.Value.ReadLater(who.Name, clock.GetUtcNow());
        if (order is null)
        {
            return Problems.Invalid(errors);
        }

        notice.Say(body.Value.UnderstoodTimes(clock.GetUtcNow()));
        var (found, problem) = await ClusterEndpoints.Find(cluster, who, grains);
        if (found is null)
        {
            return problem!;
        }

        var plan = await grains.GetGrain<IClusterPatchOrchestrator>(found.Id.Value).Plan(order);
        if (FieldOf(plan.Refusal) is { } field)
        {
            return Problems.Invalid(new Dictionary<string, string[]> { [field] = [plan.Refusal!.Message] });
        }

        return TypedResults.Ok(await PlannedCampaigns.WithFreezes(plan, found.Id, start, grains, clock.GetUtcNow()));
    }

    /// <param name="cluster">The cluster: its id, or its name where only one has it.</param>
    /// <param name="skip">How many of the newest to leave out; 0 without it.</param>
    /// <param name="limit">How many, 1 to 1000; 100 without it.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    internal static async Task<Results<Ok<IEnumerable<CampaignView>>, ValidationProblem, ProblemHttpResult>> List(string cluster, string? skip, string? limit, Requester who, IGrainFactory grains)
    {
        var errors = new Dictionary<string, string[]>();
        var (from, take) = (errors.Number("skip", skip, 0, int.MaxValue) ?? 0, errors.Number("limit", limit, 1, MostListed) ?? 100);
        if (errors.Count > 0)
        {
            return Problems.Invalid(errors);
        }

        var (found, problem) = await ClusterEndpoints.Find(cluster, who, grains);
        return found is null ? problem! : TypedResults.Ok((await grains.GetGrain<ICampaignsGrain>(0).List(found.Id, from, take)).Select(campaign => CampaignView.Of(found.Id, campaign)));
    }

    /// <param name="cluster">The cluster: its id, or its name where only one has it.</param>
    /// <param name="id">The campaign's id.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    internal static async Task<Results<Ok<CampaignView>, ProblemHttpResult>> Get(string cluster, string id, Requester who, IGrainFactory grains)
    {
        var (found, campaign, problem) = await Find(cluster, id, who, grains);
        return campaign is null ? problem! : TypedResults.Ok(CampaignView.Of(found, campaign));
    }

    /// <param name="cluster">The cluster: its id, or its name where only one has it.</param>
    /// <param name="id">The campaign's id.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    internal static async Task<Results<Ok<CampaignPlan>, ProblemHttpResult>> GetPlan(string cluster, string id, Requester who, IGrainFactory grains)
    {
        var (found, campaign, problem) = await Find(cluster, id, who, grains);
        return campaign is null ? problem!
            : await grains.GetGrain<ICampaignsGrain>(0).FindPlan(found, campaign.Id!.Value) is { } plan ? TypedResults.Ok(plan)
            : TypedResults.Problem(Problems.NotFound("plan of rolling update", id));
    }

    /// <param name="cluster">The cluster: its id, or its name where only one has it.</param>
    /// <param name="id">The campaign's id.</param>
    /// <param name="follow">true: server-sent events until it ends. Without it the events there are, as JSON.</param>
    /// <param name="after">The number of the last event seen. The Last-Event-ID header stands above it.</param>
    /// <param name="http">The request.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    internal static async Task<IResult> Timeline(string cluster, string id, string? follow, string? after, HttpContext http, Requester who, IGrainFactory grains)
    {
        var errors = new Dictionary<string, string[]>();
        var from = errors.Number("after", http.Request.Headers["Last-Event-ID"].ToString() is { Length: > 0 } last ? last : after, 0, int.MaxValue) ?? 0;
        if (follow is not (null or "" or "true" or "false"))
        {
            errors["follow"] = ["It must be true or false."];
        }

        if (errors.Count > 0)
        {
            return Problems.Invalid(errors);
        }

        var (found, campaign, problem) = await Find(cluster, id, who, grains);
        if (campaign is null)
        {
            return problem!;
        }

        if (follow is not "true")
        {
            return TypedResults.Ok(await grains.GetGrain<ICampaignsGrain>(0).Events(campaign.Id!.Value, from, MostListed));
        }

        if (EventStream.HasEndedFor(http))
        {
            return TypedResults.NoContent();
        }

        await CampaignStream.Follow(found, campaign.Id!.Value, from, grains, http);
        return TypedResults.Empty;
    }

    /// <param name="cluster">The cluster: its id, or its name where only one has it.</param>
    /// <param name="id">The campaign's id.</param>
    /// <param name="who">Who says so.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="notice">Says when nothing was changed.</param>
    internal static Task<Results<Accepted<CampaignView>, ProblemHttpResult>> Pause(
        string cluster, string id, Requester who, IGrainFactory grains, AnswerNotice notice) =>
        Change(
            cluster, id, who, grains, notice, CampaignRepeats.OfPause,
            (orchestrator, campaign, person) => orchestrator.Pause(campaign, person));

    /// <param name="cluster">The cluster: its id, or its name where only one has it.</param>
    /// <param name="id">The campaign's id.</param>
    /// <param name="http">Its body may say a new end of the window.</param>
    /// <param name="who">Who says so.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="clock">The server's clock.</param>
    /// <param name="notice">Says when nothing was changed.</param>
    internal static async Task<Results<Accepted<CampaignView>, ValidationProblem, ProblemHttpResult>> Resume(
        string cluster, string id, HttpContext http, Requester who, IGrainFactory grains, TimeProvider clock, AnswerNotice notice)
    {
        var typedEnd = http.Request.ContentLength is null or 0 ? null : (await JsonBody<ResumeRequest>.BindAsync(http)).Value.WindowEnd;
        var errors = new Dictionary<string, string[]>();
        var now = clock.GetUtcNow();
        var windowEnd = CampaignRequest.ReadWindowEnd(errors, typedEnd, now);
        if (errors.Count > 0)
        {
            return Problems.Invalid(errors);
        }

        notice.SayTime("window_end", typedEnd, now, Zones.Local());
        var answer = await Change(
            cluster, id, who, grains, notice, campaign => CampaignRepeats.OfResume(campaign, windowEnd),
            (orchestrator, campaign, person) => orchestrator.Resume(campaign, person, windowEnd));
        return answer.Result switch
        {
            Accepted<CampaignView> accepted => accepted,
            var problem => (ProblemHttpResult)problem,
        };
    }

    /// <param name="cluster">The cluster: its id, or its name where only one has it.</param>
    /// <param name="id">The campaign's id.</param>
    /// <param name="who">Who says so.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="notice">Says when nothing was changed.</param>
    internal static Task<Results<Accepted<CampaignView>, ProblemHttpResult>> Abort(
        string cluster, string id, Requester who, IGrainFactory grains, AnswerNotice notice) =>
        Change(
            cluster, id, who, grains, notice, CampaignRepeats.OfAbort,
            (orchestrator, campaign, person) => orchestrator.Abort(campaign, person));

    /// <param name="cluster">The cluster: its id, or its name where only one has it.</param>
    /// <param name="id">The campaign's id.</param>
    /// <param name="body">The node.</param>
    /// <param name="who">Who says so.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="access">Whether it may be who started it.</param>
    /// <param name="notice">Says when nothing was changed.</param>
    internal static async Task<Results<Accepted<CampaignView>, ValidationProblem, ProblemHttpResult>> Approve(
        string cluster, string id, JsonBody<ApproveRequest> body, Requester who, IGrainFactory grains, AccessOptions access,
        AnswerNotice notice)
    {
        if (!NodeName.TryParse(body.Value.Node, null, out var node))
        {
            return Problems.Invalid(new Dictionary<string,
                string[]>
            { ["node"] = ["It must be the name of the node that may be rebooted."] });
        }

        var (_, asked, none) = await Find(cluster, id, who, grains);
        if (asked is null)
        {
            return none!;
        }

        if (access.SeparationOfDuties && asked.Order!.RequestedBy == who.Name)
        {
            return TypedResults.Problem(Problems.OwnCampaign());
        }

        var answer = await Change(
            cluster, id, who, grains, notice, campaign => CampaignRepeats.OfApproval(campaign, node),
            (orchestrator, campaign, person) => orchestrator.Approve(campaign, node, person));
        return answer.Result switch
        {
            Accepted<CampaignView> accepted => accepted,
            var problem => (ProblemHttpResult)problem,
        };
    }

    private static async Task<Results<Accepted<CampaignView>, ProblemHttpResult>> Change(
        string cluster, string id, Requester who, IGrainFactory grains, AnswerNotice notice, Func<CampaignState, string?> whyNeedless,
        Func<IClusterPatchOrchestrator, JobId, string, Task<Outcome<CampaignState>>> change)
    {
        var (found, campaign, problem) = await Find(cluster, id, who, grains);
        if (campaign is null)
        {
            return problem!;
        }

        var changed = await change(grains.GetGrain<IClusterPatchOrchestrator>(found.Value), campaign.Id!.Value, who.Name);
        if (changed.IsRefused)
        {
            return TypedResults.Problem(changed.Refusal.ToProblem());
        }

        if (whyNeedless(campaign) is { } why)
        {
            notice.NothingChanged(why);
        }

        return TypedResults.Accepted(Path(found, campaign.Id.Value), CampaignView.Of(found, changed.Value) with { Notice = notice.Text });
    }

    // The grain first: what it has stored a moment ago may not be in history yet.
    internal static async Task<(ClusterId Cluster, CampaignState? Campaign, ProblemHttpResult? Problem)> Find(string cluster, string id, Requester who, IGrainFactory grains)
    {
        var (found, problem) = await ClusterEndpoints.Find(cluster, who, grains);
        if (found is null)
        {
            return (default, null, problem);
        }

        CampaignState? campaign = null;
        if (JobId.TryParse(id, null, out var job))
        {
            campaign = await grains.GetGrain<IClusterPatchOrchestrator>(found.Id.Value).Get();
            campaign = campaign.Id == job ? campaign : await grains.GetGrain<ICampaignsGrain>(0).Find(found.Id, job);
        }

        return (found.Id, campaign, campaign is null ? TypedResults.Problem(Problems.NotFound("rolling update", id)) : null);
    }

    internal static string? FieldOf(Refusal? refusal) => refusal?.Code switch
    {
        "nodes" or "unknown-node" => "nodes",
        "canary" => "canary",
        _ => null,
    };

    private static string Path(ClusterId cluster, JobId id) => $"/api/clusters/{cluster}/campaigns/{id}";
}
