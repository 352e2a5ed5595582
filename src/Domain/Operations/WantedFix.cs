using System.Text.Json.Serialization;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Operations;

/// <summary>A version that an update of named packages must reach, since it closes vulnerabilities that are open on its machine.</summary>
/// <param name="Source">The source package.</param>
/// <param name="Packages">The packages that are named for it.</param>
/// <param name="Fixed">The version that closes all of the vulnerabilities.</param>
/// <param name="Cves">The numbers of the first few of them.</param>
public sealed record WantedFix(string Source, IReadOnlyList<string> Packages, string Fixed, IReadOnlyList<string> Cves)
{
    /// <summary>True for the kernel that runs. Its fix comes with another package.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool InKernel { get; init; }

    /// <summary>True for a kernel of which a fix is installed already, and does not run yet.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AwaitsRestart { get; init; }

    /// <summary>Of an ended operation: true when a hold or a skip has kept it out.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool WasHeld { get; init; }

    /// <summary>The fix for a person, such as <c>openssl 3.0.17-1 (CVE-2025-1000)</c>.</summary>
    public override string ToString() => $"{Source} {Fixed} ({string.Join(", ", Cves)})";
}

/// <summary>Limits a stored order to fixes. Until then <see cref="PatchOptions.ExploitedOnly"/> lets it install nothing.</summary>
public static class WantedFixes
{
    /// <summary>The order of one machine, for some fixes alone. Without any it stays as it is.</summary>
    public static PatchOrder LimitedTo(this PatchOrder order, IReadOnlyList<WantedFix>? fixes)
    {
        if (fixes is null or [])
        {
            return order;
        }

        return order with { Packages = PackagesOf(fixes), Fixes = fixes };
    }

    /// <summary>The packages of some fixes.</summary>
    public static string[] PackagesOf(IEnumerable<WantedFix> fixes) => [.. fixes.SelectMany(fix => fix.Packages).Distinct()];

    /// <summary>Names some fixes for a person.</summary>
    public static string Named(IReadOnlyCollection<WantedFix> fixes)
    {
        const int MostNamed = 3;
        return Wording.FirstOf(fixes, MostNamed);
    }
}
