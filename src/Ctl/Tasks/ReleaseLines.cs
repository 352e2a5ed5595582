using System.Globalization;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;

namespace NannyOrleans.Ctl.Tasks;

/// <summary>What a plan, a rehearsal or a release upgrade has found, as sentences.</summary>
internal static class ReleaseLines
{
    /// <summary>The name of the source.</summary>
    public const string Source = "release";

    private const int MostProbes = 20;

    // RehearsalReport.OnlyInOriginal.
    private const string OnlyInOriginal = "it works in the original, but not on the copy";

    /// <summary>The release that a task leads to, such as <c>Debian 13</c>; null when it names none.</summary>
    public static string? TargetOf(TaskSeen task) =>
        Listing.Plain(task.Row["release"]?["to"]) is { Length: > 0 } version ? $"Debian {version}" : null;

    /// <summary>Whether an obstacle keeps the upgrade from running.</summary>
    public static bool IsBlocked(TaskSeen task) => task.Why is "upgrade-blocked" || Obstacles(task).Any(Blocks);

    /// <summary>Whether a rehearsal has succeeded on a copy on which a service of the container did not run.</summary>
    public static bool IsPartlyTried(TaskSeen task)
    {
        var reasons = (task.Row["rehearsal"]?["not_tried"] as JsonArray ?? []).Select(probe => Listing.Plain(probe?["problem"]));
        return task.IsGood && reasons.Any(reason => reason?.StartsWith(OnlyInOriginal, StringComparison.Ordinal) is true);
    }

    /// <summary>How many obstacles are only warnings.</summary>
    public static int Warnings(TaskSeen task) => Obstacles(task).Count(obstacle => !Blocks(obstacle));

    /// <summary>How long the update took on the copy; null when none was tried.</summary>
    public static string? Took(TaskSeen task) => task.Row["rehearsal"]?["seconds"]?.GetValue<int>() switch
    {
        null => null,
        < 60 and var seconds => $"{seconds} s",
        { } seconds => $"{seconds / 60} min {seconds % 60} s",
    };

    /// <summary>A size in MiB or GiB; <c>?</c> when it is not known.</summary>
    public static string Size(JsonNode? bytes) => bytes?.GetValue<long>() switch
    {
        null => "?",
        < (1L << 30) and var few => $"{(few + (1 << 20) - 1) >> 20} MiB",
        { } many => string.Create(CultureInfo.InvariantCulture, $"{many / (double)(1L << 30):0.0} GiB"),
    };

    /// <summary>The removals, holds and room of a plan, its obstacles, and what happened on the copy.</summary>
    public static IEnumerable<string> Of(TaskSeen task) => [.. OfRelease(task), .. OfRehearsal(task)];

    private static IEnumerable<string> OfRelease(TaskSeen task)
    {
        if (task.Row["release"] is not JsonObject release)
        {
            yield break;
        }

        if (release["held"] is JsonArray { Count: > 0 } held)
        {
            yield return $"These packages are held, and are not upgraded: {Listing.Plain(held)}.";
        }

        if (Listing.Plain(task.Row["mode"]) is "dry-run" && release["needed_bytes"] is { } needed)
        {
            yield return $"Disk space: {Size(needed)} needed, {Size(release["free_bytes"])} free.";
        }

        foreach (var obstacle in Obstacles(task).OrderByDescending(Blocks))
        {
            var words = Sentences.Join(Listing.Plain(obstacle["message"]), Listing.Plain(obstacle["cure"]));
            yield return $"{(Blocks(obstacle) ? "Blocks the upgrade" : "Warning")}: {words}";
        }
    }

    private static IEnumerable<string> OfRehearsal(TaskSeen task)
    {
        if (task.Row["rehearsal"] is not JsonObject rehearsal)
        {
            yield break;
        }

        var verdict = task.IsGood ? "worked" : "failed";
        yield return $"It {(IsPartlyTried(task) ? "was only partly tried" : verdict)} on a copy without a network, and took {Took(task)}.";
        if (Probes(rehearsal["failed"]) is { } failed)
        {
            yield return $"Failing on the copy afterwards: {failed}.";
        }

        if (Probes(rehearsal["not_tried"]) is { } untried)
        {
            yield return $"Not tried on the copy: {untried}.";
        }

        if (IsPartlyTried(task))
        {
            yield return "To install it anyway, leave out --rehearse.";
        }

        if (rehearsal["new_config_files"] is JsonArray { Count: > 0 } files)
        {
            yield return $"Configuration files that you have changed get new versions: {Listing.Plain(files)}.";
        }
    }

    private static string? Probes(JsonNode? list)
    {
        if (list is not JsonArray { Count: > 0 } probes)
        {
            return null;
        }

        var first = string.Join("; ", probes.Take(MostProbes).Select(probe => $"{probe?["name"]} ({probe?["problem"]})"));
        return probes.Count > MostProbes ? $"{first}; {probes.Count - MostProbes} more" : first;
    }

    private static IEnumerable<JsonObject> Obstacles(TaskSeen task) =>
        (task.Row["release"]?["obstacles"] as JsonArray ?? []).OfType<JsonObject>();

    private static bool Blocks(JsonObject obstacle) => obstacle["blocks"]?.GetValue<bool>() is not false;
}
