using System.ComponentModel;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Settings;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Schedules;

namespace NannyOrleans.Api.Schedules;

/// <summary>
/// Schedules. To change one, a person needs the permission on all its clusters, or everywhere if it names none. Whoever sees only some of
/// its machines is shown that part.
/// </summary>
internal static class ScheduleEndpoints
{
    public const string Path = "/api/schedules";

    public static void AddSchedules(this IServiceCollection services)
    {
        services.AddSingleton<ScheduleTicks>();
        services.AddHostedService(provider => provider.GetRequiredService<ScheduleTicks>());
        services.AddSingleton<Previews>();
    }

    public static void MapSchedules(this IEndpointRouteBuilder routes)
    {
        var schedules = routes.MapGroup(Path).WithTags("Schedules");
        schedules.MapGet("/", List).Needs(Permissions.View).WithName("ListSchedules")
            .WithSummary("List schedules, each with its next window and its last run.");
        schedules.MapPost("/", Add).Needs(Permissions.Operate).WithName("AddSchedule")
            .WithSummary("Create a schedule. It acts with the caller's rights at the time of each run.");
        schedules.MapGet("/{name}", Get).Needs(Permissions.View).WithName("GetSchedule")
            .WithSummary("Get one schedule with its next window and its last run.");
        schedules.MapPut("/{name}", Replace).Needs(Permissions.Operate).WithName("ReplaceSchedule")
            .WithSummary("Replace a schedule's settings. The caller becomes its owner, and a waiting plan is dropped.");
        schedules.MapDelete("/{name}", Remove).Needs(Permissions.Operate).WithName("DeleteSchedule")
            .WithSummary("Delete a schedule. Work that has not begun is withdrawn.");
        schedules.MapGet("/{name}/targets", ListTargets).Needs(Permissions.View).WithName("ListScheduleTargets")
            .WithSummary("List the machines of a schedule's next window, with the reason for each that would be skipped.");
        routes.MapPreviews();
        routes.MapPresets();
        routes.MapAutomation();
        routes.MapCoverage();
    }

    internal static async Task<Ok<ScheduleView[]>> List(Requester who, IGrainFactory grains, Previews previews)
    {
        var visible = await previews.For(who.Rights, await grains.Book().Get());
        var views = await Task.WhenAll(visible.Select(preview => ScheduleViews.Of(preview, who.ClusterScope, grains)));
        return TypedResults.Ok(views);
    }

    internal static async Task<Results<Created<ScheduleView>, ValidationProblem, ProblemHttpResult>> Add(
        JsonBody<ScheduleSpec> body, [Description(Protects)] string? protect, Requester who, HttpContext http, IGrainFactory grains,
        Previews previews, UpdateSources sources, TimeProvider clock, AnswerNotice notice)
    {
        var errors = new Dictionary<string, string[]>();
        var protects = ReadProtect(protect, errors);
        var book = await grains.Book().Get();
        var schedule = await body.Value.Read(errors, before: null, book, await grains.ReadGroups(), who, grains, sources, clock);
        if (errors.Count > 0)
        {
            return Problems.Invalid(errors);
        }

        var saved = await schedule.Judge(before: null, book, who, grains);
        var problem = saved.Problem;
        if (protects)
        {
            // This request says nothing about downtime, so isolation is left to its offer.
            var setup = Setup.Recommended.ExcludeDeclined(book) with { Isolate = false };
            problem ??= await new SettingWrites(http, grains, clock).TurnProtectionOn(who, setup);
        }

        problem ??= (await grains.Book().Put(schedule)).ToResult();
        if (problem is not null)
        {
            return problem;
        }

        var view = await View(schedule.Name, who, grains, previews);
        notice.Say(Doubts(schedule, view, saved.Warnings));
        var usualZone = body.Value.TimeZone is null ? new Automation(book, who).Zone : null;
        if (usualZone is not null && usualZone != schedule.TimeZone && schedule.TimeZone == clock.LocalTimeZone.Id)
        {
            notice.Say($"Its times are in the server's time zone, {schedule.TimeZone}, but your other schedules use {usualZone}. "
                + $"To match them, set its time zone to {usualZone}.");
        }

        return TypedResults.Created($"{Path}/{Uri.EscapeDataString(schedule.Name)}", view);
    }

    internal static async Task<Results<Ok<ScheduleView>, ProblemHttpResult>> Get(
        [Description(Named)] string name, Requester who, IGrainFactory grains, Previews previews)
    {
        if (await View(name, who, grains, previews) is not { } view)
        {
            return None(name);
        }

        return TypedResults.Ok(view);
    }

