using System.Globalization;
using System.Text.Json;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Protections;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Schedules;

namespace NannyOrleans.Api.Schedules;

/// <summary>The one question about VMs, images and helper scripts. A yes changes guest settings, so it is for administrators.</summary>
internal static class CoverageEndpoints
{
    private static readonly string[] KeptAtNight = ["restart_services", "exclusions", "protection", "timeout_seconds", "wait_seconds"];

    public static void MapCoverage(this IEndpointRouteBuilder routes)
    {
        var coverage = routes.MapGroup("/api/coverage").WithTags("Schedules");
        coverage.MapGet("/", Get).NeedsEverywhere(Powers.Administer).WithName("GetCoverage")
            .WithSummary("Say which VMs, images and helper scripts were found and are not updated, and what updating them allows.");
        coverage.MapPost("/", Answer).NeedsEverywhere(Powers.Administer).WithName("AnswerCoverage")
            .WithSummary("Update what was found from now on, or leave it out. A yes sets the guest settings and the schedules' sources.");
    }

    internal static async Task<Ok<CoverageView>> Get(IGrainFactory grains, Previews previews)
    {
        var book = await grains.Book().Get();
        return TypedResults.Ok(await View(await previews.Fleet(book), book, grains));
    }

    internal static async Task<Results<Ok<CoverageView>, ValidationProblem, ProblemHttpResult>> Answer(
        JsonBody<CoverageRequest> body, Requester who, HttpContext http, IGrainFactory grains, UpdateSources sources, ScheduleTicks ticks,
        TimeProvider clock, AuditNote note, AnswerNotice notice)
    {
        if (body.Value.Update is not { } update)
        {
            return Problems.Invalid(new Dictionary<string, string[]> { ["update"] = ["It must be true or false."] });
        }

        var book = await grains.Book().Get();
        var groups = await grains.GetGrain<IGroupsGrain>(0).All();
        var fleet = await grains.ReadMembers(groups.Rules, clusters: []);
        var coverage = new Coverage(fleet, groups.GuestSettings, book, ServerMachine.Is) { Protections = groups.Protections };
        if (coverage.Found is not { } found || (!update && !coverage.IsOpen))
        {
            notice.NothingChanged("Nothing waits for an answer.");
            return TypedResults.Ok(await View(fleet, book, grains));
        }

        if (body.Value.Found is { } seen && seen != found)
        {
            return new Refusal("changed-meanwhile", $"The checks have now found {found}. Read the question again.").ToResult()!;
        }

        // An older silo would drop the answer when it saves a schedule.
        if ((await grains.RefusedByOlderRelease("This answer")).ToResult() is { } tooEarly)
        {
            return tooEarly;
        }

        if (update)
        {
            var errors = new Dictionary<string, string[]>();
            var settings = new Dictionary<string, GuestSettings>();
            var schedules = new List<Schedule>();
            var problem = await JudgeSettings(coverage, groups, grains, settings, errors);
            foreach (var (before, spec) in ChangeSchedules(coverage, clock.GetUtcNow()))
            {
                var schedule = await spec.Read(errors, before, book, groups.Rules, who, grains, sources, clock);
                if (errors.Count is 0)
                {
                    problem ??= (await schedule.Judge(before, book, who, grains)).Problem;
                }

                schedules.Add(schedule);
            }

            if (errors.Count > 0)
            {
                return Problems.Invalid(errors);
            }

            if ((problem ?? await Store(settings, schedules, groups, new(http, grains, clock), grains, ticks)) is { } refused)
            {
                return refused;
            }

            if (coverage.LacksReverts && await new SettingWrites(http, grains, clock).TurnRevertsOn() is { } notStored)
            {
                return notStored;
            }
        }

        // Last: after a crash, what was not stored is still asked about.
        await grains.Book().Answer(coverage.Asked, update);
        note.Detail = update ? $"updated from now on: {found}" : $"left out: {found}";
        return TypedResults.Ok(await View(fleet, await grains.Book().Get(), grains));
    }

    /// <summary>A schedule's settings with these sources in the place of its own.</summary>
    internal static ScheduleSpec WithSources(ScheduleSpec spec, string[] names)
    {
        var options = (spec.Options ?? []).ExceptBy(["source", "sources"], option => option.Key, StringComparer.OrdinalIgnoreCase)
            .ToDictionary();
        options["sources"] = JsonSerializer.SerializeToElement(names);
        return spec with { Options = options };
    }

    /// <summary>A schedule's settings with the reboot of the server's own guest allowed.</summary>
    internal static ScheduleSpec WithServerReboot(ScheduleSpec spec) =>
        spec with { Options = new(spec.Options ?? []) { [OldCodeRestarts.ServerOption] = JsonSerializer.SerializeToElement(true) } };

    /// <summary>A schedule's settings with the removal of old kernels turned on.</summary>
    internal static ScheduleSpec WithKernelRemoval(ScheduleSpec spec) =>
        spec with { Options = new(spec.Options ?? []) { [Coverage.OldKernels] = JsonSerializer.SerializeToElement(true) } };

