using System.Globalization;
using System.Text.Json.Nodes;
using NannyOrleans.Lab.Cluster;
using NannyOrleans.Lab.RealCeph;

namespace NannyOrleans.Lab.Commands;

/// <summary>
/// `ceph` on a lab host: the real client, or a made-up one for quick tests. That has a monitor, a manager and an OSD on each host with
/// Ceph, which are up as long as their host is. Its answers are a part of those of Ceph 18.2.7.
/// </summary>
internal sealed class Ceph(LabHost host)
{
    private const int Invalid = 22; // EINVAL
    private const int Busy = 16; // EBUSY
    private const int PlacementGroups = 129;
    private const string Release = "reef";

    private readonly CephState? state = CephState.Read(host.Directory, host.Plan);
    private readonly List<string> all = host.Plan.Hosts.Select(h => h.Name).Where(n => host.Plan.Ceph?.IsOn(n) is true).ToList();

    /// <summary>Whether this host has one. `ceph` itself comes with Proxmox VE.</summary>
    public bool IsThere => all.Contains(host.Name);

    /// <summary>Whether most monitors see each other where this host is: else nothing answers.</summary>
    public bool HasMonitors => Here.Count * 2 > all.Count;

    private List<string> Here => host.All.Where(h => Membership.Reaches(host.State, h)).Select(h => h.Name).Where(all.Contains).ToList();

    /// <summary>`ceph status`, `node ls`, `mon stat`, `osd dump set unset set-group unset-group` and `ok-to-stop`.</summary>
    public Answer Run(string[] words)
    {
        if (!host.State.IsOn) { return host.Unusable()!; }
        if (!IsThere)
        {
            return Answer.Dies(1, "Error initializing cluster client: ObjectNotFound('RADOS object not found (error calling conf_read_file)')");
        }

        if (host.Plan.HasRealCeph) { return new CephSystem(host.Directory).Become(RealCommand(words)); }
        var (plain, format, wrong) = Format(words);
        if (wrong is not null) { return wrong; }
        if (!HasMonitors) { return Answer.Dies(1, "[errno 110] RADOS timed out (error connecting to the cluster)"); }
        return plain switch
        {
            ["status"] or ["-s"] => Json(Status(), format),
            ["node", "ls"] => Json(Daemons(), format),
            ["mon", "stat"] => Json(Monitors(), format),
            ["osd", "dump"] => Json(Dump(), format),
            ["osd", "set" or "unset", var flag] => Set(flag, plain[1] is "set"),
            ["osd", "set-group" or "unset-group", "noout", .. { Length: > 0 } osds] => SetNoOut(osds, plain[1] is "set-group"),
            ["mon", "ok-to-stop", .. { Length: > 0 } names] => StopMonitors(names),
            ["osd", "ok-to-stop", .. { Length: > 0 } ids] => StopOsds(ids),
            ["mds", "ok-to-stop", .. { Length: > 0 } names] => Remark($"should be safe to stop [{string.Join(',', names)}]"),
            _ => Answer.Dies(Invalid, $"nanny-lab: `ceph {string.Join(' ', words)}` is not in this lab"),
        };
    }

    // Agents ask these three every few seconds during a rolling update.
    private static string[] RealCommand(string[] words)
    {
        if (words is [var subject, var verb, "--format", "json"] && $"{subject} {verb}" is "osd dump" or "mon stat" or "node ls")
        {
            return ["python3", "-c", Resource.Text("ceph/ask.py"), $"{subject} {verb}"];
        }

        return ["ceph", .. words];
    }

    /// <summary>Sets or takes a flag, as `ceph osd set` and `unset` do; repeating it changes nothing and says the same.</summary>
    private Answer Set(string flag, bool isSet)
    {
        if (!CephState.KnownFlags.Contains(flag))
        {
            var known = string.Join('|', CephState.KnownFlags);
            return Answer.Dies(Invalid, $"Invalid command: {flag} not in {known}\nosd {(isSet ? "set" : "unset")} <key>\nError EINVAL: invalid command");
        }

        CephState.Change(host.Directory, host.Plan, now => now with { Flags = isSet ? [.. now.Flags, flag] : [.. now.Flags.Where(f => f != flag)] });
        return Remark($"{flag} is {(isSet ? "set" : "unset")}");
    }

