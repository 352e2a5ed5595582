using System.Text.Json.Serialization;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Operations;

/// <summary>One patch, restart, diagnosis or step of a campaign, of one target, from the request to its end. What the target printed is stored beside it, not in it.</summary>
public sealed record OperationRecord : PatchOptions
{
    /// <summary>The requester of automatic checks. No person can have this name.</summary>
    public const string AutomaticCheck = "(update check)";

    private readonly OperationOrigin? origin;

    /// <summary>One that is no patch, or one that is read.</summary>
    public OperationRecord()
    {
    }

    /// <summary>A patch with the options that were chosen for it.</summary>
    public OperationRecord(PatchOptions options)
        : base(options)
    {
    }

    /// <summary>The operation, and its job.</summary>
    public required JobId Id { get; init; }

    /// <summary>What is done to the target. It is read last, since it gives the released fields their values.</summary>
    [JsonPropertyOrder(1)]
    public WorkKind Work
    {
        get => StoredWork.KindOf(this);
        init
        {
            if (value != Work)
            {
                FlagsOf = value;
                (Kind, Mode) = StoredWork.FieldsOf(value);
                Accepts = value is WorkKind.Acceptance;
                Reverts = value is WorkKind.Revert;
            }
        }
    }

    /// <summary>The list of the API in which it is.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public OperationKind Kind { get; init; }

    /// <summary>The target's cluster, or the machine outside Proxmox VE that is the target.</summary>
    public required ClusterId Cluster { get; init; }

    /// <summary>The guest that is the target; null when it is the node itself. Not required: where nulls are not stored, one would not be read again.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public Vmid? Vmid { get; init; }

    /// <summary>The guest's kind; null when the target is the node itself, and stored as that: one that is absent is an old one's container.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public GuestType? Type { get; init; } = GuestType.Lxc;

    /// <summary>The target's id in the API.</summary>
    [JsonIgnore]
    public string Target => Vmid is { } vmid ? GuestIds.Of(Cluster, Type ?? GuestType.Lxc, vmid) : Agent?.Value ?? $"{Cluster}/{Node}";

    /// <summary>The agent of the node that is the target; null when the target is a guest.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public AgentId? Agent { get; init; }

    /// <summary>The target's name when it was asked for.</summary>
    public required string Name { get; init; }

    /// <summary>The node whose agent carries it out, and the target itself where there is no guest.</summary>
    public required NodeName Node { get; init; }

    /// <summary>The nodes it was sent to before, oldest first, as its guest had gone on by then; null when there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<NodeName>? LeftNodes { get; init; }

    /// <summary>The family the target was taken for; null when that does not matter.</summary>
    public PlatformFamily? Family { get; init; }

    /// <summary>List or install; null when it does neither, as a restart of services.</summary>
    public PatchMode? Mode { get; init; }

    /// <summary>All that server, host and script see in the way of a release upgrade.</summary>
    [JsonIgnore]
    public IReadOnlyList<Obstacle> AllObstacles
    {
        get
        {
            Obstacle[] all = [.. Obstacles ?? [], .. Findings?.Release?.Obstacles ?? []];
            return Mode is PatchMode.Apply ? all : [.. all.Select(UpgradeRepairs.WithChoice)];
        }
    }

    /// <summary>True when the target is a Proxmox VE host.</summary>
    [JsonIgnore]
    public bool IsOfHost => Vmid is null && !Cluster.IsMachine;

    /// <summary>
    /// The restart of services that the request or a group of the target wants; null for none. Of a dry run: what an installation
    /// would do.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ServiceRestart? ServiceOrder { get; init; }

    /// <summary>Of an automatic repair: true when an older update is examined next if this repair doesn't help.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasOlderSuspect { get; init; }

    /// <summary>True for an installation that did all it could, and failed only since a security update can't be installed.</summary>
    [JsonIgnore]
    public bool HasOnlyLeftOpen => Failure?.Code is OperationMachine.SecurityLeftOpen;

    /// <summary>Packages to leave alone: those asked for, and those of the <see cref="Exceptions"/>.</summary>
    public IReadOnlyList<string> Exclusions
    {
        get => StoredWork.Asked(this, field);
        init
        {
            field = StoredWork.Asked(value);
            Only = JobExclusions.NamedIn(value) ?? Only;
        }
    } = [];

    /// <summary>The items that it is limited to; null for all.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Only { get; init; }

    /// <summary>The versions that its named packages must reach to close vulnerabilities; null when none is known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<WantedFix>? Fixes { get; init; }

    /// <summary>The script, by name and content; null when it is no patch.</summary>
    public ScriptReference? Script { get; init; }

    /// <summary>The persistent package exceptions that held for the target when it was asked for.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<AppliedHold>? Exceptions { get; init; }

