using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Groups;

/// <summary>Decides which <see cref="GuestSettings"/> may be stored. No cure repeats a command: it may have a password in it.</summary>
public static class GuestSettingsChecks
{
    private static readonly string ItemPrefix = $"{UpdateSourceList.OfGuestSettings.Name}:";

    // What says which machine it is. Any other field changes with checks, updates and restarts, which an operator can start; and a
    // verdict depends on the settings in its turn.
    private static readonly string[] SteadyFields =
    [
        "id", "name", "hostname", "tags", "pool", "notes", "os_type", "os", "os_version", "platform_family", "proxmox_role",
        "proxmox_cluster", "proxmox_node_name", "proxmox_parent_host", "proxmox_type", "proxmox_vmid", "vm_agent", "ip_address",
        "ip_addresses", "mac_addresses", "smbios_uuid", "entrypoint", "template", "unprivileged", "onboot", "ha_managed",
    ];

    /// <summary>Reads settings as a person has written them, and gives them in the form that is stored.</summary>
    /// <param name="typed">What was written. Any of its parts may be missing.</param>
    /// <param name="scope">Their scope.</param>
    /// <param name="errors">Gets each wrong field with its cure.</param>
    public static GuestSettings Read(GuestSettings typed, string scope, Dictionary<string, string[]> errors)
    {
        if (scope is ProtectionScopes.Default && typed.AllowCommands is true)
        {
            errors["allow_commands"] = ["Commands can't be allowed for all guests at once. Allow them for a group or for one guest."];
        }

        if (typed.MinimumAgeDays is < 0 or > MinimumAge.MaxDays)
        {
            errors["minimum_age_days"] = [$"It must be from 0 to {MinimumAge.MaxDays}."];
        }

        var applications = new List<Application>();
        if (typed.Applications is { Count: > ApplicationOrder.MaxCount })
        {
            errors["applications"] = [$"A guest may have {ApplicationOrder.MaxCount} applications at most. Remove some."];
        }
        else
        {
            foreach (var application in typed.Applications ?? [])
            {
                applications.Add(Read(application, applications, errors));
            }
        }

        return typed with
        {
            AllowCommands = scope is ProtectionScopes.Default ? null : typed.AllowCommands,
            Applications = applications is [] ? null : applications.ToArray(),
            Before = Read(typed.Before, "before", errors),
            After = Read(typed.After, "after", errors),
        };
    }

    /// <summary>Says why a scope can't have settings; null when it can.</summary>
    /// <param name="next">All scopes, with that one.</param>
    /// <param name="scope">The scope that is saved.</param>
    /// <param name="groups">All groups.</param>
    public static Refusal? Refused(IReadOnlyDictionary<string, GuestSettings> next, string scope, GroupRules groups)
    {
        if (ProtectionScopes.TooMany(next.Count) is { } tooMany)
        {
            return tooMany with { Code = "too-many-guest-settings" };
        }

        if (ProtectionScopes.GroupOf(scope) is not { } name)
        {
            return null;
        }

        return groups.Find(name) is { } group ? Refused(group) : new("unknown-group", $"There is no group '{name}'. Create it first.");
    }

    /// <summary>Says why a group that selects its members in this way can't have settings; null when it can.</summary>
    public static Refusal? Refused(Group group)
    {
        if (FilterParts.Fields(group.Filter ?? string.Empty).Except(SteadyFields).FirstOrDefault() is not { } field)
        {
            return null;
        }

        return new(
            "unsteady-group",
            $"filter: group {group.Name} selects its members by {field}, which can change without an administrator. Such a group can't "
            + "have guest settings. Select its members by tags, pools or names.");
    }

    /// <summary>Says why a target can't have settings: it is a host, or deleted. Null when it can.</summary>
    public static Refusal? Refused(Target target)
    {
        if (!target.IsHost)
        {
            return target.Guest is { } guest ? GuestMachine.Deleted(guest) : null;
        }

        return new(
            "not-a-guest",
            $"{FleetMember.NameOf(target)} is a Proxmox VE host, and these settings never apply to a host. Name a guest or a group.");
    }

