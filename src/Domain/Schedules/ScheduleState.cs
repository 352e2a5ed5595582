using System.Text.Json.Serialization;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Schedules;

/// <summary>The runs of one schedule.</summary>
public sealed record ScheduleState
{
    /// <summary>The start of the last window that is used up. It never goes back, so no window is run twice.</summary>
    public DateTimeOffset Handled { get; init; }

    /// <summary>The run that has not ended; null between runs.</summary>
    public ScheduleRun? Run { get; init; }

    /// <summary>Ended runs, newest first.</summary>
    public IReadOnlyList<ScheduleRun> Past { get; init; } = [];

    /// <summary>The targets that the last run left out, in its order.</summary>
    public IReadOnlyList<string> First { get; init; } = [];

    /// <summary>The versions installed and the failures, oldest first, for the next ring.</summary>
    public IReadOnlyList<RingResult> Trials { get; init; } = [];

    /// <summary>The newest ended run that the audit log has.</summary>
    public JobId? Reported { get; init; }

    /// <summary>Why and since when it starts nothing; null while it works.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Standstill? Standstill { get; init; }

    /// <summary>The download for the next or present window; null when there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ScheduleDownload? Download { get; init; }
}

/// <summary>One window of a schedule.</summary>
/// <param name="Id">The run.</param>
/// <param name="Schedule">The schedule as it was when the run began.</param>
/// <param name="Window">The window.</param>
/// <param name="BegunAt">The time at which the server took it up.</param>
public sealed record ScheduleRun(JobId Id, Schedule Schedule, Period Window, DateTimeOffset BegunAt)
{
    /// <summary>Its progress.</summary>
    public RunStatus Status { get; init; }

    /// <summary>True when a person started it outside its times.</summary>
    public bool IsExtra { get; init; }

    /// <summary>The reason why it did nothing; null otherwise.</summary>
    public Refusal? Reason { get; init; }

    /// <summary>Its targets in the order of their start.</summary>
    public IReadOnlyList<RunTarget> Targets { get; init; } = [];

    /// <summary>The number of machines that are no targets, since they are known to need no fix of an exploited vulnerability.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Unaffected { get; init; }

    /// <summary>The batch of its dry runs, then of its work; null for none.</summary>
    public JobId? Batch { get; init; }

    /// <summary>The batch of its work, once <see cref="Batch"/> is that of its <see cref="SecondTries"/>; null until then.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JobId? FirstBatch { get; init; }

    /// <summary>The guests that the health checks after it have found broken or have repaired; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<RunCheckResult>? CheckResults { get; init; }

    /// <summary>The number of rounds of dry runs so far.</summary>
    public int Round { get; init; }

    /// <summary>The person who approved or rejected the plan.</summary>
    public string? AnsweredBy { get; init; }

    /// <summary>The time at which its work was released. A clock that is set back starts nothing before that.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? StartedAt { get; init; }

    /// <summary>Its end.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>The targets that are not decided yet.</summary>
    [JsonIgnore]
    public IEnumerable<RunTarget> Open => Targets.Where(target => target.IsOpen);

    /// <summary>Changes the targets that are not decided yet; the same run when none changes.</summary>
    public ScheduleRun WithOpen(Func<RunTarget, RunTarget> change)
    {
        RunTarget[] next = [.. Targets.Select(target => target.IsOpen ? change(target) : target)];
        if (next.SequenceEqual(Targets))
        {
            return this;
        }

        return this with { Targets = next };
    }
}

/// <summary>One machine of a run, or one source of it: see <see cref="RunMachines"/>.</summary>
/// <param name="Id">Its id in the API; of a VM with an agent inside, that agent's.</param>
/// <param name="Name">Its name.</param>
/// <param name="Via">The node whose agent does the work.</param>
public sealed record RunTarget(string Id, string Name, NodeKey Via)
{
    /// <summary>The guest; null when the node itself is the target.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Vmid? Vmid { get; init; }

    /// <summary>The cluster of the VM that a machine is inside; null for others.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ClusterId? Around { get; init; }

    /// <summary>The source that this task is for; null in a schedule of packages alone.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Source { get; init; }

    /// <summary>Its distribution and release. A version is tested for this system alone.</summary>
    public string System { get; init; } = string.Empty;

    /// <summary>True when its package manager can be held to older versions.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool CanPin { get; init; }

    /// <summary>Its groups; for a rolling update, those of all machines of its cluster.</summary>
    public IReadOnlyList<string> Groups { get; init; } = [];

