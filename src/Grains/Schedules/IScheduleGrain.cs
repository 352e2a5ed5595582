using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Protocol.Ids;
using Orleans.Concurrency;

namespace NannyOrleans.Grains.Schedules;

/// <summary>
/// The runs of one schedule; key: its id. It has no timer: accounts are the API's, so each API process ticks it with its owner's rights of
/// that moment, null when the owner is gone.
/// </summary>
[GrainInterfaceType("schedule")]
public interface IScheduleGrain : IGrainWithStringKey
{
    /// <summary>Takes all steps that are due. Any number of callers may tick at any time.</summary>
    [Alias("Tick")]
    Task Tick(Rights? owner);

    /// <inheritdoc cref="ScheduleMachine.RunNow"/>
    [Alias("RunNow")]
    Task<Outcome<RunSummary>> RunNow(Rights? owner);

    /// <inheritdoc cref="ScheduleMachine.Answer"/>
    [Alias("Answer")]
    Task<Outcome<RunSummary>> Answer(JobId run, bool isApproved, string person);

    /// <summary>Withdraws the work that has not begun, and deletes the schedule with its runs.</summary>
    [Alias("Delete")]
    Task<Refusal?> Delete();

    /// <summary>Lists the runs, newest first.</summary>
    [AlwaysInterleave]
    [Alias("Runs")]
    Task<RunSummary[]> Runs(int count);

    /// <inheritdoc cref="Standstill.ToReport"/>
    [AlwaysInterleave]
    [Alias("StandstillToReport")]
    Task<Standstill?> StandstillToReport();

    /// <summary>How far the download for the next or present window is; null when there is none.</summary>
    [AlwaysInterleave]
    [Alias("Downloaded")]
    Task<DownloadProgress?> Downloaded();

    /// <summary>Finds a run; null when it is not kept.</summary>
    [AlwaysInterleave]
    [Alias("Find")]
    Task<ScheduleRun?> Find(JobId run);

    /// <inheritdoc cref="Ring.Tested"/>
    [AlwaysInterleave]
    [Alias("Tested")]
    Task<PackageVersion[]> Tested(Ring ring);

    /// <summary>Says why a ring that follows this schedule may not run; null when it may.</summary>
    [AlwaysInterleave]
    [Alias("Stops")]
    Task<Refusal?> Stops(Ring ring);
}

/// <summary>Finds the grains of schedules.</summary>
public static class ScheduleReading
{
    /// <summary>The book of all schedules.</summary>
    public static IScheduleBookGrain Book(this IGrainFactory grains) => grains.GetGrain<IScheduleBookGrain>(0);

    /// <summary>The runs of a schedule.</summary>
    public static IScheduleGrain RunsOf(this IGrainFactory grains, Schedule schedule) => grains.GetGrain<IScheduleGrain>(schedule.Id.Value);

    /// <summary>Adds the verdict of the earlier ring to a situation.</summary>
    public static async Task<ScheduleContext> WithRing(this IGrainFactory grains, ScheduleContext context)
    {
        if (context.Schedule.Follows is not { } ring)
        {
            return context;
        }

        var earlier = context.Book.Find(ring.Schedule)!;
        return context with { Ring = await grains.RunsOf(earlier).Stops(ring) };
    }
}
