using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Protocol.Ids;
using Orleans.Concurrency;

namespace NannyOrleans.Grains.Fleet;

/// <summary>
/// Knows where each agent is, and which machines may be inside which cluster's VMs, so that finding one does not ask all. There is one,
/// key 0. It stores nothing: it asks each cluster once, and again when that says that it has changed.
/// </summary>
[GrainInterfaceType("fleet-links")]
public interface IFleetLinksGrain : IGrainWithIntegerKey
{
    /// <summary>Takes that a cluster's links, machines or tags have changed. Later questions get the new answer.</summary>
    [Alias("Changed")]
    Task Changed(ClusterId cluster);

    /// <summary>Gives a text that is another one after each <see cref="Changed"/>.</summary>
    [Alias("Revision")]
    Task<string> Revision();

    /// <summary>Lists, for each of these clusters, the agents that may be inside its VMs.</summary>
    [Alias("Inside")]
    Task<LinkedMachines[]> Inside(ClusterId[] clusters);

    /// <inheritdoc cref="FleetLinks.HomeOf"/>
    [Alias("HomeOf")]
    Task<ClusterId?> HomeOf(AgentId agent);

    /// <summary>
    /// Adds related clusters and machines (<see cref="FleetLinks.WithRelated"/>). It fails for a machine while a cluster was never read:
    /// a VM that is taken for a machine of its own would be updated without its snapshot.
    /// </summary>
    [Alias("WithRelated")]
    Task<ClusterId[]> WithRelated(ClusterId[] clusters);

    /// <summary>Lists the Backup Servers and QDevices of the fleet.</summary>
    [Alias("Duties")]
    Task<FleetDuties> Duties();

    /// <summary>Sorts clusters and machines by the silo on which each was last read.</summary>
    [Alias("Parts")]
    Task<FleetPart[]> Parts(ClusterList asked);

    /// <summary>The same for the whole fleet, without its ids. Null when it is small. The release before lacks this method.</summary>
    [Alias("Layout")]
    Task<FleetLayout?> Layout();

    /// <summary>Gives one silo's part of a layout. It fails for a layout that is long replaced.</summary>
    [Alias("PartOf")]
    Task<PartLayout> PartOf(string layout, string silo);
}

[Reentrant]
[GrainType("fleet-links")]
internal sealed partial class FleetLinksGrain(TimeProvider clock, ILogger<FleetLinksGrain> logger) : Grain, IFleetLinksGrain
{
    // A silo of the release before does not say what has changed.
    private static readonly TimeSpan ReadAllEvery = TimeSpan.FromMinutes(10);

    private readonly Dictionary<ClusterId, (long Number, ClusterLinks Links)> known = [];
    private readonly Dictionary<ClusterId, (long Number, Lazy<Task> Reading)> outdated = [];
    private readonly Guid activation = Guid.NewGuid();
    private Queue<ClusterId> toReadAgain = [];
    private FleetLinks? joined;
    private FleetDuties? duties;
    private Task? listing;
    private Task readingAgain = Task.CompletedTask;
    private long listedAt;
    private long changes;
    private long readings;
    private bool hasMachines;

    private FleetLinks Links => joined ??= new([.. known.Values.Select(cluster => cluster.Links)]);

    public Task Changed(ClusterId cluster)
    {
        changes++;
        hasMachines |= cluster.IsMachine;
        Outdate(cluster, ++readings);
        if (layouts.Count > 0)
        {
            changedSinceLayout.Add(cluster);
        }

        return Task.CompletedTask;
    }

    public Task<string> Revision() => Task.FromResult($"{activation} {changes}");

    public async Task<LinkedMachines[]> Inside(ClusterId[] clusters)
    {
        var wanted = clusters.ToHashSet();
        await Refresh(cluster => hasMachines && (cluster.IsMachine || wanted.Contains(cluster)));
        return [.. clusters.Select(Links.Inside)];
    }

    public async Task<ClusterId?> HomeOf(AgentId agent)
    {
        await Refresh(_ => true);
        return Links.HomeOf(agent);
    }

