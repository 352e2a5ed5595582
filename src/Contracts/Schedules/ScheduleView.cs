using System.Text.Json.Serialization;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Contracts.Schedules;

/// <summary>A schedule as shown.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Spec">Its settings, as <c>PUT</c> takes them.</param>
/// <param name="Owner">The person with whose rights it acts.</param>
/// <param name="Notice">The reason why it starts nothing: switched off, suspended, paused, or stopped by its ring or a calendar.</param>
/// <param name="Next">Its next window; null while it is switched off.</param>
/// <param name="Current">The run that has not ended.</param>
/// <param name="Last">The newest run that has ended.</param>
public sealed record ScheduleView(
    string Name, ScheduleSpec Spec, string Owner, Refusal? Notice, ComingRun? Next, RunSummary? Current, RunSummary? Last)
{
    /// <summary>What the server has understood of its <c>when</c>.</summary>
    public UnderstoodTimes? Understood { get; init; }

    /// <summary>Its guests that can't have their protection, each with the cause and the choices.</summary>
    public IReadOnlyList<ProtectionGap> Unprotected { get; init; } = [];

    /// <summary>Its guests by what they have against a bad update; missing when it updates none, and where it is partial.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public WaysBack? WaysBack { get; init; }

    /// <summary>The sources that were found on its machines, and that it does not update.</summary>
    public IReadOnlyList<string> LeftOut { get; init; } = [];

    /// <summary>The freeze that skips its next window as a whole, or the last of several in a row; missing when none does.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RunFreeze? Frozen { get; init; }

    /// <summary>Says from when a freeze whose calendar is not known stops it, or some of its machines; missing when none does.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Refusal? CalendarNotice { get; init; }

    /// <summary>Its first window that is not frozen as a whole; missing while it is switched off, or when none is known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ComingRun? NextUnfrozen { get; init; }

    /// <summary>
    /// True when it also works in clusters that the caller does not see. Then it can't be changed, its numbers are those of the caller's
    /// clusters, and its settings lack all that chooses machines.
    /// </summary>
    public bool Partial { get; init; }

    /// <summary>The download for its next or present window; missing when there is none, and where the schedule is partial.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DownloadProgress? Download { get; init; }
}

/// <summary>A run with its targets, in the order of their start.</summary>
/// <param name="Run">The run.</param>
/// <param name="Targets">Its targets.</param>
public sealed record RunView(RunSummary Run, IReadOnlyList<RunTargetView> Targets)
{
    /// <summary>Its plan until it starts, and then its report; absent while it has neither.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RunReport? Report { get; init; }

    /// <summary>The guests that the health checks after the run have found broken or have repaired; absent when there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<RunCheckResult>? CheckResults { get; init; }
}

/// <summary>The report that the Overview shows.</summary>
/// <param name="Report">The report; null before the first run.</param>
public sealed record LastReportView(RunReport? Report);

/// <summary>A page of a run's plan.</summary>
/// <param name="Total">The number of machines that the plan is for. A machine is there once for each of its sources.</param>
/// <param name="Machines">Up to 25 of them, in the order of their start.</param>
public sealed record RunPlanView(int Total, IReadOnlyList<PlannedMachine> Machines);

/// <summary>What a run's plan has for one machine.</summary>
/// <param name="AgentId">Its id.</param>
/// <param name="Name">Its name.</param>
/// <param name="Plan">The check that has made its plan.</param>
/// <param name="Packages">The packages that are installed; null when that check is gone, or is not the caller's to see.</param>
/// <param name="Removed">The packages that are removed.</param>
public sealed record PlannedMachine(
    string AgentId, string Name, JobId Plan, IReadOnlyList<PlannedPackage>? Packages, IReadOnlyList<string> Removed)
{
    /// <summary>The source of this part of its plan; absent in a schedule of packages alone.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Source { get; init; }

    /// <summary>The warnings of a release upgrade's plan; absent when there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<Obstacle>? Obstacles { get; init; }
}

