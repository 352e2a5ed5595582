using NannyOrleans.Grains.Changes;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Clusters;

/// <summary>
/// Announces a cluster's changes and removes its entry from <see cref="ShownClusters"/>. The entry is removed in the same turn as the
/// change, so no list is older than a call that has been answered.
/// </summary>
internal sealed class ClusterChangeNotifier(
    ClusterId cluster, Announcer changes, ShownClusters shownClusters, IGrainBase activation, Func<Task> rebuildView)
{
    // A task's reports arrive in a burst, so one rebuild covers them all.
    private static readonly TimeSpan RebuildDelay = TimeSpan.FromMilliseconds(200);

    private IGrainTimer? rebuildTimer;

    public void NotifyChanged(NodeName? node = null)
    {
        InvalidateView();
        changes.Say(new(ChangeKind.Cluster, cluster, node?.Value));
    }

    public void NotifyMetrics(NodeName node) => changes.Say(new(ChangeKind.Metrics, cluster, node.Value));

    /// <summary>Removes the cached view and rebuilds it soon, or a large fleet's first reader of the day would rebuild them all.</summary>
    public void InvalidateView()
    {
        if (shownClusters.Remove(cluster) && shownClusters.IsRead)
        {
            rebuildTimer?.Dispose();
            var options = new GrainTimerCreationOptions(RebuildDelay, Timeout.InfiniteTimeSpan) { Interleave = true };
            rebuildTimer = activation.RegisterGrainTimer(rebuildView, options);
        }
    }
}
