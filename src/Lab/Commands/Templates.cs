using NannyOrleans.Lab.Base;
using NannyOrleans.Lab.Cluster;
using NannyOrleans.Lab.Guests;

namespace NannyOrleans.Lab.Commands;

/// <summary>`pveam` and `pct create`. The one template is a layer of the lab: Debian 13 with systemd, on the bridge.</summary>
internal sealed class Templates(LabHost host)
{
    private const string Folder = "lxc";
    private const string Template = "debian-13-standard_13.1-2_amd64.tar.zst";

    public static CommandSpec CreateSpec { get; } = new("create", TakesVmid: true, TakesRest: true,
        [
            CommandOption.Boolean("onboot"), CommandOption.Boolean("unprivileged"), CommandOption.Integer("cores", 1),
            CommandOption.Integer("memory", 16), .. NetworkOption.All,
            .. "description features hostname rootfs tags timezone".Split(' ').Select(CommandOption.Text),
        ],
        "pct create <vmid> <ostemplate> [OPTIONS]");

    public Answer Pveam(string[] words) => words switch
    {
        ["update"] => Answer.Says("update successful\n"),
        ["available"] or ["available", "--section", "system"] => Answer.Says($"{"system",-15} {Template,-60} amd64\n"),
        ["download", var storage, var template] => Download(storage, template),
        _ => Answer.Dies(255, "nanny-lab: of `pveam` only update, available and download are in this lab"),
    };

    /// <summary>The checks and their order are those of pve-container 6.1. The container is not started.</summary>
    /// <param name="arguments">The command's.</param>
    /// <param name="rest">The plain words after the vmid.</param>
    public Answer Create(Arguments arguments, IReadOnlyList<string> rest)
    {
        if (rest is not [var volume])
        {
            return Answer.Dies(255, $"400 {(rest.Count is 0 ? "not enough" : "too many")} arguments\n{CreateSpec.Usage}");
        }

        if (arguments.Options.GetValueOrDefault("rootfs", "local:4").Split(':') is not [var storage, var size])
        {
            return Answer.Dies(255, "nanny-lab: --rootfs is STORAGE:GIB in this lab");
        }

        var vmid = arguments.Vmid;
        var (held, timedOut) = host.LockGuest(vmid);
        if (held is null) { return timedOut!; }
        using (held)
        {
            var refusal = Refusal(vmid, volume, storage) ?? new UsedGuestIds(host).Register(vmid);
            if (refusal is not null) { return Answer.Dies(255, refusal); }
            host.Save(Folder, vmid, GuestConf.Parse("lock: create\n"), "");
            var task = HostTask.Begin(host.Directory, host.Name, "vzcreate", vmid);
            var conf = Conf(arguments).With("rootfs", $"{Clones.NewVolume(host, storage, vmid, 0)},size={size}G");
            var guest = new PlannedGuest(vmid, conf["hostname"]!, host.Name, Folder, IsWanted: false)
            {
                IsPrivileged = conf["unprivileged"] is not "1",
                Packages = PackageLayers.OfTemplate,
            };
            host.Guests.Make(guest, host.Plan.Base);
            task.End(null);
            return host.Save(Folder, vmid, conf, "");
        }
    }

    private Answer Download(string storage, string template)
    {
        if (template is not Template) { return Answer.Dies(255, "400 Parameter verification failed.\ntemplate: no such template"); }
        if (Storages.Refusal(Storages.ReadFile(host.EtcPve), storage, host.Name) is { } refusal) { return Answer.Dies(255, refusal); }
        if (!Takes(storage, "vztmpl")) { return Answer.Dies(255, $"storage '{storage}' does not support templates"); }
        var file = FileOf($"{storage}:vztmpl/{template}");
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, "");
        return Answer.Says($"download of '{template}' finished\n");
    }

    private string? Refusal(int vmid, string volume, string storage)
    {
        if (!host.IsQuorate) { return "cluster not ready - no quorum?"; }
        if (new PlacedGuests(host.Directory, host.Plan).Find(vmid) is { } other)
        {
            return $"{(other.Kind is "lxc" ? "CT" : "VM")} {vmid} already exists on node '{other.Host}'";
        }

        if (Storages.Refusal(Storages.ReadFile(host.EtcPve), storage, host.Name) is { } unusable) { return unusable; }
        if (!host.Release.ContainerContent.Any(content => Takes(storage, content)))
        {
            return $"400 Parameter verification failed.\nstorage: storage '{storage}' does not support container directories";
        }

        return File.Exists(FileOf(volume)) ? null : $"unable to create CT {vmid} - volume '{volume}' does not exist";
    }

    private GuestConf Conf(Arguments arguments)
    {
        var conf = GuestConf.Parse($"arch: amd64\nhostname: CT{arguments.Vmid}\nmemory: 512\nostype: debian\nswap: 512\n");
        foreach (var (name, value) in arguments.Options)
        {
            conf = name switch
            {
                "onboot" => conf.With(name, arguments.Is(name) ? "1" : "0"),
                _ when NetworkOption.IsKey(name) => conf.With(name, NetworkOption.Stored(value)),
                _ => conf.With(name, value),
            };
        }

        return conf.With("unprivileged", arguments.Is("unprivileged", unlessGiven: host.Release.Major >= 9) ? "1" : null);
    }

    private bool Takes(string storage, string content) =>
        host.Status.StoragesOf(host.EtcPve, host.Name).Any(one => one.Id == storage && one.Content.Split(',').Contains(content));

    private string FileOf(string volume) => $"{host.Directory.Path}/state/templates/{host.Name}/{volume}";
}
