using System.Text.Json.Serialization;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Schedules;

/// <summary>A run without its targets.</summary>
/// <param name="Id">The run.</param>
/// <param name="Status">Its progress.</param>
/// <param name="Start">The start of its window.</param>
/// <param name="End">The end of its window.</param>
public sealed record RunSummary(JobId Id, RunStatus Status, DateTimeOffset Start, DateTimeOffset End)
{
    private const int MostNamed = 5;

    /// <summary>The number of its machines. One with several sources counts once, by the task that has come off worst.</summary>
    public int Total { get; init; }

    /// <summary>The number that have succeeded.</summary>
    public int Succeeded { get; init; }

    /// <summary>Of a run that installs: the number of those that have got updates, and still have them without harm.</summary>
    public int Updated { get; init; }

    /// <summary>The number of those that have got nothing, since all their updates are held.</summary>
    public int OnlyHeld { get; init; }

    /// <summary>The number of those that have turned worse since.</summary>
    [JsonPropertyName("worse")]
    public int Unhealthy { get; init; }

    /// <summary>The number of those that a person has rolled back since.</summary>
    public int RolledBack { get; init; }

    /// <summary>The number that have failed.</summary>
    public int Failed { get; init; }

    /// <summary>The number that were skipped.</summary>
    public int Skipped { get; init; }

    /// <summary>
    /// The number of those that were skipped on purpose: for a freeze or pause, since a ring has tested none of their updates,
    /// since only a rolling update restarts a host, or since their applications may not be updated. With <c>exploited_only</c> also those
    /// whose vulnerabilities are not known, as long as those of others are.
    /// </summary>
    public int Postponed { get; init; }

    /// <summary>With <c>exploited_only</c>: the number of machines that needed no fix. They are not in the total.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Unaffected { get; init; }

    /// <summary>The reason why it did nothing; null otherwise.</summary>
    public Refusal? Reason { get; init; }

    /// <summary>When it has ended without a success: the most frequent reason of its machines. Missing otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Refusal? Cause { get; init; }

    /// <summary>The person who approved or rejected its plan.</summary>
    public string? AnsweredBy { get; init; }

    /// <summary>Its end.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>The first five machines that its plan is for, while that waits for approval; missing otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? AskedFor { get; init; }

    /// <summary>What reboots and for how long, while its plan waits for approval; missing if nothing does.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Reboots { get; init; }

    /// <summary>All this for a person, such as "12 updated, 1 failed".</summary>
    public string Text { get; init; } = string.Empty;

