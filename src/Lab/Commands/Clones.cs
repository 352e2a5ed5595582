using NannyOrleans.Lab.Cluster;
using NannyOrleans.Lab.Guests;

namespace NannyOrleans.Lab.Commands;

/// <summary>`pct clone`: the checks, their order, the locks and the messages of pve-container 6.1.</summary>
internal sealed class Clones(LabHost host, Arguments arguments)
{
    private const string Folder = "lxc";
    private const string NoQuorum = "cluster not ready - no quorum?";

    private readonly int vmid = arguments.Vmid;
    private readonly string? snapshot = arguments.Options.GetValueOrDefault("snapname");
    private readonly string? storage = arguments.Options.GetValueOrDefault("storage");
    private readonly ClusterFiles files = new(host.Directory, host.Plan);

    public static CommandSpec Spec { get; } = new("clone", TakesVmid: true, TakesRest: true,
        [CommandOption.Boolean("full"), .. "snapname storage hostname description bwlimit".Split(' ').Select(CommandOption.Text)],
        "pct clone <vmid> <newid> [OPTIONS]");

    /// <param name="rest">The plain words after the vmid.</param>
    public Answer Run(IReadOnlyList<string> rest)
    {
        if (rest is not [var word])
        {
            return Answer.Dies(255, $"400 {(rest.Count is 0 ? "not enough" : "too many")} arguments\n{Spec.Usage}");
        }

        var wrong = Arguments.CheckVmid(word, out var newId, "newid");
        if (wrong.Length > 0) { return Answer.Dies(255, $"400 Parameter verification failed.\n{wrong}{Spec.Usage}"); }
        if (storage is not null && Storages.Refusal(Storages.ReadFile(host.EtcPve), storage, host.Name) is { } unusable)
        {
            return Answer.Dies(255, unusable);
        }

        if (!host.IsQuorate) { return Answer.Dies(255, NoQuorum); }
        if (LockOriginal() is { } notLocked) { return notLocked; }

        var original = ReadOriginal();
        if ((Reserve(newId) ?? RefusalOrNull(original, newId)) is { } refusal)
        {
            UnlockOriginal();
            return Answer.Dies(255, refusal);
        }

        return Copy(snapshot is null ? original : original.Snapshot(snapshot)!, IsFull(original), newId);
    }

    private Answer? LockOriginal()
    {
        var (held, timedOut) = host.LockGuest(vmid);
        if (held is null) { return timedOut; }
        using (held)
        {
            var warnings = "";
            if (host.Conf(Folder, vmid, ref warnings) is not { } conf) { return host.Missing(Folder, vmid, 2); }
            if (conf["lock"] is { } why) { return Answer.Dies(255, $"CT is locked ({why})"); }
            Save(vmid, conf.With("lock", "disk"));
            return null;
        }
    }

    /// <summary>Takes the new number with a conf that has nothing but the lock: no description marks it yet.</summary>
    private string? Reserve(int newId)
    {
        using var held = host.LockGuest(newId).Held ?? throw new LabFailure($"the conf of {newId} has been locked for ten seconds");
        if (new PlacedGuests(host.Directory, host.Plan).Find(newId) is { } other)
        {
            return $"{(other.Kind is "lxc" ? "CT" : "VM")} {newId} already exists on node '{other.Host}'";
        }

        if (new UsedGuestIds(host).Register(newId) is { } used) { return used; }
        Save(newId, GuestConf.Parse("lock: create\n"));
        return null;
    }

    /// <summary>Checks a clone whose number is reserved, and frees the number when it is refused.</summary>
    private string? RefusalOrNull(GuestConf original, int newId)
    {
        PausePoint.Pass(host, vmid, "clone-reserved");
        var refusal = Refusal(original);
        if (refusal is not null) { files.Delete(host.Name, host.ConfPath(Folder, newId)); }
        return refusal;
    }

