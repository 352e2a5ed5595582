using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>Says which versions an update of named packages must reach, and afterwards whether it has.</summary>
public static class FixInstalls
{
    /// <summary>The code with which a schedule skips a machine whose fixes are held.</summary>
    public const string Held = "fix-held";

    private const int MostCves = 3;

    private enum FixEnd
    {
        Reached,
        Held,
        KeptBack,
        NotOffered,
    }

    /// <summary>The fixes of some vulnerabilities: for the same packages, the one version that closes all.</summary>
    public static WantedFix[] Of(IEnumerable<Finding> findings, PlatformFamily family)
    {
        var withFix = findings.Where(finding => finding is { Fixed: not null, Packages.Count: > 0 });
        return [.. withFix.GroupBy(finding => (finding.Source, finding.InKernel, string.Join(' ', finding.Packages))).Select(FixOf)];

        WantedFix FixOf(IEnumerable<Finding> alike)
        {
            var newestFirst = alike.OrderByDescending(finding => finding.Fixed!, VersionOrder.Of(family)).ToArray();
            var newest = newestFirst[0];
            string[] cves = [.. newestFirst.Select(finding => finding.Cve).Distinct().Take(MostCves)];
            return new(newest.Source, newest.Packages, newest.Fixed!, cves) { InKernel = newest.InKernel };
        }
    }

    /// <summary>The fixes that are not installed, of the packages that a request names.</summary>
    public static WantedFix[] OfNamed(IEnumerable<Finding> findings, IReadOnlyList<string> names, PlatformFamily family)
    {
        var named =
            from finding in findings
            where finding is { State: FindingState.Fixable or FindingState.Held, Accepted: null }
            select finding with { Packages = [.. finding.Packages.Intersect(names)] };
        return Of(named, family);
    }

    /// <summary>Refuses an operation whose holds keep out all of its fixes: it would only take a snapshot.</summary>
    public static Refusal? RefusedByHolds(OperationRecord prepared)
    {
        var holds = prepared.Exceptions ?? [];
        if (prepared.Fixes is not { } fixes || !fixes.All(fix => IsCovered(fix, holds.SelectMany(hold => hold.PackageNames))))
        {
            return null;
        }

        var ofRollbacks = holds.Where(hold => hold.IsOfRollback).SelectMany(hold => hold.PackageNames);
        if (fixes.Any(fix => IsCovered(fix, ofRollbacks)))
        {
            return new(Held, $"The fix is held after a bad update: {WantedFixes.Named(fixes)}. Release the hold to try it again.");
        }

        return HeldReason(fixes);
    }

    /// <summary>True when names or globs match a package of a fix. The others usually need that one in their own version.</summary>
    public static bool IsCovered(WantedFix fix, IEnumerable<string> patterns) =>
        fix.Packages.Any(package => HoldChecks.Covers(patterns, package));

    /// <summary>Says that some fixes are held.</summary>
    public static Refusal HeldReason(IReadOnlyCollection<WantedFix> fixes) =>
        new(Held, $"The fix is held or skipped, so the vulnerability stays open: {WantedFixes.Named(fixes)}.");

    /// <summary>True for an operation that has just succeeded, and whose fixes are still to be looked for.</summary>
    public static bool IsToJudge(OperationRecord ended) =>
        ended is { Status: OperationStatus.Succeeded, Fixes: not null, Findings: not null };

    /// <summary>
    /// Looks for the fixes of an operation that has succeeded. One that is missing is left open, and an installation then fails. A held
    /// one is a warning.
    /// </summary>
    /// <param name="ended">The operation.</param>
    /// <param name="installed">The packages at its end; null when they are not known. Then only what it has changed counts.</param>
    public static OperationRecord Judge(OperationRecord ended, PackageList? installed)
    {
        var found = ended.Findings!;
        var ends = ended.Fixes!.ToLookup(fix => EndOf(fix, ended, installed));
        WantedFix[] held = [.. ends[FixEnd.Held]];
        if (held.Length > 0)
        {
            found = found with { Warnings = [.. found.Warnings, HeldReason(held).Message] };
            ended = ended with { Findings = found, Fixes = [.. ended.Fixes!.Select(fix => fix with { WasHeld = held.Contains(fix) })] };
        }

        WantedFix[] notOffered = [.. ends[FixEnd.NotOffered]];
        WantedFix[] keptBack = [.. ends[FixEnd.KeptBack]];
        if (notOffered.Length + keptBack.Length is 0)
        {
            return ended;
        }

        var why = WhyOpen(notOffered, keptBack, found);
        var open = WantedFixes.PackagesOf([.. notOffered, .. keptBack]);
        found = found with { SecurityLeftOpen = [.. (found.SecurityLeftOpen ?? []).Union(open)] };
        if (ended.Mode is PatchMode.DryRun)
        {
            return ended with { Findings = found with { Warnings = [.. found.Warnings, why] } };
        }

        return ended with { Findings = found, Status = OperationStatus.Failed, Failure = new(OperationMachine.SecurityLeftOpen, why) };
    }

