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

    private Func<AgentRow, bool>[] Tests => field ??= [.. all.Select(group => AgentFilter.ParseStored(group.Members).Test!)];

    private Dictionary<string, HashSet<string>> Earlier =>
        field ??= all.ToDictionary(group => group.Name, group => Reach(group.After, name => Find(name)?.After ?? []));

    /// <summary>Adds or replaces a group, unless its <c>after</c> is unknown or closes a circle.</summary>
    public Outcome<IReadOnlyList<Group>> With(Group group)
    {
        var others = all.Where(other => other.Name != group.Name);
        Group[] next = [.. others.Append(group).OrderBy(kept => kept.Name, StringComparer.Ordinal)];
        if (next.Length > MaxCount)
        {
            return new Refusal("too-many-groups", $"There may be {MaxCount} groups at most. Delete one first.");
        }

        var unknown = group.After.Except(next.Select(kept => kept.Name)).FirstOrDefault();
        if (unknown is not null)
        {
            return new Refusal("unknown-group", $"after: there is no group '{unknown}'. Create that group first.");
        }

        List<string> circle = [group.Name];
        var current = group;
        while (current.After.FirstOrDefault(LeadsBack) is { } step)
        {
            circle.Add(step);
            if (step == group.Name)
            {
                return new Refusal("circle", $"after: this makes a circle: {string.Join(" after ", circle)}. Remove one of its links.");
            }

            current = byName[step];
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
    public bool TakesTurns(IEnumerable<string> names)
    {
        foreach (var group in names.Select(Find).OfType<Group>())
        {
            var hasOwnRules = group is not { MaxUnavailable: null, StopAfterFailures: null, After: [] };
            if (hasOwnRules || all.Any(other => other.After.Contains(group.Name)))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Gives, for a machine's groups, the reason why a batch or run must not start it any more; null when there is none.</summary>
    /// <param name="failed">The groups of each target that has failed.</param>
    /// <param name="late">The groups of each target that no time was left for.</param>
    public Func<IReadOnlyList<string>, Refusal?> Stops(IEnumerable<string> failed, IEnumerable<string> late)
    {
        var failuresByGroup = failed.CountBy(name => name);
        var stopped = failuresByGroup.Where(failures => failures.Value >= Find(failures.Key)?.StopAfterFailures).ToDictionary();
        var unfinished = late.ToHashSet();
        if (stopped.Count is 0 && unfinished.Count is 0)
        {
            return _ => null;
        }

        return Reason;

        Refusal? Reason(IReadOnlyList<string> groups)
        {
            if (groups.Concat(Before(groups)).FirstOrDefault(stopped.ContainsKey) is { } name)
            {
                return new("group-stopped", $"Group {name} was stopped: {stopped[name]} of its members failed or refused the work.");
            }

            if (Before(groups).FirstOrDefault(unfinished.Contains) is { } first)
            {
                return new(JobCode.TooLate, $"Group {first} goes first, and no time was left for all its members.");
            }

            return null;
        }
    }

    /// <summary>Lists the packages that these groups hold, as an operation records them.</summary>
    public IEnumerable<AppliedHold> Holds(IEnumerable<string> names) => names.Select(Find).OfType<Group>()
        .Where(group => group.HeldPackages is { Count: > 0 })
        .Select(group => new AppliedHold($"group:{group.Name}", group.HeldPackages, $"Held for group {group.Name}"));

    /// <summary>True when any of these groups has its members' updates restart services.</summary>
    public bool RestartsServices(IEnumerable<string> names) => names.Any(name => Find(name)?.RestartServices is true);

    internal static HashSet<string> Reach(IEnumerable<string> from, Func<string, IEnumerable<string>> next)
    {
        var reached = from.ToHashSet();
        var open = new Queue<string>(reached);
        while (open.TryDequeue(out var name))
        {
            foreach (var further in next(name).Where(reached.Add))
            {
                open.Enqueue(further);
            }
        }

        return reached;
    }
}
