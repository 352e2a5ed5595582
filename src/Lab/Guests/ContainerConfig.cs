using System.Globalization;
using System.Text;
using NannyOrleans.Lab.Base;
using NannyOrleans.Lab.Commands;
using NannyOrleans.Lab.Linux;

namespace NannyOrleans.Lab.Guests;

/// <summary>How much of its network a container gets: all, or what this machine still has when something stands in the way.</summary>
internal enum ContainerNetwork
{
    /// <summary>Pairs named as Proxmox VE names them: <c>veth100i0</c> on the host's side.</summary>
    Named,

    /// <summary>The same with any name: another lab on this machine has a guest of the same id.</summary>
    Unnamed,

    /// <summary>None but the loopback interface: this kernel has no veth.</summary>
    Loopback,
}

/// <summary>The file LXC starts a container from, made anew at each start from the guest's conf as Proxmox VE does.</summary>
internal static class ContainerConfig
{
    public const string Systemd = "lxc.signal.halt = SIGRTMIN+3\nlxc.init.cmd = /lib/systemd/systemd";

    // Proxmox VE's default for "memory".
    private const int DefaultMebibytes = 512;

    // What Proxmox VE's feature "nesting" gives: an engine inside may mount proc and sysfs only where they are seen whole.
    private const string Nesting = """
        lxc.mount.auto = proc:rw sys:rw cgroup:rw:force
        lxc.mount.entry = proc dev/.lxc/proc proc create=dir,optional 0 0
        lxc.mount.entry = sys dev/.lxc/sys sysfs create=dir,optional 0 0
        """;

    public static string Generate(LabDirectory directory, int vmid, GuestConf conf, ContainerNetwork network)
    {
        var container = directory.Container(vmid);
        var isUnprivileged = conf["unprivileged"] is "1";
        // TERM as in the configuration Proxmox VE generates: `pct exec --keep-env 0` shows it.
        var text = new StringBuilder(string.Create(CultureInfo.InvariantCulture, $"""
            lxc.uts.name = {conf["hostname"] ?? $"CT{vmid}"}
            lxc.rootfs.path = dir:{container}/rootfs
            lxc.apparmor.profile = unconfined
            lxc.mount.auto = proc:mixed sys:mixed
            lxc.cgroup.dir.container = {directory.Tag}/lxc/{vmid}
            lxc.cgroup.dir.container.inner = ns
            lxc.cgroup.dir.monitor = {directory.Tag}/lxc.monitor/{vmid}
            lxc.pty.max = 1024
            lxc.environment = TERM=linux
            {Init(container, conf)}

            """));
        if (isUnprivileged && directory.ClosedAbove is { } closed)
        {
            text.Append(CultureInfo.InvariantCulture,
                $"lxc.monitor.unshare = 1\nlxc.hook.pre-start = /bin/sh {container}/way.sh {directory.Path} {closed}\n");
        }

        foreach (var kind in isUnprivileged ? "ug" : "")
        {
            text.Append(CultureInfo.InvariantCulture, $"lxc.idmap = {kind} 0 {ShiftedLayers.FirstId} {ShiftedLayers.Ids}\n");
        }

        var hasMemory = int.TryParse(conf["memory"], CultureInfo.InvariantCulture, out var mebibytes);
        text.Append(ControlGroups.LimitMemory(hasMemory ? mebibytes : DefaultMebibytes));

        if (PackageLayers.AreIn(new ContainerFiles(container).Below))
        {
            // All containers share the 200 keys that the kernel gives their root, and systemd takes two for each service.
            LabDirectory.Replace($"{container}/keys.conf", "[Service]\nKeyringMode=inherit\n", LabDirectory.Readable);
            text.Append(CultureInfo.InvariantCulture,
                $"lxc.mount.entry = {container}/keys.conf etc/systemd/system/service.d/lab-keys.conf none bind,create=file 0 0\n");
        }

        foreach (var (source, target) in BindMounts(directory, conf))
        {
            text.Append(CultureInfo.InvariantCulture, $"lxc.mount.entry = {source} {target.TrimStart('/')} none bind,create=dir 0 0\n");
        }

        var interfaces = network is ContainerNetwork.Loopback ? [] : Interfaces(conf).ToList();
        if (interfaces.Count is 0) { text.Append("lxc.net.0.type = empty\n"); }
        var bridge = new Bridge(directory);
        foreach (var (name, value) in interfaces)
        {
            Interface(text, vmid, name["net".Length..], GuestConf.SubKeys(value), network);
            var plug = bridge.Has(vmid) ? bridge.PlugCommand(vmid, name, value) : LooseEnd(value);
            text.Append(CultureInfo.InvariantCulture, $"lxc.net.{name["net".Length..]}.script.up = {plug}\n");
            if (bridge.Has(vmid))
            {
                var unplug = bridge.UnplugCommand(vmid, name);
                text.Append(CultureInfo.InvariantCulture, $"lxc.net.{name["net".Length..]}.script.down = {unplug}\n");
            }
        }

        return text.ToString();
    }

