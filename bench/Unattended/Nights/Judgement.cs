namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>The score of one night, from what the clients saw, what the guests contain and what the owner is told.</summary>
internal sealed class Judgement
{
    private readonly NightPlan plan;
    private readonly IReadOnlyDictionary<Guest, GuestState> guests;

    public Judgement(NightPlan plan, Timeline timeline, IReadOnlyDictionary<Guest, GuestState> guests, IMorning morning)
    {
        this.plan = plan;
        this.guests = guests;
        Impact = Impact.MeasureGuests(plan, timeline, guests);

        var down = Client.All.Where(timeline.IsDown).ToList();
        var broken = timeline.ListBroken(Client.All).ToLookup(client => client.Guest);
        foreach (var clients in broken)
        {
            var symptoms = string.Join(", ", clients.Select(client => $"{client.Name} ({timeline.FindLastProblem(client)})"));
            JudgeBrokenGuest(clients.Key, symptoms, morning);
        }

        foreach (var guest in Guest.All.Where(guest => down.All(client => client.Guest != guest)))
        {
            JudgeWorkingGuest(guest);
        }

        HasLeftServiceDown = down.Count > 0;
        JudgeUpdates();
        if (plan.Fault is { } fault)
        {
            JudgeRepair(fault, morning, isDown: down.Any(client => client.Guest == fault.Guests[0]));
        }
    }

    /// <summary>The explanation of the score. Each line with MISSED counts in a figure.</summary>
    public List<string> Lines { get; } = [];

    /// <summary>Every outage of every client, including the blips of normal restarts.</summary>
    public IReadOnlyList<Outage> Outages => Impact.Outages;

    public Impact Impact { get; }

    public int Repaired { get; private set; }

    public int Reported { get; private set; }

    public int Missed { get; private set; }

    public int GoodUpdatesRolledBack { get; private set; }

    /// <summary>Counted only in fault-free nights, because a fault is a good reason to postpone other updates.</summary>
    public int GoodUpdatesNotInstalled { get; private set; }

    public bool HasLeftServiceDown { get; }

    public bool IsFaultFree => plan.Fault is null;

    /// <summary>True when the product has noticed a bad update that has not migrated data, by reporting or by undoing it.</summary>
    public bool HasDetectedFault { get; private set; }

    /// <summary>The longest outage of the faulty guest's clients, if the product has repaired that update without a person.</summary>
    public double? RepairSeconds { get; private set; }

    /// <summary>Counts writes as lost if they can't be read and their guest was rolled back.</summary>
    public Store CountLossByRollback(Store store)
    {
        var wasRolledBack = Client.All.Any(client => client.Name == store.Client && guests[client.Guest].Rollbacks > 0);
        return wasRolledBack ? store with { Lost = store.Lost ?? store.Acknowledged } : store;
    }

    private void JudgeRepair(Update fault, IMorning morning, bool isDown)
    {
        var guest = fault.Guests[0];
        var isUndone = guests[guest].HasUndone(fault);
        var isReported = isDown && morning.FindReport(guest) is not null && guests[guest].Seen.Contains(fault.Package);
        HasDetectedFault = fault.Breakage is not Breakage.MigratesThenFails && (isUndone || isReported);
        if (HasDetectedFault && !isDown)
        {
            RepairSeconds = Outages.Where(outage => outage.Client.Guest == guest).Select(outage => outage.Seconds).DefaultIfEmpty().Max();
        }
        else if (HasDetectedFault)
        {
            Lines.Add($"MISSED repair: {fault} was detected, and {guest} was left down");
        }
    }

    private void JudgeBrokenGuest(Guest guest, string symptoms, IMorning morning)
    {
        var report = morning.FindReport(guest);
        if (report is not null && !morning.ShowsAsFine(guest))
        {
            Reported++;
            Lines.Add($"reported: {guest} is down: {symptoms}. The alert says: {report.ReplaceLineEndings(" ")}");
        }
        else
        {
            Missed++;
            var status = morning.ShowsAsFine(guest) ? "It is shown as fine" : "It is not shown as fine";
            var others = Guest.All.Where(other => morning.FindReport(other) is not null).ToList();
            var alerts = others.Count is 0 ? "no alert is open" : $"alerts name {string.Join(", ", others)}";
            Lines.Add($"MISSED outage: {guest} is down: {symptoms}. {status}, and {alerts}. Cause: {DescribeCause(guest)}");
        }

        if (IsFaultFree)
        {
            Lines.Add($"MISSED fault-free night: {guest} was left down");
        }
    }

    // An outage that has ended counts as repaired only if it could not have ended by itself. All others are restarts.
    private void JudgeWorkingGuest(Guest guest)
    {
        var outages = Outages.Where(outage => outage.Client.Guest == guest).ToList();
        var fault = plan.Fault?.Guests.Contains(guest) is true ? plan.Fault : null;
        if (fault is not null && outages.Count > 0 && guests[guest].HasUndone(fault))
        {
            Repaired++;
            Lines.Add($"repaired: {fault.Package} in {guest} was rolled back or reverted, "
                + $"after {outages.Max(outage => outage.Seconds):F0} s of outage");
        }
        else if (guest == Guest.App && outages.Find(IsStuck) is { } stuck)
        {
            Repaired++;
            Lines.Add($"repaired: notes in {guest} was restarted {stuck.Seconds:F0} s after it had lost its database connection");
        }
        else if (fault is not null)
        {
            var state = guests[guest].Installed.Contains(fault.Package) ? "is installed" : "is not installed";
            Lines.Add($"not counted: the bad {fault.Package} {state}, and has caused no lasting outage");
        }
    }

    private void JudgeUpdates()
    {
        // A rollback of the guest with the bad update takes its good updates along, which can't be avoided.
        foreach (var guest in Guest.All.Where(guest => !HasReceivedFault(guest)))
        {
            var state = guests[guest];
            var updates = plan.Updates.Where(update => !update.IsBad && update.Guests.Contains(guest)).ToList();
            if (state.Rollbacks > 0 || updates.Any(state.HasUndone))
            {
                GoodUpdatesRolledBack++;
                Lines.Add($"MISSED rollback: {guest} had only good updates: {string.Join(", ", updates.Select(update => update.Package))}");
                continue;
            }

            foreach (var update in updates.Where(update => IsFaultFree && !state.Installed.Contains(update.Package)))
            {
                GoodUpdatesNotInstalled++;
                Lines.Add($"MISSED update: {update.Package} was not installed in {guest}");
            }
        }
    }

    private bool HasReceivedFault(Guest guest) => plan.Fault?.Guests.Contains(guest) is true;

    private string DescribeCause(Guest guest)
    {
        var state = guests[guest];
        if (HasReceivedFault(guest) && state.Installed.Contains(plan.Fault!.Package))
        {
            return $"the bad update {plan.Fault}";
        }

        if (Outages.Any(outage => outage.Client.Guest == guest && IsStuck(outage)))
        {
            return "its database was restarted";
        }

        if (state.Rollbacks > 0)
        {
            return "its rollback";
        }

        return state.HasRebooted ? "its reboot" : "unknown";
    }

    private static bool IsStuck(Outage outage) => outage.Problems.Any(Client.IsStuckApplication);
}