    public async Task<ClusterId[]> WithRelated(ClusterId[] clusters)
    {
        await Refresh(_ => hasMachines);
        ClusterId[] related = [.. Links.WithRelated(clusters)];
        var unread = outdated.Keys.Where(cluster => !cluster.IsMachine && !known.ContainsKey(cluster));
        if (clusters.Any(cluster => cluster.IsMachine) && unread.Any())
        {
            throw new TimeoutException($"Cluster {unread.First()} does not answer, so it is not known which machines are its VMs.");
        }

        return related;
    }

    public async Task<FleetDuties> Duties()
    {
        await Refresh(_ => true);
        duties ??= FleetDuties.Of([.. known.Values.Select(cluster => cluster.Links)]);
        return duties with { Unread = [.. outdated.Keys.Where(cluster => !known.ContainsKey(cluster))] };
    }

    public async Task<FleetPart[]> Parts(ClusterList asked)
    {
        var clusters = asked.Ids;
        var wanted = clusters.ToHashSet();
        await Refresh(wanted.Contains);
        return [.. clusters.GroupBy(id => Known(id)?.Silo).Select(part => new FleetPart(part.Key, [.. part], AgentsOf(part)))];

        ClusterLinks? Known(ClusterId id) => known.GetValueOrDefault(id).Links;

        AgentId[] AgentsOf(IEnumerable<ClusterId> part) =>
            [.. part.Where(id => id.IsMachine).SelectMany(id => Known(id)?.Agents ?? []).Select(link => link.Agent)];
    }

    private async Task Refresh(Func<ClusterId, bool> isNeeded)
    {
        if (listing is null or { IsFaulted: true } || (listing.IsCompleted && clock.GetElapsedTime(listedAt) > ReadAllEvery))
        {
            listing = OutdateAll();
        }

        await listing;

        // One portion at a time: in a large fleet, all questions would else wait for thousands of answers that have no news.
        if (readingAgain.IsCompleted && toReadAgain.Count > 0)
        {
            readingAgain = ReadPortionAgain();
        }

        var needed = outdated.Where(cluster => isNeeded(cluster.Key)).Select(cluster => cluster.Value.Reading).ToArray();
        await Task.WhenAll(needed.Select(reading => reading.Value));
    }

    private async Task OutdateAll()
    {
        listedAt = clock.GetTimestamp();
        var fleet = await GrainFactory.GetGrain<IFleetGrain>(0).Clusters();
        toReadAgain = new(toReadAgain.Union(fleet.Where(known.ContainsKey)));
        foreach (var cluster in fleet.Where(cluster => !known.ContainsKey(cluster)))
        {
            await Changed(cluster);
        }
    }

    private Task ReadPortionAgain()
    {
        var portion = new List<Task>();
        while (portion.Count < Portions.Size && toReadAgain.TryDequeue(out var cluster))
        {
            Outdate(cluster, ++readings);
            portion.Add(outdated[cluster].Reading.Value);
        }

        // Only now does each question get what was read again.
        if (toReadAgain.Count is 0)
        {
            changes++;
        }

        return Task.WhenAll(portion);
    }

    private void Outdate(ClusterId cluster, long number) => outdated[cluster] = (number, new(() => Read(cluster, number)));

    // A cluster may change again while it is read, and two reads may end in any order: the number says which answer is the newer one.
    private async Task Read(ClusterId cluster, long number)
    {
        ClusterLinks? links = null;
        try
        {
            links = await GrainFactory.GetGrain<IClusterGrain>(cluster.Value).Links();
        }
        catch (Exception failure)
        {
            LogNotRead(cluster, failure.Message); // what was known of it stands, and the next question asks again
        }

        if (links is not null && number > known.GetValueOrDefault(cluster).Number)
        {
            // Joining goes through the whole fleet, and most reads find what was known.
            if (!known.TryGetValue(cluster, out var before) || !before.Links.IsSameAs(links))
            {
                joined = null;
                duties = null;
            }

            if (joined is null || before.Links.Silo != links.Silo)
            {
                layout = null;
            }

            known[cluster] = (number, links);
        }

        if (outdated.GetValueOrDefault(cluster).Number == number)
        {
            outdated.Remove(cluster);
            if (links is null)
            {
                Outdate(cluster, number);
            }
        }
    }

    [LoggerMessage(1301, LogLevel.Warning, "Cluster {Cluster} could not be asked for its VMs and agents: {Reason}",
        EventName = "LinksNotRead")]
    private partial void LogNotRead(ClusterId cluster, string reason);
}
