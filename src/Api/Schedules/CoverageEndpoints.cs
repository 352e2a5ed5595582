using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Protections;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Schedules;

/// <summary>The offers. Accepting one can change guest settings, so they are for administrators.</summary>
internal static class CoverageEndpoints
{
    public static void MapCoverage(this IEndpointRouteBuilder routes)
    {
        var coverage = routes.MapGroup("/api/coverage").WithTags("Schedules");
        coverage.MapGet("/", Get).NeedsEverywhere(Permissions.Administer).WithName("GetCoverage")
            .WithSummary("List the offers: VMs, images and helper scripts that aren't updated, and features that are off.");
        coverage.MapPost("/", Answer).NeedsEverywhere(Permissions.Administer).WithName("AnswerCoverage")
            .WithSummary("Accept or decline offers by name. Accepting one changes the guest settings, protection or schedules it needs.");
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
        var errors = Validate(body.Value);
        if (errors.Count > 0)
        {
            return Problems.Invalid(errors);
        }

        var book = await grains.Book().Get();
        var groups = await grains.GetGrain<IGroupsGrain>(0).All();
        var fleet = await grains.ReadMembers(groups.Rules, clusters: []);
        var coverage = await ReadCoverage(fleet, groups, book, grains);
        var answers = ReadAnswers(body.Value, coverage, book, notice);
        string[] accepted = [.. answers.Where(answer => answer.Value).Select(answer => answer.Key)];
        if (answers.Count is 0 || (body.Value.Offers is null && accepted.Length is 0 && !coverage.IsOpen))
        {
            notice.NothingChanged("There is no open offer to answer.");
            return TypedResults.Ok(await View(fleet, book, grains));
        }

        if (body.Value.Found is { } seen && seen != (coverage.Found ?? string.Empty))
        {
            return new Refusal("changed-meanwhile", "The offers have changed in the meantime. Read them again.").ToResult()!;
        }

        // An older silo would drop the answer when it saves a schedule.
        if ((await grains.RefusedByOlderRelease("This answer")).ToResult() is { } tooEarly)
        {
            return tooEarly;
        }

        // First, so that neither a retry after a crash nor a duplicate can take the declined offers for all that is left to accept.
        var declined = answers.Keys.Except(accepted).ToList();
        if (body.Value.Offers is not null || (coverage.IsOpen && coverage.Offers.Any(offer => offer.IsDeclined)))
        {
            declined.Add(OfferNames.AllAtOnce);
        }

        await grains.Book().Answer([.. declined], isYes: false);
        if (accepted.Length > 0)
        {
            var settings = new Dictionary<string, GuestSettings>();
            var schedules = new List<Schedule>();
            var problem = await JudgeSettings(coverage.SettingsOfYes(accepted), groups, grains, settings, errors);
            foreach (var (before, spec) in ChangeSchedules(coverage, accepted, book, clock.GetUtcNow()))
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

            var writes = new SettingWrites(http, grains, clock);
            if ((await writes.AcceptProtectionOffers(accepted) ?? await writes.AcceptQuietOffer(accepted)) is { } notStored)
            {
                return notStored;
            }
        }

        // Last: after a crash, what was not stored is still asked about.
        await grains.Book().Answer(accepted, isYes: true);
        note.Detail = Describe(coverage, answers);
        return TypedResults.Ok(await View(fleet, await grains.Book().Get(), grains));
    }

    private static Dictionary<string, string[]> Validate(CoverageRequest request)
    {
        var errors = new Dictionary<string, string[]>();
        if (request.Offers is not { } offers)
        {
            errors.Check("update", request.Update is not null, "It must be true or false, unless you answer by name in offers.");
            return errors;
        }

        errors.Check("update", request.Update is null, "Leave it out, because offers has an answer for each name.");
        errors.Check("offers", offers.Count > 0, """It must name an offer, such as {"revert": true}.""");
        if (offers.Keys.Except(OfferNames.All).FirstOrDefault() is { } unknown)
        {
            errors["offers"] = [$"There is no offer {Reading.Quote(unknown)}. {Spelling.Cure(unknown, OfferNames.All)}"];
        }

        return errors;
    }

