using System.Text.Json.Serialization;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Protections;

/// <summary>The backup that this server's data was restored from.</summary>
/// <param name="MadeAt">When the backup was made. If the server noticed the loss by itself, both times are that moment.</param>
/// <param name="RestoredAt">When it was restored. It tells one restore from another.</param>
public sealed record RestoredBackup(DateTimeOffset MadeAt, DateTimeOffset RestoredAt)
{
    /// <summary>
    /// True for every loss of data that <see cref="RestoreState.Begin"/> records. Earlier releases let work continue after their
    /// <c>restore</c> and stored false. That stays so, or an upgrade would end rolling updates and drains that began long afterwards.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRewind { get; init; }

    /// <summary>
    /// True for an agent whose approval was lost with this restore. Its token proves the approval, and its id says when that was. An
    /// agent stays out if its node has a newer agent, or if one was revoked there since the restore. This only holds for a week, while
    /// somebody is still watching, because the restore may have lost the agent's revocation too.
    /// </summary>
    public bool HasLostApprovalOf(AgentId agent, NodeState node, DateTimeOffset now)
    {
        var approvedAt = ApprovedAt(agent);
        var isNewest = node.Agent is { } known ? ApprovedAt(known) < approvedAt : node.Epoch is 0 || node.RevokedAt <= MadeAt;
        return isNewest && MadeAt < approvedAt && approvedAt < RestoredAt && now < RestoredAt.AddDays(7);

        static DateTimeOffset ApprovedAt(AgentId id) => JobId.Parse(id.Value).Time;
    }
}

/// <summary>What is stored of the server's last restore. A step that changes nothing gives the same state.</summary>
public sealed record RestoreState
{
    /// <summary>Who has paused the schedules of a restored server.</summary>
    public const string Pauser = "The restore of a backup";

    /// <summary>How long agents may take to connect after the server's start.</summary>
    public static readonly TimeSpan AgentsAwaited = TimeSpan.FromMinutes(2);

    /// <summary>The backup; null on a server that was never restored.</summary>
    public RestoredBackup? Backup { get; init; }

    /// <summary>The server's first start after the restore.</summary>
    public DateTimeOffset? StartedAt { get; init; }

    /// <summary>True once the schedules have stored their pause.</summary>
    public bool HasPaused { get; init; }

    /// <summary>True once a person has resumed the schedules.</summary>
    public bool IsResumed { get; init; }

    /// <summary>The keys of the nodes whose agents have reported their rollbacks since, or are too old to remember any.</summary>
    public IReadOnlyList<string> Heard { get; init; } = [];

    /// <summary>True once an agent has connected that keeps data marks, and could therefore tell of a loss.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasWitness { get; init; }

    /// <summary>Takes a restore. What the backup knew of an earlier one does not count.</summary>
    public RestoreState Begin(RestoredBackup backup, DateTimeOffset now)
    {
        var rewind = backup with { IsRewind = true };
        return Backup == rewind ? this : new() { Backup = rewind, StartedAt = now, HasWitness = HasWitness };
    }

    /// <summary>Numbers the restores, so that a mark from before a known one is not taken for news; 0 before the first.</summary>
    public long Generation() => Backup?.RestoredAt.ToUnixTimeMilliseconds() ?? 0;

    /// <summary>Takes the proof that data was lost: a mark of this generation, or of a later one, that the data does not have.</summary>
    public RestoreState Rewind(long generationOfMark, DateTimeOffset now)
    {
        if (generationOfMark < Generation())
        {
            return this;
        }

        // The clock may have gone back with the data.
        var at = DateTimeOffset.FromUnixTimeMilliseconds(Math.Max(now.ToUnixTimeMilliseconds(), generationOfMark + 1));
        return Begin(new(at, at), now);
    }

    /// <summary>True while nothing may be changed on any machine, because holds, freezes or cancellations may be missing.</summary>
    public bool HoldsWork() => Backup is { IsRewind: true } && !IsResumed;

    /// <summary>True while the schedules have to store their pause.</summary>
    public bool NeedsPause() => Backup is not null && !HasPaused;

    /// <summary>Notes that they have.</summary>
    public RestoreState Paused() => NeedsPause() ? this with { HasPaused = true } : this;

    /// <summary>Notes that a person has resumed the schedules.</summary>
    public RestoreState Resumed() => Notice() is null ? this : this with { IsResumed = true };

    /// <summary>Notes that a node's rollbacks are known.</summary>
    public RestoreState Hear(NodeKey node) => IsHeard(node) ? this : this with { Heard = [.. Heard, node.ToString()] };

    /// <summary>Says what has happened, for people; null unless the schedules are paused for a restore.</summary>
    public string? Notice()
    {
        if (Backup is null || IsResumed)
        {
            return null;
        }

        var cause = Backup.MadeAt == Backup.RestoredAt
            ? $"This server's data has gone back in time (noticed at {StartedAt:u}), as after a snapshot rollback or a database failover"
            : $"This server was restored from its backup of {Backup.MadeAt:u}";
        return HoldsWork() ? $"{cause}. Schedules are paused, and no task may change a machine" : $"{cause}, so all schedules are paused";
    }

    /// <summary>
    /// Lists the nodes whose rollbacks an update has to wait for. Its guest may have been on any host of its cluster since the backup. A
    /// person who resumes the schedules goes on without the hosts that are silent, but never without the update's own node.
    /// </summary>
    /// <param name="own">The node that carries the update out.</param>
    /// <param name="hosts">The hosts of its guest's cluster.</param>
    /// <param name="now">When.</param>
    public NodeKey[] Awaited(NodeKey own, IEnumerable<NodeKey> hosts, DateTimeOffset now)
    {
        var goesWithoutSilent = IsResumed && now - StartedAt >= AgentsAwaited;
        var needed = goesWithoutSilent ? [own] : hosts.Prepend(own).Distinct();
        return [.. needed.Where(node => !IsHeard(node))];
    }

    private bool IsHeard(NodeKey node) => Backup is null || Heard.Contains(node.ToString());
}
