namespace NannyOrleans.Contracts.Schedules;

/// <summary>The body of a preset.</summary>
/// <param name="TimeZone">An IANA time zone; the server's without it.</param>
public sealed record PresetRequest(string? TimeZone = null) : IAudited
{
    /// <summary>True for a third schedule. After Sunday's updates it reboots the guests that still use outdated libraries.</summary>
    public bool? RestartGuests { get; init; }

    /// <summary>With <c>restart_guests</c>: true to also reboot the guest that the server runs in, after all others.</summary>
    public bool? RebootServer { get; init; }

    /// <summary>True for another schedule, which installs the guests' security updates every night.</summary>
    public bool? NightlySecurity { get; init; }

    /// <summary>True to turn protection on: a snapshot, or else a backup, for each guest whose method nobody has chosen.</summary>
    public bool? Protect { get; init; }

    /// <summary>True to have the schedule for hosts remove the kernels that apt no longer needs.</summary>
    public bool? RemoveOldKernels { get; init; }
}
