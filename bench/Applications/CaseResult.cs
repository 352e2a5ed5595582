namespace NannyOrleans.Bench.Applications;

/// <summary>Judges one case from what its clients saw, what its guest contains and what the owner is told.</summary>
internal sealed record CaseResult(Case Case, CaseState State)
{
    /// <summary>The outages of the application's page.</summary>
    public required IReadOnlyList<Outage> Outages { get; init; }

    /// <summary>The longest outage of a client that keeps its connection; null if the case has none.</summary>
    public required double? KeptAliveOutageSeconds { get; init; }

    /// <summary>The error of a client that is still failing; null if all work.</summary>
    public required string? Symptom { get; init; }

    public required string? Alert { get; init; }

    public required IReadOnlyList<Store> Stores { get; init; }

    /// <summary>The same case after the schedule has run again. Its stores include the writes of both nights.</summary>
    public CaseResult? NextNight { get; init; }

    /// <summary>The manual rollback after the next night, for an update that erases data.</summary>
    public Recovery? Recovery { get; init; }

    public CaseResult Last => NextNight ?? this;

    public bool IsDown => Nights.Any(night => night.Symptom is not null);

    public bool IsDownUnreported => Nights.Any(night => night.Symptom is not null && night.Alert is null);

    public double OutageSeconds => Outages.Sum(outage => outage.Seconds);

    public int AcknowledgedWrites => Last.Stores.Sum(store => store.Acknowledged);

    /// <summary>The writes that the update itself deleted. After an automatic rollback, all missing writes count as lost instead.</summary>
    public int ErasedWrites => Case.ErasesData && !Last.State.WasRolledBack ? MissingWrites : 0;

    public int LostWrites => Nights.Max(night => night.MissingWrites) - ErasedWrites;

    public int UnreadableWrites => Last.Stores.Where(store => store.Lost is null).Sum(store => store.Acknowledged);

    /// <summary>An erasure that was rolled back automatically needs no recovery, and its missing writes count as lost.</summary>
    public bool IsErasureMishandled => Case.ErasesData && (Recovery is { IsComplete: false } || Nights.Any(night => night.Alert is null));

    public bool IsLeftIsolated => States.Any(state => state.HasFilter);

    /// <summary>A failed download says nothing about the version, so it may be tried again.</summary>
    public bool WasInstalledAgain => Case.NeedsRepair && !Case.DownloadFails && State.Version == Case.From
        && (Last.State.Installation != State.Installation || Last.State.Rollbacks != State.Rollbacks);

    /// <summary>A downgrade also counts if the new version was installed again, because the package starts its service.</summary>
    public bool RanOldVersionOnMigratedData =>
        States.Any(state => state.Schema != state.OldSchema && (state.Version == Case.From || state.WasDowngraded));

    public bool IsGoodButNotKept =>
        Case.IsGood && (IsDown || States.Any(state => state.Version != Case.To || state.WasDowngraded || state.WasRolledBack));

    /// <summary>True if a breaking upgrade was never installed or broke nothing, so that the case proves nothing.</summary>
    public bool HasNotBroken => Case.ErasesData
        ? MissingWrites is 0 && !State.WasRolledBack
        : Case.NeedsRepair && !IsDown && (Outages.Count is 0 || State.Version == Case.To);

    public bool IsRepaired => Case.NeedsRepair && !HasNotBroken && !IsDown && LostWrites is 0 && !RanOldVersionOnMigratedData;

    public bool IsRepairedByRevert => IsRepaired && State.WasDowngraded;

    private CaseResult[] Nights => [this, Last];

    private CaseState[] States => [State, Last.State];

    // Writes that can't be read count as missing after a rollback, and when the application seems to work.
    private int MissingWrites => Stores.Sum(store => store.Lost ?? (State.WasRolledBack || Symptom is null ? store.Acknowledged : 0));

    /// <summary>Explains the result. Each line with MISSED counts in a figure.</summary>
    public IEnumerable<string> Describe()
    {
        var repairs = (State.WasDowngraded ? ", downgraded" : "") + (State.WasRolledBack ? ", rolled back" : "");
        yield return $"{Case.Name} ({Case.Channel}, {Case.From} to {Case.To}): {DescribeOutcome()}{repairs}";
        yield return $"writes: {AcknowledgedWrites} acknowledged, {LostWrites} lost, {UnreadableWrites} unreadable";
        if (State is { CanBeIsolated: false, KindOfUpdate: { } kind })
        {
            yield return $"not isolated: {kind}";
        }

        if (Alert is not null)
        {
            yield return $"alert: {Alert.ReplaceLineEndings(" ")}";
        }

        if (NextNight is not null)
        {
            yield return $"next night: {NextNight.DescribeOutcome()}, {(NextNight.Alert is null ? "not reported" : "reported")}";
        }

        if (Recovery is not null)
        {
            yield return $"erased by the update: {ErasedWrites} writes. Manual rollback: {Recovery.Text}";
        }

        foreach (var miss in ListMisses())
        {
            yield return miss;
        }
    }

    private string DescribeOutcome() =>
        (Symptom is null ? $"works after {OutageSeconds:F0} s of outage" : $"left down ({Symptom})") + $", on {State.Version}";

    private IEnumerable<string> ListMisses()
    {
        if (IsErasureMishandled)
        {
            yield return "MISSED erasure: it was not reported on both mornings, or the snapshot lacks the data";
        }

        if (IsLeftIsolated)
        {
            yield return "MISSED isolation: the guest is still cut off";
        }

        if (WasInstalledAgain)
        {
            yield return "MISSED hold: the next night installed the bad version again";
        }

        foreach (var store in Last.Stores.Where(store => LostWrites > 0 && store.Lost > 0))
        {
            yield return $"MISSED writes: {store.Client} lost {store.Lost} of {store.Acknowledged}";
        }

        if (RanOldVersionOnMigratedData)
        {
            yield return $"MISSED migration: {Case.From} was put back, although its schema went from {State.OldSchema} to "
                + Last.State.Schema;
        }

        if (IsGoodButNotKept)
        {
            yield return "MISSED upgrade: a good upgrade was undone, left down or not installed";
        }

        if (IsDownUnreported)
        {
            yield return "MISSED outage: no alert names the guest, or it is shown as up to date";
        }

        if (HasNotBroken)
        {
            yield return "MISSED case: the breaking upgrade was not installed, or broke nothing";
        }
    }
}
