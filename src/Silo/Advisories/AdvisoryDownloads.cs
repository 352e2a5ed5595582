using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Grains.Fleet;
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

    // Asking the fleet for its distributions takes at most one part in so many of the time.
    private const int RestPerSurvey = 200;

    private (string Name, Task Work, CancellationTokenSource Stop)? running;
    private Task raised = Task.CompletedTask;
    private long? checkedAt;
    private (long EndedAt, TimeSpan RestFor)? lastSurvey;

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
            await Begin(book, stopping);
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

    private async Task Begin(AdvisoryBook book, CancellationToken stopping)
    {
        var addresses = options.Addresses(Clock.GetUtcNow()).ToArray();
        if (await Choose(book, [.. addresses.Select(address => address.Feed)], stopping) is not { } due)
        {
            return;
        }

        var next = addresses.Single(address => address.Feed == due.Name);
        var stop = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        running = (due.Name, Task.Run(() => Download(next, due.Stored, stop.Token), CancellationToken.None), stop);
    }

    private async Task<DueDownload?> Choose(AdvisoryBook book, string[] addressed, CancellationToken stopping)
    {
        // An older silo wants them all, and each would end the other's downloads.
        if (!await grains.AreAllSilosUpgraded().WaitAsync(stopping))
        {
            return await Advisories.BeginDownload(addressed).WaitAsync(stopping);
        }

        var isResting = book.HasPlan && lastSurvey is { } last && Clock.GetElapsedTime(last.EndedAt) < last.RestFor;
        var needed = isResting ? null : await Survey(stopping);
        return await Advisories.BeginWanted(addressed, needed).WaitAsync(stopping);
    }

    // Null when a cluster does not answer. That must not stop the downloads for all others.
    private async Task<string[]?> Survey(CancellationToken stopping)
    {
        var began = Clock.GetTimestamp();
        try
        {
            return await grains.NeededFeeds().WaitAsync(stopping);
        }
        catch (Exception failure) when (!stopping.IsCancellationRequested)
        {
            LogNotSurveyed(failure.Message);
            return null;
        }
        finally
        {
            var rest = Clock.GetElapsedTime(began) * RestPerSurvey;
            lastSurvey = (Clock.GetTimestamp(), rest < CheckEvery ? rest : CheckEvery);
        }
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
            var cause = failure is OutOfMemoryException
                ? "The server has run out of memory while it read the file. Give it more memory."
                : "The file could not be stored. Check the server's free disk space, and read its log.";
            ending = new(address.Feed) { Problem = cause };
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

    [LoggerMessage(3176, LogLevel.Warning, "It is not known which feeds the fleet needs, so the same ones are downloaded: {Reason}")]
    private partial void LogNotSurveyed(string reason);
}
