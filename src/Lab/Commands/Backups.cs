using System.Text.Json.Nodes;
using NannyOrleans.Lab.Cluster;
using NannyOrleans.Lab.Guests;
using NannyOrleans.Lab.Linux;

namespace NannyOrleans.Lab.Commands;

/// <summary>
/// `vzdump`, `pct restore` and `qmrestore`, and a storage's list of backups. An archive is a plain tar, whatever its name says.
/// </summary>
internal sealed class Backups(LabHost host)
{
    private static readonly CommandSpec DumpSpec = new("vzdump", TakesVmid: true, TakesRest: false,
        [
            .. "storage mode compress notes-template remove prune-backups mailto mailnotification".Split(' ').Select(CommandOption.Text),
            CommandOption.Boolean("protected"),
        ],
        "vzdump {<vmid>} [OPTIONS]");

    public static CommandSpec RestoreSpec { get; } = new("restore", TakesVmid: true, TakesRest: true,
        [.. "storage pool onboot tags".Split(' ').Select(CommandOption.Text)], "pct restore <vmid> <ostemplate> [OPTIONS]");

    public StorageSeen? Storage(string id) => host.Status.StoragesOf(host.EtcPve, host.Name).FirstOrDefault(one => one.Id == id);

    public string FileOf(string volume) => $"{Folder(volume.Split(':')[0])}/{Path.GetFileName(volume)}";

    /// <summary>The list of a storage's backups, which has only the first line of their notes.</summary>
    public IEnumerable<JsonObject> Content(string storage, string? vmid)
    {
        foreach (var row in ReadRows(storage).Where(row => vmid is null || $"{row["vmid"]}" == vmid))
        {
            if (row["notes"] is { } notes) { row["notes"] = $"{notes}".Split('\n')[0]; }
            yield return row;
        }
    }

    /// <summary>The attributes of one backup, with its whole notes; null when it doesn't exist.</summary>
    public JsonObject? ReadAttributes(string volume)
    {
        if (RowOf(volume) is not { } row) { return null; }
        var size = new FileInfo(FileOf(volume)).Length;
        return PerlJson.Object(
            ("format", "raw"), ("notes", $"{row["notes"]}"), ("path", FileOf(volume)), ("protected", IsProtected(volume) ? 1 : 0),
            ("size", size), ("used", size));
    }

    /// <summary>The guest's configuration in a backup; null when that doesn't exist.</summary>
    public string? ExtractConfig(string volume) => RowOf(volume) is null ? null : File.ReadAllText($"{FileOf(volume)}.conf");

    public Answer Dump(string[] words)
    {
        var arguments = Arguments.Parse(DumpSpec, words);
        if (arguments.Wrong is { } wrong) { return wrong; }
        var (vmid, id) = (arguments.Vmid, arguments.Options.GetValueOrDefault("storage", "local"));
        if (Storage(id) is not { Total: not null } storage) { return Answer.Dies(255, $"could not activate storage '{id}'"); }
        if (!storage.Content.Contains("backup", StringComparison.Ordinal))
        {
            return Answer.Dies(
                255, $"could not get storage information for '{id}': can't use storage '{id}' for backups - wrong content type");
        }

        using var turn = LockFile.Take($"{host.Directory.Host(host.Name)}/run/vzdump.lock", TimeSpan.FromMinutes(180));
        if (new PlacedGuests(host.Directory, host.Plan).Find(vmid) is not { } guest) { return Failed($"unable to find VM '{vmid}'"); }
        if (guest.Host != host.Name) { return new Answer.Ends(0); }
        if (guest.Conf["lock"] is { } why) { return Failed($"{(guest.Kind is "lxc" ? "CT" : "VM")} is locked ({why})"); }

        var (task, files) = (HostTask.Begin(host.Directory, host.Name, "vzdump", vmid), new ClusterFiles(host.Directory, host.Plan));
        files.Write(host.Name, guest.File, guest.Conf.With("lock", "backup").Format());
        var log = $"{Directory.CreateDirectory($"{host.Directory.Host(host.Name)}/var/log/vzdump").FullName}/{guest.Kind}-{vmid}.log";
        File.WriteAllText(log, $"INFO: Starting Backup of VM {vmid} ({guest.Kind})\n");
        PausePoint.Pass(host, vmid, "backup-locked");
        var archive = Write(guest, id, arguments.Options.GetValueOrDefault("notes-template"), arguments.Is("protected"));
        files.Write(host.Name, guest.File, guest.Conf.Format());
        File.AppendAllText(log, $"INFO: Finished Backup of VM {vmid}\n");
        task.End(null);
        return Answer.Says($"INFO: creating vzdump archive '{archive}'\nINFO: Backup job finished successfully\n");

        Answer Failed(string reason) =>
            new Answer.Ends(255, $"ERROR: Backup of VM {vmid} failed - {reason}\nINFO: Backup job finished with errors\n", "job errors\n");
    }

    public bool IsProtected(string volume) => RowOf(volume)?["protected"] is not null;

