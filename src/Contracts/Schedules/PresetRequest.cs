namespace NannyOrleans.Contracts.Schedules;

/// <summary>The body of a preset.</summary>
/// <param name="TimeZone">An IANA time zone; the server's without it.</param>
public sealed record PresetRequest(string? TimeZone = null) : IAudited
{
    /// <summary>True for a third schedule. After Sunday's updates it restarts the containers and VMs that still run old code.</summary>
    public bool? RestartGuests { get; init; }
}
