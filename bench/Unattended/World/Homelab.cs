namespace NannyOrleans.Bench.Unattended.World;

/// <summary>Three hosts of the lab, their guests and their mirror. All is gone with this.</summary>
internal sealed class Homelab : IAsyncDisposable
{
    private const string SearchPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    private const string Storages = """
        dir: local
        	path /var/lib/vz
        	content iso,vztmpl,backup

        lvmthin: local-lvm
        	thinpool data
        	vgname pve
        	content rootdir,images

        nfs: backup-nas
        	export /export/pve
        	path /mnt/pve/backup-nas
        	server 10.99.0.5
        	content backup

        """;

    private string bridge = "";

    private Homelab()
    {
        Folder = Path.Combine(Path.GetTempPath(), $"year-{Environment.ProcessId}");
        Mirror = new Mirror(Folder);
    }

    /// <summary>The directory for all files of this year.</summary>
    public string Folder { get; }

    public Mirror Mirror { get; }

    /// <summary>The host's directory behind the bind mount.</summary>
    public string BoundFolder => $"{Root(Machine.Files.Home)}/mnt/bind/photos";

    /// <summary>The releases that the mirror and the registry have had, without withdrawn ones.</summary>
    public List<Release> Published { get; } = [];

    private string LabFolder => $"{Folder}/lab";

    /// <summary>Makes the machines, sets their services up, and installs all that is pending.</summary>
    public static async Task<Homelab> Up()
    {
        var homelab = new Homelab();
        try
        {
            await homelab.Make();
            return homelab;
        }
        catch
        {
            await homelab.DisposeAsync();
            throw;
        }
    }

    public string Root(string host) => $"{LabFolder}/hosts/{host}";

    /// <summary>The host on which a guest is now.</summary>
    public string HostOf(Machine guest) => Machine.Hosts.Select(host => host.Name).First(host =>
        File.Exists($"{Root(host)}/etc/pve/nodes/{host}/{(guest == Machine.Vm ? "qemu-server" : "lxc")}/{guest.Vmid}.conf"));

    /// <summary>The words that run a command of Proxmox VE, such as <c>pct</c>, on a host.</summary>
    public string[] OnHost(string host, params string[] words) =>
        ["env", $"PATH={Root(host)}/usr/sbin:{Root(host)}/usr/bin:/usr/sbin:/usr/bin", .. words];

    /// <summary>The words that run a command as root in a machine, past Proxmox VE.</summary>
    public string[] Inside(Machine machine, params string[] words)
    {
        string[] command = ["-i", SearchPath, "HOME=/root", "DEBIAN_FRONTEND=noninteractive", .. words];
        if (machine.IsHost)
        {
            return [$"{Root(machine.Name)}/usr/bin/env", .. command];
        }

        var (place, name) = machine == Machine.Vm ? ("roots", $"vm{machine.Vmid}") : ("lxc", $"{machine.Vmid}");
        return ["/usr/bin/lxc-attach", "-P", $"{LabFolder}/{place}", "-n", name, "--", "/usr/bin/env", .. command];
    }

    /// <summary>Runs a script of the folder Guests in a machine, and gives its output.</summary>
    public Task<string> Run(Machine machine, string script, params string[] arguments) =>
        Command.Run(Inside(machine, Command.Script(script, arguments)));

    /// <summary>Uses a guest's service from the network, as <c>use.sh</c> does.</summary>
    public Task<Command> Use(Machine guest) =>
        Command.Try(["nsenter", $"--net={bridge}", .. Command.Script("use", guest.Name, guest.Address)]);

    /// <summary>Waits up to a minute for a guest's service. The next look finds it broken if it has not come.</summary>
    public async Task UntilUsable(Machine guest)
    {
        for (var tries = 0; tries < 60 && (await Use(guest)).ExitCode is not 0; tries++)
        {
            await Task.Delay(TimeSpan.FromSeconds(1));
        }
    }

    public async Task Restart(Machine guest)
    {
        await Command.Run(OnHost(HostOf(guest), guest == Machine.Vm ? "qm" : "pct", "reboot", $"{guest.Vmid}"));
        if (guest == Machine.Vm)
        {
            await WakeVm();
        }
    }

    public string ReadBootId(Machine host) => File.ReadAllText($"{Root(host.Name)}/proc/sys/kernel/random/boot_id");

