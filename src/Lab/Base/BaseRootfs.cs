using NannyOrleans.Lab.Linux;

namespace NannyOrleans.Lab.Base;

/// <summary>The root file system under the containers of all labs: Debian with the lab's packages, whose updates are pending.</summary>
internal sealed class BaseRootfs(SystemCache cache, string? mirror)
{
    /// <summary>The Debian it is. Its apt, and the tools of other families, are those of this release.</summary>
    public const string Release = "trixie";

    private const string Name = "base";

    /// <summary>Counts up with each change to the recipe, so that an old base is not taken for a new one.</summary>
    private const string Recipe = $"{Release}-3";

    /// <summary>Where the finished base is; made first when it is not there.</summary>
    public Task<string> Ready(CancellationToken cancellationToken) => cache.Ready(Name, Recipe, async building =>
    {
        var debian = await new DebianSystem(cache, mirror).Ready(Release, cancellationToken);
        await cache.Run(Name, [Programs.Need("cp", "coreutils"), "--archive", "--reflink=auto", debian, building], cancellationToken);
        await new LocalRepository(building).Build(cancellationToken);
    });
}