    /// <summary>The time that its work takes.</summary>
    public Estimate Takes { get; init; } = new(0, 0);

    /// <summary>True when the last run left it out.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsFirst { get; init; }

    /// <summary>Its progress.</summary>
    public TargetStatus Status { get; init; }

    /// <summary>The reason why it was skipped or failed, or is being withdrawn.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Refusal? Reason { get; init; }

    /// <summary>Its operation, or its cluster's campaign: given before either starts, so that starting twice is starting once.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JobId? Work { get; init; }

    /// <summary>The last moment for that work to begin.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? StartBy { get; init; }

    /// <summary>The dry run that lists what is installed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JobId? Plan { get; init; }

    /// <summary>The number of packages planned, then installed; null when not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Packages { get; init; }

    /// <summary>The first of those packages by name, security updates first; null when not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Items { get; init; }

    /// <summary>True when its plan has a new application version that may be installed in isolation.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool MayIsolate { get; init; }

    /// <summary>How its own task has repaired it after a bad update, in whole sentences; null if it has not.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Repair { get; init; }

    /// <summary>The warnings of its update that the report repeats, such as an interrupted job; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<Refusal>? Notices { get; init; }

    /// <summary>Whether the plan expects a node to reboot; null without a forecast.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RebootOutlook? RebootOutlook { get; init; }

    /// <summary>True for a node that the run has rebooted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool WasRebooted { get; init; }

    /// <summary>The details of a node's reboot, as expected and then as it happened, in whole sentences.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Reboot { get; init; }

    /// <summary>The number of updates that were left alone for a hold.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Held { get; init; }

    /// <summary>What has become of its update, as its ledger said last; null while there is no ended one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UpdateOutcome? Outcome { get; init; }

    /// <summary>The limits that the ring sets; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Pins? Pins { get; init; }

    /// <summary>The fixes of exploited vulnerabilities that it is limited to; null in other schedules.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<WantedFix>? Fixes { get; init; }

    /// <summary>Of one of the <see cref="SecondTries"/>: the security fixes that it is limited to. Null for any other target.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? SecondTryOf { get; init; }

    /// <summary>True until it has succeeded, failed or was skipped.</summary>
    [JsonIgnore]
    public bool IsOpen => Status is TargetStatus.Waiting or TargetStatus.Running;

    /// <summary>True when it is in this cluster, or is this machine.</summary>
    public bool IsIn(ClusterId cluster) => Via.Cluster == cluster || Around == cluster;

    /// <summary>Skips it if there is a reason.</summary>
    public RunTarget Skip(Refusal? reason)
    {
        if (reason is null)
        {
            return this;
        }

        return this with { Status = TargetStatus.Skipped, Reason = reason };
    }
}

/// <summary>The progress of a run.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<RunStatus>))]
public enum RunStatus
{
    /// <summary>Its targets are being selected.</summary>
    [JsonStringEnumMemberName("starting")]
    Starting,

    /// <summary>Dry runs list what it would install.</summary>
    [JsonStringEnumMemberName("planning")]
    Planning,

    /// <summary>Its plan waits for a person.</summary>
    [JsonStringEnumMemberName("awaiting-approval")]
    AwaitingApproval,

    /// <summary>It waits for its window.</summary>
    [JsonStringEnumMemberName("ready")]
    Ready,

    /// <summary>A person said no; it ends when its window opens.</summary>
    [JsonStringEnumMemberName("rejected")]
    Rejected,

    /// <summary>Its work is under way.</summary>
    [JsonStringEnumMemberName("running")]
    Running,

    /// <summary>Final: each target has succeeded, failed or was skipped.</summary>
    [JsonStringEnumMemberName("completed")]
    Completed,

    /// <summary>Final: it did nothing.</summary>
    [JsonStringEnumMemberName("skipped")]
    Skipped,
}

/// <summary>The progress of a run's target.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<TargetStatus>))]
public enum TargetStatus
{
    /// <summary>Not begun.</summary>
    [JsonStringEnumMemberName("waiting")]
    Waiting,

    /// <summary>Under way.</summary>
    [JsonStringEnumMemberName("running")]
    Running,

    /// <summary>Final: done, or nothing was to do.</summary>
    [JsonStringEnumMemberName("succeeded")]
    Succeeded,

    /// <summary>Final: tried without success.</summary>
    [JsonStringEnumMemberName("failed")]
    Failed,

    /// <summary>Final: not tried.</summary>
    [JsonStringEnumMemberName("skipped")]
    Skipped,
}
