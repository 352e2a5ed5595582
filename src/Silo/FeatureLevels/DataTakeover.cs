using System.Data.Common;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Grains.Recurring;

namespace NannyOrleans.Silo.FeatureLevels;

/// <summary>
/// Refuses to start on data of a newer release, and takes over the data of an older one. That waits until the whole process has started:
/// after a start that fails, the release before must find the data as its own.
/// </summary>
internal sealed partial class DataTakeover(ILevelMark mark, Passes passes, ILogger<DataTakeover> logger)
    : RecurringService("data-takeover", passes), IHostedLifecycleService, IDataLevel
{
    private const int PassesBetweenWarnings = 30;

    private static readonly TimeSpan LongestStart = TimeSpan.FromSeconds(15);

    private readonly TaskCompletionSource started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int level = FeatureLevel.Unnamed;
    private int waitingPasses;

    protected override TimeSpan Period => TimeSpan.FromSeconds(10);

    protected override bool WaitsFirst => true;

    private bool IsTakenOver => Volatile.Read(ref level) >= FeatureLevel.Own;

    /// <inheritdoc/>
    public async Task<int> Get()
    {
        if (!IsTakenOver)
        {
            // Work that is due at the first start of a single server is not refused for being a moment early.
            await started.Task.WaitAsync(LongestStart, TimeProvider.System).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            await TakeOver();
        }

        return Volatile.Read(ref level);
    }

    /// <inheritdoc/>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        level = await mark.Read();
        NewerData.Refuse(level);
        await base.StartAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public async Task StartedAsync(CancellationToken cancellationToken)
    {
        started.SetResult();
        try
        {
            await TakeOver();
        }
        catch (DbException failure)
        {
            // The start must not fail now: the mark may be stored. The next pass tries again.
            LogNotTakenOver(failure.Message);
        }
    }

    /// <inheritdoc/>
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected override async Task Pass(CancellationToken stopping)
    {
        await TakeOver();
        if (!IsTakenOver && started.Task.IsCompleted && waitingPasses++ % PassesBetweenWarnings is 0)
        {
            LogUpdatesWait();
        }
    }

    private async Task TakeOver()
    {
        if (IsTakenOver || !started.Task.IsCompleted)
        {
            return;
        }

        var raised = await mark.Raise();
        if (raised >= FeatureLevel.Own && Interlocked.Exchange(ref level, raised) < FeatureLevel.Own)
        {
            LogTakenOver(raised);
        }
    }

    [LoggerMessage(3061, LogLevel.Information, "All silos have feature level {Level}. Older releases no longer start on this data")]
    private partial void LogTakenOver(int level);

    [LoggerMessage(3062, LogLevel.Warning, "The feature level can't be stored, trying again: {Reason}")]
    private partial void LogNotTakenOver(string reason);

    [LoggerMessage(
        3063, LogLevel.Warning,
        "This silo begins no update or check, because a silo of an older release still counts. Upgrade all silos. "
        + "A proxy before PostgreSQL must pass on application_name")]
    private partial void LogUpdatesWait();
}
