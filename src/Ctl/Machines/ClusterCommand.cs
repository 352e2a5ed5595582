using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Schedules;

namespace NannyOrleans.Ctl.Machines;

/// <summary><c>nannyctl clusters</c></summary>
internal static class ClusterCommand
{
    private static readonly Column[] Columns =
    [
        new("cluster", row => row["name"]),
        Column.Of("quorate") with { Title = "quorum", Words = Quorum, IsState = true, Lines = 3 },
        new("hosts", row => row["node_count"]?["total"]),
        new("guests", row => row["guest_count"]?["total"]) { Rank = 1 },
        Count("need_updates", "pending"),
        Count("security", "security") with { Rank = 2 },
        Count("not_checked", "unknown"),
        Column.Of("id", 3) with { IsWhole = true },
        new("mixed_releases", row => Releases(row["mixed_releases"])) { Rank = 1, After = "hosts", Lines = 4 },
    ];

    public static Command Build() => NamedThings.With(
        NamedThings.Plain("clusters", "List clusters, with their quorum and how many machines need updates.", call =>
            call.List("api/clusters", Columns, "No cluster is connected yet. Run nannyagent register on a host.")),
        Listing.Option);

    /// <summary>Says which hosts run which release of Proxmox VE; null for a cluster with one release.</summary>
    public static string? Releases(JsonNode? releases) => releases is JsonArray all
        ? string.Join("; ", all.Select(one => $"{one?["release"]} on {Listing.Plain(one?["hosts"])}"))
        : null;

    private static Column Count(string name, string field) =>
        new(name, row => row["patches"]?[field]) { Words = row => Listing.Plain(row["patches"]?[field]) ?? "?" };

    private static string Quorum(JsonObject cluster) => (bool?)cluster["quorate"] switch
    {
        true => "ok",
        false => "problem: lost",
        null => $"not known: {cluster["quorate_reason"]}",
    };
}
