using System.ComponentModel;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Schedules;
using NannyOrleans.Contracts.Freezes;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Schedules;

namespace NannyOrleans.Api.Freezes;

/// <summary>The pause of all schedules. One with an end is stored as a freeze, which previews, alerts and the calendar know.</summary>
internal static class PauseEndpoints
{
    public const string FreezeName = "Automation paused";

    private const string Until = "The last paused day, or a duration such as 7d. Without it, the pause lasts until you resume.";

    public static void MapPause(this IEndpointRouteBuilder routes)
    {
        var pause = routes.MapGroup("/api/pause").WithTags("Schedules");
        pause.MapGet("/", Get).Needs(Permissions.View).WithName("GetPause")
            .WithSummary("Say whether all schedules are paused, and by whom.");
        pause.MapPut("/", Pause).NeedsEverywhere(Permissions.Operate).WithName("PauseSchedules")
            .WithSummary("Pause all schedules: work that has not begun is withdrawn, and windows are skipped.");
        pause.MapDelete("/", Resume).NeedsEverywhere(Permissions.Operate).WithName("ResumeSchedules")
            .WithSummary("Resume all schedules from their next windows on.");
    }

    internal static async Task<Ok<PauseView>> Get(Requester who, IGrainFactory grains, PersonAccess people, TimeProvider clock)
    {
        var book = await grains.Book().Get();
        var now = clock.GetUtcNow();
        var pause = new PauseView(book.PausedBy);
        if (FindFreeze(book) is { } freeze && freeze.Coming(now).FirstOrDefault() is { } period)
        {
            pause = pause with { Until = period.End, Dates = freeze.InWords(period, now) };
        }

        var restore = pause.PausedBy is null ? null : await grains.LastRestore().Get();
        if (restore?.Notice() is { } notice)
        {
            var waiting = restore.HoldsWork() ? await HeldWork.Describe(who, grains, people, clock) : null;
            pause = pause with { Notice = $"{notice}. {waiting}".TrimEnd() };
        }

        return TypedResults.Ok(pause);
    }

    internal static async Task<Results<NoContent, ValidationProblem, ProblemHttpResult>> Pause(
        [Description(Until)] string? until,
        [FromQuery(Name = "time_zone"), Description("The time zone of until. The default is that of your schedules.")] string? zone,
        Requester who, IGrainFactory grains, ScheduleTicks ticks, TimeProvider clock, AnswerNotice notice, AuditNote note)
    {
        var book = await grains.Book().Get();
        if (until is null)
        {
            notice.Say(book.PausedBy is null ? null : "All schedules were paused already.");
            await grains.Book().Pause(who.Name);
        }
        else if (book.PausedBy is RestoreState.Pauser)
        {
            return new Refusal("paused", "The schedules are paused since the server was restored. Resume them first.").ToResult()!;
        }
        else if (FindFreeze(book) is null && book.Freezes.Any(freeze => freeze.Name is FreezeName))
        {
            return new Refusal("name-taken", $"The freeze '{FreezeName}' has been limited to some machines. Delete it first.").ToResult()!;
        }
        else
        {
            // It is read against no earlier freeze, so that the same duration sent again starts from now.
            var errors = new Dictionary<string, string[]>();
            var spec = new FreezeSpec { Until = until, TimeZone = zone ?? new Automation(book, who).Zone };
            var freeze = await spec.Read(errors, FreezeName, new(), await grains.ReadGroups(), who, grains, new HashSet<string>(), clock);
            if (errors.Count > 0)
            {
                // The errors of a freeze are about fields that a pause doesn't have.
                if (!errors.ContainsKey("time_zone"))
                {
                    errors = new() { ["until"] = ["Enter a complete date that is today or later."] };
                }

                return Problems.Invalid(errors);
            }

            if ((await grains.Book().PutFreeze(freeze)).ToResult() is { } refused)
            {
                return refused;
            }

            note.Detail = $"until {until} ({freeze.TimeZone})";

            // Second, so that nothing runs in between.
            await grains.Book().Pause(null);
        }

        await ticks.Now();
        return TypedResults.NoContent();
    }

    internal static async Task<NoContent> Resume(IGrainFactory grains, TimeProvider clock, AnswerNotice notice)
    {
        var book = await grains.Book().Get();
        if (FindFreeze(book)?.Coming(clock.GetUtcNow()).Any() is true)
        {
            await grains.Book().RemoveFreeze(FreezeName);
        }
        else if (book.PausedBy is null)
        {
            notice.NothingChanged("The schedules are not paused.");
        }

        await grains.Book().Pause(null);
        return TypedResults.NoContent();
    }

    // Once somebody has narrowed it, it is an ordinary freeze.
    private static Freeze? FindFreeze(ScheduleBook book) => book.Freezes.FirstOrDefault(
        freeze => freeze.Name is FreezeName && freeze.Schedules.Count + freeze.Groups.Count + freeze.Clusters.Count is 0);
}
