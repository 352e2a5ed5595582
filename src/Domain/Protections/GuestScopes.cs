using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Inventories;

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

        var ofGroups = groups.Order(StringComparer.Ordinal)
            .Select(name => scopes.GetValueOrDefault(ProtectionScopes.Group + name)).OfType<GuestSettings>().ToArray();

        // Where its groups differ, the more cautious one counts.
        var cautious = new GuestSettings
        {
            GuestAgent = ofGroups.Min(settings => settings.GuestAgent),
            AllowCommands = ofGroups.Min(settings => settings.AllowCommands),
            AskForges = ofGroups.Min(settings => settings.AskForges),
            AskRegistries = ofGroups.Min(settings => settings.AskRegistries),
            MinimumAgeDays = ofGroups.Max(settings => settings.MinimumAgeDays),
        };
        var ofAll = (scopes.GetValueOrDefault(ProtectionScopes.Default) ?? new()) with { AllowCommands = null };
        GuestSettings?[] layers = [.. Own(target).Select(scopes.GetValueOrDefault), cautious, .. ofGroups, ofAll];
        return layers.OfType<GuestSettings>().Aggregate((narrower, wider) => narrower.Over(wider));
    }

    /// <summary>
    /// Names the scopes of a target itself. A machine inside a VM has the VM's, and then the one that it had before its VM was known.
    /// </summary>
    public static string[] Own(Target target) => target.Machine?.Vm is { } vm ? [vm.Guest, target.Id] : [target.Id];

    /// <summary>Lists the scopes of a target that have settings, the narrowest first.</summary>
    public static IEnumerable<(string Scope, GuestSettings Settings)> Layers(
        IReadOnlyDictionary<string, GuestSettings>? scopes, Target target, IEnumerable<string> groups)
    {
        var ofGroups = groups.Order(StringComparer.Ordinal).Select(name => ProtectionScopes.Group + name);
        foreach (var scope in Own(target).Concat(ofGroups).Append(ProtectionScopes.Default))
        {
            if (scopes?.GetValueOrDefault(scope) is { } settings)
            {
                yield return (scope, settings);
            }
        }
    }

    /// <summary>What the view of a target says; null where nothing is set.</summary>
    /// <param name="scopes">The settings by scope.</param>
    /// <param name="target">A target whose <see cref="GuestView.AgentlessVm"/> is still the VM's own flag.</param>
    /// <param name="groups">Its groups.</param>
    public static GuestAccess? AccessOf(IReadOnlyDictionary<string, GuestSettings> scopes, Target target, IEnumerable<string> groups)
    {
        var settings = Of(scopes, target, groups);
        if (target.Guest is { AgentlessVm: true } && scopes.GetValueOrDefault(target.Id)?.GuestAgent is null)
        {
            return settings.Access() with { GuestAgent = GuestAgentUse.Updates, GuestAgentByFlag = true };
        }

        // Work goes to the agent inside a VM where there is one, and that machine is judged in the VM's place.
        if (target.Guest is not { Type: GuestType.Qemu, Agent: null })
        {
            settings = settings with { GuestAgent = target.Guest is { AgentlessVm: true } ? GuestAgentUse.Off : null };
        }

        return settings.IsEmpty ? null : settings.Access();
    }

    /// <summary>
    /// Lowers the permission in a VM's view to what the settings say now. A cluster that can't read them shows the VM's flag alone, and
    /// one that was not told of a change shows the old ones.
    /// </summary>
    /// <param name="vm">The VM as its cluster shows it.</param>
    /// <param name="scopes">The settings by scope.</param>
    /// <param name="merged">Those of all its scopes: see <see cref="Of"/>.</param>
    public static GuestView Lowered(GuestView vm, IReadOnlyDictionary<string, GuestSettings>? scopes, GuestSettings merged)
    {
        if (vm.Access is not { } shown)
        {
            return vm;
        }

        var allowed = merged.GuestAgent ?? GuestAgentUse.Off;
        if (shown.GuestAgentByFlag)
        {
            allowed = scopes?.GetValueOrDefault(vm.Id)?.GuestAgent ?? GuestAgentUse.Updates;
        }

        return allowed < shown.GuestAgent ? vm with { Access = shown with { GuestAgent = allowed } } : vm;
    }
}
