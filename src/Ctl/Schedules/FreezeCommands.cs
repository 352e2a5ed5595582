using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;

namespace NannyOrleans.Ctl.Schedules;

/// <summary><c>nannyctl freeze</c>.</summary>
internal static class FreezeCommands
{
    private const int MostBytes = 700_000; // as JSON it must fit into a request

    public static Command Build()
    {
        var freezes = new NamedThings("freeze");
        var fields = new BodyOptions();
        fields.Text("--from", "The first frozen day or time, such as 2026-12-20; now without it.", "TIME", "from");
        fields.Text("--until", "The last frozen day, or the time at which the freeze ends.", "TIME", "until");
        fields.Text("--address", "The address of an .ics file, which the server reads each hour.", "URL", "url");
        fields.Text("--time-zone", "The time zone of days and times; the server's without it.", "ZONE", "time_zone");
        fields.List("--schedule", "Only for this schedule; may be repeated.", "SCHEDULE", "schedules");
        fields.List("--group", "Only for this group; may be repeated.", "GROUP", "groups");
        fields.List("--cluster", "Only in this cluster; may be repeated.", "CLUSTER", "clusters");
        var file = new Option<FileInfo>("--file") { Description = "An .ics file: each event is frozen.", HelpName = "FILE" };
        var set = freezes.About("set", "Create or replace a freeze.", async (call, name, path) =>
        {
            var body = fields.Read(call.Parsed);
            string? calendar = null;
            if (call.Parsed.GetValue(file) is { } chosen)
            {
                calendar = Read(chosen);
            }

            body["calendar"] = calendar;
            var saved = await call.Put(path, body);
            if (Next(saved) is not { } next)
            {
                return $"{name} is saved, but its calendar has no coming event.";
            }

            if (Dates(saved) is { } dates)
            {
                return $"{name} is saved. Frozen {dates}.";
            }

            return $"{name} is saved. Next frozen: {Time(next["start"])} to {Time(next["end"])}.";
        }, file);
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

            return File.ReadAllText(file.FullName);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw CtlFailure.Usage($"--file: {failure.Message}");
        }
    }

    private static string? Dates(JsonObject freeze) => Listing.Plain((freeze["dates"] as JsonArray)?.FirstOrDefault());

    // Whole days are named as days, by the freeze's own clock: one that ends at midnight ends with the day before.
    private static string? Edge(JsonObject freeze, string edge, int daysBack)
    {
        if (Times.Read(Next(freeze)?[edge]) is not { } instant)
        {
            return null;
        }

        if (TimeZoneInfo.TryFindSystemTimeZoneById(Listing.Plain(freeze["spec"]?["time_zone"]) ?? string.Empty, out var zone)
            && TimeZoneInfo.ConvertTime(instant, zone) is { TimeOfDay.Ticks: 0 } midnight)
        {
            return midnight.AddDays(-daysBack).ToString("d MMM yyyy", CultureInfo.InvariantCulture);
        }

        return instant.ToLocalTime().ToString("d MMM yyyy HH:mm", CultureInfo.InvariantCulture);
    }

    private static JsonNode? Next(JsonObject freeze) => freeze["periods"]!.AsArray().FirstOrDefault();

    private static string Time(JsonNode? value) => Times.Exact(Times.Read(value)!.Value, TimeForm.Minute);
}
