using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using NannyOrleans.Api.Freezes;
using NannyOrleans.Api.Schedules;
using NannyOrleans.Contracts.Freezes;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Readers;
using NannyOrleans.Silo.Audit;

namespace NannyOrleans.Api.Config;

/// <summary>
/// The freezes of a document. The text of an uploaded calendar is not stored. Its events are exported as <c>periods</c>, and its series
/// as a <c>calendar</c> that has only their rules.
/// </summary>
internal sealed class FreezeSection(Draft draft) : Section(draft)
{
    private const string Utc = "yyyy-MM-dd'T'HH:mm:ss'Z'";

    public override string Name => "freezes";

    public override string Kind => "freeze";

    protected override Dictionary<string, Type> Shape { get; } = new(ShapeOf<FreezeSpec>()) { ["periods"] = typeof(string[]) };

    public override string[] Choices { get; } = ["schedules", "groups", "clusters"];

    private DateTimeOffset Now => Draft.Clock.GetUtcNow();

    private SecretBox Box => Draft.Services.GetRequiredService<SecretBox>();

    /// <summary>True when the caller sees all that a freeze names.</summary>
    public static bool IsSeen(Freeze freeze, Draft draft) => draft.Who.ClusterScope.Clusters is null
        || (draft.Who.Rights.OnAll(freeze.Clusters).HasFlag(Permissions.View) && freeze.Schedules.All(draft.SeenSchedules.Contains));

    public override Task<List<Thing>> Stored() =>
        Task.FromResult(Draft.Stored.Book.Freezes.Where(freeze => IsSeen(freeze, Draft)).Select(ThingOf).ToList());

    public override async Task<Step?> Put(Entry entry, Thing? before)
    {
        var stored = Draft.Stored.Book.Freezes.FirstOrDefault(freeze => freeze.Name == entry.Key)?.Opened(Box);
        if (stored is not null && before is null)
        {
            entry.Errors["name"] = ["A freeze of this name reaches beyond your clusters. Choose another name."];
            return null;
        }

        if (SpecOf(entry, stored) is not { } spec || await ReadFreeze(entry, spec, stored) is not { } freeze)
        {
            return null;
        }

        var address = Fields.SecretDifference("url", stored?.Url?.AbsoluteUri, freeze.Opened(Box).Url?.AbsoluteUri);
        var step = Change(before, ThingOf(freeze), "put-freeze", () => Write(freeze), address);
        if (step is null || !entry.Passes(freeze.Judge(stored, Draft.Planned.Book, Who), out var next))
        {
            return null;
        }

        if (!freeze.Coming(Now).Any())
        {
            entry.Warnings.Add("Its calendar has no coming event, so it freezes nothing.");
        }

        if (FreezeWords.Warning(freeze, Now) is { } warning)
        {
            entry.Warnings.Add(warning);
        }

        if (new[] { spec.From, spec.Until }.FirstOrDefault(CountsFromNow) is { } moving)
        {
            entry.Warnings.Add($"{Reading.Quote(moving)} counts from now, so a later apply moves the freeze. Write a date with its year.");
        }

        Draft.Planned = Draft.Planned with { Book = next };
        return step;
    }

