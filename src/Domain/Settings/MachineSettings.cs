using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Settings;

/// <summary>
/// Moves and drops all that people can set for a machine, store by store. A move gives the successor a copy and takes nothing away that
/// protects the predecessor: that goes when the predecessor is forgotten. Repeating either changes nothing.
/// </summary>
/// <remarks>
/// Tags and notes are <see cref="Annotation.Join"/>'s. Roles do not move: only an administrator gives a person another cluster.
/// </remarks>
public static class MachineSettings
{
    /// <summary>Lists the holds that successors do not have yet.</summary>
    public static IEnumerable<ExceptionRecord> HoldsToAdd(IReadOnlyList<ExceptionRecord> holds, SettingsMove move)
    {
        var byPlace = holds.ToLookup(hold => hold.Target);
        foreach (var (from, to) in move.Heirs)
        {
            foreach (var hold in byPlace[from.Place].Where(hold => byPlace[to.Place].All(own => !IsCopy(own, hold))))
            {
                var id = ExceptionId.Parse(JobId.Parse(hold.Id.Value).Derive(to.Id).Value);
                yield return hold with { Id = id, Target = to.Place, AgentId = to.Id };
            }
        }
    }

    /// <summary>Drops holds.</summary>
    public static IReadOnlyList<ExceptionRecord> Drop(IReadOnlyList<ExceptionRecord> holds, SettingsDrop drop)
    {
        var places = drop.Machines.Select(machine => machine.Place).ToHashSet();
        ExceptionRecord[] staying = [.. holds.Where(hold => hold.Target.Cluster != drop.Cluster && !places.Contains(hold.Target))];
        return staying.Length == holds.Count ? holds : staying;
    }

    /// <summary>Copies accepted risks. What a successor has of its own goes first. Beyond the limit a risk counts again.</summary>
    public static IReadOnlyList<AcceptedRisk> Move(IReadOnlyList<AcceptedRisk> risks, SettingsMove move, DateTimeOffset now)
    {
        var byMachine = risks.Where(risk => risk.Until > now).ToLookup(risk => risk.AgentId);
        var moved = risks;
        foreach (var (from, to) in move.Heirs)
        {
            foreach (var risk in byMachine[from.Id].ExceptBy(byMachine[to.Id].Select(own => own.Cve), inherited => inherited.Cve))
            {
                var copy = risk with { Id = JobId.Parse(risk.Id).Derive(to.Id).Value, AgentId = to.Id, Cluster = to.Place.Cluster };
                moved = AcceptedRisks.Put(moved, copy, now).Value ?? moved;
            }
        }

        return moved;
    }

    /// <summary>Drops accepted risks.</summary>
    public static IReadOnlyList<AcceptedRisk> Drop(IReadOnlyList<AcceptedRisk> risks, SettingsDrop drop)
    {
        var ids = drop.Machines.Select(machine => machine.Id).ToHashSet();
        AcceptedRisk[] staying = [.. risks.Where(risk => risk.AgentId is null || !IsDropped(risk))];
        return staying.Length == risks.Count ? risks : staying;

        bool IsDropped(AcceptedRisk risk) => ids.Contains(risk.AgentId!) || (drop.Cluster is not null && risk.Cluster == drop.Cluster);
    }

    /// <summary>
    /// Copies protections. What a successor has of its own goes first. A restored guest has none: an entry of its number is a
    /// deleted guest's.
    /// </summary>
    public static Dictionary<string, Protection> Move(IReadOnlyDictionary<string, Protection> protections, SettingsMove move) =>
        MoveScopes(protections, move, (own, inherited) => own.Over(inherited));

    /// <summary>Copies guest settings in the same way.</summary>
    public static Dictionary<string, GuestSettings> Move(IReadOnlyDictionary<string, GuestSettings> settings, SettingsMove move) =>
        MoveScopes(settings, move, (own, inherited) => own.Over(inherited));

    /// <summary>Drops protections.</summary>
    public static Dictionary<string, Protection> Drop(IReadOnlyDictionary<string, Protection> protections, SettingsDrop drop) =>
        DropScopes(protections, drop);

    /// <summary>Drops guest settings.</summary>
    public static Dictionary<string, GuestSettings> Drop(IReadOnlyDictionary<string, GuestSettings> settings, SettingsDrop drop) =>
        DropScopes(settings, drop);

    /// <summary>Has the filters of groups name the successors.</summary>
    public static Group[] Move(IReadOnlyList<Group> groups, SettingsMove move) =>
        [.. groups.Select(group => group with { Filter = MoveFilter(group.Filter, move) })];

    /// <summary>Keeps the next guest of the same number out of the groups whose filters name a forgotten one.</summary>
    public static Group[] Drop(IReadOnlyList<Group> groups, SettingsDrop drop) =>
        [.. groups.Select(group => group with { Filter = DropFromFilter(group.Filter, drop) })];

    /// <summary>Has schedules and freezes cover the successors too.</summary>
    public static ScheduleBook Move(ScheduleBook book, SettingsMove move)
    {
        var extended = book.Inherit(move.From, move.To);
        return extended with
        {
            Schedules = [.. extended.Schedules.Select(schedule => schedule with { Filter = MoveFilter(schedule.Filter, move) })],
        };
    }

    /// <summary>The same for the filters of schedules. Their clusters stay: a schedule without any would be for all.</summary>
    public static ScheduleBook Drop(ScheduleBook book, SettingsDrop drop) =>
        book with { Schedules = [.. book.Schedules.Select(schedule => schedule with { Filter = DropFromFilter(schedule.Filter, drop) })] };

