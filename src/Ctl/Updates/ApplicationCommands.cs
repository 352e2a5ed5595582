using System.CommandLine;
using System.Linq.Expressions;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Updates;

/// <summary>The images and applications of machines.</summary>
internal static class ApplicationCommands
{
    private const string None = "No such images or applications are known. Machines that are not checked are missing here; "
        + "nannyctl machines shows them.";

    private static Column<ApplicationRow>[] Columns =>
    [
        new("machine", row => row.Machine),
        new("name", row => row.Name) { IsWhole = true },
        new("state", row => row.State) { Words = StateWords, IsState = true },
        Version<ApplicationRow>("installed", row => row.Installed) with { Rank = 2 },
        Version<ApplicationRow>("newest", row => row.Newest) with { Rank = 1 },
        Version<ApplicationRow>("origin", row => row.Origin) with { Rank = 3 },
        new("checked_at", row => row.CheckedAt) { Title = "checked", Time = TimeForm.Minute, Rank = 4 },
        new("source", row => row.Source) { IsInTable = false },
        new("held", row => row.Held) { IsInTable = false },
        new("left_alone", row => row.LeftAlone) { IsInTable = false },
        new("accepted", row => row.Accepted) { IsInTable = false },
        new("reason", row => row.Reason) { IsInTable = false },
        new("newer_tag", row => row.NewerTag!.Tag) { IsInTable = false },
        new("tag_file", row => row.NewerTag!.File) { IsInTable = false },
        new("tag_line", row => row.NewerTag!.Line) { IsInTable = false },
        new("due_at", row => row.DueAt) { IsInTable = false },
        new("release_notes", row => row.ReleaseNotes) { IsInTable = false },
    ];

    public static Command Build()
    {
        var applications = List("applications", "List images and applications, and whether each has a newer version.");
        applications.Subcommands.Add(List("list", "List images and applications, and whether each has a newer version."));
        return applications;
    }

    /// <summary>A column of versions. A table has 12 digits of a digest.</summary>
    public static Column<T> Version<T>(string name, Expression<Func<T, object?>> member)
        where T : class => new(name, member) { Words = row => row.Text(member) is { } version ? DigestText.Shorten(version) : null };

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
        source.CompletionSources.Add(_ => UpdateSourceList.ItemPrefixes.Select(prefix => prefix.Source));
        var command = new Command(name, description) { where.Machine, state, source, where.Cluster, where.Tags, Listing.Option };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var states = string.Join(',', parsed.GetValue(state) ?? []);
            var rows = await where.Read<ApplicationRow>(
                new(server, parsed, cancellation), "api/applications", row => row.AgentId,
                ("state", states), ("source", parsed.GetValue(source)));
            var listing = Listing.For(parsed);
            listing.Write(Columns, rows, None);
            SayReasons(listing, rows.Select(row => row.Value));
            return ExitCodes.Done;
        }));
        return command;
    }

    // Each reason once, below the table: a column would cut off the cure.
    private static void SayReasons(Listing listing, IEnumerable<ApplicationRow> rows)
    {
        const int MostReasons = 10;
        const int MostNames = 3;
        var reasons = rows.Where(row => row.Reason is not null)
            .OrderBy(row => row is { State: ApplicationState.Current, NewerTag: not { Optional: false } })
            .GroupBy(row => row.Reason).ToArray();
        foreach (var alike in reasons.Take(MostReasons))
        {
            string[] names = [.. alike.Select(row => $"{row.Name} on {row.Machine}")];
            listing.Say($"{Wording.FirstOf(names, MostNames)}: {alike.Key}");
        }

        if (reasons.Length > MostReasons)
        {
            listing.Say("There are more reasons. Name a machine, or use --output csv.");
        }
    }

    private static string StateWords(Answer<ApplicationRow> answer)
    {
        var row = answer.Value;
        var state = row.State switch
        {
            ApplicationState.Current when row.NewerTag is { Optional: false } => "newer tag",
            ApplicationState.Current => UpdateSourceKind.Of(row.Source).VersionsAreDigests ? "newest of its tag" : "newest",
            ApplicationState.Unknown => "not known",
            _ => answer.Text(item => item.State)?.Replace('-', ' ') ?? "not known",
        };
        if (row.Accepted is not null)
        {
            return $"{state}, accepted";
        }

        if (row.Held)
        {
            return $"{state}, held";
        }

        return row is { State: ApplicationState.Newer, LeftAlone: not null } ? "newer, left alone" : state;
    }
}
