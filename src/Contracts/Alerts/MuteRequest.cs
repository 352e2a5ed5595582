using NannyOrleans.Domain.Alerts;
using NannyOrleans.Readers;

namespace NannyOrleans.Contracts.Alerts;

/// <summary>What <c>PUT /api/alerts/mutes/{name}</c> takes: the fields of a <see cref="Mute"/>.</summary>
public sealed record MuteRequest : AlertSelector
{
    /// <inheritdoc cref="Mute.Key"/>
    public string? Key { get; init; }

    /// <summary>Its end, within a year: a time (in the server's zone unless it names one), or a length such as 7d.</summary>
    public string? Until { get; init; }

    /// <inheritdoc cref="Mute.Reason"/>
    public string? Reason { get; init; }

    /// <inheritdoc cref="Mute.By"/>
    public string? By { get; init; }

    /// <summary>The mute that this is. It is of no use if there are errors.</summary>
    internal Mute Read(Dictionary<string, string[]> errors, DateTimeOffset now)
    {
        var end = errors.TimeAhead("until", Until, now, Zones.Local());
        if (Until is null || end <= now || end > now.AddYears(1))
        {
            errors["until"] = ["It must be a day or time within the next year."];
        }

        return new() { Kinds = Kinds, Clusters = Clusters, Groups = Groups, Key = Key, Until = end, Reason = Reason };
    }
}
