using NannyOrleans.Domain.Schedules;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Contracts.Freezes;

/// <summary>A freeze as shown.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Periods">Its next 100 periods.</param>
/// <param name="Schedules">Only for these schedules; empty for all.</param>
/// <param name="Groups">Only for members of these groups; empty for all.</param>
/// <param name="Clusters">Only in these clusters; empty for all.</param>
/// <param name="Host">The host of its calendar's address. The whole address may be a secret.</param>
/// <param name="ReadAt">The time at which that address was last read.</param>
/// <param name="Problem">The reason why the last read failed.</param>
public sealed record FreezeView(
    string Name, IReadOnlyList<Period> Periods, IReadOnlyList<string> Schedules, IReadOnlyList<string> Groups,
    IReadOnlyList<ClusterId> Clusters, string? Host, DateTimeOffset? ReadAt, string? Problem)
{
    /// <summary>Its settings, as <c>PUT</c> takes them. A calendar and its address are not given back; without them they stay.</summary>
    public FreezeSpec Spec { get; init; } = new();

    /// <summary>Where its periods come from: <c>range</c>, <c>file</c> or <c>address</c>.</summary>
    public string Source { get; init; } = "range";

    /// <summary>Its next three periods for a person, such as "20 Dec to 2 Jan", or "until 2 Jan" for one that has begun.</summary>
    public IReadOnlyList<string> Dates { get; init; } = [];

    /// <summary>The coming events of its calendar that do not repeat; null for a range, and for a calendar of an earlier release.</summary>
    public int? Events { get; init; }

    /// <summary>The series of its calendar that are not over; null where <c>events</c> is.</summary>
    public int? Series { get; init; }

    /// <summary>What its calendar has, such as "3 events and 1 series"; null where <c>events</c> is.</summary>
    public string? Understood { get; init; }

    /// <summary>The server's own time zone. A request without <c>time_zone</c> is read in it.</summary>
    public string? ServerTimeZone { get; init; }
}
