using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Grains.Changes;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.History;
using NannyOrleans.Grains.Schedules;
using Orleans.Concurrency;

namespace NannyOrleans.Grains.Alerts;

/// <summary>Knows the targets' protocols and keeps their secrets.</summary>
public interface IMessageSender
{
    /// <summary>Checks a target's fields, and encrypts them into what is stored. Secrets that are left out are taken from there.</summary>
    Outcome<StoredTarget> Seal(NotificationTarget target, StoredTarget known);

    /// <summary>Gives a keyed hash of <c>url</c> and of <c>secret</c>, where a target has them: equal secrets have equal marks.</summary>
    Dictionary<string, string> MarkSecrets(StoredTarget target);

    /// <summary>Tries a message once in its form, for 20 seconds at most.</summary>
    Task<SendResult> Send(StoredTarget target, Message message, TimeZoneInfo zone);
}

/// <summary>Knows whether the database can be written.</summary>
public interface IStorageRoom
{
    /// <summary>True when its disk is full, or was a moment ago.</summary>
    bool IsFull { get; }
}

/// <summary>Sends to one target; key: the target's id.</summary>
[GrainInterfaceType("delivery")]
public interface IDeliveryGrain : IGrainWithStringKey
{
    /// <summary>Reads new notices and sends what is due, unless it is at that already.</summary>
    [OneWay]
    [AlwaysInterleave]
    [Alias("Tick")]
    Task Tick();

    /// <summary>Says how sending goes.</summary>
    [AlwaysInterleave]
    [Alias("Status")]
    Task<DeliveryStatus> Status();

    /// <summary>Sends a test message. Then messages that wait are tried at once, unless the service is gone or asks to wait.</summary>
    [AlwaysInterleave]
    [Alias("Test")]
    Task<SendResult> Test(StoredTarget target, string person);

    /// <summary>Removes all that is stored, once its target is deleted. False while it is sending: it would store again.</summary>
    [AlwaysInterleave]
    [Alias("Forget")]
    Task<bool> Forget();
}

