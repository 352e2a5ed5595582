using Microsoft.Extensions.DependencyInjection;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Grains.Advisories;

/// <summary>Unpacks the rows of feeds.</summary>
internal sealed class AdvisoryStore(IFeedTables tables) : IAdvisoryStore
{
    public async Task<IReadOnlyDictionary<string, IReadOnlyList<Advisory>>> Read(
        string generation, string release, IReadOnlyCollection<string> sources)
    {
        string[] keys = FeedPacking.IsKey(release) ? [.. sources.Where(FeedPacking.IsKey).Distinct()] : [];
        var shared = new HashSet<string>();
        var advisories = new Dictionary<string, IReadOnlyList<Advisory>>();
        foreach (var rows in (await Rows(generation, release, keys)).GroupBy(row => row.Key))
        {
            advisories[rows.Key] = rows.SelectMany(row => FeedPacking.Advisories(row, shared)).ToArray();
        }

        return advisories;
    }

    public async Task<IReadOnlyList<CveText>> Texts(string generation) =>
        Merged((await Rows(generation, FeedPacking.Numbers, keys: null)).SelectMany(FeedPacking.Texts)).ToArray();

    public async Task<IReadOnlyList<CveText>> Describe(IReadOnlyCollection<string> generations, string cve)
    {
        var found = new List<CveText>();
        foreach (var generation in generations)
        {
            var texts = (await Rows(generation, FeedPacking.Numbers, [FeedPacking.KeyOf(cve)])).SelectMany(FeedPacking.Texts);
            found.AddRange(Merged(texts.Where(text => text.Cve.Equals(cve, StringComparison.OrdinalIgnoreCase))));
        }

        return found.ToArray();
    }

    // A file names a number once for each source package, and parts end anywhere.
    private static IEnumerable<CveText> Merged(IEnumerable<CveText> texts) => texts.GroupBy(text => text.Cve).Select(same =>
    {
        var summary = same.Select(text => text.Summary).FirstOrDefault(said => said is not null);
        string[] sources = [.. same.SelectMany(text => text.Sources).Distinct()];
        return new CveText(same.Key, summary, sources) { ExploitedSince = same.Min(text => text.ExploitedSince) };
    });

    private async Task<IEnumerable<FeedRow>> Rows(string generation, string release, IReadOnlyCollection<string>? keys)
    {
        var rows = await tables.Read(generation, release, keys) ?? throw new FeedMissingException();
        return rows.OrderBy(row => row.Part);
    }
}

/// <summary>Tells the downloads of this silo that one may be due, or not wanted any more.</summary>
public sealed class DownloadSignal
{
    private TaskCompletionSource raised = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Ends at the next <see cref="Raise"/>. Take it before you look at what is due.</summary>
    public Task Next => Volatile.Read(ref raised).Task;

    /// <summary>Ends the wait.</summary>
    public void Raise() => Interlocked.Exchange(ref raised, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
}

/// <summary>Puts it together.</summary>
public static class AdvisorySetup
{
    /// <summary>Adds what the grains need besides the <see cref="IFeedTables"/>.</summary>
    public static IServiceCollection AddAdvisoryStore(this IServiceCollection services) =>
        services.AddSingleton<IAdvisoryStore, AdvisoryStore>().AddSingleton<AdvisoryCache>().AddSingleton<DownloadSignal>();
}
