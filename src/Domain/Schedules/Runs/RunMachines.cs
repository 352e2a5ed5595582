using System.Text.Json.Serialization;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Schedules;

/// <summary>A run has a target for each source of a machine. What counts machines, or adds up their time, asks here.</summary>
public static class RunMachines
{
    /// <summary>Gives one target for each machine: the one that says most about it, with the time of all its open ones.</summary>
    public static RunTarget[] Of(IEnumerable<RunTarget> targets) =>
    [
        .. targets.GroupBy(target => target.Id).SelectMany(tasks => HasSeveral(tasks) ? [Merged([.. tasks])] : tasks.ToArray()),
    ];

    /// <summary>
    /// True for a machine that is left out by its policy, because its agent only watches or because a nightly run can't update it, and
    /// for applications that are too new or whose commands are not allowed.
    /// </summary>
    public static bool IsNotAllowed(RunTarget target) => target.Status is TargetStatus.Skipped && target.Reason?.Code switch
    {
        JobCode.WatchOnly or UpdatePolicies.RefusalCode or MinimumAge.RefusalCode or NightlyRuns.LeftOut => true,
        JobCode.CommandsNotAllowed => UpdateSourceKind.Of(target.Source).NeedsCommands,
        _ => false,
    };

    /// <summary>True for a target that is skipped as people have set it up, and so needs nobody.</summary>
    public static bool IsOnPurpose(RunTarget target) =>
        target.Reason?.Code is "frozen" or "paused" or RunPlans.NotTestedYet or RunTargets.IsHost or JobCode.RebootPostponed
        || IsNotAllowed(target);

    /// <summary>Says what a target has got whose installation has succeeded.</summary>
    public static TargetResult ResultOf(RunTarget succeeded) => succeeded switch
    {
        { Outcome: UpdateOutcome.Unhealthy } => TargetResult.Unhealthy,
        { Outcome: UpdateOutcome.RolledBack } => TargetResult.RolledBack,
        { Packages: not 0 } => TargetResult.Updated,
        { Held: > 0 } => TargetResult.Held,
        _ => TargetResult.NothingToInstall,
    };

    private static bool HasSeveral(IEnumerable<RunTarget> tasks) =>
        tasks.Any(task => task.Source is not null || task.SecondTryOf is not null);

    private static RunTarget Merged(RunTarget[] tasks)
    {
        var open = tasks.Where(task => task.IsOpen).Select(task => task.Takes).ToArray();
        var takes = new Estimate(open.Sum(time => time.UsualSeconds), open.Sum(time => time.LongSeconds));
        return tasks.MinBy(Rank)! with { Takes = takes };
    }

    private static int Rank(RunTarget task) => task.Status switch
    {
        TargetStatus.Running => 0,
        TargetStatus.Waiting => 1,
        TargetStatus.Failed => 2,
        TargetStatus.Skipped when !IsOnPurpose(task) => 3,
        TargetStatus.Succeeded => 4 + (int)ResultOf(task),
        _ => int.MaxValue,
    };
}

/// <summary>What a machine has got from a task that has succeeded. The one that says most comes first.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<TargetResult>))]
public enum TargetResult
{
    /// <summary>Updates, and it is worse since.</summary>
    [JsonStringEnumMemberName("worse")]
    Unhealthy,

    /// <summary>Updates that a person has rolled back since.</summary>
    [JsonStringEnumMemberName("rolled-back")]
    RolledBack,

    /// <summary>Updates.</summary>
    [JsonStringEnumMemberName("updated")]
    Updated,

    /// <summary>Nothing: all its updates are held.</summary>
    [JsonStringEnumMemberName("held")]
    Held,

    /// <summary>Nothing: it had no updates.</summary>
    [JsonStringEnumMemberName("nothing-to-install")]
    NothingToInstall,
}
