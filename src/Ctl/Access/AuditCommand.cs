using System.CommandLine;
using NannyOrleans.Contracts.Audit;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Typos;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Access;

/// <summary><c>nannyctl audit</c></summary>
internal static class AuditCommand
{
    private static Column<AuditView>[] Columns(AuditNames? names) =>
    [
        new("time", row => row.At) { Time = TimeForm.Minute },
        new("who", row => row.Actor) { Words = names is null ? null : names.Who, Least = 14 },
        new("action", row => row.Action) { Least = 20 },
        new("target", row => row.Target) { Words = names is null ? null : names.Target },
        new("result", row => row.Result),
        new("detail", row => row.Detail) { Rank = 1, Lines = 3, Least = 30 },
        new("address", row => row.Address) { Rank = 2 },
    ];

    public static Command Build()
    {
        var who = new Option<string?>("--who") { Description = "A user's name, or system, nobody, or 'agent ID'.", HelpName = "NAME" };
        who.CompletionSources.Add(ServerNames.People);
        var filters = new (string Field, Option<string?> Option)[]
        {
            ("actor", who),
            ("action", new("--action") { Description = "What was done, such as sign-in.", HelpName = "ACTION" }),
            ("target", new("--target") { Description = "What it was done to, exactly as -o json shows it.", HelpName = "TARGET" }),
            ("result", new("--result") { Description = "The result, such as done or forbidden.", HelpName = "RESULT" }),
        };
        var since = new TimeOption("--since", "From when, or how far back", MomentRole.Past);

        // The name --until is released. In all other commands it includes its day.
        var until = new TimeOption("--before", "Only entries before this day or time", MomentRole.Past) { Aliases = { "--until" } };
        var export = new Option<string?>("--export")
        {
            Description = "Save all entries of that time, with their hashes: as CSV if the file's name ends with .csv, else as JSON lines.",
            HelpName = "FILE",
        };
        var limit = new Option<int>("--limit")
        {
            Description = "The most entries, 1 to 1000.",
            HelpName = "NUMBER",
            DefaultValueFactory = _ => 100,
        };
        var command = new Command("audit", "Show the audit log, newest first: who did what. For administrators.")
        {
            since, until, TimeOption.Zone(), limit, export, Listing.Option,
        };
        foreach (var (_, option) in filters)
        {
            command.Options.Add(option);
        }

        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            (string, string?)[] period = [("from", await TimeOf(parsed, since)), ("to", await TimeOf(parsed, until))];
            var query = filters.Select(filter => (filter.Field, Value: parsed.GetValue(filter.Option))).ToArray();
            if (parsed.GetValue(export) is { } file)
            {
                if (query.Any(filter => filter.Value is not null))
                {
                    throw CtlFailure.Usage("--export saves all entries of a time. Only --since and --before go with it.");
                }

                var address = NannyServer.Address("api/audit/export", [.. period, ("format", Downloads.FormatOf(file, "csv"))]);
                await Downloads.Save(server, address, file, cancellation);
                return ExitCodes.Done;
            }

            var entries = await server.List<AuditView>(
                NannyServer.Address("api/audit", [("limit", $"{parsed.GetValue(limit)}"), .. query, .. period]), cancellation);
            if (entries.Length is 0 && AuditNames.PersonOf(parsed.GetValue(who)) is { } person)
            {
                await KnownNames.WarnOfPerson(server, person, cancellation);
            }

            var listing = Listing.For(parsed);
            var names = listing.IsTable && entries.Length > 0 ? await AuditNames.Read(server, cancellation) : null;
            listing.Write(Columns(names), entries, "There are no such entries.");
            return ExitCodes.Done;
        }));
        return command;
    }

    private static async Task<string?> TimeOf(ParseResult parsed, TimeOption option)
    {
        await option.SayOnStandardError(parsed);
        return option.Read(parsed) is { } moment ? $"{moment.At.UtcDateTime:O}" : null;
    }
}
