using NannyOrleans.Domain;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Grains.Changes;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Updates;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.PackageHolds;

[GrainType("package-exceptions")]
internal sealed class HoldsGrain(
    [PersistentState("exceptions")] IPersistentState<PackageExceptionsState> stored,
    IPackageLists lists,
    Announcer changes,
    TimeProvider clock) : Grain, IPackageExceptionsGrain
{
    public Task<Outcome<ExceptionRecord>> Add(ExceptionRecord added) =>
        Commit(HoldRules.Add(stored.State.Exceptions, added, clock.GetUtcNow()), added.Id);

    public Task<Outcome<ExceptionRecord>> Change(ExceptionId id, PackageExceptionChange change) =>
        Commit(HoldRules.Change(stored.State.Exceptions, id, change, clock.GetUtcNow()), id);

    public async Task<ExceptionRecord?> Remove(ExceptionId id)
    {
        var before = stored.State.Exceptions.FirstOrDefault(one => one.Id == id);
        await Store(HoldRules.Remove(stored.State.Exceptions, id));
        return before;
    }

    public async Task Release(OperationRecord check)
    {
        if (check.Work is WorkKind.Revert)
        {
            await Store(RollbackHolds.ReleaseCleared(stored.State.Exceptions, check));
        }

        if (RollbackHolds.MayShowInstalled(check))
        {
            await ReleaseInstalled(check, check.Findings!.InstalledList!);
        }

        if (!HeldVersions.Watches(check))
        {
            return;
        }

        IReadOnlyList<string> facts = [];
        if (UpdateSourceKind.Of(check.Source).AsksRegistries && check.Findings is { Packages.Count: > 0 } found)
        {
            RunningImage[] images = [.. found.Packages.Select(image => new RunningImage(image.Origin ?? string.Empty, image.From))];
            facts = await GrainFactory.GetGrain<IManifestsGrain>(0).Begin(new ImageJob(check.Id, TakesTurns: false, images)) ?? [];
        }

        await Store(RollbackHolds.Release(RollbackHolds.FollowImages(stored.State.Exceptions, check, facts), check));
    }

    public async Task<Refusal?> MoveSettings(SettingsMove move)
    {
        var holds = stored.State.Exceptions;
        foreach (var copy in MachineSettings.HoldsToAdd(stored.State.Exceptions, move))
        {
            var added = HoldRules.Add(holds, copy, clock.GetUtcNow());
            if (added.IsRefused)
            {
                return added.Refusal;
            }

            holds = added.Value;
        }

        await Store(holds);
        return null;
    }

    public Task DropSettings(SettingsDrop drop) => Store(MachineSettings.Drop(stored.State.Exceptions, drop));

    public Task<IReadOnlyList<ExceptionRecord>> All() => Task.FromResult(HoldRules.Prune(stored.State.Exceptions, clock.GetUtcNow()));

    public Task<IReadOnlyList<ExceptionRecord>> For(ExceptionTarget target) =>
        Task.FromResult(HoldRules.For(stored.State.Exceptions, target, clock.GetUtcNow()));

    private async Task ReleaseInstalled(OperationRecord ended, string listId)
    {
        var texts = await lists.Read([listId]);
        if (texts.TryGetValue(listId, out var text) && PackageListText.Read(text) is { } installed)
        {
            await Store(RollbackHolds.ReleaseInstalled(stored.State.Exceptions, ended, installed.HasAtLeast));
        }
    }

    private async Task<Outcome<ExceptionRecord>> Commit(Outcome<IReadOnlyList<ExceptionRecord>> next, ExceptionId id)
    {
        if (next.IsRefused)
        {
            return next.Refusal;
        }

        await Store(next.Value);
        return next.Value.First(one => one.Id == id);
    }

    private Task Store(IReadOnlyList<ExceptionRecord> next) => ReferenceEquals(next, stored.State.Exceptions)
        ? Task.CompletedTask
        : stored.Replace(new PackageExceptionsState { Exceptions = next }, this, changes, new(ChangeKind.Holds));
}

/// <summary>What is stored of the package exceptions.</summary>
public sealed record PackageExceptionsState
{
    /// <summary>All there are, the oldest first.</summary>
    public IReadOnlyList<ExceptionRecord> Exceptions { get; init; } = [];
}
