using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Notifications;

namespace NannyOrleans.Ctl.Alerts;

/// <summary>The fields by which a mute or a rule selects alerts.</summary>
internal static class AlertSelection
{
    public static void AddOptions(BodyOptions fields)
    {
        fields.List("--kind", "Only alerts of this kind, such as disk; may be repeated.", "KIND", nameof(AlertSelector.Kinds));
        fields.List("--cluster", "Only alerts of this cluster; may be repeated.", "CLUSTER", nameof(AlertSelector.Clusters))
            .CompletionSources.Add(ServerNames.Clusters);
        fields.List("--group", "Only alerts of this group; may be repeated.", "GROUP", nameof(AlertSelector.Groups))
            .CompletionSources.Add(context => ServerNames.Named(context, "api/groups"));
    }

    /// <summary>Such as <c>warnings and errors of kind disk in cluster lab</c>.</summary>
    public static string Words(AlertSelector spec, ClusterNames clusters)
    {
        var narrowed = string.Empty;
        if (spec.Kinds is [_, ..] kinds)
        {
            narrowed += $" of kind {string.Join(", ", kinds)}";
        }

        if (spec.Clusters is [_, ..] ids)
        {
            narrowed += $" in cluster {string.Join(", ", ids.Select(clusters.Of))}";
        }

        if (spec.Groups is [_, ..] groups)
        {
            narrowed += $" of group {string.Join(", ", groups)}";
        }

        return (spec as NotificationRule)?.Severity switch
        {
            AlertLevel.Warning => $"warnings and errors{narrowed}",
            AlertLevel.Error => $"errors{narrowed}",
            not (null or AlertLevel.Info) => $"alerts of an unknown severity{narrowed}",
            _ when narrowed.Length is 0 => "all alerts",
            _ => $"alerts{narrowed}",
        };
    }
}
