using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Protocol.Inventories;

/// <summary>A PVE host, or a machine outside Proxmox VE, as its own agent sees it. What could not be read is null.</summary>
public sealed record HostSeen
{
    /// <summary>The <see cref="PendingUpdatesProblem"/> of a machine outside Proxmox VE. Released agents send these words.</summary>
    public const string KeepsNoCount = "pending updates are only counted on Proxmox VE hosts";

    /// <summary>The state in <see cref="ZfsPools"/> of a pool whose state could not be read.</summary>
    public const string UnknownPoolState = "unknown";

    /// <summary>What its <c>/etc/os-release</c> says.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public OsRelease? Os { get; init; }

    /// <summary>The kernel that runs, such as <c>6.17.4-1-pve</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? KernelRunning { get; init; }

    /// <summary>The kernel that would run after a reboot: the pinned one, else the newest that is installed and bootable.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? KernelNewest { get; init; }

    /// <summary>Whether that kernel is pinned for the next boot alone; null outside Proxmox VE, and from an older agent.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? KernelPinnedOnce { get; init; }

    /// <summary>Why <see cref="KernelNewest"/> would not work, in whole sentences; null when nothing is known against it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? KernelProblem { get; init; }

    /// <summary>The kernel from which this node has fallen back, while the previous one is still pinned for that; otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? FailedKernel { get; init; }

    /// <summary>What a node's boot loader will start; null outside Proxmox VE, and from an older agent.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public BootSeen? Boot { get; init; }

    /// <summary>Whether a reboot is needed. <see cref="RebootReason"/> says why.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? RebootRequired { get; init; }

    /// <summary>Why a reboot is needed, or why that is not known; null when it is known to be not needed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? RebootReason { get; init; }

    /// <summary>When it booted, by its own clock.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? BootedAt { get; init; }

    /// <summary>Processors, as many as the kernel schedules on.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Cores { get; init; }

    /// <summary>Memory, bytes.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? MemoryBytes { get; init; }

    /// <summary>Swap, bytes; 0 without any.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? SwapBytes { get; init; }

    /// <summary>Its addresses, without loopback and link-local ones; empty when it has none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Addresses { get; init; }

    /// <summary>The address of the interface that the default route leaves by; else the first one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PrimaryAddress { get; init; }

    /// <summary>The hardware addresses of its interfaces, lower case.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Macs { get; init; }

    /// <summary>The names of a node's network interfaces, without those of its guests; null from an older agent.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Interfaces { get; init; }

    /// <summary>The SMBIOS uuid, lower case: inside a VM the one of its <c>smbios1</c> line. Null where firmware gives none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SmbiosUuid { get; init; }

    /// <summary>Packages that an upgrade would change, held ones left out, by the lists of <see cref="PackageListsAt"/>. Null is never "none".</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? PendingUpdates { get; init; }

    /// <summary>When the package lists were last fetched.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? PackageListsAt { get; init; }

    /// <summary>When a package was last installed or removed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? PackagesChangedAt { get; init; }

    /// <summary>Whether dpkg has left a package half installed or is at work; null outside Proxmox VE, and from an older agent.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? HasUnfinishedPackages { get; init; }

    /// <summary>Why <see cref="PendingUpdates"/> is not known; null when it is.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PendingUpdatesProblem { get; init; }

    /// <summary>What is wrong with the package repositories, such as an enterprise one without a subscription; empty when nothing is.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? RepositoryProblems { get; init; }

    /// <summary>Proxmox VE's subscription: <c>active</c>, <c>notfound</c>, …; null outside Proxmox VE or when it could not be read.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Subscription { get; init; }

    /// <summary>
    /// Backups, restores, migrations, replications and the like that run on it now, by the list of its tasks, in a person's words; empty when none
    /// does, null when the list could not be read.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? RunningTasks { get; init; }

    /// <summary>
    /// The backup job of its guests that a restart now could miss, or why that is not known, in a person's words; null when there is none,
    /// and from an older agent.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? DueBackup { get; init; }

    /// <summary>The recent tasks that made or deleted a guest, newest first; null when there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<GuestTask>? GuestTasks { get; init; }

    /// <summary>Each guest's newest task that rolled it back to a snapshot; null when there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<GuestTask>? Rollbacks { get; init; }

