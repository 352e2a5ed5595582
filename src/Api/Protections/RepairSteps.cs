using NannyOrleans.Contracts.Protections;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Protections;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Protections;

/// <summary>Says which repairs a machine has.</summary>
internal static class RepairSteps
{
    private const string Automatic = "automatic";
    private const string Manual = "manual";
    private const string None = "none";

    /// <summary>Lists the steps in the order in which they are tried.</summary>
    /// <param name="machine">The machine that gets the updates.</param>
    /// <param name="guest">The guest that it is or runs in; null for a host, and for a machine in no known VM.</param>
    /// <param name="policy">Its protection.</param>
    public static RepairStepView[] List(Target machine, Target? guest, Protection policy)
    {
        var obstacle = Reverts.FindObstacle(machine, PatchRoutes.Of(machine).Value?.Family ?? PlatformFamily.Unknown, policy);
        return [DescribeRestart(machine, policy), DescribeRevert(machine, policy, obstacle), DescribeRollback(machine, guest, policy)];
    }

    private static RepairStepView DescribeRestart(Target machine, Protection policy)
    {
        if (machine.IsHost)
        {
            return new("restart", None, "Services of a Proxmox VE host are never restarted automatically.");
        }

        if (policy.Revert is not true || machine.Node.Means is not { Reverts: true })
        {
            return new("restart", Manual, "A failed service is only restarted by an update that restarts services.");
        }

        return new("restart", Automatic, "A failed service is restarted once, unless it is one that is never restarted.");
    }

    private static RepairStepView DescribeRevert(Target machine, Protection policy, string? obstacle)
    {
        if (obstacle is not null)
        {
            return new("revert", None, $"New updates can't be reverted, because {obstacle}.");
        }

        var days = Wording.Count(Reverts.CountDays(machine, policy), "day");
        if (machine.IsHost)
        {
            return new("revert", Manual, $"You can revert the packages of an update for {days}.");
        }

        if (Reverts.CountDaysUntilBoot(machine, policy) is { } limit)
        {
            days += $", and then until the next healthy boot ({limit} days at most)";
        }

        return new("revert", Automatic, $"The packages at fault are reverted without losing data. Previous versions are kept for {days}.");
    }

    private static RepairStepView DescribeRollback(Target machine, Target? guest, Protection policy)
    {
        if (guest?.Guest is not { } view || !policy.Saves())
        {
            return new("rollback", None, "No snapshot or backup is made before its updates.");
        }

        if (policy.Method is ProtectionMethod.Backup || view.Seen.NoSnapshot is not null)
        {
            var hasBackup = policy.Method is not ProtectionMethod.Snapshot && view.Seen.NoBackup is null;
            return hasBackup
                ? new("rollback", Manual, "It has no snapshots, but you can restore the backup from before an update.")
                : new("rollback", None, "It can have no snapshot.");
        }

        if (policy.Rollback is RollbackRule.Never)
        {
            return new("rollback", Manual, "You can roll back to the snapshot from before an update.");
        }

        if (policy.Rollback is RollbackRule.WithData || machine.Node.Means is not { Reverts: true })
        {
            return new("rollback", Automatic, "The snapshot is rolled back, even if that discards data written since.");
        }

        if (Isolations.FindObstacle(machine, policy) is not null)
        {
            return new("rollback", Manual, "You decide whether to roll back to the snapshot, because clients may have written data since.");
        }

        return new("rollback", Automatic, "A bad update is rolled back if the guest was isolated. After a live update, you decide.");
    }
}
