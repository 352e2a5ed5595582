using System.Text.Json.Serialization;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Operations;

/// <summary>A request for a check or an installation.</summary>
public sealed record PatchOrder : PatchOptions
{
    /// <summary>How long a patch may take if nobody says otherwise. An hour is far beyond a slow mirror and short of a lost night.</summary>
    public const int UsualTimeoutSeconds = 3600;

    /// <summary>The same for a release upgrade and for a rehearsal, which replace every package or copy a whole container.</summary>
    public const int LongTimeoutSeconds = 4 * 3600;

    /// <summary>How long a locked guest is waited for if nobody says otherwise: most snapshots and backups of a container end within it.</summary>
    public const int UsualWaitSeconds = 900;

    /// <summary>How long a machine keeps a download for which no installation is planned.</summary>
    public static readonly TimeSpan UsualDownloadLife = TimeSpan.FromDays(7);

    /// <summary>An order with the usual options.</summary>
    [JsonConstructor]
    public PatchOrder(PatchMode mode, IReadOnlyList<string> exclusions, string requestedBy)
        : this(new PatchOptions(), mode, exclusions, requestedBy)
    {
    }

    /// <summary>An order for a kind of work, with the usual options.</summary>
    public PatchOrder(WorkKind work, string requestedBy)
        : this(PatchMode.DryRun, [], requestedBy)
    {
        Work = work;
        RestartServices = work is WorkKind.ServiceRestart;
    }

    /// <summary>An order with the options of another request, such as a campaign's.</summary>
    public PatchOrder(PatchOptions options, PatchMode mode, IReadOnlyList<string> exclusions, string requestedBy)
        : base(options)
    {
        Mode = mode;
        Exclusions = exclusions;
        RequestedBy = requestedBy;
    }

    /// <summary>What is asked for. It is read last, since it gives the released fields their values.</summary>
    [JsonPropertyOrder(1)]
    public WorkKind Work
    {
        get => field is WorkKind.Reboot ? field : StoredWork.KindOf(this, Mode);
        init
        {
            if (value != Work)
            {
                field = value is WorkKind.Reboot ? value : default;
                FlagsOf = value;
                Mode = value is WorkKind.ServiceRestart ? PatchMode.Apply : StoredWork.FieldsOf(value).Mode ?? PatchMode.DryRun;
            }
        }
    }

    /// <summary>The mode in which its script runs.</summary>
    public PatchMode Mode { get; init; }

    /// <summary>Valid <see cref="PackagePattern"/>s.</summary>
    public IReadOnlyList<string> Exclusions
    {
        get => StoredWork.Asked(this, field);
        init
        {
            field = StoredWork.Asked(value);
            Only = JobExclusions.NamedIn(value) ?? Only;
            ExploitedOnly = ExploitedOnly || StoredWork.SaysNoPackages(value);
        }
    }

    /// <summary>The items that its one machine is limited to: of <see cref="Packages"/>, or of its plan. Null for all.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Only { get; init; }

    /// <summary>Who asks.</summary>
    public string RequestedBy { get; init; }

    /// <inheritdoc cref="OperationRecord.Origin"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public OperationOrigin Origin { get; init; }

    /// <inheritdoc cref="OperationRecord.IsScheduledCheck"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsScheduledCheck { get; init; }

    /// <summary>For restarts: whether each machine is looked into first, and left running if something would not come back.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ChecksRestart { get; init; }

    /// <summary>With <see cref="ChecksRestart"/>: whether the guest that the server runs in is rebooted too, after all others.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RebootsServer { get; init; }

    /// <summary>How long it may run, 1 to 86400 seconds.</summary>
    public int TimeoutSeconds { get; init; } = UsualTimeoutSeconds;

    /// <summary>How long a locked guest is waited for, 0 to 86400 seconds.</summary>
    public int WaitSeconds { get; init; } = UsualWaitSeconds;

    /// <summary>The dry run it is approved from; null when it is not.</summary>
    public PinnedPlan? Plan { get; init; }

    /// <summary>The batch it is part of; null when it is asked for alone.</summary>
    public JobId? Batch { get; init; }

    /// <summary>The campaign it is part of; null when it is part of none.</summary>
    public JobId? Campaign { get; init; }

    /// <summary>When its batch was asked for; null without one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? RequestedAt { get; init; }

    /// <summary>When it is too late to begin; null for never.</summary>
    public DateTimeOffset? StartBy { get; init; }

    /// <summary>When a batch begins; null for at once.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? StartAt { get; init; }

    /// <summary>When a machine may remove a download; null for <see cref="UsualDownloadLife"/> after its request.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? KeepDownloadUntil { get; init; }

    /// <summary>The packages that are wanted on any of its machines; null for all.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Packages { get; init; }

    /// <summary>Whether a dry run looks for <see cref="Packages"/> that the last check does not list, and is not refused.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AskRepositories { get; init; }

