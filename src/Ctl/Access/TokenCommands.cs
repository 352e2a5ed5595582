using System.CommandLine;
using NannyOrleans.Contracts.Accounts;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Access;

/// <summary><c>nannyctl tokens</c></summary>
internal static class TokenCommands
{
    private const string Path = "api/tokens";

    private static readonly Option<string?> Person = new("--person")
    {
        Description = "Another user's tokens, by user name. For administrators.",
        HelpName = "NAME",
    };

    private static Column<PersonalTokenView>[] Columns =>
    [
        new("id", row => row.Id) { IsId = true },
        new("name", row => row.Name),
        new("scopes", row => row.Scopes) { Lines = 3 },
        new("expires", row => row.ExpiresAt) { Time = TimeForm.Minute },
        new("last_used", row => row.LastUsedAt) { Time = TimeForm.Minute, Rank = 1 },
    ];

    public static Command Build() =>
        CommandLine.Group("tokens", "List, create or revoke access tokens for scripts and other programs.",
            List(), Create(), Revoke());

    private static Command List()
    {
        var command = new Command("list", "List your tokens. Their secrets are not shown.") { Person, Listing.Option };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            Listing.For(parsed).Write(Columns, await server.List<PersonalTokenView>($"{Path}{Of(parsed)}", cancellation),
                "There are no tokens yet. nannyctl tokens create makes one.");
            return ExitCodes.Done;
        }));
        return command;
    }

    private static Command Create()
    {
        var name = new Argument<string>("NAME") { Description = "What it is for.", HelpName = "NAME" };
        var scopes = new Option<string[]>("--scope")
        {
            Description = "view, operate, approve, administer or force; may be repeated.",
            HelpName = "SCOPE",
            Required = true,
        };
        var until = new TimeOption("--until", "Its last day, or its end, within a year", MomentRole.End) { Required = true };
        var command = new Command("create", "Create a token and print it, once.") { name, scopes, until, TimeOption.Zone() };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var end = WithinAYear(until.Read(parsed)!, TimeProvider.System.GetUtcNow());
            var request = new PersonalTokenRequest
            {
                Name = parsed.GetValue(name),
                Scopes = parsed.GetValue(scopes),
                ExpiresAt = Times.ForServer(end.At),
            };
            var made = await server.Post<PersonalTokenView>(Path, Body.Of(request), cancellation);
            Console.WriteLine(Safe.Line(made.Value.Token));

            // Standard output has the token alone, for scripts.
            await Console.Error.WriteLineAsync($"The token works until {end.InWords()}.");
            return ExitCodes.Done;
        }));
        return command;
    }

    private static Command Revoke()
    {
        var id = new Argument<string>("ID") { Description = "The token's id, or the beginning of it.", HelpName = "ID" };
        var command = new Command("revoke", "Revoke a token. It stops working within 5 seconds.") { id, Person };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var tokens = (await server.List<PersonalTokenView>($"{Path}{Of(parsed)}", cancellation)).Values();
            var meant = ShortIds.Find(parsed.GetRequiredValue(id), tokens.Select(token => token.Id), "token");
            await server.Do(HttpMethod.Delete, $"{Path}/{Uri.EscapeDataString(meant)}{Of(parsed)}", null, cancellation);
            Console.WriteLine(Safe.Line($"The token {tokens.First(token => token.Id == meant).Name} is revoked."));
            return ExitCodes.Done;
        }));
        return command;
    }

    private static string Of(ParseResult parsed) =>
        parsed.GetValue(Person) is { } person ? $"?person={Uri.EscapeDataString(person)}" : string.Empty;

    // Scripts name the day in a year. Its last second is more than a year ahead, so such a token ends when that day begins.
    private static Moment WithinAYear(Moment end, DateTimeOffset now)
    {
        if (end.WholeDay is not { } day || end.At <= now.AddYears(1))
        {
            return end;
        }

        return end with { At = Zones.ToInstant(day.ToDateTime(TimeOnly.MinValue), end.Zone) };
    }
}
