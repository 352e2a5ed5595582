using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>The images and applications of a machine. No advisories speak for them.</summary>
/// <param name="Images">The names of its images with their tags, each once.</param>
/// <param name="Applications">The names of its applications.</param>
/// <param name="MayHaveMore">True when it is not known that these are all.</param>
public sealed record OtherSoftware(IReadOnlyList<string> Images, IReadOnlyList<string> Applications, bool MayHaveMore)
{
    private const int MostNames = 5;

    /// <summary>That of a machine which has none.</summary>
    public static OtherSoftware None { get; } = new([], [], MayHaveMore: false);

    /// <summary>The answer for a machine whose packages are not affected; null when nothing here has a name like the sources.</summary>
    internal CveAnswer? Doubt(SimilarNames names)
    {
        string[] similar =
        [
            .. Images.Where(image => names.HasProgram(RepositoryOf(image))).Select(image => $"the image {image}"),
            .. Applications.Where(names.HasProgram).Select(application => $"the application {application}"),
        ];
        if (similar is [])
        {
            return null;
        }

        var reason = $"It may be in {Wording.FirstOf(similar, MostNames)}. Images and applications are not compared, so ask their makers.";
        return new(FindingState.NotCovered, [], reason, []);
    }

    // Without registry, tag and digest: ghcr.io/linuxserver/nginx:1.24-alpine is linuxserver/nginx.
    private static string RepositoryOf(string image)
    {
        var parts = image.Split('@')[0].Split('/');
        parts[^1] = parts[^1].Split(':')[0];
        var hasRegistry = parts.Length > 1 && (parts[0].Contains('.') || parts[0].Contains(':'));
        return string.Join('/', hasRegistry ? parts[1..] : parts);
    }
}

/// <summary>What was not compared on a machine that counts as not affected.</summary>
/// <param name="Machine">The machine.</param>
/// <param name="Images">How many images it runs.</param>
/// <param name="Applications">How many applications it has that are no packages.</param>
/// <param name="Packages">How many of its packages are not its distribution's.</param>
/// <param name="MayHaveMore">True when its images and applications are not all known.</param>
public sealed record UncomparedSoftware(MachineName Machine, int Images, int Applications, int Packages, bool MayHaveMore)
{
    private const int MostMachines = 5;

    /// <summary>Says it for all machines in one sentence; null for none, also from a server that does not say it.</summary>
    public static string? Sentence(IReadOnlyList<UncomparedSoftware>? all)
    {
        if (all is null or [])
        {
            return null;
        }

        var named = string.Join(", ", all.Take(MostMachines).Select(WordsOf));
        var rest = all.Count > MostMachines ? $", and more on {Wording.Count(all.Count - MostMachines, "other machine")}" : string.Empty;
        return $"Not compared: {named}{rest}.";
    }

    /// <summary>That of a machine; null when all was compared.</summary>
    internal static UncomparedSoftware? Of(MachineName machine, OtherSoftware others, int packages) =>
        others is { Images: [], Applications: [], MayHaveMore: false } && packages is 0
            ? null
            : new(machine, others.Images.Count, others.Applications.Count, packages, others.MayHaveMore);

    /// <summary>Those of all clusters. Images and applications come first: each host has packages of Proxmox.</summary>
    internal static UncomparedSoftware[] Merge(IEnumerable<CveAnswers> clusters) =>
    [
        .. clusters.SelectMany(cluster => cluster.NotCompared ?? [])
            .OrderByDescending(found => found.Images + found.Applications).ThenBy(found => found.Machine.IsHost)
            .ThenBy(found => found.Machine, FindingMerging.ByName),
    ];

    private static string WordsOf(UncomparedSoftware found)
    {
        (int Count, string Noun)[] kinds = [(found.Images, "image"), (found.Applications, "application"), (found.Packages, "package")];
        var parts = kinds.Where(kind => kind.Count > 0).Select(kind => Wording.Count(kind.Count, kind.Noun)).ToList();
        if (found.MayHaveMore)
        {
            parts.Add("any unlisted images or applications");
        }

        return $"{string.Join(" and ", parts)} on {found.Machine.Name}";
    }
}
