using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Grains.Recurring;

namespace NannyOrleans.Silo.Advisories;

/// <summary>
/// Begins the downloads that the grain gives this silo, and prunes the rows of replaced feeds. A download runs beside the passes, since
/// Ubuntu's can take an hour. A publisher that does not answer is its feed's problem, and no failure of the pass.
/// </summary>
internal sealed partial class AdvisoryDownloads(
    IGrainFactory grains, AdvisoryOptions options, FeedImports imports, IFeedTables tables, DownloadSignal signal, Passes passes,
    ILogger<AdvisoryDownloads> logger) : RecurringService("advisories", passes)
{
    internal static readonly TimeSpan RowsStay = TimeSpan.FromHours(1);
    private static readonly TimeSpan CheckEvery = TimeSpan.FromHours(1);

    private (string Name, Task Work, CancellationTokenSource Stop)? running;
    private Task raised = Task.CompletedTask;
    private long? checkedAt;

    protected override TimeSpan Period => TimeSpan.FromMinutes(1);

    private IAdvisoriesGrain Advisories => grains.GetGrain<IAdvisoriesGrain>(0);

    // The silo stops later, so the download can still say that it is due again.
    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);
        if (running is { } download)
        {
            await download.Work.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    protected override async Task Pass(CancellationToken stopping)
    {
        raised = signal.Next;
        await Tend(stopping);
        var book = await Advisories.Book().WaitAsync(stopping);
        if (book.Feeds.Count > 0 && (checkedAt is not { } last || Clock.GetElapsedTime(last) >= CheckEvery))
        {
            await Advisories.CheckFeeds().WaitAsync(stopping);
            checkedAt = Clock.GetTimestamp();
        }

        if (book.Download && running is null)
        {
            await Begin(stopping);
        }

        await tables.Prune([.. book.Feeds.Select(feed => feed.Generation)], Clock.GetUtcNow() - RowsStay, stopping);
    }

    protected override async Task Pause(TimeSpan time, CancellationToken stopping)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var waited = base.Pause(time, over.Token);
        await Task.WhenAny(waited, raised, running?.Work ?? waited);
        await over.CancelAsync();
    }

    private async Task Tend(CancellationToken stopping)
    {
        if (running is not { } download)
        {
            return;
        }

        if (!download.Work.IsCompleted && await Advisories.KeepDownloading(download.Name).WaitAsync(stopping))
        {
            return;
        }

        await download.Stop.CancelAsync();
        await download.Work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        download.Stop.Dispose();
        running = null;
        await download.Work;
    }

    private async Task Begin(CancellationToken stopping)
    {
        var addresses = options.Addresses(Clock.GetUtcNow()).ToArray();
        if (await Advisories.BeginDownload([.. addresses.Select(address => address.Feed)]).WaitAsync(stopping) is not { } due)
        {
            return;
        }

        var wanted = addresses.Single(address => address.Feed == due.Name);
        var stop = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        running = (due.Name, Task.Run(() => Download(wanted, due.Stored, stop.Token), CancellationToken.None), stop);
    }

    private async Task Download(FeedAddress address, Feed? stored, CancellationToken stopping)
    {
        DownloadEnd ending;
        try
        {
            ending = await new FeedClient(imports, Clock).Download(address, stored, stopping);
        }
        catch (Exception) when (stopping.IsCancellationRequested)
        {
            ending = new(address.Feed) { WasStopped = true };
        }
        catch (Exception failure)
        {
            LogNotStored(address.Feed, failure);
            ending = new(address.Feed) { Problem = "The file could not be stored. Check the server's free disk space, and read its log." };
        }

        if (ending.Problem is { } problem)
        {
            LogFailed(ending.IsNotFound ? LogLevel.Information : LogLevel.Warning, address.Feed, problem);
        }

        await Advisories.EndDownload(ending);
    }

    [LoggerMessage(EventId = 3174, Message = "The feed {Feed} was not downloaded: {Problem}")]
    private partial void LogFailed(LogLevel level, string feed, string problem);

    [LoggerMessage(3175, LogLevel.Error, "The download of the feed {Feed} could not be stored")]
    private partial void LogNotStored(string feed, Exception failure);
}
