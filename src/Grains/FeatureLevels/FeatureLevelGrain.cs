using Orleans.Concurrency;

namespace NannyOrleans.Grains.FeatureLevels;

/// <summary>Tells the level of the stored data, also to processes without a silo. There is one name, key 0.</summary>
[GrainInterfaceType("feature-level")]
public interface IFeatureLevelGrain : IGrainWithIntegerKey
{
    /// <summary>True when the data has at least this level.</summary>
    [Alias("HasReached")]
    Task<bool> HasReached(int level);
}

[Reentrant]
[StatelessWorker]
[GrainType(Name)]
internal sealed class FeatureLevelGrain(IDataLevel data) : Grain, IFeatureLevelGrain
{
    public const string Name = "feature-level";

    public async Task<bool> HasReached(int level) => await data.Get() >= level;
}
