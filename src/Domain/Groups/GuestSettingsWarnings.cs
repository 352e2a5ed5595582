using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Groups;

/// <summary>What an administrator should know of the machines of a scope, before and after allowing something.</summary>
public static class GuestSettingsWarnings
{
    private const int MostNames = 5;
    private const string Privileged = "Root in a privileged container can take over its host, and so can a command that runs there.";

    /// <summary>For one machine.</summary>
    public static IReadOnlyList<string> Of(Target target, GuestSettingsEffect effect)
    {
        var name = FleetMember.NameOf(target);
        var warnings = new List<string>();
        if (effect.Kind is "container" && target.Guest?.Seen.Unprivileged is false)
        {
            warnings.Add($"{name} is a privileged container. {Privileged}");
        }

        var hasCommands = effect.Settings is not { Applications: null or [], Before: null, After: null };
        if (hasCommands && effect.Settings.AllowCommands is not true)
        {
            warnings.Add($"Commands are set for {name}, but they are not allowed. Allow commands for it, or remove them.");
        }

        if (effect.Settings.GuestAgent > GuestAgentUse.Off && target.Guest?.Seen.QemuAgent is false)
        {
            warnings.Add($"The QEMU guest agent is switched off for {name}. Switch it on in the VM's options, then stop and start the VM.");
        }

        return warnings;
    }

    /// <summary>For the members of a group.</summary>
    public static IReadOnlyList<string> Of(IEnumerable<AgentRow> members)
    {
        var privileged = members.OfType<GuestRow>().Where(guest => guest is { ProxmoxType: "lxc", Unprivileged: false, Template: false });
        string[] names = [.. privileged.Select(guest => guest.Name)];
        if (names is [])
        {
            return [];
        }

        return [$"This group has privileged containers: {Wording.FirstOf(names, MostNames)}. {Privileged}"];
    }
}