    private static string WhyOpen(WantedFix[] notOffered, WantedFix[] keptBack, PatchFindings found)
    {
        var sentences = new List<string>();
        if (notOffered.Length > 0)
        {
            sentences.Add($"The machine's repositories do not offer the fix: {WantedFixes.Named(notOffered)}.");
            sentences.Add(found.Gaps is [var gap, ..] ? gap.Message : "Its mirror may be behind. Try again later, or use another mirror.");
        }

        if (keptBack.Length > 0)
        {
            sentences.Add($"The package manager keeps the fix back: {WantedFixes.Named(keptBack)}.");
            sentences.Add("Look for a pin, or for a held package that it needs.");
        }

        return string.Join(' ', sentences);
    }

    private static FixEnd EndOf(WantedFix fix, OperationRecord ended, PackageList? installed)
    {
        var found = ended.Findings!;
        var lacking = Lacking(fix, ended, installed);
        if (lacking.Length is 0)
        {
            return FixEnd.Reached;
        }

        // A preference of apt that hides a fix is nobody's decision about this package.
        var held = found.Held.Where(package => lacking.Contains(package.Name)).ToArray();
        if (held.Any(package => package.Reason is not "preference"))
        {
            return FixEnd.Held;
        }

        return held.Length > 0 || found.KeptBack.Intersect(lacking).Any() ? FixEnd.KeptBack : FixEnd.NotOffered;
    }

    // The packages that are below the fix; of a check, those that its plan leaves below it.
    private static string[] Lacking(WantedFix fix, OperationRecord ended, PackageList? installed)
    {
        var order = VersionOrder.Of(ended.Family ?? PlatformFamily.Debian);
        var changes = ended.Findings!.Packages.Where(change => fix.Packages.Contains(change.Name)).ToArray();
        var planned = changes.Where(_ => ended.Mode is PatchMode.DryRun).ToLookup(change => change.Name);
        if (installed is null)
        {
            return fix.InKernel && changes.Length > 0 ? [] : [.. fix.Packages.Except(changes.Select(change => change.Name))];
        }

        var named = installed.Packages.Where(package => fix.Packages.Contains(package.Name)).ToArray();
        if (fix.InKernel)
        {
            // The old image stays installed. A signed one has a source version of another form.
            var sources = named.Select(package => package.Source).ToHashSet();
            var images = installed.Packages.Where(package => package.Kernel is not null && sources.Contains(package.Source));
            var coming = planned.SelectMany(ofPackage => ofPackage).Select(change => change.To);
            return images.Select(image => image.Version).Concat(coming).Any(IsFixed) ? [] : [.. fix.Packages];
        }

        return [.. named.Where(IsLacking).Select(package => package.Name).Distinct()];

        bool IsFixed(string version) => order.Compare(version, fix.Fixed) >= 0;

        bool IsLacking(InstalledPackage package)
        {
            string[] coming = [.. planned[package.Name].Select(change => change.To)];
            var hasFeed = package.Origin is PackageOrigin.Distribution && ended.Family is PlatformFamily.Debian or PlatformFamily.Alpine;
            if (!hasFeed)
            {
                // Repositories and changelogs name the version of one package. Others of its source may be numbered in another way.
                var isNamed = installed.Fixes.Any(known => known.Package == package.Name && known.Version == fix.Fixed);
                return isNamed && !coming.Append(package.Version).Any(IsFixed);
            }

            // A plan has no source versions. Where a package is numbered in another way, only its installation tells.
            var isComing = package.Version == package.SourceVersion ? coming.Any(IsFixed) : coming.Length > 0;
            return !isComing && !IsFixed(package.SourceVersion);
        }
    }
}
