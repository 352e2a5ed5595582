using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Api.Attention;

/// <summary>The dashboard addresses that the API also links to.</summary>
internal static class PageLinks
{
    public static string ToMachine(AgentRow row) =>
        row is GuestRow ? $"/guests/{Uri.EscapeDataString(row.Id)}" : $"/agents/{Uri.EscapeDataString(row.Id)}";

    public static string ToVulnerability(string cve) =>
        UnmaintainedSoftware.IsId(cve) ? "/vulnerabilities" : $"/vulnerabilities/{Uri.EscapeDataString(cve)}";
}
