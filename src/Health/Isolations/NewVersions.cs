using System.Text.RegularExpressions;

namespace NannyOrleans.Health.Isolations;

/// <summary>Tells the new version of an application from a distribution's update. The agent and the server's plans both use it.</summary>
public static partial class NewVersions
{
    /// <summary>True for an apt package that gets another upstream version from a vendor or from backports.</summary>
    /// <param name="installed">Its installed version; null for a new package, which only comes with another update.</param>
    /// <param name="offered">Its new version.</param>
    /// <param name="origin">
    /// Its repositories as apt prints them, such as <c>Debian:13.1/stable, Debian-Security:13/stable-security</c>.
    /// </param>
    /// <param name="isSecurity">True when it comes from a security archive.</param>
    public static bool IsOfApplication(string? installed, string offered, string? origin, bool isSecurity)
    {
        if (installed is null || isSecurity || HaveSameUpstream(installed, offered))
        {
            return false;
        }

        var repositories = (origin ?? string.Empty).Split(", ");
        return !repositories.Any(name => Distribution().IsMatch(name) && !name.Contains("backports", StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>True when two versions only differ in their packaging revision.</summary>
    public static bool HaveSameUpstream(string first, string second) => RemoveRevision(first) == RemoveRevision(second);

    // Vendors also put upstream's own suffixes after the hyphen, as in 2.0-rc1, so only one that starts with a digit is a revision.
    private static string RemoveRevision(string version)
    {
        var hyphen = version.LastIndexOf('-');
        var hasRevision = hyphen > 0 && char.IsAsciiDigit(version.ElementAtOrDefault(hyphen + 1));
        return hasRevision ? version[..hyphen] : version;
    }

    [GeneratedRegex("^(Proxmox|(Debian|Devuan|Raspbian|Ubuntu)(-Security|ESM|ESMApps)?:)")]
    private static partial Regex Distribution();
}
