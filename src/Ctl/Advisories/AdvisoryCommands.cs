using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Schedules;

namespace NannyOrleans.Ctl.Advisories;

/// <summary><c>nannyctl advisories</c>.</summary>
internal static class AdvisoryCommands
{
    public const string Path = "api/advisories";

    private static readonly Column[] Columns =
    [
        Column.Of("name") with { IsWhole = true },
        new("state", row => State(row)) { IsState = true },
        Column.Of("data_at") with { Title = "data from", Time = TimeForm.Minute },
        Column.Of("entries", rank: 1),
        Column.Of("releases", rank: 3) with { Lines = 3 },
        Column.Of("next_download_at", rank: 2) with { Title = "next download", Time = TimeForm.Minute },
        Column.Of("problem") with { IsInTable = false },
    ];

    public static Command Build() => CommandLine.Group(
        "advisories", "Advisories: the distributions' data that vulnerabilities are found with.",
        NamedThings.With(NamedThings.Plain("list", "List the feeds, with the dates of their data.", List), Listing.Option),
        ImportCommand.Build(),
        NamedThings.Plain("enable", "Have the server download all feeds now, and then daily. Ubuntu's file is large.", Enable),
        NamedThings.Plain("disable", "Stop the downloads. The data stays.", Disable),
        Download(),
        Remove());

    private static string State(JsonObject feed)
    {
        if ((bool?)feed["is_downloading"] is true)
        {
            return "downloading";
        }

        if ((bool?)feed["is_old"] is true)
        {
            return "overdue";
        }

        if (feed["problem"] is not null)
        {
            return "problem";
        }

        return feed["data_at"] is null ? "waiting" : "ok";
    }

    private static JsonObject[] Feeds(JsonNode status) => [.. status["feeds"]!.AsArray().OfType<JsonObject>()];

    private static async Task<string?> List(Invocation call)
    {
        Show(await call.Get<JsonObject>(Path), Listing.For(call.Parsed));
        return null;
    }

    private static void Show(JsonObject status, Listing listing)
    {
        if (listing.Write(status))
        {
            return;
        }

        var feeds = Feeds(status);
        listing.Write(Columns, feeds, "There are no advisories, so vulnerabilities are not known.");
        foreach (var feed in feeds.Where(feed => feed["problem"] is not null))
        {
            listing.Say($"{Listing.Plain(feed["name"])}: {Listing.Plain(feed["problem"])}");
        }

        if (feeds.Any(feed => (bool?)feed["is_old"] is true))
        {
            listing.Say("Data that is older than a week does not count. The machines that need it count as not checked.");
        }

        listing.Say((bool?)status["download"] is true
            ? "The server downloads the feeds daily."
            : "Downloads are off. Run nannyctl advisories enable, or nannyctl advisories import FILE.");
    }

    private static async Task<string?> Enable(Invocation call)
    {
        await call.Put(Path, new() { ["download"] = true });
        return call.Server.HasSaidNotice
            ? null
            : "The server downloads the feeds now, and then daily. Ubuntu's file is large, and takes some minutes. "
                + "Without Ubuntu machines, set NANNY_Advisories__UbuntuUrl to nothing. For the result: nannyctl advisories";
    }

    private static async Task<string?> Disable(Invocation call)
    {
        var status = await call.Put(Path, new() { ["download"] = false });
        if (call.Server.HasSaidNotice)
        {
            return null;
        }

        return (bool?)status["is_on"] is true
            ? "Downloads are off. The data stays, and is too old after a week. To switch advisories off: nannyctl advisories remove --all"
            : "Downloads are off.";
    }

    private static Command Download()
    {
        var noWait = new Option<bool>("--no-wait") { Description = "Do not wait for the result." };
        var command = new Command("download", "Have the server download all feeds now.") { noWait, Listing.Option };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var status = await server.Post<JsonObject>($"{Path}/download", null, cancellation);
            if (parsed.GetValue(noWait))
            {
                Console.WriteLine("The downloads begin. For the result: nannyctl advisories");
                return ExitCodes.Done;
            }

            status = await Downloaded(server, status, cancellation);
            Show(status, Listing.For(parsed));
            var wanted = Feeds(status).Where(feed => feed["next_download_at"] is not null).ToArray();
            if (wanted is [])
            {
                throw new CtlFailure("Nothing was downloaded. Check that the server has an address for a feed (manual: Advisories).");
            }

            return ExitCodes.Of(wanted.Count(feed => feed["problem"] is null), wanted.Length);
        }));
        return command;
    }

    private static async Task<JsonObject> Downloaded(NannyServer server, JsonObject first, CancellationToken cancellation)
    {
        var status = first;
        string? said = null;
        while ((bool?)status["is_busy"] is true)
        {
            var name = Listing.Plain(Feeds(status).FirstOrDefault(feed => (bool?)feed["is_downloading"] is true)?["name"]);
            if (name is not null && name != said)
            {
                said = name;
                await Console.Error.WriteLineAsync(Safe.Line($"Downloading {name}…"));
            }

            await Task.Delay(TimeSpan.FromSeconds(1), TimeProvider.System, cancellation);
            status = await server.Get<JsonObject>(Path, cancellation);
        }

        return status;
    }

    private static Command Remove()
    {
        var name = new Argument<string?>("FEED") { Description = "The feed, such as ubuntu.", Arity = ArgumentArity.ZeroOrOne };
        var all = new Option<bool>("--all") { Description = "Remove all feeds, and switch advisories off." };
        var command = NamedThings.Plain("remove", "Remove the data of a feed, or of all.", async call =>
        {
            var feed = call.Parsed.GetValue(name)?.Trim();
            var isAll = call.Parsed.GetValue(all);

            // An address without a name is that of all feeds.
            var isNamed = feed?.Any(char.IsLetterOrDigit) is true;
            if (isAll ? feed is not null : !isNamed)
            {
                throw CtlFailure.Usage("Name one feed, or use --all. nannyctl advisories lists the feeds.");
            }

            var question = isAll ? "Remove all feeds, and stop looking for vulnerabilities?" : $"Remove the feed {feed}?";
            if (!Consent.IsGiven(call.Parsed, question))
            {
                throw new CtlFailure("The feeds stay.");
            }

            if (isAll)
            {
                return await call.Do(HttpMethod.Delete, $"{Path}/feeds", "All feeds are removed. Advisories are off.");
            }

            return await call.Do(HttpMethod.Delete, $"{Path}/feeds/{Uri.EscapeDataString(feed!)}", $"{feed} is removed.");
        });
        command.Arguments.Add(name);
        return NamedThings.With(command, all, Consent.Yes);
    }
}
