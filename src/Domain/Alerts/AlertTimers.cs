using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Alerts;

/// <summary>Remembers from one search to the next since when each alert has been found.</summary>
/// <param name="Since">The times, by key.</param>
/// <param name="Clusters">The cluster of each key; null for the server's own.</param>
public sealed record AlertTimers(IReadOnlyDictionary<string, DateTimeOffset> Since, IReadOnlyDictionary<string, ClusterId?> Clusters)
{
    /// <summary>Before the first search.</summary>
    public static readonly AlertTimers None = new(new Dictionary<string, DateTimeOffset>(), new Dictionary<string, ClusterId?>());

    /// <summary>Takes a search. The timers of a cluster that was not searched go on.</summary>
    /// <remarks>
    /// A new timer starts when its search ends. If the clock jumps during a search, as when the server's VM resumes, every node looks
    /// offline for a moment, and a timer from the search's start would count the whole jump.
    /// </remarks>
    public AlertTimers After(AlertFindings findings, IReadOnlySet<ClusterId> skipped, DateTimeOffset endedAt)
    {
        var clusters = findings.Present.DistinctBy(alert => alert.Key).ToDictionary(alert => alert.Key, alert => alert.Cluster);
        var since = clusters.Keys.ToDictionary(key => key, key => Since.GetValueOrDefault(key, endedAt));
        foreach (var (key, cluster) in Clusters)
        {
            if (cluster is { } id && skipped.Contains(id))
            {
                since[key] = Since[key];
                clusters[key] = id;
            }
        }

        return new(since, clusters);
    }
}
