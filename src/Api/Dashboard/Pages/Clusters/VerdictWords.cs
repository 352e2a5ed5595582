using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Domain.Verdicts;

namespace NannyOrleans.Api.Dashboard.Pages.Clusters;

/// <summary>The verdicts of many machines in one line.</summary>
internal static class VerdictWords
{
    /// <summary>The line, without what is zero.</summary>
    public static string Of(VerdictCounts counts)
    {
        var all = counts.Fine + counts.NeedsWork + counts.Urgent + counts.Unknown;
        var needWork = counts.NeedsWork is 1 ? "needs attention" : "need attention";
        (int Number, string Words)[] others = [(counts.Urgent, "urgent"), (counts.NeedsWork, needWork), (counts.Unknown, "not checked")];
        var parts = others.Where(part => part.Number > 0).Select(part => $"{Show.Number(part.Number)} {part.Words}");
        return string.Join(", ", parts.Prepend($"{Show.Number(counts.Fine)} of {Show.Count(all, "machine")} up to date"));
    }
}
