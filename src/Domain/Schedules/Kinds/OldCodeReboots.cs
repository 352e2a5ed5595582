using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Schedules;

/// <summary>The rules of a schedule with <see cref="Schedule.RebootsOldCode"/>. It comes after the installations of its night.</summary>
public static class OldCodeReboots
{
    /// <summary>The option of a schedule with the action <c>reboot</c>.</summary>
    public const string Option = "old_code";

    /// <summary>The option with which such a schedule also reboots the guest that the server runs in, after all others.</summary>
    public const string ServerOption = "reboot_server";

    // An agent reports the old code of a container some seconds after its update.
    private static readonly TimeSpan Reported = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan KeptForReboots = TimeSpan.FromMinutes(30);

    /// <summary>Lists the schedules whose installations go first.</summary>
    public static IEnumerable<Schedule> Before(Schedule restarts, ScheduleBook book) => book.Schedules
        .Where(other => other is { Enabled: true, Installs: true })
        .Where(other => restarts.Clusters is [] || other.Clusters is [] || other.Clusters.Intersect(restarts.Clusters).Any());

    /// <summary>True while a run may wait. Then it takes the machines that are ready, so that one slow update costs no week.</summary>
    public static bool MayWait(ScheduleRun run, DateTimeOffset now)
    {
        var half = (run.Window.End - run.Window.Start) / 2;
        return run.Schedule.RebootsOldCode && now < run.Window.End - (half < KeptForReboots ? half : KeptForReboots);
    }

    /// <summary>True when a schedule installs now, is about to, or has just ended.</summary>
    /// <param name="schedule">The schedule.</param>
    /// <param name="runs">Its newest runs.</param>
    /// <param name="now">The server's clock.</param>
    public static bool IsInstalling(Schedule schedule, IReadOnlyList<RunSummary> runs, DateTimeOffset now)
    {
        if (runs.Any(run => run.Start <= now && IsAtWork(run, now)))
        {
            return true;
        }

        // Two windows may open at once, or while the server is off.
        var openSince = now - schedule.Length;
        var window = schedule.WindowsAfter(openSince > schedule.ChangedAt ? openSince : schedule.ChangedAt).FirstOrDefault();
        return window is not null && window.Start <= now && !runs.Any(run => run.Start >= window.Start);
    }

    /// <summary>True for a target that is skipped for something that ends by itself, so that a later window can take it.</summary>
    public static bool IsPostponed(RunTarget target) => target.Status is TargetStatus.Skipped
        && target.Reason?.Code is JobCode.RebootPostponed or CheckedReboots.BeingProbed or JobCode.TooLate or JobCode.Locked
            or JobCode.HaMoving or "not-running" or "agent-offline" or "frozen" or "paused";

    /// <summary>Says why a machine is not restarted, as far as the server can tell; null when its agent may decide.</summary>
    internal static Refusal? Refused(FleetMember member)
    {
        // The agent inside a VM does not see the VM's lock.
        if (member.Around?.Guest?.Lock is { } held)
        {
            return new(JobCode.Locked, $"{member.Name} is locked ({held}).");
        }

        var closed = member.Target.Guest is { } guest ? GuestAgents.LeftOut(guest, changes: true) : null;
        return closed ?? CheckedReboots.Refused(member.Target);
    }

    private static bool IsAtWork(RunSummary run, DateTimeOffset now) =>
        run.Status is RunStatus.Starting or RunStatus.Planning or RunStatus.Ready or RunStatus.Running
        || (run.Status is RunStatus.Completed && (now - run.EndedAt!.Value).Duration() < Reported);
}
