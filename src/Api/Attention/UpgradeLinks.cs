using NannyOrleans.Contracts.Attention;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Releases;

namespace NannyOrleans.Api.Attention;

/// <summary>Leads from a release that ends to the page that helps.</summary>
internal static class UpgradeLinks
{
    /// <summary>The list of containers.</summary>
    public const string List = "/release-upgrades";

    private const string Hosts = "/host-upgrades";
    private const string CheckedRelease = "Proxmox VE 8";

    private static readonly NeedHelp HostCheck = new("Check the upgrade", Hosts);

    /// <summary>The page of one container's upgrade.</summary>
    public static string PageOf(string id) => $"{List}/{Uri.EscapeDataString(id)}";

    /// <summary>The button beside a machine's release; null where no page helps.</summary>
    public static NeedHelp? For(AgentRow row) => row switch
    {
        GuestRow { UpgradeTo: { } next } => new($"Upgrade to {next}…", PageOf(row.Id)),
        HostRow { Release: CheckedRelease } => HostCheck,
        _ => null,
    };

    /// <summary>The button beside an alert about several machines; null where no page helps.</summary>
    /// <param name="text">The alert's text without its cluster, such as <c>Debian 11 ended on …</c>.</param>
    public static NeedHelp? ForSeveral(string text)
    {
        var release = text.Split([" ended on ", " ends on "], StringSplitOptions.None)[0];
        if (release is CheckedRelease)
        {
            return HostCheck;
        }

        var hasNext = NextRelease.Of(new(release, ReleaseTerm.Unknown)) is not null;
        return hasNext ? new("See upgrades", $"{List}?release={Uri.EscapeDataString(release)}") : null;
    }

    /// <summary>Says why a machine is not upgraded from here.</summary>
    public static string WhyNot(AgentRow row) => row switch
    {
        HostRow => "A node upgrade can't be rolled back, so you upgrade it yourself.",
        GuestRow { ProxmoxType: "qemu" } or { ProxmoxRole: "vm" } => "NannyOrleans does not upgrade the release of a VM.",
        GuestRow { Entrypoint: not null } => "It was made from an image. Create it again from a newer image.",
        GuestRow { Template: true } or GuestRow { ReplacedBy: not null } or GuestRow { DeletedAt: not null } =>
            "Templates, spare and deleted guests are not upgraded.",
        GuestRow { Release: null } => "Its release is not known.",
        GuestRow => "NannyOrleans upgrades only Debian 11 and 12.",
        _ => "NannyOrleans upgrades the release of containers only.",
    };
}
