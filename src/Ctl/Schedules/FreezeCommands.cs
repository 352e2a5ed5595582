using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Schedules;

/// <summary><c>nannyctl freeze</c>.</summary>
internal static class FreezeCommands
{
    private const int MostBytes = 700_000; // as JSON it must fit into a request

    public static Command Build()
    {
        var freezes = new NamedThings("freeze");
        var fields = new BodyOptions();
        var from = new TimeOption("--from", "Default: now. The first frozen day or time", MomentRole.Start) { IsZoneStored = true };
        var until = new TimeOption("--until", "The last frozen day, or the end", MomentRole.PeriodEnd) { IsZoneStored = true };
        fields.Text("--address", "The address of an .ics file, which the server reads each hour.", "URL", "url");
        fields.Text("--time-zone", "The time zone of days and times. Default: yours; for a calendar, the server's.", "ZONE", "time_zone");
        fields.List("--schedule", "Only for this schedule; may be repeated.", "SCHEDULE", "schedules");
        fields.List("--group", "Only for this group; may be repeated.", "GROUP", "groups");
        fields.List("--cluster", "Only in this cluster; may be repeated.", "CLUSTER", "clusters");
        var file = new Option<FileInfo>("--file") { Description = "An .ics file: each event is frozen.", HelpName = "FILE" };
        var set = freezes.About("set", "Create or replace a freeze.", async (call, name, path) =>
        {
            var body = fields.Read(call.Parsed);
            var first = from.Read(call.Parsed);
            var last = until.Read(call.Parsed);
            var isZoneGiven = body["time_zone"] is not null;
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

            body["calendar"] = calendar;
            var saved = await call.Put(path, body);
            if (!isZoneGiven && FreezeRange.OtherZone([first, last], Listing.Plain(saved["server_time_zone"])) is { } zones)
            {
                Sentences.Warn(zones);
            }

            if (Next(saved) is null)
            {
                return $"{name} is saved, but its calendar has no coming event.";
            }

            var periods = saved["periods"]!.AsArray().Take(3).Select(period => InWords(period!, ZoneOf(saved) ?? Zones.Local())).ToArray();
            if (hasRange)
            {
                return $"{name} is saved. Frozen {periods[0]}.";
            }

            // An older server does not count events.
            var understood = Listing.Plain(saved["understood"]) is { Length: > 0 } counts ? $" Its calendar has {counts}." : null;
            return $"{name} is saved.{understood} Next frozen: {string.Join("; ", periods)}.";
        }, from, until, file);
        return CommandLine.Group(
            "freeze", "Freezes: times in which schedules install and restart nothing.",
            freezes.List(
                Column.Of("name"), new("from", row => Next(row)?["start"]) { Words = row => Edge(row, "start", daysBack: 0) },
                new("until", row => Next(row)?["end"]) { Words = row => Edge(row, "end", daysBack: 1) },
                Column.Of("schedules", 1), Column.Of("groups", 2), Column.Of("clusters", 3), Column.Of("problem")),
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

    private static string InWords(JsonNode period, TimeZoneInfo zone) =>
        FreezeRange.InWords(Times.Read(period["start"])!.Value, Times.Read(period["end"])!.Value, zone);

    private static TimeZoneInfo? ZoneOf(JsonObject freeze) => Zones.FindStored(Listing.Plain(freeze["spec"]?["time_zone"]) ?? string.Empty);

    // Whole days are named as days, by the freeze's own clock: one that ends at midnight ends with the day before.
    private static string? Edge(JsonObject freeze, string edge, int daysBack)
    {
        if (Times.Read(Next(freeze)?[edge]) is not { } instant)
        {
            return null;
        }

        if (ZoneOf(freeze) is { } zone && TimeZoneInfo.ConvertTime(instant, zone) is { TimeOfDay.Ticks: 0 } midnight)
        {
            return midnight.AddDays(-daysBack).ToString("d MMM yyyy", CultureInfo.InvariantCulture);
        }

        return instant.ToLocalTime().ToString("d MMM yyyy HH:mm", CultureInfo.InvariantCulture);
    }

    private static JsonNode? Next(JsonObject freeze) => freeze["periods"]!.AsArray().FirstOrDefault();
}
