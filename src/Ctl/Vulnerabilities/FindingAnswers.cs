using System.Text.Json.Nodes;

namespace NannyOrleans.Ctl.Vulnerabilities;

/// <summary>A machine in an answer.</summary>
internal sealed record NamedMachine(string AgentId, string Name, bool IsHost = false);

/// <summary>A person's decision to live with a hole.</summary>
internal sealed record Acceptance(string Reason, DateTimeOffset Until, string AcceptedBy);

/// <summary>A hole in one source package.</summary>
internal sealed record OpenFinding(
    string Source, IReadOnlyList<string> Packages, string Installed, string? Fixed, string State, string? Severity = null,
    string? Note = null, bool InKernel = false, Acceptance? Accepted = null, bool IsOfProxmox = false);

/// <summary>How some machines stand with one number, all alike.</summary>
internal sealed record CveAnswer(string State, IReadOnlyList<OpenFinding> Holes, string? Reason, IReadOnlyList<NamedMachine> Machines);

/// <summary>What the server says of one number.</summary>
internal sealed record CveReport(
    string Cve, string Verdict, DateTimeOffset? DataAt, IReadOnlyList<CveAnswer> Answers, int NotAffected, string? Summary = null,
    string? ExploitedSince = null, string? WhyUnknown = null)
{
    public static CveReport Of(JsonObject answer) => NannyServer.Read<CveReport>(answer.ToJsonString());
}
