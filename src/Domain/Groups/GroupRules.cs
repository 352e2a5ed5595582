using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Groups;

/// <summary>All groups, prepared for questions about many machines.</summary>
/// <param name="all">The groups.</param>
public sealed class GroupRules(IReadOnlyList<Group> all)
{
    /// <summary>The most groups.</summary>
    public const int MaxCount = 200;

    private readonly Dictionary<string, Group> byName = all.ToDictionary(group => group.Name);

    /// <summary>The groups.</summary>
    public IReadOnlyList<Group> All => all;

    private Func<AgentRow, bool>[] Tests => field ??= [.. all.Select(group => AgentFilter.Parse(group.Members).Test!)];

    private Dictionary<string, HashSet<string>> Earlier =>
        field ??= all.ToDictionary(group => group.Name, group => Reach(group.After, name => Find(name)?.After ?? []));

    /// <summary>Adds or replaces a group, unless its <c>after</c> is unknown or closes a circle.</summary>
    public Outcome<IReadOnlyList<Group>> With(Group group)
    {
        Group[] next = [.. all.Where(one => one.Name != group.Name).Append(group).OrderBy(one => one.Name, StringComparer.Ordinal)];
        if (next.Length > MaxCount)
        {
            return new Refusal("too-many-groups", $"There may be {MaxCount} groups at most. Delete one first.");
        }

        if (group.After.Except(next.Select(one => one.Name)).FirstOrDefault() is { } unknown)
        {
            return new Refusal("unknown-group", $"after: there is no group '{unknown}'. Create that group first.");
        }

        List<string> circle = [group.Name];
        for (var at = group; at.After.FirstOrDefault(LeadsBack) is { } step; at = byName[step])
        {
            circle.Add(step);
            if (step == group.Name)
            {
                return new Refusal("circle", $"after: this makes a circle: {string.Join(" after ", circle)}. Remove one of its links.");
            }
        }

        return next;

        bool LeadsBack(string name) => name == group.Name || Earlier[name].Contains(group.Name);
    }

    /// <summary>Finds a group; null when it was deleted.</summary>
    public Group? Find(string name) => byName.GetValueOrDefault(name);

    /// <summary>Names the groups of one machine. A VM with an agent inside has two rows, and either makes it a member.</summary>
    public string[] Of(params IReadOnlyList<AgentRow> rows) => [.. all.Where((_, at) => rows.Any(Tests[at])).Select(group => group.Name)];

    /// <summary>Picks the groups that have a <see cref="Group.MaxUnavailable"/>.</summary>
    public IEnumerable<Group> Limited(IEnumerable<string> names) =>
        names.Distinct().Select(Find).OfType<Group>().Where(group => group.MaxUnavailable is not null);

    /// <summary>Names all groups that come before any of these, directly or through others.</summary>
    public IEnumerable<string> Before(IEnumerable<string> names) =>
        names.SelectMany(name => Earlier.GetValueOrDefault(name) ?? []).Distinct();

    /// <summary>True when a member of these groups has to ask for its turn.</summary>
    public bool TakesTurns(IEnumerable<string> names) => names.Select(Find).OfType<Group>().Any(group =>
        group is not { MaxUnavailable: null, StopAfterFailures: null, After: [] } || all.Any(other => other.After.Contains(group.Name)));

    /// <summary>Gives, for a machine's groups, the reason why a batch or run must not start it any more; null when there is none.</summary>
    /// <param name="failed">The groups of each target that has failed.</param>
    /// <param name="late">The groups of each target that no time was left for.</param>
    public Func<IReadOnlyList<string>, Refusal?> Stops(IEnumerable<string> failed, IEnumerable<string> late)
    {
        var stopped = failed.CountBy(name => name).Where(one => one.Value >= Find(one.Key)?.StopAfterFailures).ToDictionary();
        var unfinished = late.ToHashSet();
        return stopped.Count + unfinished.Count is 0 ? _ => null : Reason;

        Refusal? Reason(IReadOnlyList<string> groups)
        {
            if (groups.Concat(Before(groups)).FirstOrDefault(stopped.ContainsKey) is { } name)
            {
                return new("group-stopped", $"Group {name} was stopped: {stopped[name]} of its members failed or refused the work.");
            }

            return Before(groups).FirstOrDefault(unfinished.Contains) is { } first
                ? new(JobCode.TooLate, $"Group {first} goes first, and no time was left for all its members.")
                : null;
        }
    }

    /// <summary>Lists the packages that these groups hold, as an operation records them.</summary>
    public IEnumerable<PackageExceptionApplied> Holds(IEnumerable<string> names) =>
        from one in names.Select(Find)
        where one is { HeldPackages.Count: > 0 }
        select new PackageExceptionApplied($"group:{one.Name}", one.HeldPackages, $"Held for group {one.Name}");

    internal static HashSet<string> Reach(IEnumerable<string> from, Func<string, IEnumerable<string>> next)
    {
        var reached = from.ToHashSet();
        for (var open = new Queue<string>(reached); open.TryDequeue(out var name);)
        {
            foreach (var further in next(name).Where(reached.Add))
            {
                open.Enqueue(further);
            }
        }

        return reached;
    }
}