    /// <summary>An OSD that does not exist gets a remark, and is no failure.</summary>
    private Answer SetNoOut(string[] osds, bool isSet)
    {
        var known = osds.Intersect(all.Select(name => $"osd.{Osd(name)}")).ToList();
        CephState.Change(
            host.Directory, host.Plan, now => now with { NoOut = isSet ? [.. now.NoOut, .. known] : [.. now.NoOut.Except(known)] });
        var remarks = string.Concat(osds.Except(known).Select(osd => $"{osd} does not exist. "));
        return remarks.Length is 0 ? new Answer.Ends(0) : Remark(remarks);
    }

    private Answer StopMonitors(string[] names)
    {
        if (names.Except(all).ToList() is { Count: > 0 } unknown)
        {
            return Remark($"invalid mon(s) specified: [{string.Join(',', unknown)}]");
        }

        var left = Here.Except(names).ToList();
        var (rest, stopped) = (string.Join(',', left), string.Join(',', names));
        return left.Count * 2 > all.Count
            ? Remark($"quorum should be preserved ({rest}) after stopping [{stopped}]")
            : Answer.Dies(Busy, $"Error EBUSY: not enough monitors would be available ({rest}) after stopping mons [{stopped}]");
    }

    /// <summary>There is a report on standard output, whatever the verdict is.</summary>
    private Answer StopOsds(string[] ids)
    {
        if (ids.FirstOrDefault(id => !int.TryParse(id, CultureInfo.InvariantCulture, out _)) is { } wrong)
        {
            return Answer.Dies(Invalid, $"Error EINVAL: invalid osd id '{wrong}'");
        }

        var holdData = Here.Exists(name => ids.Contains($"{Osd(name)}"));
        var offline = holdData ? Offline(ids) : 0;
        var osds = new JsonArray([.. ids.Select(id => (JsonNode)int.Parse(id, CultureInfo.InvariantCulture))]);
        var report = PerlJson.Line(PerlJson.Object(
            ("num_not_ok_pgs", offline),
            ("num_ok_pgs", holdData ? PlacementGroups - offline : 0),
            ("ok_to_stop", offline is 0),
            ("osds", osds)));
        var refusal = $"Error EBUSY: unsafe to stop osd(s) at this time ({offline} PGs are or would become offline)\n";
        return offline is 0 ? Answer.Says(report) : new Answer.Ends(Busy, report, refusal);
    }

    /// <summary>Placement groups that would have fewer copies than a pool needs. Each three OSDs have some in common.</summary>
    private int Offline(IReadOnlyList<string> ids)
    {
        var away = all.Count - Here.Count(name => !ids.Contains($"{Osd(name)}"));
        if (Size - away >= MinSize) { return 0; }
        return PlacementGroups * Math.Min(away, all.Count) / all.Count;
    }

    /// <summary>What runs on which host, also of those that are off.</summary>
    private JsonObject Daemons()
    {
        JsonObject By(Func<string, JsonNode> id) => new(all.Select(name => KeyValuePair.Create(name, (JsonNode?)new JsonArray(id(name)))));
        return PerlJson.Object(("mgr", By(name => name)), ("mon", By(name => name)), ("osd", By(name => Osd(name))));
    }

    private JsonObject Monitors() => PerlJson.Object(
        ("epoch", 1), ("leader", Here[0]), ("min_mon_release_name", Release), ("num_mons", all.Count),
        ("quorum", new JsonArray([.. Here.Select(name => PerlJson.Object(("name", name), ("rank", all.IndexOf(name))))])));

    private int Osd(string name) => host.Plan.Hosts.Single(h => h.Name == name).Id - 1;

    /// <summary>`ceph status --format json`, which is also /cluster/ceph/status.</summary>
    public JsonObject Status()
    {
        var (total, up) = (all.Count, Here.Count);
        var states = up == total
            ? new JsonArray(PerlJson.Object(("count", PlacementGroups), ("state_name", "active+clean")))
            : new JsonArray(PerlJson.Object(("count", PlacementGroups), ("state_name", "active+undersized+degraded")));
        return PerlJson.Object(
            ("fsid", CephCluster.Id), ("health", HealthRow()),
            ("monmap", PerlJson.Object(("epoch", 1), ("min_mon_release_name", Release), ("num_mons", total))),
            ("osdmap", PerlJson.Object(
                ("epoch", 100), ("num_in_osds", total), ("num_osds", total), ("num_remapped_pgs", 0), ("num_up_osds", up))),
            ("pgmap", PerlJson.Object(
                ("bytes_avail", 300L << 30), ("bytes_total", 400L << 30), ("bytes_used", 100L << 30), ("num_pgs", PlacementGroups), ("pgs_by_state", states))),
            ("quorum_names", new JsonArray([.. Here.Select(name => (JsonNode)name)])));
    }

    private int Size => Math.Min(host.Plan.Ceph!.Size, all.Count);