/// <summary>A package of a plan.</summary>
/// <param name="Name">Its name.</param>
/// <param name="From">The installed version; null for a new package.</param>
/// <param name="To">The version that is installed.</param>
/// <param name="Security">Whether it is a security update.</param>
public sealed record PlannedPackage(string Name, string? From, string To, bool Security)
{
    /// <summary>What <see cref="To"/> is for an application that is run although its newest version is not known.</summary>
    public const string Unknown = "unknown";

    /// <summary>The image with its tag, or the address of a helper script; absent for a package.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Origin { get; init; }

    /// <summary>The address of the release notes of an image or application; absent if none is known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ReleaseNotes { get; init; }
}

/// <summary>One machine of a run, or one source of it.</summary>
/// <param name="AgentId">Its id.</param>
/// <param name="Name">Its name.</param>
/// <param name="Cluster">Its cluster.</param>
/// <param name="Status">Its progress.</param>
/// <param name="Reason">The reason why it waits, was skipped, or failed.</param>
public sealed record RunTargetView(string AgentId, string Name, ClusterId Cluster, TargetStatus Status, Refusal? Reason)
{
    /// <summary>The source that this task is for; absent in a schedule of packages alone.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Source { get; init; }

    /// <summary>Its operation; null while there is none.</summary>
    public JobId? OperationId { get; init; }

    /// <summary>The campaign that updates a host.</summary>
    public JobId? CampaignId { get; init; }

    /// <summary>The dry run that lists exactly what is installed.</summary>
    public JobId? Plan { get; init; }

    /// <summary>The number of packages planned, then installed.</summary>
    public int? Packages { get; init; }

    /// <summary>The number of updates that were left alone for a hold.</summary>
    public int Held { get; init; }

    /// <summary>What has become of its update; absent while there is no ended one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UpdateOutcome? Outcome { get; init; }

    /// <summary>What it has got from an installation that has succeeded; absent for other tasks.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TargetResult? Result { get; init; }

    /// <summary>The packages left out because the earlier ring has not tested their new version.</summary>
    public IReadOnlyList<string> Untested { get; init; } = [];

    /// <summary>After its update was undone: what has become of the second try with its security fixes. Absent without one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SecondTryView? SecondTry { get; init; }

    internal static RunTargetView[] AllOf(ScheduleRun run) =>
    [
        .. SecondTries.Paired(run).Select(tries => Of(tries.First, run.Schedule) with { SecondTry = SecondTryView.Of(tries.Second) }),
    ];

    internal static RunTargetView Of(RunTarget target, Schedule schedule)
    {
        var work = target.Status is TargetStatus.Waiting ? null : target.Work;
        var hasInstalled = schedule.Installs && target.Status is TargetStatus.Succeeded;
        var isCampaign = schedule.Campaign is not null && (target.Plan is not null || !schedule.NeedsPlan);
        return new(target.Id, target.Name, target.Via.Cluster, target.Status, target.Reason)
        {
            Source = target.Source,
            OperationId = isCampaign ? null : work,
            CampaignId = isCampaign ? work : null,
            Plan = target.Plan,
            Packages = target.Packages,
            Held = target.Held,
            Outcome = target.Outcome,
            Result = hasInstalled ? RunMachines.ResultOf(target) : null,
            Untested = target.Pins?.Excluded ?? [],
        };
    }
}

/// <summary>The installation of the security fixes that came with an update that was undone, and are not held.</summary>
/// <param name="Status">Its progress.</param>
/// <param name="OperationId">Its operation; null while there is none.</param>
/// <param name="Packages">The security fixes.</param>
/// <param name="Text">All this for a person.</param>
public sealed record SecondTryView(TargetStatus Status, JobId? OperationId, IReadOnlyList<string> Packages, string Text)
{
    internal static SecondTryView? Of(RunTarget? second)
    {
        if (second is null)
        {
            return null;
        }

        var work = second.Status is TargetStatus.Waiting ? null : second.Work;
        return new(second.Status, work, second.SecondTryOf!, SecondTries.Describe(second));
    }
}
