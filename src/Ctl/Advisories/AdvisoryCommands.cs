using System.CommandLine;
using NannyOrleans.Contracts.Advisories;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Ctl.Advisories;

/// <summary><c>nannyctl advisories</c>.</summary>
internal static class AdvisoryCommands
{
    public const string Path = "api/advisories";

    private static Column<FeedStatus>[] Columns =>
    [
        new("name", row => row.Name) { IsWhole = true },
        new("state") { Value = row => State(row.Value), IsState = true },
        new("data_at", row => row.DataAt) { Title = "data from", Time = TimeForm.Minute },
        new("entries", row => row.Entries) { Rank = 1 },
        new("releases", row => row.Releases) { Rank = 3, Lines = 3 },
        new("next_download_at", row => row.NextDownloadAt) { Title = "next download", Time = TimeForm.Minute, Rank = 2 },
        new("problem", row => row.Problem) { IsInTable = false },
    ];

    public static Command Build() => CommandLine.Group(
        "advisories", "Advisories: the distributions' data that vulnerabilities are found with.",
        NamedThings.With(NamedThings.Plain("list", "List the feeds, with the dates of their data.", List), Listing.Option),
        ImportCommand.Build(),
        NamedThings.Plain("enable", "Have the server download the feeds that your machines need, now and then daily.", Enable),
        NamedThings.Plain("disable", "Stop the downloads. The data stays.", Disable),
        Download(),
        Remove());

    private static string State(FeedStatus feed)
    {
        if (feed.IsDownloading)
        {
            return "downloading";
        }

        if (feed.IsOld)
        {
            return "overdue";
        }

        if (feed.Problem is not null)
        {
            return "problem";
        }

        return feed.DataAt is null ? "waiting" : "ok";
    }

    private static async Task<string?> List(Invocation call)
    {
        Show(await call.Get<AdvisoryStatus>(Path), Listing.For(call.Parsed));
        return null;
    }

    private static void Show(Answer<AdvisoryStatus> status, Listing listing)
    {
        if (listing.Write(status))
        {
            return;
        }

        var feeds = status.Value.Feeds;
        listing.Write(Columns, status.Each(answer => answer.Feeds), "There are no advisories, so vulnerabilities are not known.");
        foreach (var feed in feeds.Where(feed => feed.Problem is not null))
        {
            listing.Say($"{feed.Name}: {feed.Problem}");
        }

        if (feeds.Any(feed => feed.IsOld))
        {
            listing.Say("Data that is older than a week does not count. The machines that need it count as not checked.");
        }

        listing.Say(status.Value.Download
            ? "The server downloads the feeds daily."
            : "Downloads are off. Run nannyctl advisories enable, or nannyctl advisories import FILE.");
    }

    private static async Task<string?> Enable(Invocation call)
    {
        await call.Put<AdvisoryStatus>(Path, Body.Of(new AdvisoryRequest(Download: true)));
        return call.Server.HasSaidNotice
            ? null
            : "The server downloads the feeds that your machines need, now and then daily. For the result: nannyctl advisories";
    }

    private static async Task<string?> Disable(Invocation call)
    {
        var status = await call.Put<AdvisoryStatus>(Path, Body.Of(new AdvisoryRequest(Download: false)));
        if (call.Server.HasSaidNotice)
        {
            return null;
        }

        return status.Value.IsOn
            ? "Downloads are off. The data stays, and is too old after a week. To switch advisories off: nannyctl advisories remove --all"
            : "Downloads are off.";
    }

    private static Command Download()
    {
        var noWait = new Option<bool>("--no-wait") { Description = "Do not wait for the result." };
        var name = new Argument<string?>("FEED")
        {
            Description = "A feed that no machine needs, such as ubuntu. It is then downloaded daily, until you remove it.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("download", "Have the server download the feeds now.") { name, noWait, Listing.Option };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var asked = parsed.GetValue(name)?.Trim().ToLowerInvariant();
            var status = await server.Post<AdvisoryStatus>(NannyServer.Address($"{Path}/download", ("feed", asked)), null, cancellation);
            if (parsed.GetValue(noWait))
            {
                Console.WriteLine("The downloads begin. For the result: nannyctl advisories");
                return ExitCodes.Done;
            }

            status = await Downloaded(server, status, cancellation);
            Show(status, Listing.For(parsed));
            var wanted = status.Value.Feeds.Where(feed => feed.NextDownloadAt is not null).ToArray();
            if (wanted is [])
            {
                throw new CtlFailure("Nothing was downloaded. Check that the server has an address for a feed (manual: Vulnerabilities).");
            }

            if (asked is not null && !wanted.Any(feed => feed.Name == asked))
            {
                throw new CtlFailure($"{asked} was not downloaded. Check that the server has an address for it (manual: Vulnerabilities).");
            }

            return ExitCodes.Of(wanted.Count(feed => feed.Problem is null), wanted.Length);
        }));
        return command;
    }

    private static async Task<Answer<AdvisoryStatus>> Downloaded(
        NannyServer server, Answer<AdvisoryStatus> first, CancellationToken cancellation)
    {
        var status = first;
        string? said = null;
        while (status.Value.IsBusy)
        {
            var name = status.Value.Feeds.FirstOrDefault(feed => feed.IsDownloading)?.Name;
            if (name is not null && name != said)
            {
                said = name;
                Console.Error.WriteLine(Safe.Line($"Downloading {name}…"));
            }

            await Task.Delay(TimeSpan.FromSeconds(1), TimeProvider.System, cancellation);
            status = await server.Get<AdvisoryStatus>(Path, cancellation);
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
