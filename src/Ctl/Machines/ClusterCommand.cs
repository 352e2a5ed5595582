using System.CommandLine;
using System.Linq.Expressions;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Domain.Clusters;

namespace NannyOrleans.Ctl.Machines;

/// <summary><c>nannyctl clusters</c></summary>
internal static class ClusterCommand
{
    private static Column<ClusterOverview>[] Columns =>
    [
        new("cluster", row => row.Name),
        new("quorate", row => row.Quorate) { Title = "quorum", Words = row => Quorum(row.Value), IsState = true, Lines = 3 },
        new("hosts", row => row.NodeCount.Total),
        new("guests", row => row.GuestCount.Total) { Rank = 1 },
        Count("need_updates", row => row.Patches!.Pending),
        Count("security", row => row.Patches!.Security) with { Rank = 2 },
        Count("not_checked", row => row.Patches!.Unknown),
        new("id", row => row.Id) { IsWhole = true, Rank = 3 },
        new("mixed_releases") { Value = row => Releases(row.Value.MixedReleases), Rank = 1, After = "hosts", Lines = 4 },
    ];

    public static Command Build() => NamedThings.With(
        NamedThings.Plain("clusters", "List clusters, with their quorum and how many machines need updates.", call =>
            call.List("api/clusters", Columns, "No cluster is connected yet. Run nannyagent register on a node.")),
        Listing.Option);

    /// <summary>Says which hosts run which release of Proxmox VE; null for a cluster with one release.</summary>
    public static string? Releases(IReadOnlyList<ReleaseHosts>? releases) =>
        releases is null ? null : string.Join("; ", releases.Select(one => $"{one.Release} on {string.Join(", ", one.Hosts)}"));

    private static Column<ClusterOverview> Count(string name, Expression<Func<ClusterOverview, object?>> count) =>
        new(name, count) { Words = row => row.Text(count) ?? "?" };

    private static string Quorum(ClusterOverview cluster) => cluster.Quorate switch
    {
        true => "ok",
        false => "problem: lost",
        null => $"not known: {cluster.QuorateReason}",
    };
}
