using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Schedules;

/// <summary>The recommended setup, and the released preset. Both can be repeated, and neither changes an existing schedule.</summary>
internal static class PresetEndpoints
{
    public static void MapPresets(this IEndpointRouteBuilder routes)
    {
        var presets = routes.MapGroup("/api/presets").WithTags("Schedules");
        presets.MapPost("/recommended", AddRecommended).Needs(Permissions.Operate).WithName("AddRecommendedSetup")
            .WithSummary("Apply the recommended setup: protection, and schedules for guests and nodes. Your own settings are kept.");
        presets.MapPost("/homelab", AddPreset).Needs(Permissions.Operate).WithName("AddHomelabPreset")
            .WithSummary("Create a homelab's schedules: guests on Sunday, nodes on the first Saturday with approval.");
    }

    internal static async Task<Results<Ok<SetupView>, ValidationProblem, ProblemHttpResult>> AddRecommended(
        JsonBody<SetupRequest> body, Requester who, HttpContext http, IGrainFactory grains, UpdateSources sources, TimeProvider clock,
        AuditNote note)
    {
        var book = await grains.Book().Get();
        var request = body.Value;
        var errors = new Dictionary<string, string[]>();
        var setup = ReadSetup(request, Setup.Recommended.ExcludeDeclined(book), errors, clock);
        if (errors.Count > 0)
        {
            return Problems.Invalid(errors);
        }

        // An installation that already updates its guests decides about isolation and reboots in their offers.
        var isNew = book.Schedules.Count is 0;
        setup = setup with
        {
            Isolate = setup.Isolate && isNew,
            RebootGuests = request.RebootGuests ?? (setup.RebootGuests && isNew),
            Weekly = Setup.FindWeekly(book, who),
        };

        // A schedule that is added later must fit the weekly one, which stays as it is.
        if (book.Find(Setup.Guests) is { } guests && who.Sees(guests)
            && WeeklyTimes.FindStart(guests.When, Zones.FindStored(guests.TimeZone), clock.GetUtcNow()) is { } start)
        {
            setup = setup.StartAt(start, guests.TimeZone);
        }

        var groups = await grains.GetGrain<IGroupsGrain>(0).All();
        var plan = new SetupPlan(setup, book, groups, who, grains, sources, clock);
        var changes = new List<string>();
        var kept = new List<string?>();
        foreach (var (spec, text) in request.Schedules is false ? [] : setup.ListSchedules(Coverage.AgreedSources(book)))
        {
            if (ExplainConflict(spec, book, who) is { } conflict)
            {
                kept.Add(conflict);
                continue;
            }

            await plan.Add(spec);
            changes.Add(text);
        }

        if (plan.Errors.Count > 0)
        {
            return Problems.Invalid(plan.Errors);
        }

        var problem = plan.Problem;
        if (request.DryRun is not true)
        {
            problem ??= await plan.Save(http);
        }

        if (problem is not null)
        {
            return problem;
        }

        if (request.DryRun is not true)
        {
            (string Offer, bool? IsOn)[] boxes =
            [
                (OfferNames.Nightly, request.NightlySecurity), (OfferNames.NodeSecurity, request.NodeSecurity),
                (OfferNames.GuestReboots, request.RebootGuests),
            ];
            await plan.Decline([.. boxes.Where(box => box.IsOn is false).Select(box => box.Offer)]);
        }

        if (changes.Count > 0)
        {
            changes.Add($"These times are in the time zone {setup.TimeZone}.");
        }

        if (plan.TurnsProtectionOn)
        {
            var reverts = setup.Revert ? " A bad update is reverted where that is safe." : null;
            var blocks = setup.BlockBadVersions ? " An apt pin keeps unattended-upgrades from reinstalling a bad version." : null;
            changes.Add($"Each guest gets a snapshot before its update, or else a backup.{reverts}{blocks}");
            if (setup.Isolate)
            {
                changes.Add(Setup.IsolationNote);
            }
        }

        kept.AddRange(request.Schedules is false ? [] : ExplainStaying(request, book, who));
        kept.Add(plan.WarnIfUnprotected());
        kept.Add(who.ClusterScope.Clusters is null ? DescribeOpenOffers(groups, book) : null);
        note.Detail = request.DryRun is true ? "only previewed" : string.Join(' ', changes);
        return TypedResults.Ok(new SetupView(changes, [.. kept.OfType<string>()]));
    }

