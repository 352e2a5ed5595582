using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Alerts;

/// <summary>What a schedule is going to do needs no person, and is no alert until that schedule has had its turn.</summary>
/// <param name="book">All schedules.</param>
/// <param name="members">The machines of one cluster.</param>
/// <param name="lastRuns">The newest run with machines of each schedule that restarts, by the schedule's id.</param>
/// <param name="now">The server's clock.</param>
public sealed class ScheduledCures(
    ScheduleBook book, IReadOnlyList<FleetMember> members, IReadOnlyDictionary<JobId, ScheduleRun> lastRuns, DateTimeOffset now)
{
    // A job that has stood in the way so often is unlikely to end.
    private const int RebootWindows = 3;

    // A nightly schedule has fewer in the longest freeze that raises no alert.
    private const int MostWindows = 200;

    // A search may see old code only after the run that it has brought about.
    private static readonly TimeSpan SeenWithin = TimeSpan.FromMinutes(15);

    private readonly Dictionary<JobId, HashSet<string>> chosen = [];

    private readonly Dictionary<(JobId, Period), ActiveFreeze[]> freezes = [];

    /// <summary>True when any freeze exists.</summary>
    public bool HasFreezes => book.Freezes.Count > 0;

    private bool SkipsFrozenWindows { get; init; }

    private ILookup<string, FleetMember> Members => field ??= members.ToLookup(member => member.Target.Id);

    private IEnumerable<Schedule> Working => book.Schedules.Where(schedule => schedule.Enabled && book.PausedBy is null);

    /// <summary>Creates the same answers for schedules that get their turn after any freeze.</summary>
    public ScheduledCures SkipFrozenWindows() => new(book, members, lastRuns, now) { SkipsFrozenWindows = true };

    /// <summary>True for updates whose first window has not ended. Days that a person has set count whatever is scheduled.</summary>
    public bool WillInstall(OpenUpdates updates, IReadOnlyList<string> groups, AlertSettings settings)
    {
        if (settings.IsSet(groups, limits => updates.Security ? limits.SecurityDays : limits.OtherDays))
        {
            return false;
        }

        // What appears after a plan was made is not in it.
        return Working.Any(schedule => schedule.InstallsAll(updates.Security) && Chooses(schedule, updates.Machine)
            && HasWindowLeft(schedule, updates.Machine, updates.Since + schedule.ApprovalLead.GetValueOrDefault(), windows: 1));
    }

    /// <summary>True for a machine with old code that a schedule is going to restart.</summary>
    public bool WillReboot(RosterMachine machine)
    {
        if (machine.NotRestartedSince is not { } since)
        {
            return false;
        }

        return Working.Any(schedule => schedule.Restarts(machine.Facets?.Restart) && Chooses(schedule, machine.Id)
            && HasWindowLeft(schedule, machine.Id, since, schedule.RebootsOldCode ? RebootWindows : 1)
            && (LastTry(schedule, machine) is not { Status: not TargetStatus.Succeeded } tried || OldCodeReboots.IsPostponed(tried)));
    }

    /// <summary>Says what only a person can do for a machine with old code, as a restart has found it there; null for nothing.</summary>
    public string? LeftToPerson(RosterMachine machine) => Working.Select(schedule => LastTry(schedule, machine)?.Reason)
        .FirstOrDefault(reason => reason?.Code is JobCode.RebootNeedsPerson)?.Message;

    private bool Chooses(Schedule schedule, string machine)
    {
        if (!chosen.TryGetValue(schedule.Id, out var ids))
        {
            ids = [.. RunTargets.Chosen(schedule, members).Select(member => member.Target.Id)];
            chosen[schedule.Id] = ids;
        }

        return ids.Contains(machine);
    }

    private bool HasWindowLeft(Schedule schedule, string machine, DateTimeOffset since, int windows)
    {
        var coming = schedule.WindowsAfter(since);
        if (!SkipsFrozenWindows)
        {
            return coming.Take(windows).Any(window => now < window.End && window.End - since <= ScheduleOutlook.LongestWait);
        }

        // The wait is counted without the freezes, whose length has its own alert.
        var waitsSince = since;
        foreach (var window in coming.Take(MostWindows))
        {
            if (IsFrozen(schedule, window, Members[machine].First()))
            {
                waitsSince = window.End;
            }
            else if (now < window.End)
            {
                return window.End - waitsSince <= ScheduleOutlook.LongestWait;
            }
            else if (--windows is 0)
            {
                break;
            }
        }

        return false;
    }

    private bool IsFrozen(Schedule schedule, Period window, FleetMember member)
    {
        if (!freezes.TryGetValue((schedule.Id, window), out var active))
        {
            freezes[(schedule.Id, window)] = active = book.ListClosingFreezes(schedule, window, now < window.Start ? now : window.Start);
        }

        return active.Any(found => (found.Freeze.Groups is [] || found.Freeze.Groups.Intersect(member.Groups).Any())
            && member.IsIn(found.Freeze.Clusters));
    }

    // An earlier run was about other old code.
    private RunTarget? LastTry(Schedule schedule, RosterMachine machine)
    {
        var run = lastRuns.GetValueOrDefault(schedule.Id);
        if (run is null || !(run.EndedAt + SeenWithin > machine.NotRestartedSince))
        {
            return null;
        }

        return run.Targets.FirstOrDefault(target => target.Id == machine.Id);
    }
}
