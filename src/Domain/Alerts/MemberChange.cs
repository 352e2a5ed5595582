using System.Globalization;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Protections;

namespace NannyOrleans.Domain.Alerts;

/// <summary>
/// A guest or machine that has joined or left a group with guest settings. A tag in Proxmox VE can do that, and so allow commands as root.
/// </summary>
/// <param name="Machine">The machine, as it is now.</param>
/// <param name="Group">The group.</param>
/// <param name="HasJoined">False when it has left.</param>
/// <param name="Settings">The group's settings.</param>
public sealed record MemberChange(RosterMachine Machine, string Group, bool HasJoined, GuestSettings Settings)
{
    /// <summary>The kind of its alert.</summary>
    public const string Kind = "group-membership";

    private const string Joined = "joined";
    private const string Left = "left";

    /// <summary>The change for a person. It has no command: viewers read alerts.</summary>
    public string Text => $"{Machine.Name} has {Verb} group {Group}, " + Settings.AllowCommands switch
    {
        true => "which allows commands as root",
        false => "which denies commands",
        null => "which has guest settings",
    };

    private string Verb => HasJoined ? Joined : Left;

    /// <summary>Compares two rosters of a cluster. A new machine joins its groups; one that is gone has no settings to lose.</summary>
    /// <param name="before">The last stored roster; null for none.</param>
    /// <param name="now">The roster of now.</param>
    /// <param name="scopes">The guest settings by scope; null for none.</param>
    public static IEnumerable<MemberChange> Between(Roster? before, Roster now, IReadOnlyDictionary<string, GuestSettings>? scopes)
    {
        if (scopes is null)
        {
            yield break;
        }

        var earlier = (before?.Machines ?? []).DistinctBy(machine => machine.Id).ToDictionary(machine => machine.Id);

        // Guest settings never apply to a Proxmox VE host.
        foreach (var machine in now.Machines.Where(machine => machine.Host is not null || now.Cluster.IsMachine))
        {
            var had = earlier.GetValueOrDefault(machine.Id)?.Groups ?? [];
            foreach (var group in machine.Groups.Except(had).Concat(had.Except(machine.Groups)))
            {
                if (scopes.GetValueOrDefault(ProtectionScopes.Group + group) is { } settings)
                {
                    yield return new(machine, group, HasJoined: !had.Contains(group), settings);
                }
            }
        }
    }

    /// <summary>
    /// Makes its alert. Each change of a day has a key of its own. One that is found a second time, because its roster was not stored,
    /// gets the key that it had.
    /// </summary>
    /// <param name="roster">The roster of now.</param>
    /// <param name="openKeys">The keys of the cluster's open alerts.</param>
    public Alert ToAlert(Roster roster, IEnumerable<string> openKeys)
    {
        var prefix = $"{Kind}/{roster.Cluster}/{Machine.Id}/{Group}/";
        var last = openKeys.Where(known => known.StartsWith(prefix, StringComparison.Ordinal)).MaxBy(NumberOf);
        var key = last;
        if (key is null || !key.EndsWith(Verb, StringComparison.Ordinal))
        {
            key = string.Create(CultureInfo.InvariantCulture, $"{prefix}{NumberOf(last) + 1}/{Verb}");
        }

        return new(Kind, AlertLevel.Warning, key, roster.Name is null ? Text : $"{roster.Name}: {Text}", $"/agents/{Machine.Id}")
        {
            Cluster = roster.Cluster,
            Machine = Machine.Id,
            Groups = [.. Machine.Groups.Union([Group])],
        };
    }

    private static int NumberOf(string? key) => key is null ? 0 : int.Parse(key.Split('/')[^2], CultureInfo.InvariantCulture);
}
