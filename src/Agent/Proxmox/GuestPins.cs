using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Proxmox;

/// <summary>
/// What in a guest's configuration ties it to its node, as Proxmox VE's own migration refuses it (PVE::QemuMigrate, PVE::LXC::Migrate). In doubt
/// nothing is: Proxmox VE decides then, when it is asked to move the guest.
/// </summary>
internal sealed class GuestPins(GuestType type)
{
    private readonly List<Pin> pins = [];

    /// <summary>True for a container with LXC's own settings for its network or its namespaces.</summary>
    public bool HasRawNetwork { get; private set; }

    /// <summary>Takes one line. Where a key is there twice the last one holds, but for LXC's own, which add up.</summary>
    public void Take(ReadOnlySpan<char> key, ReadOnlySpan<char> value)
    {
        HasRawNetwork |= key.StartsWith("lxc.net") || key.StartsWith("lxc.namespace.");
        if (key is "lxc.mount.entry")
        {
            TakeMount(value);
            return;
        }

        for (var at = pins.Count - 1; at >= 0; at--)
        {
            if (key.SequenceEqual(pins[at].Key))
            {
                pins.RemoveAt(at);
            }
        }

        var kind = key.TrimEnd("0123456789");
        var pin = type is GuestType.Lxc ? OfContainer(kind, value) : OfVm(key, kind, value);
        if (pin is not null && pins.Count < MostPins)
        {
            pins.Add(pin with { Key = key.ToString() });
        }
    }

    /// <summary>Why the guest can't leave its node, in a person's words; null when nothing is known to be against it.</summary>
    /// <param name="storages">The node's storages; null when they are not known.</param>
    /// <param name="movable">The mapped PCI devices that can move while their VM runs; null when they are not known.</param>
    public string? Reason(IReadOnlyList<StorageCfg>? storages, IReadOnlyCollection<string>? movable)
    {
        var all = new List<string>(pins.Count);
        foreach (var pin in pins)
        {
            if ((pin.Storage is null || IsLocal(pin.Storage, storages)) && (pin.Mapping is null || movable?.Contains(pin.Mapping) is false))
            {
                all.Add($"{pin.Key} is {pin.Reason}");
            }
        }

        return all.Count is 0 ? null : PlainText.Of(string.Join("; ", all));
    }

    /// <summary>Names a mount or device through which the guest can change what its snapshot doesn't have; null when it has none.</summary>
    public string? FindOutsideState() =>
        pins.Find(pin => pin is { Storage: null, IsStateless: false }) is { } pin ? PlainText.Of($"{pin.Reason} ({pin.Key})") : null;

    // One that this node does not have, or of which nothing is known, is in doubt.
    private static bool IsLocal(string storage, IReadOnlyList<StorageCfg>? storages)
    {
        foreach (var one in storages ?? [])
        {
            if (one.Name == storage)
            {
                return !one.Shared;
            }
        }

        return false;
    }

    private static Pin? OfContainer(ReadOnlySpan<char> kind, ReadOnlySpan<char> value)
    {
        switch (kind)
        {
            case "rootfs" or "mp":
                var volume = SubKeys.Get(value, "volume", bare: true);
                return volume is ['/', ..] && SubKeys.Get(value, "shared") is not "1" ? new($"{(volume.StartsWith("/dev/") ? "the device" : "a bind mount of")} {volume}") : null;
            case "dev":
                var path = SubKeys.Get(value, "path", bare: true);
                return IsEverywhere(path) ? null : new($"the device {path}") { IsStateless = IsGraphics(path) };
            default:
                return null;
        }
    }

