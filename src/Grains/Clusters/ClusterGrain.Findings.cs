using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Clusters;

// Keeps in memory what the vulnerabilities of its machines follow from. Who reads a view waits a while for it; reports do not.
internal sealed partial class ClusterGrain
{
    private Task matching = Task.CompletedTask;
    private long bookChanges = 1;
    private long bookRead;
    private long bookReadAt;
    private long? matchingFailedAt;
    private (object? Guests, InstalledLists?[] Nodes) matchedLedgers = (null, []);

    private AdvisoryCache Advisories => ServiceProvider.GetRequiredService<AdvisoryCache>();

    private DateTimeOffset Hour => Freshness.HourOf(clock.GetUtcNow());

    private IEnumerable<InstalledLists?> ListsOfNodes =>
        index.Stored.Nodes.Select(member => index.Known.GetValueOrDefault(member.Node)?.Inventory?.Patches?.Installed);

    private bool IsBookOld => bookRead != bookChanges || clock.GetElapsedTime(bookReadAt) > SettingsStandFor;

    private bool AreListsOld => shown.Holes.Book is not null
        && !(ReferenceEquals(matchedLedgers.Guests, index.Stored.Guests) && matchedLedgers.Nodes.SequenceEqual(ListsOfNodes));

    public Task AdvisoriesChanged()
    {
        bookChanges++;
        matchingFailedAt = null;
        GrainFactory.GetGrain<ISearchRequests>(0).SearchAfterOthers(Id).Ignore();
        SayChanged();
        return Task.CompletedTask;
    }

    public async Task<ClusterHoles> SumHoles(IReadOnlyList<MachineLink> machines) => FindingSums.Of(await Matched(machines, ids: null));

    public async Task<IReadOnlyList<MachineHoleList>> ListHoles(HoleQuery query, IReadOnlyList<MachineLink> machines)
    {
        var matched = await Matched(machines, query.AgentIds);
        var areOff = shown.Holes.Book is { IsOn: false };
        return areOff ? [] : [.. matched.Select(machine => FindingSums.ListOf(machine.Name, machine.Holes, query.WithoutFix))];
    }

    public async Task<CveAnswers> FindCve(CveQuery query, IReadOnlyList<MachineLink> machines)
    {
        if (shown.Holes.Book?.Revision < query.Revision || shown.Holes.Book is { IsOn: false })
        {
            bookChanges = Math.Max(bookChanges, bookRead + 1); // it has not been told yet
        }

        var matched = await Matched(machines, ids: null);
        if (shown.Holes.Book?.Revision < query.Revision)
        {
            matched = [.. matched.Select(machine => (machine.Name, FindingMatcher.NotRead))];
        }

        var matcher = shown.Holes;
        var search = new CveSearch(query, matcher.Data)
        {
            Hosts = ViewFindings.HostsOfContainers(Id, Shown().Views),
            Others = ViewOtherSoftware.All(Id, Shown().Views, Hour, index.UpdatesStandFor),
        };
        if (matcher is { Book: { } book })
        {
            await Advisories.Add(matcher.Data, book, search.Needs(matched.Select(machine => machine.Holes)));
        }

        return search.Of(matched);
    }

    public async Task<string[]> NeededFeeds(IReadOnlyList<MachineLink> machines)
    {
        var all = await Code(machines, ids: null);
        var ids = all.Select(machine => machine.Code.Lists?.Seen[^1].Id).OfType<string>().Distinct();
        var lists = await Task.Run(() => Advisories.Lists(ids));
        return [.. lists.Select(list => list.System).Distinct().SelectMany(FeedCoverage.FeedsOf).Distinct()];
    }

    public async Task<PackageAnswers> FindPackages(PackageQuery query, IReadOnlyList<MachineLink> machines)
    {
        var wanted = await Code(machines, query.AgentIds);
        var ids = wanted.Select(machine => machine.Code.Lists?.Seen[^1].Id).OfType<string>().Distinct();
        return await Task.Run(async () =>
        {
            var lists = (await Advisories.Lists(ids)).ToDictionary(list => list.Id);
            return PackageQuestions.Merge([PackageSearch.Find(query, wanted, lists)]); // bounded before it is sent
        });
    }

