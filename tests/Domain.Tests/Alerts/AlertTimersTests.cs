using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Protocol.Ids;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Alerts;

public sealed class AlertTimersTests
{
    [Fact]
    public void The_timers_of_a_cluster_go_on_while_it_is_skipped_and_end_when_a_search_finds_nothing()
    {
        var alert = new Alert("offline", AlertLevel.Error, "offline/pve1", "pve1 is offline", "/") { Cluster = Cluster, AfterMinutes = 5 };
        var timers = Search(AlertTimers.None, minute: 0, [alert], skipped: []);
        timers = Search(timers, minute: 1, [], skipped: [Cluster]);
        timers = Search(timers, minute: 2, [], skipped: [Cluster]);

        Assert.Equal(Noon, Search(timers, minute: 3, [alert], skipped: []).Since[alert.Key]);
        Assert.Empty(Search(timers, minute: 3, [], skipped: [ClusterId.Parse("cfedcba9876543210")]).Since);
    }

    private static AlertTimers Search(AlertTimers timers, int minute, Alert[] present, HashSet<ClusterId> skipped) =>
        timers.After(new(present, _ => false), skipped, Noon.AddMinutes(minute));
}
