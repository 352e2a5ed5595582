namespace NannyOrleans.Protocol.Inventories;

/// <summary>
/// A system in a VM that gets no command through its QEMU guest agent, whatever is allowed. Server and agent both ask here.
/// </summary>
/// <param name="Name">What it is, in a word or two.</param>
/// <param name="Reason">Why, and how it is updated instead, in whole sentences.</param>
public sealed record UncoveredSystem(string Name, string Reason)
{
    private const string WebInterface = "Update it in its own web interface.";

    private static readonly UncoveredSystem Windows =
        new("Windows", "It runs Windows, which is not updated from here. Use Windows Update.");

    private static readonly UncoveredSystem Solaris =
        new("Solaris", "It runs Solaris, which is not updated from here. Use its own tools.");

    private static readonly UncoveredSystem Bsd =
        new("BSD", "It runs BSD or an appliance made of it, such as OPNsense. That is not updated from here. Use its own tools.");

    // All of Proxmox's products say that they are Debian, and have the same kernel.
    private static readonly UncoveredSystem Proxmox = new(
        "Proxmox",
        "It runs Proxmox's kernel, as Proxmox VE, Backup Server and Mail Gateway do. "
        + "Their guests and tasks can't be seen from outside. Install the agent in it.");

    // By a word in the system's name or in its kernel's: TrueNAS and older releases of VyOS say that they are Debian.
    private static readonly (string Word, UncoveredSystem System)[] Appliances =
    [
        Appliance("OPNsense", WebInterface),
        Appliance("pfSense", WebInterface),
        Appliance("TrueNAS", WebInterface),
        Appliance("Unraid", WebInterface),
        Appliance("XigmaNAS", WebInterface),
        Appliance("IPFire", WebInterface),
        Appliance("OpenWrt", "Update it with: sysupgrade."),
        Appliance("VyOS", "Update it with: add system image."),
        Appliance("RouterOS", "Update it with: /system package update."),
        Appliance("Home Assistant", "Update it with: ha os update."),
        Appliance("Talos", "Update it with: talosctl upgrade."),
        Appliance("Flatcar", "Update it with: update_engine_client -update."),
        Appliance("Harvester", WebInterface),
        Appliance("XCP-ng", "Use Xen Orchestra."),
    ];

    /// <summary>Recognises one; null for any other system, and where nothing is known.</summary>
    /// <param name="os">What its guest agent says.</param>
    /// <param name="osType">The <c>ostype</c> of its configuration.</param>
    public static UncoveredSystem? Of(OsRelease? os, string? osType)
    {
        if (osType is ['w', ..] || os?.Id is "mswindows")
        {
            return Windows;
        }

        if (osType is "solaris")
        {
            return Solaris;
        }

        if (os is null)
        {
            return null;
        }

        var words = $"{os.Id} {os.PrettyName} {os.Kernel}";
        foreach (var (word, appliance) in Appliances)
        {
            if (words.Contains(word, StringComparison.OrdinalIgnoreCase))
            {
                return appliance;
            }
        }

        if (words.Contains("BSD", StringComparison.OrdinalIgnoreCase) || os.Kernel?.Contains(" GENERIC", StringComparison.Ordinal) is true)
        {
            return Bsd;
        }

        var release = os.Kernel?.Split(' ')[0];
        return release?.EndsWith("-pve", StringComparison.Ordinal) is true ? Proxmox : null;
    }

    private static (string, UncoveredSystem) Appliance(string name, string cure) =>
        (name, new(name, $"It runs {name}, an appliance that is updated as a whole. {cure}"));
}
