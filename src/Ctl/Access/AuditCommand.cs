using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;

namespace NannyOrleans.Ctl.Access;

/// <summary><c>nannyctl audit</c></summary>
internal static class AuditCommand
{
    private static readonly Column[] Columns =
    [
        new("time", row => row["at"]) { Time = TimeForm.Minute }, new("who", row => row["actor"]), new("action", row => row["action"]),
        new("target", row => row["target"]),
        new("result", row => row["result"]), new("detail", row => row["detail"]) { Rank = 2 }, new("address", row => row["address"])
        {
            Rank = 1,
        },
    ];

    public static Command Build()
    {
        var filters = new (string Field, Option<string?> Option)[]
        {
            ("actor", new("--who") { Description = "Who, as the list has it, such as 'person admin'.", HelpName = "ACTOR" }),
            ("action", new("--action") { Description = "What was done, such as start-patch.", HelpName = "ACTION" }),
            ("target", new("--target") { Description = "To what, exactly as the list has it.", HelpName = "TARGET" }),
            ("result", new("--result") { Description = "What came of it, such as done or forbidden.", HelpName = "RESULT" }),
        };
        var since = new Option<string?>("--since") { Description = $"Since when: {Times.Typable}.", HelpName = "TIME" };
        var limit = new Option<int>("--limit")
        {
            Description = "How many entries at most, 1 to 1000; 100 without it.",
            HelpName = "NUMBER",
            DefaultValueFactory = _ => 100,
        };
        var command =
            new Command("audit",
                "Show the audit log, newest first: who did what to which thing. Takes an administrator.") { since, limit, Listing.Option };
        foreach (var (_, option) in filters)
        {
            command.Options.Add(option);
        }

        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var query = filters.Select(filter => (filter.Field, Value: parsed.GetValue(filter.Option)))
                .Where(filter => filter.Value is not null)
                .Select(filter => $"&{filter.Field}={Uri.EscapeDataString(filter.Value!)}");
            var from = parsed.GetValue(since) is { } text
                ? Times.Typed(text, TimeProvider.System.GetUtcNow(), back: true)
                    ?? throw CtlFailure.Usage($"--since: '{text}' is no time. It can be {Times.Typable}.")
                : (DateTimeOffset?)null;
            var entries = await server.Get<IReadOnlyList<JsonObject>>(
                $"api/audit?limit={parsed.GetValue(limit)}{string.Concat(query)}{(from is { } at ? $"&from={at.UtcDateTime:O}" : string.Empty)}", cancellation);
            Listing.For(parsed).Write(Columns, entries, "There are no such entries.");
            return ExitCodes.Done;
        }));
        return command;
    }
}
