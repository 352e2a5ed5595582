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

    public IEnumerable<JsonObject> Content(string storage, string? vmid) =>
        from file in Directory.GetFiles(Folder(storage), "*.json").Order(StringComparer.Ordinal)
        let row = JsonNode.Parse(File.ReadAllText(file))!.AsObject()
        where vmid is null || $"{row["vmid"]}" == vmid
        select row;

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
        PausePoint.Pass(host, vmid, "backup-locked");
        var archive = Write(guest, id, arguments.Options.GetValueOrDefault("notes-template"), arguments.Is("protected"));
        files.Write(host.Name, guest.File, guest.Conf.Format());
        task.End(null);
        return Answer.Says($"INFO: creating vzdump archive '{archive}'\nINFO: Backup job finished successfully\n");

        Answer Failed(string reason) =>
            new Answer.Ends(255, $"ERROR: Backup of VM {vmid} failed - {reason}\nINFO: Backup job finished with errors\n", "job errors\n");
    }

    public bool IsProtected(string volume) => RowOf(volume)?["protected"] is not null;

    public Answer Protect(string volume, bool isProtected)
    {
        if (RowOf(volume) is not { } row) { return Answer.Dies(255, $"volume '{volume}' does not exist"); }
        row.Remove("protected");
        if (isProtected) { row["protected"] = 1; }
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

        if (!new GuestDisk(host.Directory, isContainer, vmid).PutBack(archive))
        {
            return Answer.Dies(255, $"unable to restore {what} {vmid} - command 'tar xpf -' failed: exit code 2");
        }

        var conf = GuestConf.Parse(File.ReadAllText($"{archive}.conf"));
        foreach (var (at, (key, volume, _)) in Snapshots.Volumes(host.EtcPve, conf).Where(one => one.Type is not null).Index())
        {
            conf = conf.With(key, $"{storage}:vm-{vmid}-disk-{at}{conf[key]![volume.Length..]}");
        }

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
        return archive;
    }

    private JsonObject? RowOf(string volume) => Content(volume.Split(':')[0], null).FirstOrDefault(row => $"{row["volid"]}" == volume);

    private string Folder(string storage) => Directory.CreateDirectory(
        $"{host.Directory.Path}/state/dump/{(Storage(storage) is { IsShared: true } ? "shared" : host.Name)}/{storage}").FullName;
}
