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

    /// <summary>True for work that can't begin yet. Later groups wait for it, but it takes no room in its own.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool TakesNoRoom { get; init; }
}

/// <summary>The part of the line that belongs to one batch, or to one cluster's campaign.</summary>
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
    public static readonly TimeSpan LongestWait = TimeSpan.FromDays(1);

    /// <summary>The askers that have work.</summary>
    public IReadOnlyList<Claim> Claims { get; init; } = [];

    /// <summary>Replaces an asker's tickets, and admits in their order those that may begin.</summary>
    /// <param name="owner">The asker.</param>
    /// <param name="tickets">All its work that has not ended.</param>
    /// <param name="rules">The groups.</param>
    /// <param name="down">The members that do not run; null when that is not known of all hosts.</param>
    /// <param name="now">The server's clock.</param>
    /// <returns>The line, the same when nothing changed, and for each other ticket what it waits for.</returns>
    public (GroupLine Line, Dictionary<JobId, string> Waits) Ask(
        string owner, IReadOnlyList<Ticket> tickets, GroupRules rules, IReadOnlyList<DownMember>? down, DateTimeOffset now)
    {
        var before = Claims.FirstOrDefault(claim => claim.Owner == owner) ?? new(owner, [], []);
        var others = Claims.Where(claim => claim.Owner != owner).ToArray();
        var admittedBefore = before.Admitted.Select(KeyOf).ToHashSet();
        var withRoom = tickets.Where(ticket => ticket.IsStarted || admittedBefore.Contains(KeyOf(ticket))).ToArray();
        var unended = UnendedOf(tickets, now);
        var order = new GroupOrder(rules, others.SelectMany(claim => claim.Unended).Concat(unended));
        var isGathering = tickets.Any(ticket => (now - ticket.Id.Time).Duration() < Gathering);
        var room = new GroupRoom(rules, others.SelectMany(claim => claim.Admitted).Concat(withRoom), down);

        var waits = new Dictionary<JobId, string>();
        foreach (var ticket in tickets.Except(withRoom))
        {
            string? first;
            if (isGathering)
            {
                first = rules.Before(ticket.Groups).FirstOrDefault();
            }
            else
            {
                first = order.WaitsFor(ticket.Groups);
            }

            if (first is not null && !ticket.IsUnordered)
            {
                waits[ticket.Id] = $"group {first}, which goes first";
            }
            else if (ticket.TakesNoRoom)
            {
                waits[ticket.Id] = "its turn";
            }
            else if (room.Lacks(ticket, hasRoom: false) is { } reason)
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
        foreach (var ticket in withRoom.Where(ticket => !ticket.IsStarted))
        {
            if (room.Lacks(ticket, hasRoom: true) is { } reason)
            {
                waits[ticket.Id] = reason;
            }
        }

        var isSameUnended = before.Unended.Select(GroupOrder.KeyOf).SequenceEqual(unended.Select(GroupOrder.KeyOf));
        if (isSameUnended && admittedBefore.SetEquals(admitted.Select(KeyOf)))
        {
            return (this, waits);
        }

        if (unended is [] && admitted is [])
        {
            return (new() { Claims = others }, waits);
        }

        return (new() { Claims = [.. others, new(owner, unended, admitted)] }, waits);
    }

    private static IReadOnlyList<string>[] UnendedOf(IReadOnlyList<Ticket> tickets, DateTimeOffset now)
    {
        var ordered = tickets.Where(ticket => !ticket.IsUnordered && (ticket.StartBy is null || now - ticket.StartBy <= LongestWait));
        return [.. ordered.Select(ticket => ticket.Groups).DistinctBy(GroupOrder.KeyOf)];
    }

    private static string KeyOf(Ticket ticket) => $"{ticket.Id} {ticket.Machine} {GroupOrder.KeyOf(ticket.Groups)}";
}