    /// <summary>The fixes that its named packages must reach. Only a schedule's are set before the machine is looked at.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<WantedFix>? Fixes { get; init; }

    /// <summary>
    /// All sources of a batch or schedule that has several, beginning with <see cref="PatchOptions.Source"/>; null for that alone.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Sources { get; init; }

    /// <summary>Why services are restarted; null when nobody said.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Reason { get; init; }

    /// <summary>The order for exactly what a dry run of the target listed, or why that run is no plan.</summary>
    public Outcome<PatchOrder> HeldTo(JobId id, OperationRecord? run, string target)
    {
        var plan = PinnedPlan.Of(id, run, target);
        if (plan.IsRefused)
        {
            return plan.Refusal;
        }

        if (Work.IsOfRelease() != run!.Work.IsOfRelease())
        {
            return PinnedPlan.OfAnotherSource(id);
        }

        var order = (PatchOrder)WithOptionsOfPlan(run, Work);
        return order with { Plan = plan.Value, Exclusions = [.. Exclusions.Union(run.Exclusions)], Only = run.Only ?? Only };
    }

    internal PatchJob JobOf(JobId id, PatchRoute route, ScriptReference script, DateTimeOffset now)
    {
        var exclusions = JobExclusions.Of(this);
        PatchJob job = route switch
        {
            { Vmid: null } => new PatchHost(id, TimeoutSeconds, Mode, exclusions, script),
            { Vmid: { } vmid, Type: GuestType.Lxc } =>
                new PatchGuest(id, TimeoutSeconds, vmid, Mode, exclusions, script) { WaitSeconds = WaitSeconds },
            { Vmid: { } vmid } => new PatchVm(id, TimeoutSeconds, vmid, Mode, exclusions, script) { WaitSeconds = WaitSeconds },
        };
        job = For(job with { Source = Source is SourceName.Packages ? null : Source }, Work) with { StartBy = StartBy };
        if (Work is WorkKind.Download)
        {
            // It has the options of its plan. The fingerprint is for the installation, which alone has something to refuse.
            return job with { Gentle = true, KeepDownloadUntil = KeepDownloadUntil ?? now + UsualDownloadLife };
        }

        return job with { Plan = Plan?.Fingerprint, Gentle = Origin is OperationOrigin.Automatic || IsScheduledCheck };
    }
}

/// <summary>A dry run that a person has approved.</summary>
/// <param name="Operation">The dry run.</param>
/// <param name="Fingerprint">What it listed, as <see cref="PlanFingerprint"/>.</param>
public sealed record PinnedPlan(JobId Operation, string Fingerprint)
{
    /// <summary>The applications that it has shown as due, with their addresses; null for another source.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ApplicationOrder>? Applications { get; init; }

    /// <summary>The refusal of a release upgrade with the plan of another source, and the other way round.</summary>
    public static Refusal OfAnotherSource(JobId id) =>
        new("plan-of-another-source", $"Check {id} is of another source than this request. Name the source of the check.");

    /// <summary>The plan that a dry run is for a target, or why it is none.</summary>
    /// <param name="id">The dry run's id as it was given.</param>
    /// <param name="run">The operation of that id; null when there is none.</param>
    /// <param name="target">The target's id.</param>
    public static Outcome<PinnedPlan> Of(JobId id, OperationRecord? run, string target) => run switch
    {
        null => new Refusal("plan-not-found", $"There is no task {id} to use as the plan. It may be too old for the history."),
        { Mode: not PatchMode.DryRun } =>
            new Refusal("plan-not-a-dry-run", $"Task {id} is not a check for updates, so it can't be the plan."),
        _ when run.Target != target => new Refusal("plan-of-another-target", $"Task {id} is a check of {run.Target}, not of {target}."),
        _ when !run.Status.IsFinal() => new Refusal("plan-not-ended", $"Check {id} has not ended yet."),
        _ when run.AllObstacles.FirstOrDefault(obstacle => obstacle.Blocks) is { } blocking =>
            new Refusal(JobCode.UpgradeBlocked, $"{blocking.Message} {blocking.Cure} Then make a new plan."),
        { Status: not OperationStatus.Succeeded } when run.Work.IsRehearsal() => new Refusal(
            "plan-failed",
            $"Rehearsal {id} did not succeed, so it can't be the plan. To install regardless, use a check without rehearse."),
        { Status: not OperationStatus.Succeeded } or { Findings: null } =>
            new Refusal("plan-failed", $"Check {id} did not succeed, so it has no list of packages."),
        _ => new PinnedPlan(
            id,
            PlanFingerprint.Of(run.Findings.Packages.Select(package => (package.Name, package.To)), run.Findings.Removed))
        {
            Applications = ApplicationRun.PlannedBy(run),
        },
    };
}
