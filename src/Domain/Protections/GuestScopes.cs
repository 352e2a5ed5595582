using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Targets;

namespace NannyOrleans.Domain.Protections;

/// <summary>Which <see cref="GuestSettings"/> hold for a machine. The scopes are those of <see cref="ProtectionScopes"/>.</summary>
public static class GuestScopes
{
    /// <summary>Merges the scopes of a target. A Proxmox VE host has no such settings, whatever its groups say.</summary>
    public static GuestSettings Of(IReadOnlyDictionary<string, GuestSettings>? scopes, Target target, IEnumerable<string> groups)
    {
        if (scopes is null || target.IsHost)
        {
            return new();
        }

        var own = target.Guest?.Id ?? target.Machine?.Vm?.Guest ?? target.Id;
        var ofGroups = groups.Order(StringComparer.Ordinal)
            .Select(name => scopes.GetValueOrDefault(ProtectionScopes.Group + name)).OfType<GuestSettings>().ToArray();

        // Where its groups differ, the more cautious one counts.
        var cautious = new GuestSettings
        {
            GuestAgent = ofGroups.Min(settings => settings.GuestAgent),
            AllowCommands = ofGroups.Min(settings => settings.AllowCommands),
            AskForges = ofGroups.Min(settings => settings.AskForges),
        };
        var ofAll = (scopes.GetValueOrDefault(ProtectionScopes.Default) ?? new()) with { AllowCommands = null };
        GuestSettings?[] layers = [scopes.GetValueOrDefault(own), cautious, .. ofGroups, ofAll];
        return layers.OfType<GuestSettings>().Aggregate((narrower, wider) => narrower.Over(wider));
    }
}
