using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Domain.Alerts;

/// <summary>Advises the owner of a machine that fails its health checks, where the usual advice for its code would mislead.</summary>
internal static class UnhealthyAdvice
{
    /// <summary>Returns null when the usual advice fits.</summary>
    /// <param name="watch">The failure.</param>
    /// <param name="node">The machine's name if it is a Proxmox VE node, which can't be rolled back.</param>
    /// <param name="isRepairComing">True when an automatic repair is running or waiting.</param>
    public static string? Find(UpdateWatch watch, string? node, bool isRepairComing)
    {
        // A repair that fails sends no second notification.
        if (isRepairComing)
        {
            return "An automatic repair is still to come, so check its page before you change anything. "
                + "Unless you are notified that it has recovered, it needs your attention.";
        }

        if (node is null)
        {
            const string AfterRollback =
                "The rollback did not help, so fix the cause on the machine or accept its state. Until then schedules skip it.";
            return watch.IsCleared ? AfterRollback : null;
        }

        // Another revert would undo an earlier update.
        var warning = watch.IsStillServing ? "Don't restart the service or reboot yet. " : null;
        if (watch.IsCleared || watch.HasFailedRepair)
        {
            return $"{warning}The automatic repair did not help, so fix the cause or accept the node's state. "
                + "Until then schedules update no node.";
        }

        return $"{warning}Fix the cause, or revert the update on the node's page or with: nannyctl revert {node}";
    }
}
