using System.Text.Json;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Proxmox;

/// <summary>A pool of Ceph.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Size">The copies that it keeps.</param>
/// <param name="MinSize">The copies without which it stops.</param>
internal sealed record CephPool(string Name, long Size, long MinSize);

/// <summary>The answer of <c>ceph osd dump --format json</c>.</summary>
/// <param name="Osds">All OSDs, by name.</param>
/// <param name="Pools">All pools.</param>
/// <param name="Flags">The flags of single OSDs, CRUSH nodes and device classes.</param>
internal sealed record CephOsdMap(
    IReadOnlyDictionary<string, CephDaemon> Osds, IReadOnlyList<CephPool> Pools, IReadOnlyList<CephFlag> Flags)
{
    // An OSD's other states, such as "exists" and "nearfull", are no flags.
    private static readonly string[] OsdFlags = ["noup", "nodown", "noin", "noout"];

    /// <summary>Reads it.</summary>
    /// <exception cref="JsonException">It is something else.</exception>
    public static CephOsdMap Parse(string json) => LenientJson.Read(json, "ceph osd dump", Read);

    private static CephOsdMap Read(JsonElement root)
    {
        if (LenientJson.Property(root, "osds") is not { ValueKind: JsonValueKind.Array } listed)
        {
            throw new JsonException("there are no osds in it");
        }

        var osds = new Dictionary<string, CephDaemon>();
        var flags = new List<CephFlag>();
        foreach (var osd in listed.EnumerateArray())
        {
            var name = $"osd.{LenientJson.Number(osd, "osd") ?? throw new JsonException("an OSD has no number")}";
            var states = LenientJson.Texts(LenientJson.Property(osd, "state"));
            osds[name] = new(name, LenientJson.IsSet(osd, "up")) { HasNoOut = states.Contains("noout") };
            flags.AddRange(states.Intersect(OsdFlags).Select(flag => new CephFlag(flag, name)));
        }

        foreach (var member in (string[])["crush_node_flags", "device_class_flags"])
        {
            foreach (var group in LenientJson.Members(LenientJson.Property(root, member)))
            {
                var owner = PlainText.Of(group.Name, 100);
                flags.AddRange(LenientJson.Texts(group.Value).Intersect(OsdFlags).Select(flag => new CephFlag(flag, owner)));
            }
        }

        return new(osds, [.. LenientJson.Items(LenientJson.Property(root, "pools")).Select(Pool)], flags);
    }

    private static CephPool Pool(JsonElement pool) => new(
        PlainText.Of(LenientJson.Text(pool, "pool_name") ?? "without a name", 100),
        LenientJson.Number(pool, "size") ?? throw new JsonException("a pool has no size"),
        LenientJson.Number(pool, "min_size") ?? throw new JsonException("a pool has no min_size"));
}
