namespace NannyOrleans.Bench.Scale;

/// <summary>Lets a fleet with every feature on grow, and compares what one host costs at several sizes.</summary>
/// <param name="FirstHosts">The hosts that go through their first check.</param>
/// <param name="Small">The hosts at the first size.</param>
/// <param name="Large">At the last.</param>
/// <param name="Window">How long a cost is measured.</param>
/// <param name="FeedBytes">The size of Debian's file of advisories.</param>
internal sealed record Growth(int FirstHosts, int Small, int Large, TimeSpan Window, long FeedBytes)
{
    private const int CalculatedHosts = 100_000;
    private const int MiddleFactor = 3;
    private const double MostRatio = 1.3;

    /// <summary>True to measure the last size alone, which takes half as long.</summary>
    public bool IsLastAlone { get; init; }

    public async Task Measure(Installation installation)
    {
        using var fleet = await WholeFleet.Start(installation, Large, FeedBytes);
        await Task.Delay(Window / 6);
        var idle = await Steady.Measure(installation, 0, Window / 4);
        idle.Say("idle");

        // Memory that does not depend on the hosts is only there once all the code has run.
        await fleet.Enrol(FirstHosts);
        var warm = await Steady.Measure(installation, FirstHosts, TimeSpan.FromSeconds(1));

        if (IsLastAlone)
        {
            await MeasureAt(fleet, Large);
            return;
        }

        var small = await MeasureAt(fleet, Small);
        await new SizeFigures(fleet, Window).ReadOnce("/api/topology");
        await new SizeFigures(fleet, Window).PreviewAllOnce();

        // Cores that are always busy put a limit on processor time, which flatters the large size. At this one two cores are not.
        var middle = MiddleFactor * Small < Large ? await MeasureAt(fleet, MiddleFactor * Small) : null;
        var large = await MeasureAt(fleet, Large);
        await CountMessages(fleet);
        await new SizeFigures(fleet, Window).PreviewAllOnce();

        Figures.Say($"Baselines: {idle.Cpu:F1} % of a core without hosts; {warm.MiB:F0} MiB after the first check of {warm.Hosts} hosts");
        Compare("cpu", cost => cost.Cpu, idle, small, large);
        Compare("memory", cost => cost.MiB, warm, small, large);
        if (middle is not null)
        {
            Compare("middle-cpu", cost => cost.Cpu, idle, small, middle);
        }

        Steady.At(CalculatedHosts, small, large).Say("calculated on the line through the first and the last size");
    }

    private async Task<Steady> MeasureAt(WholeFleet fleet, int hosts)
    {
        await fleet.GrowTo(hosts);
        await Task.Delay(Window / 4); // what the growth began has ended
        return await new SizeFigures(fleet, Window).Measure();
    }

    private static async Task CountMessages(WholeFleet fleet)
    {
        await fleet.Tell(new() { EndSamples = true });
        await Task.Delay(TimeSpan.FromSeconds(3)); // samples are not answered: those on their way get time to arrive
        var counts = await fleet.Tell(new());
        var arrived = await fleet.SamplesArrived();
        Figures.Say($"Counted hosts: {counts.Samples} samples sent, {arrived} arrived; {counts.Repeats} reports sent again");
        Figures.Exactly("scale-messages-lost", counts.Samples - arrived, "messages", 0);
        Figures.Exactly("scale-connections-lost", counts.Lost, "connections", 0);
        Figures.Exactly("scale-most-at-once-in-a-group", counts.MostAtOnce, "machines", WholeFleet.MaxUnavailable);
    }

    // The baseline is a tenth as much of each host at the large size, which flatters the plain ratio.
    private static void Compare(string what, Func<Steady, double> of, Steady baseline, Steady small, Steady large)
    {
        Figures.AtMost($"scale-{what}-per-host", of(large) / large.Hosts / (of(small) / small.Hosts), "x", MostRatio);

        // Where the small size costs no more than the baseline, noise has decided: that must not count as met.
        var ratio = Added(small) > 0 ? Added(large) / Added(small) : 999;
        Figures.AtMost($"scale-{what}-per-host-above-baseline", ratio, "x", MostRatio);

        double Added(Steady cost) => (of(cost) - of(baseline)) / (cost.Hosts - baseline.Hosts);
    }
}
