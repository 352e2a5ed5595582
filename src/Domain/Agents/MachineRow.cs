using System.Text.Json.Serialization;
using NannyOrleans.Domain.Clusters;

namespace NannyOrleans.Domain.Agents;

/// <summary>A machine outside Proxmox VE, or inside a VM, with an agent of its own.</summary>
public sealed record MachineRow : AgentRow
{
    /// <summary>The machine's name.</summary>
    [JsonPropertyOrder(-19)]
    public required string Hostname { get; init; }

    /// <summary>The number of the VM it is; null when it is none that is known.</summary>
    [JsonPropertyOrder(-11)]
    public string? ProxmoxVmid { get; init; }

    /// <summary>The id of the VM it is; null when it is none that is known.</summary>
    [JsonPropertyOrder(-10)]
    public string? ProxmoxVm { get; init; }

    /// <summary>The agent of the host that VM is on; null when not known.</summary>
    [JsonPropertyOrder(-9)]
    public string? ProxmoxParentHost { get; init; }

    /// <summary>The agent's version; null when not known.</summary>
    public string? AgentVersion { get; init; }

    /// <summary>The kernel that runs; null when not known.</summary>
    public string? Kernel { get; init; }

    /// <summary>Load average of one minute; null when not measured lately.</summary>
    public double? Load1 { get; init; }

    /// <summary>What could not be read, and what is not clear about it; empty when nothing.</summary>
    public required IReadOnlyList<string> Problems { get; init; }

    /// <summary>The row of a machine.</summary>
    public static MachineRow Of(MachineView machine)
    {
        var (node, host, metrics) = (machine.Node, machine.Node.Host, machine.Node.Metrics);
        return Measured(
            new MachineRow
            {
                Id = node.Agent?.Value ?? machine.Id.Value,
                Hostname = node.Hostname ?? node.Name.Value,
                OsType = "linux",
                PlatformFamily = Spell(machine.PlatformFamily),
                ProxmoxRole = machine.Vm is null ? "standalone" : "vm",
                ProxmoxCluster = machine.Vm?.ClusterName,
                ProxmoxNodeName = machine.Vm?.Node.Value,
                ProxmoxVmid = machine.Vm?.Vmid.ToString(),
                ProxmoxVm = machine.Vm?.Guest,
                ProxmoxParentHost = machine.Vm?.ParentHost?.Value,
                Status = Spell(node.Status),
                UpdatePolicy = machine.Vm?.Policy ?? default,
                AgentVersion = node.AgentVersion,
                Kernel = host?.KernelRunning,
                Load1 = metrics?.Load?.One,
                Problems = machine.VmProblem is { } problem ? [.. node.Problems, problem] : node.Problems,
            },
            node);
    }
}
