using NannyOrleans.Agent.Configuration;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Agent.Proxmox;

/// <summary>
/// The command that enters a container. <c>pct exec</c> takes a second or two to start, and then only runs <c>lxc-attach</c>.
/// </summary>
/// <param name="IsDirect">True to run <c>lxc-attach</c> directly.</param>
internal sealed record ContainerEntry(bool IsDirect)
{
    public static readonly ContainerEntry Pct = new(IsDirect: false);

    public static ContainerEntry Choose(Host host, ContainerProbe setting) =>
        new(setting is ContainerProbe.LxcAttach && new Programs(host).Find("lxc-attach") is not null);

    /// <summary>Builds the words that go before a command.</summary>
    public string[] BuildPrefix(Vmid vmid) => IsDirect ? ["lxc-attach", "-n", $"{vmid}", "--"] : ["pct", "exec", $"{vmid}", "--"];
}
