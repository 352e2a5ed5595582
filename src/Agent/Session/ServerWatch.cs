using System.Text.Json;
using Microsoft.Extensions.Logging;
using NannyOrleans.Agent.Linux;

namespace NannyOrleans.Agent.Session;

/// <summary>Notes whether the agent has a server, and mails root when <see cref="SilenceRules"/> say so.</summary>
/// <param name="host">This host.</param>
/// <param name="board">Where the hosts of a cluster agree; null on a machine outside Proxmox VE.</param>
/// <param name="mails">Sends the mails; null when they are switched off.</param>
/// <param name="clock">The time.</param>
/// <param name="logger">Is told of each mail and each failure.</param>
internal sealed partial class ServerWatch(Host host, MailBoard? board, SilenceMails? mails, TimeProvider clock, ILogger logger)
{
    private static readonly TimeSpan Period = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan TryAgainAfter = TimeSpan.FromHours(1);

    private readonly Lock gate = new();
    private readonly long startedAt = clock.GetTimestamp();
    private LinkSeen link = new(IsConnected: false, HadServer: false, LastAt: null, Error: null, IsRefused: null);
    private TaskCompletionSource changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private ServerContact contact = new();
    private ServerContact stored = new();
    private long steppedAt;
    private long? storedAt;
    private long? connectionStoredAt;
    private long? failedToStoreAt;
    private long? failedToListAt;

    /// <summary>Whether this agent runs with <c>watch_only</c>. Its configuration file may have changed since.</summary>
    public bool WatchesOnly { get; init; }

    /// <summary>Is told that a server has answered.</summary>
    public void Reached() => Note(isConnected: true, error: null, isRefused: false);

    /// <summary>Is told that there is no connection, or that the server does not take the reports.</summary>
    public void Lost(string reason) => Note(isConnected: false, reason, isRefused: null);

    /// <summary>Is told that the server has refused this registration.</summary>
    public void Refused(string reason) => Note(isConnected: false, reason, isRefused: true);

