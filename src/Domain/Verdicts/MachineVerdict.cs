using System.Globalization;
using NannyOrleans.Domain.Releases;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Verdicts;

/// <summary>The one judgement of a machine. API, dashboard, alerts, digest, metrics and compliance all show its answer.</summary>
public static class MachineVerdict
{
    /// <summary>So many days before its end a release needs work.</summary>
    public const int DaysAhead = 90;

    private const int MostNames = 8;

    private static readonly Facet UpToDate = new(FacetState.Fine, FacetCode.UpToDate, "up to date");
    private static readonly Facet Current = new(FacetState.Fine, FacetCode.Current, "no restart required");
    private static readonly Facet NotRunning = new(FacetState.NotApplicable, FacetCode.NotRunning, "not running");
    private static readonly Facet NotLookedAt = new(FacetState.NotApplicable, FacetCode.NotCovered, "not checked");

    /// <summary>The facets of an ignored machine, which is never shown as up to date.</summary>
    public static Facets Ignored { get; } = NotCovered("ignored", "It is ignored, so it is neither checked nor updated.");

    /// <summary>Judges a machine on a day.</summary>
    public static Facets Of(MachineFacts facts, DateOnly today)
    {
        var release = OfRelease(facts, today);
        return new(OfPackages(facts.Packages, release), OfRestart(facts.Restart), release)
        {
            Applications = ApplicationVerdict.Of(facts.Applications),
            Vulnerabilities = VulnerabilityVerdict.Of(facts.Holes),
        };
    }

    /// <summary>The facets of a guest that nobody can look into, or is allowed to.</summary>
    public static Facets NotCovered(string summary, string reason) =>
        new(new(FacetState.Unknown, FacetCode.NotCovered, summary, reason), NotLookedAt, NotLookedAt)
        {
            Applications = NotLookedAt,
            Vulnerabilities = NotLookedAt,
        };

    private static Facet OfPackages(PackageFacts facts, Facet release)
    {
        var gaps = facts.Gaps is [] ? null : string.Join(' ', facts.Gaps.Select(gap => gap.Message));
        if (facts.Unhealthy is { } problem)
        {
            return new(FacetState.NeedsWork, FacetCode.Unhealthy, "unhealthy since an update", problem);
        }

        if (facts is { Pending: > 0, IsBeforeFirstCheck: true })
        {
            var reason = $"Proxmox VE has counted these. A check for updates renews the package lists and may find more. {gaps}";
            return new(FacetState.NeedsWork, FacetCode.Pending, $"at least {PendingWords(facts)}", reason.TrimEnd());
        }

        if (facts is { Pending: > 0, HeldAfterRollback: > 0 })
        {
            var reason = $"An update failed and was undone, so {facts.HeldAfterRollback} of them are not installed again. "
                + $"Each is held until a newer version appears, or until you release it. {gaps}";
            return new(FacetState.NeedsWork, FacetCode.Pending, $"{PendingWords(facts)}, {facts.HeldAfterRollback} held", reason.TrimEnd());
        }

        if (facts.Pending > 0)
        {
            return new(FacetState.NeedsWork, FacetCode.Pending, PendingWords(facts), gaps);
        }

        if (gaps is not null)
        {
            return new(FacetState.Unknown, FacetCode.NoFixes, "fixes can't arrive", gaps);
        }

        if (facts.Pending is null)
        {
            return new(FacetState.Unknown, FacetCode.NotChecked, "not checked", $"Its updates are not known: {facts.WhyUnknown}.");
        }

        if (release.Code is FacetCode.ReleaseEnded)
        {
            return new(FacetState.Unknown, FacetCode.ReleaseEnded, "gets no updates", "Nothing is pending, because its release has ended.");
        }

        return UpToDate;
    }

    private static string PendingWords(PackageFacts facts)
    {
        var words = Wording.Count(facts.Pending ?? 0, "update");
        return facts.Security > 0 ? $"{words}, {facts.Security} for security" : words;
    }

