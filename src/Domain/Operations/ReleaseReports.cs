using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Operations;

/// <summary>Bounds and cleans what guests and agents say of release upgrades and rehearsals. They may say anything.</summary>
internal static class ReleaseReports
{
    private const int MostPackages = 5_000; // a large container has half of that
    private const int MostListed = 200;
    private const int MostSteps = 30;
    private const int LongestCode = 64;
    private const int LongestName = 256;
    private const int LongestText = 1000;

    /// <summary>Takes the member <c>release</c> of a script's document; null when there is none.</summary>
    public static ReleaseFindings? Sound(ReleaseDocument? release)
    {
        if (release is null)
        {
            return null;
        }

        var packages = (release.Packages ?? []).OfType<PackageChange>().Where(package => package is { Name.Length: > 0, To.Length: > 0 });

        // An obstacle that does not say whether it blocks, or can't be read at all, blocks.
        var obstacles = release.Obstacles?.Select(said => new Obstacle(said?.Code!, said?.Message!, said?.Cure!, said?.Blocks ?? true));
        return new(Line(release.From, LongestCode), Line(release.To, LongestCode))
        {
            Packages = [.. packages.Take(MostPackages).Select(Sound)],
            Held = Names(release.Held),
            DownloadBytes = Size(release.DownloadBytes),
            NeededBytes = Size(release.NeededBytes),
            FreeBytes = Size(release.FreeBytes),
            Obstacles = Sound(obstacles) ?? [],
        };
    }

    /// <summary>Takes obstacles, the blocking ones first, so that none of those is cut off for a warning; null for none.</summary>
    public static Obstacle[]? Sound(IEnumerable<Obstacle?>? obstacles)
    {
        var blockingFirst = (obstacles ?? []).OrderBy(obstacle => obstacle is { Blocks: false });
        Obstacle[] sound = [.. blockingFirst.Take(Obstacle.MaxCount).Select(Sound)];
        return sound is [] ? null : sound;
    }

    /// <summary>Takes what has happened on a copy.</summary>
    public static RehearsalReport? Sound(RehearsalReport? report) => report is null
        ? null
        : new(Math.Max(0, report.Seconds), Probes(report.Failed), Probes(report.NotTried), Names(report.NewConfigFiles));

    /// <summary>Takes the progress of a job. Gives <paramref name="known"/> itself when that is no news, or makes no sense.</summary>
    public static StepProgress? Next(StepProgress? known, StepProgress? said)
    {
        if (said is not { Titles.Count: <= MostSteps, Current: >= 0 } || said.Current >= said.Titles.Count)
        {
            return known;
        }

        string[] titles = [.. said.Titles.Select(title => Line(title, LongestName))];
        var next = new StepProgress(
            known?.Titles.SequenceEqual(titles) is true ? known.Titles : titles,
            said.Current,
            said.Percent is { } percent ? Math.Clamp(percent, 0, 100) : null,
            said.Detail is null ? null : Line(said.Detail, LongestName));
        return next == known ? known : next;
    }

    private static Obstacle Sound(Obstacle? obstacle) => new(
        Line(obstacle?.Code ?? "unreadable-result", LongestCode),
        Line(obstacle?.Message ?? "An obstacle could not be read.", LongestText),
        Line(obstacle?.Cure, LongestText),
        obstacle?.Blocks ?? true);

    private static PackageChange Sound(PackageChange package) => new(
        Line(package.Name, LongestName),
        package.From is null ? null : Line(package.From, LongestName),
        Line(package.To, LongestName),
        Security: false,
        Origin: null);

    private static ProbeResult[] Probes(IReadOnlyList<ProbeResult?>? probes) =>
    [
        .. (probes ?? []).Take(MostListed).Select(probe =>
            new ProbeResult(Line(probe?.Name, LongestText), probe?.Problem is { } problem ? Line(problem, LongestText) : null)),
    ];

    private static string[] Names(IReadOnlyList<string?>? names) =>
        [.. (names ?? []).OfType<string>().Take(MostListed).Select(name => Line(name, LongestName))];

    private static long? Size(long? bytes) => bytes < 0 ? null : bytes;

    private static string Line(string? text, int longest)
    {
        var cut = text?.Length > longest ? text[..longest] : text;
        return PrintableText.Of(cut?.ReplaceLineEndings(" "));
    }
}

/// <summary>The member <c>release</c> of a script's document before it is checked: everything may be missing.</summary>
internal sealed record ReleaseDocument(
    string? From,
    string? To,
    IReadOnlyList<PackageChange?>? Packages,
    IReadOnlyList<string?>? Held,
    long? DownloadBytes,
    long? NeededBytes,
    long? FreeBytes,
    IReadOnlyList<ObstacleDocument?>? Obstacles);

/// <summary>One of its obstacles.</summary>
internal sealed record ObstacleDocument(string? Code, string? Message, string? Cure, bool? Blocks);
