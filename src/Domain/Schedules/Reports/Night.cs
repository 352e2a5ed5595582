using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Schedules;

/// <summary>The runs that share one report: those of different schedules whose windows open soon after one another.</summary>
/// <param name="Runs">The runs with their schedules, oldest first.</param>
public sealed record Night(IReadOnlyList<(Schedule Schedule, RunSummary Run)> Runs)
{
    private static readonly TimeSpan Length = TimeSpan.FromHours(6);

    /// <summary>The id of its first run.</summary>
    public JobId Id => Runs[0].Run.Id;

    /// <summary>True when it has changed a machine, or has tried to.</summary>
    public bool HasEvents => Runs.Any(entry => entry.Run.Updated + entry.Run.Failed + entry.Run.Unhealthy + entry.Run.RolledBack > 0
        || (entry.Schedule.Action is ScheduleAction.Reboot or ScheduleAction.Campaign && !entry.Schedule.InstallsDebianFixes
            && entry.Run.Succeeded > 0));

    /// <summary>Groups the runs whose windows have opened, oldest first.</summary>
    public static List<Night> Group(IEnumerable<(Schedule Schedule, RunSummary Run)> runs, DateTimeOffset now)
    {
        var nights = new List<Night>();
        foreach (var entry in runs.Where(entry => entry.Run.Start <= now).OrderBy(entry => entry.Run.Start))
        {
            if (nights is [.., var last] && last.Takes(entry.Schedule, entry.Run.Start))
            {
                nights[^1] = new([.. last.Runs, entry]);
            }
            else
            {
                nights.Add(new([entry]));
            }
        }

        return nights;
    }

    /// <summary>Returns when its last run ended; null while one is under way, or another schedule is about to join.</summary>
    public DateTimeOffset? FindEnd(ScheduleBook book, DateTimeOffset now)
    {
        var others = book.Schedules.Where(schedule => schedule is { Enabled: true, Action: not ScheduleAction.Check });
        var isAwaited = others.Any(schedule =>
            schedule.WindowsAfter(now.AddMinutes(-1)).FirstOrDefault() is { } next && Takes(schedule, next.Start));
        return isAwaited || Runs.Any(entry => entry.Run.EndedAt is null) ? null : Runs.Max(entry => entry.Run.EndedAt);
    }

    private bool Takes(Schedule schedule, DateTimeOffset start) =>
        start - Runs[0].Run.Start <= Length && Runs.All(entry => entry.Schedule.Id != schedule.Id);
}