    // Only the offers that apply can be accepted, because nobody has seen what the others would allow. A no is always stored.
    private static Dictionary<string, bool> ReadAnswers(CoverageRequest request, Coverage coverage, ScheduleBook book, AnswerNotice notice)
    {
        if (request.Offers is { } named)
        {
            var others = named.Keys.Except(coverage.Offers.Select(offer => offer.Name)).ToLookup(name => named[name]);
            if (others.Contains(false))
            {
                notice.Say($"Nothing is on offer for {string.Join(", ", others[false])} now. Your no applies to later offers, and turns "
                    + "no setting off.");
            }

            var skipped = others[true].ToArray();
            if (skipped.Length > 0)
            {
                notice.Say($"These offers don't apply here, or were decided earlier: {string.Join(", ", skipped)}. To change such a "
                    + "setting, edit the protection, schedule or guest settings.");
            }

            return named.ExceptBy(skipped, answer => answer.Key).ToDictionary();
        }

        if (request.Update is false)
        {
            return coverage.UnnamedOffers.ToDictionary(offer => offer.Name, _ => false);
        }

        var answers = OfferNames.ReadUnnamedYes(coverage.Offers, book);
        var declined = answers.Where(answer => !answer.Value).Select(answer => answer.Key).ToArray();
        if (declined.Length > 0)
        {
            notice.Say($"Declined offers stay off unless you accept them by name: {string.Join(", ", declined)}.");
        }

        return answers;
    }

    private static string Describe(Coverage coverage, Dictionary<string, bool> answers)
    {
        var early = answers.Keys.Except(coverage.Offers.Select(offer => offer.Name)).Select(name => new Offer(name, name, name, []));
        var byAnswer = coverage.Offers.Concat(early).Where(offer => answers.ContainsKey(offer.Name))
            .GroupBy(offer => answers[offer.Name] ? "updated from now on" : "left out", offer => offer.Found);
        return string.Join("; ", byAnswer.Select(found => $"{found.Key}: {string.Join(", ", found)}"));
    }

    private static IEnumerable<(Schedule? Before, ScheduleSpec After)> ChangeSchedules(
        Coverage coverage, string[] accepted, ScheduleBook book, DateTimeOffset now)
    {
        if (accepted.Contains(OfferNames.Nightly) && coverage.LackingNightly is { } weekly)
        {
            yield return (null, ScheduleSpec.Of(weekly).CreateNightly(weekly.FindTimeOfDay(now)));
        }

        foreach (var (schedule, names) in coverage.SchedulesOfYes(accepted))
        {
            yield return (schedule, ScheduleSpec.Of(schedule).WithSources(names));
        }

        foreach (var schedule in accepted.Contains(OfferNames.ServerReboot) ? coverage.SkippingServer : [])
        {
            yield return (schedule, ScheduleSpec.Of(schedule).TurnOn(ScheduleSwitch.RebootServer));
        }

        var removeOld = accepted.Contains(OfferNames.OldKernels) ? coverage.KeepingKernels : [];
        var removeBad = accepted.Contains(OfferNames.BadKernels) ? coverage.KeepingBadKernels : [];
        foreach (var schedule in removeOld.Union(removeBad))
        {
            var spec = ScheduleSpec.Of(schedule);
            spec = removeOld.Contains(schedule) ? spec.TurnOn(ScheduleSwitch.RemoveOldKernels) : spec;
            yield return (schedule, removeBad.Contains(schedule) ? spec.TurnOn(ScheduleSwitch.RemoveBadKernels) : spec);
        }

        if (accepted.Contains(OfferNames.NodeSecurity) && coverage.LackingNodeSecurity is { } monthly)
        {
            yield return (null, ScheduleSpec.Of(monthly).CreateNightlyForNodes(monthly.FindTimeOfDay(now)));
        }

        if (accepted.Contains(OfferNames.GuestReboots) && coverage.LackingReboots is var (updates, start))
        {
            var setup = Setup.Recommended.ExcludeDeclined(book) with { Weekly = ScheduleSpec.Of(updates) };
            yield return (null, setup.StartAt(start, updates.TimeZone).CreateReboots());
        }
    }

