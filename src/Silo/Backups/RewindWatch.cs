using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Recurring;
using NannyOrleans.Grains.Schedules;

namespace NannyOrleans.Silo.Backups;

/// <summary>Keeps this process's data mark current, and pauses the schedules when the data has gone back in time.</summary>
internal sealed partial class RewindWatch(
    SiloOptions options, DataWatch data, IGrainFactory grains, Passes passes, ILogger<RewindWatch> logger)
    : RecurringService("data-marks", passes)
{
    private long? generation;

    // PostgreSQL can fail over under a running process, and what this process has not seen by then goes unnoticed.
    protected override TimeSpan Period => TimeSpan.FromSeconds(options.OnPostgres ? 1 : 5);

    protected override async Task Pass(CancellationToken stopping)
    {
        if (await data.Check().WaitAsync(stopping) is not { } status)
        {
            return;
        }

        if (status.HoldsWork && generation != status.Generation)
        {
            LogRewound();
            if (options.OnPostgres && generation is not null)
            {
                // Grains would go on showing holds and settings that the database has lost.
                await grains.GetGrain<IManagementGrain>(0).ForceActivationCollection(TimeSpan.Zero, stopping).WaitAsync(stopping);
            }
        }

        generation = status.Generation;
        if (status.NeedsPause)
        {
            await grains.Book().PauseIfRestored().WaitAsync(stopping);
        }
    }

    [LoggerMessage(
        3071, LogLevel.Error,
        "The server's data has gone back in time, so no task may change a machine. "
        + "Check the holds and settings, then run: nannyctl schedule resume",
        EventName = "DataRewound")]
    private partial void LogRewound();
}
