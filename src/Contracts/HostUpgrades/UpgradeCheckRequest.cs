using NannyOrleans.Domain;

namespace NannyOrleans.Contracts.HostUpgrades;

/// <summary>The hosts of an upgrade check. Without any field, all hosts.</summary>
/// <param name="Cluster">Only this cluster, by its id or name.</param>
/// <param name="AgentId">Only this host, by its id or name.</param>
public sealed record UpgradeCheckRequest(string? Cluster = null, string? AgentId = null) : IAudited
{
    /// <summary>What is wrong with each field.</summary>
    internal Dictionary<string, string[]> Errors()
    {
        var errors = new Dictionary<string, string[]>();
        if (Cluster is not null && AgentId is not null)
        {
            errors["cluster"] = ["Name a cluster or a node, not both."];
        }

        return errors;
    }
}

/// <summary>The start of one host's upgrade check.</summary>
/// <param name="AgentId">Its agent; null when it has none.</param>
/// <param name="Name">Its name in the cluster.</param>
/// <param name="ClusterName">Its cluster's name.</param>
/// <param name="OperationId">The task, which can be one that was under way already; null when it was refused.</param>
/// <param name="Refusal">Why it was refused; null otherwise.</param>
public sealed record StartedCheck(string? AgentId, string Name, string ClusterName, string? OperationId, Refusal? Refusal);