    internal static async Task<Results<Ok<ScheduleView[]>, ValidationProblem, ProblemHttpResult>> AddPreset(
        JsonBody<PresetRequest> body, Requester who, HttpContext http, IGrainFactory grains, Previews previews, UpdateSources sources,
        TimeProvider clock, AnswerNotice notice)
    {
        if (body.Value is { RebootServer: true, RestartGuests: not true })
        {
            return Problems.Invalid(new Dictionary<string, string[]> { ["reboot_server"] = ["It needs restart_guests."] });
        }

        var book = await grains.Book().Get();
        var setup = new Setup
        {
            Weekly = Setup.FindWeekly(book, who),
            TimeZone = body.Value.TimeZone,
            Protect = body.Value.Protect is true,
            Revert = true,
            NightlySecurity = body.Value.NightlySecurity is true,
            RemoveOldKernels = body.Value.RemoveOldKernels is true,
            RebootGuests = body.Value.RestartGuests is true,
            RebootServer = body.Value.RebootServer is true,
        };
        var plan = new SetupPlan(setup, book, await grains.GetGrain<IGroupsGrain>(0).All(), who, grains, sources, clock);
        foreach (var (spec, _) in setup.ListSchedules(Coverage.AgreedSources(book)))
        {
            if (book.Find(spec.Name!) is not null)
            {
                notice.Say($"There is a schedule '{spec.Name}' already. It was not changed.");
                continue;
            }

            await plan.Add(spec);
        }

        if (plan.Errors.Count > 0)
        {
            return Problems.Invalid(plan.Errors);
        }

        if ((plan.Problem ?? await plan.Save(http)) is { } problem)
        {
            return problem;
        }

        notice.Say(plan.WarnIfUnprotected());
        return await ScheduleEndpoints.List(who, grains, previews);
    }

    private static IEnumerable<string> ExplainStaying(SetupRequest request, ScheduleBook book, Requester who)
    {
        var asked = new AutomationSpec
        {
            NightlySecurity = request.NightlySecurity,
            NodeSecurity = request.NodeSecurity,
            RebootGuests = request.RebootGuests,
        };
        return AutomationPart.All.Where(part => part.Read(asked) is false).Select(part => book.Find(part.Name))
            .Where(schedule => who.Sees(schedule) && schedule!.Enabled)
            .Select(schedule => $"The schedule {schedule!.Name} still runs. To stop it: nannyctl schedule set {schedule.Name} --disable");
    }

    // The setup changes no existing schedule or protection, so what those lack is still an offer afterwards.
    private static string? DescribeOpenOffers(GroupsState groups, ScheduleBook book)
    {
        var coverage = new Coverage([], groups.GuestSettings, book) { Protections = groups.Protections };
        var titles = coverage.Offers.Where(offer => !offer.IsDeclined).Select(offer => offer.Title).ToArray();
        return titles is [] ? null : $"These parts of the setup wait for your answer in nannyctl coverage: {string.Join("; ", titles)}.";
    }

    private static Setup ReadSetup(SetupRequest request, Setup usual, Dictionary<string, string[]> errors, TimeProvider clock)
    {
        errors.Check(
            "reboot_guests", request.RebootGuests is not true || request.Schedules is not false, "It needs the schedules. Leave it out.");
        var zone = errors.ReadZone(request.TimeZone, clock, null);
        var setup = usual with
        {
            TimeZone = zone.Id,
            NightlySecurity = request.NightlySecurity ?? usual.NightlySecurity,
            NodeSecurity = request.NodeSecurity ?? usual.NodeSecurity,
        };
        if (request.When?.Trim() is not { } when)
        {
            return setup;
        }

        var now = clock.GetUtcNow();
        zone = errors.ReadRecurrence("when", when, stored: null, zone, isZoneGiven: !string.IsNullOrWhiteSpace(request.TimeZone), now);
        if (errors.Count > 0)
        {
            return setup;
        }

        if (WeeklyTimes.FindStart(when, zone, now) is not { } start)
        {
            errors["when"] = ["It must be once a week, such as Sunday 03:00. You can change each schedule afterwards."];
            return setup;
        }

        return setup.StartAt(start, zone.Id);
    }

    private static string? ExplainConflict(ScheduleSpec spec, ScheduleBook book, Requester who)
    {
        if (book.Find(spec.Name!) is { } existing)
        {
            var state = !existing.Enabled && who.Sees(existing) ? " but is disabled" : null;
            return $"The schedule {spec.Name} already exists{state}, and keeps its time and options. Edit it to change them.";
        }

        if (Setup.FindRival(spec, book, who) is not { } own)
        {
            return null;
        }

        var advice = own.Enabled ? null : " That schedule is disabled, so enable or delete it.";
        return $"The schedule {spec.Name} is not created, because it could overlap with your schedule '{own.Name}'.{advice}";
    }
}
