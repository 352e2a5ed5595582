using NannyOrleans.Domain.Guests;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Settings;

/// <summary>Reduces a guest's settings to those that can't harm a different guest, for when we can't tell which one it is.</summary>
public static class CautiousSettings
{
    /// <summary>Removes what gives up a restore point or a health check, or discards data; null if nothing is left.</summary>
    public static Protection? Reduce(Protection protection)
    {
        var reduced = protection with
        {
            Method = protection.Method is ProtectionMethod.None ? null : protection.Method,
            Need = protection.Need is ProtectionNeed.IfPossible ? null : protection.Need,
            Rollback = protection.Rollback is RollbackRule.WithData ? null : protection.Rollback,
            HoldBlacklisted = protection.HoldBlacklisted is false ? null : protection.HoldBlacklisted,
            Ignore = null,
        };
        return reduced == new Protection() ? null : reduced;
    }

    /// <summary>Withdraws the permissions. The commands stay, so that allowing them again is enough.</summary>
    public static GuestSettings Reduce(GuestSettings settings)
    {
        var hasCommands = settings.Before is not null || settings.After is not null || settings.Applications is [_, ..];
        return settings with
        {
            GuestAgent = settings.GuestAgent is GuestAgentUse.Updates ? null : settings.GuestAgent,
            AllowCommands = hasCommands || settings.AllowCommands is false ? false : null,
            AskForges = settings.AskForges is true ? null : settings.AskForges,
            AskRegistries = settings.AskRegistries is true ? null : settings.AskRegistries,
        };
    }
}
