using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Health.Isolations;

/// <summary>The reasons against an isolation that both the server and the agent know. Each completes "updated live, because".</summary>
public static class IsolationObstacles
{
    /// <summary>For the guest of a server or its database.</summary>
    public const string Server = "NannyOrleans or its database runs in it";

    /// <summary>For a VM, whose filter would have to be in its node's network namespace.</summary>
    public const string Vm = "only containers can be isolated";

    /// <summary>For a guest that gets no snapshot.</summary>
    public const string NoSnapshot = "it gets no snapshot to roll back to";

    /// <summary>Says why a protection doesn't allow the rollback that an isolation is for; null when it does.</summary>
    public static string? FindInProtection(Protection policy, bool hasDataVolumes)
    {
        if (policy.Method is not (ProtectionMethod.Snapshot or ProtectionMethod.SnapshotOrBackup))
        {
            return NoSnapshot;
        }

        if (policy.Rollback is RollbackRule.Never)
        {
            return "automatic rollback is turned off in its protection";
        }

        return hasDataVolumes && policy.Rollback is not RollbackRule.WithData ? "its data volumes may not be rolled back" : null;
    }
}
