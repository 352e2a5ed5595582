namespace NannyOrleans.Silo.Advisories;

/// <summary>What a whole, good file of advisories had.</summary>
/// <param name="Name">Its feed, one of <see cref="Domain.Vulnerabilities.FeedName"/>.</param>
/// <param name="Releases">The releases that it speaks for, in order; empty for the list of exploited vulnerabilities.</param>
/// <param name="Entries">The advisories that were given to the caller, or the exploited vulnerabilities.</param>
/// <param name="DataAt">The date of its data as the file itself says it; null when it says nothing, as Debian's and Alpine's.</param>
public sealed record FeedRead(string Name, IReadOnlyList<string> Releases, int Entries, DateTimeOffset? DataAt)
{
    /// <summary>The few records that were not understood.</summary>
    public int Skipped { get; init; }
}
