using System.Text.RegularExpressions;

namespace NannyOrleans.Api.Reports;

/// <summary>A reason has its cause first, and then what an operator can do. An auditor needs only the cause.</summary>
internal static partial class ReportCauses
{
    /// <summary>A reason without the sentences that tell its reader what to do. Its first sentence always stays.</summary>
    public static string? Of(string? reason) => reason is null ? null : Cure().Replace(reason, string.Empty);

    [GeneratedRegex(
        @"(?<=\.) (?:An administrator can|If you|To accept|To stay with|Otherwise|Upgrade (?:it|to|NannyOrleans)|Sign in"
        + @"|(?:Check|Start|Restart|Reboot|Update|Build|Change|End) (?:it|them|the|again))\b.*?\.(?= |$)")]
    private static partial Regex Cure();
}
