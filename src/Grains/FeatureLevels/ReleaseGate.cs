using NannyOrleans.Domain;

namespace NannyOrleans.Grains.FeatureLevels;

/// <summary>Refuses what a silo of the release before would misread, until all silos have this release. Once open, it stays open.</summary>
public static class ReleaseGate
{
    /// <summary>The code of its refusal. REST answers it with 503.</summary>
    public const string OlderRelease = "older-release";

    // By its id, and not by its interface: that can't be looked up while no silo has the grain.
    private static readonly GrainId Level = GrainId.Create(new GrainType(IdSpan.Create(FeatureLevelGrain.Name)), IdSpan.Create("0"));

    /// <summary>Gives null when all silos have this release, and else the refusal.</summary>
    /// <param name="grains">The control plane.</param>
    /// <param name="what">What is asked for, as the beginning of a sentence: <c>A restart of services</c>.</param>
    public static async Task<Refusal?> RefusedByOlderRelease(this IGrainFactory grains, string what)
    {
        if (await grains.AreAllSilosUpgraded())
        {
            return null;
        }

        return new(
            OlderRelease,
            $"{what} is not possible until all servers run the new release, because an older one would get it wrong. "
            + "Finish the upgrade of all silos, and try again.");
    }

    /// <summary>True when all silos have this release. A silo whose release is not known counts as older.</summary>
    public static async Task<bool> AreAllSilosUpgraded(this IGrainFactory grains)
    {
        try
        {
            return await grains.GetGrain<IFeatureLevelGrain>(Level).HasReached(FeatureLevel.Own);
        }
        catch (TypeLoadException failure) when (IsUnknownCall(failure))
        {
            return false; // the gateway of this client is an older silo
        }
    }

    /// <summary>
    /// True while this silo must not prepare an update. A node on an older silo would send it at once, and its agent could not fetch
    /// the script of this release from an older API process.
    /// </summary>
    public static async Task<bool> MustUpdatesWait(this IGrainFactory grains) => !await grains.AreAllSilosUpgraded();

    /// <summary>True when a call has failed because the silo that got it lacks the method or grain. Then nothing of it was done.</summary>
    // Orleans has no exception of its own for it: the silo says which name it could not read.
    public static bool IsUnknownCall(Exception failure) =>
        failure is TypeLoadException
        && (failure.Message.StartsWith("Unable to resolve type alias", StringComparison.Ordinal)
            || failure.Message.StartsWith("Unable to parse or load type \"NannyOrleans.Grains.", StringComparison.Ordinal));
}
