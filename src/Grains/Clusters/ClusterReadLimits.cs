namespace NannyOrleans.Grains.Clusters;

/// <summary>The timeouts for a cluster's calls to other grains, and the lifetime of the answers that it caches.</summary>
internal static class ClusterReadLimits
{
    /// <summary>Longer than later ones, because a new server first compiles the code, which takes seconds on a busy machine.</summary>
    public static readonly TimeSpan FirstTimeout = TimeSpan.FromSeconds(10);

    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>Changes are announced, but a silo may be killed between storing a change and announcing it.</summary>
    public static readonly TimeSpan CacheLifetime = TimeSpan.FromMinutes(5);

    public static readonly TimeSpan CacheRetryAfter = TimeSpan.FromSeconds(10);
}