    /// <summary>Of applications: the <see cref="MachineSources.MarkOf">mark of the settings</see> that it was asked for with.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? CheckedWith { get; init; }

    /// <summary>The dry run it was approved from; null when it was not.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JobId? Plan { get; init; }

    /// <summary>The addresses and commands that it may run; null for another source, and for a routine check.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ApplicationRun? Applications { get; init; }

    /// <summary>The repositories of its applications, by item, for links to their release notes; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? Repositories { get; init; }

    /// <summary>The batch it is part of; null when it was asked for alone.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JobId? Batch { get; init; }

    /// <summary>True for a check of a guest whose settings ask for its applications to be updated in isolation.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool MayIsolate { get; init; }

    /// <summary>The campaign it is part of; null when it is part of none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JobId? Campaign { get; init; }

    /// <summary>Why a restart was asked for, or what a campaign does to the target; null when nobody said.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Reason { get; init; }

    /// <summary>Whether a restart was asked for whatever its cluster's conditions say.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Forced { get; init; }

    /// <summary>Who asked for it.</summary>
    public required string RequestedBy { get; init; }

    /// <summary>The way in which it was asked for.</summary>
    public OperationOrigin Origin
    {
        get => origin ?? OriginOfOlderRecord();
        init => origin = value;
    }

    /// <summary>True for the checks of a schedule, for updates or of health, and for a download that the server starts.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsScheduledCheck { get; init; }

    /// <summary>True for a check or download that nobody has just asked for. It is not audited, and is kept for three days.</summary>
    [JsonIgnore]
    public bool IsRoutine => Mode is PatchMode.DryRun && (Origin is OperationOrigin.Automatic || IsScheduledCheck);

    /// <summary>True for a health check before or after a scheduled run.</summary>
    [JsonIgnore]
    public bool IsCheckOfRun => IsScheduledCheck && Kind is OperationKind.ProtectionStep;

    /// <summary>True for such a check that has found its guest broken, also if it has repaired the guest.</summary>
    [JsonIgnore]
    public bool HasFoundDamage => IsCheckOfRun && Work is WorkKind.Probe
        && (Failure?.Code is JobCode.UnhealthyAfterRun || (Status is OperationStatus.Succeeded && Warning is not null));

    /// <summary>Of a health check after a run that changed none of the guest's known providers: the other guests that it changed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? ChangedByRun { get; init; }

    /// <summary>When it was asked for, by the server's clock.</summary>
    public required DateTimeOffset CreatedAt { get; init; }

    /// <summary>When its batch was asked for, which may be long before its own turn; null without a batch.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? RequestedAt { get; init; }

    /// <summary>How far it is.</summary>
    public OperationStatus Status { get; init; }

    /// <summary>What it waits for before it starts, in a person's words; null when it waits for nothing but its turn.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? WaitingFor { get; init; }

    /// <summary>Whether a person wants it ended. It may end well all the same, if it was nearly done.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool CancelRequested { get; init; }

    /// <summary>When it started, by the host's clock; null when it has not.</summary>
    public DateTimeOffset? StartedAt { get; init; }

    /// <summary>When it ended, by the host's clock where the host said so; null while it has not.</summary>
    public DateTimeOffset? CompletedAt { get; init; }

    /// <summary>When the server learned of its end, by the server's clock; null while it has not ended.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? ReportedAt { get; init; }

    /// <summary>The script's exit code; null when it did not run to its end.</summary>
    public int? ExitCode { get; init; }

    /// <summary>Why it did not succeed; null otherwise.</summary>
    public Refusal? Failure { get; init; }

    /// <summary>What the script found; null when it said nothing readable.</summary>
    public PatchFindings? Findings { get; init; }

    /// <summary>What its agent could not put back as it was before; null when nothing was left. It says nothing about success.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Warning { get; init; }

    /// <summary>What its protection did and found; null without one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Evidence? Evidence { get; init; }

    /// <summary>How the commands before and after it have ended, in order; null when none was due.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<CommandRun>? Commands { get; init; }

    /// <summary>What server and host see in the way of a release upgrade; null for nothing. Its findings have more.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<Obstacle>? Obstacles { get; init; }

    /// <summary>What the update did to a copy; null when none was tried.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RehearsalReport? Rehearsal { get; init; }

    /// <summary>How far it is, or was at its end; null when it has no steps.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public StepProgress? Steps { get; init; }

    /// <summary>Of a later look, an acceptance, a revert or a rollback by hand: the update that it is about; null for other work.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JobId? Follows { get; init; }

    /// <summary>Of a rollback by hand: the updates that it takes back, newest first; null for other work.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<UndoneUpdate>? Undoes { get; init; }

