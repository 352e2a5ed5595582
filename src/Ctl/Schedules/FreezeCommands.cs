using System.CommandLine;
using System.Globalization;
using NannyOrleans.Contracts.Freezes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Schedules;

/// <summary><c>nannyctl freeze</c>.</summary>
internal static class FreezeCommands
{
    private const int MostBytes = 700_000; // as JSON it must fit into a request

    private static Column<FreezeView>[] Columns =>
    [
        new("name", row => row.Name),
        new("from") { Value = row => Next(row)?[period => period.Start], Words = row => Edge(row, Next(row)?.Value.Start, daysBack: 0) },
        new("until") { Value = row => Next(row)?[period => period.End], Words = row => Edge(row, Next(row)?.Value.End, daysBack: 1) },
        new("schedules", row => row.Schedules) { Rank = 1 },
        new("groups", row => row.Groups) { Rank = 2 },
        new("clusters", row => row.Clusters) { Rank = 3 },
        new("problem", row => row.Problem),
    ];

    public static Command Build()
    {
        var freezes = new NamedThings("freeze");
        var fields = new BodyOptions();
        var from = new TimeOption("--from", "Default: now. The first frozen day or time", MomentRole.Start) { IsZoneStored = true };
        var until = new TimeOption("--until", "The last frozen day, or the end", MomentRole.PeriodEnd) { IsZoneStored = true };
        fields.Text("--address", "The address of an .ics file, which the server reads each hour.", "URL", nameof(FreezeSpec.Url));
        fields.Text("--time-zone", "The time zone of days and times. Default: yours; for a calendar, the server's.",
            "ZONE", nameof(FreezeSpec.TimeZone));
        fields.List("--schedule", "Only for this schedule; may be repeated.", "SCHEDULE", nameof(FreezeSpec.Schedules));
        fields.List("--group", "Only for this group; may be repeated.", "GROUP", nameof(FreezeSpec.Groups));
        fields.List("--cluster", "Only in this cluster; may be repeated.", "CLUSTER", nameof(FreezeSpec.Clusters));
        var file = new Option<FileInfo>("--file") { Description = "An .ics file: each event is frozen.", HelpName = "FILE" };
        var set = freezes.About("set", "Create or replace a freeze.", async (call, name, path) =>
        {
            var body = new Body<FreezeSpec>(fields.Read(call.Parsed));
            var first = from.Read(call.Parsed);
            var last = until.ReadAfter(call.Parsed, first);
            var isZoneGiven = body[spec => spec.TimeZone] is not null;
            var hasRange = first is not null || last is not null;
            if (hasRange)
            {
                FreezeRange.Write(body, first, last, until.ZoneOf(call.Parsed));
            }

            string? calendar = null;
            if (call.Parsed.GetValue(file) is { } chosen)
            {
                calendar = Read(chosen);
            }

            body[spec => spec.Calendar] = calendar;
            var saved = (await call.Put<FreezeView>(path, body)).Value;
            if (!isZoneGiven && FreezeRange.OtherZone([first, last], saved.ServerTimeZone) is { } zones)
            {
                Sentences.Warn(zones);
            }

            if (saved.Periods is [])
            {
                return $"{name} is saved, but its calendar has no coming event.";
            }

            var zone = ZoneOf(saved) ?? Zones.Local();
            var periods = saved.Periods.Take(3).Select(period => FreezeRange.InWords(period.Start, period.End, zone)).ToArray();
            if (hasRange)
            {
                return $"{name} is saved. Frozen {periods[0]}.";
            }

            // An older server does not count events.
            var understood = saved.Understood is { Length: > 0 } counts ? $" Its calendar has {counts}." : null;
            return $"{name} is saved.{understood} Next frozen: {string.Join("; ", periods)}.";
        }, from, until, file);
        return CommandLine.Group(
            "freeze", "Freezes: times in which schedules install and reboot nothing.",
            freezes.List(call => freezes.Write(call, Columns)),
            fields.AddTo(set), freezes.Delete());
    }

    private static string Read(FileInfo file)
    {
        try
        {
            if (file.Length > MostBytes)
            {
                throw CtlFailure.Usage($"--file: it may have {MostBytes / 1000} kB at most. Give its --address instead.");
            }

            return SavedCalendar.Decode(File.ReadAllBytes(file.FullName));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw CtlFailure.Usage($"--file: {failure.Message}");
        }
    }

    private static TimeZoneInfo? ZoneOf(FreezeView freeze) => Zones.FindStored(freeze.Spec.TimeZone ?? string.Empty);

    // Whole days are named as days, by the freeze's own clock: one that ends at midnight ends with the day before.
    private static string? Edge(Answer<FreezeView> freeze, DateTimeOffset? edge, int daysBack)
    {
        if (edge is not { } instant)
        {
            return null;
        }

        if (ZoneOf(freeze.Value) is { } zone && TimeZoneInfo.ConvertTime(instant, zone) is { TimeOfDay.Ticks: 0 } midnight)
        {
            return midnight.AddDays(-daysBack).ToString("d MMM yyyy", CultureInfo.InvariantCulture);
        }

        return Times.Exact(instant, TimeForm.Minute);
    }

    private static Answer<Period>? Next(Answer<FreezeView> freeze) => freeze.Each(view => view.Periods).FirstOrDefault();
}
