using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using NannyOrleans.Api.Freezes;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Schedules;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Schedules;

namespace NannyOrleans.Api.Config;

/// <summary>The freezes of a document. The text of an uploaded calendar is not stored, so it is exported as its <c>periods</c>.</summary>
internal sealed class FreezeSection(Draft draft) : Section(draft)
{
    private const string Utc = "yyyy-MM-dd'T'HH:mm:ss'Z'";

    public override string Name => "freezes";

    public override string Kind => "freeze";

    protected override Dictionary<string, Type> Shape { get; } = new(ShapeOf<FreezeSpec>()) { ["periods"] = typeof(string[]) };

    private DateTimeOffset Now => Draft.Clock.GetUtcNow();

    /// <summary>True when the caller sees all that a freeze names.</summary>
    public static bool IsSeen(Freeze freeze, Draft draft) => draft.Who.Sight.Clusters is null
        || (draft.Who.Rights.OnAll(freeze.Clusters).HasFlag(Powers.View) && freeze.Schedules.All(draft.SeenSchedules.Contains));

    public override Task<List<Thing>> Stored() =>
        Task.FromResult(Draft.Stored.Book.Freezes.Where(freeze => IsSeen(freeze, Draft)).Select(ThingOf).ToList());

    public override async Task<Step?> Put(Entry entry, Thing? before)
    {
        var stored = Draft.Stored.Book.Freezes.FirstOrDefault(freeze => freeze.Name == entry.Key);
        if (stored is not null && before is null)
        {
            entry.Errors["name"] = ["A freeze of this name reaches beyond your clusters. Choose another name."];
            return null;
        }

        if (SpecOf(entry, stored) is not { } spec || await ReadFreeze(entry, spec, stored) is not { } freeze)
        {
            return null;
        }

        var address = Fields.SecretDifference("url", stored?.Url?.AbsoluteUri, freeze.Url?.AbsoluteUri);
        var step = Change(before, ThingOf(freeze), "put-freeze", () => Write(freeze), address);
        var next = Draft.Planned.Book.With(freeze);
        if (step is null || entry.IsRefused(Who.Refused((stored ?? freeze).Clusters) ?? Who.Refused(freeze.Clusters))
            || entry.IsRefused(next.Refusal))
        {
            return null;
        }

        if (freeze.Periods is [])
        {
            entry.Warnings.Add("Its calendar has no coming event, so it freezes nothing.");
        }

        Draft.Planned = Draft.Planned with { Book = next.Value! };
        return step;
    }

    public override Step? Remove(Thing thing, Entry errors)
    {
        var book = Draft.Planned.Book;
        if (errors.IsRefused(Who.Refused(book.Freezes.First(freeze => freeze.Name == thing.Key).Clusters)))
        {
            return null;
        }

        Draft.Planned = Draft.Planned with { Book = book with { Freezes = [.. book.Freezes.Where(freeze => freeze.Name != thing.Key)] } };
        return Removal(thing, "delete-freeze", async () =>
        {
            await Draft.Real.Book().RemoveFreeze(thing.Key);
            return null;
        });
    }

    /// <summary>The request that an entry is; null when it has errors.</summary>
    private FreezeSpec? SpecOf(Entry entry, Freeze? stored)
    {
        var spec = entry.As<FreezeSpec>();
        if (entry.Fields["periods"] is JsonArray periods)
        {
            var hasNoOtherTimes = spec is { From: null, Until: null, Calendar: null, Url: null };
            entry.Errors.Check("periods", hasNoOtherTimes, "Leave from, until, calendar and url out.");
            spec = spec with { Calendar = CalendarOf(periods, entry) };
        }

        if (Fields.UnsetVariable(spec.Url) is { } variable)
        {
            entry.Errors.Check("url", stored?.Url is not null, $"The server does not have this address yet. Set the variable {variable}.");
            spec = spec with { Url = stored?.Url?.OriginalString };
        }

        entry.IsRefused(FreezeEndpoints.RefusedAddress(spec, Who));
        return entry.IsWrong ? null : spec;
    }

    /// <summary>The freeze of a request; null when it has errors, or when there is nothing to store.</summary>
    private async Task<Freeze?> ReadFreeze(Entry entry, FreezeSpec spec, Freeze? stored)
    {
        // An address that stays is not read just to find that nothing has changed.
        var hasOnlyAddress = spec is { From: null, Until: null, Calendar: null };
        if (stored?.Url is not null && hasOnlyAddress && spec.Address?.AbsoluteUri == stored.Url.AbsoluteUri)
        {
            var withoutAddress = spec with { Url = null, Until = "2999-01-01" };
            var unread = await withoutAddress.Read(entry.Errors, entry.Key!, Who, Draft.Grains, Seen(), Draft.Clock);
            unread = AsStored(unread with { Url = stored.Url }, stored, spec);
            if (entry.IsWrong || JsonNode.DeepEquals(ThingOf(unread).Fields, ThingOf(stored).Fields))
            {
                return null;
            }
        }

        var freeze = await spec.Read(entry.Errors, entry.Key!, Who, Draft.Grains, Seen(), Draft.Clock);
        if (entry.Errors.Keys.SequenceEqual(["until"]) && await HasEnded(entry, spec, stored))
        {
            entry.Errors.Clear();
            entry.Warnings.Add("Its last day is past, so it is passed over. You can remove it from the file.");
            return null;
        }

        if (entry.Fields.ContainsKey("periods") && entry.Errors.Remove("calendar", out var wrong))
        {
            entry.Errors["periods"] = wrong;
        }

        return entry.IsWrong ? null : AsStored(freeze, stored, spec);
    }

