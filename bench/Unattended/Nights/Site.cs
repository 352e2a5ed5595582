using System.Diagnostics;
using NannyOrleans.Tests.Support;

namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>A node with its guests and the world around them: a mirror, an upstream DNS server and the owner's webhook.</summary>
/// <param name="folder">Its directory.</param>
/// <param name="logs">Where logs are written.</param>
/// <param name="guests">All its guests, including the server's.</param>
internal sealed class Site(string folder, string logs, IReadOnlyList<Guest> guests) : IAsyncDisposable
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

    public Lab Lab { get; } = new($"{folder}/lab", guests);

    public IReadOnlyList<Guest> Guests => guests;

    /// <summary>The directory that the guests reach as <c>http://mirror.example.net/mirror</c>.</summary>
    public string Mirror => $"{folder}/mirror";

    /// <summary>The file with which <c>nsenter --net</c> joins the guests' network.</summary>
    public string Network { get; private set; } = "";

    /// <summary>The loopback port that is relayed to the server's guest.</summary>
    public int ServerPort { get; } = Port.Free();

    /// <summary>The bodies that the webhook has received, one on each line.</summary>
    public string NotificationsFile => $"{logs}/notifications.jsonl";

    /// <summary>Creates the node and its guests, which stay stopped.</summary>
    public async Task Create(IEnumerable<string> plan)
    {
        await Lab.Create(plan);
        Network = (await Lab.Run("serve", "mirror", Mirror)).Trim();
        await File.WriteAllTextAsync(NotificationsFile, "");
        var script = Scripts.GetPath("outside.py");
        outside = Scripts.Launch($"{logs}/outside.log", "python3", script, Network, $"{ServerPort}", NotificationsFile);
        await SetUpProxmox();
    }

    public async Task Boot(Guest guest)
    {
        await Lab.RunPct("start", guest);
        await RunShell(guest, BootWait);
        await RunShell(guest, "touch /run/first-boot");
    }

    public Task<string> RunShell(Guest guest, string line) => Command.Run(Lab.BuildCommand(guest, "/bin/sh", "-c", line));

    public async Task SaveJournals()
    {
        foreach (var guest in guests)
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
        foreach (var guest in guests)
        {
            var addresses = $"hwaddr=BC:24:11:00:00:{guest.Vmid:X2},ip=10.99.0.{guest.Vmid}/16,gw=10.99.255.254";
            await Lab.Configure(guest, "net0", $"name=eth0,bridge=vmbr0,{addresses},type=veth");
            await Lab.Configure(guest, "rootfs", $"local-lvm:vm-{guest.Vmid}-disk-0,size=4G");
            await Lab.Configure(guest, "onboot", "1");
        }

        await Lab.Configure(Guest.Server, "tags", "nannyorleans-setup");
    }
}
