using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Protocol.Jobs;

/// <summary>Work on a guest's snapshots and backups. Only for agents whose inventory says that they protect.</summary>
/// <param name="Id">The job.</param>
/// <param name="TimeoutSeconds">How long one of its commands may take.</param>
/// <param name="Vmid">The guest; it must be on the agent's own node.</param>
public abstract record ProtectionJob(JobId Id, int TimeoutSeconds, Vmid Vmid) : Job(Id, TimeoutSeconds);

/// <summary>Makes the snapshot or backup for an update that a VM's own agent installs.</summary>
/// <param name="Id">The job.</param>
/// <param name="TimeoutSeconds">How long one of its commands may take.</param>
/// <param name="Vmid">The VM.</param>
/// <param name="Update">The update.</param>
public sealed record ProtectGuest(JobId Id, int TimeoutSeconds, Vmid Vmid, JobId Update) : ProtectionJob(Id, TimeoutSeconds, Vmid)
{
    /// <summary>True when it may let a backup job go first, because no command has stopped the VM's services for the update.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool MayWait { get; init; }
}

/// <summary>Removes the snapshots that are not needed after a good update by a VM's own agent.</summary>
/// <param name="Id">The job.</param>
/// <param name="TimeoutSeconds">How long one of its commands may take.</param>
/// <param name="Vmid">The VM.</param>
/// <param name="Update">The update.</param>
/// <param name="Changed">Whether the update changed a package.</param>
public sealed record PruneSnapshots(JobId Id, int TimeoutSeconds, Vmid Vmid, JobId Update, bool Changed)
    : ProtectionJob(Id, TimeoutSeconds, Vmid);

/// <summary>
/// Probes a guest some time after its update (<see cref="Protections.ProtectionOrder.Look"/>), and then does what
/// <see cref="SettleSnapshots"/> does.
/// </summary>
/// <param name="Id">The job.</param>
/// <param name="TimeoutSeconds">How long one of its commands may take.</param>
/// <param name="Vmid">The guest.</param>
/// <param name="Update">The update.</param>
public sealed record LookAgain(JobId Id, int TimeoutSeconds, Vmid Vmid, JobId Update) : ProtectionJob(Id, TimeoutSeconds, Vmid);

/// <summary>Keeps the snapshot before an update that has made its guest worse, or lets the guest's kept snapshots go.</summary>
/// <param name="Id">The job.</param>
/// <param name="TimeoutSeconds">How long one of its commands may take.</param>
/// <param name="Vmid">The guest.</param>
/// <param name="Update">The update.</param>
/// <param name="Keep">True while the guest is worse.</param>
public sealed record SettleSnapshots(JobId Id, int TimeoutSeconds, Vmid Vmid, JobId Update, bool Keep)
    : ProtectionJob(Id, TimeoutSeconds, Vmid)
{
    /// <summary>True when the update has proved good: the snapshots before its own are removed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Prune { get; init; }
}

/// <summary>Rolls a guest back to a snapshot of ours, or restores a backup as a new guest that takes its place.</summary>
/// <param name="Id">The job.</param>
/// <param name="TimeoutSeconds">How long one of its commands may take.</param>
/// <param name="Vmid">The guest.</param>
/// <param name="To">The snapshot's name, or the backup's volume.</param>
public sealed record RollBackGuest(JobId Id, int TimeoutSeconds, Vmid Vmid, string To) : ProtectionJob(Id, TimeoutSeconds, Vmid)
{
    /// <summary>What it takes back, for the agent to remember; null when the server knows of no package.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UndonePackages? Undoes { get; init; }

    /// <summary>What is to run in the guest afterwards; null when no command ran before its snapshot or backup.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public CommandOwed? Owed { get; init; }

    /// <summary>The update that the restore point was made for, for the agent to remember; null for an automatic rollback.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JobId? Update { get; init; }

    /// <summary>
    /// True when a restored guest is to take the old one's place in the owner's backup jobs. An older agent still restores the guest, and
    /// names the jobs in a warning.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool MoveBackupJobs { get; init; }

    /// <summary>
    /// The time of the guest's newest change that the user has confirmed. After a later rollback in Proxmox VE, the job is refused. Null
    /// for an automatic rollback.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? ConfirmedUntil { get; init; }
}

/// <summary>Removes snapshots or backups, if they are ours and nothing needs them. One that is gone already counts as removed.</summary>
/// <param name="Id">The job.</param>
/// <param name="TimeoutSeconds">How long one of its commands may take.</param>
/// <param name="Vmid">The guest.</param>
/// <param name="Names">The snapshots' names, or the backups' volumes.</param>
public sealed record RemoveRestorePoints(JobId Id, int TimeoutSeconds, Vmid Vmid, IReadOnlyList<string> Names)
    : ProtectionJob(Id, TimeoutSeconds, Vmid)
{
    /// <summary>True when a rolling update asks, and no person. Then the snapshot before a release upgrade stays too.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ForMove { get; init; }
}
