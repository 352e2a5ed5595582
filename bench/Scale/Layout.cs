using System.Globalization;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Bench.Scale;

/// <summary>The shape of the played fleet. Every id follows from a host's number, so all processes agree on them.</summary>
internal static class Layout
{
    public const int HostsPerCluster = 20;
    public const int GuestsPerHost = 10;

    /// <summary>The guest of each host that has nothing pending.</summary>
    public const int CleanGuest = 0;

    /// <summary>The guest of each host that has the tag <c>db</c>.</summary>
    public const int DatabaseGuest = 1;

    /// <summary>The guest of each host that is a VM with an agent of its own.</summary>
    public const int VmGuest = GuestsPerHost - 1;

    /// <summary>A host, its containers, and the machine inside its VM.</summary>
    public const int MachinesPerHost = GuestsPerHost + 1;

    /// <summary>The digits at the end of an agent's id, which are its host's number.</summary>
    public const int NumberDigits = 22;

    public static IEnumerable<int> HostsOf(int cluster) => Enumerable.Range(cluster * HostsPerCluster, HostsPerCluster);

    public static ClusterId Cluster(int cluster) => ClusterId.Parse(Text($"c{cluster:x16}"));

    public static string ClusterName(int cluster) => Text($"cluster-{cluster}");

    public static NodeKey Host(int host) => new(Cluster(host / HostsPerCluster), NodeName.Parse(Text($"pve-{host % HostsPerCluster}")));

    public static NodeKey Vm(int host) => new(ClusterId.Parse(Text($"m{host:x16}")), NodeName.Parse(Text($"guest-{host}-{VmGuest}")));

    public static AgentId HostAgent(int host) => AgentId.Parse(Text($"01K0{host:D22}"));

    public static AgentId VmAgent(int host) => AgentId.Parse(Text($"01K1{host:D22}"));

    public static string VmUuid(int host) => Text($"00000000-0000-4000-8000-{host:x12}");

    /// <summary>True for the hosts whose samples are counted on both sides. All of them would take minutes to read.</summary>
    public static bool IsCounted(int host) => host % HostsPerCluster is 0;

    public static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
