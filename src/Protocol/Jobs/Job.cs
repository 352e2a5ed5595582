using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Protocol.Jobs;

/// <summary>Work for one agent. Its id makes sending it twice harmless: an agent starts a job at most once.</summary>
/// <param name="Id">The job, and the operation it carries out.</param>
/// <param name="TimeoutSeconds">How long it may run once started, 1 to 86400; after that it is ended and has failed.</param>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
[JsonDerivedType(typeof(PatchGuest), "patch-guest")]
[JsonDerivedType(typeof(PatchHost), "patch-host")]
[JsonDerivedType(typeof(PatchVm), "patch-vm")]
[JsonDerivedType(typeof(RebootGuest), "reboot-guest")]
[JsonDerivedType(typeof(RebootHost), "reboot-host")]
[JsonDerivedType(typeof(RemoveKernel), "remove-kernel")]
[JsonDerivedType(typeof(Diagnose), "diagnose")]
[JsonDerivedType(typeof(SetMaintenance), "set-maintenance")]
[JsonDerivedType(typeof(SetCephFlag), "set-ceph-flag")]
[JsonDerivedType(typeof(RestartCeph), "restart-ceph")]
[JsonDerivedType(typeof(MigrateGuest), "migrate-guest")]
[JsonDerivedType(typeof(PowerGuest), "power-guest")]
[JsonDerivedType(typeof(UpgradeAgent), "upgrade-agent")]
[JsonDerivedType(typeof(MailRoot), "mail-root")]
[JsonDerivedType(typeof(ProtectGuest), "protect-guest")]
[JsonDerivedType(typeof(PruneSnapshots), "prune-snapshots")]
[JsonDerivedType(typeof(RollBackGuest), "roll-back-guest")]
[JsonDerivedType(typeof(LookAgain), "look-again")]
[JsonDerivedType(typeof(SettleSnapshots), "settle-snapshots")]
[JsonDerivedType(typeof(RemoveRestorePoints), "remove-restore-points")]
public abstract record Job(JobId Id, int TimeoutSeconds)
{
    /// <summary>
    /// When it is too late to begin, by the host's own clock: then it fails and never starts. Whoever asked has stopped waiting for it, and what
    /// was true when it was asked for may not be any more. Null when it may start whenever its turn comes.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? StartBy { get; init; }

    /// <summary>The campaign it is part of; null when it is part of none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JobId? Campaign { get; init; }

    /// <summary>
    /// For a step of a drain: how long the agent waits for the next step before it undoes the drain itself. Null means never, as for a
    /// node that is drained for manual work. An older agent ignores it.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? UndoAfterSeconds { get; init; }

    /// <summary>The protection of an update, or of a job around one. With it a diagnosis runs the probes instead of its checks.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ProtectionOrder? Protection { get; init; }

    /// <summary>
    /// For a restart that must lose nothing; null for any other job. An older agent would restart in any case, so this needs
    /// <see cref="Inventories.Capability.RebootChecks"/>.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RestartCheck? RestartCheck { get; init; }

    /// <summary>The guest it is for; null when it is for the machine the agent runs on.</summary>
    [JsonIgnore]
    public Vmid? Target => this switch
    {
        PatchGuest job => job.Vmid,
        PatchVm job => job.Vmid,
        RebootGuest job => job.Vmid,
        Diagnose job => job.Vmid,
        MigrateGuest job => job.Vmid,
        PowerGuest job => job.Vmid,
        ProtectionJob job => job.Vmid,
        _ => null,
    };
}

/// <summary>Lists or installs pending updates with a catalogue script.</summary>
/// <param name="Id">The job.</param>
/// <param name="TimeoutSeconds">How long it may run once started, 1 to 86400.</param>
/// <param name="Mode">List the updates, or install them.</param>
/// <param name="Exclusions">Packages to leave as they are: valid <see cref="PackagePattern"/>s.</param>
/// <param name="Script">The script to run. A content with another hash is refused before anything runs.</param>
public abstract record PatchJob(JobId Id, int TimeoutSeconds, PatchMode Mode, IReadOnlyList<string> Exclusions, ScriptReference Script) : Job(Id, TimeoutSeconds)
{
    /// <summary>Only updates from security archives, where the family can tell them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool SecurityOnly { get; init; }

    /// <summary>Also remove packages that were installed for others and that nothing needs any more.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Autoremove { get; init; }

    /// <summary>
    /// Versions to install instead of the newest, as <c>name=version</c>; null for none. An older agent and most scripts pass them over,
    /// so only the list of a dry run shows that they hold.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Versions { get; init; }