[GrainType("delivery")]
internal sealed partial class DeliveryGrain(
    [PersistentState("delivery")] IPersistentState<Delivery> stored, IAlertLog log, IComplianceHistory history, IMessageSender sender,
    RefusedMessages refused, IStorageRoom room, UnstoredMessages unstored, Announcer changes, TimeProvider clock,
    ILogger<DeliveryGrain> logger) : Grain, IDeliveryGrain
{
    private const int MostAtOnce = 5;
    private readonly long activated = clock.GetTimestamp();
    private bool isBusy;
    private int testsUnderWay;
    private Task lastWrite = Task.CompletedTask;

    private Delivery State => stored.State;

    public async Task Tick()
    {
        if (isBusy)
        {
            return;
        }

        isBusy = true;
        try
        {
            var settings = await GrainFactory.Alerting().Get();
            foreach (var (name, target) in settings.Targets.Where(named => named.Value.Id == this.GetPrimaryKeyString()))
            {
                var rules = settings.Rules.Where(rule => rule.Value.Targets is null or [] || rule.Value.Targets.Contains(name));
                await ReportFullDisk(target, rules.Select(rule => rule.Value));
                await Gather(target, rules.ToDictionary());
                await Send(target);
            }
        }
        catch (Exception failure)
        {
            LogNotSent(failure);
        }

        isBusy = false;
    }

    public Task<DeliveryStatus> Status() => Task.FromResult(State.Status);

    public async Task<bool> Forget()
    {
        if (isBusy || testsUnderWay > 0)
        {
            return false;
        }

        if (stored.RecordExists)
        {
            await stored.ClearStateAsync();
        }

        return true;
    }

    public async Task<SendResult> Test(StoredTarget target, string person)
    {
        testsUnderWay++;
        try
        {
            var result = await Send(target, WordsFor(target, await ReadZone()).Test(NewId(), person, clock.GetUtcNow()));
            await Store(state => state.Tested(result, MarkOf(target), clock.GetUtcNow()), isNews: true);
            return result;
        }
        finally
        {
            testsUnderWay--;
        }
    }

    // Each save encrypts the fields with a new nonce, so the mark changes even if they do not.
    private static string MarkOf(StoredTarget target) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(target.Sealed)).AsSpan(0, 8));

    private static MessageWords WordsFor(StoredTarget target, TimeZoneInfo zone) =>
        MessageWords.Of(target.Shown.Dashboard, Environment.MachineName, zone);

    // Schedules that can't be read must not hold back any alert.
    private async Task<TimeZoneInfo> ReadZone()
    {
        try
        {
            return (await GrainFactory.Book().Get()).ChooseZone(clock.LocalTimeZone);
        }
        catch (Exception failure)
        {
            LogNotSent(failure);
            return clock.LocalTimeZone;
        }
    }

    // A test runs beside a tick. So writes wait for each other, and each decides on the state that the one before has left.
    private Task Store(Func<Delivery, Delivery> decide, bool isNews = false)
    {
        lastWrite = WriteAfter(lastWrite);
        return lastWrite;

        async Task WriteAfter(Task earlier)
        {
            await earlier.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            if (isNews)
            {
                await stored.Replace(decide(State), this, changes, new(ChangeKind.Alerts));
            }
            else
            {
                await stored.Replace(decide(State), this);
            }
        }
    }

    // Nothing can be stored now, not even the task that would send through Proxmox.
    private async Task ReportFullDisk(StoredTarget target, IEnumerable<NotificationRule> rules)
    {
        var alert = ServerAlerts.OfFullDisk(clock.GetUtcNow());
        if (target.Shown.Kind is not "proxmox" && room.IsFull && unstored.IsDue(target.Id) && rules.Any(rule => rule.Matches(alert)))
        {
            var id = NewId();
            unstored.Record(target.Id, await sender.Send(target, Message.Of(id, [alert with { Id = id }]), clock.LocalTimeZone));
        }
    }

    // While messages wait, the log keeps the rest.
    private async Task Gather(StoredTarget target, Dictionary<string, NotificationRule> rules)
    {
        if (State.Outbox is not [])
        {
            return;
        }

        var now = clock.GetUtcNow();
        var (unsettled, notices) = await ReadLog(Math.Max(State.Cursor, target.From));
        var gathered = State.Read(notices, [.. rules.Values]).Gathered.SelectMany(gathering => gathering.Alerts);
        var reports = await ReadReports([.. rules.Values.Where(rule => rule.Digest is null)], gathered, now);
        var recoveries = new RecoveryGroups([.. rules.Values], unsettled, now);
        await Store(state =>
            recoveries.Flush(state.Read(notices, [.. rules.Values]), NewId, others => others.Flush(now, NewId, unsettled, reports)));
        await Send(target);
        foreach (var (name, rule) in rules.Where(named => named.Value.Digest is not null))
        {
            var isNew = !State.Digests.TryGetValue(name, out var last);
            if (isNew || (rule.IsDue(last, now, clock.LocalTimeZone) && await IsFleetRead()))
            {
                var digests = State.Digests.Where(sent => rules.ContainsKey(sent.Key)).ToDictionary();
                digests[name] = now;
                var digest = new List<Message>();
                if (!isNew)
                {
                    digest.Add(await DigestOf(rule, last, now));
                }

                await Store(state => state with { Digests = digests, Outbox = [.. state.Outbox, .. digest] });
            }
        }
    }

    private async Task<(IReadOnlyList<Alert> Unsettled, IReadOnlyList<Notice> Notices)> ReadLog(long cursor)
    {
        if (State.Gathered is [])
        {
            var notices = await log.After(cursor, Delivery.MostTogether);
            if (!notices.Any(notice => RecoveryGroups.MayWait(notice.Alert)))
            {
                return ([], notices);
            }
        }

        // In this order: an alert that is settled by now has its end among the notices.
        var unsettled = await log.Unsettled();
        return (unsettled, await log.After(cursor, Delivery.MostTogether));
    }

    // A schedule that can't be read must not hold back any alert.
    private async Task<NightReports> ReadReports(NotificationRule[] rules, IEnumerable<Alert> gathered, DateTimeOffset now)
    {
        try
        {
            return await new TargetReports(GrainFactory, rules, now).ReadFor(gathered);
        }
        catch (Exception failure)
        {
            LogNotSent(failure);
            return NightReports.None;
        }
    }

    private async Task<bool> IsFleetRead() =>
        clock.GetElapsedTime(activated) > FleetAlerts.WaitForUnread || !await GrainFactory.HasUnreadNode(ClusterScope.All);

    private async Task Send(StoredTarget target)
    {
        await Store(state => state.With(MarkOf(target)), isNews: State.Status.FailingSince is not null);
        for (var left = MostAtOnce; left > 0; left--)
        {
            if (State.Outbox is not [var next, ..])
            {
                return;
            }

            if (clock.GetUtcNow() < State.Status.RetryAt)
            {
                return;
            }

            // Written first, so that a server that can't store the answer does not send the message again and again.
            await Store(state => state with { });
            var result = await Send(target, next);
            await Store(state => state.Sent(next, result, clock.GetUtcNow()), isNews: true);
            if (result.Delivered)
            {
                refused.Count(next.Form);
            }
        }
    }

    private async Task<SendResult> Send(StoredTarget target, Message message)
    {
        message = message.WithoutOutput();
        var zone = await ReadZone();
        if (target.Shown.Kind is "proxmox")
        {
            var shown = WordsFor(target, zone).ForPeople(message, ThroughProxmox.MostBytes);
            return await new ThroughProxmox(GrainFactory, clock).Send(target.Shown, shown);
        }

        return await sender.Send(target, message, zone);
    }

    private async Task<Message> DigestOf(NotificationRule rule, DateTimeOffset from, DateTimeOffset now)
    {
        var digest = await new TargetReports(GrainFactory, [rule], now).ReadDigest(NewId(), from, log, history);
        string[] aboutZone = rule.ZoneProblem(clock.LocalTimeZone) is { } problem ? [problem] : [];
        return digest with { Since = from, Until = now, Lines = [.. digest.Lines, .. aboutZone] };
    }

    private string NewId() => Ulid.NewUlid(clock.GetUtcNow()).ToString();

    [LoggerMessage(2902, LogLevel.Warning, "Notifications could not go on, retrying", EventName = "NotificationsNotSent")]
    private partial void LogNotSent(Exception failure);
}