    /// <summary>Sums up a run.</summary>
    public static RunSummary Of(ScheduleRun run)
    {
        var machines = RunMachines.Of(run.Targets);
        var counts = machines.CountBy(machine => machine.Status).ToDictionary();
        var unknown = machines.Count(machine => machine.Reason?.Code is ExploitedFixes.Unknown);
        var results = machines.Where(machine => run.Schedule.Installs && machine.Status is TargetStatus.Succeeded)
            .CountBy(RunMachines.ResultOf).ToDictionary();
        string[]? askedFor = null;
        if (run.Status is RunStatus.AwaitingApproval)
        {
            askedFor = [.. run.Open.DistinctBy(target => target.Id).Take(MostNamed).Select(target => target.Name)];
        }

        return new(run.Id, run.Status, run.Window.Start, run.Window.End)
        {
            AskedFor = askedFor,
            Reboots = askedFor is null ? null : PlanReport.SummarizeReboots(run),
            Total = machines.Length,
            Succeeded = counts.GetValueOrDefault(TargetStatus.Succeeded),
            Updated = results.GetValueOrDefault(TargetResult.Updated),
            OnlyHeld = results.GetValueOrDefault(TargetResult.Held),
            Unhealthy = results.GetValueOrDefault(TargetResult.Unhealthy),
            RolledBack = results.GetValueOrDefault(TargetResult.RolledBack),
            Failed = counts.GetValueOrDefault(TargetStatus.Failed),
            Skipped = counts.GetValueOrDefault(TargetStatus.Skipped),
            Postponed = machines.Count(RunMachines.IsOnPurpose) + (run.Unaffected > 0 ? unknown : 0),
            Unaffected = run.Unaffected,
            Reason = run.Reason,
            Cause = CauseOf(run, machines),
            AnsweredBy = run.AnsweredBy,
            EndedAt = run.EndedAt,
            Text = Describe() + SecondTries.Summary(run) + RunHealth.Summarize(run),
        };

        string Describe()
        {
            if (run.Status is RunStatus.Starting)
            {
                return run.Schedule.RebootsOldCode ? "waiting for installations and health checks to end" : "waiting for nodes to report";
            }

            if (run.Reason is { } reason)
            {
                return CatchUp.Explain(run, reason);
            }

            if (machines is [] && run.Unaffected > 0)
            {
                return "no exploited vulnerability with a fix was found";
            }

            if (unknown > 0)
            {
                return $"{Counted(machines)} (the vulnerabilities of {unknown} are not known)";
            }

            var sources = run.Targets.Where(target => target is { Source: not null, SecondTryOf: null }).ToLookup(target => target.Source!);
            if (sources.Count is 0)
            {
                return Counted(machines);
            }

            if (sources.Count is 1)
            {
                return $"{Counted(machines)} ({sources.First().Key})";
            }

            var each = run.Schedule.Patch.SourceNames().Where(sources.Contains).Select(source => $"{source}: {Counted(sources[source])}");
            return $"{Counted(machines)} ({string.Join("; ", each)})";
        }

        string Counted(IEnumerable<RunTarget> targets)
        {
            var parts = targets.GroupBy(target => target.Status).OrderBy(alike => alike.Key).SelectMany(Called);
            return string.Join(", ", parts.DefaultIfEmpty("no machines"));
        }

        IEnumerable<string> Called(IGrouping<TargetStatus, RunTarget> alike) => (alike.Key, run.Schedule.Action) switch
        {
            (TargetStatus.Succeeded, ScheduleAction.Check) => [$"{alike.Count()} checked"],
            (TargetStatus.Succeeded, ScheduleAction.Reboot) => [$"{alike.Count()} rebooted"],
            (TargetStatus.Succeeded, _) => Installed(alike.ToLookup(RunMachines.ResultOf)),
            _ => [$"{alike.Count()} {alike.Key}".ToLowerInvariant()],
        };
    }

    private static IEnumerable<string> Installed(ILookup<TargetResult, RunTarget> results)
    {
        var held = results[TargetResult.Held].ToArray();
        var withoutUpdates = results[TargetResult.NothingToInstall];
        (int Count, string Words)[] parts =
        [
            (results[TargetResult.Updated].Count(), "updated"),
            (withoutUpdates.Count(target => target.WasRebooted), "rebooted"),
            (withoutUpdates.Count(target => !target.WasRebooted), "already up to date"),
            (held.Length, $"with {Wording.Count(held.Sum(target => target.Held), "update")} on hold"),
            (results[TargetResult.Unhealthy].Count(), "became unhealthy"),
            (results[TargetResult.RolledBack].Count(), "rolled back"),
        ];
        return parts.Where(part => part.Count > 0).Select(part => $"{part.Count} {part.Words}");
    }

    private static Refusal? CauseOf(ScheduleRun run, RunTarget[] machines)
    {
        if (run.EndedAt is null || run.Reason is not null || machines.Any(machine => machine.Status is TargetStatus.Succeeded))
        {
            return null;
        }

        var reasons = machines.Where(machine => !RunMachines.IsOnPurpose(machine)).Select(machine => machine.Reason).OfType<Refusal>();
        return reasons.GroupBy(reason => reason.Code).MaxBy(alike => (alike.Key is not ExploitedFixes.Unknown, alike.Count()))?.First();
    }
}