    /// <summary>
    /// The bad versions, as <c>name=version</c>, of those <see cref="Exclusions"/> that may be updated to any other; null for none. An
    /// older agent ignores it, and so excludes all versions.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? HeldVersions { get; init; }

    /// <summary>
    /// The versions that the machine's unattended-upgrades must not install, as <c>name=version</c>. They replace the previous job's, and
    /// null removes those. An older agent ignores it.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? BlockedVersions { get; init; }

    /// <summary>
    /// The versions that recent updates have installed, as <c>name=version</c>; null for none. The script leaves out any that is pending
    /// again, because its owner has undone it. An older agent ignores it.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? RecentVersions { get; init; }

    /// <summary>Whether the packages that the machine excludes from unattended-upgrades are held. An older agent ignores it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool UsesPackageBlacklist { get; init; }

    /// <summary>For how long one run of the script waits for the machine's own jobs (<c>NANNY_JOB_WAIT</c>). The agent sets it.</summary>
    [JsonIgnore]
    public int? JobWaitSeconds { get; init; }

    /// <summary>True for repairs and watch-only checks, which must not change the apt pins that block bad versions.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool KeepsBlocks { get; init; }

    /// <summary>What other machines have read from registries, as <see cref="ManifestFact"/>s; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Manifests { get; init; }

    /// <summary>
    /// The SHA-256 of the list of installed packages that the server has; null for none. The script sends its list only when that has
    /// another one. An older agent passes it over.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? KnownPackages { get; init; }

    /// <summary>Whether nobody waits for it: it gets what processor and disk others leave.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Gentle { get; init; }

    /// <summary>
    /// The fingerprint (<see cref="PlanFingerprint"/>) of what was approved. If what would be installed now has another, nothing is
    /// installed. Null: whatever is pending.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Plan { get; init; }

    /// <summary>Whether services that run old code are restarted; null: they are only named.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ServiceRestart? RestartServices { get; init; }

    /// <summary>
    /// <see cref="ServiceRestart.Never"/> of a job without <see cref="RestartServices"/>, since the machine's needrestart may have services
    /// restarted; null for none. An older agent passes it over.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? NeverRestart { get; init; }

    /// <summary>Whether a dry run names the services that a restart would not leave alone. An older agent passes it over.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ListsRestarts { get; init; }

    /// <summary>
    /// Whether the script of a protected update runs three times, with <c>NANNY_STAGE</c>: <c>fetch</c> before the snapshot,
    /// <c>install</c> after it, and <c>tidy</c> when the probes have passed.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasStages { get; init; }

    /// <summary>
    /// Makes a dry run a download: the machine keeps the updates until then, for a later installation. Null for any other job.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? KeepDownloadUntil { get; init; }

    /// <summary>
    /// Whether a protected update of packages downloads before its snapshot, and ends without one when it has nothing to do. An older
    /// agent passes it over.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool DownloadsFirst { get; init; }

    /// <summary>
    /// For how many days the machine keeps the versions that this update replaces, so that it can be reverted; null to keep none. An older
    /// agent ignores it.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? SaveDays { get; init; }

    /// <summary>Extends <see cref="SaveDays"/> until the next healthy boot, up to this many days. An older agent ignores it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? SaveUntilBootDays { get; init; }

    /// <summary>The last healthy boot, which ends <see cref="SaveUntilBootDays"/> for earlier updates; null when unknown.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? HealthyBootAt { get; init; }

    /// <summary>What the job reverts; null for a check or update. It needs <see cref="Inventories.Capability.Reverts"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RevertOrder? Revert { get; init; }

    /// <summary>What one run of the script reverts. The agent sets it, and it is never sent.</summary>
    [JsonIgnore]
    public RevertStep? RevertStep { get; init; }

    /// <summary>The <c>NANNY_STAGE</c> of one run of the script; null for a whole run. The agent sets it, and it is never sent.</summary>
    [JsonIgnore]
    public string? Stage { get; init; }

    /// <summary>Whether one run of the script is a dry run that also downloads (<c>NANNY_FETCH</c>). The agent sets it.</summary>
    [JsonIgnore]
    public bool Fetches { get; init; }

    /// <summary>Whether one run of the script installs what was downloaded before (<c>NANNY_OFFLINE</c>). The agent sets it.</summary>
    [JsonIgnore]
    public bool IsOffline { get; init; }

    /// <summary>The update of which this job installs one step (<c>NANNY_STEP</c>); null for a whole one. The agent sets it.</summary>
    [JsonIgnore]
    public JobId? StepOf { get; init; }

    /// <summary>True for the plan, rehearsal or upgrade of a release.</summary>
    [JsonIgnore]
    public bool IsOfRelease => Source is "release";

