namespace NannyOrleans.Grains.FeatureLevels;

/// <summary>
/// Counts the releases whose work or data an earlier one would misread (docs/decisions/upgrades.md). Each silo has a level, and the stored
/// data has the one that all silos have reached.
/// </summary>
public static class FeatureLevel
{
    /// <summary>The level of a silo, data or backup that names none.</summary>
    public const int Unnamed = 1;

    /// <summary>The level of this release.</summary>
    public const int Own = 4;

    private const string Key = "feature-level";

    /// <summary>The level of the process that makes the present grain call, if it has said one with <see cref="Announce"/>.</summary>
    public static int OfCaller => RequestContext.Get(Key) as int? ?? Unnamed;

    /// <summary>Sends this release's level with the grain calls that the calling method makes next.</summary>
    public static void Announce() => RequestContext.Set(Key, Own);
}

/// <summary>The level of the stored data, as a silo knows it.</summary>
public interface IDataLevel
{
    /// <summary>Gives the level. No silo of a lower one runs, and none can join.</summary>
    Task<int> Get();
}
