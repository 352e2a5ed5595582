using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;

namespace NannyOrleans.Ctl.Alerts;

/// <summary>The fields by which a mute or a rule selects alerts.</summary>
internal static class AlertSelection
{
    public static void AddOptions(BodyOptions fields)
    {
        fields.List("--kind", "Only alerts of this kind, such as disk; may be repeated.", "KIND", "kinds");
        fields.List("--cluster", "Only alerts of this cluster; may be repeated.", "CLUSTER", "clusters")
            .CompletionSources.Add(ServerNames.Clusters);
        fields.List("--group", "Only alerts of this group; may be repeated.", "GROUP", "groups")
            .CompletionSources.Add(context => ServerNames.Named(context, "api/groups"));
    }

    /// <summary>Such as <c>warnings and errors of kind disk in cluster lab</c>.</summary>
    public static string Words(JsonNode spec, ClusterNames clusters)
    {
        var narrowed = string.Empty;
        if (spec["kinds"] is JsonArray { Count: > 0 } kinds)
        {
            narrowed += $" of kind {Listing.Plain(kinds)}";
        }

        if (spec["clusters"] is JsonArray { Count: > 0 } ids)
        {
            narrowed += $" in cluster {clusters.Of(ids)}";
        }

        if (spec["groups"] is JsonArray { Count: > 0 } groups)
        {
            narrowed += $" of group {Listing.Plain(groups)}";
        }

        return Listing.Plain(spec["severity"]) switch
        {
            "warning" => $"warnings and errors{narrowed}",
            "error" => $"errors{narrowed}",
            _ when narrowed.Length is 0 => "all alerts",
            _ => $"alerts{narrowed}",
        };
    }
}