    // Each is judged on top of those before it, so that the limit of scopes refuses before anything is stored.
    private static async Task<ProblemHttpResult?> JudgeSettings(
        Dictionary<string, GuestSettings> wanted, GroupsState stored, IGrainFactory grains, Dictionary<string, GuestSettings> read,
        Dictionary<string, string[]> errors)
    {
        var planned = stored;
        foreach (var (scope, decided) in wanted)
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
        var book = await grains.Book().Get();
        foreach (var schedule in schedules)
        {
            var detail = schedule.Action switch
            {
                _ when schedule.IsNightly => $"options.{NightlyRuns.Option}: true",
                _ when schedule.InstallsDebianFixes => "options.debian_security: true",
                ScheduleAction.Reboot or ScheduleAction.Campaign => string.Join(", ", ScheduleSwitch.List(schedule.Action)
                    .Where(option => option.Read(schedule) is true).Select(option => $"options.{option.Name}: true")),
                _ => $"options.sources: {string.Join(", ", schedule.Patch.SourceNames())}",
            };
            var action = book.Find(schedule.Name) is null ? "create-schedule" : "replace-schedule";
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

    private static Offer NameSchedules(Offer offer, Coverage coverage)
    {
        var names = coverage.SchedulesOfYes([offer.Name]).Select(change => $"The schedule {change.Schedule.Name} will include them.");
        return offer with { Allows = [.. offer.Allows, .. names] };
    }

    private static async Task<Coverage> ReadCoverage(
        IReadOnlyList<FleetMember> fleet, GroupsState groups, ScheduleBook book, IGrainFactory grains) =>
        new(fleet, groups.GuestSettings, book, ServerMachine.Is)
        {
            Protections = groups.Protections,
            ProblemsRule = (await grains.Alerting().Get()).Rules.GetValueOrDefault(AlertSettings.ProblemsRule),
        };

    private static async Task<CoverageView> View(IReadOnlyList<FleetMember> fleet, ScheduleBook book, IGrainFactory grains)
    {
        var groups = await grains.GetGrain<IGroupsGrain>(0).All();
        var coverage = await ReadCoverage(fleet, groups, book, grains);
        string[] schedules = [.. coverage.SchedulesOfYes(OfferNames.Unnamed).Select(change => change.Schedule.Name)];
        var watching = fleet.Where(member => member.Target is { Guest: null, Node.WatchesOnly: true });
        string[] allows = [.. coverage.UnnamedOffers.SelectMany(offer => offer.Allows)];
        var scopes = ProtectionScopes.TurnedOn(groups.Protections);
        if (book.Schedules.Count is 0 && groups.Protections.GetValueOrDefault(ProtectionScopes.Default)?.Method is null)
        {
            // The setup of a new installation also turns isolation on.
            scopes[ProtectionScopes.Default] = scopes[ProtectionScopes.Default] with
            {
                Isolate = scopes[ProtectionScopes.Default].Isolate ?? Setup.Recommended.Isolate,
            };
        }

        return new(coverage.Found, coverage.IsOpen, allows, schedules, coverage.AgentsWithoutCommands())
        {
            Offers = [.. coverage.Offers.Select(offer => NameSchedules(offer, coverage))],
            HasAgreed = OfferNames.OfFindings.Any(name => book.Answers?.GetValueOrDefault(name) is true),
            Watching = [.. watching.Select(member => member.Name).Order(StringComparer.Ordinal)],
            WaysBack = WaysBack.Of(fleet, scopes, askedFor: _ => null),
        };
    }
}
