using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Alerts;

/// <summary>
/// Chooses the clusters of each search for alerts. A small fleet is searched whole. In a large one each cluster has its moment in a round
/// of some minutes, and is searched sooner when it is asked for. So an alert need not wait for all other clusters.
/// </summary>
public sealed class SearchRound
{
    /// <summary>The most clusters, and machines outside Proxmox VE, that are searched whole each time.</summary>
    public const int MostSearchedWhole = 200;

    /// <summary>The most that one search takes of those asked for, and of those that are due. In a larger fleet, a tenth of it.</summary>
    public const int MostTaken = 1000;

    // Its multiples spread any number of places evenly, and a place keeps its moment when the fleet grows.
    private const double GoldenRatio = 0.6180339887498949;

    private static readonly TimeSpan TimeForOne = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan LongestRest = TimeSpan.FromSeconds(40);

    private readonly HashSet<ClusterId> begun = [];
    private Dictionary<ClusterId, long> asked = [];
    private long requests;
    private Dictionary<ClusterId, (DateTimeOffset At, DateTimeOffset Due)> searched = [];

    /// <summary>
    /// Gives the least time from the start of a search to the next. Searches of a whole fleet get a tenth of the time, but a slow one
    /// must not hold the next alert back for minutes. In a large fleet the round bounds the work.
    /// </summary>
    /// <param name="clusters">The clusters and machines of the fleet.</param>
    /// <param name="period">The time between two ticks.</param>
    /// <param name="took">The length of the search.</param>
    public static TimeSpan TimeToNext(int clusters, TimeSpan period, TimeSpan took)
    {
        if (clusters > MostSearchedWhole)
        {
            return period * 0.9;
        }

        var rest = period * Math.Clamp(10 * took / period, 0.5, 20);
        return rest < LongestRest ? rest : LongestRest;
    }

    /// <summary>
    /// Has the next search take a cluster; of too many, the last ones. A search that is under way does not count: it may have read it.
    /// </summary>
    public void Ask(ClusterId cluster) => asked[cluster] = ++requests;

    /// <summary>The same behind all that <see cref="Ask"/> has named, for reasons that the whole fleet can have at once.</summary>
    public void AskAfterOthers(ClusterId cluster) => asked.TryAdd(cluster, 0);

    /// <summary>Has the cluster of a finding searched when that has lasted long enough to be an alert.</summary>
    public void AskForStartOf(Alert found, DateTimeOffset since, DateTimeOffset now)
    {
        var begins = since.AddMinutes(found.AfterMinutes);
        if (found.Cluster is not { } cluster || begins <= now)
        {
            return;
        }

        // These must stay above their limit all the time. Two short peaks are no alert.
        if (found.Kind is "load" or "memory")
        {
            AskAfterOthers(cluster);
            return;
        }

        AskBy(cluster, begins);
    }

    /// <summary>Has the cluster of an alert that has ended searched when its end can be announced.</summary>
    public void AskForEndOf(Alert alert)
    {
        if (alert is { Cluster: { } cluster, EndedAt: { } ended, IsSettled: false })
        {
            AskBy(cluster, ended + AlertMachine.Quiet);
        }
    }

    /// <summary>Lists the clusters of the next search. Each is in all further ones, beyond any limit, until <see cref="End"/>.</summary>
    public ClusterId[] Begin(IReadOnlyList<ClusterId> fleet, DateTimeOffset now)
    {
        // After a start or with new advisories, all want a search. One search of them all would hold every new alert back for minutes.
        var most = Math.Max(MostTaken, fleet.Count / 10);
        begun.IntersectWith(fleet);
        ClusterId[] lastAsked = [.. fleet.Except(begun).Where(asked.ContainsKey).OrderByDescending(cluster => asked[cluster]).Take(most)];
        begun.UnionWith(lastAsked);
        ClusterId[] longestDue = [.. fleet.Except(begun).Where(IsDue).OrderBy(DueSince).Take(most)];
        begun.UnionWith(longestDue);

        asked = fleet.Except(begun).Where(asked.ContainsKey).ToDictionary(cluster => cluster, cluster => asked[cluster]);
        searched = fleet.Except(begun).Where(searched.ContainsKey).ToDictionary(cluster => cluster, cluster => searched[cluster]);
        return [.. fleet.Where(begun.Contains)];

        bool IsDue(ClusterId cluster) => fleet.Count <= MostSearchedWhole || DueSince(cluster) <= now;

        // A clock that is set back ends the rest.
        DateTimeOffset DueSince(ClusterId cluster) =>
            searched.TryGetValue(cluster, out var last) && last.At <= now ? last.Due : DateTimeOffset.MinValue;
    }

    /// <summary>Takes the clusters whose alerts a search has stored.</summary>
    public void End(IReadOnlyList<ClusterId> fleet, IReadOnlySet<ClusterId> done, DateTimeOffset now)
    {
        begun.ExceptWith(done);
        var length = Math.Min(Longest.Ticks, fleet.Count * TimeForOne.Ticks);
        foreach (var (place, cluster) in fleet.Index().Where(entry => done.Contains(entry.Item)))
        {
            var moment = (long)(place * GoldenRatio % 1 * length);
            var sinceMoment = (now.UtcTicks - moment) % length;
            searched[cluster] = (now, now.AddTicks(length - sinceMoment));
        }
    }

    /// <summary>The time since which every cluster has been searched; null while the search of one is missing or has failed.</summary>
    public DateTimeOffset? WholeSince(IReadOnlyList<ClusterId> fleet, DateTimeOffset now)
    {
        if (!fleet.All(searched.ContainsKey))
        {
            return null;
        }

        return fleet.Select(cluster => searched[cluster].At).Append(now).Min();
    }

    private void AskBy(ClusterId cluster, DateTimeOffset time)
    {
        if (searched.TryGetValue(cluster, out var last) && time < last.Due)
        {
            searched[cluster] = (last.At, time);
        }
    }
}