    /// <summary>Which part of an update it is; null for a whole update.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UpdatePart? Part { get; init; }

    /// <summary>The source of its updates; null for packages.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Source { get; init; }

    /// <summary>Whether an administrator lets unsigned commands run in the guest. The agent's configuration must allow them, too.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AllowsCommands { get; init; }

    /// <summary>The command before an installation and its snapshot; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UpdateCommand? CommandBefore { get; init; }

    /// <summary>The command after an installation; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UpdateCommand? CommandAfter { get; init; }

    /// <summary>What the server knows of the guest's applications; null for a job of another source.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ApplicationOrder>? Applications { get; init; }

    /// <summary>Returns the job without what selects its packages or saves their versions, for one run of a repair.</summary>
    public PatchJob WithoutSelection() => this with
    {
        SecurityOnly = false,
        Autoremove = false,
        Exclusions = [],
        Versions = null,
        HeldVersions = null,
        RecentVersions = null,
        KeepsBlocks = true,
        SaveDays = null,
    };

    /// <summary>True when its approved plan includes the removal of unused packages, which depends on all its updates.</summary>
    public bool HasApprovedCleanup() => Autoremove && Plan is not null;

    /// <summary>The same update as one of several steps, after its download. Only the last one removes unused packages.</summary>
    public PatchJob AsStep(bool isLast) => this with { Autoremove = Autoremove && isLast, DownloadsFirst = false, Plan = null };
}

/// <summary>Patches a container, by one <c>pct exec</c>.</summary>
/// <param name="Id">The job.</param>
/// <param name="TimeoutSeconds">How long it may run once started, 1 to 86400.</param>
/// <param name="Vmid">The container; it must be on the agent's own node.</param>
/// <param name="Mode">List the updates, or install them.</param>
/// <param name="Exclusions">Packages to leave as they are: valid <see cref="PackagePattern"/>s.</param>
/// <param name="Script">The script to run.</param>
public sealed record PatchGuest(JobId Id, int TimeoutSeconds, Vmid Vmid, PatchMode Mode, IReadOnlyList<string> Exclusions, ScriptReference Script)
    : PatchJob(Id, TimeoutSeconds, Mode, Exclusions, Script)
{
    /// <summary>Whether a stopped container is started for it and stopped again afterwards. Without it a stopped one is left alone.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool StartStopped { get; init; }

    /// <summary>
    /// Whether the update is also tried on a copy. Only with <see cref="PatchMode.DryRun"/>, so that an older agent installs nothing.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Rehearse { get; init; }

    /// <summary>
    /// For a rehearsal: whether HA may ignore the container while it is cloned. An older agent skips this, and refuses the clone.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool PauseHa { get; init; }

    /// <summary>
    /// For the plan or rehearsal of a release upgrade: the method and storage of the upgrade's protection. Null for any other job.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Protection? UpgradeProtection { get; init; }

    /// <summary>How long a locked container (backup, snapshot, migrate, ...) is waited for before it has failed, 0 to 86400 seconds; not part of the timeout.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int WaitSeconds { get; init; }
}

/// <summary>Patches the machine the agent runs on: a Proxmox VE host, or any other Linux machine.</summary>
/// <param name="Id">The job.</param>
/// <param name="TimeoutSeconds">How long it may run once started, 1 to 86400.</param>
/// <param name="Mode">List the updates, or install them.</param>
/// <param name="Exclusions">Packages to leave as they are: valid <see cref="PackagePattern"/>s.</param>
/// <param name="Script">The script to run.</param>
public sealed record PatchHost(JobId Id, int TimeoutSeconds, PatchMode Mode, IReadOnlyList<string> Exclusions, ScriptReference Script)
    : PatchJob(Id, TimeoutSeconds, Mode, Exclusions, Script)
{
    /// <summary>Also remove the kernels that apt no longer needs and that are older than the running one. Older agents don't.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RemovesOldKernels { get; init; }

    /// <summary>Remove a kernel that this update adds and can't configure. Older agents don't.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RemovesBadKernels { get; init; }

    /// <summary>Install only the fixes from Debian-Security. It needs <see cref="Inventories.Capability.DebianSecurity"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool DebianSecurity { get; init; }

    /// <summary>
    /// With <see cref="DebianSecurity"/>, on a node that follows another: it only installs the fixes that it had seen before this task of
    /// the leading node. Null on the leading node itself.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JobId? FixesSeenBefore { get; init; }
}

