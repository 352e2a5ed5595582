using NannyOrleans.Api.Dashboard.Calls;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Grains.Changes;

namespace NannyOrleans.Api.Dashboard.Pages.Vulnerabilities;

/// <summary>A page whose answer comes from all clusters. The longer that takes, the more news it gathers before it asks again.</summary>
public abstract class FindingsPage : LivePage
{
    private const int RestPerReading = 10;

    /// <inheritdoc/>
    protected override IEnumerable<Topic> Topics =>
        [new(Topic.Cluster), new(Topic.Holds), new(ChangeKind.Fleet), new(ChangeKind.Advisories), new(ChangeKind.Schedules)];

    /// <inheritdoc/>
    protected override bool FollowsSlowly => true;

    /// <inheritdoc/>
    protected override TimeSpan GatherFor(TimeSpan lastReading) =>
        TimeSpan.FromSeconds(Math.Clamp(lastReading.TotalSeconds * RestPerReading, 1, 30));
}
