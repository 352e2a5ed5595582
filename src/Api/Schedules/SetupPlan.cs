using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Schedules;

namespace NannyOrleans.Api.Schedules;

/// <summary>Validates all parts of a <see cref="Setup"/> before any is stored, and then saves its schedules in one write.</summary>
internal sealed class SetupPlan(
    Setup setup, ScheduleBook stored, GroupsState groups, Requester who, IGrainFactory grains, UpdateSources sources, TimeProvider clock)
{
    private readonly List<Schedule> added = [];

    /// <summary>The book with the schedules that were added so far.</summary>
    public ScheduleBook Book { get; private set; } = stored;

    public Dictionary<string, string[]> Errors { get; } = [];

    public ProblemHttpResult? Problem { get; private set; }

    public bool TurnsProtectionOn => ProtectsAll && groups.Protections.GetValueOrDefault(ProtectionScopes.Default)?.Method is null;

    private bool ProtectsAll => setup.Protect && who.Rights.Everywhere.HasFlag(Permissions.Operate);

    /// <summary>Adds a new or changed schedule to the plan, unless it or an earlier one is refused.</summary>
    public async Task Add(ScheduleSpec spec, Schedule? before = null)
    {
        // An operator of some clusters can't set anything for all guests. A schedule's own method would replace each stored choice.
        if (setup.Protect && !ProtectsAll && spec.Action is "patch-guests" && groups.Protections.Values.All(scope => scope.Method is null))
        {
            spec = spec.WithOption("protection", new { method = "snapshot-or-backup" });
        }

        var schedule = await spec.Read(Errors, before, Book, groups.Rules, who, grains, sources, clock);
        if (Errors.Count > 0 || Problem is not null)
        {
            return;
        }

        var judged = await schedule.Judge(before, Book, who, grains);
        Problem = judged.Problem;
        if (judged.Next is { } next)
        {
            Book = next;
            added.Add(schedule);
        }
    }

    /// <summary>Stores the plan.</summary>
    public async Task<ProblemHttpResult?> Save(HttpContext http)
    {
        // Protection has another store. It goes first, because it starts no work, and no crash may leave a schedule without it.
        if (TurnsProtectionOn && await new SettingWrites(http, grains, clock).TurnProtectionOn(who, setup) is { } unprotected)
        {
            return unprotected;
        }

        try
        {
            return added.Count is 0 ? null : (await grains.Book().PutAll([.. added])).ToResult();
        }
        catch (TypeLoadException failure) when (ReleaseGate.IsUnknownCall(failure))
        {
            // The book is on a silo of the previous release, which takes one schedule at a time.
            var refusals = await Task.WhenAll(added.Select(grains.Book().Put));
            return refusals.FirstOrDefault(refusal => refusal is not null).ToResult();
        }
    }

    /// <summary>Declines the offers whose boxes an administrator has just cleared, so that they don't come back.</summary>
    public async Task Decline(string[] offers)
    {
        if (offers.Length > 0 && added.Count > 0 && who.Rights.Everywhere.HasFlag(Permissions.Administer))
        {
            await grains.Book().Answer([.. offers, OfferNames.AllAtOnce], isYes: false);
        }
    }

    /// <summary>Warns that the guests will have no protection; null when they will.</summary>
    public string? WarnIfUnprotected()
    {
        const string Off = "Protection is off: a guest without a setting of its own gets no snapshot, and a bad update is not rolled back.";
        var scopes = TurnsProtectionOn ? ProtectionScopes.TurnedOn(groups.Protections) : groups.Protections;
        var ofAll = scopes.GetValueOrDefault(ProtectionScopes.Default) ?? new();
        var effective = Book.Find(Setup.Guests)?.Patch.Protection?.Over(ofAll) ?? ofAll;
        if (effective.Saves())
        {
            return null;
        }

        if (effective.Method is not null)
        {
            return $"{Off} A user has chosen the method none, and that was not changed.";
        }

        return setup.Protect ? $"{Off} Ask an operator of all clusters to turn it on." : $"{Off} To turn it on: nannyctl setup";
    }
}
