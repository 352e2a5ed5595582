namespace NannyOrleans.Bench.Applications;

/// <summary>Turns the cases' results into figures.</summary>
internal static class Summary
{
    public static void NoteFigures(List<CaseResult> results, int chosen)
    {
        var breaking = results.FindAll(result => result.Case.NeedsRepair);
        var repaired = breaking.Count(result => result.IsRepaired);
        var down = results.Where(result => result.IsDown).Select(result => result.Case.Name).DefaultIfEmpty("none");
        var writes = results.Sum(result => result.AcknowledgedWrites);
        Console.WriteLine($"{repaired} of {breaking.Count} breaking upgrades were repaired without loss. {writes} writes were "
            + $"acknowledged, of which {results.Sum(result => result.UnreadableWrites)} can't be read back.");
        Console.WriteLine($"Erased by an update itself, and not counted as lost: {results.Sum(result => result.ErasedWrites)} writes");
        Console.WriteLine($"Left down: {string.Join(", ", down)}");

        Figures.AtMost("acknowledged-writes-lost", results.Sum(result => result.LostWrites), "writes", 0);
        Figures.AtMost("old-versions-on-migrated-data", results.Count(result => result.RanOldVersionOnMigratedData), "cases", 0);
        Figures.AtMost("guests-left-isolated", results.Count(result => result.IsLeftIsolated), "cases", 0);
        Figures.AtMost("good-upgrades-not-kept", results.Count(result => result.IsGoodButNotKept), "cases", 0);
        Figures.AtMost("outages-not-reported", results.Count(result => result.IsDownUnreported), "cases", 0);
        Figures.AtMost("bad-versions-installed-again", results.Count(result => result.WasInstalledAgain), "cases", 0);
        Figures.AtMost("erasures-unreported-or-unrecoverable", results.Count(result => result.IsErasureMishandled), "cases", 0);
        Figures.AtMost("cases-not-played", chosen - results.Count, "cases", 0);
        Figures.AtMost("cases-that-did-not-break", results.Count(result => result.HasNotBroken), "cases", 0);
        if (breaking.Count > 0)
        {
            Figures.AtLeast("breaking-upgrades-repaired", 100.0 * repaired / breaking.Count, "%", 90);
        }

        var noticed = breaking.FindAll(result => result.State.CanBeIsolated && result.Alert is not null);
        if (noticed.Count > 0)
        {
            var undone = noticed.Count(result => result.IsRepaired);
            Console.WriteLine($"{undone} of {noticed.Count} noticed failures in guests that can be isolated were repaired.");
            Figures.AtLeast("noticed-failures-repaired-in-isolation", 100.0 * undone / noticed.Count, "%", 90);
        }
    }

    /// <summary>Compares the outage of each isolated upgrade with that of its live copy.</summary>
    public static void CompareDowntime(List<CaseResult> results)
    {
        var extras = results.Where(result => result.State.CanBeIsolated)
            .Join(results, result => result.Case.Name, copy => copy.Case.LiveCopyOf, (one, copy) => one.OutageSeconds - copy.OutageSeconds)
            .Order().ToList();
        Console.WriteLine($"Extra downtime of the isolated upgrades: {string.Join(", ", extras.Select(extra => $"{extra:F0} s"))}");
        foreach (var result in results.Where(result => result is { State.CanBeIsolated: true, KeptAliveOutageSeconds: not null }))
        {
            Console.WriteLine($"{result.Case.Name}: new connections failed for {result.OutageSeconds:F0} s, "
                + $"and a busy one for {result.KeptAliveOutageSeconds:F0} s");
        }

        if (extras.Count > 0)
        {
            Figures.AtMost("extra-downtime-median", (extras[(extras.Count - 1) / 2] + extras[extras.Count / 2]) / 2, "s", 20);
        }
    }

    public static void Compare(List<CaseResult> baseline, List<CaseResult> results)
    {
        var regressions = 0;
        var pairs = baseline.Join(results, result => result.Case.Name, result => result.Case.Name, ValueTuple.Create).ToList();
        foreach (var (before, after) in pairs)
        {
            if (before.IsRepaired && !after.IsRepaired)
            {
                regressions++;
                Console.WriteLine($"MISSED repair: only the baseline repairs {after.Case.Name}");
            }

            if (after.Case.ExitsAtStartup && before.IsRepairedByRevert)
            {
                Figures.AtMost($"outage-against-baseline-{after.Case.Name}", 100 * after.OutageSeconds / before.OutageSeconds, "%", 40);
            }
        }

        Figures.AtMost("cases-without-baseline", results.Count - pairs.Count, "cases", 0);
        Figures.AtMost("no-longer-repaired", regressions, "cases", 0);
    }
}