    private int MinSize => Math.Min(host.Plan.Ceph!.MinSize, Size);

    private string Health => state!.Health is "HEALTH_ERR" ? "HEALTH_ERR" : Checks().Count > 0 ? "HEALTH_WARN" : "HEALTH_OK";

    private IEnumerable<string> AllFlags => [.. state!.Flags, "sortbitwise", "recovery_deletes", "purged_snapdirs", "pglog_hardlimit"];

    private JsonObject HealthRow() => PerlJson.Object(("checks", Checks()), ("mutes", new JsonArray()), ("status", Health));

    private JsonObject Checks()
    {
        var (total, up) = (all.Count, Here.Count);
        var checks = new JsonObject();
        if (state!.Health is not "HEALTH_OK") { Add("OSD_NEARFULL", 1, "1 nearfull osd(s)", state.Health); }
        if (state.Flags.Count > 0) { Add("OSDMAP_FLAGS", state.Flags.Count, $"{string.Join(',', state.Flags)} flag(s) set"); }
        if (state.NoOut.Count is > 0 and var flagged)
        {
            Add("OSD_FLAGS", flagged, $"{flagged} OSDs or CRUSH {{nodes, device-classes}} have {{NOUP,NODOWN,NOIN,NOOUT}} flags set");
        }

        if (up == total) { return checks; }
        Add("MON_DOWN", total - up, $"{total - up}/{total} mons down, quorum {string.Join(',', Here)}");
        Add("OSD_DOWN", total - up, $"{total - up} osds down");
        Add("OSD_HOST_DOWN", total - up, $"{total - up} host{(total - up is 1 ? "" : "s")} ({total - up} osds) down");
        Add("PG_DEGRADED", PlacementGroups, $"Degraded data redundancy: {PlacementGroups} pgs degraded, {PlacementGroups} pgs undersized");
        return checks;

        void Add(string code, int count, string message, string severity = "HEALTH_WARN") => checks[code] = PerlJson.Object(
            ("muted", false), ("severity", severity), ("summary", PerlJson.Object(("count", count), ("message", message))));
    }

    private JsonObject Dump() => PerlJson.Object(
        ("epoch", 100), ("fsid", CephCluster.Id), ("flags", string.Join(',', AllFlags)),
        ("flags_set", Words(AllFlags.Order(StringComparer.Ordinal))),
        ("crush_node_flags", new JsonObject()), ("device_class_flags", new JsonObject()),
        ("pools", new JsonArray(PerlJson.Object(("min_size", MinSize), ("pool", 1), ("pool_name", "vms"), ("size", Size)))),
        ("osds", new JsonArray([.. all.Select(OsdRow)])));

    private JsonObject OsdRow(string name)
    {
        List<string> states = ["exists"];
        if (state!.NoOut.Contains($"osd.{Osd(name)}")) { states.Add("noout"); }
        if (Here.Contains(name)) { states.Add("up"); }
        return PerlJson.Object(("in", 1), ("osd", Osd(name)), ("state", Words(states)), ("up", Here.Contains(name) ? 1 : 0));
    }

    private static JsonArray Words(IEnumerable<string> words) => new([.. words.Select(word => (JsonNode)word)]);

    /// <summary>Ceph says on standard error also what went well.</summary>
    private static Answer Remark(string text) => new Answer.Ends(0, "", text + "\n");

    /// <summary>Ceph's own JSON begins with an empty line. Its tables are not made up.</summary>
    private static Answer Json(JsonNode node, string? format) =>
        Answer.Says("\n" + (format is "json" ? PerlJson.Line(node) : PerlJson.Pretty(node)));

    private static (string[] Plain, string? Format, Answer? Wrong) Format(string[] words)
    {
        string? format = null;
        var plain = new List<string>();
        for (var i = 0; i < words.Length; i++)
        {
            if (words[i] is "-f" or "--format") { format = ++i < words.Length ? words[i] : ""; }
            else if (words[i].StartsWith("--format=", StringComparison.Ordinal)) { format = words[i]["--format=".Length..]; }
            // How long to wait for monitors: a lab's do not let anybody wait.
            else if (words[i].StartsWith("--connect-timeout", StringComparison.Ordinal)) { i += words[i].Contains('=', StringComparison.Ordinal) ? 0 : 1; }
            else { plain.Add(words[i]); }
        }

        return format is null or "json" or "json-pretty"
            ? ([.. plain], format, null)
            : ([], null, Answer.Dies(Invalid, $"ceph: error: argument -f/--format: invalid choice: '{format}'"));
    }
}
