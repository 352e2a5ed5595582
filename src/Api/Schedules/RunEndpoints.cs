using System.ComponentModel;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Api.Schedules;

/// <summary>The runs of a schedule, and the switch that pauses all schedules.</summary>
internal static class RunEndpoints
{
    /// <summary>The machines on one page of a plan.</summary>
    public const int PlannedPerPage = 25;

    private const string Named = ScheduleEndpoints.Named;
    private const string RunId = "The run's id, as the list of runs has it.";

    public static void MapRuns(this IEndpointRouteBuilder routes)
    {
        var runs = routes.MapGroup(ScheduleEndpoints.Path + "/{name}/runs").WithTags("Schedules");
        runs.MapGet("/", List).Needs(Permissions.View).WithName("ListRuns")
            .WithSummary("List a schedule's recent runs, newest first, skipped and missed ones too.");
        runs.MapPost("/", Start).Needs(Permissions.Operate).WithName("StartRun")
            .WithSummary("Open an extra window now. Freezes, approval and rings apply as always.");
        runs.MapGet("/{id}", Get).Needs(Permissions.View).WithName("GetRun")
            .WithSummary("Get a run with each machine's plan, result, or reason for being skipped.");
        runs.MapGet("/{id}/plan", GetPlan).Needs(Permissions.View).WithName("GetRunPlan")
            .WithSummary("List the packages and versions that a run's plan has for each machine that still waits.");
        runs.MapPost("/{id}/approve", Approve).Needs(Permissions.Approve).WithName("ApproveRun")
            .WithSummary("Approve a run's plan: exactly what it lists is installed in the window.");
        runs.MapPost("/{id}/reject", Reject).Needs(Permissions.Approve).WithName("RejectRun")
            .WithSummary("Reject a run's plan, or take an approval back: the window is skipped.");
        routes.MapGet("/api/last-report", GetLastReport).WithTags("Schedules").Needs(Permissions.View).WithName("GetLastReport")
            .WithSummary("Get the report of the last night that changed something, or of a recent one that has left a machine down.");
    }

    internal static async Task<Results<Ok<RunSummary[]>, ProblemHttpResult>> List(
        [Description(Named)] string name, Requester who, IGrainFactory grains, Previews previews)
    {
        var (schedule, problem) = await ScheduleEndpoints.Find(name, who, grains, previews);
        if (schedule is null)
        {
            return problem!;
        }

        return TypedResults.Ok(await grains.SeenRuns(schedule, who.Sees(schedule) ? ClusterScope.All : who.ClusterScope, int.MaxValue));
    }

    internal static async Task<Results<Accepted<RunSummary>, ProblemHttpResult>> Start(
        [Description(Named)] string name, Requester who, IGrainFactory grains, ScheduleTicks ticks, Previews previews, AnswerNotice notice)
    {
        var (schedule, problem) = await ScheduleEndpoints.Find(name, who, grains, previews);
        if (schedule is null)
        {
            return problem!;
        }

        var owner = await ticks.OwnerOf(schedule);
        var idle = await WhyIdle(schedule, who, grains, previews);
        var started = await grains.RunsOf(schedule).RunNow(owner);
        if (!started.IsRefused)
        {
            notice.Say(idle);
        }

        return Accepted(name, started);
    }

    internal static async Task<Results<Ok<RunView>, ProblemHttpResult>> Get(
        [Description(Named)] string name, [Description(RunId)] string id, Requester who, IGrainFactory grains, Previews previews)
    {
        var (run, problem) = await Find(name, id, who, grains, previews);
        if (run is null)
        {
            return problem!;
        }

        var report = run.Status switch
        {
            RunStatus.Starting or RunStatus.Planning => null,
            RunStatus.AwaitingApproval or RunStatus.Ready or RunStatus.Rejected => PlanReport.Build(run),
            _ when run.Schedule.Action is ScheduleAction.Check => null,
            _ => (await grains.ReadResults(who.ClusterScope)).Build([run]),
        };
        var view = new RunView(RunSummary.Of(run), RunTargetView.AllOf(run)) { Report = report, CheckResults = run.CheckResults };
        return TypedResults.Ok(view);
    }

