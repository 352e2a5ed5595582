using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Grains.History;
using Orleans.Concurrency;

namespace NannyOrleans.Grains.Fleet;

/// <summary>What the command <c>restore</c> leaves beside the data, for the server's first start.</summary>
public interface IRestoreMark
{
    /// <summary>Reads it; null when there is none.</summary>
    Task<RestoredBackup?> Read();

    /// <summary>Removes it.</summary>
    Task Clear();
}

/// <summary>The last time that the server's data went back. There is one, key 0. It calls no other grain, and each change is idempotent.</summary>
[GrainInterfaceType("restore")]
public interface IRestoreGrain : IGrainWithIntegerKey
{
    /// <summary>Reads it.</summary>
    [Alias("Get")]
    Task<RestoreState> Get();

    /// <inheritdoc cref="RestoreState.Paused"/>
    [Alias("Paused")]
    Task Paused();

    /// <inheritdoc cref="RestoreState.Resumed"/>
    [Alias("Resumed")]
    Task Resumed();

    /// <inheritdoc cref="RestoreState.Hear"/>
    [Alias("Hear")]
    Task Hear(string node);

    /// <summary>Returns the status of the data, and whether it lacks an earlier mark. Stores nothing.</summary>
    /// <param name="mark">The earlier mark; null for none.</param>
    /// <param name="hasHeardWitness">True when an agent that keeps marks has connected to the calling process.</param>
    [AlwaysInterleave]
    [Alias("Check")]
    Task<DataStatus> Check(string? mark, bool hasHeardWitness);

    /// <summary>Notes that an agent which keeps marks has connected, and that its mark was checked.</summary>
    [Alias("HearWitness")]
    Task HearWitness();

    /// <inheritdoc cref="RestoreState.Rewind"/>
    [Alias("Rewind")]
    Task Rewind(long generationOfMark);
}

/// <summary>Finds the <see cref="IRestoreGrain"/>.</summary>
public static class RestoreReading
{
    /// <summary>The one of the installation.</summary>
    public static IRestoreGrain LastRestore(this IGrainFactory grains) => grains.GetGrain<IRestoreGrain>(0);
}

[GrainType("restore")]
internal sealed class RestoreGrain(
    [PersistentState("restore")] IPersistentState<RestoreState> stored, IEnumerable<IRestoreMark> marks, DataMarks dataMarks,
    IAuditLog audit, TimeProvider clock) : Grain, IRestoreGrain
{
    private readonly long activatedAt = clock.GetTimestamp();
    private bool isWitnessHeard;

    // Nobody gets an answer before the mark is taken, so nothing acts on restored data without knowing of it.
    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        foreach (var mark in marks)
        {
            if (await mark.Read() is { } backup)
            {
                await stored.Replace(stored.State.Begin(backup, clock.GetUtcNow()), this);
                await mark.Clear();
            }
        }
    }

    public Task<RestoreState> Get() => Task.FromResult(stored.State);

    public Task Paused() => stored.Replace(stored.State.Paused(), this);

    public Task Resumed() => stored.Replace(stored.State.Resumed(), this);

    public Task Hear(string node) => stored.Replace(stored.State.Hear(NodeKey.Parse(node)), this);

    public Task HearWitness()
    {
        isWitnessHeard = true;
        return stored.Replace(stored.State.HasWitness ? stored.State : stored.State with { HasWitness = true }, this);
    }

    public async Task<DataStatus> Check(string? mark, bool hasHeardWitness)
    {
        isWitnessHeard |= hasHeardWitness;

        // The new mark is read first. In the other order, a failover in between would replace the old one unnoticed.
        var state = stored.State;
        var newest = await audit.Find(new(1)) is [var entry] ? entry : null;
        long? lost = null;
        if (dataMarks.Read(mark) is { } seen && seen.Generation >= state.Generation()
            && (seen.Generation > state.Generation() || !await seen.IsIn(audit)))
        {
            lost = seen.Generation;
        }

        var rewoundAt = state.Backup is { IsRewind: true } rewind ? rewind.RestoredAt : (DateTimeOffset?)null;
        return new(
            new(dataMarks.Write(state.Generation(), newest), rewoundAt),
            state.Generation(), newest?.Sequence ?? 0, state.HoldsWork(), state.NeedsPause(), lost)
        {
            AwaitsWitness = state.HasWitness && !isWitnessHeard && clock.GetElapsedTime(activatedAt) < RestoreState.AgentsAwaited,
        };
    }

    public async Task Rewind(long generationOfMark)
    {
        var now = clock.GetUtcNow();
        var next = stored.State.Rewind(generationOfMark, now);
        if (!ReferenceEquals(next, stored.State))
        {
            await stored.Replace(next, this);
            await audit.Add(new(now, "server", "detect-data-loss", "server", "done", "entries before this one are missing"));
        }
    }
}
