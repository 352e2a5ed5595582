using System.CommandLine;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Tasks;

/// <summary><c>nannyctl history</c>.</summary>
internal static class HistoryCommand
{
    private const int LargestPage = 500;

    private static Column<HistoryEntry>[] CreateColumns(int idLength) =>
    [
        new("time", row => row.At) { Time = TimeForm.Minute },
        new("machine", row => row.Name),
        new("kind", row => row.Kind) { IsInTable = false },
        new("change", row => row.Text) { Words = row => Describe(row.Value), Lines = 5, Least = 30 },
        new("detail", row => row.Detail) { IsInTable = false },
        new("by", row => row.By) { Lines = 2 },
        new("task", row => row.Id) { Words = row => ShortIds.Begin(row.Value.Id, idLength), IsWhole = true },
    ];

    public static Command Build()
    {
        var machine = new Argument<string?>("NAME")
        {
            Description = "One guest, node or machine. Default: all.",
            HelpName = "NAME",
            Arity = ArgumentArity.ZeroOrOne,
        };
        machine.CompletionSources.Add(ServerNames.Machines);
        var package = new Option<string?>("--package") { Description = "Only packages with this in their name.", HelpName = "TEXT" };
        var since = new TimeOption("--since", "From when, or how far back", MomentRole.Past);
        var limit = new Option<int>("--limit") { Description = "The most entries.", HelpName = "NUMBER", DefaultValueFactory = _ => 50 };
        var command = new Command("history", "Show updates, repairs and reboots, newest first.")
        {
            machine, package, since, TimeOption.Zone(), limit, Listing.Option,
        };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var most = parsed.GetValue(limit);
            if (most < 1)
            {
                throw CtlFailure.Usage("--limit must be 1 or more.");
            }

            await since.SayOnStandardError(parsed);
            (string, string?)[] filters =
            [
                ("agent_id", parsed.GetValue(machine)), ("package", parsed.GetValue(package)),
                ("since", since.Read(parsed) is { } moment ? $"{moment.At.UtcDateTime:O}" : null),
            ];

            // One more than is shown tells whether older entries exist.
            var entries = await Read(server, filters, most + 1L, cancellation);
            var listing = Listing.For(parsed);
            var idLength = ShortIds.LengthFor(entries.Select(entry => entry.Value.Id));
            listing.Write(CreateColumns(idLength), [.. entries.Take(most)], "No change was found.");
            if (entries.Count > most)
            {
                await Console.Error.WriteLineAsync("There are older entries. To see them, raise --limit.");
            }

            return ExitCodes.Done;
        }));
        return command;
    }

    private static string Describe(HistoryEntry entry) => entry.Detail is null ? entry.Text : $"{entry.Text} ({entry.Detail})";

    private static async Task<List<Answer<HistoryEntry>>> Read(
        NannyServer server, (string, string?)[] filters, long count, CancellationToken cancellation)
    {
        var entries = new List<Answer<HistoryEntry>>();
        while (entries.Count < count)
        {
            var size = Math.Min(LargestPage, count - entries.Count);
            var before = entries.LastOrDefault()?.Value.Id;
            var address = NannyServer.Address("api/history", [.. filters, ("per_page", $"{size}"), ("before", before)]);
            var page = await server.List<HistoryEntry>(address, cancellation);
            entries.AddRange(page);
            if (page.Length < size)
            {
                break;
            }
        }

        return entries;
    }
}