    public override MachineSelection? SelectionOf(string name, Stores stores)
    {
        var freeze = stores.Book.Freezes.FirstOrDefault(known => known.Name == name);
        return freeze is null ? null : MachineSelection.Of(freeze, stores.Groups.Rules);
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
            await Draft.Grains.Book().RemoveFreeze(thing.Key);
            return null;
        });
    }

    /// <summary>The request that an entry is; null when it has errors.</summary>
    private FreezeSpec? SpecOf(Entry entry, Freeze? stored)
    {
        var spec = entry.As<FreezeSpec>();
        if (entry.Fields["periods"] is JsonArray periods)
        {
            entry.Errors.Check("periods", spec is { From: null, Until: null, Url: null }, "Leave from, until and url out.");

            // Text around a calendar is passed over, so the periods must not hide that it is none.
            if (spec.Calendar is not null && CalendarFile.Read(new(string.Empty, []), spec.Calendar, 1, Draft.Clock).Refusal is { } wrong)
            {
                entry.Errors["calendar"] = [wrong.Message];
            }

            var zone = entry.Errors.ReadZone(spec.TimeZone, Draft.Clock, stored?.TimeZone);
            spec = spec with { Calendar = $"{spec.Calendar}\n{CalendarOf(periods, zone, entry)}" };
        }

        if (Fields.UnsetVariable(spec.Url) is { } variable)
        {
            var hasAddress = stored is { Url: not null, SealedUrl: null };
            entry.Errors.Check("url", hasAddress, $"The server does not have this address yet. Set the variable {variable}.");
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
        if (stored?.Url is not null && hasOnlyAddress && spec.AddressFor(stored)?.AbsoluteUri == stored.Url.AbsoluteUri)
        {
            var withoutAddress = spec with { Url = null, Until = "2999-01-01" };
            var unread = await FreezeOf(withoutAddress, entry.Errors, entry.Key!, Draft.Clock);
            unread = AsStored(unread with { Url = stored.Url }, stored, spec);
            if (entry.IsWrong || JsonNode.DeepEquals(ThingOf(unread).Fields, ThingOf(stored).Fields))
            {
                return null;
            }
        }

        var freeze = await FreezeOf(spec, entry.Errors, entry.Key!, Draft.Clock);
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
        await FreezeOf(spec, errors, entry.Key!, new LongAgo(Draft.Clock));
        if (errors.Count > 0 || CountsFromNow(spec.From) || CountsFromNow(spec.Until))
        {
            return false;
        }

        return stored is null || (stored.KnownUntil is null && stored.Periods.All(period => period.End <= Now));
    }

    private bool CountsFromNow(string? time) => Moments.Understand(time, TimeZoneInfo.Utc, Now, MomentRole.Start)
        is { Problem: null, Value.Form: MomentForm.FromNow or MomentForm.FromToday };

    private Task<Freeze> FreezeOf(FreezeSpec spec, Dictionary<string, string[]> errors, string name, TimeProvider clock)
    {
        var book = Draft.Planned.Book;
        HashSet<string> seen = [.. Draft.SeenSchedules, .. book.Schedules.Where(Who.Sees).Select(schedule => schedule.Name)];
        return spec.Read(errors, name, book, Draft.Planned.Groups.Rules, Who, Draft.Grains, seen, clock);
    }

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

        if (spec.Calendar is not null && stored.Url is null && HasSameCalendar(stored, freeze.Events!))
        {
            return freeze with { Periods = stored.Periods, KnownUntil = stored.KnownUntil, Events = stored.Events };
        }

        return freeze;
    }

    private bool HasSameCalendar(Freeze stored, FreezeEvents read)
    {
        var now = Now;
        if (stored.Events?.From(now) is { } kept)
        {
            read = read.From(now);
            return kept.Once.SequenceEqual(read.Once) && SeriesText.Of(kept.Series) == SeriesText.Of(read.Series);
        }

        // An earlier release has stored the periods of ten years.
        if (stored.KnownUntil is not { } known || known <= now.AddYears(1))
        {
            return false;
        }

        var compared = new Period(now, known.AddDays(-2));
        var periods = stored.Periods.Where(compared.Overlaps).ToHashSet();
        return periods.SetEquals(read.In(compared).Take(periods.Count + 1));
    }

    private async Task<Refusal?> Write(Freeze freeze)
    {
        var refusal = await Draft.Grains.Book().PutFreeze(freeze.Sealed(Box));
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
            var zone = Zones.FindStored(freeze.TimeZone) ?? throw new TimeZoneNotFoundException(freeze.TimeZone);
            return new(freeze.Name, Fields.Of([], spec with { From = Words(range.Start, zone, 0), Until = Words(range.End, zone, -1) }));
        }

        var fields = Fields.Of([], spec with { Calendar = SeriesText.Of(freeze.Events?.Series ?? []) });
        var once = freeze.Events?.Once ?? freeze.Periods;
        if (once.Count > 0 || !fields.ContainsKey("calendar"))
        {
            var periods = once.Select(period => $"{Write(period.Start.UtcDateTime, Utc)}/{Write(period.End.UtcDateTime, Utc)}");
            fields["periods"] = new JsonArray([.. periods.Order(StringComparer.Ordinal).Select(period => JsonValue.Create(period))]);
        }

        return new(freeze.Name, fields);
    }

    /// <summary>A time on a zone's clocks, or a day if it is midnight. One that these clocks show twice is given in UTC.</summary>
    private static string Words(DateTimeOffset time, TimeZoneInfo zone, int daysFromMidnight)
    {
        var local = TimeZoneInfo.ConvertTime(time, zone).DateTime;
        if (Zones.ToInstant(local, zone) != time && zone.IsAmbiguousTime(local))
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

    private string CalendarOf(JsonArray periods, TimeZoneInfo zone, Entry entry)
    {
        var calendar = new StringBuilder("BEGIN:VCALENDAR\nVERSION:2.0\n");
        foreach (var (index, period) in periods.Index())
        {
            var read = PeriodOf(period!.ToString(), zone);
            if (read.Problem is not null)
            {
                entry.Errors[$"periods[{index}]"] = [read.Problem];
                continue;
            }

            var (start, end) = read.Value;
            const string Form = "yyyyMMdd'T'HHmmss'Z'";
            calendar.Append(CultureInfo.InvariantCulture, $"BEGIN:VEVENT\nUID:period-{index}\n")
                .Append(CultureInfo.InvariantCulture, $"DTSTART:{Write(start.UtcDateTime, Form)}\nDTEND:{Write(end.UtcDateTime, Form)}\n")
                .Append("END:VEVENT\n");
        }

        return calendar.Append("END:VCALENDAR").ToString();
    }

    // The name of a zone has a slash too, so each one is tried.
    private Reading<Period> PeriodOf(string text, TimeZoneInfo zone)
    {
        const int MostParts = 6;
        const string Form = "It must be a start and a later end, such as 2026-12-24T00:00Z/2026-12-27T00:00Z.";
        var parts = text.Split('/', MostParts);
        for (var count = 1; count < parts.Length; count++)
        {
            var start = Moments.Read(string.Join('/', parts[..count]), zone, Now);
            var end = Moments.ReadPeriodEnd(string.Join('/', parts[count..]), zone, Now);
            var problem = start.Problem ?? end.Problem;
            if (problem is null && end.Value >= start.Value)
            {
                return Reading.Of(new Period(start.Value, end.Value));
            }

            if (problem is not null && parts.Length is 2)
            {
                return Reading.Refused<Period>(problem);
            }
        }

        return Reading.Refused<Period>(Form);
    }

    /// <summary>A clock for which every day is still to come.</summary>
    private sealed class LongAgo(TimeProvider real) : TimeProvider
    {
        public override TimeZoneInfo LocalTimeZone => real.LocalTimeZone;

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch;
    }
}
