using NannyOrleans.Agent.Proxmox;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>Finds the devices of the node that a guest's configuration names.</summary>
internal static class GuestDevices
{
    /// <summary>The beginning of a USB device's name, which is followed by its vendor and product or by its port.</summary>
    public const string Usb = "USB ";

    /// <summary>The beginning of a PCI device's name, which is followed by its address.</summary>
    public const string Pci = "PCI ";

    /// <summary>Lists them: a path below <c>/dev</c>, or a name that begins with <see cref="Usb"/> or <see cref="Pci"/>.</summary>
    /// <param name="conf">The guest's file.</param>
    /// <param name="findMapped">Gives the node's devices of a resource mapping, by its kind and name.</param>
    public static IEnumerable<string> List(string conf, Func<string, string, IEnumerable<string>> findMapped) =>
        conf.Split("\n[")[0].Split('\n', StringSplitOptions.TrimEntries).Where(line => line is not ['#', ..])
            .Select(line => line.Split([':', '='], 2, StringSplitOptions.TrimEntries)).Where(pair => pair.Length is 2)
            .SelectMany(pair => ListOfKey(pair[0].TrimEnd("0123456789".ToCharArray()), pair[1], findMapped));

    private static IEnumerable<string> ListOfKey(string key, string value, Func<string, string, IEnumerable<string>> findMapped)
    {
        if (key is "usb" or "hostpci")
        {
            var mapping = SubKeys.Get(value, "mapping").ToString();
            var devices = mapping is "" ? SubKeys.Get(value, "host", bare: true).ToString().Split(';') : findMapped(key, mapping);
            return devices.Where(device => device is not ("" or "spice"))
                .Select(device => key is "usb" ? NameUsb(device) : NamePci(device));
        }

        var path = key switch
        {
            "dev" => SubKeys.Get(value, "path", bare: true).ToString(),
            "lxc.mount.entry" => value.Split(' ', '\t')[0],
            "rootfs" or "mp" => SubKeys.Get(value, "volume", bare: true).ToString(),
            "serial" or "parallel" => value,
            "ide" or "sata" or "scsi" or "virtio" => SubKeys.Get(value, "file", bare: true).ToString(),
            _ => string.Empty,
        };

        // A framebuffer only exists while a monitor is plugged in.
        var isFramebuffer = path.StartsWith("/dev/fb", StringComparison.Ordinal);
        return path.StartsWith("/dev/", StringComparison.Ordinal) && !isFramebuffer ? [path] : [];
    }

    private static string NameUsb(string device) => Usb + device.ToLowerInvariant().Replace("0x", string.Empty, StringComparison.Ordinal);

    // "01:00" is short for all functions of 0000:01:00.
    private static string NamePci(string address)
    {
        var withDomain = address.Count(letter => letter is ':') is 1 ? $"0000:{address}" : address;
        return Pci + (withDomain.Contains('.') ? withDomain : $"{withDomain}.0").ToLowerInvariant();
    }
}