    /// <summary>Says why the guest agent can't be allowed for a container or a machine outside Proxmox VE; else null.</summary>
    public static string? NeedsNoGuestAgent(Target target, GuestSettings settings)
    {
        var isVm = target is { Guest.Type: GuestType.Qemu } or { Machine.Vm: not null };
        if (isVm || settings.GuestAgent is null or GuestAgentUse.Off)
        {
            return null;
        }

        return $"{FleetMember.NameOf(target)} is not a VM, and is updated without a QEMU guest agent. Leave this field out.";
    }

    /// <summary>False when no machine can have too many applications, whichever groups it is in.</summary>
    public static bool MayBeTooMany(IReadOnlyDictionary<string, GuestSettings> scopes)
    {
        // A machine has two scopes of its own at most: see GuestScopes.Own.
        var byWidth = scopes.ToLookup(scope => ProtectionScopes.IsWide(scope.Key), scope => scope.Value.Applications?.Count ?? 0);
        return byWidth[true].Sum() + byWidth[false].OrderDescending().Take(2).Sum() > ApplicationOrder.MaxCount;
    }

    /// <summary>Says why the applications of a scope are too many for one of its machines; null when they are not.</summary>
    /// <param name="before">All scopes so far.</param>
    /// <param name="next">All scopes after the change.</param>
    /// <param name="members">The fleet.</param>
    public static string? TooManyApplications(
        IReadOnlyDictionary<string, GuestSettings>? before, IReadOnlyDictionary<string, GuestSettings> next,
        IEnumerable<FleetMember> members)
    {
        foreach (var member in members)
        {
            var count = Count(next, member);
            if (count > ApplicationOrder.MaxCount && count > Count(before, member))
            {
                return $"With those of its other scopes, {member.Name} would have {count} applications. "
                    + $"The limit is {ApplicationOrder.MaxCount}. Remove some.";
            }
        }

        return null;

        static int Count(IReadOnlyDictionary<string, GuestSettings>? scopes, FleetMember member) =>
            GuestScopes.Of(scopes, member.Target, member.Groups).Applications?.Count ?? 0;
    }

    private static Application Read(Application? typed, List<Application> earlier, Dictionary<string, string[]> errors)
    {
        var field = FormattableString.Invariant($"applications[{earlier.Count}]");
        var name = typed?.Name?.Trim() ?? string.Empty;
        if (name.StartsWith(ItemPrefix, StringComparison.Ordinal))
        {
            name = name[ItemPrefix.Length..];
        }

        if (!ApplicationOrder.IsName(name))
        {
            errors[$"{field}.name"] = ["A name has up to 64 letters, digits, dots, hyphens and underscores, such as pi-hole."];
        }
        else if (earlier.Exists(other => string.Equals(other.Name, name, StringComparison.OrdinalIgnoreCase)))
        {
            errors[$"{field}.name"] = [$"There is an application {name} in this list already. Choose another name."];
        }

        var version = Line(typed?.VersionCommand, $"{field}.version_command", "prints the installed version", errors);
        var update = Line(typed?.UpdateCommand, $"{field}.update_command", "updates the application", errors);
        if (string.IsNullOrWhiteSpace(typed?.Repository))
        {
            return new(name, version, update);
        }

        var (address, cure) = RepositoryAddress.Read(typed.Repository);
        if (cure is not null)
        {
            errors[$"{field}.repository"] = [cure];
        }

        return new(name, version, update) { Repository = address?.ToString() };
    }

    private static UpdateCommand? Read(UpdateCommand? typed, string field, Dictionary<string, string[]> errors)
    {
        if (typed is null)
        {
            return null;
        }

        var command = typed with { Command = Line(typed.Command, $"{field}.command", $"runs {field} each update", errors) };
        if (command.Problem() is var (part, cure))
        {
            errors.TryAdd($"{field}.{part}", [cure]);
        }

        return command;
    }

    // A pasted line, and a block of YAML, end with a line break.
    private static string Line(string? typed, string field, string purpose, Dictionary<string, string[]> errors)
    {
        var line = typed?.Trim() ?? string.Empty;
        if (line.Length is 0)
        {
            errors[field] = [$"Give the command that {purpose}."];
        }
        else if (new UpdateCommand(line).Problem() is var (_, cure))
        {
            errors[field] = [cure];
        }

        return line;
    }
}
