using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Updates;

/// <summary>The <see cref="KnownManifests"/> and <see cref="ImageTurns"/> of the installation; key 0.</summary>
[GrainInterfaceType("manifests")]
public interface IManifestsGrain : IGrainWithIntegerKey
{
    /// <summary>The facts for a job that is about to be sent; null when it is a check that has to wait for another. Idempotent.</summary>
    [Alias("Begin")]
    Task<IReadOnlyList<string>?> Begin(ImageJob job);

    /// <summary>Takes what a job has read, and lets the next check go. Idempotent.</summary>
    [Alias("End")]
    Task End(ImageJobEnd ended);
}

/// <summary>A job of a source of images.</summary>
/// <param name="Id">Its id.</param>
/// <param name="TakesTurns">Whether it is a check. An installation never waits: it pulls in any case.</param>
/// <param name="Images">The images of its machine; null when they are not known.</param>
public sealed record ImageJob(JobId Id, bool TakesTurns, IReadOnlyList<RunningImage>? Images);

/// <summary>The end of an <see cref="ImageJob"/>.</summary>
/// <param name="Id">Its id.</param>
/// <param name="HasSucceeded">Whether it came to its end.</param>
/// <param name="Read">What the manifests say that it had to read.</param>
public sealed record ImageJobEnd(JobId Id, bool HasSucceeded, IReadOnlyList<KnownManifest> Read);

[GrainType("manifests")]
internal sealed class ManifestsGrain([PersistentState("manifests")] IPersistentState<KnownManifests> stored, TimeProvider clock)
    : Grain, IManifestsGrain
{
    private readonly ImageTurns turns = new();

    public Task<IReadOnlyList<string>?> Begin(ImageJob job)
    {
        if (job.TakesTurns && !turns.TryBegin(job.Id, job.Images, clock.GetUtcNow()))
        {
            return Task.FromResult<IReadOnlyList<string>?>(null);
        }

        return Task.FromResult<IReadOnlyList<string>?>(stored.State.For(job.Images?.Select(image => image.Reference)));
    }

    public async Task End(ImageJobEnd ended)
    {
        await stored.Replace(stored.State.With(ended.Read), this);
        turns.End(ended.Id, neededNothing: ended is { HasSucceeded: true, Read: [] }, clock.GetUtcNow());
    }
}