    // Serial sockets are made anew on the other node.
    private static Pin? OfVm(ReadOnlySpan<char> key, ReadOnlySpan<char> kind, ReadOnlySpan<char> value)
    {
        switch (kind)
        {
            case "hostpci":
                var device = SubKeys.Get(value, "mapping");
                return device.IsEmpty ? new($"the PCI device {SubKeys.Get(value, "host", bare: true)}") : new($"the PCI device {device}, which cannot move while the VM runs") { Mapping = device.ToString() };
            case "usb":
                var host = SubKeys.Get(value, "mapping") is { IsEmpty: false } mapping ? mapping : SubKeys.Get(value, "host", bare: true);
                return host.IsEmpty || host.Equals("spice", StringComparison.OrdinalIgnoreCase) ? null : new($"the USB device {host}");
            case "virtiofs":
                return new($"the directory {SubKeys.Get(value, "dirid", bare: true)}, shared by virtiofs");
            case "serial" or "parallel":
                return value is "socket" ? null : new($"the device {value}");
            case "ivshmem":
                return new("memory shared with this host");
            case "args":
                return value.Contains("vfio-pci", StringComparison.Ordinal) || value.Contains("usb-host", StringComparison.Ordinal) || value.Contains("/dev/", StringComparison.Ordinal)
                    ? new("probably a device") : null;
            case "ide" or "sata" or "scsi" or "virtio" or "efidisk" or "tpmstate":
                return OfDrive(value);
            default:
                return key is "amd-sev" or "intel-tdx" ? new("memory that this host's processor encrypts") : null;
        }
    }

    private static Pin? OfDrive(ReadOnlySpan<char> value)
    {
        var file = SubKeys.Get(value, "file", bare: true);
        if (file is "cdrom")
        {
            return new("this host's own CD drive");
        }

        if (file is ['/', ..])
        {
            return SubKeys.Get(value, "shared") is "1" ? null : new($"the file or device {file}");
        }

        // cloud-init's is made anew on the other node.
        return SubKeys.Get(value, "media") is "cdrom" && file.IndexOf(':') is > 0 and var colon && !file.Contains("-cloudinit", StringComparison.Ordinal)
            ? new($"the CD image {file}, which only this host has") { Storage = file[..colon].ToString() }
            : null;
    }

    // fstab(5): what, where, type, options.
    private void TakeMount(ReadOnlySpan<char> value)
    {
        var words = value.ToString().Split((char[]?)null, 5, StringSplitOptions.RemoveEmptyEntries);
        if (words is [['/', ..] source, _, _, var options, ..] && options.Split(',') is var list && (list.Contains("bind") || list.Contains("rbind")) && !IsEverywhere(source) && pins.Count < MostPins)
        {
            var isStateless = IsGraphics(source) || IsReadOnlyData(source, list);
            pins.Add(new($"a mount of {source}") { Key = "lxc.mount.entry", IsStateless = isStateless });
        }
    }

    private static bool IsGraphics(ReadOnlySpan<char> path) =>
        path.StartsWith("/dev/dri") || path.StartsWith("/dev/nvidia") || path is "/dev/kfd" or "/dev/fb0";

    // A device can be written to through a read-only mount.
    private static bool IsReadOnlyData(string source, string[] options) =>
        options.Contains("ro") && !source.StartsWith("/dev", StringComparison.Ordinal);

    /// <summary>What every node has alike.</summary>
    private static bool IsEverywhere(ReadOnlySpan<char> path) => path is "/dev/net" or "/dev/net/tun" or "/dev/fuse";

    private const int MostPins = 16;

    /// <summary>One thing that ties it.</summary>
    /// <param name="Reason">What it is, in a person's words.</param>
    private sealed record Pin(string Reason)
    {
        /// <summary>Its key in the configuration.</summary>
        public string Key { get; init; } = string.Empty;

        /// <summary>True when the guest can't leave data in it.</summary>
        public bool IsStateless { get; init; }

        /// <summary>Only if this storage is local; null for always.</summary>
        public string? Storage { get; init; }

        /// <summary>Only if this mapped PCI device cannot move while its VM runs; null for always.</summary>
        public string? Mapping { get; init; }
    }
}
