using System.Text.RegularExpressions;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Schedules;
using NannyOrleans.Api.Settings;
using NannyOrleans.Contracts.Freezes;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Freezes;

/// <summary>Makes a freeze from its request, and judges the change.</summary>
internal static partial class FreezeReading
{
    /// <summary>The freeze that this is. It is of no use if there are errors.</summary>
    public static async Task<Freeze> Read(
        this FreezeSpec spec, Dictionary<string, string[]> errors, string name, ScheduleBook book, GroupRules rules, Requester who,
        IGrainFactory grains, IReadOnlySet<string> seen, TimeProvider clock)
    {
        var before = book.Freezes.FirstOrDefault(kept => kept.Name == name);
        var zone = errors.ReadZone(spec.TimeZone, clock, before?.TimeZone);
        var clusters = await errors.ReadClusters(spec.Clusters, before?.Clusters, who.ClusterScope, grains);
        if (clusters is [] && who.Reach.Clusters is { } reach)
        {
            clusters = [.. reach];
        }

        var freeze = new Freeze(errors.ReadName(spec.Name, name), [])
        {
            Schedules = errors.ReadKnown("schedules", spec.Schedules, seen.Contains),
            Groups = errors.ReadKnown("groups", spec.Groups, group => rules.Find(group) is not null),
            Clusters = clusters,
            TimeZone = zone.Id,
            Url = spec.AddressFor(before),
        };
        if (errors.Count is 0 && ScheduleChecks.NeverHolds(freeze, book))
        {
            errors["clusters"] = ["None of its schedules works in these clusters, so it would freeze nothing. Remove one of the two."];
        }

        if (errors.Count > 0)
        {
            return freeze;
        }

        if (before is not null && spec.KeepsTimesOf(before, freeze.TimeZone))
        {
            return before with { Schedules = freeze.Schedules, Groups = freeze.Groups, Clusters = freeze.Clusters };
        }

        var (field, read) = await spec.ReadPeriods(freeze, zone, clock);
        if (read.IsRefused)
        {
            errors[field] = [read.Refusal.Message];
        }

        return read.Value ?? freeze;
    }

    /// <summary>Judges a new or changed freeze whose fields are right.</summary>
    public static Judged<ScheduleBook> Judge(this Freeze freeze, Freeze? before, ScheduleBook book, Requester who)
    {
        if ((who.Refused((before ?? freeze).Clusters) ?? who.Refused(freeze.Clusters)) is { } forbidden)
        {
            return forbidden;
        }

        return book.With(freeze);
    }

    // Saving what was read must change nothing: also where the range has ended, begins "now", or comes from a calendar.
    private static bool KeepsTimesOf(this FreezeSpec spec, Freeze before, string zone)
    {
        var saved = FreezeSpec.Of(before);
        return spec.Calendar is null && spec.Url is null && zone == saved.TimeZone
            && spec.From?.Trim() == saved.From && spec.Until?.Trim() == saved.Until;
    }

    // Gives the field that a refusal belongs to, and the freeze with its periods.
    private static async Task<(string, Outcome<Freeze>)> ReadPeriods(
        this FreezeSpec spec, Freeze freeze, TimeZoneInfo zone, TimeProvider clock)
    {
        var hasRange = spec.From is not null || spec.Until is not null;
        if (hasRange && spec.Calendar is null && spec.Url is null)
        {
            return spec.Range(freeze, zone, clock.GetUtcNow());
        }

        if (!hasRange && spec.Calendar is not null && spec.Url is null)
        {
            return ("calendar", CalendarFile.Read(freeze, spec.Calendar, years: 10, clock));
        }

        if (!hasRange && spec.Calendar is null && spec.Url is not null)
        {
            if (freeze.Url is null && PastedAddress.Read(spec.Url).Problem is { } problem)
            {
                return Wrong("url", problem);
            }

            return ("url", await CalendarAddress.Fetch(freeze, clock));
        }

        return Wrong("until", "Give one of these: the last day (until), an .ics file (calendar), or its address (url).");
    }

    private static (string, Outcome<Freeze>) Range(this FreezeSpec spec, Freeze freeze, TimeZoneInfo zone, DateTimeOffset now)
    {
        var first = spec.From is null ? Reading.Of(now) : Moments.Read(spec.From, zone, now);
        if (first.Problem is not null)
        {
            return Wrong("from", first.Problem);
        }

        if (spec.Until is null)
        {
            return Wrong("until", $"It is missing. It can be {Moments.Examples}.");
        }

        var last = Moments.ReadPeriodEnd(spec.Until, zone, now);
        if (last.Problem is not null)
        {
            return Wrong("until", last.Problem);
        }

        var range = new Period(first.Value, last.Value);
        if (range.End <= range.Start || range.End <= now)
        {
            var understood = $"The freeze would last from {TimeWords.Moment(range.Start, zone)} to {TimeWords.Moment(range.End, zone)}.";
            return Wrong("until", $"It must be in the future, and not before the first day. {understood}");
        }

        var typedFrom = spec.From is null ? null : Kept(spec.From, range.Start, daysBack: 0);
        return ("until", freeze with { Periods = [range], TypedFrom = typedFrom, TypedUntil = Kept(spec.Until, range.End, daysBack: 1) });

        // "7d" means another time tomorrow, so it is given back as a date.
        string Kept(string text, DateTimeOffset instant, int daysBack) =>
            IsoTime().IsMatch(text.Trim()) ? text.Trim() : FreezeSpec.AsTyped(freeze, instant, daysBack);
    }

    [GeneratedRegex(@"\A[0-9]{4}-[0-9]{2}-[0-9]{2}([T ][0-9:.Z+-]+)?\z")]
    private static partial Regex IsoTime();

    private static (string, Outcome<Freeze>) Wrong(string field, string message) => (field, new Refusal("invalid-request", message));
}
