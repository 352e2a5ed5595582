using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Groups;

/// <summary>Work on a member of groups that has not ended.</summary>
/// <param name="Id">The operation, or the campaign that takes a node down.</param>
/// <param name="Machine">The machine's id.</param>
/// <param name="Groups">Its groups. A node's take-down names a group once for each member that goes down.</param>
public sealed record Ticket(JobId Id, string Machine, IReadOnlyList<string> Groups)
{
    /// <summary>True once the work is with its host: it counts, whatever the rules say by now.</summary>
    public bool IsStarted { get; init; }

    /// <summary>The last moment to begin. Work that is long overdue, as on a dead host, holds up no later group.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? StartBy { get; init; }

    /// <summary>True for a node's take-down, which obeys limits but not <see cref="Group.After"/>.</summary>
    public bool IsUnordered { get; init; }
}

/// <summary>The part of the line that belongs to one batch, one cluster's campaign, or to all single operations.</summary>
/// <param name="Owner">The asker.</param>
/// <param name="Unended">Each distinct set of groups for which the asker still has work.</param>
/// <param name="Admitted">The tickets that take up room in a limited group.</param>
public sealed record Claim(string Owner, IReadOnlyList<IReadOnlyList<string>> Unended, IReadOnlyList<Ticket> Admitted);

/// <summary>A member that is not known to run.</summary>
/// <param name="Machine">Its id.</param>
/// <param name="Groups">Its groups.</param>
public sealed record DownMember(string Machine, IReadOnlyList<string> Groups);

/// <summary>
/// Decides whose turn it is, across all askers. An asker always names all its unended work, so a lost or repeated question does no harm,
/// and room is free again as soon as a ticket is left out.
/// </summary>
public sealed record GroupLine
{
    /// <summary>The pause before ordered work begins, so that requests sent together are ordered together.</summary>
    public static readonly TimeSpan Gathering = TimeSpan.FromSeconds(3);

    /// <summary>The longest wait for groups of work without a deadline of its own.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromDays(1);

    /// <summary>The askers that have work.</summary>
    public IReadOnlyList<Claim> Claims { get; init; } = [];

    /// <summary>Replaces an asker's tickets, and admits in their order those that may begin.</summary>
    /// <returns>The line, the same when nothing changed, and for each other ticket what it waits for.</returns>
    public (GroupLine Line, Dictionary<JobId, string> Waits) Ask(
        string owner, IReadOnlyList<Ticket> tickets, GroupRules rules, IReadOnlyList<DownMember> down, DateTimeOffset now)
    {
        var before = Claims.FirstOrDefault(claim => claim.Owner == owner) ?? new(owner, [], []);
        var others = Claims.Where(claim => claim.Owner != owner).ToArray();
        var known = before.Admitted.Select(Key).ToHashSet();
        var isIn = tickets.ToLookup(ticket => ticket.IsStarted || known.Contains(Key(ticket)));
        var unended = tickets.Where(ticket => !ticket.IsUnordered && !(now - ticket.StartBy > Patience))
            .Select(ticket => ticket.Groups).DistinctBy(Key).ToArray();
        var earlier = Awaited([.. others.SelectMany(claim => claim.Unended).Concat(unended).DistinctBy(Key)], rules);
        var isGathering = tickets.Any(ticket => (now - ticket.Id.Time).Duration() < Gathering);
        var room = new Room(others.SelectMany(claim => claim.Admitted).Concat(isIn[true]), down);
        var waits = new Dictionary<JobId, string>();
        foreach (var ticket in isIn[false])
        {
            if ((Order(ticket) ?? room.Lacks(ticket, rules, hasRoom: false)) is { } reason)
            {
                waits[ticket.Id] = reason;
            }
            else
            {
                room.Add(ticket);
            }
        }

        var admitted = tickets.Where(ticket => !waits.ContainsKey(ticket.Id) && rules.Limited(ticket.Groups).Any()).ToArray();

        // A ticket keeps its room, since its start may be under way, but waits again if a member has gone down meanwhile.
        foreach (var ticket in isIn[true].Where(ticket => !ticket.IsStarted))
        {
            if (room.Lacks(ticket, rules, hasRoom: true) is { } reason)
            {
                waits[ticket.Id] = reason;
            }
        }

        if (known.SetEquals(admitted.Select(Key)) && before.Unended.Select(Key).SequenceEqual(unended.Select(Key)))
        {
            return (this, waits);
        }

        return (new() { Claims = unended.Length + admitted.Length is 0 ? others : [.. others, new(owner, unended, admitted)] }, waits);

        string? Order(Ticket ticket)
        {
            if (ticket.IsUnordered)
            {
                return null;
            }

            var first = isGathering ? rules.Before(ticket.Groups).FirstOrDefault() : earlier[Key(ticket.Groups)];
            return first is null ? null : $"group {first}, which goes first";
        }
    }

    // Groups have no circle, but machines in several groups can make one. Those do not wait for each other.
    private static Dictionary<string, string?> Awaited(IReadOnlyList<string>[] sets, GroupRules rules)
    {
        var having = sets.SelectMany(set => set.Select(name => (name, set))).ToLookup(one => one.name, one => one.set);
        var next = having.ToDictionary(one => one.Key, one => rules.Before(one.SelectMany(set => set).Distinct()).ToArray());
        var awaits = sets.ToDictionary(set => set, set => GroupRules.Reach(rules.Before(set), name => next.GetValueOrDefault(name) ?? []));
        return sets.ToDictionary(
            Key, set => rules.Before(set).FirstOrDefault(name => having[name].Any(other => !awaits[other].Overlaps(set))));
    }

    private static string Key(IReadOnlyList<string> groups) => string.Join('\n', groups);

    private static string Key(Ticket ticket) => $"{ticket.Id} {ticket.Machine} {Key(ticket.Groups)}";

    private sealed class Room
    {
        private readonly Dictionary<string, int> busy = [];
        private readonly Dictionary<string, HashSet<string>> idleAndDown;
        private readonly HashSet<string> allDown;

        public Room(IEnumerable<Ticket> admitted, IReadOnlyList<DownMember> down)
        {
            allDown = [.. down.Select(member => member.Machine)];
            idleAndDown = down.SelectMany(member => member.Groups.Select(name => (name, member.Machine)))
                .GroupBy(one => one.name, one => one.Machine).ToDictionary(one => one.Key, one => one.ToHashSet());
            foreach (var ticket in admitted)
            {
                Add(ticket);
            }
        }

        /// <summary>Says which group has no room for a ticket; null when all have.</summary>
        public string? Lacks(Ticket ticket, GroupRules rules, bool hasRoom)
        {
            foreach (var group in rules.Limited(ticket.Groups))
            {
                // Work on a member that is down already takes nothing more away from its group.
                var down = idleAndDown.TryGetValue(group.Name, out var members) && !allDown.Contains(ticket.Machine) ? members.Count : 0;
                var own = ticket.Groups.Count(name => name == group.Name);
                var working = busy.GetValueOrDefault(group.Name) - (hasRoom ? own : 0);
                if (working + down + own > group.MaxUnavailable && (down > 0 || !hasRoom))
                {
                    return $"room in group {group.Name}: {working} busy and {down} not running, max_unavailable is {group.MaxUnavailable}";
                }
            }

            return null;
        }

        public void Add(Ticket ticket)
        {
            foreach (var name in ticket.Groups)
            {
                busy[name] = busy.GetValueOrDefault(name) + 1;
                idleAndDown.GetValueOrDefault(name)?.Remove(ticket.Machine);
            }
        }
    }
}
