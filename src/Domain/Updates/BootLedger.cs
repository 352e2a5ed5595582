using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;

namespace NannyOrleans.Domain.Updates;

/// <summary>Decides when a boot counts as healthy.</summary>
internal static class BootLedger
{
    /// <summary>Takes an ended operation, and the machine's watch after it.</summary>
    public static BootHistory? Take(BootHistory? known, OperationRecord ended, UpdateWatch? watch)
    {
        var hasPassed = ended.Status is OperationStatus.Succeeded && ended.Evidence?.StillFailing?.Count is 0;
        var bootedAt = hasPassed && IsBoot(ended) ? ended.StartedAt : known?.UnconfirmedAt;
        if (bootedAt is null)
        {
            return known;
        }

        if (watch is null && hasPassed)
        {
            return new(bootedAt, UnconfirmedAt: null);
        }

        return new(known?.HealthyAt, watch?.IsUnhealthy is false ? bootedAt : null);
    }

    /// <summary>True for a reboot, and for the checks after a node's reboot unless the guest was migrated live.</summary>
    public static bool IsBoot(OperationRecord ended) => ended.Work is WorkKind.Reboot || ended.Evidence?.HasBooted is true;
}
