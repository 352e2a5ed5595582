using NannyOrleans.Ctl.Listings;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Vulnerabilities;

/// <summary>The answer to "Are we affected?" as lines for a person.</summary>
internal static class CveText
{
    /// <summary>What a line with a command begins with. Such a line is not broken, so that it can be copied.</summary>
    public const string CommandStart = "    nannyctl ";

    private const int MostDoubts = 10;

    public static IEnumerable<string> Lines(CveReport report, FixCommands commands)
    {
        var affected = report.Answers.Where(answer => answer.Holes.Count > 0).ToArray();
        var doubts = report.Answers.Where(answer => answer.Holes.Count is 0).ToArray();
        List<string?> lines = [$"{report.Cve}: {Verdict(report, affected, doubts)}", report.Summary];
        if (report.ExploitedSince is { } since)
        {
            lines.Add(FormattableString.Invariant($"It is known to be exploited, since {since:d MMM yyyy}."));
        }
        else if (report.IsExploitedUnknown)
        {
            lines.Add("It is not known whether it is exploited. CISA's list is missing or too old.");
        }

        lines.Add(report.WhyUnknown);
        lines.Add(UncomparedSoftware.Sentence(report.NotCompared));
        foreach (var answer in affected)
        {
            lines.AddRange([string.Empty, Heading(answer), .. answer.Holes.SelectMany(Details), .. Cure(answer, commands)]);
        }

        foreach (var answer in doubts.Take(MostDoubts))
        {
            lines.AddRange([string.Empty, Heading(answer), $"  {answer.Reason}"]);
        }

        if (doubts.Length > MostDoubts)
        {
            lines.Add($"{Machines(doubts.Skip(MostDoubts))} with other reasons. To list them, add -o csv.");
        }

        foreach (var answer in report.Explained.Take(MostDoubts))
        {
            lines.AddRange([string.Empty, Heading(answer), $"  {answer.Reason}"]);
        }

        lines.AddRange([report is { Answers: [], Explained: [] } ? null : string.Empty, FindingWords.DataDate(report.DataAt)]);
        return lines.OfType<string>();
    }

    private static string Verdict(CveReport report, CveAnswer[] affected, CveAnswer[] doubts)
    {
        var others = report.WhyUnknown is null && report.NotAffected > 0 ? $", {report.NotAffected} not affected" : string.Empty;
        var unknown = doubts.Sum(answer => answer.Machines.Count);
        return report.Verdict switch
        {
            CveVerdict.Affected when unknown > 0 => $"{Machines(affected)} affected, {unknown} not known{others}.",
            CveVerdict.Affected => $"{Machines(affected)} affected{others}.",
            CveVerdict.NotAffected => $"not affected ({Wording.Count(report.NotAffected, "machine")}).",
            _ when unknown > 0 && report.WhyUnknown is null => $"not known for {Machines(doubts)}{others}.",
            _ => "not known.",
        };
    }

    private static string Machines(IEnumerable<CveAnswer> answers) =>
        Wording.Count(answers.Sum(answer => answer.Machines.Count), "machine");

    private static string Heading(CveAnswer answer)
    {
        var state = answer.State switch
        {
            FindingState.Fixable => "A fix can be installed",
            FindingState.Held => "The fix is held",
            FindingState.LeftOver => "Left over from an earlier release",
            FindingState.OldCode => "The fix is installed, but outdated libraries are in use",
            FindingState.NoFix when answer.Holes.All(hole => hole.PaidFix is not null) => "A fix needs Ubuntu Pro",
            FindingState.NoFix => "There is no fix yet",
            FindingState.NotCovered => "Not covered",
            FindingState.NotAffected => "Not affected",
            _ => "Not known",
        };
        var containers = answer.Machines.Sum(machine => machine.Containers);
        var beside = containers > 0 ? $", with {Wording.Count(containers, "container")}" : null;
        return $"{state}: {Sentences.Some([.. answer.Machines.Select(machine => machine.Name)])}{beside}";
    }

    private static IEnumerable<string> Details(Finding hole)
    {
        var fix = hole switch
        {
            { Fixed: { } version } => $"is fixed in {version}",
            { PaidFix: not null } => "has no free fix",
            _ => "has no fix",
        };
        var severity = hole.Severity is null ? null : $"Severity: {hole.Severity}.";
        yield return $"  {Sentences.Join($"{hole.Source} {hole.Installed} {fix}.", severity, hole.Note)}";
        if (hole.Accepted is { } risk)
        {
            yield return $"  {risk.AcceptedBy} has accepted this risk until {Times.End(risk.Until)}: {risk.Reason}";
        }
    }

    private static IEnumerable<string> Cure(CveAnswer answer, FixCommands commands)
    {
        var missing = answer.Holes.Where(hole => hole.State is FindingState.Fixable or FindingState.Held).ToArray();
        var needsRestart = missing.Any(hole => hole.InKernel) || answer.Holes.Any(hole => hole.State is FindingState.OldCode);
        if (missing.Any(hole => hole.State is FindingState.Held))
        {
            yield return "  First release the hold. It is in nannyctl hold, in a group, or on the machine, such as with apt-mark hold.";
        }

        if (missing.Any(hole => hole.IsOfProxmox))
        {
            yield return "  Proxmox does not support installing its packages one by one. To install all updates:";
            yield return $"    {commands.InstallAll(answer.Machines)}";
        }
        else if (missing.Length > 0)
        {
            yield return "  To install the fix:";
            yield return $"    {commands.Install(answer.Machines, missing.SelectMany(hole => hole.Packages))}";
        }

        if (needsRestart)
        {
            var hasHost = answer.Machines.Any(machine => machine.IsHost);
            var servicesOnly = !hasHost && !answer.Holes.Any(hole => hole.InKernel);
            yield return missing is [] ? "  To run the new code:" : "  Then, to run the new code:";
            yield return $"    {commands.Restart(answer.Machines)}{(servicesOnly ? " --services" : string.Empty)}";
            if (hasHost)
            {
                yield return "  For the nodes of a cluster, a rolling update can move their guests first: nannyctl rolling-update --help";
            }
        }

        if ((needsRestart || missing.Length > 0) && answer.Machines.Count > FixCommands.MostMachines)
        {
            yield return $"  That is for the first {FixCommands.MostMachines} machines. Afterwards ask again for the next ones.";
        }
    }
}
