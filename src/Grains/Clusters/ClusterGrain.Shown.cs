using NannyOrleans.Domain.Clusters;
using NannyOrleans.Grains.Changes;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Clusters;

// Keeps its entry in ShownClusters true. The entry goes in the same turn as the change, so no list is older than an answered call.
internal sealed partial class ClusterGrain
{
    // A task's reports come together.
    private static readonly TimeSpan ShowAgainAfter = TimeSpan.FromMilliseconds(200);

    private IGrainTimer? showingAgain;
    private bool isLeaving;

    // What could not be read is tried again when somebody asks.
    private bool IsAllRead => unread.Count is 0 && !AreSettingsOld && settingsLife == SettingsStandFor && !IsBookOld && !AreListsOld;

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        isLeaving = true;
        shownClusters.Remove(Id);
        return Task.CompletedTask;
    }

    private ClusterView Show()
    {
        var now = clock.GetUtcNow();
        var (view, rows) = shown.Whole(Id, index, machines, now);
        var hour = Freshness.HourOf(now);
        if (!IsAllRead || isLeaving)
        {
            shownClusters.Remove(Id);
        }
        else if (shownClusters.Standing(Id, machines, hour) is null)
        {
            var code = new ViewFindings(hour, index.UpdatesStandFor).All(Id, view.Nodes, ids: null);
            shownClusters.Add(new(view, rows, machines, hour) { Findings = Match(code, hour) });
        }

        return view;
    }

    private void SayChanged(NodeName? node = null)
    {
        Outdate();
        changes.Say(new(ChangeKind.Cluster, Id, node?.Value));
    }

    // In a large fleet something has always changed. If readers had to pay for that, the first in the morning would pay for all.
    private void Outdate()
    {
        if (shownClusters.Remove(Id) && shownClusters.IsRead)
        {
            showingAgain?.Dispose();
            showingAgain = this.RegisterGrainTimer(
                Overview, new GrainTimerCreationOptions(ShowAgainAfter, Timeout.InfiniteTimeSpan) { Interleave = true });
        }
    }
}
