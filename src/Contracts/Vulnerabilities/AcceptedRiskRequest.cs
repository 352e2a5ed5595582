namespace NannyOrleans.Contracts.Vulnerabilities;

/// <summary>What <c>POST /api/accepted-risks</c> takes.</summary>
public sealed record AcceptedRiskRequest : IAudited
{
    /// <summary>The number of the vulnerability, such as CVE-2024-3094, or the id of software that gets no more updates.</summary>
    public string? Cve { get; init; }

    /// <summary>The machine, by its id or a short form that matches only one. Without it: all machines, also later ones.</summary>
    public string? AgentId { get; init; }

    /// <summary>Why the risk is acceptable, in 500 characters at most.</summary>
    public string? Reason { get; init; }

    /// <summary>The end, at most one year ahead: a time (UTC unless it names a zone), or a length such as 30d.</summary>
    public string? Until { get; init; }

    string? IAudited.AuditTarget => AgentId?.Trim() ?? Cve?.Trim();
}
