using System.Text.Json.Serialization;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>A kernel or a service that runs and gets no more updates. Its machine is not fine, unless a person accepts that.</summary>
/// <param name="Id">The id under which its risk is accepted, in the place of a CVE number, such as <c>NO-UPDATES-KERNEL-6.8</c>.</param>
/// <param name="Reason">One sentence that names it, such as <c>It runs the kernel 6.8.12-13-pve, which gets no more updates.</c></param>
/// <param name="Cure">Whole sentences that say what to do.</param>
public sealed record UnmaintainedSoftware(string Id, string Reason, string Cure)
{
    private const int MostIdLength = 64;

    /// <summary>The decision to live with it; null without one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public AcceptedRisk? Accepted { get; init; }

    /// <summary>Makes the id for a name, such as <c>kernel-6.8</c>. <see cref="CveNumbers.Read"/> gives it back unchanged.</summary>
    public static string IdOf(string name)
    {
        var letters = name.Select(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' ? char.ToUpperInvariant(letter) : '-');
        var words = string.Concat(letters).Split('-').Select(word => word.Trim('.')).Where(word => word.Length > 0);
        var id = CveNumbers.NoUpdates + string.Join('-', words);
        return id[..Math.Min(id.Length, MostIdLength)].TrimEnd('-', '.');
    }

    /// <summary>Cuts a list down to what such software is found by. No more of it is kept in memory while advisories are off.</summary>
    public static PackageList PartOf(PackageList list) => list with
    {
        Packages = [.. list.Packages.Where(package => package.Origin is not PackageOrigin.Distribution || package.Kernel is not null)],
        Fixes = [],
    };

    /// <summary>True for such an id, and false for the number of a vulnerability.</summary>
    public static bool IsId(string id) => id.StartsWith(CveNumbers.NoUpdates, StringComparison.Ordinal);
}

/// <summary>Software of one machine that gets no more updates, and whose risk is not accepted.</summary>
/// <param name="Machine">The machine.</param>
/// <param name="Software">The software.</param>
public sealed record UnmaintainedOnMachine(MachineName Machine, UnmaintainedSoftware Software);
