using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Guests;

/// <summary>
/// An update that is not known to be good yet. Either its second look is still to come, or it has made its machine worse. The snapshot
/// before it stays for as long as this does.
/// </summary>
/// <param name="Update">The update. Its probes from before say what "well" means.</param>
/// <param name="Since">When the update ended, or when the machine was found to be worse; by the server's clock.</param>
/// <param name="LookAt">When the machine is probed next.</param>
/// <param name="Probes">The names of the probes in question.</param>
public sealed record UpdateWatch(JobId Update, DateTimeOffset Since, DateTimeOffset LookAt, IReadOnlyList<string> Probes)
{
    /// <summary>The refusal of automatic work on a machine that is worse.</summary>
    public const string StillUnhealthy = "still-worse";

    /// <summary>What is wrong with the machine; null while it only waits for its second look.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Problem { get; init; }

    /// <summary>True when <see cref="Update"/> has installed nothing. It has no snapshot then.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsOfRestart { get; init; }

    /// <summary>True when <see cref="Update"/> is the health check after a run: the cause is probably in another guest.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsAfterRun { get; init; }

    /// <summary>True while only reloads fail, so that nothing is down yet.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsStillServing { get; init; }

    /// <summary>True when the checks still failed after the rollback, or a node's revert, so that the update is not the cause.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsCleared { get; init; }

    /// <summary>Later work on the machine that is in question together with <see cref="Update"/>; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<JobId>? Joined { get; init; }

    /// <summary>True when the failure was found after the update's own task had ended, so that a repair has yet to be tried.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRepairDue { get; init; }

    /// <summary>True after a repair that seemed to help, until the next health checks confirm or refute that.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRepaired { get; init; }

    /// <summary>How many repairs have seemed to help by restarting or reverting something.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Repairs { get; init; }

    /// <summary>True when the machine has booted in or since <see cref="Update"/>, so that older updates are suspects too.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasBooted { get; init; }

    /// <summary>The automatic repairs that have failed or reverted something, oldest first; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<RepairAttempt>? Attempts { get; init; }

    /// <summary>True when a repair has ended without fixing the machine.</summary>
    [JsonIgnore]
    public bool HasFailedRepair => Attempts?.Any(attempt => attempt.HasFailed) is true;

    /// <summary>All work that is in question.</summary>
    [JsonIgnore]
    public IEnumerable<JobId> Updates => (Joined ?? []).Prepend(Update);

    /// <summary>True when the machine is worse than before the update.</summary>
    [JsonIgnore]
    public bool IsUnhealthy => Problem is not null;

    /// <summary>The failure that stays in sight; null unless the machine is worse.</summary>
    [JsonIgnore]
    public FailedPatch? Failure => Problem is null ? null : new(Update, new(Code, Problem));

    /// <summary>The code of <see cref="Failure"/>.</summary>
    [JsonIgnore]
    public string Code
    {
        get
        {
            if (IsAfterRun)
            {
                return JobCode.UnhealthyAfterRun;
            }

            return IsStillServing ? JobCode.ReloadFailed : JobCode.ProbeFailed;
        }
    }

    /// <summary>True when a repair is to start. After a day, the owner has heard of the failure and may be working on it.</summary>
    public bool NeedsRepair(DateTimeOffset now) => IsRepairDue && now - Since < TimeSpan.FromDays(1);

    /// <summary>Says why schedules and campaigns leave the machine alone; null unless it is worse.</summary>
    public Refusal? LeftAlone(string name)
    {
        if (!IsUnhealthy)
        {
            return null;
        }

        if (IsAfterRun)
        {
            return new(StillUnhealthy, $"{name} fails its health checks since an earlier run. Fix it, or accept its state on its page.");
        }

        return new(
            StillUnhealthy, $"{name} has been unhealthy since update {Update}. Fix it, roll it back, or accept its state on its page.");
    }
}

/// <summary>An automatic repair of a late failure.</summary>
/// <param name="Task">Its task, which also names its hold.</param>
/// <param name="Update">The update that it examined.</param>
/// <param name="HasFailed">True when the health checks still failed at its end.</param>
public sealed record RepairAttempt(JobId Task, JobId Update, bool HasFailed);
