using NannyOrleans.Grains.FeatureLevels;

namespace NannyOrleans.Silo.FeatureLevels;

/// <summary>The level that is stored with the data. With it, the database itself refuses the start of an older silo.</summary>
internal interface ILevelMark
{
    /// <summary>Reads the level.</summary>
    Task<int> Read();

    /// <summary>Announces that this silo has started, and raises the level to <see cref="FeatureLevel.Own"/> if all silos have.</summary>
    /// <returns>The level afterwards.</returns>
    Task<int> Raise();
}

/// <summary>What a release says of data that a newer one has taken over.</summary>
internal static class NewerData
{
    /// <summary>The reason and the cure. It is written into SQL, so it has no apostrophe.</summary>
    public const string Message = "A newer release of NannyOrleans has taken over this data, and this release would misread it. "
        + "Install the newer release again. To go back, restore the backup from before the upgrade.";

    /// <summary>Ends the start on data of a higher level.</summary>
    /// <exception cref="CannotStartException">The level is higher than that of this release.</exception>
    public static void Refuse(int level)
    {
        if (level > FeatureLevel.Own)
        {
            throw new CannotStartException(Message);
        }
    }
}
