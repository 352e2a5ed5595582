using System.Globalization;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Readers;

namespace NannyOrleans.Agent.Inventories;

/// <summary>Old code that is a reason for a restart of a host: what can't be started anew without stopping guests or storage.</summary>
internal static class RestartReasons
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
                reasons.Add($"{what} runs old code ({Wording.FirstOf(names, MostNamed)})");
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
            var reason = PlainText.Of($"it is not known whether QEMU, Ceph or LXC run old code: {problem}");
            return seen with { RebootRequired = null, RebootReason = reason };
        }

        return seen;
    }

    private static bool IsCeph(string service) =>
        service.Split('@') is ["ceph-mon" or "ceph-mgr" or "ceph-osd" or "ceph-mds" or "ceph-radosgw", _];

    private static bool IsLxc(string service) =>
        service.Split('@')[0] is "lxcfs" or "lxc-monitord" or "pve-container" or "pve-lxc-syscalld";

    private const int MostNamed = 12;
}