    /// <summary>Whether this machine already has an interface of one of the names: most likely another lab's guest of the same id.</summary>
    public static bool NamesTaken(int vmid, GuestConf conf) =>
        Interfaces(conf).Any(net => Path.Exists($"/sys/class/net/veth{vmid}i{net.Key["net".Length..]}"));

    private static string Init(string container, GuestConf conf)
    {
        var below = new ContainerFiles(container).Below;
        if (DebianLayer.Docker.IsIn(below))
        {
            return $"{Nesting}\nlxc.init.cmd = /usr/bin/tini -- /usr/local/sbin/lab-docker-init";
        }

        if (DebianLayer.Podman.IsIn(below) || PackageLayers.AreIn(below) || (Debian12Layer.Services.IsIn(below) && conf.HasNesting))
        {
            return $"{Nesting}\n{Systemd}";
        }

        if (DebianLayer.Services.IsIn(below) || Debian12Layer.Services.IsIn(below))
        {
            return $"lxc.mount.auto = cgroup:mixed\n{Systemd}";
        }

        string[] scripts = ["/lab-init", "/var/tmp/lab-init"];
        var script = Array.Find(scripts, path => File.Exists($"{container}/upper{path}"));
        var program = script is null ? "/bin/sleep infinity" : $"/bin/sh {script}";
        return $"lxc.init.cmd = /usr/bin/tini -- {program}";
    }

    /// <summary>Those of <c>mpN</c> whose directory is below <c>/mnt/bind</c> of a host's root. Others are only in the conf.</summary>
    private static IEnumerable<(string Source, string Target)> BindMounts(LabDirectory directory, GuestConf conf) =>
        from pair in conf.Keys
        where pair.Key.StartsWith("mp", StringComparison.Ordinal) && pair.Value.StartsWith("/mnt/bind/", StringComparison.Ordinal)
        let options = GuestConf.SubKeys(pair.Value)
        from root in Directory.EnumerateDirectories($"{directory.Path}/hosts")
        where Directory.Exists(root + options[""])
        select (root + options[""], options["mp"]);

    private static IEnumerable<KeyValuePair<string, string>> Interfaces(GuestConf conf) =>
        conf.Keys.Where(k => k.Key.StartsWith("net", StringComparison.Ordinal));

    /// <summary>The command for the host's end of an interface without a bridge: nothing answers there.</summary>
    private static string LooseEnd(string value)
    {
        // On the host's side nobody speaks IPv6. Otherwise it gets an address there, and a browser on this machine breaks off what it
        // loads whenever addresses change.
        var last = NetworkOption.IsDown(value) ? $"{Programs.Need("ip", "iproute2")} link set dev \"$4\" down" : ":";
        return $"/bin/sh -c 'echo 1 2>/dev/null >\"/proc/sys/net/ipv6/conf/$4/disable_ipv6\"; {last}'";
    }

    /// <summary>An address that DHCP would give stays out.</summary>
    private static void Interface(StringBuilder text, int vmid, string index, IReadOnlyDictionary<string, string> keys, ContainerNetwork network)
    {
        text.Append(CultureInfo.InvariantCulture, $"lxc.net.{index}.type = veth\nlxc.net.{index}.flags = up\nlxc.net.{index}.name = {keys.GetValueOrDefault("name", $"eth{index}")}\n");
        if (network is ContainerNetwork.Named) { text.Append(CultureInfo.InvariantCulture, $"lxc.net.{index}.veth.pair = veth{vmid}i{index}\n"); }
        if (keys.TryGetValue("hwaddr", out var address)) { text.Append(CultureInfo.InvariantCulture, $"lxc.net.{index}.hwaddr = {address}\n"); }
        foreach (var (key, setting) in new[] { ("ip", "ipv4.address"), ("ip6", "ipv6.address") })
        {
            if (keys.TryGetValue(key, out var ip) && ip.Contains('/', StringComparison.Ordinal)) { text.Append(CultureInfo.InvariantCulture, $"lxc.net.{index}.{setting} = {ip}\n"); }
        }

        if (keys.TryGetValue("gw", out var gateway)) { text.Append(CultureInfo.InvariantCulture, $"lxc.net.{index}.ipv4.gateway = {gateway}\n"); }
    }
}