/// <summary>
/// Patches a VM through its QEMU guest agent, by <c>qm guest exec</c>. Never the usual way: an agent inside the VM is. Only for guests
/// for which a person has said so.
/// </summary>
/// <param name="Id">The job.</param>
/// <param name="TimeoutSeconds">How long it may run once started, 1 to 86400.</param>
/// <param name="Vmid">The VM; it must be on the agent's own node.</param>
/// <param name="Mode">List the updates, or install them.</param>
/// <param name="Exclusions">Packages to leave as they are: valid <see cref="PackagePattern"/>s.</param>
/// <param name="Script">The script to run.</param>
public sealed record PatchVm(JobId Id, int TimeoutSeconds, Vmid Vmid, PatchMode Mode, IReadOnlyList<string> Exclusions, ScriptReference Script)
    : PatchJob(Id, TimeoutSeconds, Mode, Exclusions, Script)
{
    /// <summary>How long a locked VM is waited for before it has failed, 0 to 86400 seconds; not part of the timeout.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int WaitSeconds { get; init; }

    /// <summary>
    /// True when the VM is first asked for its system, and gets no command if that is not covered. It may be another by now.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AsksSystem { get; init; }
}

/// <summary>Restarts a guest; done when it was seen to have started anew.</summary>
/// <param name="Id">The job.</param>
/// <param name="TimeoutSeconds">How long it may take to be back, 1 to 86400.</param>
/// <param name="Vmid">The guest, a container or a VM; it must be on the agent's own node.</param>
public sealed record RebootGuest(JobId Id, int TimeoutSeconds, Vmid Vmid) : Job(Id, TimeoutSeconds)
{
    /// <summary>How long a lock or a Backup Server's tasks are waited for, 0 to 86400 seconds; not part of the timeout.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int WaitSeconds { get; init; }

    /// <summary>Whether a person insists: then the tasks of a Backup Server in a container do not keep it from being restarted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Forced { get; init; }
}

/// <summary>Restarts the machine the agent runs on; done when the agent is back under another boot id.</summary>
/// <param name="Id">The job.</param>
/// <param name="TimeoutSeconds">How long it may take to be back, 1 to 86400.</param>
public sealed record RebootHost(JobId Id, int TimeoutSeconds) : Job(Id, TimeoutSeconds)
{
    /// <summary>Whether a person insists: then the tasks of a Backup Server do not keep it from being restarted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Forced { get; init; }

    /// <summary>The boot that this reboot ends. Under any other boot id it has already happened. An older agent ignores it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? EndsBoot { get; init; }

    /// <summary>What the agent does around a rolling update's reboot. It needs <see cref="Inventories.Capability.NodeUpdates"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RebootPlan? Plan { get; init; }

    /// <summary>An older kernel to boot this once. It needs <see cref="Inventories.Capability.KernelRemoval"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? BootsKernel { get; init; }
}

/// <summary>Removes a node's kernel, and all newer ones. It must be newer than the running kernel.</summary>
/// <param name="Id">The job.</param>
/// <param name="TimeoutSeconds">How long it may take, 1 to 86400.</param>
/// <param name="Release">Such as <c>7.0.14-1-pve</c>.</param>
public sealed record RemoveKernel(JobId Id, int TimeoutSeconds, string Release) : Job(Id, TimeoutSeconds)
{
    /// <summary>True after a failed trial boot. Only that one kernel is removed then, and only if our update has added it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsAutomatic { get; init; }
}

/// <summary>Finds out why a guest or the machine itself could not be patched: read-only checks, answered with a <see cref="Diagnosis"/>.</summary>
/// <param name="Id">The job.</param>
/// <param name="TimeoutSeconds">How long it may run, 1 to 86400.</param>
/// <param name="Vmid">The guest; null for the machine the agent runs on.</param>
public sealed record Diagnose(JobId Id, int TimeoutSeconds, Vmid? Vmid) : SideJob(Id, TimeoutSeconds)
{
    /// <summary>The family a person or discovery takes it for, as the API spells it; null when none is known. The checks compare it with what they find.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ExpectedFamily { get; init; }

    /// <summary>
    /// The address of the repository that an update has failed at, which is looked at first; null when it failed at none. An older agent
    /// passes it over.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Repository { get; init; }

    /// <summary>A package whose changelog is the one check that is wanted. An older agent makes its usual checks instead.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Changelog { get; init; }

    /// <summary>
    /// True to run Proxmox's <c>pve8to9 --full</c> on the host instead. The report's standard output is then that program's text. An
    /// older agent would make its usual checks, so this needs <see cref="Inventories.Capability.UpgradeCheck"/>.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool UpgradeCheck { get; init; }
}

