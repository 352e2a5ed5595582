namespace NannyOrleans.Contracts.Settings;

/// <summary>What <c>GET /api/server</c> answers.</summary>
/// <param name="Version">The version, such as <c>0.1.0</c>.</param>
/// <param name="Build">The version with what it was built from.</param>
/// <param name="StartedAt">When the process was started.</param>
/// <param name="Addresses">Where it listens.</param>
/// <param name="Database"><c>sqlite</c>, for one process, or <c>postgresql</c>.</param>
/// <param name="EmbeddedSilo">Whether the grains live in this process; false: in silos of their own.</param>
/// <param name="GuestJobsAtOnce">Guest jobs side by side on one host; null where a silo of its own says so.</param>
/// <param name="OperationDays">Days that ended operations are kept; null where a silo of its own says so.</param>
/// <param name="RequestsPerSecond">Requests a second for each caller, with ten times as many at once.</param>
/// <param name="RegistrationsPerMinute">Device codes and requests of their page a minute for each address.</param>
/// <param name="SeparationOfDuties">Whether who has started a campaign can't approve its reboots.</param>
/// <param name="OidcProvider">Where people can sign in too; null: nowhere else.</param>
/// <param name="MetricsToken">Whether a scraper can read the metrics with a token of its own.</param>
/// <param name="OrleansDashboard">Whether Orleans' own dashboard is there.</param>
public sealed record ServerView(
    string Version,
    string Build,
    DateTimeOffset StartedAt,
    IReadOnlyList<string> Addresses,
    string Database,
    bool EmbeddedSilo,
    int? GuestJobsAtOnce,
    int? OperationDays,
    int RequestsPerSecond,
    int RegistrationsPerMinute,
    bool SeparationOfDuties,
    string? OidcProvider,
    bool MetricsToken,
    bool OrleansDashboard)
{
    /// <summary>The fingerprint of the key that signed the packages below <c>/packages</c>; null when there are none.</summary>
    public string? ReleaseKey { get; init; }

    /// <summary>The fingerprint of the server's own certificate authority at <c>/authority.pem</c>; null when it has none.</summary>
    public string? Authority { get; init; }

    /// <summary>Whether this process has an address to call while it is healthy. The address is never shown.</summary>
    public bool Heartbeat { get; init; }

    /// <summary>When the monitor last accepted a call of this process; null if it has accepted none since the start.</summary>
    public DateTimeOffset? HeartbeatSucceededAt { get; init; }

    /// <summary>Why this process does not call, or why its last call has failed; null when there is no problem.</summary>
    public string? HeartbeatProblem { get; init; }

    /// <summary>The servers of this installation; null when they can't be listed at the moment.</summary>
    public IReadOnlyList<ServerMemberView>? Members { get; init; }
}

/// <summary>One server of an installation.</summary>
/// <param name="Name">Its machine's name and, with PostgreSQL, its address.</param>
/// <param name="Role"><c>server</c>, or <c>api</c> and <c>silo</c> where those are separate processes.</param>
/// <param name="Status"><c>online</c>, <c>missing</c> or <c>unknown</c>.</param>
/// <param name="Version">Its version; null when not known.</param>
/// <param name="LastSeenAt">Its last report; null when not known.</param>
public sealed record ServerMemberView(string Name, string Role, string Status, string? Version, DateTimeOffset? LastSeenAt);
