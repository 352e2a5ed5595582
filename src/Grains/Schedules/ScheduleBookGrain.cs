using NannyOrleans.Domain;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Grains.Changes;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Schedules;

/// <summary>All schedules and freezes. There is one, key 0. Each change is stored when its call returns, and is idempotent.</summary>
[GrainInterfaceType("schedule-book")]
public interface IScheduleBookGrain : IGrainWithIntegerKey
{
    /// <summary>Reads the book.</summary>
    [Alias("Get")]
    Task<ScheduleBook> Get();

    /// <summary>Reads the book unless it still has this revision.</summary>
    [Alias("Changed")]
    Task<ScheduleBook?> Changed(long revision);

    /// <inheritdoc cref="ScheduleBook.With(Schedule)"/>
    [Alias("Put")]
    Task<Refusal?> Put(Schedule schedule);

    /// <inheritdoc cref="ScheduleBook.WithAll"/>
    [Alias("PutAll")]
    Task<Refusal?> PutAll(Schedule[] schedules);

    /// <inheritdoc cref="ScheduleBook.Without"/>
    [Alias("Remove")]
    Task<Refusal?> Remove(Schedule schedule);

    /// <inheritdoc cref="ScheduleBook.With(Freeze)"/>
    [Alias("PutFreeze")]
    Task<Refusal?> PutFreeze(Freeze freeze);

    /// <summary>Replaces a freeze by a newer read of its address, unless it was changed or deleted since the read at this time.</summary>
    [Alias("RenewFreeze")]
    Task<Refusal?> RenewFreeze(Freeze freeze, DateTimeOffset? readAt);

    /// <summary>Deletes a freeze.</summary>
    [Alias("RemoveFreeze")]
    Task RemoveFreeze(string name);

    /// <summary>Pauses all schedules in a person's name; null resumes them.</summary>
    [Alias("Pause")]
    Task Pause(string? person);

    /// <inheritdoc cref="ScheduleBook.WithAnswer"/>
    [Alias("Answer")]
    Task Answer(string[] keys, bool isYes);

    /// <summary>Replaces a person's key to the calendar feed; null revokes it.</summary>
    [Alias("Subscribe")]
    Task Subscribe(string personId, string? hash);

    /// <summary>What API processes of the release before call in the place of <see cref="MoveSettings"/>.</summary>
    [Alias("Inherit")]
    Task Inherit(ClusterId predecessor, ClusterId successor);

    /// <summary>Takes its part of a <see cref="SettingsMove"/>. Idempotent.</summary>
    [Alias("MoveSettings")]
    Task MoveSettings(SettingsMove move);

    /// <summary>Takes its part of a <see cref="SettingsDrop"/>. Idempotent.</summary>
    [Alias("DropSettings")]
    Task DropSettings(SettingsDrop drop);

    /// <summary>Pauses all schedules once after each restore of the server's data.</summary>
    [Alias("PauseIfRestored")]
    Task PauseIfRestored();
}

[GrainType("schedule-book")]
internal sealed class ScheduleBookGrain(
    [PersistentState("book")] IPersistentState<ScheduleBook> stored, Announcer changes, TimeProvider clock) : Grain, IScheduleBookGrain
{
    private ScheduleBook Book => stored.State;

    // No schedule is read, and so none runs, before a restored server has stored its pause.
    public override Task OnActivateAsync(CancellationToken cancellationToken) => PauseIfRestored();

    public async Task PauseIfRestored()
    {
        if ((await GrainFactory.LastRestore().Get()).NeedsPause())
        {
            await Pause(RestoreState.Pauser);
            await GrainFactory.LastRestore().Paused();
        }
    }

    public Task<ScheduleBook> Get() => Task.FromResult(Book);

    public Task<ScheduleBook?> Changed(long revision) => Task.FromResult(Book.Revision == revision ? null : Book);

    public Task<Refusal?> Put(Schedule schedule) => Store(Book.With(schedule));

    public Task<Refusal?> PutAll(Schedule[] schedules) => Store(Book.WithAll(schedules));

    public Task<Refusal?> Remove(Schedule schedule) => Store(Book.Without(schedule));

    public Task<Refusal?> PutFreeze(Freeze freeze) => Store(Book.With(freeze));

    public async Task<Refusal?> RenewFreeze(Freeze freeze, DateTimeOffset? readAt)
    {
        if (Book.Freezes.FirstOrDefault(known => known.Name == freeze.Name && known.ReadAt == readAt) is not { } stands)
        {
            return null;
        }

        // A person who changes only what it applies to keeps its last read.
        return await PutFreeze(freeze with { Schedules = stands.Schedules, Groups = stands.Groups, Clusters = stands.Clusters });
    }

    public Task RemoveFreeze(string name) => Store(Book with { Freezes = [.. Book.Freezes.Where(freeze => freeze.Name != name)] });

    public Task Answer(string[] keys, bool isYes) => Store(Book.WithAnswer(keys, isYes));

    public async Task Pause(string? person)
    {
        await Store(Book.Pause(person, clock.GetUtcNow()));
        if (person is null)
        {
            await GrainFactory.LastRestore().Resumed();
            changes.Say(new(ChangeKind.Schedules));
        }
    }

    public Task Subscribe(string personId, string? hash)
    {
        var subscriptions = Book.Subscriptions.Where(subscription => subscription.PersonId != personId).ToList();
        if (hash is not null)
        {
            subscriptions.Add(new(personId, hash));
        }

        return Store(Book with { Subscriptions = [.. subscriptions] });
    }

    public Task Inherit(ClusterId predecessor, ClusterId successor) => Store(Book.Inherit(predecessor, successor));

    public Task MoveSettings(SettingsMove move) => Store(MachineSettings.Move(Book, move));

    public Task DropSettings(SettingsDrop drop) => Store(MachineSettings.Drop(Book, drop));

    private async Task<Refusal?> Store(Outcome<ScheduleBook> next)
    {
        if (!next.IsRefused)
        {
            await stored.Replace(next.Value with { Revision = Book.Revision + 1 }, this, changes, new(ChangeKind.Schedules));
        }

        return next.Refusal;
    }
}
