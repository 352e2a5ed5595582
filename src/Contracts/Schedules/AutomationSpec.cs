namespace NannyOrleans.Contracts.Schedules;

/// <summary>The choices of the Automation form. In a request, an absent field stays as it is.</summary>
public sealed record AutomationSpec : IAudited
{
    /// <summary>The IANA time zone of all its schedules. For the first schedules, the server's is the default.</summary>
    public string? TimeZone { get; init; }

    /// <summary>Whether the schedule <c>security</c> installs the guests' security updates every night.</summary>
    public bool? NightlySecurity { get; init; }

    /// <summary>Its time, such as <c>daily at 01:00</c>. The nodes get their fixes two hours earlier.</summary>
    public string? NightlyWhen { get; init; }

    /// <summary>Whether the schedule <c>guests</c> installs all updates in guests once a week.</summary>
    public bool? WeeklyUpdates { get; init; }

    /// <summary>Its time, such as <c>every Sunday at 03:00</c>. Reboots start an hour later.</summary>
    public string? WeeklyWhen { get; init; }

    /// <summary>Whether the schedule <c>restarts</c> reboots the guests that need it.</summary>
    public bool? RebootGuests { get; init; }

    /// <summary>Whether the schedule <c>node-security</c> installs Debian's security fixes on nodes every night.</summary>
    public bool? NodeSecurity { get; init; }

    /// <summary>Whether the schedule <c>hosts</c> installs all updates on nodes, and reboots them if needed.</summary>
    public bool? NodeUpdates { get; init; }

    /// <summary>Its weekly or monthly time, such as <c>first Saturday at 03:00</c>.</summary>
    public string? NodeWhen { get; init; }

    /// <summary>Whether each run of <c>hosts</c> needs approval.</summary>
    public bool? NodeApproval { get; init; }

    /// <summary>Fills its absent fields from other choices.</summary>
    public AutomationSpec Over(AutomationSpec basis) => new()
    {
        TimeZone = TimeZone ?? basis.TimeZone,
        NightlySecurity = NightlySecurity ?? basis.NightlySecurity,
        NightlyWhen = NightlyWhen ?? basis.NightlyWhen,
        WeeklyUpdates = WeeklyUpdates ?? basis.WeeklyUpdates,
        WeeklyWhen = WeeklyWhen ?? basis.WeeklyWhen,
        RebootGuests = RebootGuests ?? basis.RebootGuests,
        NodeSecurity = NodeSecurity ?? basis.NodeSecurity,
        NodeUpdates = NodeUpdates ?? basis.NodeUpdates,
        NodeWhen = NodeWhen ?? basis.NodeWhen,
        NodeApproval = NodeApproval ?? basis.NodeApproval,
    };
}

/// <summary>The Automation form.</summary>
/// <param name="Spec">The current choices. The fields of a locked schedule are null, and so is the zone before the first schedule.</param>
/// <param name="Recommended">The same with the weekly update on, and the missing schedules that weren't declined.</param>
/// <param name="Schedules">The existing schedules that the form edits.</param>
/// <param name="Locked">The reason why the form can't edit or create a schedule, by the schedule's name.</param>
public sealed record AutomationView(
    AutomationSpec Spec, AutomationSpec Recommended, IReadOnlyList<string> Schedules, IReadOnlyDictionary<string, string> Locked)
{
    /// <summary>The weekday of the reboots; null while it follows <c>weekly_when</c>.</summary>
    public string? RebootDay { get; init; }

    /// <summary>Names the schedules in another time zone; null for none. A request with <c>time_zone</c> moves them too.</summary>
    public string? Notice { get; init; }
}