    /// <summary>Reboots a host with its guests, and waits until it has started them again.</summary>
    public async Task RebootHost(Machine host)
    {
        var before = ReadBootId(host);
        await Lab("host", host.Name, "reboot");
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(10));
        while (ReadBootId(host) == before || !File.ReadLines($"{LabFolder}/state/{host}").Contains("onboot done"))
        {
            await Task.Delay(TimeSpan.FromSeconds(1), timeout.Token);
        }
    }

    /// <summary>Waits until a guest has booted, because the hours between a reboot and the morning take no real time.</summary>
    public Task UntilBooted(Machine guest) => Command.Try(Inside(guest, ["timeout", "120", .. Command.Script("await-boot")]));

    /// <summary>Runs a verb of the lab.</summary>
    public Task<string> Lab(params string[] words) => Command.Run([Programs.Lab, .. words, "--dir", LabFolder]);

    /// <summary>The lab starts what is inside the VM with the first command after the VM's start.</summary>
    public Task<Command> WakeVm() => Command.Try(OnHost(HostOf(Machine.Vm), "qm", "guest", "exec", $"{Machine.Vm.Vmid}", "--", "true"));

    public async Task Publish(IReadOnlyList<Release> releases)
    {
        await Mirror.Publish(releases.Where(release => release.Source is not Release.Image));
        foreach (var image in releases.Where(release => release.Source is Release.Image))
        {
            await Run(Machine.Shop, "image", $"{image.Number}", image.IsBad ? "bad" : "good");
        }

        Published.AddRange(releases);
    }

    public async Task Withdraw(Release release)
    {
        await Mirror.Withdraw(release);
        Published.Remove(release);
    }

    public async Task SetMirror(bool isUp)
    {
        Mirror.SetUp(isUp);
        foreach (var host in Machine.Hosts)
        {
            await Lab("repository", host.Name, isUp ? "no-subscription" : "unreachable");
        }
    }

    /// <summary>Counts the tasks of one type, such as <c>vzrollback</c>, that Proxmox VE has logged for a guest.</summary>
    public int CountTasks(Machine guest, string type) => Machine.Hosts
        .Select(host => $"{Root(host.Name)}/var/log/pve/tasks/index").Where(File.Exists)
        .SelectMany(File.ReadLines).Count(line => line.Contains($":{type}:{guest.Vmid}:", StringComparison.Ordinal));

    public async ValueTask DisposeAsync()
    {
        await Mirror.Close();
        await Lab("down");
        Directory.Delete(Folder, recursive: true);
    }

    private async Task Make()
    {
        Directory.CreateDirectory(Mirror.Root);
        await File.WriteAllLinesAsync($"{Folder}/plan", Machine.All.Select(machine => machine.PlanLine()));
        await Lab("up", "--plan", $"{Folder}/plan");
        bridge = (await Lab("serve", "mirror", Mirror.Served)).Trim();
        Directory.CreateDirectory($"{Folder}/behind");
        await File.WriteAllTextAsync($"{Folder}/behind/index.html", "behind the gateway\n");
        await Lab("serve", "behind", $"{Folder}/behind");
        await SetUpProxmox();
        await WakeVm();

        foreach (var guest in Machine.Guests.Where(guest => guest != Machine.Wiki))
        {
            await Copy(guest, "/srv/debs", Mirror.DebianPool);
        }

        await Copy(Machine.Hosts[0], "/srv/mirror/download.proxmox.com/debian/pve/pool", Mirror.ProxmoxPool);
        await Mirror.Open();

        // The proxy's image is made of the web server's nginx.
        await Command.Run("/bin/sh", "-c", $"{Line(Inside(Machine.Web, Command.Script("nginx-files")))} >{Mirror.Root}/nginx.tar");
        await Task.WhenAll(Machine.All.Select(async machine =>
        {
            await Run(machine, "set-up", machine.IsHost ? "host" : machine.Name);
            if (machine != Machine.Wiki)
            {
                await Run(machine, "use-mirror", machine.IsHost ? "host" : "guest");
            }
        }));
        await Run(Machine.Vault, "unlock");
        await Run(Machine.Shop, "image", "0", "good");
        await Command.Run(Inside(Machine.Shop, "docker", "compose", "--project-directory", "/opt/shop", "up", "--detach", "--quiet-pull"));
    }

    private async Task SetUpProxmox()
    {
        foreach (var host in Machine.Hosts)
        {
            var point = Directory.CreateDirectory($"{Root(host.Name)}/var/lib/mirror").FullName;
            await Command.Run("mount", "--bind", Mirror.Root, point);

            // The lab's hosts show this machine's load, which is that of a year in minutes.
            File.Delete($"{Root(host.Name)}/proc/loadavg");
            await File.WriteAllTextAsync($"{Root(host.Name)}/proc/loadavg", "0.20 0.20 0.20 1/300 4000\n");
        }

        await Write("storage.cfg", Storages);

        // As the installer of Proxmox VE sets a host up.
        foreach (var guest in Machine.Guests)
        {
            await Lab("conf", $"{guest.Vmid}", guest == Machine.Vm ? "scsi0" : "rootfs", $"local-lvm:vm-{guest.Vmid}-disk-0,size=4G");
        }

        await Lab("conf", $"{Machine.Vm.Vmid}", "onboot", "1");
        Directory.CreateDirectory(BoundFolder);
        await File.WriteAllTextAsync($"{BoundFolder}/photo.txt", "the owner's photo\n");
        await Lab("conf", $"{Machine.Files.Vmid}", "mp0", "/mnt/bind/photos,mp=/var/www/html");
        await Restart(Machine.Files);

        var job = $"vzdump: backup-weekly\n\tschedule sat 10:00\n\tenabled 1\n\tstorage backup-nas\n\tvmid {Machine.Files.Vmid}\n";
        await Write("jobs.cfg", job);
    }

    private Task<string> Write(string file, string content) =>
        Command.Run("/bin/sh", "-c", $"printf %s \"$1\" | {Line([Programs.Lab, "write", file, "--dir", LabFolder])}", "sh", content);

    // apt writes an epoch into a file's name as %3a, which an index would have to escape.
    private Task<string> Copy(Machine machine, string from, string to)
    {
        string[] unpack = ["tar", "-C", to, "-x", "--no-same-owner", "--exclude=*-kernel-*", "--transform=s/_[0-9]*%3a/_/"];
        return Command.Run("/bin/sh", "-c", $"{Line(Inside(machine, "tar", "-C", from, "-c", "."))} | {Line(unpack)}");
    }

    private static string Line(string[] words) =>
        string.Join(' ', words.Select(word => $"'{word.Replace("'", "'\\''", StringComparison.Ordinal)}'"));
}
