using System.Globalization;
using NannyOrleans.Lab.Cluster;
using NannyOrleans.Lab.Guests;

namespace NannyOrleans.Lab.Commands;

/// <summary>`snapshot`, `listsnapshot`, `rollback` and `delsnapshot` of pct and qm: their checks, locks and tasks.</summary>
internal sealed class Snapshots(LabHost host, bool isContainer, int vmid)
{
    private readonly string folder = isContainer ? "lxc" : "qemu-server";
    private readonly GuestDisk disk = new(host.Directory, isContainer, vmid);

    public static IEnumerable<CommandSpec> Specs(string program)
    {
        CommandOption[] memory = program is "qm" ? [CommandOption.Boolean("vmstate")] : [];
        yield return Named("snapshot", [CommandOption.Text("description"), .. memory]);
        yield return Named("rollback", [CommandOption.Boolean("start")]);
        yield return Named("delsnapshot", [CommandOption.Boolean("force")]);
        yield return new("listsnapshot", TakesVmid: true, TakesRest: false, [], $"{program} listsnapshot <vmid>");

        CommandSpec Named(string name, CommandOption[] options) =>
            new(name, TakesVmid: true, TakesRest: true, options, $"{program} {name} <vmid> <snapname> [OPTIONS]");
    }

    /// <summary>The guest's volumes, each with the type of its storage: none for a bind mount.</summary>
    public static IEnumerable<(string Key, string Volume, string? Type)> Volumes(string etcPve, GuestConf conf) =>
        from pair in conf.Keys
        where pair.Key.TrimEnd([.. "0123456789"]) is "rootfs" or "mp" or "scsi" or "sata" or "virtio" or "ide" or "efidisk"
        where !pair.Value.Contains("media=cdrom", StringComparison.Ordinal)
        let volume = pair.Value.Split(',')[0]
        select (pair.Key, volume, Storages.ReadFile(etcPve).FirstOrDefault(storage => storage.Id == volume.Split(':')[0])?.Type);

    public static bool ArePossible(LabHost host, GuestConf conf) => Volumes(host.EtcPve, conf)
        .All(one => one.Type is "zfspool" or "btrfs" or "lvmthin" or "rbd" || one.Volume.EndsWith(".qcow2", StringComparison.Ordinal));

    public Answer Run(CommandSpec command, Arguments arguments, IReadOnlyList<string> rest)
    {
        var (verb, warnings) = (command.Name, "");
        if (host.Conf(folder, vmid, ref warnings) is not { } conf) { return host.Missing(folder, vmid, verb is "listsnapshot" ? 2 : 255); }
        if (verb is "listsnapshot") { return Answer.Says(Tree(conf, null, "")); }
        if (rest is not [var name]) { return Answer.Dies(255, $"400 not enough arguments\n{command.Usage}"); }
        if (Refusal(command, conf, name) is { } refusal) { return Answer.Dies(255, refusal); }

        var task = HostTask.Begin(host.Directory, host.Name, (isContainer ? "vz" : "qm") + verb, vmid);
        var said = verb switch
        {
            "snapshot" => Take(conf, name, arguments),
            "rollback" => RollBack(conf, name, arguments.Is("start")),
            _ => Delete(conf, name),
        };
        new ClusterFiles(host.Directory, host.Plan).Publish();
        PausePoint.Pass(host, vmid, $"{verb}-done");
        task.End(null);
        return Answer.Says(said);
    }

    /// <summary>Changes a snapshot's description. That is no task, and a lock forbids it.</summary>
    public Answer Describe(string name, string description)
    {
        var warnings = "";
        if (host.Conf(folder, vmid, ref warnings) is not { } conf) { return host.Missing(folder, vmid, 2); }
        if (conf["lock"] is { } why) { return Answer.Dies(255, $"{(isContainer ? "CT" : "VM")} is locked ({why})"); }
        if (conf.Snapshot(name) is not { } taken) { return Answer.Dies(255, $"snapshot '{name}' does not exist"); }
        Save(conf.WithSnapshot(name, taken with { Description = description }));
        new ClusterFiles(host.Directory, host.Plan).Publish();
        return Answer.Says("");
    }

