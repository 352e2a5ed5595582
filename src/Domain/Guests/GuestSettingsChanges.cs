using System.Text.Json;
using NannyOrleans.Protocol.Applications;

namespace NannyOrleans.Domain.Guests;

/// <summary>Says what has changed in the settings of a scope, for the audit log. Of a command it has only the digest.</summary>
public static class GuestSettingsChanges
{
    private const string NotSet = "not set";

    /// <summary>Lists the changes, the permissions first; empty when there are none.</summary>
    public static IReadOnlyList<string> Of(GuestSettings before, GuestSettings after)
    {
        var changes = new List<string>();
        Value("allow_commands", before.AllowCommands, after.AllowCommands);
        Value("guest_agent", before.GuestAgent, after.GuestAgent);
        Value("ask_forges", before.AskForges, after.AskForges);
        Value("ask_registries", before.AskRegistries, after.AskRegistries);
        Value("minimum_age_days", before.MinimumAgeDays, after.MinimumAgeDays);
        Around("before", before.Before, after.Before);
        Around("after", before.After, after.After);
        var earlier = (before.Applications ?? []).ToDictionary(application => application.Name);
        foreach (var application in after.Applications ?? [])
        {
            earlier.Remove(application.Name, out var old);
            var field = $"application {application.Name}";
            Command($"{field} update_command", old?.UpdateCommand, application.UpdateCommand);
            Command($"{field} version_command", old?.VersionCommand, application.VersionCommand);
            Value($"{field} repository", old?.Repository, application.Repository);
        }

        changes.AddRange(earlier.Keys.Select(name => $"application {name} removed"));
        return changes;

        void Value(string field, object? old, object? now)
        {
            if (!Equals(old, now))
            {
                changes.Add($"{field}: {Spell(old)} -> {Spell(now)}");
            }
        }

        void Around(string field, UpdateCommand? old, UpdateCommand? now)
        {
            Command($"{field} command", old?.Command, now?.Command);
            if (now is not null)
            {
                Value($"{field} timeout_seconds", old?.TimeoutSeconds, now.TimeoutSeconds);
                Value($"{field} on_failure", old?.OnFailure, now.OnFailure);
            }
        }

        void Command(string field, string? old, string? now)
        {
            if (old == now)
            {
                return;
            }

            var verb = old is null ? "set" : "changed";
            changes.Add(now is null ? $"{field} removed" : $"{field} {verb} to {AuditTexts.DigestOf(now)}");
        }
    }

    private static string Spell(object? value) => value switch
    {
        null => NotSet,
        string text => text,
        _ => JsonNamingPolicy.SnakeCaseLower.ConvertName(FormattableString.Invariant($"{value}")),
    };
}
