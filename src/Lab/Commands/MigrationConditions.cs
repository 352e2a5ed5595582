using System.Text.Json.Nodes;
using NannyOrleans.Lab.Cluster;
using NannyOrleans.Lab.Guests;

namespace NannyOrleans.Lab.Commands;

/// <summary>
/// <c>/nodes/N/qemu/ID/migrate</c> and <c>/nodes/N/lxc/ID/migrate</c>: what Proxmox VE says beforehand of where a guest could go.
/// </summary>
/// <remarks>
/// Of a container it looks at HA's rules and its uid alone: the migration itself checks its storages, snapshots and mount points.
/// </remarks>
internal sealed class MigrationConditions(LabHost host, int vmid, GuestConf conf)
{
    private readonly IReadOnlyList<string> nodes = host.Plan.Hosts.Select(h => h.Name).ToList();

    private IEnumerable<string> Others => nodes.Where(n => n != host.Name);

    public JsonObject OfContainer()
    {
        var allowed = new JsonArray();
        var barred = new JsonObject();
        foreach (var node in Others)
        {
            var against = host.Uids.AddRefusal([], conf, node);
            if (Blocking("ct", node) is { Count: > 0 } blocking) { against["blocking-ha-resources"] = blocking; }
            if (against.Count > 0) { barred[node] = against; }
            else { allowed.Add((JsonNode)node); }
        }

        var row = PerlJson.Object(("allowed-nodes", allowed), ("not-allowed-nodes", barred),
            ("running", host.Guests.Running().Contains(vmid) ? 1 : 0));
        if (Dependents("ct") is { } dependents) { row["dependent-ha-resources"] = dependents; }
        return row;
    }

    /// <summary>Until 8.3 the nodes were named of a VM that is off alone.</summary>
    public JsonObject OfMachine()
    {
        var release = host.Release;
        var isRunning = new VirtualMachines(host.Directory, host.Plan).Pid(vmid) is not null;
        var storages = Storages.ReadFile(host.EtcPve);
        var volumes = MachineVolume.Of(conf);
        var devices = LocalDevices.Of(conf, isRunning, release, host.EtcPve, nodes);
        var shared = storages.Where(Storages.IsShared).Select(s => s.Id).ToHashSet();
        var local = volumes.Where(v => !v.IsMarkedShared && v.Id is not "none" && !(v.Storage is { } storage && shared.Contains(storage)));
        var row = PerlJson.Object(
            ("local_disks", Array(local.Select(v => v.Row()))), ("local_resources", Words(devices.Blocking)), ("running", isRunning ? 1 : 0));
        if (!isRunning || release.Has("8.4"))
        {
            var seen = Others.ToDictionary(n => n, n => Against(n, volumes, storages, devices));
            row["allowed_nodes"] = Array(seen.Where(n => n.Value.Count is 0).Select(n => JsonValue.Create(n.Key)));
            // Those that are allowed stand there too, with nothing against them.
            row["not_allowed_nodes"] = new JsonObject(seen.Select(n => KeyValuePair.Create(n.Key, (JsonNode?)n.Value)));
        }

        if (release.Major >= 8) { row["mapped-resources"] = Array(devices.Mapped.Keys.Select(k => JsonValue.Create(k))); }
        if (release.Has("8.4")) { row["mapped-resource-info"] = devices.MappedRows(); }
        if (release.Major >= 9) { row["has-dbus-vmstate"] = 1; }
        if (Dependents("vm") is { } dependents) { row["dependent-ha-resources"] = dependents; }
        return row;
    }

    private JsonObject Against(
        string node, IReadOnlyList<MachineVolume> volumes, IReadOnlyList<ConfigSection> storages, LocalDevices devices)
    {
        var row = host.Uids.AddRefusal([], conf, node);
        var lacking = volumes.Where(v => v.IsAttached).Select(v => v.Storage).OfType<string>().Distinct()
            .Where(s => Storages.Refusal(storages, s, node) is not null).ToList();
        if (lacking.Count > 0) { row["unavailable_storages"] = Array(lacking.Select(s => JsonValue.Create(s))); }
        if (devices.Missing[node].Count > 0) { row["unavailable-resources"] = Words(devices.Missing[node]); }
        if (Blocking("vm", node) is { Count: > 0 } blocking) { row["blocking-ha-resources"] = blocking; }
        return row;
    }

    /// <summary>
    /// Those that HA keeps together with the guest by a rule; null where the release does not say, or HA does not manage it.
    /// </summary>
    private JsonArray? Dependents(string kind) => IsManaged
        ? Words(Rules("resource-affinity", kind).Where(r => r["affinity"] is "positive").SelectMany(Resources)
            .Where(sid => sid != Sid(kind)).Distinct().Order(StringComparer.Ordinal))
        : null;

    /// <summary>
    /// Those that HA keeps apart from the guest and that are on a node, and a rule that names the nodes the guest may be on.
    /// </summary>
    private JsonArray Blocking(string kind, string node)
    {
        if (!IsManaged) { return []; }
        var ha = new HaView(host);
        var apart = Rules("resource-affinity", kind).Where(r => r["affinity"] is "negative").SelectMany(Resources)
            .Where(sid => sid != Sid(kind) && ha.ServiceNode(sid) == node).Distinct()
            .Select(sid => PerlJson.Object(("cause", "resource-affinity"), ("sid", sid)));
        var elsewhere = Rules("node-affinity", kind)
            .Where(r => r["strict"] is "1" && !(r["nodes"] ?? "").Split(',').Any(n => n.Split(':')[0] == node))
            .Select(_ => PerlJson.Object(("cause", "node-affinity"), ("sid", Sid(kind))));
        return Array(apart.Concat(elsewhere));
    }

    private IEnumerable<ConfigSection> Rules(string type, string kind) => ConfigSection.ReadFile($"{host.EtcPve}/ha/rules.cfg")
        .Where(r => r.Type == type && r["disable"] is null or "0" && Resources(r).Contains(Sid(kind)));

    private static IEnumerable<string> Resources(ConfigSection rule) =>
        (rule["resources"] ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    private bool IsManaged => host.Release.Major >= 9 && new HaView(host).Manages(vmid);

    private string Sid(string kind) => $"{kind}:{vmid}";

    private static JsonArray Words(IEnumerable<string> words) => Array(words.Select(w => JsonValue.Create(w)));

    private static JsonArray Array(IEnumerable<JsonNode> nodes) => new([.. nodes]);
}
