using System.Text.Json.Nodes;

namespace NannyOrleans.Ctl.Listings;

/// <summary>The names of clusters, for settings that hold their ids.</summary>
/// <param name="names">Each name by its cluster's id.</param>
internal sealed class ClusterNames(IReadOnlyDictionary<string, string> names)
{
    public static async Task<ClusterNames> Read(NannyServer server, CancellationToken cancellation)
    {
        var clusters = await server.Get<IReadOnlyList<JsonObject>>("api/clusters", cancellation);
        return new(clusters.ToDictionary(cluster => Listing.Plain(cluster["id"])!, cluster => Listing.Plain(cluster["name"])!));
    }

    /// <summary>The name for an id, or the names for a list of ids. An id without a name stays.</summary>
    public string Of(JsonNode? ids)
    {
        if (ids is JsonArray several)
        {
            return string.Join(", ", several.Select(Of));
        }

        var id = Listing.Plain(ids) ?? string.Empty;
        return names.GetValueOrDefault(id, id);
    }
}
