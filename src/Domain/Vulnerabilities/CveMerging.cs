namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>Answers "Are we affected?" from the answers of clusters.</summary>
public static class CveMerging
{
    /// <summary>What the clusters are asked, from what the feeds say of a number.</summary>
    public static CveQuery Query(string cve, IReadOnlyList<CveText> texts)
    {
        var ofDistributions = texts.Where(text => text.ExploitedSince is null).ToArray();
        return new(cve, ofDistributions is [] ? null : [.. ofDistributions.SelectMany(text => text.Sources).Distinct()])
        {
            Releases = [.. ofDistributions.SelectMany(text => text.Releases ?? []).Distinct()],
            IsOfUbuntuKernels = ofDistributions.Any(IsOfUbuntuKernels),
            Unimportant = [.. ofDistributions.SelectMany(text => text.Unimportant ?? [])],
        };
    }

    /// <summary>The report. Each machine is in it once at most.</summary>
    /// <param name="cve">The number.</param>
    /// <param name="book">The feeds.</param>
    /// <param name="texts">What they say of the number.</param>
    /// <param name="clusters">The answers of all clusters that are asked about.</param>
    /// <param name="holds">The server's holds.</param>
    /// <param name="now">The server's clock.</param>
    public static CveReport Of(
        string cve, AdvisoryBook book, IReadOnlyList<CveText> texts, IReadOnlyList<CveAnswers> clusters, HeldFixes holds,
        DateTimeOffset now)
    {
        var answers = Merged(clusters.SelectMany(cluster => cluster.Answers).SelectMany(holds.Apply));
        var findings = answers.SelectMany(answer => answer.Holes).ToArray();
        var notAffected = clusters.Sum(cluster => cluster.NotAffected);
        var why = FeedFreshness.OfSearch(book, now) ?? WhyNotKnown(cve, texts);
        if (answers is [] && notAffected is 0)
        {
            why ??= "There is no machine to check. Connect a host first.";
        }

        var exploitedSince = texts.Select(text => text.ExploitedSince).Concat(findings.Select(finding => finding.ExploitedSince)).Min();
        return new(cve, VerdictOf(answers, why), FeedFreshness.DateOf(book), answers, notAffected)
        {
            Summary = texts.OrderBy(text => text.ExploitedSince is not null).Select(text => text.Summary).OfType<string>().FirstOrDefault(),
            Explained = why is null ? Merged(clusters.SelectMany(cluster => cluster.Explained)) : [],
            ExploitedSince = exploitedSince,
            IsExploitedUnknown = exploitedSince is null && !FeedFreshness.KnowsExploited(book, now),
            NotCompared = UncomparedSoftware.Merge(clusters),
            IsKnown = texts.Count > 0 || findings.Length > 0,
            WhyUnknown = why,
        };
    }

    /// <summary>A report that has found nothing, while the reports of a host can't be read: its guests are in no answer.</summary>
    public static CveReport WithUnreadHost(CveReport report) => report with
    {
        Verdict = CveVerdict.Unknown,
        WhyUnknown = "Some hosts' reports can't be read at the moment. Try again in a minute.",
    };

    // A record may name only flavours, such as linux-aws.
    private static bool IsOfUbuntuKernels(CveText text) =>
        text.Releases?.Any(release => release.StartsWith("ubuntu/", StringComparison.Ordinal)) is true
        && text.Sources.Any(source => source is "linux" or "linux-aws" || source.StartsWith("linux-hwe", StringComparison.Ordinal));

    private static CveAnswer[] Merged(IEnumerable<CveAnswer> answers) =>
    [
        .. answers.GroupBy(Likeness)
            .Select(
                alike => alike.First() with { Machines = [.. alike.SelectMany(answer => answer.Machines).Order(FindingMerging.ByName)] })
            .OrderBy(answer => answer.State).ThenBy(answer => answer.Holes.All(finding => finding.Accepted is not null))
            .ThenByDescending(answer => answer.Machines.Count).ThenBy(answer => answer.Machines[0], FindingMerging.ByName),
    ];

    private static string VerdictOf(CveAnswer[] answers, string? whyUnknown)
    {
        if (answers.Any(answer => answer.State <= FindingState.NoFix))
        {
            return CveVerdict.Affected;
        }

        return answers is [] && whyUnknown is null ? CveVerdict.NotAffected : CveVerdict.Unknown;
    }

    private static string? WhyNotKnown(string cve, IReadOnlyList<CveText> texts)
    {
        if (texts.Any(text => text.ExploitedSince is null))
        {
            return null;
        }

        if (texts.Count > 0)
        {
            return $"No distribution's advisories name {cve}. It may be too new, or about software that no distribution has.";
        }

        var cure = cve.StartsWith("CVE-", StringComparison.Ordinal) ? "Check the number." : "Search for its CVE number.";
        return $"No distribution's advisories name {cve}. {cure} It may also be too new, or about software that no distribution has.";
    }

    private static string Likeness(CveAnswer answer)
    {
        var findings =
            answer.Holes.Select(finding => $"{finding.Source} {finding.Installed} {finding.Fixed} {finding.State} {finding.Severity} "
            + $"{finding.Accepted?.Id} {string.Join(',', finding.Packages)}");
        return $"{answer.State}\n{answer.Reason}\n{string.Join('\n', findings)}";
    }
}
