using System.Text.Json.Serialization;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Agents;

/// <summary>A Proxmox VE host with an agent.</summary>
public sealed record HostRow : AgentRow
{
    /// <summary>The host's name.</summary>
    [JsonPropertyOrder(-19)]
    public required string Hostname { get; init; }

    /// <summary>Guests on it, deleted ones not counted; null when not known.</summary>
    [JsonPropertyOrder(-11)]
    public int? GuestCount { get; init; }

    /// <summary>True for a node that is in no cluster; absent otherwise, and while that is not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsStandalone { get; init; }

    /// <summary>Containers that run; null when not known.</summary>
    public int? RunningContainers { get; init; }

    /// <summary>Virtual machines that run; null when not known.</summary>
    public int? RunningVms { get; init; }

    /// <summary>As <c>pveversion</c> says; null when not known.</summary>
    public string? PveVersion { get; init; }

    /// <summary>The agent's version; null when not known.</summary>
    public string? AgentVersion { get; init; }

    /// <summary>The kernel that runs; null when not known.</summary>
    public string? Kernel { get; init; }

    /// <summary>The kernel that runs after a reboot; null when not known.</summary>
    public string? KernelNewest { get; init; }

    /// <summary>Load average of one minute; null when not measured lately.</summary>
    public double? Load1 { get; init; }

    /// <summary>What is wrong with its package repositories; null when not known.</summary>
    public IReadOnlyList<string>? RepositoryProblems { get; init; }

    /// <summary>What the host could not read; empty when all could be.</summary>
    public required IReadOnlyList<string> Problems { get; init; }

    internal static HostRow Of(string clusterName, NodeView node, AgentId agent)
    {
        var (host, metrics) = (node.Host, node.Metrics);
        var known = node.GuestCount is { NodesUnlisted: 0 } counted ? counted : null;
        return Measured(
            new HostRow
            {
                Id = agent.Value,
                Hostname = node.Hostname ?? node.Name.Value,
                OsType = "linux",
                PlatformFamily = "debian",
                ProxmoxRole = "host",
                ProxmoxCluster = clusterName,
                ProxmoxNodeName = node.Name.Value,
                Status = Spell(node.Status),
                GuestCount = known?.Total,
                RunningContainers = known is { Unknown: 0 } ? known.RunningCts : null, // those of which it is not known may run
                RunningVms = known is { Unknown: 0 } ? known.RunningVms : null,
                PveVersion = node.PveVersion,
                AgentVersion = node.AgentVersion,
                Kernel = host?.KernelRunning,
                KernelNewest = host?.KernelNewest,
                Load1 = metrics?.Load?.One,
                RepositoryProblems = host?.RepositoryProblems,
                IsStandalone = node.IsStandalone,
                Problems = node.Problems,
            },
            node);
    }
}
