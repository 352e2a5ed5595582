using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Protocol;

namespace NannyOrleans.Grains.Fleet;

/// <summary>The state of the server's data at one moment.</summary>
/// <param name="Mark">Its mark.</param>
/// <param name="Generation">The number of its last restore.</param>
/// <param name="Sequence">The length of its audit log.</param>
/// <param name="HoldsWork">True while no task may change a machine.</param>
/// <param name="NeedsPause">True until the schedules have stored their pause.</param>
/// <param name="LostGeneration">The generation of the mark that was presented, if the data lacks that mark; null otherwise.</param>
public sealed record DataStatus(DataMark Mark, long Generation, long Sequence, bool HoldsWork, bool NeedsPause, long? LostGeneration)
{
    /// <summary>True shortly after the whole installation has started, until an agent has connected that could tell of a loss.</summary>
    public bool AwaitsWitness { get; init; }
}

/// <summary>
/// Finds out whether the server's data has gone back in time. Agents remember a mark across the loss of the server's machine, and each
/// process remembers one across a failover of its database.
/// </summary>
public sealed class DataWatch(IGrainFactory grains)
{
    private readonly Lock gate = new();
    private volatile bool isUpgraded;
    private volatile bool hasHeardWitness;

    /// <summary>The latest status; null before the first check, and while a silo of an older release runs.</summary>
    public DataStatus? Last { get; private set; }

    /// <summary>Checks that the data still has all that this process has seen, and returns its current status.</summary>
    public async Task<DataStatus?> Check()
    {
        if (await Verify(Last?.Mark.Value) is not { } status)
        {
            return null;
        }

        lock (gate)
        {
            // Concurrent checks end in any order.
            if (Last is null || (status.Generation, status.Sequence).CompareTo((Last.Generation, Last.Sequence)) >= 0)
            {
                Last = status;
            }
        }

        return status;
    }

    /// <summary>Checks the mark that an agent presents. A loss is stored when this returns.</summary>
    public async Task<DataStatus?> CheckAgent(string? mark)
    {
        var status = Last;
        if (status is null || !(mark is null or DataMark.None || mark == status.Mark.Value))
        {
            status = await Verify(mark);
            status = status?.Generation == Last?.Generation ? status : await Check();
        }

        if (status is not null && mark is not null && !hasHeardWitness)
        {
            await grains.LastRestore().HearWitness();
            hasHeardWitness = true;
        }

        return status;
    }

    private async Task<DataStatus?> Verify(string? mark)
    {
        isUpgraded = isUpgraded || await grains.AreAllSilosUpgraded();
        if (!isUpgraded)
        {
            return null;
        }

        var status = await grains.LastRestore().Check(mark, hasHeardWitness);
        if (status.LostGeneration is not { } generation)
        {
            return status;
        }

        await grains.LastRestore().Rewind(generation);
        return await grains.LastRestore().Check(mark: null, hasHeardWitness);
    }
}
