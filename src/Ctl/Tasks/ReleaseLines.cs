using System.Globalization;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Ctl.Tasks;

/// <summary>What a plan, a rehearsal or a release upgrade has found, as sentences.</summary>
internal static class ReleaseLines
{
    private const int MostProbes = 20;

    /// <summary>The release that a task leads to, such as <c>Debian 13</c>; null when it names none.</summary>
    public static string? TargetOf(TaskSeen task) => task.Patch.Release?.To is { Length: > 0 } version ? $"Debian {version}" : null;

    /// <summary>Whether an obstacle keeps the upgrade from running.</summary>
    public static bool IsBlocked(TaskSeen task) => task.Why is JobCode.UpgradeBlocked || task.Patch.Release?.Blockers() > 0;

    /// <summary>Whether a rehearsal has succeeded on a copy on which a service of the container did not run.</summary>
    public static bool IsPartlyTried(TaskSeen task) => task.IsGood && task.Patch.Rehearsal?.IsPartial() is true;

    /// <summary>Whether a warning names damage that can only be repaired after the upgrade.</summary>
    public static bool MayNeedRepair(TaskSeen task) => task.Patch.Release?.Obstacles.Any(UpgradeRepairs.IsCuredAfterwards) is true;

    /// <summary>How many obstacles are only warnings.</summary>
    public static int Warnings(TaskSeen task) => task.Patch.Release?.Obstacles.Count(obstacle => !obstacle.Blocks) ?? 0;

    /// <summary>How long the update took on the copy; null when none was tried.</summary>
    public static string? Took(TaskSeen task) => task.Patch.Rehearsal?.Seconds switch
    {
        null => null,
        < 60 and var seconds => $"{seconds} s",
        { } seconds => $"{seconds / 60} min {seconds % 60} s",
    };

    /// <summary>A size in MiB or GiB; <c>?</c> when it is not known.</summary>
    public static string Size(long? bytes) => bytes switch
    {
        null => "?",
        < (1L << 30) and var few => $"{(few + (1 << 20) - 1) >> 20} MiB",
        { } many => string.Create(CultureInfo.InvariantCulture, $"{many / (double)(1L << 30):0.0} GiB"),
    };

    /// <summary>The removals, holds and room of a plan, its obstacles, and what happened on the copy.</summary>
    public static IEnumerable<string> Of(TaskSeen task) => [.. OfRelease(task), .. OfRehearsal(task)];

    private static IEnumerable<string> OfRelease(TaskSeen task)
    {
        if (task.Patch.Release is not { } release)
        {
            yield break;
        }

        if (Sentences.All(release.Held) is { } held)
        {
            yield return $"These packages are held, and are not upgraded: {held}.";
        }

        if (task.Patch.Mode is PatchMode.DryRun && release.NeededBytes is { } needed)
        {
            yield return $"Disk space: {Size(needed)} needed, {Size(release.FreeBytes)} free.";
        }

        foreach (var obstacle in release.Obstacles.OrderByDescending(obstacle => obstacle.Blocks))
        {
            var words = Sentences.Join(obstacle.Message, obstacle.Cure);
            yield return $"{(obstacle.Blocks ? "Blocks the upgrade" : "Warning")}: {words}";
        }
    }

    private static IEnumerable<string> OfRehearsal(TaskSeen task)
    {
        if (task.Patch.Rehearsal is not { } rehearsal)
        {
            yield break;
        }

        var verdict = task.IsGood ? "worked" : "failed";
        yield return $"It {(IsPartlyTried(task) ? "was only partly tried" : verdict)} on a copy without a network, and took {Took(task)}.";
        if (Probes(rehearsal.Failed) is { } failed)
        {
            yield return $"Failing on the copy afterwards: {failed}.";
        }

        if (Probes(rehearsal.NotTried) is { } untried)
        {
            yield return $"Not tried on the copy: {untried}.";
        }

        if (IsPartlyTried(task))
        {
            yield return "To install it anyway, leave out --rehearse.";
        }

        if (Sentences.All(rehearsal.NewConfigFiles) is { } files)
        {
            yield return $"Configuration files that you have changed get new versions: {files}.";
        }
    }

    private static string? Probes(IReadOnlyList<ProbeResult> probes)
    {
        if (probes is [])
        {
            return null;
        }

        var first = string.Join("; ", probes.Take(MostProbes).Select(probe => $"{probe.Name} ({probe.Problem})"));
        return probes.Count > MostProbes ? $"{first}; {probes.Count - MostProbes} more" : first;
    }
}