    private string? Refusal(GuestConf original)
    {
        var isFull = IsFull(original);
        if (storage is not null && !isFull) { return "parameter 'storage' not allowed for linked clones"; }
        var source = snapshot is null ? original : original.Snapshot(snapshot);
        if (source is null) { return $"snapshot '{snapshot}' does not exist"; }
        foreach (var (key, volume, type) in Snapshots.Volumes(host.EtcPve, source).OrderBy(one => one.Key, StringComparer.Ordinal))
        {
            if (volume.StartsWith('/'))
            {
                var kind = volume.StartsWith("/dev/", StringComparison.Ordinal) ? "device" : "bind";
                return $"unable to clone mountpoint '{key}' (type {kind})";
            }

            if (isFull && snapshot is null && host.Guests.Running().Contains(vmid))
            {
                return "Full clone of a running container is only possible from a snapshot";
            }

            var canLink = original["template"] is "1" || (snapshot is not null && type is "lvmthin" or "rbd" or "btrfs");
            if (!isFull && !canLink) { return $"Linked clone feature for '{volume}' is not available"; }
        }

        return null;
    }

    /// <summary>The conf comes first, without volumes. They follow one by one, and the locks go last.</summary>
    private Answer Copy(GuestConf source, bool isFull, int newId)
    {
        var volumes = Snapshots.Volumes(host.EtcPve, source).ToList();
        var copy = volumes.Aggregate(Inherited(source), (conf, volume) => conf.With(volume.Key, null));
        var firewall = $"{host.EtcPve}/firewall/{vmid}.fw";
        if (File.Exists(firewall)) { files.Write(host.Name, $"firewall/{newId}.fw", File.ReadAllText(firewall)); }
        Save(newId, copy);

        var task = HostTask.Begin(host.Directory, host.Name, "vzclone", vmid);
        PausePoint.Pass(host, vmid, "clone-locked");
        host.Guests.Clone(vmid, snapshot, newId);
        var said = "";
        foreach (var (index, (key, volume, _)) in volumes.OrderBy(one => one.Key is not "rootfs").Index())
        {
            said += $"create {(isFull ? "full clone of mountpoint" : "linked clone of mount point")} {key} ({volume})\n";
            copy = copy.With(key, NewVolume(host, storage ?? volume.Split(':')[0], newId, index) + source[key]![volume.Length..]);
            Save(newId, copy);
        }

        UnlockOriginal();
        Save(newId, copy.With("lock", null));
        PausePoint.Pass(host, vmid, "clone-done");
        task.End(null);
        return Answer.Says(said);
    }

    private GuestConf Inherited(GuestConf source)
    {
        var copy = source with { Sections = [] };
        foreach (var (key, value) in source.Keys)
        {
            if (key is "parent" or "snaptime" or "snapstate" or "template" || key.StartsWith("unused", StringComparison.Ordinal))
            {
                copy = copy.With(key, null);
            }
            else if (NetworkOption.IsKey(key))
            {
                copy = copy.With(key, NetworkOption.WithNewAddress(value));
            }
        }

        return copy.With("lock", "create")
            .With("hostname", arguments.Options.GetValueOrDefault("hostname") ?? source["hostname"])
            .With("description", arguments.Options.GetValueOrDefault("description")?.TrimEnd('\n') ?? source.Description);
    }

    public static string NewVolume(LabHost host, string on, int newId, int index) => TypeOf(host, on) switch
    {
        "zfspool" => $"{on}:subvol-{newId}-disk-{index}",
        "lvmthin" or "lvm" or "rbd" => $"{on}:vm-{newId}-disk-{index}",
        _ => $"{on}:{newId}/vm-{newId}-disk-{index}.raw",
    };

    private static string? TypeOf(LabHost host, string id) => Storages.ReadFile(host.EtcPve).FirstOrDefault(one => one.Id == id)?.Type;

    private bool IsFull(GuestConf original) => arguments.Is("full", unlessGiven: original["template"] is not "1");

    private GuestConf ReadOriginal() => GuestConf.Parse(File.ReadAllText($"{host.EtcPve}/{host.ConfPath(Folder, vmid)}"));

    private void UnlockOriginal() => Save(vmid, ReadOriginal().With("lock", null));

    private void Save(int id, GuestConf conf)
    {
        if (!files.Write(host.Name, host.ConfPath(Folder, id), conf.Format())) { throw new LabFailure(NoQuorum); }
    }
}
