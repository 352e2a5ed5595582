using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Tests.Campaigns.Exploring;

/// <summary>An update after which guests can't migrate to nodes without it.</summary>
public enum Boundary
{
    None,

    /// <summary>Only the versions show it.</summary>
    Known,

    /// <summary>Proxmox VE says so when it is asked.</summary>
    Announced,

    /// <summary>The migration just fails.</summary>
    Silent,
}

internal sealed partial record World
{
    private string VersionKey => Model.Boundary is Boundary.None ? string.Empty : string.Concat(Nodes.Select(node => node.Patched));

    public bool IsTooOld(int target) => Model.Boundary is not Boundary.None && Nodes[target].Patched < Nodes[GuestAt].Patched;

    private string? VersionOf(WorldNode node) => Model.Boundary switch
    {
        Boundary.None => null,
        Boundary.Known => node.Patched is 0 ? "9.2.11" : "9.3.1",
        _ => node.Patched is 0 ? "9.3.1" : "9.3.2",
    };

    private Dictionary<NodeName, string>? ListRefusals() => Model.Boundary is Boundary.Announced
        ? Enumerable.Range(0, Nodes.Length).Where(IsTooOld).ToDictionary(Model.Name, _ => "it is too old")
        : null;
}
