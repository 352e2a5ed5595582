using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;

namespace NannyOrleans.Grains.Schedules;

/// <summary>Reads what the reports of runs and the dates of pending work are built from.</summary>
public static class ReportReading
{
    private const int MaxDown = 500;
    private const int MaxRunsOfSchedule = 40;
    private const int MaxRunsSinceMiss = 3;

    /// <summary>Reads the recent runs of the schedules that change machines, including those that wait for approval.</summary>
    public static async Task<(Schedule Schedule, RunSummary Run)[]> ReadRecentRuns(
        this IGrainFactory grains, IEnumerable<Schedule> schedules, DateTimeOffset since)
    {
        var runs = await Portions.Ask(
            schedules.Where(schedule => schedule.Action is not ScheduleAction.Check),
            async schedule => (await grains.RunsOf(schedule).Runs(MaxRunsOfSchedule)).Select(run => (schedule, run)));
        return [.. runs.SelectMany(ofSchedule => ofSchedule).Where(entry => !(entry.run.EndedAt < since))];
    }

    /// <summary>Reads the runs of a night with their machines.</summary>
    public static async Task<ScheduleRun[]> ReadRuns(this IGrainFactory grains, Night night)
    {
        var runs = await Portions.Ask(night.Runs, entry => grains.RunsOf(entry.Schedule).Find(entry.Run.Id));
        return [.. runs.OfType<ScheduleRun>()];
    }

    /// <summary>Reads what is down and what is held now. Only the machines that pass the test are ever named as down.</summary>
    public static async Task<ResultReport> ReadResults(
        this IGrainFactory grains, ClusterScope clusterScope, Func<AgentRow, bool>? isWanted = null)
    {
        var down = await grains.List(new(ResultReport.DownFilter, "name", MaxDown, Deleted: false), clusterScope);
        var holds = await grains.GetGrain<IPackageExceptionsGrain>(0).All();
        return new([.. down.Rows.Where(row => isWanted?.Invoke(row) is not false)], holds);
    }

    /// <summary>Prepares the search for the windows that these machines wait for.</summary>
    public static async Task<ScheduleOutlook> ReadOutlook(
        this IGrainFactory grains, IReadOnlyList<AgentRow> rows, ClusterScope clusterScope, DateTimeOffset now)
    {
        var book = rows.Any(ScheduleOutlook.HasWork) ? await grains.Book().Get() : new();
        if (book.Schedules is [])
        {
            return new(book, new([]), [], now);
        }

        IEnumerable<Schedule> ofNodes = rows.Any(row => row is HostRow && ScheduleOutlook.HasWork(row)) ? book.Schedules : [];
        var offers = (await Portions.Ask(ofNodes, grains.ReadCatchUp)).OfType<CatchUpOffer>().ToArray();
        var namesClusters = offers is not [] || book.Schedules.Any(schedule => schedule.Clusters is not [])
            || book.Freezes.Any(freeze => freeze.Clusters is not []);
        var clusters = namesClusters && rows.Any(row => row is HostRow) ? await grains.ReadClusters(clusterScope) : [];
        return new(book, await grains.ReadGroups(), clusters, now) { Offers = offers };
    }

    /// <summary>Reads the extra window that a schedule offers for a missed rolling update; null if there is none.</summary>
    public static async Task<CatchUpOffer?> ReadCatchUp(this IGrainFactory grains, Schedule schedule)
    {
        if (schedule is not { Enabled: true, Campaign: not null })
        {
            return null;
        }

        var runs = grains.RunsOf(schedule);
        var ended = (await runs.Runs(MaxRunsSinceMiss)).Where(run => run.EndedAt is not null);
        var past = await Portions.Ask(ended, run => runs.Find(run.Id));
        return CatchUp.FindOffer(past.OfType<ScheduleRun>(), schedule);
    }

    /// <summary>Sets <see cref="AgentRow.Scheduled"/> in each row that is only waiting for a window.</summary>
    public static async Task<AgentRow[]> AddScheduledWork(
        this IGrainFactory grains, AgentRow[] rows, ClusterScope clusterScope, DateTimeOffset now)
    {
        var outlook = await grains.ReadOutlook(rows, clusterScope, now);
        return Array.ConvertAll(rows, row => outlook.Find(row) is { } work ? row with { Scheduled = work } : row);
    }
}
