using System.Text.Json.Serialization;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Groups;

/// <summary>Single patches and restarts of members of groups, from the request to their end.</summary>
public sealed record HeldOperations
{
    /// <summary>The most at once.</summary>
    public const int MaxCount = 1000;

    /// <summary>Operations that wait for their turn, oldest first.</summary>
    public IReadOnlyList<OutboxEntry> Waiting { get; init; } = [];

    /// <summary>Operations that are with their hosts.</summary>
    public IReadOnlyList<Ticket> Started { get; init; } = [];

    /// <summary>The tickets of all of them.</summary>
    [JsonIgnore]
    public Ticket[] Tickets => [.. Started, .. Waiting.Select(TicketOf)];

    /// <summary>Notes that operations went to their hosts, and drops those that have ended.</summary>
    public HeldOperations After(IReadOnlySet<JobId> started, IReadOnlySet<JobId> ended) => started.Count + ended.Count is 0 ? this : new()
    {
        Waiting = [.. Waiting.Where(entry => !started.Contains(entry.Job.Id) && !ended.Contains(entry.Job.Id))],
        Started =
        [
            .. Tickets.Where(ticket => (ticket.IsStarted || started.Contains(ticket.Id)) && !ended.Contains(ticket.Id))
                .Select(ticket => ticket with { IsStarted = true }),
        ],
    };

    private static Ticket TicketOf(OutboxEntry entry) =>
        new(entry.Job.Id, entry.Operation.Target, entry.Groups!) { StartBy = entry.Operation.CreatedAt + GroupLine.Patience };
}
