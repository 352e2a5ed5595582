using System.CommandLine;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Vulnerabilities;

/// <summary><c>nannyctl cve</c></summary>
internal static class CveCommand
{
    private const int MostNumbers = 200;

    private static Column<CveRow>[] Columns =>
    [
        new("cve", row => row.Cve),
        new("verdict", row => row.Verdict),
        new("machine", row => row.Machine),
        new("agent_id", row => row.AgentId),
        new("state", row => row.State),
        new("source", row => row.Source),
        new("installed", row => row.Installed),
        new("fixed", row => row.Fixed),
        new("accepted_until", row => row.AcceptedUntil),
        new("reason", row => row.Reason),
        new("data_at", row => row.DataAt),
        new("not_compared", row => row.NotCompared),
    ];

    public static Command Build()
    {
        var numbers = CommandLine.WithoutOptions(new("CVE")
        {
            Description = "One or more numbers, such as CVE-2024-3094, or addresses of their pages.",
            HelpName = "CVE",
            Arity = ArgumentArity.OneOrMore,
        });
        var cluster = new Option<string?>("--cluster")
        {
            Description = "Only this cluster, by name or id.",
            HelpName = "CLUSTER",
            CompletionSources = { ServerNames.Clusters },
        };
        var json = new Option<bool>("--json") { Description = "The same as -o json.", Arity = ArgumentArity.Zero };
        var command = new Command(
            "cve", "Say which machines a vulnerability affects, and what closes it. Exit code 0: none, 3: affected, 4: not known.")
        {
            numbers, cluster, json, Listing.Option,
        };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var answers = new List<Answer<CveReport>>();
            foreach (var number in Read(parsed.GetRequiredValue(numbers)))
            {
                var path = NannyServer.Address(
                    $"api/vulnerabilities/{Uri.EscapeDataString(number)}", ("cluster", parsed.GetValue(cluster)));
                answers.Add(await FindingWords.OfNewServer(server.Get<CveReport>(path, cancellation)));
            }

            var reports = answers.Values();
            var listing = Listing.For(parsed, parsed.GetValue(json) ? OutputForm.Json : null);
            if (listing.IsTable)
            {
                var hasCommands = reports.Any(report => report.Answers.Any(answer => answer.Holes.Any(hole => hole.Fixed is not null)));
                Write(listing, reports, hasCommands ? await FixCommands.Read(server, cancellation) : new([]));
            }
            else if (!listing.Write(answers))
            {
                listing.Write(Columns, [.. answers.SelectMany(RowsOf).Select(Answer.Of)], none: null);
            }

            return ExitCode([.. reports.Select(report => report.Verdict)]);
        }));
        return command;
    }

    /// <summary>The worst verdict counts. One that this program does not know is never a success.</summary>
    public static int ExitCode(IReadOnlyList<string> verdicts)
    {
        if (verdicts.Contains(CveVerdict.Affected))
        {
            return ExitCodes.NotAll;
        }

        return verdicts.All(verdict => verdict is CveVerdict.NotAffected) ? ExitCodes.Done : ExitCodes.NotKnown;
    }

    /// <summary>
    /// The numbers that were typed. They may be a pasted list, and a shell may have split one of them at its blanks. A word that
    /// belongs to no number is refused: the answer would be for fewer numbers than were meant.
    /// </summary>
    public static string[] Read(IEnumerable<string> typed)
    {
        var words = typed.SelectMany(text => text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
            .SelectMany(word => word.Contains("://", StringComparison.Ordinal) ? [word] : word.Split([',', ';']))
            .Where(word => word.Length > 0).ToArray();
        var numbers = new List<string>();
        var at = 0;
        do
        {
            var (number, length) = NumberAt(words, at);
            numbers.Add(number);
            at += length;
        }
        while (at < words.Length && numbers.Count <= MostNumbers);

        if (numbers.Count > MostNumbers)
        {
            throw CtlFailure.Usage($"CVE: give {MostNumbers} numbers at most.");
        }

        return [.. numbers.Distinct()];
    }

    private static (string Number, int Words) NumberAt(string[] words, int at)
    {
        const int MostWords = 5; // CVE - 2024 - 3094
        var alone = CveNumbers.Read(words.ElementAtOrDefault(at));
        if (alone.Problem is null)
        {
            return (alone.Value, 1);
        }

        for (var length = 2; length <= MostWords && at + length <= words.Length; length++)
        {
            var parts = words[at..(at + length)];
            var together = CveNumbers.Read(string.Join(' ', parts));
            if (together.Problem is null && Digits(together.Value) == Digits(string.Concat(parts)) && IsBeginning(parts[0]))
            {
                return (together.Value, length);
            }
        }

        throw CtlFailure.Usage($"CVE: {alone.Problem}");

        static string Digits(string text) => string.Concat(text.Where(char.IsAsciiDigit));

        static bool IsBeginning(string word) => char.IsAsciiDigit(word[0]) || word.StartsWith("CVE", StringComparison.OrdinalIgnoreCase);
    }

    private static void Write(Listing listing, CveReport[] reports, FixCommands commands)
    {
        foreach (var line in reports.SelectMany(report => CveText.Lines(report, commands).Prepend(string.Empty)).Skip(1))
        {
            if (line.StartsWith(CveText.CommandStart, StringComparison.Ordinal))
            {
                listing.SayWhole(line);
            }
            else
            {
                listing.Say(line);
            }
        }
    }

    // A number that affects no machine has a row too.
    private static IEnumerable<CveRow> RowsOf(Answer<CveReport> whole)
    {
        var report = whole.Value;
        var ofNumber = new CveRow(report.Cve, report.Verdict, report.WhyUnknown, report.DataAt is { } at ? Times.ForServer(at) : null)
        {
            NotCompared = UncomparedSoftware.Sentence(report.NotCompared),
        };
        var rows =
            from answer in whole.Each(all => all.Answers)
            from machine in answer.Value.Machines
            from finding in answer.Each(alike => alike.Holes).DefaultIfEmpty()
            select ofNumber with
            {
                Machine = machine.Name,
                AgentId = machine.AgentId,
                State = finding?.Text(row => row.State) ?? answer.Text(alike => alike.State),
                Source = finding?.Value.Source,
                Installed = finding?.Value.Installed,
                Fixed = finding?.Value.Fixed,
                AcceptedUntil = finding?.Value.Accepted is { } risk ? Times.ForServer(risk.Until) : null,
                Reason = answer.Value.Reason ?? report.WhyUnknown,
            };
        return rows.DefaultIfEmpty(ofNumber);
    }

    private sealed record CveRow(
        string Cve, string Verdict, string? Reason, string? DataAt, string? Machine = null, string? AgentId = null, string? State = null,
        string? Source = null, string? Installed = null, string? Fixed = null, string? AcceptedUntil = null, string? NotCompared = null);
}
