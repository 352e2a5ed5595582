using System.Text.Json;
using System.Text.RegularExpressions;
using NannyOrleans.Protocol.Applications;

namespace NannyOrleans.Domain.Guests;

/// <summary>
/// Says what has changed in the settings of a scope, for the audit log. Of a command it names only the servers in its addresses: any
/// other part may be a password, also the path of an address.
/// </summary>
public static partial class GuestSettingsChanges
{
    private const string NotSet = "not set";

    /// <summary>Lists the changes, the permissions first; empty when there are none.</summary>
    public static IReadOnlyList<string> Of(GuestSettings before, GuestSettings after)
    {
        var changes = new List<string>();
        Value("allow_commands", before.AllowCommands, after.AllowCommands);
        Value("guest_agent", before.GuestAgent, after.GuestAgent);
        Value("ask_forges", before.AskForges, after.AskForges);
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
            if (old != now)
            {
                changes.Add(now is null ? $"{field} removed" : $"{field} {(old is null ? "set" : "changed")}{ServersIn(now)}");
            }
        }
    }

    private static string Spell(object? value) => value switch
    {
        null => NotSet,
        string text => text,
        _ => JsonNamingPolicy.SnakeCaseLower.ConvertName(FormattableString.Invariant($"{value}")),
    };

    private static string ServersIn(string command)
    {
        string[] servers = [.. Address().Matches(command).Select(found => ServerOf(found.Value)).OfType<string>().Distinct()];
        return servers is [] ? string.Empty : $" (names {string.Join(", ", servers)})";
    }

    // What stands before the last @ may be a password with any character in it.
    private static string? ServerOf(string address)
    {
        var scheme = address.IndexOf("://", StringComparison.Ordinal) + "://".Length;
        var rest = address[Math.Max(scheme, address.LastIndexOf('@') + 1)..];
        return Server().Match(rest) is { Success: true } server ? address[..scheme] + server.Value : null;
    }

    [GeneratedRegex(@"\bhttps?://\S+", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Address();

    [GeneratedRegex(@"^[A-Za-z0-9][A-Za-z0-9.-]*")]
    private static partial Regex Server();
}
