using System.Globalization;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Silo.Advisories;

/// <summary>Gathers what a reader finds into parts, counts it, and judges the whole file.</summary>
internal sealed class FeedCollector(FeedLimits limits, Action<FeedPart> give)
{
    /// <summary>The advisories and the numbers' source packages in one part.</summary>
    private const int PartSize = 4_000;
    private const int MostReleases = 100;

    /// <summary>So many records may be odd in each file, and one in a hundred more.</summary>
    private const int FewRecords = 5;

    private readonly SortedSet<string> releases = new(StringComparer.Ordinal);
    private readonly Dictionary<string, CveText> texts = new(StringComparer.Ordinal);
    private List<AdvisoryEntry> entries = [];
    private int sizeOfPart;
    private int allEntries;
    private int allTexts;
    private long understood;
    private long odd;

    /// <summary>Counts a record.</summary>
    public void Count(bool isUnderstood)
    {
        if (isUnderstood)
        {
            understood++;
        }
        else
        {
            odd++;
        }
    }

    /// <summary>Notes that the feed speaks for a release, even if only to say that it is not affected.</summary>
    public void AddRelease(string release)
    {
        if (releases.Add(release) && releases.Count > MostReleases)
        {
            throw FeedRefusedException.TooLarge("The file", MostReleases, "releases");
        }
    }

    /// <summary>Adds an advisory.</summary>
    public void Add(string release, string source, Advisory advisory)
    {
        entries.Add(new AdvisoryEntry(release, source, advisory));
        Grow(1, ++allEntries, "advisories");
    }

    /// <summary>Adds a number. One part has it once, with all source packages that were named meanwhile.</summary>
    public void Add(CveText text)
    {
        var size = Math.Max(1, text.Sources.Count);
        if (texts.TryGetValue(text.Cve, out var known))
        {
            text = known with { Summary = known.Summary ?? text.Summary, Sources = [.. known.Sources.Union(text.Sources)] };
        }

        texts[text.Cve] = text;
        Grow(size, ++allTexts, "CVE numbers");
    }

    /// <summary>Refuses a file with many odd records or few entries. Else gives the last part.</summary>
    /// <param name="name">The feed.</param>
    /// <param name="title">What a refusal calls the file.</param>
    /// <param name="floor">The fewest entries.</param>
    /// <param name="dataAt">The date that the file names.</param>
    public FeedRead Finish(string name, string title, int floor, DateTimeOffset? dataAt)
    {
        var records = understood + odd;
        if (odd > FewRecords + (records / 100) || odd > understood)
        {
            throw FeedRefusedException.FormatChanged(title, odd, records);
        }

        var count = name is FeedName.Exploited ? allTexts : allEntries;
        if (count < floor)
        {
            throw FeedRefusedException.TooSmall(string.Create(
                CultureInfo.InvariantCulture, $"The file is nearly empty: {title} has at least {floor:N0} entries, and it has {count:N0}."));
        }

        GivePart();
        return new FeedRead(name, [.. releases], count, dataAt) { Skipped = (int)odd };
    }

    private void Grow(int size, int all, string unit)
    {
        if (all > limits.Entries)
        {
            throw FeedRefusedException.TooLarge("The file", limits.Entries, unit);
        }

        sizeOfPart += size;
        if (sizeOfPart >= PartSize)
        {
            GivePart();
        }
    }

    private void GivePart()
    {
        if (sizeOfPart > 0)
        {
            give(new FeedPart(entries, [.. texts.Values]));
            entries = [];
            texts.Clear();
            sizeOfPart = 0;
        }
    }
}