    internal static async Task<Results<Ok<ScheduleView>, ValidationProblem, ProblemHttpResult>> Replace(
        [Description(Named)] string name, JsonBody<ScheduleSpec> body, Requester who, IGrainFactory grains, Previews previews,
        ScheduleTicks ticks, UpdateSources sources,
        TimeProvider clock, AnswerNotice notice)
    {
        var (before, problem) = await Find(name, who, grains, previews);
        if (before is null)
        {
            return problem!;
        }

        var errors = new Dictionary<string, string[]>();
        var book = await grains.Book().Get();
        var rules = await grains.ReadGroups();
        var stored = ScheduleSpec.Of(before);
        var isEchoed = IsEchoed(body.Value.Filter, before);
        body.KeepUnnamed(stored, notice, wasRead: isEchoed);
        var spec = isEchoed ? body.Value with { Filter = stored.Filter } : body.Value;
        var schedule = await spec.Read(errors, before, book, rules, who, grains, sources, clock);
        if (errors.Count > 0)
        {
            return Problems.Invalid(errors);
        }

        schedule = schedule with { EchoedFilter = isEchoed ? body.Value.Filter : null };
        var saved = await schedule.Judge(before, book, who, grains);
        if ((saved.Problem ?? (await grains.Book().Put(schedule)).ToResult()) is { } refused)
        {
            return refused;
        }

        await ticks.Tick(schedule);
        var view = await View(name, who, grains, previews);
        var count = ReachCount.In(grains, before.Clusters, schedule.Clusters);
        notice.Say(await count.InWords($"Schedule {name}", MachineSelection.Of(before, rules), MachineSelection.Of(schedule, rules)));
        notice.Say(Doubts(schedule, view, saved.Warnings));
        return TypedResults.Ok(view);
    }

    internal static async Task<Results<NoContent, ProblemHttpResult>> Remove(
        [Description(Named)] string name, Requester who, IGrainFactory grains, Previews previews)
    {
        var (schedule, problem) = await Find(name, who, grains, previews);
        if (schedule is null)
        {
            return problem!;
        }

        var book = await grains.Book().Get();
        if (book.Schedules.Any(other => other.Follows?.Schedule == name && !who.Sees(other)))
        {
            return TypedResults.Problem(
                new Refusal("in-use", $"A schedule of other clusters follows {name}. Ask an administrator to change it.").ToProblem());
        }

        var refusal = await grains.RunsOf(schedule).Delete();
        if (refusal.ToResult() is { } refused)
        {
            return refused;
        }

        return TypedResults.NoContent();
    }

    internal static async Task<Results<Ok<IEnumerable<RunTargetView>>, ValidationProblem, ProblemHttpResult>> ListTargets(
        [Description(Named)] string name, [Description("true: of the first window that is not frozen as a whole.")] string? unfrozen,
        Requester who, IGrainFactory grains, Previews previews)
    {
        if (unfrozen is not (null or "true" or "false"))
        {
            return Problems.Invalid(new Dictionary<string, string[]> { ["unfrozen"] = ["It must be true or false."] });
        }

        if (await PreviewOf(name, who, grains, previews) is not { } preview)
        {
            return None(name);
        }

        var schedule = preview.Context.Schedule;
        if (preview.WindowsAfter(preview.Context.Now).FirstOrDefault() is not { } window)
        {
            return TypedResults.Ok(Enumerable.Empty<RunTargetView>());
        }

        if (unfrozen is "true" && preview.FirstUnfrozen(preview.Context.Now).Run is { } run)
        {
            window = new(run.Start, run.End);
        }

        return TypedResults.Ok(preview.TargetsOf(window).Select(target => RunTargetView.Of(target, schedule)));
    }

    internal static bool ReadProtect(string? protect, Dictionary<string, string[]> errors)
    {
        errors.Check("protect", protect is null or "true" or "false", "It must be true or false.");
        return protect is "true";
    }

    /// <summary>The schedule of a name, or the 404 or 403 that says why there is none. To look at it, a part is enough.</summary>
    internal static async Task<(Schedule? Found, ProblemHttpResult? Problem)> Find(
        string name, Requester who, IGrainFactory grains, Previews previews)
    {
        var book = await grains.Book().Get();
        var found = book.Find(name);
        if (found is null || !(await previews.NamesFor(who.Rights, book)).Contains(name))
        {
            return (null, None(name));
        }

        if (who.Needed is not Permissions.View && who.Refused(found.Clusters) is { } refused)
        {
            return (null, refused);
        }

        return (found, null);
    }

    // True for a filter that release 05759771 answered for this schedule. Its shape alone is not enough, because a user can type the
    // same shape, and ignoring a typed filter would select more machines.
    private static bool IsEchoed(string? filter, Schedule stored) =>
        filter is not null && (filter == stored.EchoedFilter || filter == ScheduleSpec.Of(stored).WholeFilter());

    internal static async Task<Preview?> PreviewOf(string name, Requester who, IGrainFactory grains, Previews previews)
    {
        var visible = await previews.For(who.Rights, await grains.Book().Get());
        return visible.FirstOrDefault(preview => preview.Context.Schedule.Name == name);
    }

    private static async Task<ScheduleView?> View(string name, Requester who, IGrainFactory grains, Previews previews)
    {
        if (await PreviewOf(name, who, grains, previews) is not { } preview)
        {
            return null;
        }

        return await ScheduleViews.Of(preview, who.ClusterScope, grains);
    }

    private static string? Doubts(Schedule schedule, ScheduleView? view, IEnumerable<string> warnings)
    {
        var doubts = warnings.ToList();
        if (view is { Notice: null, Next: { } next } && schedule.Action is not ScheduleAction.Reboot
            && ScheduleChecks.Idle(next, "As the machines are now, its next window") is { } idle)
        {
            doubts.Add(idle);
        }

        if (view?.Understood?.Notice is { } aboutTimes)
        {
            doubts.Add(aboutTimes);
        }

        return doubts is [] ? null : string.Join(' ', doubts);
    }

    private static ProblemHttpResult None(string name) => TypedResults.Problem(Problems.NotFound("schedule", name));

    internal const string Named = "The schedule's name.";
    internal const string Protects = "true: with protection turned on for all guests, unless a user has chosen their method.";
}
