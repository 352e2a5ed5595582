using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Alerts;

// What the next check or window ends by itself is no alert.
public sealed partial class FleetAlerts
{
    // A mirror may be down for a whole day. A failed check is tried again every six hours.
    private const int MirrorDownMinutes = 36 * 60;

    // After a start of the server, for agents to reconnect and checks to run.
    private const int CheckedAgainMinutes = 60;

    private const string LeftToPerson = "person/";

    private const string AfterFreeze = "Nothing has to be done. A schedule takes care of this after the freeze.";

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
        var finder = BesideUnhealthy(open);
        var found = finder.OfUnscheduled(updates, cures, open, now);
        if (!cures.HasFreezes)
        {
            return found;
        }

        Alert[] announced = [.. open.Where(alert => alert.Quiet is not QuietReason.Frozen)];
        var despiteFreezes = finder.OfUnscheduled(updates, cures.SkipFrozenWindows(), announced, now)
            .Select(alert => alert.Key).ToHashSet();
        return found.Select(alert => despiteFreezes.Contains(alert.Key) ? alert : MarkFrozen(alert));

        static Alert MarkFrozen(Alert alert) => alert with { Quiet = QuietReason.Frozen, Advice = AfterFreeze };
    }

    // The alert of a machine that is worse also stands for its failed check and its old code: nothing is done there before its repair.
    private FleetAlerts BesideUnhealthy(IReadOnlyList<Alert> open)
    {
        var worse = OfUnhealthy().Select(alert => alert.Machine).ToHashSet();
        if (worse.Count is 0)
        {
            return this;
        }

        var machines = roster.Machines.Select(machine => worse.Contains(machine.Id) ? WithoutNewAlerts(machine) : machine);
        return new(cluster, roster with { Machines = [.. machines] }, settings);

        // An alert that it has already goes on, or its end would be announced without a cause.
        RosterMachine WithoutNewAlerts(RosterMachine machine) => machine with
        {
            Unchecked = MayBeInOpen("unchecked", machine) ? machine.Unchecked : null,
            NotRestartedSince = MayBeInOpen(VerdictAlerts.RestartNeeded, machine) ? machine.NotRestartedSince : null,
        };

        bool MayBeInOpen(string kind, RosterMachine machine) => open.Any(alert =>
            alert.Kind == kind && (alert.Machine ?? machine.Id) == machine.Id && alert.Subjects?.Contains(machine.Id) is not false);
    }

    private IEnumerable<Alert> OfUnscheduled(
        IReadOnlyList<OpenUpdates> updates, ScheduledCures cures, IReadOnlyList<Alert> open, DateTimeOffset now)
    {
        if (!DependsOnSchedules(updates, now))
        {
            return [.. OfUpdates(updates, now), .. OfVerdicts(now)];
        }

        var withOldCode = roster.Machines.Where(machine => machine.NotRestartedSince is not null).ToArray();
        var ofPersons = withOldCode.Select(machine => ForPerson(machine, cures, open)).OfType<Alert>().ToArray();
        var toldOf = ofPersons.Select(alert => alert.Machine).ToHashSet();
        var late = updates.Where(pending => IsOverdue(pending, now)).ToArray();
        var failures = open.Where(alert => alert is { Kind: AlertKind.PatchFailed, Source: null or SourceName.Packages })
            .ToLookup(alert => alert.Machine);
        var withOwnHolds = roster.Holds.Where(hold => hold.Summary is null).Select(hold => hold.Machine).ToHashSet();
        var openByKey = open.ToLookup(alert => alert.Key);

        var due = late.Where(pending => !WillBeInstalled(pending) || IsInOpenAlert(pending.Machine, Overdue(pending.Security)));
        var machines = roster.Machines.Select(machine => IsLeftOut(machine) ? machine with { NotRestartedSince = null } : machine);
        var others = new FleetAlerts(cluster, roster with { Machines = [.. machines] }, settings);
        return [.. ofPersons, .. OfUpdates(due, now), .. others.OfVerdicts(now)];

        // The alert of a failure stands for what has missed its window, until the next one. A rollback's holds may end on any day.
        bool WillBeInstalled(OpenUpdates pending)
        {
            var failed = withOwnHolds.Contains(pending.Machine) ? [] : failures[pending.Machine];
            var times = failed.Select(alert => JobCode.IsUndone(alert.Code) ? now : alert.FailedAt ?? alert.BeganAt);
            var since = times.Append(pending.Since).Max();
            return cures.WillInstall(pending with { Since = since }, Machines[pending.Machine].Groups, settings);
        }

        bool IsLeftOut(RosterMachine machine)
        {
            var found = VerdictAlerts.OfOldCode([machine]);
            var alert = Of(found.Kind, found.Level, found.Text, found.Text);
            return toldOf.Contains(machine.Id) || (cures.WillReboot(machine) && !IsInOpenAlert(machine.Id, alert));
        }

        // An alert that does not list its machines may be about any.
        bool IsInOpenAlert(string machine, Alert alert) => openByKey[Together([Machines[machine]], alert).Single().Key]
            .Any(known => known.Subjects?.Contains(machine) is not false);
    }

    // It stays as it is until the old code is gone, whatever later runs find.
    private Alert? ForPerson(RosterMachine machine, ScheduledCures cures, IReadOnlyList<Alert> open)
    {
        var text = $"outdated libraries are still in use on {machine.Name}, and no schedule can restart it.";
        var alert = Of(VerdictAlerts.RestartNeeded, AlertLevel.Warning, LeftToPerson + machine.Id, text);
        if (cures.LeftToPerson(machine) is not { } what)
        {
            return open.FirstOrDefault(known => known.Key == alert.Key);
        }

        return alert with
        {
            Text = $"{alert.Text} {what}".TrimEnd('.'),
            Cause = $"{alert.Cause} {what}".TrimEnd('.'),
            Page = $"/agents/{machine.Id}",
            Machine = machine.Id,
            Groups = machine.Groups,
        };
    }

    // Each machine has its own hours, so the timer that they share begins no alert. That timer begins again with each start of the server.
    private int MinutesUnchecked(IEnumerable<RosterMachine> machines, DateTimeOffset now) =>
        machines.Any(machine => now - machine.UncheckedSince >= TimeForCheck(machine)) ? CheckedAgainMinutes : int.MaxValue;

    private TimeSpan TimeForCheck(RosterMachine machine)
    {
        var failure = Ledgers.GetValueOrDefault(machine.Id)?.Patches?.Failure;
        return TimeSpan.FromMinutes(FailureAdvice.Passes(failure?.Code) ? MirrorDownMinutes : UncheckedMinutes);
    }
}