    /// <summary>Runs until cancelled.</summary>
    public async Task Run(CancellationToken stopping)
    {
        Start();
        AnnounceStart();
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                await changed.Task.WaitAsync(Period, clock, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                stopping.ThrowIfCancellationRequested();
                await Step(stopping);
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                break;
            }
            catch (Exception e)
            {
                // Nothing would notice that this loop has ended.
                Log.Failed(logger, e);
                await Task.Delay(Period, clock, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        Stop();
    }

    /// <summary>Reads what the last agent has stored.</summary>
    internal void Start()
    {
        ServerContact? found = null;
        try
        {
            found = ContactFile.Load(host);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            Log.NotRead(logger, ContactFile.PathOn(host), e.Message);
        }

        _ = ProcessStat.TryParse(File.ReadAllText("/proc/self/stat"), out var self);
        contact = SilenceRules.Started(found, host.BootId()) with { Pid = self.Pid, StartTime = self.StartTime, WatchesOnly = WatchesOnly };
        stored = found ?? new();
        steppedAt = clock.GetTimestamp();
    }

    /// <summary>Decides, stores and acts once.</summary>
    internal async Task Step(CancellationToken stopping)
    {
        var cluster = await ReadCluster(stopping);
        var seen = TakeLink();
        var elapsed = clock.GetElapsedTime(steppedAt);
        steppedAt = clock.GetTimestamp();

        var before = contact;
        var step = SilenceRules.Step(before, seen, elapsed, cluster, mails is not null);
        if (step.Number is { } number && !await TakeNumber(step, number))
        {
            // Another host was first. If none was, /etc/pve can't be written, which is the same as no quorum.
            cluster = await ReadCluster(stopping) with { IsQuorate = false };
            step = SilenceRules.Step(before, seen, elapsed, cluster, mails is not null);
        }

        contact = step.Contact;
        if (step.Mail is not SilenceMail.None)
        {
            await Mail(before, step);
        }
        else if (SilenceRules.NeedsStoring(stored, contact, Since(storedAt), Since(connectionStoredAt)))
        {
            _ = Store(contact);
        }

        await KeepListed(cluster);
    }

    /// <summary>Stores what the next agent goes on with.</summary>
    internal void Stop()
    {
        // Only a step may end a silence that was mailed about, because it sends the mail that says so.
        var seen = TakeLink();
        var last = contact;
        if (!contact.HasMailed)
        {
            last = SilenceRules.Step(contact, seen, clock.GetElapsedTime(steppedAt), ClusterMails.Alone, mayMail: false).Contact;
        }

        _ = Store(last with { IsConnected = false, Pid = 0 });
    }

    // For status and doctor. It does not count as a store, which would delay that of the first error.
    private void AnnounceStart()
    {
        try
        {
            ContactFile.Save(host, contact with { LastError = null });
            stored = stored with { LastError = null };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The first step fails in the same way, and logs it.
        }
    }

    private void Note(bool isConnected, string? error, bool? isRefused)
    {
        lock (gate)
        {
            var before = link;
            var hadServer = isConnected || before.IsConnected;
            link = new(
                isConnected,
                hadServer || before.HadServer,
                hadServer ? clock.GetUtcNow() : before.LastAt,
                error is null ? null : PlainText.Of(error),
                isRefused ?? before.IsRefused);
            var isFirstError = error is not null && before.Error is null;
            if (isFirstError || link.IsConnected != before.IsConnected || link.IsRefused != before.IsRefused)
            {
                changed.TrySetResult();
            }
        }
    }

    private LinkSeen TakeLink()
    {
        lock (gate)
        {
            var seen = link.IsConnected ? link with { LastAt = clock.GetUtcNow() } : link;
            link = seen with { HadServer = seen.IsConnected };
            changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
            return seen;
        }
    }

    private async Task<ClusterMails> ReadCluster(CancellationToken stopping) =>
        board is null ? ClusterMails.Alone : await board.Read(stopping);

    private async Task<bool> TakeNumber(SilenceStep step, int number)
    {
        if (!await board!.Take(number))
        {
            return false;
        }

        if (step.Mail is SilenceMail.None)
        {
            await RemoveNumberBefore(number);
        }

        return true;
    }

    private async Task Mail(ServerContact before, SilenceStep step)
    {
        var isEnd = step.Mail is SilenceMail.Back or SilenceMail.Refused;
        string? problem = $"{ContactFile.PathOn(host)} cannot be written";
        if (Store(step.Contact))
        {
            problem = await mails!.Send(step.Mail, isEnd ? before : step.Contact);
        }

        if (problem is null)
        {
            Log.Mailed(logger, step.Mail);
            await RemoveNumberBefore(step.Number);
            return;
        }

        Log.NotMailed(logger, problem);
        if (isEnd)
        {
            return;
        }

        contact = SilenceRules.NotSent(before, step.Contact);
        _ = Store(contact);
        if (step.Number is { } number)
        {
            await board!.Remove(number);
        }
    }

    private async Task RemoveNumberBefore(int? number)
    {
        if (number > 1)
        {
            await board!.Remove(number.Value - 1);
        }
    }

    // The list is for the time without quorum, so it is kept while there is quorum. An agent that ends at once is not listed.
    private async Task KeepListed(ClusterMails cluster)
    {
        var wantsToMail = mails is not null && !contact.IsRefused;
        var mustWait = Since(startedAt) < Period || Since(failedToListAt) < TryAgainAfter;
        if (!cluster.IsQuorate || cluster.IsListed == wantsToMail || mustWait)
        {
            return;
        }

        var problem = wantsToMail ? await board!.Join() : await board!.Leave();
        if (problem is not null)
        {
            failedToListAt = clock.GetTimestamp();
            Log.NotListed(logger, problem);
        }
    }

    private bool Store(ServerContact next)
    {
        try
        {
            ContactFile.Save(host, next);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (Since(failedToStoreAt) >= TryAgainAfter)
            {
                failedToStoreAt = clock.GetTimestamp();
                Log.NotStored(logger, ContactFile.PathOn(host), e.Message);
            }

            return false;
        }

        storedAt = clock.GetTimestamp();
        if (next.IsConnected && !stored.IsConnected)
        {
            connectionStoredAt = storedAt;
        }

        stored = next;
        return true;
    }

    private TimeSpan Since(long? timestamp) => timestamp is { } then ? clock.GetElapsedTime(then) : TimeSpan.MaxValue;

    private static partial class Log
    {
        [LoggerMessage(1111, LogLevel.Information, "Root has been mailed about the server: {Mail}", EventName = "RootMailed")]
        public static partial void Mailed(ILogger logger, SilenceMail mail);

        [LoggerMessage(1112, LogLevel.Error, "The mail to root about the server was not sent: {Problem}", EventName = "RootNotMailed")]
        public static partial void NotMailed(ILogger logger, string problem);

        [LoggerMessage(1113, LogLevel.Warning, "{Path} cannot be read and is replaced: {Reason}", EventName = "ContactNotRead")]
        public static partial void NotRead(ILogger logger, string path, string reason);

        [LoggerMessage(1114, LogLevel.Warning, "{Path} cannot be written: {Reason}", EventName = "ContactNotStored")]
        public static partial void NotStored(ILogger logger, string path, string reason);

        [LoggerMessage(1115, LogLevel.Warning, "The list of hosts that mail root is out of date: {Problem}", EventName = "HostNotListed")]
        public static partial void NotListed(ILogger logger, string problem);

        [LoggerMessage(1116, LogLevel.Error, "Watching the server has failed, trying again", EventName = "ServerNotWatched")]
        public static partial void Failed(ILogger logger, Exception exception);
    }
}
