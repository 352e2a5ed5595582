using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Verdicts;

/// <summary>What is known of all sources beside packages on one machine.</summary>
/// <param name="Sources">The sources that it has.</param>
/// <param name="Search">Whether anybody has looked for sources.</param>
public sealed record ApplicationFacts(IReadOnlyList<SourceFacts> Sources, SourceSearch Search)
{
    /// <summary>Those of a machine whose last check does not say which sources it has.</summary>
    public static ApplicationFacts NotLookedFor { get; } = new([], SourceSearch.NotSaid);

    /// <summary>What fails since an update of such a source; null when nothing does.</summary>
    public string? Unhealthy { get; init; }
}

/// <summary>What is known of one source beside packages.</summary>
/// <param name="Source">Its name.</param>
/// <param name="Items">Its items; empty when its script only counts, or they are not known now.</param>
/// <param name="Pending">Its pending updates.</param>
/// <param name="WhyUnknown">Why its list may not be all, in whole sentences with the cure; null when it is.</param>
public sealed record SourceFacts(string Source, IReadOnlyList<ApplicationSeen> Items, int Pending, string? WhyUnknown = null);

/// <summary>Whether a check of packages has looked for other sources.</summary>
public enum SourceSearch
{
    /// <summary>No check has come to its end.</summary>
    NotChecked,

    /// <summary>The last check was that of an earlier version, or of a custom script.</summary>
    NotSaid,

    /// <summary>The last check has named them.</summary>
    Done,

    /// <summary>It is a Proxmox VE host.</summary>
    Host,
}

/// <summary>Judges the facet Applications.</summary>
public static class ApplicationVerdict
{
    private const int MostNames = 5;
    private const int MostCauses = 3;
    private const int LongestCause = 400;

    /// <summary>The facet of a machine whose last check does not say which sources it has. Data of earlier releases has it, too.</summary>
    public static Facet NotLookedFor { get; } = new(
        FacetState.Off,
        FacetCode.NotLookedFor,
        "not looked for",
        "Its last check did not look for Docker, Podman or applications. It was that of an earlier version, or of a custom script.");

    private static Facet OnHost { get; } = new(FacetState.NotApplicable, FacetCode.NoApplications, "not checked on a host");

    private static Facet NoneFound { get; } = new(FacetState.NotApplicable, FacetCode.NoApplications, "none found");

    /// <summary>Judges a machine's images and applications.</summary>
    public static Facet Of(ApplicationFacts facts)
    {
        if (facts.Unhealthy is { } problem)
        {
            return new(FacetState.NeedsWork, FacetCode.Unhealthy, "unhealthy since an update", Digests.Shorten(problem));
        }

        var items = ItemsOf(facts);
        var unknown = WhyUnknown(facts);
        if (facts.Sources.Any(source => source.Pending > 0) || items.Any(NeedsOtherTag))
        {
            var summary = List([PendingWords(facts), UnknownWords(facts), .. NotCountedWords(items)]);
            string?[] sentences = [.. OfNewer(items), .. OfOldTags(items), unknown, Remark(facts)];
            return new(FacetState.NeedsWork, FacetCode.Pending, summary, Sentences(sentences));
        }

        if (unknown is not null)
        {
            var summary = List([UnknownWords(facts) ?? "not checked", .. NotCountedWords(items)]);
            return new(FacetState.Unknown, FacetCode.NotChecked, summary, Sentences([unknown, Remark(facts)]));
        }

        if (CurrentWords(facts) is { } current)
        {
            return new(FacetState.Fine, FacetCode.Newest, List([current, .. NotCountedWords(items)]), Remark(facts));
        }

        if (items is not [])
        {
            return new(FacetState.NotApplicable, FacetCode.NotCompared, List(NotCountedWords(items)), Remark(facts));
        }

        return facts.Search switch
        {
            SourceSearch.Host => OnHost,
            SourceSearch.NotSaid => NotLookedFor,
            _ => NoneFound,
        };
    }

    /// <summary>What is not known, with cause and cure; null when all is. A machine that also has a newer image must not hide it.</summary>
    public static string? WhyUnknown(ApplicationFacts facts)
    {
        if (facts is { Sources: [], Search: SourceSearch.NotChecked })
        {
            return "Applications are looked for with the first check that succeeds. Check it for updates.";
        }

        var sentences = facts.Sources.Select(source => source.WhyUnknown).Distinct().ToList();
        var unknown = ItemsOf(facts).Where(IsOpen).ToArray();
        var causes = unknown.GroupBy(ApplicationWords.ReasonOf).ToArray();
        sentences.AddRange(causes.Take(MostCauses).Select(alike => $"{Names(alike)}: {Cut(alike.Key!)}"));
        if (causes.Length > MostCauses)
        {
            sentences.Add($"Also not known: {Names(causes.Skip(MostCauses).SelectMany(alike => alike))}.");
        }

        if (unknown.Any(item => item is { WasNewer: false, State: not ApplicationState.RateLimited }))
        {
            sentences.Add("To accept one that can never be checked, hold its name and give a reason.");
        }

        return Sentences(sentences);
    }

    /// <summary>What the facet leaves out on purpose, in whole sentences; null for nothing.</summary>
    public static string? Remark(ApplicationFacts facts)
    {
        var items = ItemsOf(facts);
        return Sentences(
        [
            Naming("Pinned to a digest, so not compared", items.Where(item => item.State is ApplicationState.Pinned)),
            Naming("Managed by another program, so not compared", items.Where(item => item.State is ApplicationState.Managed)),
            Accepting("Not known", [.. items.Where(item => item is { Accepted: not null, HasOldTag: false })]),
            Accepting("Not the newest version", [.. items.Where(item => item is { Accepted: not null, HasOldTag: true })]),
        ]);
    }

