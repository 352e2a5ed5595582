using System.Text.Json.Serialization;

namespace NannyOrleans.Domain.Guests;

/// <summary>The lists of all installed packages that a machine has had lately.</summary>
/// <param name="Seen">The lists, the oldest first, at least one. Earlier ones say which vulnerabilities old code still has.</param>
/// <param name="ConfirmedAt">
/// When a run last found the newest one, by the host's clock; null when an installation or rollback may have changed it since.
/// </param>
public sealed record InstalledLists(IReadOnlyList<ListSeen> Seen, DateTimeOffset? ConfirmedAt)
{
    /// <summary>How many lists are kept of a machine. A cluster's state has a copy for each guest.</summary>
    public const int MostKept = 6;

    /// <summary>The id of the list that a run need not send; null when it must send whichever it finds.</summary>
    public string? KnownId() => ConfirmedAt is null ? null : Seen[^1].Id;
}

/// <summary>A list of all installed packages.</summary>
/// <param name="Id">The SHA-256 of its text.</param>
/// <param name="Since">When the run ended that first found it, by the host's clock.</param>
public sealed record ListSeen(string Id, DateTimeOffset Since)
{
    /// <summary>True when an installation has replaced it. It names the fixes that were installed then.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool WasUpdated { get; init; }

    /// <summary>True for a machine's first list when old code ran beside it. No list has the versions of that code.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HadOldCode { get; init; }
}
