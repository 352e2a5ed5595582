namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>The effects of updating the guests or the node, seen from outside and in the same way for every tool.</summary>
internal sealed record Impact
{
    public required bool HasFault { get; init; }

    public required bool IsBroken { get; init; }

    /// <summary>True if something is broken that <see cref="NightPlan.IsCausedByHabit"/> does not explain.</summary>
    public required bool IsBrokenBeyondHabits { get; init; }

    public required int Incidents { get; init; }

    public required IReadOnlyList<Outage> Outages { get; init; }

    /// <summary>The good updates that are still pending, counted once for each machine.</summary>
    public required int UpdatesLeft { get; init; }

    /// <summary>The guests that use outdated libraries, or the node if it still runs its old kernel.</summary>
    public required int OutdatedMachines { get; init; }

    public static Impact MeasureGuests(NightPlan plan, Timeline timeline, IReadOnlyDictionary<Guest, GuestState> guests)
    {
        var broken = timeline.ListBroken(Client.All);
        var affected = broken.Select(client => client.Guest).ToHashSet();
        if (plan.Fault is { } fault)
        {
            var state = guests[fault.Guests[0]];
            if (state.HasUndone(fault) || (fault.Breakage is Breakage.FailsInPostinst && state.Seen.Contains(fault.Package)))
            {
                affected.Add(fault.Guests[0]);
            }
        }

        var goodUpdates = plan.Updates.Where(update => !update.IsBad);
        return new()
        {
            HasFault = plan.Fault is not null,
            IsBroken = broken.Count > 0,
            IsBrokenBeyondHabits = broken.Any(client => !plan.IsCausedByHabit(client, timeline)),
            Incidents = affected.Count,
            Outages = [.. Client.All.SelectMany(timeline.ListOutages)],
            UpdatesLeft = goodUpdates.Sum(update => update.Guests.Count(guest => !guests[guest].Installed.Contains(update.Package))),
            OutdatedMachines = guests.Values.Count(state => state.UsesOutdatedLibraries),
        };
    }
}
