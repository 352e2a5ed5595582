using System.Globalization;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Readers;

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

    private const int MostNames = 5;

    /// <summary>The change for a person. It has no command: viewers read alerts.</summary>
    public string Text => $"{Machine.Name} has {Deed}";

    private string Deed => $"{Verb} group {Group}, " + Settings.AllowCommands switch
    {
        true => "which allows commands as root",
        false => "which denies commands",
        null => "which has guest settings",
    };

    private string Verb => HasJoined ? "joined" : "left";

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
    /// Makes one alert for each group and direction. Each search with changes has keys of its own. Changes that are found a second time,
    /// because their roster was not stored, get the keys that they had.
    /// </summary>
    /// <param name="changes">The changes of one search.</param>
    /// <param name="roster">The roster of now.</param>
    /// <param name="openKeys">The keys of the cluster's open alerts.</param>
    public static IEnumerable<Alert> ToAlerts(IEnumerable<MemberChange> changes, Roster roster, IEnumerable<string> openKeys)
    {
        foreach (var ofGroup in changes.GroupBy(change => change.Group))
        {
            var prefix = $"{Kind}/{roster.Cluster}/{ofGroup.Key}/";
            var all = ofGroup.Select(change => $"{change.Machine.Id} {change.Verb}").Order(StringComparer.Ordinal);
            var mark = AuditTexts.DigestOf(string.Join(',', all));
            var last = openKeys.Where(known => known.StartsWith(prefix, StringComparison.Ordinal)).MaxBy(NumberOf);
            var isRepeated = last?.Contains(mark, StringComparison.Ordinal) is true;
            var number = isRepeated ? NumberOf(last) : NumberOf(last) + 1;
            foreach (var alike in ofGroup.GroupBy(change => change.Verb))
            {
                var key = string.Create(CultureInfo.InvariantCulture, $"{prefix}{mark}/{number}/{alike.Key}");
                yield return AlertOf([.. alike], roster, key);
            }
        }
    }

    private static Alert AlertOf(MemberChange[] alike, Roster roster, string key)
    {
        var first = alike[0];
        var names = Wording.FirstOf([.. alike.Select(change => change.Machine.Name)], MostNames);
        var isOne = alike.Length is 1;
        var text = isOne ? first.Text : $"{names} have {first.Deed}";
        var page = isOne ? $"/agents/{first.Machine.Id}" : $"/clusters/{roster.Cluster}";
        return new Alert(Kind, AlertLevel.Warning, key, text, page)
        {
            Cluster = roster.Cluster,
            Machine = isOne ? first.Machine.Id : null,
            Groups = [.. alike.SelectMany(change => change.Machine.Groups).Union([first.Group])],
        }.AddClusterName(roster.Name);
    }

    private static int NumberOf(string? key) => key is null ? 0 : int.Parse(key.Split('/')[^2], CultureInfo.InvariantCulture);
}
