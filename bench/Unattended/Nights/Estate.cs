using System.Diagnostics;
using NannyOrleans.Tests.Support;

namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>The running guests of one night, with their pending updates and the world around them.</summary>
/// <param name="folder">The night's directory.</param>
/// <param name="logs">Where logs are written.</param>
internal sealed class Estate(string folder, string logs) : IAsyncDisposable
{
    /// <summary>A shell command that ends when its guest has booted.</summary>
    public const string BootWait =
        "until systemctl is-system-running --wait 2>/dev/null | grep -q 'running\\|degraded'; do sleep 0.5; done";

    private const string Storages = """
        dir: local
        	path /var/lib/vz
        	content iso,vztmpl,backup

        lvmthin: local-lvm
        	thinpool data
        	vgname pve
        	content rootdir,images

        """;

    private Process? outside;

    public Lab Lab { get; } = new($"{folder}/lab");

    /// <summary>The file with which <c>nsenter --net</c> joins the guests' network.</summary>
    public string Network { get; private set; } = "";

    /// <summary>The loopback port that is relayed to the server's guest.</summary>
    public int ServerPort { get; } = Port.Free();

    /// <summary>The bodies that the webhook has received, one on each line.</summary>
    public string NotificationsFile => $"{logs}/notifications.jsonl";

    public string CertificateFile => $"{Lab.GetFolder(Guest.Proxy)}/upper/etc/ssl/certs/lan.pem";

    public async Task Start(NightPlan plan, Template template, Archive archive, Build? build)
    {
        var mirror = Directory.CreateDirectory($"{folder}/mirror").FullName;
        await File.WriteAllTextAsync($"{mirror}/index.html", "the internet\n");
        await archive.Publish(mirror, plan.Updates);
        await Lab.Create(template.Plan);
        Network = (await Lab.Run("serve", "mirror", mirror)).Trim();
        await File.WriteAllTextAsync(NotificationsFile, "");
        var script = Scripts.GetPath("outside.py");
        outside = Scripts.Launch($"{logs}/outside.log", "python3", script, Network, $"{ServerPort}", NotificationsFile);

        foreach (var guest in Guest.All)
        {
            await template.CopyTo(Lab, guest);
            var key = await File.ReadAllBytesAsync(archive.PublicKeyFile);
            await File.WriteAllBytesAsync($"{Lab.GetFolder(guest)}/upper/etc/apt/keyrings/mirror.gpg", key);
        }

        if (build is not null)
        {
            var layers = $"{Lab.GetFolder(Guest.Server)}/base";
            await File.WriteAllTextAsync(layers, $"{build.ServerLayer}:{await File.ReadAllTextAsync(layers)}");
        }

        await SetUpProxmox();
        await (plan.Host?.Prepare(Lab) ?? Task.CompletedTask);

        // The proxies resolve their upstreams when they start.
        await Task.WhenAll(Boot(Guest.Server), Boot(Guest.Dns));
        await Task.WhenAll(Guest.All.Except([Guest.Server, Guest.Dns]).Select(Boot));
        await ApplyInGuests(plan);
    }

    /// <summary>Asks dpkg, Docker and Proxmox VE's task log what has become of a guest's updates.</summary>
    public async Task<GuestState> Inspect(Guest guest)
    {
        var listing = await Command.Try(Lab.BuildCommand(guest, Scripts.BuildCommand("list-updates.sh")));
        var names = listing.Output.Split('\n').Select(line => line.Split(' ')).ToLookup(words => words[0], words => words[^1]);
        return new([.. names["installed"]], [.. names["seen"]], Lab.CountTasks(guest, "vzrollback"), names.Contains("rebooted"))
        {
            Installations = [.. names["seen"]],
            UsesOutdatedLibraries = names.Contains("outdated"),
        };
    }

    public async Task SaveJournals()
    {
        foreach (var guest in Guest.All)
        {
            var journal = await Command.Try(Lab.BuildCommand(guest, "journalctl", "--no-pager", "--utc"));
            await File.WriteAllTextAsync($"{logs}/{guest}.log", journal.Output);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Scripts.Stop(outside);
        await Lab.DisposeAsync();
    }

    private async Task SetUpProxmox()
    {
        // The lab's node shows this machine's load, which is that of several nights at once.
        File.Delete($"{Lab.NodeRoot}/proc/loadavg");
        await File.WriteAllTextAsync($"{Lab.NodeRoot}/proc/loadavg", "0.20 0.20 0.20 1/300 4000\n");
        await Lab.WriteClusterFile("storage.cfg", Storages);
        foreach (var guest in Guest.All)
        {
            var addresses = $"hwaddr=BC:24:11:00:00:{guest.Vmid:X2},ip=10.99.0.{guest.Vmid}/16,gw=10.99.255.254";
            await Lab.Configure(guest, "net0", $"name=eth0,bridge=vmbr0,{addresses},type=veth");
            await Lab.Configure(guest, "rootfs", $"local-lvm:vm-{guest.Vmid}-disk-0,size=4G");
            await Lab.Configure(guest, "onboot", "1");
        }

        await Lab.Configure(Guest.Server, "tags", "nannyorleans-setup");
        await Lab.Configure(Guest.Dns, "startup", "order=1,up=10");
        var photos = Directory.CreateDirectory($"{Lab.NodeRoot}/mnt/bind/photos").FullName;
        await File.WriteAllTextAsync($"{photos}/index.html", "the owner's photos\n");
        await Lab.Configure(Guest.Files, "mp0", "/mnt/bind/photos,mp=/var/www/html");
    }

    private async Task Boot(Guest guest)
    {
        await Lab.RunPct("start", guest);
        await RunShell(guest, BootWait);
        await RunShell(guest, "touch /run/first-boot");
    }

    private async Task ApplyInGuests(NightPlan plan)
    {
        if (plan.Updates.FirstOrDefault(update => update.Service == Service.Shop) is { } image)
        {
            const string Tags = "/var/lib/docker-registry/docker/registry/v2/repositories/shop/_manifests/tags";
            await RunShell(Guest.Home, $"cp {Tags}/{image.Breakage}/current/link {Tags}/latest/current/link");
        }

        if (plan.HasManualNatRules)
        {
            await RunShell(Guest.Gateway, "systemctl disable --now nftables && nft -f /etc/nftables.conf");
        }

        if (plan.HasManualService)
        {
            await RunShell(Guest.Files, "systemctl disable rsync");
        }
    }

    private Task<string> RunShell(Guest guest, string line) => Command.Run(Lab.BuildCommand(guest, "/bin/sh", "-c", line));
}

/// <summary>What has become of a guest by the end of the night.</summary>
/// <param name="Installed">The night's updates that it has.</param>
/// <param name="Seen">The updates that it has had since its last rollback, whether or not they were reverted.</param>
/// <param name="Rollbacks">How often it was rolled back to a snapshot.</param>
/// <param name="HasRebooted">True if it has booted again during the night.</param>
internal sealed record GuestState(HashSet<string> Installed, HashSet<string> Seen, int Rollbacks, bool HasRebooted)
{
    /// <summary>The name of each of the night's updates, once for each time that it was installed.</summary>
    public IReadOnlyList<string> Installations { get; init; } = [];

    public bool UsesOutdatedLibraries { get; init; }

    public int CountInstallations(Update update) => Installations.Count(name => name == update.Package);

    public bool HasUndone(Update update) => !Installed.Contains(update.Package) && (Rollbacks > 0 || Seen.Contains(update.Package));
}
