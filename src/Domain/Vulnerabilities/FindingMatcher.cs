namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>
/// Matches the machines of one cluster against one <see cref="AdvisoryBook"/>. Views are made far more often than packages change, so it
/// keeps each machine's answer until what that follows from is different.
/// </summary>
/// <param name="book">The feeds and acceptances; null when they could not be read.</param>
/// <param name="data">The advisories of those feeds.</param>
public sealed class FindingMatcher(AdvisoryBook? book, AdvisoryData data)
{
    /// <summary>The vulnerabilities of any machine while the newest book is not read.</summary>
    public static readonly MachineFindings NotRead = MachineFindings.Unknown(
        new(DoubtKind.NoData, "The advisories are not read yet. If this stays so, check the server's log."));

    private readonly Dictionary<string, Kept> kept = [];
    private readonly Dictionary<PackageSystem, FeedCoverage> covers = [];
    private readonly ILookup<string?, AcceptedRisk> accepted = (book?.Accepted ?? []).ToLookup(risk => risk.AgentId);
    private DateTimeOffset keptHour;

    /// <summary>The book.</summary>
    public AdvisoryBook? Book => book;

    /// <summary>The advisories.</summary>
    public AdvisoryData Data => data;

    /// <summary>The lists of the machines, by their ids. It is replaced, never changed, and their advisories are in the data.</summary>
    public IReadOnlyDictionary<string, PackageList> Lists { get; set; } = new Dictionary<string, PackageList>();

    /// <summary>The one for a book that may be on and has not been read. It knows no machine's vulnerabilities.</summary>
    public static FindingMatcher Unread() => new(book: null, new([]));

    /// <summary>The vulnerabilities of a machine.</summary>
    /// <param name="machine">The machine.</param>
    /// <param name="hour">The start of the hour. An acceptance stops counting at the start of the hour in which it ends.</param>
    public MachineFindings Of(RunningSoftware machine, DateTimeOffset hour)
    {
        if (book is null)
        {
            return NotRead;
        }

        if (hour != keptHour)
        {
            Advance(hour);
        }

        var loaded = machine.Lists?.Seen.Count(seen => Lists.ContainsKey(seen.Id)) ?? 0;
        if (kept.TryGetValue(machine.Id, out var known) && known.Loaded == loaded && AreAlike(known.Machine, machine))
        {
            return known.Holes;
        }

        AcceptedRisk[] risks = [.. accepted[null].Concat(accepted[machine.Id]).Where(risk => Counts(risk, hour))];
        var findings = MachineFindings.Of(machine, Lists, CoverOf, data, risks, DateOnly.FromDateTime(hour.UtcDateTime));
        if (!book.IsOn)
        {
            findings = findings.WithoutAdvisories();
        }

        kept[machine.Id] = new(machine, loaded, findings);
        return findings;
    }

    private static bool Counts(AcceptedRisk risk, DateTimeOffset hour) => risk.Until >= hour.AddHours(1);

    // Each check confirms its list, which changes no vulnerability.
    private static bool AreAlike(RunningSoftware one, RunningSoftware other) =>
        one == other || (one with { Lists = other.Lists } == other && (one.Lists?.Seen ?? []).SequenceEqual(other.Lists?.Seen ?? []));

    private void Advance(DateTimeOffset hour)
    {
        // A kernel series counts as unmaintained from a certain day on.
        var hasChanged = hour.UtcDateTime.Date != keptHour.UtcDateTime.Date
            || book!.Accepted.Any(risk => Counts(risk, hour) != Counts(risk, keptHour))
            || covers.Any(cover => cover.Value != FeedCoverage.Of(cover.Key, book, hour));
        keptHour = hour;
        if (hasChanged)
        {
            kept.Clear();
            covers.Clear();
        }
    }

    private FeedCoverage CoverOf(PackageSystem system)
    {
        if (!covers.TryGetValue(system, out var cover))
        {
            covers[system] = cover = FeedCoverage.Of(system, book!, keptHour);
        }

        return cover;
    }

    private sealed record Kept(RunningSoftware Machine, int Loaded, MachineFindings Holes);
}
