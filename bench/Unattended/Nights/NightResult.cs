namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>How a night went.</summary>
/// <param name="Plan">What was drawn for it.</param>
/// <param name="Diary">What the schedules did.</param>
/// <param name="Judgement">Its score; null if it could not be finished.</param>
/// <param name="Stores">What became of the clients' writes.</param>
/// <param name="Duration">How long it took, including the setup.</param>
internal sealed record NightResult(NightPlan Plan, List<string> Diary, Judgement? Judgement, List<Store> Stores, TimeSpan Duration)
{
    /// <summary>The update that followed a repair; null when nothing was repaired.</summary>
    public NextUpdate? Next { get; init; }

    /// <summary>The update of the node; null when the night had none.</summary>
    public HostResult? Host { get; init; }

    /// <summary>The figures of its stages; empty if it could not be finished.</summary>
    public IReadOnlyList<Tally> Tallies { get; init; } = [];

    /// <summary>The owner's jobs that have run, and whether the result of each is intact.</summary>
    public Dictionary<OwnersJob, bool> Jobs { get; init; } = [];

    public string Describe()
    {
        var lines = ListLines().Concat(Tallies.SelectMany(tally => tally.Describe()));
        return string.Join("\n  ", lines.Prepend($"night {Plan.Seed} ({Duration.TotalSeconds:F0} s)"));
    }

    private IEnumerable<string> ListLines()
    {
        yield return $"fault: {Plan.Fault?.ToString() ?? "none"}";
        yield return $"good updates: {string.Join(", ", Plan.Updates.Where(update => !update.IsBad))}";
        if (Plan.HasManualNatRules)
        {
            yield return "the gateway's NAT rules were loaded by hand";
        }

        if (Plan.HasManualService)
        {
            yield return "rsync runs without being enabled";
        }

        foreach (var (job, isIntact) in Jobs)
        {
            yield return isIntact ? $"the owner's job: {job}" : $"MISSED job: {job} was disturbed or undone";
        }

        foreach (var line in Diary.Concat(Judgement?.Lines ?? []).Concat(Next?.Describe() ?? []).Concat(Host?.Describe() ?? []))
        {
            yield return line;
        }

        if (Judgement is null)
        {
            yield break;
        }

        foreach (var store in Stores.Where(store => store.Lost is not 0))
        {
            yield return store.Lost is null
                ? $"the {store.Acknowledged} writes of {store.Client} could not be read back"
                : $"MISSED writes: {store.Client} has lost {store.Lost} of {store.Acknowledged} acknowledged writes";
        }

        var outages = Judgement.Outages;
        var byClient = outages.GroupBy(outage => outage.Client.Name)
            .Select(group => $"{group.Key} {string.Join("+", group.Select(outage => $"{outage.Seconds:F0}"))}");
        yield return $"all outages: {outages.Count}, {outages.Sum(outage => outage.Seconds):F0} s: {string.Join(", ", byClient)}";
    }
}