    private string? Refusal(CommandSpec command, GuestConf conf, string name) => (command.Name, conf.Snapshot(name)) switch
    {
        _ when name.Length > 40 => $"400 Parameter verification failed.\nsnapname: value may only be 40 characters long\n{command.Usage}",
        _ when name.Length < 2 || !char.IsAsciiLetter(name[0]) || !name.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-') =>
            $"400 Parameter verification failed.\nsnapname: invalid format - invalid configuration ID '{name}'\n\n{command.Usage}",
        ("snapshot", _) when name is "current" || name == (isContainer ? "vzdump" : "pending") =>
            $"unable to use snapshot name '{name}' (reserved name)",
        ("snapshot", _) when conf["template"] is "1" => "you can't take a snapshot if it's a template",
        ("rollback", _) when conf["template"] is "1" => "you can't rollback if vm is a template",
        _ when conf["lock"] is { } why => $"{(isContainer ? "CT" : "VM")} is locked ({why})",
        ("snapshot", not null) => $"snapshot name '{name}' already used",
        ("snapshot", _) => ArePossible(host, conf) ? null : "snapshot feature is not available",
        (_, null) => $"snapshot '{name}' does not exist",
        ("rollback", var taken) when taken["snapstate"] is { } state => $"unable to rollback to incomplete snapshot (snapstate = {state})",
        ("rollback", _) when conf["parent"] != name
            && Volumes(host.EtcPve, conf).FirstOrDefault(one => one.Type is "zfspool").Volume is { } on
            => $"can't rollback, '{name}' is not most recent snapshot on '{on}'",
        _ => null,
    };

    private string Take(GuestConf conf, string name, Arguments arguments)
    {
        var taken = conf.Taken(host.Directory.Now) with { Description = arguments.Options.GetValueOrDefault("description") };
        taken = taken.With("vmstate", arguments.Is("vmstate") ? $"local-lvm:vm-{vmid}-state-{name}" : null);
        Save(conf.With("lock", "snapshot").WithSnapshot(name, taken.With("snapstate", "prepare")));
        PausePoint.Pass(host, vmid, "snapshot-locked");
        disk.Keep(disk.SnapshotFile(name));
        Save(conf.With("parent", name).WithSnapshot(name, taken));
        return isContainer
            ? ""
            : string.Concat(Volumes(host.EtcPve, conf).Select(one => $"snapshotting 'drive-{one.Key}' ({one.Volume})\n"));
    }

    // A start that fails is said on standard output, and the exit code is 0.
    private string RollBack(GuestConf conf, string name, bool start)
    {
        var (guests, taken) = (new PlacedGuests(host.Directory, host.Plan), conf.Snapshot(name)!);
        guests.Kill(vmid);
        Save(conf.With("lock", "rollback"));
        PausePoint.Pass(host, vmid, "rollback-locked");
        new ThinPools(host).RollBack(vmid, taken, name);
        if (!disk.PutBack(disk.SnapshotFile(name))) { throw new LabFailure($"snapshot '{name}' has no disk"); }
        Save(conf with { Keys = taken.With("snaptime", null).With("vmstate", null).With("parent", name).Keys, Raw = taken.Raw });
        return (start || taken["vmstate"] is not null) && guests.Start(vmid) is not null ? $"startup for container '{vmid}' failed\n" : "";
    }

    private string Delete(GuestConf conf, string name)
    {
        var gone = conf.Snapshot(name)!;
        Save(conf.With("lock", "snapshot-delete").WithSnapshot(name, gone.With("snapstate", "delete")));
        PausePoint.Pass(host, vmid, "delsnapshot-locked");
        if (File.Exists(disk.SnapshotFile(name))) { File.Delete(disk.SnapshotFile(name)); }
        Save(conf.Snapshots.Aggregate(Adopted(conf), (all, one) =>
            all.WithSnapshot(one, one == name ? null : Adopted(conf.Snapshot(one)!))));
        return "";

        GuestConf Adopted(GuestConf child) => child["parent"] == name ? child.With("parent", gone["parent"]) : child;
    }

    private static string Tree(GuestConf conf, string? parent, string indent) => string.Concat(
        from name in conf.Snapshots
        let one = conf.Snapshot(name)!
        where one["parent"] == parent
        let made = DateTimeOffset.FromUnixTimeSeconds(long.Parse(one["snaptime"] ?? "0", CultureInfo.InvariantCulture)).ToLocalTime()
        orderby made
        select $"{$"{indent}`-> {name}",-31} {made,-23:yyyy-MM-dd HH:mm:ss} {one.Description ?? "no-description"}\n"
            + Tree(conf, name, indent + " ")) + (conf["parent"] == parent ? $"{$"{indent}`-> current",-55} You are here!\n" : "");

    private void Save(GuestConf conf)
    {
        if (host.Save(folder, vmid, conf, "") is Answer.Ends { Code: not 0 } refused) { throw new LabFailure(refused.Err.Trim()); }
    }
}