    /// <summary>Creates the schedule that installs security updates every night on the guests of a weekly one.</summary>
    internal static ScheduleSpec CreateNightly(ScheduleSpec weekly, TimeOnly weeklyTime)
    {
        var on = JsonSerializer.SerializeToElement(true);
        var options = (weekly.Options ?? []).Where(option => KeptAtNight.Contains(option.Key, StringComparer.OrdinalIgnoreCase));
        return weekly with
        {
            Name = Coverage.NightlyName,
            When = $"every day at {weeklyTime.Add(-NightlyRuns.Lead).ToString("HH:mm", CultureInfo.InvariantCulture)}",
            WindowMinutes = (int)NightlyRuns.Lead.TotalMinutes,
            DownloadHours = 0,
            Options = new(options) { ["security_only"] = on, [NightlyRuns.Option] = on },
        };
    }

    private static IEnumerable<(Schedule? Before, ScheduleSpec After)> ChangeSchedules(Coverage coverage, DateTimeOffset now)
    {
        if (coverage.LackingNightly is { } weekly)
        {
            yield return (null, CreateNightly(ScheduleSpec.Of(weekly), weekly.FindTimeOfDay(now)));
        }

        foreach (var (schedule, names) in coverage.SchedulesOfYes())
        {
            yield return (schedule, WithSources(ScheduleSpec.Of(schedule), names));
        }

        foreach (var schedule in coverage.SkippingServer)
        {
            yield return (schedule, WithServerReboot(ScheduleSpec.Of(schedule)));
        }

        foreach (var schedule in coverage.KeepingKernels)
        {
            yield return (schedule, WithKernelRemoval(ScheduleSpec.Of(schedule)));
        }
    }

    // Each is judged on top of those before it, so that the limit of scopes refuses before anything is stored.
    private static async Task<ProblemHttpResult?> JudgeSettings(
        Coverage coverage, GroupsState stored, IGrainFactory grains, Dictionary<string, GuestSettings> read,
        Dictionary<string, string[]> errors)
    {
        var planned = stored;
        foreach (var (scope, decided) in coverage.SettingsOfYes())
        {
            read[scope] = GuestSettingsChecks.Read(decided, scope, errors);
            var (next, problem) = await planned.JudgeGuestSettings(scope, target: null, read[scope], grains, errors);
            if (next is null)
            {
                return problem;
            }

            planned = next;
        }

        return null;
    }

    // Schedules first: a guest is asked about until its own settings are stored, so a repeated yes finds all that is left.
    private static async Task<ProblemHttpResult?> Store(
        Dictionary<string, GuestSettings> settings, List<Schedule> schedules, GroupsState before, SettingWrites writes,
        IGrainFactory grains, ScheduleTicks ticks)
    {
        foreach (var schedule in schedules)
        {
            var detail = schedule.Action switch
            {
                _ when schedule.IsNightly => $"options.{NightlyRuns.Option}: true",
                ScheduleAction.Reboot => $"options.{OldCodeRestarts.ServerOption}: true",
                ScheduleAction.Campaign => $"options.{Coverage.OldKernels}: true",
                _ => $"options.sources: {string.Join(", ", schedule.Patch.SourceNames())}",
            };
            var action = schedule.IsNightly ? "create-schedule" : "replace-schedule";
            if (await writes.Store(action, schedule.Name, detail, () => grains.Book().Put(schedule)) is { } refused)
            {
                return refused;
            }

            await ticks.Tick(schedule);
        }

        var groups = grains.GetGrain<IGroupsGrain>(0);
        foreach (var (scope, next) in settings)
        {
            var detail = string.Join("; ", GuestSettingsChanges.Of(before.GuestSettings?.GetValueOrDefault(scope) ?? new(), next));
            if (await writes.Store("put-guest-settings", scope, detail, () => groups.SetGuestSettings(scope, next)) is { } refused)
            {
                return refused;
            }
        }

        return null;
    }

    private static async Task<CoverageView> View(IReadOnlyList<FleetMember> fleet, ScheduleBook book, IGrainFactory grains)
    {
        var groups = await grains.GetGrain<IGroupsGrain>(0).All();
        var coverage = new Coverage(fleet, groups.GuestSettings, book, ServerMachine.Is) { Protections = groups.Protections };
        string[] schedules = [.. coverage.SchedulesOfYes().Select(change => change.Schedule.Name)];
        var watching = fleet.Where(member => member.Target is { Guest: null, Node.WatchesOnly: true });
        return new(coverage.Found, coverage.IsOpen, [.. coverage.Allows()], schedules, coverage.AgentsWithoutCommands())
        {
            HasAgreed = book.Answers?.Any(answer =>
                answer.Value
                && answer.Key is not (OldCodeRestarts.ServerOption or Coverage.Revert or Coverage.OldKernels or NightlyRuns.Option)) is true,
            Watching = [.. watching.Select(member => member.Name).Order(StringComparer.Ordinal)],
            WaysBack = WaysBack.Of(fleet, ProtectionScopes.TurnedOn(groups.Protections), askedFor: _ => null),
        };
    }
}
