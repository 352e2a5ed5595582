using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Updates;

/// <summary>The images and applications of machines.</summary>
internal static class ApplicationCommands
{
    private const string None = "No such images or applications are known. Machines that are not checked are missing here; "
        + "nannyctl machines shows them.";

    private static readonly Column[] Columns =
    [
        new("machine", row => row["machine"]),
        new("name", row => row["name"]) { IsWhole = true },
        new("state", row => row["state"]) { Words = StateWords, IsState = true },
        Version("installed") with { Rank = 2 },
        Version("newest") with { Rank = 1 },
        Version("origin") with { Rank = 3 },
        new("checked_at", row => row["checked_at"]) { Title = "checked", Time = TimeForm.Minute, Rank = 4 },
        new("source", row => row["source"]) { IsInTable = false },
        new("held", row => row["held"]) { IsInTable = false },
        new("left_alone", row => row["left_alone"]) { IsInTable = false },
        new("accepted", row => row["accepted"]) { IsInTable = false },
        new("reason", row => row["reason"]) { IsInTable = false },
    ];

    public static Command Build()
    {
        var applications = List("applications", "List images and applications, and whether each has a newer version.");
        applications.Subcommands.Add(List("list", "List images and applications, and whether each has a newer version."));
        return applications;
    }

    /// <summary>A column of versions. A table has 12 digits of a digest.</summary>
    public static Column Version(string name, string? field = null) => new(name, row => row[field ?? name])
    {
        Words = row => Listing.Plain(row[field ?? name]) is { } version ? DigestText.Shorten(version) : null,
    };

    private static Command List(string name, string description)
    {
        var where = new ListedMachines(withoutMachine: "all");
        var state = new Option<string[]>("--state")
        {
            Description = "Only this state, such as newer. Repeat it for any of several states.",
            HelpName = "STATE",
        };
        state.CompletionSources.Add(
            "newer", "current", "unknown", "built-locally", "pinned", "managed", "unauthorized", "rate-limited", "no-answer");
        var source = new Option<string?>("--source") { Description = "Only compose, podman or application.", HelpName = "SOURCE" };
        source.CompletionSources.Add(KnownUpdateSources.Names);
        var command = new Command(name, description) { where.Machine, state, source, where.Cluster, where.Tags, Listing.Option };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var states = string.Join(',', parsed.GetValue(state) ?? []);
            var rows = await where.Read(
                new(server, parsed, cancellation), "api/applications", ("state", states), ("source", parsed.GetValue(source)));
            var listing = Listing.For(parsed);
            listing.Write(Columns, rows, None);
            SayReasons(listing, rows);
            return ExitCodes.Done;
        }));
        return command;
    }

    // Each reason once, below the table: a column would cut off the cure.
    private static void SayReasons(Listing listing, IReadOnlyList<JsonObject> rows)
    {
        const int MostReasons = 10;
        const int MostNames = 3;
        var reasons = rows.Where(row => row["reason"] is not null).GroupBy(row => Listing.Plain(row["reason"])).ToArray();
        foreach (var alike in reasons.Take(MostReasons))
        {
            var names = alike.Take(MostNames).Select(row => $"{Listing.Plain(row["name"])} on {Listing.Plain(row["machine"])}");
            var more = alike.Count() > MostNames ? $" and {alike.Count() - MostNames} more" : string.Empty;
            listing.Say($"{string.Join(", ", names)}{more}: {alike.Key}");
        }

        if (reasons.Length > MostReasons)
        {
            listing.Say("There are more reasons. Name a machine, or use --output csv.");
        }
    }

    private static string StateWords(JsonObject row)
    {
        var isImage = KnownUpdateSources.VersionsAreDigests(Listing.Plain(row["source"]));
        var state = Listing.Plain(row["state"]) switch
        {
            "current" => isImage ? "newest of its tag" : "newest",
            "unknown" or null => "not known",
            var other => other.Replace('-', ' '),
        };
        if (row["accepted"] is not null)
        {
            return $"{state}, accepted";
        }

        if (row["held"]?.GetValue<bool>() is true)
        {
            return $"{state}, held";
        }

        return state is "newer" && row["left_alone"] is not null ? "newer, left alone" : state;
    }
}
