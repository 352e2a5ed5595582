using NannyOrleans.Domain.Guests;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Updates;

/// <summary>An image as a machine runs it. All machines that run it get the same answers from its registry.</summary>
/// <param name="Reference">Its name with the tag.</param>
/// <param name="Installed">The digest that runs; null when it is not known.</param>
public sealed record RunningImage(string Reference, string? Installed)
{
    /// <summary>The images for which a machine asks a registry, by its last run; null when there was none.</summary>
    public static IReadOnlyList<RunningImage>? Of(PatchState? known) => known?.Applications?
        .Where(item => item is { Origin: not null, State: not (ApplicationState.BuiltLocally or ApplicationState.Pinned) })
        .Select(item => new RunningImage(item.Origin!, item.Installed)).Distinct().ToArray();
}

/// <summary>
/// Lets one check of an image go first. Checks that start together on several hosts would each read the manifests of a new build, and use
/// up Docker Hub's limit before any of them has told the server. Losing this state costs requests, and never an answer.
/// </summary>
public sealed class ImageTurns
{
    /// <summary>How long others wait for one check. A registry that is silent takes less.</summary>
    public static readonly TimeSpan LongestTurn = TimeSpan.FromMinutes(1);

    /// <summary>How long a check waits in all. An automatic one must start within five minutes.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(2);

    /// <summary>How long checks of an image go together after one has needed no manifest.</summary>
    public static readonly TimeSpan SettledFor = TimeSpan.FromMinutes(5);

    // Stands for the images of all machines that were never checked.
    private static readonly RunningImage NotKnown = new(string.Empty, null);

    private readonly Dictionary<JobId, Turn> first = [];
    private readonly Dictionary<JobId, DateTimeOffset> waitingSince = [];
    private readonly Dictionary<RunningImage, DateTimeOffset> settledAt = [];
    private DateTimeOffset sweptAt;

    /// <summary>True when a check may go now. If not, it asks again soon.</summary>
    /// <param name="check">The check.</param>
    /// <param name="images">The images of its machine; null when they are not known.</param>
    /// <param name="now">The server's clock.</param>
    public bool TryBegin(JobId check, IReadOnlyList<RunningImage>? images, DateTimeOffset now)
    {
        Sweep(now);
        var open = (images ?? [NotKnown]).Where(image => !IsWithin(settledAt.GetValueOrDefault(image), SettledFor, now)).ToArray();
        if (open is [] || first.ContainsKey(check))
        {
            return true;
        }

        var names = open.Select(image => KnownManifests.ShortName(image.Reference)).ToHashSet();
        if (first.Values.Any(turn => IsWithin(turn.Since, LongestTurn, now) && turn.Names.Overlaps(names)))
        {
            waitingSince.TryAdd(check, now);
            return !IsWithin(waitingSince[check], LongestWait, now);
        }

        first[check] = new(open, names, now);
        return true;
    }

    /// <summary>Ends the turn of a check, if it had one. Idempotent.</summary>
    /// <param name="check">The check.</param>
    /// <param name="neededNothing">Whether it came to its end without reading a manifest. If not, the next one goes alone, too.</param>
    /// <param name="now">The server's clock.</param>
    public void End(JobId check, bool neededNothing, DateTimeOffset now)
    {
        waitingSince.Remove(check);
        if (!first.Remove(check, out var turn) || !neededNothing)
        {
            return;
        }

        foreach (var image in turn.Images)
        {
            settledAt[image] = now;
        }
    }

    // A clock that was set back must not make anybody wait.
    private static bool IsWithin(DateTimeOffset since, TimeSpan length, DateTimeOffset now) => now >= since && now - since < length;

    private void Sweep(DateTimeOffset now)
    {
        if (IsWithin(sweptAt, SettledFor, now))
        {
            return;
        }

        sweptAt = now;
        Drop(first, turn => turn.Since);
        Drop(waitingSince, since => since);
        Drop(settledAt, since => since);

        void Drop<TKey, TValue>(Dictionary<TKey, TValue> all, Func<TValue, DateTimeOffset> timeOf)
            where TKey : notnull
        {
            foreach (var old in all.Where(entry => !IsWithin(timeOf(entry.Value), SettledFor, now)).ToArray())
            {
                all.Remove(old.Key);
            }
        }
    }

    private sealed record Turn(RunningImage[] Images, HashSet<string> Names, DateTimeOffset Since);
}
