using System.Text.Json;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Schedules;

namespace NannyOrleans.Api.Schedules;

/// <summary>The quick start: the schedules of a homelab, in one call that can be repeated.</summary>
internal static class PresetEndpoints
{
    private const string Guests = "guests";

    public static void MapPresets(this IEndpointRouteBuilder routes) =>
        routes.MapPost("/api/presets/homelab", AddPreset).WithTags("Schedules").Needs(Powers.Operate).WithName("AddHomelabPreset")
            .WithSummary("Create a homelab's schedules: guests on Sunday, nodes on the first Saturday with approval.");

    internal static async Task<Results<Ok<ScheduleView[]>, ValidationProblem, ProblemHttpResult>> AddPreset(
        JsonBody<PresetRequest> body, Requester who, HttpContext http, IGrainFactory grains, Previews previews, UpdateSources sources,
        TimeProvider clock, AnswerNotice notice)
    {
        if (body.Value is { RebootServer: true, RestartGuests: not true })
        {
            return Problems.Invalid(new Dictionary<string, string[]> { ["reboot_server"] = ["It needs restart_guests."] });
        }

        var book = await grains.Book().Get();
        var groups = await grains.GetGrain<IGroupsGrain>(0).All();
        var protectsAll = body.Value.Protect is true && who.Rights.Everywhere.HasFlag(Powers.Operate);

        // An operator of some clusters can't set anything for all guests. A schedule's own method would replace each stored choice.
        var hasOwnMethod = body.Value.Protect is true && !protectsAll && groups.Protections.Values.All(scope => scope.Method is null);
        var errors = new Dictionary<string, string[]>();
        var added = new List<Schedule>();
        foreach (var spec in Homelab(body.Value, Coverage.AgreedSources(book), hasOwnMethod))
        {
            if (book.Find(spec.Name!) is not null)
            {
                notice.Say($"There is a schedule '{spec.Name}' already. It was not changed.");
                continue;
            }

            var zoned = spec with { TimeZone = body.Value.TimeZone };
            var schedule = await zoned.Read(errors, before: null, book, groups.Rules, who, grains, sources, clock);
            if (errors.Count > 0)
            {
                return Problems.Invalid(errors);
            }

            var (next, problem) = await schedule.Judge(before: null, book, who, grains);
            if (next is null)
            {
                return problem!;
            }

            book = next;
            added.Add(schedule);
        }

        // First, so that no crash leaves a schedule without it.
        if (protectsAll && await new SettingWrites(http, grains, clock).TurnProtectionOn(who) is { } unprotected)
        {
            return unprotected;
        }

        foreach (var schedule in added)
        {
            if ((await grains.Book().Put(schedule)).ToResult() is { } refused)
            {
                return refused;
            }
        }

        notice.Say(await WhyUnprotected(book.Find(Guests)!, body.Value, grains));
        return await ScheduleEndpoints.List(who, grains, previews);
    }

    private static IEnumerable<ScheduleSpec> Homelab(PresetRequest request, string[] sources, bool hasOwnMethod)
    {
        var options = new Dictionary<string, JsonElement> { ["restart_services"] = JsonSerializer.SerializeToElement(true) };
        if (hasOwnMethod)
        {
            options["protection"] = JsonElement.Parse("""{"method":"snapshot-or-backup"}""");
        }

        var guests = new ScheduleSpec { Name = Guests, Action = "patch-guests", When = "every Sunday at 03:00", Options = options };
        yield return sources.Length > 1 ? CoverageEndpoints.WithSources(guests, sources) : guests;
        if (request.NightlySecurity is true)
        {
            yield return CoverageEndpoints.CreateNightly(guests, new TimeOnly(3, 0));
        }

        var hosts = new ScheduleSpec { Name = "hosts", Action = "campaign", When = "first Saturday at 03:00", ApprovalHours = 18 };
        yield return request.RemoveOldKernels is true ? CoverageEndpoints.WithKernelRemoval(hosts) : hosts;
        if (request.RestartGuests is true)
        {
            var restarts = new ScheduleSpec
            {
                Name = "restarts",
                Action = "reboot",
                When = "every Sunday at 04:00",
                WindowMinutes = 180,
                Filter = "proxmox_role=='guest'",
                Options = new() { [OldCodeRestarts.Option] = JsonSerializer.SerializeToElement(true) },
            };
            yield return request.RebootServer is true ? CoverageEndpoints.WithServerReboot(restarts) : restarts;
        }
    }

    private static async Task<string?> WhyUnprotected(Schedule guests, PresetRequest request, IGrainFactory grains)
    {
        const string Off = "Protection is off: a guest without a setting of its own gets no snapshot, and a bad update is not rolled back.";
        var stored = await grains.GetGrain<IGroupsGrain>(0).All();
        var ofAll = stored.Protections.GetValueOrDefault(ProtectionScopes.Default) ?? new();
        var effective = guests.Patch.Protection?.Over(ofAll) ?? ofAll;
        if (effective.Saves())
        {
            return null;
        }

        if (effective.Method is not null)
        {
            return $"{Off} A user has chosen the method none, and that was not changed.";
        }

        return request.Protect is true
            ? $"{Off} Ask an operator of all clusters to turn it on."
            : $"{Off} To turn it on: nannyctl schedule preset --protect";
    }
}