    /// <summary>True for a rollback that restores a backup.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRestore { get; init; }

    /// <summary>What a diagnosis found; null when it is none, or has not ended.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Diagnosis? Diagnosis { get; init; }

    /// <summary>Of a diagnosis that runs <c>pve8to9</c> instead of the usual checks: that run; null for all other work.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UpgradeCheck? UpgradeCheck { get; init; }

    /// <summary>What the agent said after the server had given up waiting for it; null when it said nothing. The status stays as it was.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public LateAnswer? LateAnswer { get; init; }

    /// <summary>Whether this is a restart that was not over in its time.</summary>
    [JsonIgnore]
    public bool IsTimedOutReboot =>
        this is { Work: WorkKind.Reboot, Status: OperationStatus.Failed, Failure.Code: OperationMachine.Timeout };

    // A released flag: see those of the options.
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool Accepts { get; init; }

    // Like the released flags, it follows from the kind of work.
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool Reverts { get; init; }

    // Data formats 1 and 2 have no origin. There, this name is the only mark of an automatic check.
    private OperationOrigin OriginOfOlderRecord()
    {
        if (Campaign is not null)
        {
            return OperationOrigin.Campaign;
        }

        return RequestedBy is AutomaticCheck ? OperationOrigin.Automatic : OperationOrigin.Person;
    }
}

/// <summary>An end that came when nobody waited for it any more.</summary>
/// <param name="Outcome">How it ended, as the agent says.</param>
/// <param name="Detail">In a person's words; null when there is nothing to say.</param>
/// <param name="At">When it was heard, by the server's clock.</param>
public sealed record LateAnswer(JobOutcome Outcome, string? Detail, DateTimeOffset At);

/// <summary>The lists of operations in the API. <see cref="WorkKind"/> says more exactly what one does.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<OperationKind>))]
public enum OperationKind
{
    /// <summary>Lists or installs updates.</summary>
    [JsonStringEnumMemberName("patch")]
    Patch,

    /// <summary>Restarts it.</summary>
    [JsonStringEnumMemberName("reboot")]
    Reboot,

    /// <summary>Looks why it can't be patched.</summary>
    [JsonStringEnumMemberName("diagnosis")]
    Diagnosis,

    /// <summary>Something else that a campaign does: maintenance mode, Ceph's flags, a guest moved, shut down or started.</summary>
    [JsonStringEnumMemberName("campaign-step")]
    CampaignStep,

    /// <summary>Upgrades its agent.</summary>
    [JsonStringEnumMemberName("agent-upgrade")]
    AgentUpgrade,

    /// <summary>Makes or removes a snapshot, or probes, for the update of a VM with its own agent.</summary>
    [JsonStringEnumMemberName("protection-step")]
    ProtectionStep,

    /// <summary>Takes it back to a snapshot or backup.</summary>
    [JsonStringEnumMemberName("rollback")]
    Rollback,

    /// <summary>Mails a notification to its root.</summary>
    [JsonStringEnumMemberName("notification")]
    Notification,
}

/// <summary>A persistent package exception as it stood when an operation was asked for.</summary>
/// <param name="Id">The exception.</param>
/// <param name="PackageNames">Names and globs.</param>
/// <param name="Reason">Why, as a person said; null when nobody did.</param>
public sealed record AppliedHold(string Id, IReadOnlyList<string> PackageNames, string? Reason)
{
    /// <summary>The versions that were rolled back; null for a person's exception.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? Versions { get; init; }

    /// <summary>True when a rollback has made it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsOfRollback { get; init; }

    /// <summary>Its end; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? ExpiresAt { get; init; }
}

/// <summary>How far an operation is.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<OperationStatus>))]
public enum OperationStatus
{
    /// <summary>Stored; the agent has not started it (it may be offline).</summary>
    [JsonStringEnumMemberName("pending")]
    Pending,

    /// <summary>The agent has started it.</summary>
    [JsonStringEnumMemberName("running")]
    Running,

    /// <summary>Final: everything asked for was done.</summary>
    [JsonStringEnumMemberName("succeeded")]
    Succeeded,

    /// <summary>Final: it was not, or not all of it.</summary>
    [JsonStringEnumMemberName("failed")]
    Failed,

    /// <summary>Final: it was started and nobody knows how it ended.</summary>
    [JsonStringEnumMemberName("interrupted")]
    Interrupted,

    /// <summary>Final: a person ended it.</summary>
    [JsonStringEnumMemberName("cancelled")]
    Cancelled,
}

/// <summary>What an operation's target printed.</summary>
/// <param name="StandardOutput">Standard output as far as kept.</param>
/// <param name="StandardError">Standard error as far as kept.</param>
public sealed record OperationOutput(string StandardOutput, string StandardError);