/// <summary>
/// Asks HA to put a node into its maintenance mode, or to take it out (<c>ha-manager crm-command node-maintenance</c>). Done once HA has been asked
/// for it: when it is so, the inventory says.
/// </summary>
/// <param name="Id">The job.</param>
/// <param name="TimeoutSeconds">How long it may run, 1 to 86400.</param>
/// <param name="Node">The node; any member that has quorum can ask for any other.</param>
/// <param name="On">Into maintenance mode, or out of it.</param>
public sealed record SetMaintenance(JobId Id, int TimeoutSeconds, NodeName Node, bool On) : Job(Id, TimeoutSeconds);

/// <summary>Sets a flag of the cluster's Ceph, or takes it off (<c>ceph osd set</c>). Done when Ceph has said so; a flag that is as asked already is left.</summary>
/// <param name="Id">The job.</param>
/// <param name="TimeoutSeconds">How long it may run, 1 to 86400.</param>
/// <param name="Flag">The flag; <see cref="Allowed"/> is the only one.</param>
/// <param name="On">Set it, or take it off.</param>
public sealed record SetCephFlag(JobId Id, int TimeoutSeconds, string Flag, bool On) : Job(Id, TimeoutSeconds)
{
    /// <summary>A down OSD is not marked out, so no data moves while a node reboots.</summary>
    public const string Allowed = "noout";

    /// <summary>
    /// The OSDs that get or lose it, such as <c>osd.3</c>; null for the whole cluster. An older agent would change the cluster's, so this
    /// needs <see cref="Inventories.Capability.CephDaemons"/>.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Osds { get; init; }
}

/// <summary>
/// Restarts a daemon of Ceph on this host, if it runs old code and Ceph agrees. Proxmox VE may restart all OSDs of the host for one.
/// </summary>
/// <param name="Id">The job.</param>
/// <param name="TimeoutSeconds">How long it may run, 1 to 86400.</param>
/// <param name="Daemon">Such as <c>mon.pve1</c> or <c>osd.3</c>.</param>
public sealed record RestartCeph(JobId Id, int TimeoutSeconds, string Daemon) : Job(Id, TimeoutSeconds);

/// <summary>
/// Moves a running guest to another node: a VM while it runs, with its local disks; a container is shut down, moved and started there. Done when
/// the cluster's own list has it there; one that is there already is.
/// </summary>
/// <param name="Id">The job.</param>
/// <param name="TimeoutSeconds">How long it may take, 1 to 86400.</param>
/// <param name="Vmid">The guest; it must be on the agent's own node, not managed by HA, and not locked.</param>
/// <param name="To">The other node.</param>
public sealed record MigrateGuest(JobId Id, int TimeoutSeconds, Vmid Vmid, NodeName To) : Job(Id, TimeoutSeconds);

/// <summary>Starts a guest, or shuts it down in order; never ends one by force. Done when it was seen to run, or to be stopped; one that is as asked already is.</summary>
/// <param name="Id">The job.</param>
/// <param name="TimeoutSeconds">How long it may take, 1 to 86400.</param>
/// <param name="Vmid">The guest; it must be on the agent's own node, not managed by HA, and not locked.</param>
/// <param name="On">Start it, or shut it down.</param>
public sealed record PowerGuest(JobId Id, int TimeoutSeconds, Vmid Vmid, bool On) : Job(Id, TimeoutSeconds)
{
    /// <summary>
    /// Whether it is for a guest that HA manages: HA is asked for it (<c>ha-manager set --state</c>). An agent of the first release refuses such a guest.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ThroughHa { get; init; }
}

/// <summary>
/// Installs a newer package of the agent itself; done when that version has reported. Only for agents that came as a package.
/// </summary>
/// <param name="Id">The job.</param>
/// <param name="TimeoutSeconds">How long it may take, 1 to 86400.</param>
/// <param name="Version">The package's version.</param>
public sealed record UpgradeAgent(JobId Id, int TimeoutSeconds, string Version) : Job(Id, TimeoutSeconds);

/// <summary>What a patch job does.</summary>
[JsonConverter(typeof(WireEnumConverter<PatchMode>))]
public enum PatchMode
{
    /// <summary>Lists what would be upgraded and changes nothing.</summary>
    [JsonStringEnumMemberName("dry-run")]
    DryRun,

    /// <summary>Installs the pending updates.</summary>
    [JsonStringEnumMemberName("apply")]
    Apply,
}

/// <summary>Ends a job that was sent before: one that has not started never does, a running one is asked to stop and then made to.</summary>
/// <param name="Id">The job. One the agent does not know is ignored.</param>
public sealed record CancelJob(JobId Id);
