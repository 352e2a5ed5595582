namespace NannyOrleans.Lab.Base;

/// <summary>All systems that labs and tests stand on, by name, so that they can be made before anybody waits for them.</summary>
internal sealed class BaseSystems(string cache, string? mirror, Action<string> say)
{
    /// <summary>Under a lab's containers.</summary>
    private const string Lab = "lab";

    /// <summary>Debian that boots with systemd.</summary>
    private const string Systemd = "systemd";

    /// <summary>A kernel and an initramfs with LVM, for QEMU: a directory with <c>vmlinuz</c> and <c>initrd</c>.</summary>
    private const string ThinPool = "thin-pool";

    /// <summary>The same with OpenZFS and sanoid. Its kernel module is a layer of its own, which takes many minutes to build.</summary>
    private const string Zfs = "zfs";

    /// <summary>A VM with the QEMU guest agent: a directory with <c>vmlinuz</c>, <c>initrd</c> and <c>disk</c>.</summary>
    private const string GuestAgent = "guest-agent";

    /// <summary>A UEFI disk with two kernels, GRUB and systemd-boot: a directory with <c>disk</c>.</summary>
    private const string BootLoaders = "boot-loaders";

    /// <summary>Debian with Postfix and ntfy, which receive notifications.</summary>
    private const string Receivers = "receivers";

    /// <summary>Debian with Ceph's daemons and its client.</summary>
    public const string Ceph = "ceph";

    /// <summary>Under the containers of `pct create`.</summary>
    private const string Template = "template";

    /// <summary>The directories <c>gawk</c>, <c>mawk</c> and <c>busybox</c>, each with an <c>awk</c> that runs on any system.</summary>
    private const string Awks = "awks";

    /// <summary>A directory with Debian's newest <c>pg_dump</c>, <c>pg_restore</c> and <c>psql</c>, which run on any system.</summary>
    private const string PostgresClient = "postgres-client";

    private const string Host = "host-";

    /// <summary>What can be asked for: plain Debian by release, and what stands on it.</summary>
    public static IReadOnlyList<string> Names { get; } =
    [
        Lab,
        .. PlannedGuest.Families.Except(["apt"]),
        .. PveRelease.All.Select(release => Host + release.Name),
        Systemd,
        Template,
        .. DebianLayer.All.Select(layer => layer.Name),
        .. Debian12Layer.All.Select(layer => layer.Name),
        ThinPool,
        Zfs,
        GuestAgent,
        BootLoaders,
        Receivers,
        Ceph,
        Awks,
        PostgresClient,
        .. DebianSystem.Releases,
    ];

    /// <summary>Where a system is; made first when it is not there.</summary>
    /// <returns>Directories that lie over each other, the first on top, as overlayfs takes them.</returns>
    public async Task<string> Ready(string name, CancellationToken cancellationToken)
    {
        var systems = new SystemCache(cache, say);
        var debian = new DebianSystem(systems, mirror);
        if (DebianSystem.Releases.Contains(name)) { return await debian.Ready(name, cancellationToken); }
        if (Debian12Layer.All.FirstOrDefault(layer => layer.Name == name) is { } old) { return old.Ready(cache, mirror).Layers; }
        if (name is Systemd or Receivers or Ceph)
        {
            var below = await debian.Ready(BaseRootfs.Release, cancellationToken);
            string[] arguments = [mirror ?? DebianSystem.Mirror(), BaseRootfs.Release];
            var layer = new Layer(cache, below, say).Ready(name, Resource.Text($"layer/{name}.sh"), arguments);
            return $"{layer}/upper:{below}";
        }

        if (name is Awks or PostgresClient)
        {
            var below = await debian.Ready(BaseRootfs.Release, cancellationToken);
            string[] arguments = [mirror ?? DebianSystem.Mirror(), await DebianSystem.ReadExpirySetting()];
            return $"{new Layer(cache, below, say).Ready(name, Resource.Text($"layer/{name}.sh"), arguments)}/own";
        }

        if (name is ThinPool)
        {
            var below = await debian.Ready(BaseRootfs.Release, cancellationToken);
            string[] arguments = [mirror ?? DebianSystem.Mirror(), BaseRootfs.Release];
            return $"{new Layer(cache, below, say).Ready(ThinPool, WithInitramfs(ThinPool), arguments)}/own";
        }

        if (name is BootLoaders)
        {
            var below = await debian.Ready(BaseRootfs.Release, cancellationToken);
            string[] arguments = [mirror ?? DebianSystem.Mirror(), BaseRootfs.Release];
            return $"{new Layer(cache, below, say).Ready(BootLoaders, Resource.Text("layer/boot-loaders.sh"), arguments)}/own";
        }

        if (name is Zfs)
        {
            var below = await debian.Ready(BaseRootfs.Release, cancellationToken);
            string[] arguments = [mirror ?? DebianSystem.Mirror(), BaseRootfs.Release];
            var module = new Layer(cache, below, say).Ready("zfs-module", Resource.Text("layer/zfs-module.sh"), arguments);
            return $"{new Layer(cache, $"{module}/upper:{below}", say).Ready(Zfs, WithInitramfs(Zfs), arguments)}/own";
        }

        var lab = await new BaseRootfs(systems, mirror).Ready(cancellationToken);
        if (name is Lab) { return lab; }
        if (name is Template) { return PackageLayers.Over(lab, PackageLayers.OfTemplate); }
        if (name is GuestAgent)
        {
            string[] arguments = [mirror ?? DebianSystem.Mirror(), BaseRootfs.Release];
            return $"{new Layer(cache, lab, say).Ready(GuestAgent, Resource.Text("layer/guest-agent.sh"), arguments)}/own";
        }

        if (DebianLayer.All.FirstOrDefault(layer => layer.Name == name) is { } packages) { return packages.Over(lab); }
        var above = name.StartsWith(Host, StringComparison.Ordinal)
            ? new HostLayer(lab).Ready(PveRelease.Of(name[Host.Length..]))
            : new FamilyLayer(lab).Ready(name);
        return $"{above}/upper:{lab}";
    }

    private static string WithInitramfs(string name) => Resource.Text("layer/initramfs.sh") + Resource.Text($"layer/{name}.sh");
}