    internal static async Task<Results<Ok<RunPlanView>, ValidationProblem, ProblemHttpResult>> GetPlan(
        [Description(Named)] string name, [Description(RunId)] string id,
        [Description("The page of 25 machines, from 1; the first without it.")] string? page, Requester who, IGrainFactory grains,
        Previews previews)
    {
        var errors = new Dictionary<string, string[]>();
        var pagesBefore = (errors.Number("page", page, 1, 1_000_000) ?? 1) - 1;
        if (errors.Count > 0)
        {
            return Problems.Invalid(errors);
        }

        var (run, problem) = await Find(name, id, who, grains, previews);
        if (run is null)
        {
            return problem!;
        }

        var planned = run.Open.Where(target => target.Plan is not null).ToArray();
        var machines = await Task.WhenAll(planned.Skip(pagesBefore * PlannedPerPage).Take(PlannedPerPage).Select(PlanOf));
        return TypedResults.Ok(new RunPlanView(planned.Length, machines));

        async Task<PlannedMachine> PlanOf(RunTarget target)
        {
            var unknown = new PlannedMachine(target.Id, target.Name, target.Plan!.Value, Packages: null, Removed: [])
            {
                Source = target.Source,
            };
            var maySee = who.Sees(run.Schedule) || who.ClusterScope.Sees(target.Via.Cluster);
            if (!maySee || await grains.GetGrain<IOperationGrain>(unknown.Plan.Value).Get() is not { Findings: { } findings } check)
            {
                return unknown;
            }

            var packages = findings.Packages.Select(package => new PlannedPackage(package.Name, package.From, package.To, package.Security)
            {
                Origin = check.Source is SourceName.Packages ? null : RingVersions.OriginOf(package, findings),
            });
            var unversioned = RunPlans.WithoutVersion(check)
                .Select(item => new PlannedPackage(item.Name, item.Installed, PlannedPackage.Unknown, false) { Origin = item.Origin });
            return unknown with
            {
                Packages = [.. packages.Concat(unversioned).Select(item => item with { ReleaseNotes = FindNotes(item) })],
                Removed = findings.Removed,
                Obstacles = check.AllObstacles.Count > 0 ? [.. check.AllObstacles] : null,
            };

            string? FindNotes(PlannedPackage item) =>
                ReleaseNotes.FindAddress(check.Repositories?.GetValueOrDefault(item.Name), item.Origin);
        }
    }

    internal static async Task<Results<Accepted<RunSummary>, ProblemHttpResult>> Approve(
        [Description(Named)] string name, [Description(RunId)] string id, Requester who, IGrainFactory grains, AccessOptions access,
        Previews previews, AnswerNotice notice)
    {
        var (run, problem) = await Find(name, id, who, grains, previews);
        if (access.SeparationOfDuties && run?.Schedule.OwnerId == who.Id)
        {
            return TypedResults.Problem(
                Problems.Forbidden("You saved this schedule, so on this server another user must approve its plans."));
        }

        if (run is null)
        {
            return problem!;
        }

        if (run.Status is RunStatus.Ready)
        {
            notice.Say(run.AnsweredBy is null ? "This run needs no approval." : "The plan was approved already.");
        }

        return Accepted(name, await grains.RunsOf(run.Schedule).Answer(run.Id, isApproved: true, who.Name));
    }

    internal static async Task<Results<Accepted<RunSummary>, ProblemHttpResult>> Reject(
        [Description(Named)] string name, [Description(RunId)] string id, Requester who, IGrainFactory grains, Previews previews,
        AnswerNotice notice)
    {
        var (run, problem) = await Find(name, id, who, grains, previews);
        if (run is null)
        {
            return problem!;
        }

        if (run.Status is RunStatus.Rejected)
        {
            notice.Say("The plan was rejected already.");
        }

        return Accepted(name, await grains.RunsOf(run.Schedule).Answer(run.Id, isApproved: false, who.Name));
    }

