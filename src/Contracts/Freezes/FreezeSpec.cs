using System.Globalization;
using System.Text.Json;
using NannyOrleans.Domain.Schedules;

namespace NannyOrleans.Contracts.Freezes;

/// <summary>A freeze as it is sent: a range, a calendar, or a calendar's address. Without any of them it keeps its calendar.</summary>
public sealed record FreezeSpec : IAudited
{
    /// <summary>Its name, which is its id.</summary>
    public string? Name { get; init; }

    /// <summary>The first frozen day or time, such as <c>2026-12-20</c> or <c>2026-12-20T18:00</c>; now without it.</summary>
    public string? From { get; init; }

    /// <summary>The last frozen day, the time at which the freeze ends, or a length of time from now such as <c>7d</c>.</summary>
    public string? Until { get; init; }

    /// <summary>The text of an .ics file: each event is a frozen time.</summary>
    public string? Calendar { get; init; }

    /// <summary>The address of an .ics file, read again each hour. Administrators only.</summary>
    public string? Url { get; init; }

    /// <summary>The IANA time zone of days and times that name none; the server's without it.</summary>
    public string? TimeZone { get; init; }

    /// <summary>Only for these schedules.</summary>
    public IReadOnlyList<string?>? Schedules { get; init; }

    /// <summary>Only for members of these groups.</summary>
    public IReadOnlyList<string?>? Groups { get; init; }

    /// <summary>Only in these clusters, by id or name. Absent: wherever the caller may operate.</summary>
    public IReadOnlyList<string?>? Clusters { get; init; }

    string? IAudited.AuditTarget => Name;

    // An address is often a secret, and a calendar is long.
    string IAudited.AuditDetail => JsonSerializer.Serialize(new
    {
        from = From,
        until = Until,
        calendar_length = Calendar?.Length,
        host = AddressFor(null)?.Host,
        schedules = Schedules,
        groups = Groups,
        clusters = Clusters,
    });

    /// <summary>Its address as a change of this freeze; null when it has none that can be read.</summary>
    internal Uri? AddressFor(Freeze? before) =>
        Url is not null && PastedAddress.Read(Url, before?.Url) is { Problem: null } address ? address.Value : null;

    /// <summary>The settings of a freeze, without its calendar or the address of that.</summary>
    internal static FreezeSpec Of(Freeze freeze)
    {
        var spec = new FreezeSpec
        {
            Name = freeze.Name,
            From = freeze.TypedFrom,
            Until = freeze.TypedUntil,
            TimeZone = freeze.TimeZone,
            Schedules = freeze.Schedules,
            Groups = freeze.Groups,
            Clusters = [.. freeze.Clusters.Select(cluster => cluster.Value)],
        };
        if (freeze is { TypedUntil: null, KnownUntil: null, Periods: [var range] })
        {
            return spec with { From = AsTyped(freeze, range.Start, daysBack: 0), Until = AsTyped(freeze, range.End, daysBack: 1) };
        }

        return spec;
    }

    internal static string AsTyped(Freeze freeze, DateTimeOffset instant, int daysBack)
    {
        var local = freeze.OnItsClock(instant);
        if (local.TimeOfDay == TimeSpan.Zero)
        {
            return local.AddDays(-daysBack).ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
        }

        return local.ToString("yyyy-MM-dd'T'HH:mm", CultureInfo.InvariantCulture);
    }
}