    private static string? Accepting(string what, ApplicationSeen[] accepted)
    {
        var reasons = string.Join("; ", accepted.Select(item => item.Accepted!.TrimEnd('.')).Distinct().Take(MostCauses));
        return accepted is [] ? null : $"{what}, and accepted by a hold: {Names(accepted)} ({reasons}).";
    }

    private static bool NeedsOtherTag(ApplicationSeen item) => item is { HasOldTag: true, Accepted: null };

    private static IEnumerable<string> OfOldTags(ApplicationSeen[] items)
    {
        var groups = items.Where(NeedsOtherTag).GroupBy(item => item.NewerTag!).ToArray();
        foreach (var alike in groups.Take(MostCauses))
        {
            yield return $"{Names(alike)}: {Cut(NewerTagWords.Of(alike.Key))}";
        }

        if (groups.Length > MostCauses)
        {
            yield return $"A higher version also exists for: {Names(groups.Skip(MostCauses).SelectMany(alike => alike))}.";
        }

        if (groups is not [])
        {
            yield return "To stay with a tag, hold the name of its image and give a reason.";
        }
    }

    private static ApplicationSeen[] ItemsOf(ApplicationFacts facts) => [.. facts.Sources.SelectMany(source => source.Items)];

    private static bool HasDigests(string source) => UpdateSourceKind.Of(source).VersionsAreDigests;

    private static bool IsOpen(ApplicationSeen item) => item is { IsUnknown: true, Accepted: null };

    // As for packages, the facet does not say what is held: holds change between checks.
    private static IEnumerable<string?> OfNewer(ApplicationSeen[] items)
    {
        var newer = items.Where(item => item.State is ApplicationState.Newer).ToArray();
        yield return Naming("There is a newer version", newer.Where(item => item.LeftAlone is null));
        foreach (var alike in newer.Where(item => item.LeftAlone is not null).GroupBy(ApplicationWords.ReasonOf).Take(MostCauses))
        {
            yield return $"Newer, but not updated from here: {Names(alike)}. {Cut(alike.Key!)}";
        }
    }

    private static string PendingWords(ApplicationFacts facts)
    {
        var images = facts.Sources.Where(source => HasDigests(source.Source)).Sum(source => source.Pending);
        var others = facts.Sources.Sum(source => source.Pending) - images;
        var tags = ItemsOf(facts).Count(NeedsOtherTag);
        return List([Some(images, "newer image"), Some(tags, "newer tag"), Some(others, "application update")]);
    }

    private static string? UnknownWords(ApplicationFacts facts)
    {
        var unlisted = facts.Sources.Where(source => source.WhyUnknown is not null).Select(source => source.Source).ToArray();
        var unknown = facts.Sources.SelectMany(source => source.Items.Where(IsOpen), (source, _) => source.Source).ToArray();
        var images = unknown.Count(HasDigests);
        string?[] parts =
        [
            unlisted.Any(HasDigests) ? "images" : Some(images, "image"),
            unlisted.All(HasDigests) ? Some(unknown.Length - images, "application") : "applications",
        ];
        return parts is [null, null] ? null : $"{string.Join(" and ", parts.OfType<string>())} not checked";
    }

    // A tag may name an older line, or no version at all, so an image is never called up to date.
    private static string? CurrentWords(ApplicationFacts facts)
    {
        var current = facts.Sources
            .SelectMany(source => source.Items.Where(item => item.State is ApplicationState.Current), (source, _) => source.Source)
            .ToArray();
        var images = current.Count(HasDigests);
        var others = current.Length - images;
        var parts = new List<string>();
        if (images > 0)
        {
            parts.Add(images is 1 ? "1 image is the newest build of its tag" : $"{images} images are the newest builds of their tags");
        }

        if (others > 0)
        {
            parts.Add(others is 1 ? "1 application has its newest version" : $"{others} applications have their newest versions");
        }

        if (parts is [] && facts.Sources.Any(source => !UpdateSourceKind.Of(source.Source).IsFoundByCheck && source.Items is []))
        {
            parts.Add("no update is pending");
        }

        return parts is [] ? null : List(parts);
    }

    private static IEnumerable<string> NotCountedWords(ApplicationSeen[] items)
    {
        (int Count, string Word)[] counts =
        [
            (items.Count(item => item.State is ApplicationState.Pinned), "pinned"),
            (items.Count(item => item.State is ApplicationState.Managed), "managed elsewhere"),
            (items.Count(item => item is { Accepted: not null, HasOldTag: false }), "accepted as not known"),
            (items.Count(item => item is { Accepted: not null, HasOldTag: true }), "accepted with an old tag"),
        ];
        return counts.Where(kind => kind.Count > 0).Select(kind => $"{kind.Count} {kind.Word}");
    }

    private static string? Naming(string what, IEnumerable<ApplicationSeen> items) => items.Any() ? $"{what}: {Names(items)}." : null;

    private static string Names(IEnumerable<ApplicationSeen> items) => Wording.FirstOf([.. items.Select(item => item.Name)], MostNames);

    private static string? Some(int number, string noun) => number is 0 ? null : Wording.Count(number, noun);

    private static string Cut(string reason) => reason.Length > LongestCause ? $"{PrintableText.Of(reason[..LongestCause])}…" : reason;

    private static string List(IEnumerable<string?> parts) => string.Join(", ", parts.OfType<string>());

    private static string? Sentences(IEnumerable<string?> sentences)
    {
        var text = string.Join(' ', sentences.OfType<string>());
        return text.Length is 0 ? null : Digests.Shorten(text);
    }
}