    /// <summary>Sets a backup's <c>protected</c> or <c>notes</c>, or removes it for null.</summary>
    public Answer SetAttribute(string volume, string name, JsonNode? value)
    {
        if (RowOf(volume) is not { } row) { return Answer.Dies(255, $"volume '{volume}' does not exist"); }
        row.Remove(name);
        if (value is not null) { row[name] = value; }
        LabDirectory.Replace($"{FileOf(volume)}.json", row.ToJsonString());
        return new Answer.Ends(0);
    }

    /// <summary>Restores to a free number. All volumes land on one storage.</summary>
    public Answer Restore(bool isContainer, string[] words)
    {
        var arguments = Arguments.Parse(RestoreSpec, words);
        if (arguments.Wrong is { } wrong) { return wrong; }
        var (vmid, what, folder) = isContainer ? (arguments.Vmid, "CT", "lxc") : (arguments.Vmid, "VM", "qemu-server");
        var (archive, storage) = (FileOf(words.ElementAtOrDefault(1) ?? ""), arguments.Options.GetValueOrDefault("storage", "local"));
        if (new PlacedGuests(host.Directory, host.Plan).Find(vmid) is { } other)
        {
            return Answer.Dies(255, $"{what} {vmid} already exists on node '{other.Host}'");
        }

        if (new UsedGuestIds(host).Register(vmid) is { } used) { return Answer.Dies(255, used); }
        if (!new GuestDisk(host.Directory, isContainer, vmid).PutBack(archive))
        {
            return Answer.Dies(255, $"unable to restore {what} {vmid} - command 'tar xpf -' failed: exit code 2");
        }

        var conf = GuestConf.Parse(File.ReadAllText($"{archive}.conf"));
        foreach (var (at, (key, volume, _)) in Snapshots.Volumes(host.EtcPve, conf).Where(one => one.Type is not null).Index())
        {
            conf = conf.With(key, $"{storage}:vm-{vmid}-disk-{at}{conf[key]![volume.Length..]}");
        }

        // qmrestore turns a disk that is not in the backup into a comment.
        foreach (var key in Qm.DiskKeys.Where(key => conf[key]?.Split(',').Contains("backup=0") is true))
        {
            conf = conf.With(key, null);
        }

        host.Uids.Adopt(host.Name, host.ConfPath(folder, vmid), conf);
        conf = conf.With("tags", arguments.Options.GetValueOrDefault("tags") ?? conf["tags"]);
        return host.Save(folder, vmid, conf.With("onboot", arguments.Options.GetValueOrDefault("onboot") ?? conf["onboot"]), "");
    }

    private string Write(PlacedGuest guest, string storage, string? notes, bool isProtected)
    {
        var (now, format) = (host.Directory.Now.ToLocalTime(), guest.Kind is "lxc" ? "tar.zst" : "vma.zst");
        var volume = $"{storage}:backup/vzdump-{guest.Kind}-{guest.Vmid}-{now:yyyy_MM_dd-HH_mm_ss}.{format}";
        var archive = FileOf(volume);
        new GuestDisk(host.Directory, guest.Kind is "lxc", guest.Vmid).Keep(archive);
        File.WriteAllText($"{archive}.conf", (guest.Conf.With("parent", null) with { Sections = [] }).Format());
        var row = PerlJson.Object(
            ("content", "backup"), ("ctime", now.ToUnixTimeSeconds()), ("format", format), ("size", new FileInfo(archive).Length),
            ("subtype", guest.Kind), ("vmid", guest.Vmid), ("volid", volume));
        if (notes is not null) { row["notes"] = notes; }
        if (isProtected) { row["protected"] = 1; }
        if (Storages.ReadFile(host.EtcPve).First(one => one.Id == storage)["lab-verification"] is { } state)
        {
            row["verification"] = PerlJson.Object(("state", state));
        }

        LabDirectory.Replace($"{archive}.json", row.ToJsonString());
        WriteLog(guest, storage, archive);
        return archive;
    }

    // vzdump leaves its log beside a container's archive, with tar's total. A host only has that directory if a test has created it,
    // because otherwise all storages would appear to share the lab's own file system.
    private void WriteLog(PlacedGuest guest, string storage, string archive)
    {
        var path = Storages.ReadFile(host.EtcPve).First(section => section.Id == storage)["path"];
        var folder = $"{host.Directory.Host(host.Name)}{path}/dump";
        if (guest.Kind is "lxc" && path is not null && Directory.Exists(folder))
        {
            var name = Path.GetFileName(archive)[..^".tar.zst".Length];
            File.WriteAllText($"{folder}/{name}.log", $"INFO: Total bytes written: {new FileInfo(archive).Length}\n");
        }
    }

    private IEnumerable<JsonObject> ReadRows(string storage) =>
        from file in Directory.GetFiles(Folder(storage), "*.json").Order(StringComparer.Ordinal)
        select JsonNode.Parse(File.ReadAllText(file))!.AsObject();

    private JsonObject? RowOf(string volume) => ReadRows(volume.Split(':')[0]).FirstOrDefault(row => $"{row["volid"]}" == volume);

    private string Folder(string storage) => Directory.CreateDirectory(
        $"{host.Directory.Path}/state/dump/{(Storage(storage) is { IsShared: true } ? "shared" : host.Name)}/{storage}").FullName;
}
