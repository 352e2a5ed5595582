namespace NannyOrleans.Contracts.Schedules;

/// <summary>Where a setup differs from the recommended one. An empty body takes all recommendations.</summary>
public sealed record SetupRequest : IAudited
{
    /// <summary>An IANA time zone; the server's without it.</summary>
    public string? TimeZone { get; init; }

    /// <summary>The weekly update of the guests, such as <c>Sunday 03:00</c>. The other schedules follow from it.</summary>
    public string? When { get; init; }

    /// <summary>Whether the guests' security updates are installed every night.</summary>
    public bool? NightlySecurity { get; init; }

    /// <summary>Whether Debian's security fixes are installed on the nodes every night.</summary>
    public bool? NodeSecurity { get; init; }

    /// <summary>
    /// Whether guests that still use outdated libraries are rebooted after their weekly update.
    /// On by default, unless the installation already has a schedule.
    /// </summary>
    public bool? RebootGuests { get; init; }

    /// <summary>False to create no schedule, and only protect the updates that you start yourself.</summary>
    public bool? Schedules { get; init; }

    /// <summary>True to only say what would be set up.</summary>
    public bool? DryRun { get; init; }
}

/// <summary>The result of a <see cref="SetupRequest"/>.</summary>
/// <param name="Changes">What is set up, one sentence for each part; empty when everything was there already.</param>
/// <param name="Kept">The parts that are left out because you have your own, one sentence for each.</param>
public sealed record SetupView(IReadOnlyList<string> Changes, IReadOnlyList<string> Kept);
