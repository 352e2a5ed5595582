using System.Text.Json.Serialization;
using Microsoft.Extensions.Logging;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Changes;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.History;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Protections;
using Orleans.Concurrency;

namespace NannyOrleans.Grains.Groups;

/// <summary>All groups, and the line in which work on their members waits. There is one, key 0.</summary>
[GrainInterfaceType("groups")]
public interface IGroupsGrain : IGrainWithIntegerKey
{
    /// <summary>Lists the groups by name.</summary>
    [AlwaysInterleave]
    [Alias("All")]
    Task<GroupsState> All();

    /// <inheritdoc cref="GroupRules.With"/>
    [Alias("Put")]
    Task<Refusal?> Put(Group group);

    /// <summary>Deletes a group, unless another one comes after it. Idempotent.</summary>
    [Alias("Remove")]
    Task<Refusal?> Remove(string name);

    /// <summary>
    /// Sets a scope's protection, or with null removes it. It is kept with the groups, so that an update reads both in one call.
    /// </summary>
    [Alias("Protect")]
    Task<Refusal?> Protect(string scope, Protection? protection);

    /// <summary>
    /// Sets the guest settings of a scope. Empty ones are a person's removal, which the caller has audited. Null says that the guest was
    /// replaced: that removal is audited here.
    /// </summary>
    [Alias("SetGuestSettings")]
    Task<Refusal?> SetGuestSettings(string scope, GuestSettings? settings);

    /// <summary>Takes its part of a <see cref="SettingsMove"/>. Idempotent.</summary>
    [Alias("MoveSettings")]
    Task MoveSettings(SettingsMove move);

    /// <summary>Takes its part of a <see cref="SettingsDrop"/>. Idempotent.</summary>
    [Alias("DropSettings")]
    Task DropSettings(SettingsDrop drop);

    /// <summary>
    /// Replaces an asker's tickets, and says what each waits for. The others may begin; that is stored when this returns.
    /// </summary>
    /// <param name="owner">The asker.</param>
    /// <param name="tickets">All its work that has not ended.</param>
    /// <param name="down">As <see cref="IDownMembersGrain.Of"/> says for the tickets' groups.</param>
    [Alias("Admit")]
    Task<Dictionary<JobId, string>> Admit(string owner, Ticket[] tickets, DownMember[]? down);

    /// <summary>The same for silos of the release before, which leave it to the line to read which members are down.</summary>
    [Alias("Ask")]
    Task<Dictionary<JobId, string>> Ask(string owner, Ticket[] tickets);
}

/// <summary>The stored groups.</summary>
public sealed record GroupsState
{
    /// <summary>The groups by name.</summary>
    public IReadOnlyList<Group> Groups { get; init; } = [];

    /// <summary>The protections by scope.</summary>
    public IReadOnlyDictionary<string, Protection> Protections { get; init; } = new Dictionary<string, Protection>();

    /// <summary>What may run inside guests, by scope; null when nothing is set.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, GuestSettings>? GuestSettings { get; init; }

    /// <summary>The groups with their filters parsed, once for all callers in a process.</summary>
    [JsonIgnore]
    public GroupRules Rules => field ??= new(Groups);

    /// <summary>The same for the guest settings; null when nothing is set.</summary>
    [JsonIgnore]
    public GuestRules? GuestRules => GuestSettings is null ? null : field ??= new(GuestSettings, Groups);

    /// <summary>Makes a state. A copy of another one would keep the rules that were made of its groups.</summary>
    public static GroupsState Of(
        IReadOnlyList<Group> groups, IReadOnlyDictionary<string, Protection> protections,
        IReadOnlyDictionary<string, GuestSettings>? guestSettings) =>
        new() { Groups = groups, Protections = protections, GuestSettings = guestSettings is { Count: > 0 } ? guestSettings : null };

    /// <inheritdoc cref="GroupRules.With"/>
    public Outcome<GroupsState> With(Group group)
    {
        var hasSettings = GuestSettings?.ContainsKey(ProtectionScopes.Group + group.Name) is true;
        if (hasSettings && GuestSettingsChecks.Refused(group) is { } unsteady)
        {
            return unsteady;
        }

        var next = Rules.With(group);
        return next.IsRefused ? next.Refusal : Of(next.Value, Protections, GuestSettings);
    }

    /// <summary>Deletes a group with its protection and guest settings, unless another one comes after it.</summary>
    public Outcome<GroupsState> Without(string name)
    {
        if (Groups.FirstOrDefault(group => group.After.Contains(name)) is { } later)
        {
            return new Refusal("in-use", $"Group {later.Name} comes after {name}. Change that group first.");
        }

        var scope = ProtectionScopes.Group + name;
        return Of([.. Groups.Where(group => group.Name != name)], Others(Protections, scope), Others(GuestSettings, scope));
    }

    /// <summary>Sets a scope's protection, or with null removes it.</summary>
    public Outcome<GroupsState> WithProtection(string scope, Protection? protection)
    {
        var next = Others(Protections, scope);
        if (protection is not null)
        {
            next[scope] = protection;
            if (ProtectionScopes.TooMany(next.Count) is { } tooMany)
            {
                return tooMany;
            }
        }

        return Of(Groups, next, GuestSettings);
    }