    /// <summary>Judges whether what is installed also runs.</summary>
    internal static Facet OfRestart(RestartFacts facts)
    {
        if (facts.Runs is false)
        {
            return NotRunning;
        }

        if (facts.Runs is null)
        {
            return Unseen("No agent reports what runs on it now.");
        }

        if (facts.Boot is { Fault: { } fault, Kernel: var next })
        {
            var warning = $"Don't reboot this node. It would start kernel {next}, but {fault}. Remove that with nannyctl revert-kernel.";
            return new(FacetState.Urgent, FacetCode.Unbootable, "may not boot", warning);
        }

        if (facts.RebootRequired is true)
        {
            var why = facts.RebootReason ?? "an update requires it";
            return new(FacetState.NeedsWork, FacetCode.RestartNeeded, "reboot required", $"It needs a reboot: {why}.");
        }

        if (facts.OldCode is { } old && old.Services.Count + old.Others.Count > 0)
        {
            return OfOldCode(old, facts.IsHost);
        }

        if (facts.Boot?.FindKernelAbovePin() is { } newer)
        {
            var reason = $"Kernel {facts.Boot.OwnersPin} is pinned, so the fixes in {newer} are not booted. "
                + "To end the pin, run on the node: proxmox-boot-tool kernel unpin";
            return new(FacetState.NeedsWork, FacetCode.KernelPinned, "older kernel pinned", reason);
        }

        if (facts.Boot?.Unknown is { } unread)
        {
            return Unseen($"It is not known which kernel it would boot: {unread}.");
        }

        if (facts.OldCode is null)
        {
            return Unseen("It was not checked for outdated libraries yet. Check it for updates.");
        }

        if (facts.OldCode.Problem is { } problem)
        {
            return Unseen($"Not all of its processes could be checked: {problem}.");
        }

        if (facts.RebootRequired is null)
        {
            return Unseen($"It is not known whether it needs a reboot: {facts.RebootReason ?? "no check could tell"}.");
        }

        return Current;

        static Facet Unseen(string reason) => new(FacetState.Unknown, FacetCode.NotChecked, "not checked", reason);
    }

    private static Facet OfOldCode(OldCode old, bool isHost)
    {
        var sentences = new List<string>();
        if (old.Services is not [])
        {
            sentences.Add($"These services still use outdated libraries: {Some(old.Services)}.");
            sentences.Add(isHost ? "Reboot the node, or restart them by hand." : CureOf(old.Services));
        }

        if (old.Others is not [])
        {
            sentences.Add($"These programs use outdated libraries and belong to no service: {Some(old.Others)}. End them, or reboot the machine.");
        }

        var what = old.Services is [] ? Wording.Count(old.Others.Count, "program") : Wording.Count(old.Services.Count, "service");
        return new(FacetState.NeedsWork, FacetCode.OldCode, $"outdated libraries in {what}", string.Join(' ', sentences));
    }

    private static string CureOf(IReadOnlyList<string> services)
    {
        string[] leftAlone = [.. services.Where(FixedServices.Has)];
        if (leftAlone is [])
        {
            return "Restart them, or the whole machine.";
        }

        return $"Reboot the machine, because it isn't safe to restart {Some(leftAlone)}.";
    }

    private static Facet OfRelease(MachineFacts facts, DateOnly today)
    {
        if (facts.Release?.On(today) is not { } release)
        {
            return new(FacetState.Unknown, FacetCode.ReleaseUnknown, "system not known", "Its /etc/os-release has not been read.");
        }

        if (release.Term is ReleaseTerm.Rolling)
        {
            return new(FacetState.NotApplicable, FacetCode.Rolling, $"{release.Name}, rolling");
        }

        if (release.Term is ReleaseTerm.NoDateYet && facts.LastDayOn(today) is null)
        {
            var leastDay = release.TrustedUntil?.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
            var support = release.IsNewerThanTable ? $"updates at least until {leastDay}" : "no end of support announced";
            return new(FacetState.Fine, FacetCode.Supported, $"{release.Name}, {support}");
        }

        if (facts.LastDayOn(today) is not { } lastDay)
        {
            var reason = $"This version of NannyOrleans does not know until when {release.Name} gets updates. "
                + "Upgrade NannyOrleans, or record the last day as paid support.";
            return new(FacetState.Unknown, FacetCode.ReleaseUnknown, $"{release.Name}, end of support not known", reason);
        }

        var day = lastDay.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
        var isPaid = lastDay != release.LastDay;
        var subject = isPaid ? $"The paid support for {release.Name}" : release.Name;
        const string Cure = "Upgrade to a newer release, or record paid support.";
        if (today > lastDay)
        {
            var reason = $"{subject} ended on {day}. No more security fixes come. {Cure}";
            return new(FacetState.Urgent, FacetCode.ReleaseEnded, $"{release.Name} ended on {day}", reason);
        }

        if (lastDay.DayNumber - today.DayNumber <= DaysAhead)
        {
            return new(FacetState.NeedsWork, FacetCode.ReleaseEnds, $"{release.Name} ends on {day}", $"{subject} ends on {day}. {Cure}");
        }

        return new(FacetState.Fine, FacetCode.Supported, $"{release.Name}, {(isPaid ? "paid support" : "updates")} until {day}");
    }

    private static string Some(IReadOnlyList<string> names) => Wording.FirstOf(names, MostNames);
}
