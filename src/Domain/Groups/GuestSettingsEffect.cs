using System.Text.Json.Serialization;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Groups;

/// <summary>The guest settings that hold for one machine, and where they come from.</summary>
/// <param name="Kind"><c>container</c>, <c>vm</c> for one without an agent inside, or <c>machine</c> for one that has an agent.</param>
/// <param name="Settings">The fields of all its scopes.</param>
/// <param name="From">
/// The scope that each value comes from, by its field; an application's by <c>applications.NAME</c>. It is <c>agentless_vm</c> for
/// that flag of a VM.
/// </param>
/// <param name="AgentAllowsCommands">Whether the agent that would run the commands allows them; null when it has not reported.</param>
public sealed record GuestSettingsEffect(
    string Kind, GuestSettings Settings, IReadOnlyDictionary<string, string> From, bool? AgentAllowsCommands)
{
    /// <summary>What <see cref="From"/> says for a VM's own flag.</summary>
    public const string Flag = "agentless_vm";

    /// <summary>Why its agent runs no commands, and what to do; null when it does.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? AgentProblem { get; init; }

    /// <summary>Explains the settings of one machine.</summary>
    /// <param name="scopes">The settings by scope; null for none.</param>
    /// <param name="target">The guest, or the machine inside it.</param>
    /// <param name="groups">Its groups.</param>
    /// <param name="report">What its agent, or that of its host, has last reported; null for nothing.</param>
    public static GuestSettingsEffect Of(
        IReadOnlyDictionary<string, GuestSettings>? scopes, Target target, IReadOnlyList<string> groups, Inventory? report)
    {
        var kind = target.Guest switch
        {
            null => "machine",
            { Type: GuestType.Lxc } => "container",
            _ => "vm",
        };
        var merged = GuestScopes.Of(scopes, target, groups);
        var settings = merged with { GuestAgent = kind is "vm" ? merged.GuestAgent : null, Applications = merged.Applications ?? [] };
        var from = Sources([.. GuestScopes.Layers(scopes, target, groups)], settings);
        if (target.Access is { GuestAgentByFlag: true })
        {
            settings = settings with { GuestAgent = GuestAgentUse.Updates };
            from["guest_agent"] = Flag;
        }

        bool? allows = report is null ? null : Capability.Has(report, Capability.UpdateCommands);
        return new(kind, settings, from, allows) { AgentProblem = ProblemOf(target.Node.Hostname ?? target.Node.Name.Value, report) };
    }

    private static Dictionary<string, string> Sources((string Scope, GuestSettings Settings)[] layers, GuestSettings settings)
    {
        var from = new Dictionary<string, string>();
        Note("guest_agent", layer => layer.GuestAgent);
        Note("allow_commands", layer => layer.AllowCommands);
        Note("ask_forges", layer => layer.AskForges);
        Note("ask_registries", layer => layer.AskRegistries);
        Note("minimum_age_days", layer => layer.MinimumAgeDays);
        Note("before", layer => layer.Before);
        Note("after", layer => layer.After);
        foreach (var name in settings.Applications!.Select(application => application.Name))
        {
            Note($"applications.{name}", layer => layer.Applications?.FirstOrDefault(application => application.Name == name));
        }

        return from;

        void Note(string field, Func<GuestSettings, object?> read)
        {
            if (read(settings) is { } value)
            {
                from[field] = layers.First(layer => value.Equals(read(layer.Settings))).Scope;
            }
        }
    }

    private static string? ProblemOf(string host, Inventory? report)
    {
        const string Cure = "Set update_commands: true in /etc/nannyagent/config.yml there, and run systemctl restart nannyagent.";
        if (report is null)
        {
            return $"The agent on {host} has not reported, so it is not known whether it allows commands.";
        }

        if (Capability.Has(report, Capability.UpdateCommands))
        {
            return null;
        }

        if (!Capability.Has(report, Capability.Applications))
        {
            return $"The agent on {host} is too old to run commands. Upgrade it first. {Cure}";
        }

        return $"The agent on {host} does not allow commands. {Cure}";
    }
}