    private async Task<(MachineName Name, RunningSoftware Code)[]> Code(IReadOnlyList<MachineLink> links, IReadOnlyList<string>? ids)
    {
        await GatherWithAccess();
        machines = links;
        return [.. new ViewFindings(Hour, index.UpdatesStandFor).All(Id, Shown().Views, ids)];
    }

    private async Task<(MachineName Name, MachineFindings Holes)[]> Matched(IReadOnlyList<MachineLink> links, IReadOnlyList<string>? ids) =>
        Match(await Code(links, ids), Hour);

    private (MachineName Name, MachineFindings Holes)[] Match(
        IEnumerable<(MachineName Name, RunningSoftware Code)> all, DateTimeOffset hour) =>
        [.. all.Select(machine => (machine.Name, shown.Holes.Of(machine.Code, hour)))];

    /// <summary>
    /// Brings the views' findings up to date. What takes long goes on, and is shown as unknown until then. It never throws.
    /// </summary>
    private async Task KnowHoles()
    {
        // A read that is under way may have begun before the change.
        for (var reads = 0; reads < 3 && (IsBookOld || AreListsOld); reads++)
        {
            if (matchingFailedAt is { } failedAt && clock.GetElapsedTime(failedAt) < ReadSettingsAgainAfter)
            {
                return;
            }

            if (matching.IsCompleted)
            {
                matching = ReadHoles();
            }

            try
            {
                await matching.WaitAsync(FirstReadLimit, clock);
            }
            catch (TimeoutException)
            {
                _ = SayWhenMatched();
                return;
            }
        }
    }

    private async Task SayWhenMatched()
    {
        await matching;
        SayChanged();
    }

    private async Task ReadHoles()
    {
        var number = bookChanges;
        var readsBook = IsBookOld;
        var hasBook = false;
        var before = (shown.Holes, shown.Holes.Lists);
        try
        {
            var book = shown.Holes.Book;
            if (readsBook || book is null)
            {
                book = await GrainFactory.GetGrain<IAdvisoriesGrain>(0).Book();
            }

            hasBook = true;

            // Whether advisories are on shows at once, also where the lists take long or can't be read.
            if (book.IsOn != shown.Holes.Book?.IsOn)
            {
                shown.Holes = book.IsOn ? FindingMatcher.Unread() : new(book, new([]));
            }

            shown.Holes = await MatcherOf(book);
            matchingFailedAt = null;
            if (readsBook)
            {
                (bookRead, bookReadAt) = (number, clock.GetTimestamp());
            }
        }
        catch (Exception failure)
        {
            LogAdvisoriesNotRead(logger, Id, failure.Message);
            matchingFailedAt = clock.GetTimestamp();
            if (!hasBook && shown.Holes.Book is { IsOn: false } && bookRead != bookChanges)
            {
                shown.Holes = FindingMatcher.Unread(); // they may be on
            }
        }

        if (before != (shown.Holes, shown.Holes.Lists))
        {
            Outdate();
        }
    }

    private async Task<FindingMatcher> MatcherOf(AdvisoryBook book)
    {
        var ledgers = (index.Stored.Guests, Nodes: ListsOfNodes.ToArray());
        var ids = ledgers.Guests.Select(note => note.Patches?.Installed).Concat(ledgers.Nodes)
            .SelectMany(installed => installed?.Seen ?? []).Select(list => list.Id).ToHashSet();
        var before = shown.Holes;
        var matcher = before.Book?.Revision == book.Revision ? before : new(book, await Advisories.DataOf(book));
        if (ids.Count != matcher.Lists.Count || !ids.All(matcher.Lists.ContainsKey))
        {
            var known = matcher.Lists;
            matcher.Lists = await Task.Run(async () =>
            {
                var added = await Advisories.Lists(ids.Where(id => !known.ContainsKey(id)));
                await Advisories.Complete(matcher.Data, book, added);
                var kept = book.IsOn ? added : added.Select(UnmaintainedSoftware.PartOf);
                return known.Values.Where(list => ids.Contains(list.Id)).Concat(kept).ToDictionary(list => list.Id);
            });
        }

        matchedLedgers = ledgers;
        return matcher;
    }

    [LoggerMessage(1210, LogLevel.Warning, "Cluster {Cluster}: advisories or lists of packages can't be read: {Reason}")]
    private static partial void LogAdvisoriesNotRead(ILogger logger, ClusterId cluster, string reason);
}
