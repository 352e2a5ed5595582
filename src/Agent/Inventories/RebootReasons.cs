using System.Globalization;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Readers;

namespace NannyOrleans.Agent.Inventories;

/// <summary>Old code that is a reason for a restart of a host: what can't be started anew without stopping guests or storage.</summary>
internal static class RebootReasons
{
    /// <summary>Whether old code in a service of a host is such a reason.</summary>
    public static bool IsReason(string? service) => service is not null && (IsCeph(service) || IsLxc(service));

    /// <summary>The reasons, in a person's words.</summary>
    /// <param name="vms">VMs whose QEMU runs old code.</param>
    /// <param name="monitors">Containers whose <c>lxc-start</c> does.</param>
    /// <param name="services">The host's services that do.</param>
    /// <param name="microcode">The package of microcode that came after the boot; null for none.</param>
    public static List<string> Of(IEnumerable<int> vms, IEnumerable<int> monitors, IReadOnlyCollection<string> services, string? microcode)
    {
        var reasons = new List<string>();
        Name("QEMU", [.. vms.Select(vmid => string.Create(CultureInfo.InvariantCulture, $"VM {vmid}"))]);
        Name("Ceph", [.. services.Where(IsCeph)]);
        var containers = monitors.Select(vmid => string.Create(CultureInfo.InvariantCulture, $"CT {vmid}"));
        Name("LXC", [.. services.Where(IsLxc), .. containers]);
        if (microcode is not null)
        {
            reasons.Add($"new microcode ({microcode}) was installed after the boot");
        }

        return reasons;

        void Name(string what, string[] names)
        {
            if (names.Length > 0)
            {
                reasons.Add($"{what} uses outdated libraries ({Wording.FirstOf(names, MostNamed)})");
            }
        }
    }

    /// <summary>The host's facts with these reasons after those that it has.</summary>
    /// <param name="seen">Its facts.</param>
    /// <param name="reasons">As <see cref="Of"/> gives them.</param>
    /// <param name="problem">Why there may be more; null when there are not.</param>
    public static HostSeen Add(HostSeen seen, IReadOnlyList<string> reasons, string? problem)
    {
        if (reasons.Count > 0)
        {
            IEnumerable<string> all = seen is { RebootRequired: true, RebootReason: { } first } ? [first, .. reasons] : reasons;
            return seen with { RebootRequired = true, RebootReason = PlainText.Of(string.Join("; ", all), Inventory.MaxText - 1) };
        }

        if (problem is not null && seen.RebootRequired is false)
        {
            var reason = PlainText.Of($"it is not known whether QEMU, Ceph or LXC run an outdated version: {problem}");
            return seen with { RebootRequired = null, RebootReason = reason };
        }

        return seen;
    }

    /// <summary>Ceph's name for a service that can be restarted safely, such as <c>osd.3</c>; null for any other service.</summary>
    public static string? CephDaemonOf(string service)
    {
        const string Start = "ceph-";
        var name = IsCeph(service) ? service[Start.Length..].Replace('@', '.') : null;
        return CephDaemon.IsName(name) ? name : null;
    }

    /// <summary>The host's facts with Ceph's daemons that run old code.</summary>
    /// <param name="seen">Its facts, with their reasons.</param>
    /// <param name="services">The host's services that run old code.</param>
    /// <param name="hasOneReason">True when it is known to have no second reason for a restart.</param>
    public static HostSeen WithCephDaemons(HostSeen seen, IReadOnlyCollection<string> services, bool hasOneReason)
    {
        string[] daemons = [.. services.Select(CephDaemonOf).OfType<string>()];
        if (daemons is [])
        {
            return seen;
        }

        seen = seen with { OldCephDaemons = daemons };
        if (!hasOneReason || daemons.Length < services.Count(IsCeph))
        {
            return seen;
        }

        const string Cure = "a rolling update or Proxmox's restart-bulk restarts only these daemons";
        return seen with { NeedsOnlyCeph = true, RebootReason = $"{seen.RebootReason}; {Cure}" };
    }

    private static bool IsCeph(string service) =>
        service.Split('@') is ["ceph-mon" or "ceph-mgr" or "ceph-osd" or "ceph-mds" or "ceph-radosgw", _];

    private static bool IsLxc(string service) =>
        service.Split('@')[0] is "lxcfs" or "lxc-monitord" or "pve-container" or "pve-lxc-syscalld";

    private const int MostNamed = 12;
}