    /// <summary>Has rules, mutes and targets name the successors.</summary>
    public static AlertSettings Move(AlertSettings settings, SettingsMove move) => settings with
    {
        Rules = settings.Rules.ToDictionary(rule => rule.Key, rule => MoveSelector(rule.Value, move)),
        Mutes = settings.Mutes.ToDictionary(
            mute => mute.Key, mute => MoveSelector(mute.Value, move) with { Key = MoveKey(mute.Value.Key, move) }),
        Targets = settings.Targets.ToDictionary(target => target.Key, target => MoveTarget(target.Value, move)),
    };

    /// <summary>Drops the rules and mutes that were for nothing else. A target stays, and says that it fails.</summary>
    public static AlertSettings Drop(AlertSettings settings, SettingsDrop drop)
    {
        var keyParts = drop.Machines.SelectMany(KeyPartsOf).ToList();
        if (drop.Cluster is { } cluster)
        {
            keyParts.Add($"/{cluster}/");
        }

        var mutes =
            settings.Mutes.Where(mute => !keyParts.Exists(part => mute.Value.Key?.Contains(part, StringComparison.Ordinal) is true));
        return settings with { Rules = DropSelectors(settings.Rules, drop), Mutes = DropSelectors(mutes, drop) };
    }

    private static Dictionary<string, T> MoveScopes<T>(IReadOnlyDictionary<string, T> scopes, SettingsMove move, Func<T, T, T> join)
    {
        var moved = scopes.ToDictionary();
        foreach (var heir in move.Heirs)
        {
            if (heir.IsRestore)
            {
                moved.Remove(heir.To.Id);
            }

            if (scopes.TryGetValue(heir.From.Id, out var inherited))
            {
                moved[heir.To.Id] = moved.TryGetValue(heir.To.Id, out var own) ? join(own, inherited) : inherited;
            }
        }

        return moved;
    }

    private static Dictionary<string, T> DropScopes<T>(IReadOnlyDictionary<string, T> scopes, SettingsDrop drop)
    {
        var ids = drop.Machines.Select(machine => machine.Id).ToHashSet();
        return scopes.Where(scope => !ids.Contains(scope.Key) && !IsInCluster(scope.Key)).ToDictionary();

        bool IsInCluster(string scope) => drop.Cluster is not null && Targets.Targets.ClusterOf(scope) == drop.Cluster;
    }

    private static bool IsCopy(ExceptionRecord own, ExceptionRecord hold) =>
        own.CreatedAt == hold.CreatedAt && own.PackageNames.SequenceEqual(hold.PackageNames);

    private static string? MoveFilter(string? filter, SettingsMove move)
    {
        if (filter is null)
        {
            return null;
        }

        foreach (var heir in move.Heirs)
        {
            var (from, to) = (heir.From.Id, heir.To.Id);
            filter = heir.IsRestore ? FilterWidening.Widen(filter!, from, to) : ReplaceLiteral(filter, from, to);
        }

        return filter;
    }

    // The comparison stays, so that the filter means the same for all other machines.
    private static string? DropFromFilter(string? filter, SettingsDrop drop)
    {
        foreach (var machine in drop.Machines)
        {
            filter = ReplaceLiteral(filter, machine.Id, $"forgotten {machine.Id}");
        }

        return filter;
    }

    private static string? ReplaceLiteral(string? filter, string old, string next) =>
        filter?.Replace($"'{old}'", $"'{next}'", StringComparison.Ordinal).Replace($"\"{old}\"", $"\"{next}\"", StringComparison.Ordinal);

    private static T MoveSelector<T>(T selector, SettingsMove move)
        where T : AlertSelector
    {
        if (selector.Clusters?.Contains(move.From.Value) is not true)
        {
            return selector;
        }

        return (T)((AlertSelector)selector with { Clusters = [.. selector.Clusters.Union([move.To.Value])] });
    }

    private static Dictionary<string, T> DropSelectors<T>(IEnumerable<KeyValuePair<string, T>> selectors, SettingsDrop drop)
        where T : AlertSelector
    {
        var staying = new Dictionary<string, T>();
        foreach (var (name, selector) in selectors)
        {
            if (drop.Cluster is not { } cluster || selector.Clusters?.Contains(cluster.Value) is not true)
            {
                staying[name] = selector;
            }
            else if (selector.Clusters.Except([cluster.Value]).ToArray() is { Length: > 0 } others)
            {
                staying[name] = (T)((AlertSelector)selector with { Clusters = others });
            }
        }

        return staying;
    }

    // An alert's key has its cluster, and then its machine's id or its node's name.
    private static string[] KeyPartsOf(MachineRef machine) =>
        [$"/{machine.Place.Cluster}/{machine.Id}/", $"/{machine.Place.Cluster}/{machine.Place.Node?.Value ?? machine.Id}/"];

    private static string? MoveKey(string? key, SettingsMove move)
    {
        foreach (var (old, next) in move.Heirs.SelectMany(heir => KeyPartsOf(heir.From).Zip(KeyPartsOf(heir.To))))
        {
            key = key?.Replace(old, next, StringComparison.Ordinal);
        }

        return move.ClusterEnds ? key?.Replace($"/{move.From}/", $"/{move.To}/", StringComparison.Ordinal) : key;
    }

    private static StoredTarget MoveTarget(StoredTarget target, SettingsMove move)
    {
        if (move.ClusterEnds && target.Shown.Kind is "proxmox" && target.Shown.To == move.From.Value)
        {
            return target with { Shown = target.Shown with { To = move.To.Value } };
        }

        return target;
    }
}
