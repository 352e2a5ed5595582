using NannyOrleans.Domain;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Grains.Changes;
using Orleans.Concurrency;

namespace NannyOrleans.Grains.Alerts;

/// <summary>
/// The targets, rules, mutes and limits. There is one, key 0. Each <c>Put</c> sets one by its name, or with null removes it.
/// </summary>
[GrainInterfaceType("alert-settings")]
public interface IAlertSettingsGrain : IGrainWithIntegerKey
{
    /// <summary>Reads all.</summary>
    [AlwaysInterleave]
    [Alias("Get")]
    Task<AlertSettings> Get();

    /// <summary>Sets a target. A refusal for a wrong field has that field as its code.</summary>
    [Alias("PutTarget")]
    Task<Refusal?> PutTarget(string name, NotificationTarget? target);

    /// <summary>Gives what <see cref="PutTarget"/> would store, or its refusal. Stores nothing.</summary>
    [AlwaysInterleave]
    [Alias("DraftTarget")]
    Task<Outcome<StoredTarget>> DraftTarget(string name, NotificationTarget target);

    /// <inheritdoc cref="IMessageSender.MarkSecrets"/>
    [AlwaysInterleave]
    [Alias("MarkSecrets")]
    Task<Dictionary<string, string>> MarkSecrets(StoredTarget target);

    /// <summary>Removes what waited for deleted targets. What is busy just now is left for the next call.</summary>
    [Alias("ForgetRemovedTargets")]
    Task ForgetRemovedTargets();

    /// <summary>Sets a rule.</summary>
    [Alias("PutRule")]
    Task<Refusal?> PutRule(string name, NotificationRule? rule);

    /// <summary>Sets a mute, and drops those that have ended.</summary>
    [Alias("PutMute")]
    Task<Refusal?> PutMute(string name, Mute? mute);

    /// <summary>Sets the limits of a scope.</summary>
    [Alias("PutLimits")]
    Task<Refusal?> PutLimits(string scope, AlertLimits? limits);

    /// <summary>Takes its part of a <see cref="SettingsMove"/>. Idempotent.</summary>
    [Alias("MoveSettings")]
    Task MoveSettings(SettingsMove move);

    /// <summary>Takes its part of a <see cref="SettingsDrop"/>. Idempotent.</summary>
    [Alias("DropSettings")]
    Task DropSettings(SettingsDrop drop);
}

/// <summary>The way to the settings.</summary>
public static class AlertSettingsReading
{
    /// <summary>Their grain.</summary>
    public static IAlertSettingsGrain Alerting(this IGrainFactory grains) => grains.GetGrain<IAlertSettingsGrain>(0);
}

[GrainType("alert-settings")]
internal sealed class AlertSettingsGrain(
    [PersistentState("settings")] IPersistentState<AlertSettings> stored, IMessageSender sender, IAlertLog log, Announcer changes,
    TimeProvider clock) : Grain, IAlertSettingsGrain
{
    private AlertSettings State => stored.State;

    public Task<AlertSettings> Get() => Task.FromResult(State);

    public async Task<Refusal?> PutTarget(string name, NotificationTarget? target)
    {
        if (target is null)
        {
            return await RemoveTarget(name);
        }

        var known = State.Targets.GetValueOrDefault(name) ?? new(Ulid.NewUlid().ToString(), new(), null, string.Empty, await log.Last());
        var made = sender.Seal(target, known);
        if (made.IsRefused)
        {
            return made.Refusal;
        }

        return await Store(State with { Targets = With(State.Targets, name, made.Value) });
    }

    public Task<Outcome<StoredTarget>> DraftTarget(string name, NotificationTarget target)
    {
        var known = State.Targets.GetValueOrDefault(name) ?? new(string.Empty, new(), null, string.Empty, 0);
        return Task.FromResult(sender.Seal(target, known));
    }

    public Task<Dictionary<string, string>> MarkSecrets(StoredTarget target) => Task.FromResult(sender.MarkSecrets(target));

    public async Task ForgetRemovedTargets()
    {
        foreach (var id in State.RemovedTargets)
        {
            if (await GrainFactory.GetGrain<IDeliveryGrain>(id).Forget())
            {
                await Store(State with { RemovedTargets = [.. State.RemovedTargets.Except([id])] });
            }
        }
    }

    public Task<Refusal?> PutRule(string name, NotificationRule? rule) => Store(State with { Rules = With(State.Rules, name, rule) });

    public Task<Refusal?> PutMute(string name, Mute? mute)
    {
        var holding = State.Mutes.Where(named => named.Value.Until > clock.GetUtcNow());
        return Store(State with { Mutes = With(holding, name, mute) });
    }

    public Task<Refusal?> PutLimits(string scope, AlertLimits? limits) => Store(State with { Limits = With(State.Limits, scope, limits) });

    public Task MoveSettings(SettingsMove move) => Store(MachineSettings.Move(State, move));

    public Task DropSettings(SettingsDrop drop) => Store(MachineSettings.Drop(State, drop));

    private static Dictionary<string, T> With<T>(IEnumerable<KeyValuePair<string, T>> all, string name, T? value)
        where T : class
    {
        var settings = all.Where(setting => setting.Key != name).ToList();
        if (value is not null)
        {
            settings.Add(new(name, value));
        }

        return settings.OrderBy(setting => setting.Key, StringComparer.Ordinal).ToDictionary();
    }

    private async Task<Refusal?> RemoveTarget(string name)
    {
        var user = State.Rules.FirstOrDefault(rule => rule.Value.Targets?.Contains(name) is true).Key;
        if (user is not null)
        {
            return new("in-use", $"Rule {user} names target {name}. Change that rule first.");
        }

        if (State.Targets.TryGetValue(name, out var known))
        {
            await Store(State with { Targets = With(State.Targets, name, null), RemovedTargets = [.. State.RemovedTargets, known.Id] });
            await ForgetRemovedTargets();
        }

        return null;
    }

    private async Task<Refusal?> Store(AlertSettings next)
    {
        if (next.TooMany() is { } tooMany)
        {
            return tooMany;
        }

        await stored.Replace(next, this, changes, new(ChangeKind.Alerts));
        return null;
    }
}
