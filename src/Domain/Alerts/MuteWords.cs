using NannyOrleans.Domain.Notifications;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Alerts;

/// <summary>Says which alerts a mute is for, with names in the place of keys and ids.</summary>
public static class MuteWords
{
    private const int LongestText = 400;

    /// <summary>Describes a mute in one line.</summary>
    /// <param name="mute">The mute.</param>
    /// <param name="open">Open alerts. The mute of one alert is described by that alert's text.</param>
    /// <param name="clusterNames">The names of clusters by their ids.</param>
    public static string Of(Mute mute, IEnumerable<Alert> open, IReadOnlyDictionary<string, string> clusterNames)
    {
        if (mute.Key is not { } key)
        {
            return Message.Line(OfSelector(mute, clusterNames), LongestText);
        }

        var text = open.FirstOrDefault(alert => alert.Key == key)?.Text ?? OfKey(key, clusterNames);
        return Message.Line(text, LongestText);
    }

    private static string OfSelector(Mute mute, IReadOnlyDictionary<string, string> clusterNames)
    {
        var text = "All alerts";
        if (mute.Kinds is [_, ..] kinds)
        {
            text = string.Join("; ", kinds.Select(kind => AlertKind.Of(kind).Title));
        }

        if (mute.Clusters is [_, ..] clusters)
        {
            text += $", in {string.Join(" or ", clusters.Select(id => ClusterName(id, clusterNames)))}";
        }

        if (mute.Groups is [_, ..] groups)
        {
            text += $", for group {string.Join(" or ", groups)}";
        }

        return text;
    }

    // A key is the kind, then ids and names, with slashes between them.
    private static string OfKey(string key, IReadOnlyDictionary<string, string> clusterNames)
    {
        var parts = key.Split('/');
        var kind = parts[0] is "target" ? "target-failing" : parts[0];
        var title = AlertKind.Of(kind).Title;
        var names = parts.Skip(1).Select(part => NameOf(part, clusterNames)).Where(name => name is not "").Distinct().ToArray();
        return names is [] ? title : $"{title}: {string.Join(", ", names)}";
    }

    // Empty for an id that tells a person nothing.
    private static string NameOf(string part, IReadOnlyDictionary<string, string> clusterNames)
    {
        if (ClusterId.TryParse(part, null, out _))
        {
            return ClusterName(part, clusterNames);
        }

        if (part.Split('-') is [var cluster, _, var vmid] && ClusterId.TryParse(cluster, null, out _))
        {
            return $"guest {vmid}";
        }

        return JobId.TryParse(part, null, out _) ? string.Empty : part;
    }

    private static string ClusterName(string id, IReadOnlyDictionary<string, string> clusterNames)
    {
        var isMachine = ClusterId.TryParse(id, null, out var cluster) && cluster.IsMachine;
        return clusterNames.GetValueOrDefault(id, isMachine ? "a machine outside Proxmox VE" : "a removed cluster");
    }
}