    /// <summary>Sets a scope's guest settings, or with null or empty ones removes them.</summary>
    public Outcome<GroupsState> WithGuestSettings(string scope, GuestSettings? settings)
    {
        var next = Others(GuestSettings, scope);
        if (settings is { IsEmpty: false })
        {
            next[scope] = settings;
            if (GuestSettingsChecks.Refused(next, scope, Rules) is { } refusal)
            {
                return refusal;
            }
        }

        return Of(Groups, Protections, next);
    }

    private static Dictionary<string, T> Others<T>(IReadOnlyDictionary<string, T>? scopes, string scope) =>
        scopes?.Where(entry => entry.Key != scope).ToDictionary() ?? [];
}

[GrainType("groups")]
internal sealed partial class GroupsGrain(
    [PersistentState("groups")] IPersistentState<GroupsState> stored,
    [PersistentState("line")] IPersistentState<GroupLine> line,
    IAuditLog audit,
    Announcer changes,
    TimeProvider clock,
    ILogger<GroupsGrain> logger) : Grain, IGroupsGrain
{
    // The line waits meanwhile. A cluster that answers later has still heard it.
    private static readonly TimeSpan TellTimeout = TimeSpan.FromSeconds(5);

    public Task<GroupsState> All() => Task.FromResult(stored.State);

    public Task<Refusal?> Put(Group group) => Store(stored.State.With(group));

    public Task<Refusal?> Remove(string name) => Store(stored.State.Without(name));

    public Task<Refusal?> Protect(string scope, Protection? protection) => Store(stored.State.WithProtection(scope, protection));

    public async Task<Refusal?> SetGuestSettings(string scope, GuestSettings? settings)
    {
        var next = stored.State.WithGuestSettings(scope, settings);
        if (settings is null && !next.IsRefused)
        {
            await Audit(next.Value.GuestSettings?.ToDictionary() ?? [], "a different guest has its VMID");
        }

        return await Store(next);
    }

    public async Task MoveSettings(SettingsMove move)
    {
        var next = stored.State.GuestSettings is { } settings ? MachineSettings.Move(settings, move) : [];
        await Audit(next, "it takes the place of another machine");
        var groups = MachineSettings.Move(stored.State.Groups, move);
        await Store(GroupsState.Of(groups, MachineSettings.Move(stored.State.Protections, move), next));
    }

    public async Task DropSettings(SettingsDrop drop)
    {
        var next = stored.State.GuestSettings is { } settings ? MachineSettings.Drop(settings, drop) : [];
        await Audit(next, "its machine was forgotten or replaced");
        var groups = MachineSettings.Drop(stored.State.Groups, drop);
        await Store(GroupsState.Of(groups, MachineSettings.Drop(stored.State.Protections, drop), next));
    }

    public async Task<Dictionary<JobId, string>> Admit(string owner, Ticket[] tickets, DownMember[]? down)
    {
        var (next, waits) = line.State.Ask(owner, tickets, stored.State.Rules, down, clock.GetUtcNow());
        await line.Replace(next, this);
        return waits;
    }

    public async Task<Dictionary<JobId, string>> Ask(string owner, Ticket[] tickets) =>
        await Admit(owner, tickets, await GrainFactory.ReadDown(stored.State.Rules, tickets));

    // Before the change: what can't be written down is not done. The entry has what a person needs to set a permission again.
    private Task Audit(Dictionary<string, GuestSettings> next, string reason)
    {
        var entries = new List<AuditEntry>();
        var before = stored.State.GuestSettings ?? new Dictionary<string, GuestSettings>();
        foreach (var scope in before.Keys.Union(next.Keys))
        {
            var changed = GuestSettingsChanges.Of(before.GetValueOrDefault(scope) ?? new(), next.GetValueOrDefault(scope) ?? new());
            if (changed is not [])
            {
                var action = next.ContainsKey(scope) ? "put-guest-settings" : "delete-guest-settings";
                var detail = $"{reason}: {string.Join("; ", changed)}";
                var entry = new AuditEntry(clock.GetUtcNow(), AuditEntry.System, action, scope, "done", detail);
                entries.Add(entry with { Cluster = Targets.ClusterOf(scope) });
            }
        }

        return Task.WhenAll(entries.Select(audit.Add));
    }

    private async Task<Refusal?> Store(Outcome<GroupsState> outcome)
    {
        if (outcome.IsRefused)
        {
            return outcome.Refusal;
        }

        var before = stored.State;
        var next = outcome.Value;
        try
        {
            await stored.Replace(next, this, changes, new(ChangeKind.Schedules));
            return null;
        }
        finally
        {
            // Also after a failure: it may have landed, and a cluster may have read what was being written.
            if (before.GuestSettings is not null || next.GuestSettings is not null)
            {
                await TellClusters();
            }
        }
    }

    // One that is not reached reads them again after some minutes.
    private async Task TellClusters()
    {
        try
        {
            await GrainFactory.TellGuestSettings().WaitAsync(TellTimeout, clock);
        }
        catch (Exception failure)
        {
            LogNotTold(logger, failure.Message);
        }
    }

    [LoggerMessage(1206, LogLevel.Warning, "Not all clusters could be told of changed guest settings: {Reason}")]
    private static partial void LogNotTold(ILogger logger, string reason);
}
