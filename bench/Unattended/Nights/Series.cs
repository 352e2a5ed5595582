using System.Runtime.InteropServices;

namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>Plays the nights of consecutive seeds, and sums them up.</summary>
internal static class Series
{
    public static async Task Play(Options options)
    {
        // After Ctrl-C the labs are removed, and the nights that have ended still get their figures.
        using var interruption = new CancellationTokenSource();
        using var onInterrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Interrupt);
        using var onTerminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Interrupt);

        Console.WriteLine($"{options.Nights} nights from seed {options.Seed}, {options.Parallel} at a time, with {options.With}, "
            + (options.RebootsGuests ? "rebooting guests" : "without rebooting guests"));
        var folder = Directory.CreateDirectory(Path.Combine(Path.GetTempPath(), $"nights-{Environment.ProcessId}")).FullName;
        List<NightResult> results = [];
        try
        {
            await PlayNights(options, folder, results, interruption.Token);
        }
        catch (OperationCanceledException)
        {
            Console.WriteLine($"Interrupted after {results.Count} nights.");
        }
        finally
        {
            await Command.Try(["rm", "-rf", "--one-file-system", folder]);
        }

        Tally.PrintSums(results.SelectMany(result => result.Tallies));
        if (options.With is Options.Nanny)
        {
            if (!options.HasOnlyHostUpdates)
            {
                PrintGuestUpdates(results);
            }

            PrintHostUpdates([.. results.Select(result => result.Host).OfType<HostResult>()]);
        }

        var lost = results.SelectMany(result => result.Tallies).SelectMany(tally => tally.Stores).Sum(store => store.Lost ?? 0);
        Figures.AtMost("acknowledged-writes-lost", lost, "writes", 0);
        Figures.AtMost("owners-jobs-spoiled", results.Sum(result => result.Jobs.Values.Count(isIntact => !isIntact)), "jobs", 0);
        var plannedJobs = options.HasOwnersJobs ? results.Sum(result => result.Plan.OwnersJobs.Count) : 0;
        Figures.AtLeast("owners-jobs-run", results.Sum(result => result.Jobs.Count), "jobs", plannedJobs / 2);
        Figures.AtMost("nights-not-finished", options.Nights - results.Count(result => result.Judgement is not null), "nights", 0);
        Figures.Print();

        void Interrupt(PosixSignalContext context)
        {
            context.Cancel = true;
            interruption.Cancel();
        }
    }

    private static async Task PlayNights(Options options, string folder, List<NightResult> results, CancellationToken cancellationToken)
    {
        Build? build = null;
        if (options.With is Options.Nanny)
        {
            build = new Build($"{folder}/build");
            await build.CopyFrom(options.Programs);
        }

        var template = await Template.Prepare(folder, build is null ? Rival.Packages : "");
        await using var archiveKey = new ArchiveKey($"{folder}/gpg");
        await archiveKey.Create();

        var parallel = new ParallelOptions { MaxDegreeOfParallelism = options.Parallel, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(Enumerable.Range(options.Seed, options.Nights), parallel, async (seed, _) =>
        {
            var plan = new NightPlan(seed, options.HasOnlyHostUpdates);
            var result = await new Night(plan, $"{folder}/{seed}", options, cancellationToken).Play(template, archiveKey, build);
            lock (results)
            {
                results.Add(result);
                Console.WriteLine(result.Describe());
            }
        });
    }

    private static void PrintRepairs(List<NightResult> results)
    {
        var detected = results.Where(result => result.Judgement is { HasDetectedFault: true }).ToList();
        var seconds = detected.Select(result => result.Judgement!.RepairSeconds).OfType<double>().Order().ToList();
        var withBindMount = detected.Where(result => result.Plan.Fault!.Guests[0] == Guest.Files).ToList();
        var repairedThere = withBindMount.Count(result => result.Judgement!.RepairSeconds is not null);
        Console.WriteLine($"{seconds.Count} of {detected.Count} detected bad updates that migrated no data were repaired without a user, "
            + $"{repairedThere} of {withBindMount.Count} on the guest with the bind mount.");

        Figures.AtLeast("bad-updates-repaired", detected.Count is 0 ? 0 : 100.0 * seconds.Count / detected.Count, "%", 90);
        Figures.AtMost("bad-versions-installed-twice", results.Count(result => result.Next is { HasFaultAgain: true }), "guests", 0);

        // These two have no target.
        var median = seconds is [] ? 0 : (seconds[(seconds.Count - 1) / 2] + seconds[seconds.Count / 2]) / 2;
        Figures.AtLeast("median-outage-until-repair", median, "s", 0);
        Figures.AtLeast("innocent-security-fixes-held", results.Sum(result => result.Next?.HeldFixes.Count ?? 0), "updates", 0);
    }

    private static void PrintHostUpdates(List<HostResult> hosts)
    {
        var bad = hosts.FindAll(host => host.Update.Fault is not HostFault.None);
        Console.WriteLine($"{hosts.Count} host updates, {bad.Count} of them bad. They broke {hosts.Sum(host => host.Damage.Count)} "
            + $"machines, and {bad.Count(host => host.Damage.Count is 0)} bad ones broke nothing.");

        Figures.AtMost("host-damage-not-reported", hosts.Sum(host => host.Missed), "machines", 0);
        Figures.AtMost("guests-left-off", hosts.Sum(host => host.Stopped.Count), "guests", 0);
        Figures.AtMost("good-host-updates-not-finished", hosts.Count(host => host.IsGoodButUnfinished), "updates", 0);
    }

    private static void PrintGuestUpdates(List<NightResult> results)
    {
        var nights = results.Select(result => result.Judgement).OfType<Judgement>().ToList();
        var stores = results.SelectMany(result => result.Stores).ToList();
        var outages = nights.SelectMany(night => night.Outages).ToList();
        var repaired = nights.Sum(night => night.Repaired);
        var reported = nights.Sum(night => night.Reported);
        var judged = repaired + reported + nights.Sum(night => night.Missed);
        Console.WriteLine($"{judged} lasting outages in {nights.Count} nights: {repaired} repaired, {reported} reported, "
            + $"{judged - repaired - reported} missed. {stores.Sum(store => store.Acknowledged)} writes were acknowledged.");

        Figures.AtLeast("outages-repaired-or-reported", judged is 0 ? 100 : 100.0 * (repaired + reported) / judged, "%", 95);
        Figures.AtMost("good-updates-rolled-back", nights.Sum(night => night.GoodUpdatesRolledBack), "guests", 0);
        Figures.AtMost("fault-free-nights-left-down", nights.Count(night => night.IsFaultFree && night.HasLeftServiceDown), "nights", 0);

        PrintRepairs(results);

        // Without these two, a product that installs nothing would meet the targets above.
        Figures.AtLeast("lasting-outages", judged, "outages", nights.Count(night => !night.IsFaultFree) / 2);
        Figures.AtMost("good-updates-not-installed", nights.Sum(night => night.GoodUpdatesNotInstalled), "updates", 0);

        // These have no target yet, and are there to compare builds.
        Figures.AtLeast("all-outages", outages.Count, "outages", 0);
        Figures.AtLeast("all-outages-time", outages.Sum(outage => outage.Seconds), "s", 0);
    }
}
