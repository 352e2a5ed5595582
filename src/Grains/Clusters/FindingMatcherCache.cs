using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Clusters;

/// <summary>
/// Keeps a cluster's <see cref="FindingMatcher"/> supplied with the current advisories and package lists. Queries wait briefly for it, but
/// reports never do.
/// </summary>
internal sealed partial class FindingMatcherCache(
    ClusterTopology topology,
    ClusterChangeNotifier notifier,
    AdvisoryCache advisories,
    IGrainFactory grains,
    TimeProvider clock,
    ILogger logger)
{
    private const int MaxReads = 3;

    private Task reading = Task.CompletedTask;
    private long bookVersion = 1;
    private long readBookVersion;
    private long bookReadAt;
    private long? failedAt;
    private (object? Guests, InstalledLists?[] Nodes) matchedLedgers = (null, []);

    public FindingMatcher Matcher
    {
        get => topology.Views.Holes;
        private set => topology.Views.Holes = value;
    }

    public bool IsCurrent => !IsBookStale && !AreListsStale;

    private bool IsBookStale => readBookVersion != bookVersion || clock.GetElapsedTime(bookReadAt) > ClusterReadLimits.CacheLifetime;

    private bool AreListsStale => Matcher.Book is not null
        && !(ReferenceEquals(matchedLedgers.Guests, topology.Index.Stored.Guests) && matchedLedgers.Nodes.SequenceEqual(NodeLists));

    private IEnumerable<InstalledLists?> NodeLists =>
        topology.Index.Stored.Nodes.Select(member => topology.Index.Known.GetValueOrDefault(member.Node)?.Inventory?.Patches?.Installed);

    public void Invalidate()
    {
        bookVersion++;
        failedAt = null;
        grains.GetGrain<ISearchRequests>(0).SearchAfterOthers(topology.Id).Ignore();
        notifier.NotifyChanged();
    }

    /// <summary>Makes the next refresh read the advisories, for a caller that knows of a change before this cluster does.</summary>
    public void MarkBookStale() => bookVersion = Math.Max(bookVersion, readBookVersion + 1);

    public (MachineName Name, MachineFindings Holes)[] Match(
        IEnumerable<(MachineName Name, RunningSoftware Code)> machines, DateTimeOffset hour) =>
        [.. machines.Select(machine => (machine.Name, Matcher.Of(machine.Code, hour)))];

    /// <summary>Brings the matcher up to date. Never throws. A slow read continues, and findings are unknown until it ends.</summary>
    public async Task Refresh()
    {
        // This loops because a read in progress may have started before the change.
        for (var reads = 0; reads < MaxReads && !IsCurrent; reads++)
        {
            if (failedAt is { } failed && clock.GetElapsedTime(failed) < ClusterReadLimits.CacheRetryAfter)
            {
                return;
            }

            if (reading.IsCompleted)
            {
                reading = ReadAdvisories();
            }

            try
            {
                await reading.WaitAsync(ClusterReadLimits.FirstTimeout, clock);
            }
            catch (TimeoutException)
            {
                _ = NotifyWhenRead();
                return;
            }
        }
    }

    private async Task NotifyWhenRead()
    {
        await reading;
        notifier.NotifyChanged();
    }

    private async Task ReadAdvisories()
    {
        var startVersion = bookVersion;
        var readsBook = IsBookStale;
        var hasBook = false;
        var before = (Matcher, Matcher.Lists);
        try
        {
            var book = Matcher.Book;
            if (readsBook || book is null)
            {
                book = await grains.GetGrain<IAdvisoriesGrain>(0).Book();
            }

            hasBook = true;

            // Switching advisories on or off shows at once, even if the lists are slow or can't be read.
            if (book.IsOn != Matcher.Book?.IsOn)
            {
                Matcher = book.IsOn ? FindingMatcher.Unread() : new(book, new([]));
            }

            Matcher = await BuildMatcher(book);
            failedAt = null;
            if (readsBook)
            {
                readBookVersion = startVersion;
                bookReadAt = clock.GetTimestamp();
            }
        }
        catch (Exception failure)
        {
            LogAdvisoriesNotRead(logger, topology.Id, failure.Message);
            failedAt = clock.GetTimestamp();
            if (!hasBook && Matcher.Book is { IsOn: false } && readBookVersion != bookVersion)
            {
                Matcher = FindingMatcher.Unread(); // The unread change may have switched advisories on.
            }
        }

        if (before != (Matcher, Matcher.Lists))
        {
            notifier.InvalidateView();
        }
    }

    private async Task<FindingMatcher> BuildMatcher(AdvisoryBook book)
    {
        var ledgers = (topology.Index.Stored.Guests, Nodes: NodeLists.ToArray());
        var ids = ledgers.Guests.Select(note => note.Patches?.Installed).Concat(ledgers.Nodes)
            .SelectMany(installed => installed?.Seen ?? []).Select(list => list.Id).ToHashSet();
        var matcher = Matcher;
        if (matcher.Book?.Revision != book.Revision)
        {
            matcher = new(book, await advisories.DataOf(book));
        }

        if (ids.Count != matcher.Lists.Count || !ids.All(matcher.Lists.ContainsKey))
        {
            var known = matcher.Lists;
            matcher.Lists = await Task.Run(async () =>
            {
                var added = await advisories.Lists(ids.Where(id => !known.ContainsKey(id)));
                await advisories.Complete(matcher.Data, book, added);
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