    /// <summary>What a person must know about snapshots and backups on this host; null when there is nothing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ProtectionNote>? ProtectionNotes { get; init; }

    /// <summary>Bytes free on <c>/</c>; null when it could not be asked.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? RootFreeBytes { get; init; }

    /// <summary>Bytes free where <c>/boot</c> is, which may be a file system of its own; null when it could not be asked.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? BootFreeBytes { get; init; }

    /// <summary>The partitions to which kernels are copied; null for a host without them, and from an older agent.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public BootPartitions? BootPartitions { get; init; }

    /// <summary>
    /// The state of each imported ZFS pool, such as <c>ONLINE</c> or <c>unknown</c>. A pool without a storage is among
    /// them. Null without ZFS, and from an older agent.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? ZfsPools { get; init; }

    /// <summary>What runs old code on it, without its guests; null from an agent that does not look.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public OldCode? OldCode { get; init; }

    /// <summary>Ceph's daemons that run old code; null when none does, and from an older agent.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? OldCephDaemons { get; init; }

    /// <summary>Whether the restart of <see cref="OldCephDaemons"/> is all that it needs.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool NeedsOnlyCeph { get; init; }

    /// <summary>The newest release of Ceph that it has or would get, such as 19; null without Ceph's daemons.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? CephRelease { get; init; }

    /// <summary>The version of Proxmox Backup Server on it, such as <c>4.1.0-1</c>; null without one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? BackupServerVersion { get; init; }

    /// <summary>The version of the package <c>pve-container</c>, such as <c>6.1.10</c>; null from an older agent.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PveContainerVersion { get; init; }

    /// <summary>Why no fix of Proxmox VE can arrive, each with its cure; null when they can.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<RepositoryGap>? RepositoryGaps { get; init; }

    /// <summary>What a rolling update has changed on this node and not undone; null for nothing, and from an older agent.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DrainSeen? Drain { get; init; }

    internal bool HasGaps() => (GuestTasks?.Any(one => one is null) ?? false) || OldCode?.HasGaps() is true || Drain?.HasGaps() is true
        || (Rollbacks?.Any(one => one is null) ?? false) || (Interfaces?.Any(name => name is null) ?? false) || Boot?.HasGaps() is true
        || (ZfsPools?.Values.Any(state => state is null) ?? false)
        || OldCephDaemons?.Count > OldCode.MaxNames || OldCephDaemons?.All(CephDaemon.IsName) is false
        || (RepositoryGaps?.Any(gap => gap is not { Code: not null, Message: not null }) ?? false)
        || (ProtectionNotes?.Any(note => note is not { Kind: not null, About: not null, Text: not null }) ?? false)
        || (Addresses?.Any(one => one is null) ?? false) || (Macs?.Any(one => one is null) ?? false)
        || (RepositoryProblems?.Any(one => one is null) ?? false) || (Os?.IdLike.Any(one => one is null) ?? false) || (RunningTasks?.Any(one => one is null) ?? false);
}

/// <summary>The partitions of <c>proxmox-boot-tool</c>. A host with ZFS as its root boots from copies of its kernels on them.</summary>
/// <param name="FreeBytes">Bytes free on the fullest of them; null when that is not known.</param>
/// <param name="Problem">Why it is not known, in a person's words.</param>
public sealed record BootPartitions(long? FreeBytes, string? Problem)
{
    /// <summary>The room for a kernel and its initramfs. New ones are copied before old ones are removed.</summary>
    public const long KernelBytes = 128L << 20;
}

/// <summary>A task of Proxmox VE on a guest.</summary>
/// <param name="Vmid">The guest.</param>
/// <param name="Type">Such as <c>vzcreate</c> or <c>qmdestroy</c>.</param>
/// <param name="User">Who began it.</param>
/// <param name="At">When.</param>
public sealed record GuestTask(Vmid Vmid, string Type, string User, DateTimeOffset At);

/// <summary>A reason why fixes can't arrive on a host.</summary>
/// <param name="Code">Its kind, such as <c>no-proxmox-repository</c>.</param>
/// <param name="Message">Cause and cure.</param>
public sealed record RepositoryGap(string Code, string Message);