    internal static async Task<Ok<LastReportView>> GetLastReport(Requester who, IGrainFactory grains, Previews previews, TimeProvider clock)
    {
        const int NightsSearched = 7;
        var now = clock.GetUtcNow();
        var book = await grains.Book().Get();
        var visible = await previews.NamesFor(who.Rights, book);
        var schedules = book.Schedules.Where(schedule => visible.Contains(schedule.Name));
        var recent = await grains.ReadRecentRuns(schedules, DateTimeOffset.MinValue);
        var nights = Night.Group(recent.Where(entry => entry.Run.EndedAt is not null), now);
        var candidates = nights.Where(night => night.HasEvents).TakeLast(NightsSearched).Reverse().Concat(nights.TakeLast(1));
        var results = nights is [] ? null : await grains.ReadResults(who.ClusterScope);
        RunReport? newest = null;
        foreach (var night in candidates)
        {
            var runs =
                (await grains.ReadRuns(night)).Select(run => who.Sees(run.Schedule) ? run : ScopedSchedules.Of(run, who.ClusterScope));
            if (runs.OfType<ScheduleRun>().ToArray() is not [_, ..] seen)
            {
                continue;
            }

            // Later runs skip a machine that is down, so the night that broke it is the last one that worked on it.
            newest ??= results!.Build(seen);
            if (!results!.HasDown || results.HasLeftDown(seen))
            {
                return TypedResults.Ok(new LastReportView(results.Build(seen)));
            }
        }

        return TypedResults.Ok(new LastReportView(newest));
    }

    /// <summary>The newest runs of a schedule, with the numbers of the machines in sight. Runs for none of those are left out.</summary>
    internal static async Task<RunSummary[]> SeenRuns(this IGrainFactory grains, Schedule schedule, ClusterScope clusterScope, int count)
    {
        var summaries = await grains.RunsOf(schedule).Runs(count);
        if (clusterScope.Clusters is null)
        {
            return summaries;
        }

        var runs = await Task.WhenAll(summaries.Select(summary => grains.RunsOf(schedule).Find(summary.Id)));
        return [.. runs.OfType<ScheduleRun>().Select(run => ScopedSchedules.Of(run, clusterScope))
            .OfType<ScheduleRun>().Select(RunSummary.Of)];
    }

    private static async Task<string?> WhyIdle(Schedule schedule, Requester who, IGrainFactory grains, Previews previews)
    {
        if (await ScheduleEndpoints.PreviewOf(schedule.Name, who, grains, previews) is not { } preview)
        {
            return null;
        }

        var now = preview.Context.Now;
        return ScheduleChecks.Idle(preview.Of(new(now, now + schedule.Length)), "As the machines are now, this run");
    }

    // The schedule may have had other clusters when it ran.
    private static async Task<(ScheduleRun? Run, ProblemHttpResult? Problem)> Find(
        string name, string id, Requester who, IGrainFactory grains, Previews previews)
    {
        var (schedule, problem) = await ScheduleEndpoints.Find(name, who, grains, previews);
        if (schedule is null)
        {
            return (null, problem);
        }

        if (!JobId.TryParse(id, null, out var wanted) || await grains.RunsOf(schedule).Find(wanted) is not { } run)
        {
            return (null, TypedResults.Problem(Problems.NotFound("run", id)));
        }

        if (who.Needed is Permissions.View && !who.Sees(run.Schedule))
        {
            if (ScopedSchedules.Of(run, who.ClusterScope) is not { } part)
            {
                return (null, TypedResults.Problem(Problems.NotFound("run", id)));
            }

            return (part, null);
        }

        if (who.Refused(run.Schedule.Clusters) is { } refused)
        {
            return (null, refused);
        }

        return (run, null);
    }

    private static Results<Accepted<RunSummary>, ProblemHttpResult> Accepted(string name, Outcome<RunSummary> run)
    {
        if (run.IsRefused)
        {
            return TypedResults.Problem(run.Refusal.ToProblem());
        }

        return TypedResults.Accepted($"{ScheduleEndpoints.Path}/{Uri.EscapeDataString(name)}/runs/{run.Value.Id}", run.Value);
    }
}
