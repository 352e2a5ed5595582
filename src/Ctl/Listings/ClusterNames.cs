using NannyOrleans.Domain.Clusters;

namespace NannyOrleans.Ctl.Listings;

/// <summary>The names of clusters, for settings that hold their ids.</summary>
/// <param name="names">Each name by its cluster's id.</param>
internal sealed class ClusterNames(IReadOnlyDictionary<string, string> names)
{
    public static async Task<ClusterNames> Read(NannyServer server, CancellationToken cancellation)
    {
        var clusters = await server.List<ClusterOverview>("api/clusters", cancellation);
        return new(clusters.ToDictionary(cluster => cluster.Text(row => row.Id)!, cluster => cluster.Text(row => row.Name)!));
    }

    /// <summary>The name for an id. An id without a name stays.</summary>
    public string Of(string? id) => id is null ? string.Empty : names.GetValueOrDefault(id, id);
}
