using NannyOrleans.Protocol.Applications;

namespace NannyOrleans.Domain.Updates;

/// <summary>One thing that a manifest says. A manifest never changes, so this holds for every machine and for ever.</summary>
/// <param name="Image">The short name of the image that a machine has read it for. It only decides which jobs get the fact.</param>
/// <param name="Fact">See <see cref="ManifestFact"/>.</param>
public sealed record KnownManifest(string Image, string Fact);

/// <summary>What machines have read from registries, so that others need not: Docker Hub counts each manifest that is read.</summary>
public sealed record KnownManifests
{
    /// <summary>The most facts that are kept. A new build of an image takes two.</summary>
    public const int MaxCount = 2000;

    private const int LongestName = 64;

    /// <summary>The facts, oldest first.</summary>
    public IReadOnlyList<KnownManifest> Facts { get; init; } = [];

    /// <summary>The last part of an image's name, without its tag: people write one image in many ways.</summary>
    public static string ShortName(string reference)
    {
        var name = reference[(reference.LastIndexOf('/') + 1)..].Split(':')[0];
        return string.Concat(name.Where(char.IsAsciiLetterOrDigit).Take(LongestName));
    }

    /// <summary>True when the facts say that two digests have the same image for a platform.</summary>
    public static bool ShareAnImage(IReadOnlyList<string> facts, string one, string other) =>
        PartsOf(facts, one).Intersect(PartsOf(facts, other)).Any();

    /// <summary>Adds facts, and drops the oldest beyond the limit. The same instance when nothing is new.</summary>
    public KnownManifests With(IReadOnlyList<KnownManifest> read)
    {
        if (!read.Except(Facts).Any())
        {
            return this;
        }

        return new() { Facts = [.. Facts.Except(read).Union(read).TakeLast(MaxCount)] };
    }

    /// <summary>The facts for one job: first the newest of each of its images.</summary>
    /// <param name="images">The references of the machine's images; null when they are not known.</param>
    public IReadOnlyList<string> For(IEnumerable<string>? images)
    {
        var names = images?.Select(ShortName).ToHashSet();
        var newestFirst = Facts.Reverse().Where(known => names is null || names.Contains(known.Image));
        var manifests = newestFirst.GroupBy(known => known.Image)
            .SelectMany(ofImage => ofImage.Select(known => known.Fact).GroupBy(fact => fact.Split(':')[0]).Index())
            .OrderBy(manifest => manifest.Index).Select(manifest => manifest.Item);

        // A part of a manifest's facts would read as all of them.
        var facts = new List<string>();
        foreach (var manifest in manifests)
        {
            var added = manifest.Except(facts).ToArray();
            if (facts.Count + added.Length > ManifestFact.MaxCount)
            {
                break;
            }

            facts.AddRange(added);
        }

        return facts;
    }

    private static IEnumerable<string> PartsOf(IReadOnlyList<string> facts, string digest) => facts.Select(fact => fact.Split(':'))
        .Where(fields => fields.Length is 3 && $"sha256:{fields[0]}" == digest && fields[2] is not ManifestFact.NoPart)
        .Select(fields => fields[2]);
}
