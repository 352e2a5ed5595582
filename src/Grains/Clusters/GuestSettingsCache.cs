using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Clusters;

/// <summary>
/// A cluster's copy of the guest settings, for its views. This can't deadlock, because every method that it calls interleaves and none of
/// them waits for the settings.
/// </summary>
internal sealed partial class GuestSettingsCache(
    ClusterTopology topology, ClusterChangeNotifier notifier, IGrainFactory grains, TimeProvider clock, ILogger logger)
{
    private const int MaxReads = 3;

    private GuestRules? rules;
    private Task reading = Task.CompletedTask;
    private long version = 1;
    private long readVersion;
    private long readAt;
    private TimeSpan lifetime;
    private string? linksRevision;

    /// <summary>True if the last read succeeded and nothing has changed since.</summary>
    public bool IsCurrent => !IsStale && lifetime == ClusterReadLimits.CacheLifetime;

    private bool IsStale => readVersion != version || clock.GetElapsedTime(readAt) > lifetime;

    public void Invalidate()
    {
        version++;
        topology.Views.Access = null; // A check that starts before the next read must not use a permission that was withdrawn.
        notifier.NotifyChanged();
    }

    /// <summary>Brings the views' permissions up to date. Never throws: if the settings can't be read, they allow nothing.</summary>
    public async Task Refresh()
    {
        if (topology.Id.IsMachine && rules is not null && !IsStale && await HaveLinksChanged())
        {
            version++;
        }

        // This loops because a read in progress may have started before the change.
        for (var reads = 0; reads < MaxReads && IsStale; reads++)
        {
            if (reading.IsCompleted)
            {
                reading = ReadSettings();
            }

            await reading;
        }
    }

    // A machine has the scope and groups of the VM around it, and is not notified when that VM's tags change.
    private async Task<bool> HaveLinksChanged()
    {
        try
        {
            return await grains.Links().Revision().WaitAsync(ClusterReadLimits.Timeout, clock) != linksRevision;
        }
        catch (Exception failure)
        {
            LogSettingsNotRead(logger, topology.Id, failure.Message);
            return true;
        }
    }

    private async Task ReadSettings()
    {
        var startVersion = version;
        var hadFailed = lifetime == ClusterReadLimits.CacheRetryAfter;
        var timeout = hadFailed ? ClusterReadLimits.Timeout : ClusterReadLimits.FirstTimeout;
        IViewAccess? access;
        try
        {
            rules = (await grains.GetGrain<IGroupsGrain>(0).All().WaitAsync(timeout, clock)).GuestRules;
            access = rules;
            if (topology.Id.IsMachine && rules is { } current)
            {
                linksRevision = await grains.Links().Revision().WaitAsync(timeout, clock);
                access = current.Around(await FindEnclosingVms().WaitAsync(timeout, clock));
            }

            lifetime = ClusterReadLimits.CacheLifetime;
        }
        catch (Exception failure)
        {
            LogSettingsNotRead(logger, topology.Id, failure.Message);
            rules = null;
            access = null;
            lifetime = ClusterReadLimits.CacheRetryAfter;
        }

        readVersion = startVersion;
        readAt = clock.GetTimestamp();
        if (topology.Views.Access is not null || access is not null)
        {
            notifier.InvalidateView();
        }

        topology.Views.Access = startVersion == version ? access : null;
        if (hadFailed && access is not null)
        {
            notifier.NotifyChanged();
        }
    }

    private async Task<IReadOnlyList<Target>> FindEnclosingVms()
    {
        if (topology.Index.Stored.Nodes is not [{ Agent: { } agent }, ..])
        {
            return [];
        }

        ClusterId[] clusters = [.. (await grains.Links().WithRelated([topology.Id])).Where(cluster => !cluster.IsMachine)];
        var inside = clusters is [] ? [] : await grains.Links().Inside(clusters);
        var found = await Task.WhenAll(
            clusters.Zip(inside, (cluster, linked) => grains.GetGrain<IClusterGrain>(cluster.Value).VmsAround(agent, linked.Links)));
        return [.. found.SelectMany(vms => vms)];
    }

    [LoggerMessage(1205, LogLevel.Warning, "Cluster {Cluster}: the guest settings can't be read, so they allow nothing now: {Reason}")]
    private static partial void LogSettingsNotRead(ILogger logger, ClusterId cluster, string reason);
}
