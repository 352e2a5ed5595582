using System.Text;
using System.Text.Json;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Proxmox;

/// <summary>The JSON of <c>ceph status</c>, as <c>pvesh get /cluster/ceph/status</c> passes it on.</summary>
internal static class CephStatus
{
    /// <summary>
    /// Its health, with the flags of the whole cluster. Muted checks are left out, as Ceph leaves them out of its verdict.
    /// </summary>
    /// <exception cref="JsonException">It is something else.</exception>
    public static CephSeen Parse(string json) => LenientJson.Read<CephSeen>(json, "Ceph's status", root =>
    {
        var health = LenientJson.Property(root, "health");
        if (health is not { } some || LenientJson.Text(some, "status") is not { } status)
        {
            throw new JsonException("there is no health in it");
        }

        var checks = new List<string>();
        var flags = new List<CephFlag>();
        foreach (var check in LenientJson.Members(LenientJson.Property(health, "checks")))
        {
            var message = LenientJson.Property(check.Value, "summary") is { } summary ? LenientJson.Text(summary, "message") : null;
            if (check.Name is CephSeen.ClusterFlagsCheck)
            {
                flags = [.. CephFlag.OfCluster(PlainText.Of(message ?? "unknown"))];
            }

            if (checks.Count < MostChecks && LenientJson.Property(check.Value, "muted") is not { ValueKind: JsonValueKind.True })
            {
                checks.Add(PlainText.Of($"{check.Name}: {message ?? "no message"}"));
            }
        }

        checks.Sort(StringComparer.Ordinal);
        return new(PlainText.Of(status, 40), checks, null) { Flags = flags, MonitorRelease = MonitorRelease(root) };
    });

    /// <summary>The epoch of the OSD map while single OSDs have flags, muted or not; else null. The status does not name them.</summary>
    /// <exception cref="JsonException">It is no status.</exception>
    public static long? EpochOfOsdFlags(string json) => LenientJson.Read<long?>(json, "Ceph's status", root =>
    {
        var checks = LenientJson.Property(LenientJson.Property(root, "health"), "checks");
        if (LenientJson.Property(checks, CephSeen.OsdFlagsCheck) is null)
        {
            return null;
        }

        var epoch = LenientJson.Property(root, "osdmap") is { } map ? LenientJson.Number(map, "epoch") : null;
        return epoch ?? throw new JsonException("there is no epoch of the OSD map in it");
    });

    /// <summary>The flags of the OSD map, by the beginning of <c>ceph osd dump --format json</c>, where they are; null when they are not there.</summary>
    public static IReadOnlyList<string>? Flags(string dump)
    {
        var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(dump), isFinalBlock: false, default);
        try
        {
            while (reader.Read())
            {
                if (reader is { TokenType: JsonTokenType.PropertyName, CurrentDepth: 1 } && reader.ValueTextEquals("flags"u8))
                {
                    return reader.Read() && reader.TokenType is JsonTokenType.String ? reader.GetString()!.Split(',', StringSplitOptions.RemoveEmptyEntries) : null;
                }
            }
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return null; // no JSON, or half a surrogate pair: the caller says that they are not known
        }

        return null;
    }

    // A release's name begins with the letter of its number: Reef is 18.
    private static int? MonitorRelease(JsonElement root)
    {
        var name = LenientJson.Property(root, "monmap") is { } map ? LenientJson.Text(map, "min_mon_release_name") : null;
        return name is [>= 'a' and <= 'z', ..] and not "unknown" ? name[0] - 'a' + 1 : null;
    }

    private const int MostChecks = 100;
}
