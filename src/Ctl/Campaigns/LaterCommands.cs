using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;

namespace NannyOrleans.Ctl.Campaigns;

/// <summary>Rolling updates that start later: <c>--at</c>, <c>planned</c> and <c>cancel</c>.</summary>
internal static class LaterCommands
{
    private const string Path = "api/campaigns/planned";

    private static readonly string[] Forms = ["yyyy-MM-dd HH:mm", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd'T'HH:mm:ssK"];

    /// <summary>The option <c>--at</c>.</summary>
    public static Option<DateTimeOffset?> At(string description) => new("--at")
    {
        Description = $"{description} Such as 03:00 or \"2027-01-31 03:00\" in local time, or 2027-01-31T02:00Z.",
        HelpName = "TIME",
        CustomParser = result =>
        {
            var at = Read(result.Tokens[0].Value, DateTimeOffset.Now, TimeZoneInfo.Local);
            if (at is null)
            {
                result.AddError("--at must be a time such as 03:00, \"2027-01-31 03:00\" or 2027-01-31T02:00Z.");
            }

            return at;
        },
    };

    /// <summary>The instant that a text means; a time of day is the next such time. Null for what is no time.</summary>
    public static DateTimeOffset? Read(string text, DateTimeOffset now, TimeZoneInfo zone)
    {
        if (TimeOnly.TryParseExact(text, "H:mm", CultureInfo.InvariantCulture, DateTimeStyles.None, out var time))
        {
            var today = TimeZoneInfo.ConvertTime(now, zone).Date + time.ToTimeSpan();
            return Local(today) > now ? Local(today) : Local(today.AddDays(1));
        }

        if (!DateTime.TryParseExact(text, Forms, CultureInfo.InvariantCulture, DateTimeStyles.AdjustToUniversal, out var at)
            || at.Year is < 2000 or > 9000)
        {
            return null;
        }

        return at.Kind is DateTimeKind.Utc ? new DateTimeOffset(at) : Local(at);

        DateTimeOffset Local(DateTime wall) => new(wall, zone.GetUtcOffset(wall));
    }

    /// <summary>Adds the time of the start to a request, if there is one.</summary>
    public static JsonObject With(JsonObject body, DateTimeOffset? at)
    {
        if (at is { } start)
        {
            body["start_at"] = start.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
        }

        return body;
    }

    public static Command Planned()
    {
        var command =
            new Command("planned", "List the rolling updates that start later, and those that could not start.") { Listing.Option };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var names = await NamesOfClusters(server, cancellation);
            Column[] columns =
            [
                new("cluster", row => names.GetValueOrDefault(Listing.Plain(row["cluster"])!, Listing.Plain(row["cluster"])!)),
                new("start", row => row["start_at"]) { Time = TimeForm.Minute },
                new("status", row => row["status"]),
                new("id", row => row["id"]) { IsWhole = true, Rank = 1 },
                new("reason", row => row["reason"]) { Rank = 2 },
            ];
            var all = await server.Get<IReadOnlyList<JsonObject>>(Path, cancellation);
            Listing.For(parsed).Write(columns, all, none: "No rolling update is planned.");
            return ExitCodes.Done;
        }));
        return command;
    }

    public static Command Cancel(Argument<string> cluster)
    {
        var id = new Argument<string?>("ID") { Description = "Which one, if several are planned.", Arity = ArgumentArity.ZeroOrOne };
        var command = new Command("cancel", "Cancel a rolling update that has not started yet.") { cluster, id };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var found = await server.Get<Cluster>($"api/clusters/{Uri.EscapeDataString(parsed.GetValue(cluster)!)}", cancellation);
            var all = await server.Get<IReadOnlyList<Planned>>(Path, cancellation);
            var meant = all.Where(planned => planned.Cluster == found.Id && IsMeant(planned, parsed.GetValue(id))).ToArray();
            if (meant is [])
            {
                throw new CtlFailure($"No such rolling update of {found.Name} is planned. To stop one that runs, use end.");
            }

            if (meant is not [var only])
            {
                var lines = meant.Select(planned => $"{Clock(planned.StartAt)}  {planned.Id}");
                throw CtlFailure.Usage($"Several are planned for {found.Name}. Name one by its id:\n{string.Join('\n', lines)}");
            }

            await server.Do(HttpMethod.Post, $"{Path}/{Uri.EscapeDataString(only.Id)}/cancel", null, cancellation);
            Console.WriteLine(Safe.Line($"The rolling update of {found.Name} at {Clock(only.StartAt)} is cancelled."));
            return ExitCodes.Done;
        }));
        return command;

        static bool IsMeant(Planned planned, string? id) => id is null ? planned.Status is "waiting" : planned.Id == id;
    }

    /// <summary>A line for each planned rolling update of a cluster, or of all.</summary>
    public static async Task<IEnumerable<string>> Lines(NannyServer server, string? cluster, CancellationToken cancellation)
    {
        IReadOnlyList<Planned> all;
        try
        {
            all = await server.Get<IReadOnlyList<Planned>>(Path, cancellation);
        }
        catch (CtlFailure failure)
        {
            return [$"Planned rolling updates are not known: {failure.Message}"];
        }

        var names = all.Count is 0 ? [] : await NamesOfClusters(server, cancellation);
        return all.Where(planned => cluster is null || cluster == planned.Cluster || cluster == NameOf(planned)).Select(Line);

        string NameOf(Planned planned) => names.GetValueOrDefault(planned.Cluster, planned.Cluster);

        string Line(Planned planned) =>
            $"{(planned.Status is "waiting" ? "Planned" : "Not started")}: {NameOf(planned)} at {Clock(planned.StartAt)}. {planned.Reason}"
                .TrimEnd();
    }

    /// <summary>An instant in local time, to the minute.</summary>
    public static string Clock(DateTimeOffset at) => at.ToLocalTime().ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture);

    private static async Task<Dictionary<string, string>> NamesOfClusters(NannyServer server, CancellationToken cancellation) =>
        (await server.Get<IReadOnlyList<Cluster>>("api/clusters", cancellation)).ToDictionary(known => known.Id, known => known.Name);
}