    // A file must not become wrong because time passes. But a stored freeze that still holds is not ended by a day in the past.
    private async Task<bool> HasEnded(Entry entry, FreezeSpec spec, Freeze? stored)
    {
        var errors = new Dictionary<string, string[]>();
        await spec.Read(errors, entry.Key!, Who, Draft.Grains, Seen(), new LongAgo(Draft.Clock));
        return errors.Count is 0 && (stored is null || (stored.KnownUntil is null && stored.Periods.All(period => period.End <= Now)));
    }

    private HashSet<string> Seen() =>
        [.. Draft.SeenSchedules, .. Draft.Planned.Book.Schedules.Where(Who.Sees).Select(schedule => schedule.Name)];

    /// <summary>Takes from the stored freeze what differs only because it was saved at another time, or in other words.</summary>
    private Freeze AsStored(Freeze freeze, Freeze? stored, FreezeSpec spec)
    {
        if (stored is null)
        {
            return freeze;
        }

        if (SameTimes.OfZones(stored.TimeZone, freeze.TimeZone))
        {
            freeze = freeze with { TimeZone = stored.TimeZone };
        }

        if (spec is { From: null, Until: not null } && stored is { KnownUntil: null, Periods: [var range] } && range.Start <= Now)
        {
            return freeze with { Periods = [freeze.Periods[0] with { Start = range.Start }] };
        }

        if (spec.Calendar is not null && stored is { Url: null, KnownUntil: { } known } && known > Now.AddYears(1))
        {
            var compared = new Period(Now, known.AddDays(-2));
            if (stored.Periods.Where(compared.Overlaps).ToHashSet().SetEquals(freeze.Periods.Where(compared.Overlaps)))
            {
                return freeze with { Periods = stored.Periods, KnownUntil = known };
            }
        }

        return freeze;
    }

    private async Task<Refusal?> Write(Freeze freeze)
    {
        var refusal = await Draft.Real.Book().PutFreeze(freeze);
        await Draft.Services.GetRequiredService<ScheduleTicks>().Now();
        return refusal;
    }

    private Thing ThingOf(Freeze freeze)
    {
        var spec = new FreezeSpec
        {
            Name = freeze.Name,
            TimeZone = freeze.TimeZone,
            Schedules = freeze.Schedules,
            Groups = freeze.Groups,
            Clusters = ClusterNames(freeze.Clusters.Select(cluster => cluster.Value)),
        };
        if (freeze.Url is not null)
        {
            return new(freeze.Name, Fields.Of([], spec with { Url = Fields.Variable(Kind, freeze.Name, "url") }));
        }

        if (freeze is { KnownUntil: null, Periods: [var range] })
        {
            var zone = TimeZoneInfo.FindSystemTimeZoneById(freeze.TimeZone);
            return new(freeze.Name, Fields.Of([], spec with { From = Words(range.Start, zone, 0), Until = Words(range.End, zone, -1) }));
        }

        var fields = Fields.Of([], spec);
        var periods = freeze.Periods.Select(period => $"{Write(period.Start.UtcDateTime, Utc)}/{Write(period.End.UtcDateTime, Utc)}");
        fields["periods"] = new JsonArray([.. periods.Order(StringComparer.Ordinal).Select(period => JsonValue.Create(period))]);
        return new(freeze.Name, fields);
    }

    /// <summary>A time on a zone's clocks, or a day if it is midnight. One that these clocks show twice is given in UTC.</summary>
    private static string Words(DateTimeOffset time, TimeZoneInfo zone, int daysFromMidnight)
    {
        var local = TimeZoneInfo.ConvertTime(time, zone).DateTime;
        if (LocalTime.ToInstant(local, zone) != time && zone.IsAmbiguousTime(local))
        {
            return Write(time.UtcDateTime, Utc);
        }

        if (local.TimeOfDay == TimeSpan.Zero)
        {
            return Write(local.AddDays(daysFromMidnight), "yyyy-MM-dd");
        }

        return Write(local, local.Second is 0 ? "yyyy-MM-dd HH:mm" : "yyyy-MM-dd HH:mm:ss");
    }

    private static string Write(DateTime time, string form) => time.ToString(form, CultureInfo.InvariantCulture);

    private static string CalendarOf(JsonArray periods, Entry entry)
    {
        var calendar = new StringBuilder("BEGIN:VCALENDAR\nVERSION:2.0\n");
        foreach (var (index, period) in periods.Index())
        {
            var times = period!.ToString().Split('/', StringSplitOptions.TrimEntries).Select(WithOffset).ToArray();
            if (times is not [{ } start, { } end] || end < start)
            {
                entry.Errors[$"periods[{index}]"] = ["It must be a start and a later end, such as 2026-12-24T00:00Z/2026-12-27T00:00Z."];
                continue;
            }

            const string Form = "yyyyMMdd'T'HHmmss'Z'";
            calendar.Append(CultureInfo.InvariantCulture, $"BEGIN:VEVENT\nUID:{index}\n")
                .Append(CultureInfo.InvariantCulture, $"DTSTART:{Write(start.UtcDateTime, Form)}\nDTEND:{Write(end.UtcDateTime, Form)}\n")
                .Append("END:VEVENT\n");
        }

        return calendar.Append("END:VCALENDAR").ToString();
    }

    // Without an offset, it would not be clear whether the freeze's time zone is meant.
    private static DateTimeOffset? WithOffset(string text) =>
        text.EndsWith('Z') || text is [.., '+' or '-', _, _, ':', _, _]
            ? InstantText.Parse(text)
            : null;

    /// <summary>A clock for which every day is still to come.</summary>
    private sealed class LongAgo(TimeProvider real) : TimeProvider
    {
        public override TimeZoneInfo LocalTimeZone => real.LocalTimeZone;

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch;
    }
}
