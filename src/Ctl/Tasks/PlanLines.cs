using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Tasks;

/// <summary>Writes what a check would install, for a person who is asked to agree.</summary>
internal static class PlanLines
{
    /// <summary>A line for each update and removal. An image has its name and tag, and a helper script its address.</summary>
    public static IEnumerable<string> Of(TaskSeen check)
    {
        foreach (var package in (check.Row["packages"] as JsonArray ?? []).OfType<JsonNode>())
        {
            var change = $"{package["name"]} {Listing.Plain(package["from"]) ?? "(new)"} -> {package["to"]}";
            if (check.Source is not null)
            {
                yield return DigestText.Shorten(WithOrigin(change, package));
            }
            else
            {
                yield return Listing.Plain(package["security"]) is "true" ? $"{change} (security)" : change;
            }
        }

        foreach (var item in check.WithoutVersion)
        {
            yield return WithOrigin($"{item["name"]} {Listing.Plain(item["installed"]) ?? "?"} -> newest version not known", item);
        }

        foreach (var removed in check.Row["packages_removed"] as JsonArray ?? [])
        {
            yield return $"{removed} is removed";
        }
    }

    private static string WithOrigin(string line, JsonNode item) =>
        Listing.Plain(item["origin"]) is { } origin ? $"{line} ({origin})" : line;
}
