using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Schedules;

namespace NannyOrleans.Api.Schedules;

/// <summary>The Automation form. It stores nothing of its own, and edits the schedules of the recommended setup.</summary>
internal static class AutomationEndpoints
{
    public const string Path = "/api/automation";

    public static void MapAutomation(this IEndpointRouteBuilder routes)
    {
        var automation = routes.MapGroup(Path).WithTags("Schedules");
        automation.MapGet("/", Get).Needs(Permissions.View).WithName("GetAutomation")
            .WithSummary("Get the schedules of the recommended setup as a few switches and times.");
        automation.MapPatch("/", Change).Needs(Permissions.Operate).WithName("ChangeAutomation")
            .WithSummary("Create, move or disable those schedules together. Other options stay, and overlapping windows are refused.");
    }

    internal static async Task<Ok<AutomationView>> Get(Requester who, IGrainFactory grains) =>
        TypedResults.Ok(new Automation(await grains.Book().Get(), who).ToView());

    internal static async Task<Results<Ok<AutomationView>, ValidationProblem, ProblemHttpResult>> Change(
        JsonBody<AutomationSpec> body, Requester who, HttpContext http, IGrainFactory grains, UpdateSources sources, Previews previews,
        ScheduleTicks ticks, TimeProvider clock, AuditNote note, AnswerNotice notice)
    {
        var request = body.Value;
        var book = await grains.Book().Get();
        var automation = new Automation(book, who);
        var errors = new Dictionary<string, string[]>();
        var zone = errors.ReadZone(request.TimeZone ?? automation.Zone, clock, automation.Zone);
        var times = automation.Times.Change(request, errors);
        automation.RefuseLocked(request, errors);
        if (errors.Count > 0)
        {
            return Problems.Invalid(errors);
        }

        var changes = automation.ListChanges(request, times, zone.Id).ToArray();
        var groups = await grains.GetGrain<IGroupsGrain>(0).All();
        var setup = ChooseProtection(book, changes);
        var plan = new SetupPlan(setup, book, groups, who, grains, sources, clock);
        foreach (var change in changes)
        {
            await plan.Add(change.After, change.Before);
        }

        if (plan.Errors.Count is 0 && plan.Problem is null)
        {
            await RefuseOverlaps(plan, changes, zone, who, previews, clock.GetUtcNow());
        }

        if (plan.Errors.Count > 0)
        {
            return Problems.Invalid(plan.Errors);
        }

        if ((plan.Problem ?? await plan.Save(http)) is { } problem)
        {
            return problem;
        }

        var cleared = AutomationPart.All.Where(part => part.Read(request) is false && book.Find(part.Name) is null);
        await plan.Decline([.. cleared.Select(part => part.Offer).OfType<string>()]);
        foreach (var change in changes)
        {
            await ticks.Tick(plan.Book.Find(change.Part.Name)!);
        }

        note.Detail = string.Join("; ", changes.Select(change => change.Describe()));
        notice.Say(setup.Protect ? plan.WarnIfUnprotected() : null);
        return await Get(who, grains);
    }

    // Only the first schedule for guests turns protection on. An existing installation decides about isolation in its offer.
    private static Setup ChooseProtection(ScheduleBook book, AutomationChange[] changes)
    {
        var isNew = book.Schedules.Count is 0;
        var isFirstForGuests = changes.Any(change => change.After is { Action: "patch-guests", Enabled: true })
            && !book.Schedules.Any(schedule => schedule is { Action: ScheduleAction.PatchGuests, Enabled: true });
        var setup = Setup.Recommended.ExcludeDeclined(book);
        return setup with { Protect = isFirstForGuests || (isNew && changes.Length > 0), Isolate = setup.Isolate && isNew };
    }

    // The form's own schedules may never overlap, because they will select the same machines once there are any.
    private static async Task RefuseOverlaps(
        SetupPlan plan, AutomationChange[] changes, TimeZoneInfo zone, Requester who, Previews previews, DateTimeOffset now)
    {
        var planned = new Automation(plan.Book, who);
        var others = plan.Book.Schedules.ToList();
        foreach (var change in changes.Where(change => change.HasNewWindows))
        {
            var own = plan.Book.Find(change.Part.Name)!;
            others.Remove(own);
            foreach (var other in others)
            {
                if (WindowOverlaps.FindFirst(own, other, now) is var (first, second)
                    && (planned.Edits(other) || await previews.ShareMachines(own, other, plan.Book)))
                {
                    var name = who.Sees(other) ? $"the schedule {other.Name}" : "a schedule of other clusters";
                    name = planned.Edits(other) ? AutomationPart.All.First(part => part.Name == other.Name).Title : name;
                    var overlap = $"The maintenance window of {change.Part.Title} ({Describe(first)}) would overlap with that of {name} "
                        + $"({Describe(second)}).";
                    var involvesFixes = own.Name is NightlyNodeRuns.Name || (other.Name is NightlyNodeRuns.Name && planned.Edits(other));
                    var hint = involvesFixes ? " The nodes' fixes move with the guests' security updates, two hours before them." : null;
                    plan.Errors.TryAdd(change.Part.TimeField, [$"{overlap} Move one of them.{hint}"]);
                }
            }
        }

        string Describe(Period window) => FormattableString.Invariant(
            $"{TimeZoneInfo.ConvertTime(window.Start, zone):dddd HH:mm} to {TimeZoneInfo.ConvertTime(window.End, zone):HH:mm}");
    }
}
