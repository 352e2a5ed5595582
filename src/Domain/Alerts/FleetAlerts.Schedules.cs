using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Operations;

namespace NannyOrleans.Domain.Alerts;

// What the next check or window ends by itself is no alert.
public sealed partial class FleetAlerts
{
    // A mirror may be down for a whole day. A failed check is tried again every six hours.
    private const int MirrorDownMinutes = 36 * 60;

    private const string LeftToPerson = "person/";

    /// <summary>True when schedules can change what <see cref="OfUpdatesAndVerdicts"/> finds.</summary>
    public bool DependsOnSchedules(IEnumerable<OpenUpdates> updates, DateTimeOffset now) =>
        roster.Machines.Any(machine => machine.NotRestartedSince is not null) || updates.Any(open => IsOverdue(open, now));

    /// <summary><see cref="OfUpdates"/> and <see cref="OfVerdicts"/>, without what a schedule is going to do.</summary>
    /// <param name="updates">The pending updates.</param>
    /// <param name="cures">The schedules.</param>
    /// <param name="open">The open alerts. A schedule ends none of them before it has done the work.</param>
    /// <param name="now">The server's clock.</param>
    public IEnumerable<Alert> OfUpdatesAndVerdicts(
        IReadOnlyList<OpenUpdates> updates, ScheduledCures cures, IReadOnlyList<Alert> open, DateTimeOffset now)
    {
        if (!DependsOnSchedules(updates, now))
        {
            return [.. OfUpdates(updates, now), .. OfVerdicts(now)];
        }

        var withOldCode = roster.Machines.Where(machine => machine.NotRestartedSince is not null).ToArray();
        var ofPersons = withOldCode.Select(machine => ForPerson(machine, cures, open)).OfType<Alert>().ToArray();
        var toldOf = ofPersons.Select(alert => alert.Machine).ToHashSet();
        var awaited = withOldCode.Where(cures.WillRestart).Select(machine => machine.Id).ToHashSet();
        var late = updates.Where(pending => IsOverdue(pending, now)).ToArray();
        var unscheduled = late.Where(pending => !cures.WillInstall(pending, Machines[pending.Machine].Groups, settings));

        var due = Find(unscheduled, machine => toldOf.Contains(machine.Id) || awaited.Contains(machine.Id));
        var lasting = Find(late, machine => toldOf.Contains(machine.Id)).Select(alert => alert.Key).ToHashSet();
        return ofPersons.Concat(due).Concat(open.Where(alert => lasting.Contains(alert.Key))).DistinctBy(alert => alert.Key);

        Alert[] Find(IEnumerable<OpenUpdates> pending, Func<RosterMachine, bool> isLeftOut)
        {
            var machines = roster.Machines.Select(machine => isLeftOut(machine) ? machine with { NotRestartedSince = null } : machine);
            var others = new FleetAlerts(cluster, roster with { Machines = [.. machines] }, settings);
            return [.. OfUpdates(pending, now), .. others.OfVerdicts(now)];
        }
    }

    // It stays as it is until the old code is gone, whatever later runs find.
    private Alert? ForPerson(RosterMachine machine, ScheduledCures cures, IReadOnlyList<Alert> open)
    {
        var text = $"old code still runs on {machine.Name}, and no schedule can restart it.";
        var alert = Of(VerdictAlerts.RestartNeeded, AlertLevel.Warning, LeftToPerson + machine.Id, text);
        if (cures.LeftToPerson(machine) is not { } what)
        {
            return open.FirstOrDefault(known => known.Key == alert.Key);
        }

        return alert with
        {
            Text = $"{alert.Text} {what}".TrimEnd('.'),
            Page = $"/agents/{machine.Id}",
            Machine = machine.Id,
            Groups = machine.Groups,
        };
    }

    private int MinutesUnchecked(RosterMachine machine)
    {
        var failure = Ledgers.GetValueOrDefault(machine.Id)?.Patches?.Failure;
        return FailureAdvice.Passes(failure?.Code) ? MirrorDownMinutes : UncheckedMinutes;
    }
}
