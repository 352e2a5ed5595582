using System.Collections.Concurrent;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Grains.Advisories;

/// <summary>
/// Reads lists of packages and advisories for all clusters of a silo, so that each is in memory once. It keeps nothing alive that no
/// cluster has any more.
/// </summary>
/// <param name="store">The advisories.</param>
/// <param name="texts">The lists.</param>
public sealed class AdvisoryCache(IAdvisoryStore store, IPackageLists texts)
{
    private const int ReadAtOnce = 100;

    // Far more than a large fleet has at a time. Old versions collect here, and starting again only shares less for a while.
    private const int MostPackages = 200_000;

    private readonly ConcurrentDictionary<string, WeakReference<PackageList>> lists = new();
    private readonly ConcurrentDictionary<string, WeakReference<AdvisoryData>> advisories = new();
    private readonly ConcurrentDictionary<InstalledPackage, InstalledPackage> packages = new();
    private int listsToSweep = ReadAtOnce;

    /// <summary>Reads lists by their ids. One that is not stored is left out.</summary>
    public async Task<List<PackageList>> Lists(IEnumerable<string> ids)
    {
        var found = new List<PackageList>();
        foreach (var portion in ids.Chunk(ReadAtOnce))
        {
            var known = portion.Select(id => Alive(lists, id)).OfType<PackageList>().ToArray();
            found.AddRange(known);
            if (known.Length < portion.Length)
            {
                var read = await texts.Read([.. portion.Except(known.Select(list => list.Id))]);
                found.AddRange(read.Values.Select(PackageListText.Read).OfType<PackageList>().Select(Share));
            }
        }

        if (lists.Count > listsToSweep)
        {
            Sweep(lists);
            listsToSweep = 2 * lists.Count;
        }

        return found;
    }

    /// <summary>The advisories of a book's feeds, as far as they have been read.</summary>
    public async Task<AdvisoryData> DataOf(AdvisoryBook book)
    {
        var key = string.Join(' ', book.Feeds.Select(feed => feed.Generation).Order(StringComparer.Ordinal));
        if (Alive(advisories, key) is { } known)
        {
            return known;
        }

        var exploited = book.Feeds.FirstOrDefault(feed => feed.Name is FeedName.Exploited);
        var data = new AdvisoryData(exploited is null ? [] : await store.Texts(exploited.Generation));
        Sweep(advisories);
        return advisories.TryAdd(key, new(data)) ? data : Alive(advisories, key) ?? data;
    }

    /// <summary>Adds to the data the advisories that some lists need.</summary>
    public async Task Complete(AdvisoryData data, AdvisoryBook book, IEnumerable<PackageList> needing)
    {
        var uses = needing.SelectMany(AdvisoryData.ReleasesOf, (list, release) => (List: list, Release: release));
        foreach (var alike in uses.GroupBy(use => use.Release, use => use.List))
        {
            var release = alike.Key;
            var feeds = book.Feeds.Where(feed => feed.Releases.Contains(release)).ToArray();
            if (feeds is [])
            {
                continue;
            }

            foreach (var sources in alike.SelectMany(list => data.Lacks(release, list)).Distinct().Chunk(5 * ReadAtOnce))
            {
                var read = await Task.WhenAll(feeds.Select(feed => store.Read(feed.Generation, release, sources)));
                foreach (var source in sources)
                {
                    data.Add(release, source, [.. read.SelectMany(ofFeed => ofFeed.GetValueOrDefault(source) ?? [])]);
                }
            }
        }
    }

    /// <summary>Adds to the data the advisories of some source packages, as far as a feed has their releases.</summary>
    public async Task Add(AdvisoryData data, AdvisoryBook book, IEnumerable<(string Release, string Source)> wanted)
    {
        foreach (var (release, source) in wanted)
        {
            if (data.Of(release, source) is null && book.Feeds.FirstOrDefault(feed => feed.Releases.Contains(release)) is { } own)
            {
                var read = await store.Read(own.Generation, release, [source]);
                data.Add(release, source, read.GetValueOrDefault(source) ?? []);
            }
        }
    }

    private static T? Alive<T>(ConcurrentDictionary<string, WeakReference<T>> all, string key)
        where T : class =>
        all.TryGetValue(key, out var kept) && kept.TryGetTarget(out var value) ? value : null;

    private static void Sweep<T>(ConcurrentDictionary<string, WeakReference<T>> all)
        where T : class
    {
        foreach (var gone in all.Where(entry => !entry.Value.TryGetTarget(out _)))
        {
            all.TryRemove(gone);
        }
    }

    // Machines differ in a few packages, so a list is little more than its references.
    private PackageList Share(PackageList list)
    {
        if (packages.Count > MostPackages)
        {
            packages.Clear();
        }

        list = list with { Packages = list.Packages.Select(package => packages.GetOrAdd(package, package)).ToArray() };
        lists[list.Id] = new(list);
        return list;
    }
}
