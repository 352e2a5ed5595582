using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;

namespace NannyOrleans.Api.Dashboard.Pages.Settings;

/// <summary>Guest settings in sentences.</summary>
internal static class GuestSettingsWords
{
    public static string Title(string scope, string name) => ProtectionScopes.IsWide(scope) ? Title(scope) : name;

    /// <summary>True when a person may change a scope's protection.</summary>
    public static bool MayOperate(string scope, Rights rights)
    {
        var powers = Targets.ClusterOf(scope) is { } cluster ? rights.On(cluster) : rights.Everywhere;
        return powers.HasFlag(Permissions.Operate);
    }

    /// <summary>What a scope sets, without its commands.</summary>
    public static string Of(GuestSettings settings) => string.Join(' ', Sentences(settings).Select(sentence => sentence.Text));

    /// <summary>What holds for a machine, each with where it comes from.</summary>
    public static IEnumerable<(string Text, string From)> Of(GuestSettingsEffect effect)
    {
        var settings = effect.Settings with
        {
            GuestAgent = effect.Kind is "vm" ? effect.Settings.GuestAgent ?? GuestAgentUse.Off : null,
            AllowCommands = effect.Settings.AllowCommands ?? false,
            AskForges = effect.Settings.AskForges ?? false,
            AskRegistries = effect.Settings.AskRegistries ?? true,
        };
        return Sentences(settings).Select(sentence => (sentence.Text, From(effect.From.GetValueOrDefault(sentence.Field))));
    }

    /// <summary>What a change allows that its scope has not allowed before, a paragraph for each.</summary>
    public static IEnumerable<string> NewlyAllowed(GuestSettings before, GuestSettings after)
    {
        if (after.AllowCommands is true && before.AllowCommands is not true)
        {
            yield return "An update then runs a helper script from the internet, or your own commands, as root. "
                + "Nobody has signed or checked them.";
        }

        if (after.GuestAgent > (before.GuestAgent ?? GuestAgentUse.Off))
        {
            yield return "Scripts then run as root in a VM, through its QEMU guest agent. An agent inside the VM is the safer way.";
        }

        if (after.AskForges is true && before.AskForges is not true)
        {
            yield return "The server then asks each repository once a day. A forge sees the server's address, and what you run.";
        }
    }

    private static string Title(string scope) => ProtectionScopes.GroupOf(scope) is { } group ? $"Group {group}" : "All guests";

    private static string From(string? scope) => scope switch
    {
        null => "Not set anywhere",
        GuestSettingsEffect.Flag => "Set in the VM's details",
        _ when ProtectionScopes.IsWide(scope) => $"Set for: {Title(scope)}",
        _ => "Set for this machine",
    };

    private static IEnumerable<(string Field, string Text)> Sentences(GuestSettings settings)
    {
        if (settings.GuestAgent is { } use)
        {
            yield return ("guest_agent", use switch
            {
                GuestAgentUse.Updates => "Checks and updates go through the guest agent.",
                GuestAgentUse.Checks => "Only checks go through the guest agent.",
                _ => "The guest agent is not used.",
            });
        }

        if (settings.AllowCommands is { } allows)
        {
            yield return ("allow_commands", allows ? "Commands are allowed." : "Commands are not allowed.");
        }

        if (settings.AskForges is { } asks)
        {
            yield return ("ask_forges", asks ? "Forges are asked for versions." : "Forges are not asked for versions.");
        }

        if (settings.AskRegistries is { } compares)
        {
            yield return ("ask_registries", compares ? "Registries are asked for newer images." : "Registries are not asked.");
        }

        if (settings.MinimumAgeDays is > 0 and var days)
        {
            yield return ("minimum_age_days", $"New images and applications wait {Show.Count(days, "day")}.");
        }

        foreach (var application in settings.Applications ?? [])
        {
            yield return ($"applications.{application.Name}", $"A command updates {application.Name}.");
        }

        if (settings.Before is not null)
        {
            yield return ("before", "A command is set before each update.");
        }

        if (settings.After is not null)
        {
            yield return ("after", "A command is set after each update.");
        }
    }
}
