using System.Text.Json.Serialization;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Grains.Changes;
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
}

[GrainType("groups")]
internal sealed class GroupsGrain(
    [PersistentState("groups")] IPersistentState<GroupsState> stored,
    [PersistentState("line")] IPersistentState<GroupLine> line,
    Announcer changes,
    TimeProvider clock) : Grain, IGroupsGrain
{
    public Task<GroupsState> All() => Task.FromResult(stored.State);

    public async Task<Refusal?> Put(Group group)
    {
        var next = stored.State.Rules.With(group);
        if (!next.IsRefused)
        {
            await Store(next.Value, stored.State.Protections);
        }

        return next.Refusal;
    }

    public async Task<Refusal?> Remove(string name)
    {
        if (stored.State.Groups.FirstOrDefault(group => group.After.Contains(name)) is { } later)
        {
            return new("in-use", $"Group {later.Name} comes after {name}. Change that group first.");
        }

        await Store([.. stored.State.Groups.Where(group => group.Name != name)], Without(ProtectionScopes.Group + name));
        return null;
    }

    public async Task<Refusal?> Protect(string scope, Protection? protection)
    {
        var next = Without(scope);
        if (protection is not null)
        {
            next[scope] = protection;
            if (ProtectionScopes.TooMany(next.Count) is { } tooMany)
            {
                return tooMany;
            }
        }

        await Store(stored.State.Groups, next);
        return null;
    }

    public Task MoveSettings(SettingsMove move) =>
        Store(MachineSettings.Move(stored.State.Groups, move), MachineSettings.Move(stored.State.Protections, move));

    public Task DropSettings(SettingsDrop drop) =>
        Store(MachineSettings.Drop(stored.State.Groups, drop), MachineSettings.Drop(stored.State.Protections, drop));

    public async Task<Dictionary<JobId, string>> Admit(string owner, Ticket[] tickets, DownMember[]? down)
    {
        var (next, waits) = line.State.Ask(owner, tickets, stored.State.Rules, down, clock.GetUtcNow());
        await line.Replace(next, this);
        return waits;
    }

    public async Task<Dictionary<JobId, string>> Ask(string owner, Ticket[] tickets) =>
        await Admit(owner, tickets, await GrainFactory.ReadDown(stored.State.Rules, tickets));

    private Dictionary<string, Protection> Without(string scope) =>
        stored.State.Protections.Where(entry => entry.Key != scope).ToDictionary();

    private Task Store(IReadOnlyList<Group> groups, IReadOnlyDictionary<string, Protection> protections) =>
        stored.Replace(
            new() { Groups = groups, Protections = protections, GuestSettings = stored.State.GuestSettings },
            this, changes, new(ChangeKind.Schedules));
}
