using NannyOrleans.Domain.Operations;

namespace NannyOrleans.Api.Dashboard.Shell;

/// <summary>Where the manual explains each page, form, code and alert. Tests check that these places exist.</summary>
internal static class HelpPlaces
{
    public const string Install = "/help/updates#install-updates";
    public const string Holds = "/help/updates#hold-a-package";
    public const string Machine = "/help/how-it-works#what-green-means";
    public const string ReleaseUpgrade = "/help/release-upgrades#upgrade-a-container";
    public const string AcceptedRisks = "/help/vulnerabilities#accept-a-risk";
    public const string Advisories = "/help/vulnerabilities#enable-security-advisories";
    public const string Protection = "/help/snapshots#turn-protection-on";
    public const string Applications = "/help/applications";
    public const string Limits = "/help/alerts#set-limits-and-mute-alerts";
    public const string Platforms = "/help/updates#what-works-where";
    public const string Revoke = "/help/access#disconnect-a-node";
    public const string Conditions = "/help/reference/codes#conditions-of-a-rolling-update";
    public const string Settings = "/help/reference/settings#the-server";

    private const string Codes = "/help/reference/codes";
    private const string Failures = "/help/reference/codes#failures";
    private const string Alerts = "/help/reference/alerts";

    // A path stands for the pages below it too, unless they have a line of their own.
    private static readonly Dictionary<string, string> OfPages = new(StringComparer.OrdinalIgnoreCase)
    {
        [string.Empty] = "/help/first-hour",
        ["accepted-risks"] = AcceptedRisks,
        ["agents"] = Machine,
        ["alerts"] = "/help/alerts#see-what-needs-attention",
        ["audit"] = "/help/reports#see-who-did-what",
        ["calendar"] = "/help/schedules#see-what-a-schedule-does",
        ["campaigns"] = "/help/hosts",
        ["clusters"] = "/help/hosts",
        ["compliance"] = "/help/reports#create-a-compliance-report",
        ["exceptions"] = Holds,
        ["freezes"] = "/help/schedules#freeze-updates-for-a-holiday",
        ["groups"] = "/help/schedules#set-an-order-with-groups",
        ["guests"] = Machine,
        ["host-upgrades"] = "/help/release-upgrades#upgrade-the-hosts-from-proxmox-ve-8-to-9",
        ["installed-packages"] = "/help/vulnerabilities#search-the-installed-packages",
        ["limits"] = Limits,
        ["machines"] = Machine,
        ["mutes"] = Limits,
        ["nodes"] = "/help/hosts",
        ["history"] = "/help/updates#see-the-update-history",
        ["not-found"] = "/help",
        ["notifications"] = "/help/alerts#send-notifications-by-email-or-chat",
        ["operations"] = "/help/updates#watch-or-cancel-a-task",
        ["people"] = "/help/access#add-a-user",
        ["protection"] = Protection,
        ["release-upgrades"] = ReleaseUpgrade,
        ["schedules"] = "/help/schedules",
        ["scripts"] = "/help/reference/scripts",
        ["search"] = "/help",
        ["settings"] = "/help/server",
        ["settings/advisories"] = Advisories,
        ["settings/guests"] = "/help/snapshots",
        ["tokens"] = "/help/access#password-and-two-factor-authentication-2fa",
        ["topology"] = Machine,
        ["updates"] = Install,
        ["vulnerabilities"] = "/help/vulnerabilities",
    };

    /// <summary>The place of the page at a path; null when there is no such page.</summary>
    public static string? OfPage(string path)
    {
        var parts = path.Trim('/').Split('/');
        return OfPages.GetValueOrDefault(string.Join('/', parts.Take(2))) ?? OfPages.GetValueOrDefault(parts[0]);
    }

    /// <summary>The entry of a failure. A person's own script may give a code that has none.</summary>
    public static string OfFailure(string code) => FailureAdvice.All.ContainsKey(code) ? OfCode(code) : Failures;

    /// <summary>The entry of an obstacle or of another code.</summary>
    public static string OfCode(string code) => $"{Codes}#{Uri.EscapeDataString(code)}";

    /// <summary>The entry of a kind of alert.</summary>
    public static string OfAlert(string kind) => $"{Alerts}#{Uri.EscapeDataString(kind)}";
}
