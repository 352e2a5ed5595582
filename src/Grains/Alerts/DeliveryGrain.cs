using Microsoft.Extensions.Logging;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Grains.Changes;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.History;
using Orleans.Concurrency;

namespace NannyOrleans.Grains.Alerts;

/// <summary>Knows the targets' protocols and keeps their secrets.</summary>
public interface IMessageSender
{
    /// <summary>Checks a target's fields, and encrypts them into what is stored. Secrets that are left out are taken from there.</summary>
    Outcome<StoredTarget> Seal(NotificationTarget target, StoredTarget known);

    /// <summary>Gives a keyed hash of <c>url</c> and of <c>secret</c>, where a target has them: equal secrets have equal marks.</summary>
    Dictionary<string, string> MarkSecrets(StoredTarget target);

    /// <summary>Tries once, for 20 seconds at most.</summary>
    Task<SendResult> Send(StoredTarget target, Message message);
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

    /// <summary>Sends a test message. When that arrives, messages that wait are tried at once.</summary>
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
    Announcer changes, TimeProvider clock, ILogger<DeliveryGrain> logger) : Grain, IDeliveryGrain
{
    private const int MostAtOnce = 5;
    private readonly long activated = clock.GetTimestamp();
    private bool isBusy;
    private bool isMended;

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
        if (isBusy)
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
        var result = await Send(target, new(NewId(), AlertLevel.Info, "Test", [$"{person} has tested this target."], "/notifications", []));
        isMended |= result.Delivered;
        return result;
    }

    // While messages wait, the log keeps the rest.
    private async Task Gather(StoredTarget target, Dictionary<string, NotificationRule> rules)
    {
        if (State.Outbox is not [])
        {
            return;
        }

        var now = clock.GetUtcNow();
        var notices = await log.After(Math.Max(State.Cursor, target.From), Delivery.MostTogether);
        await stored.Replace(State.Read(notices, [.. rules.Values]).Flush(now, NewId), this);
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

                await stored.Replace(State with { Digests = digests, Outbox = [.. State.Outbox, .. digest] }, this);
            }
        }
    }

    private async Task<bool> IsFleetRead() =>
        clock.GetElapsedTime(activated) > FleetAlerts.WaitForUnread || !await GrainFactory.HasUnreadNode(Sight.All);

    private async Task Send(StoredTarget target)
    {
        for (var left = MostAtOnce; left > 0; left--)
        {
            if (State.Outbox is not [var next, ..])
            {
                return;
            }

            if (!isMended && clock.GetUtcNow() < State.Status.RetryAt)
            {
                return;
            }

            // Written first, so that a server that can't store the answer does not send the message again and again.
            isMended = false;
            await stored.Replace(State with { }, this);
            var result = await Send(target, next);
            await stored.Replace(State.Sent(result, clock.GetUtcNow()), this, changes, new(ChangeKind.Alerts));
        }
    }

    private Task<SendResult> Send(StoredTarget target, Message message)
    {
        if (target.Shown.Kind is "proxmox")
        {
            return new ThroughProxmox(GrainFactory, clock).Send(target.Shown, message);
        }

        return sender.Send(target, message);
    }

    private async Task<Message> DigestOf(NotificationRule rule, DateTimeOffset from, DateTimeOffset now)
    {
        var rosters = await GrainFactory.ReadRosters(Sight.All, now);
        var newest = await log.List(new(null, 0, 10_000));
        var alerts = newest.Items.Where(alert => rule.Matches(alert) && (alert.BeganAt > from || alert.EndedAt is null));
        var id = NewId();
        var machines = rosters
            .SelectMany(roster => roster.Machines.Where(machine => rule.Covers(roster.Cluster, machine.Groups)))
            .DistinctBy(machine => machine.Id)
            .ToDictionary(machine => machine.Id);
        var installs = await history.Installs(new(from, now, null, null, int.MaxValue), withPackages: false);
        var open = await history.Open();
        return Digest.Of(id, machines, installs, open.SelectMany(ofCluster => ofCluster), alerts, now);
    }

    private string NewId() => Ulid.NewUlid(clock.GetUtcNow()).ToString();

    [LoggerMessage(2902, LogLevel.Warning, "Notifications could not go on, retrying", EventName = "NotificationsNotSent")]
    private partial void LogNotSent(Exception failure);
}
