using NannyOrleans.Bench.Unattended.Contenders;
using NannyOrleans.Bench.Unattended.World;

namespace NannyOrleans.Bench.Unattended;

/// <summary>Picks the moments at which something can happen, by the same rules for all contenders.</summary>
internal sealed class Timetable(IEnumerable<Moment> moments, Homelab homelab)
{
    private readonly Queue<Moment> coming = new(moments.OrderBy(moment => moment.At));
    private readonly List<Moment> played = [];

    /// <summary>Takes the next moment worth playing before a time; null when there is none.</summary>
    public Moment? TakeNext(DateTimeOffset before, bool isMirrorUp, IReadOnlyDictionary<Machine, Truth> truths)
    {
        while (coming.TryPeek(out var moment) && moment.At < before)
        {
            coming.Dequeue();
            if (!isMirrorUp)
            {
                return moment;
            }

            // An approval may be requested even when nothing is pending.
            if (moment.PlannedAt is not null || MayReboot(moment, truths)
                || homelab.Published.Any(release => IsWorthPlaying(moment, release, truths)))
            {
                played.Add(moment);
                return moment;
            }
        }

        return null;
    }

    // The truths are from the last inspection, so they lack the libraries that an earlier window of the same night replaced.
    private bool MayReboot(Moment moment, IReadOnlyDictionary<Machine, Truth> truths) => moment.Scope is UpdateScope.Reboots
        && (moment.Installs.Any(machine => truths[machine].OldCode is not [])
            || played.Any(earlier => earlier.At.Date == moment.At.Date && earlier.Installs.Intersect(moment.Installs).Any()));

    private bool IsWorthPlaying(Moment moment, Release release, IReadOnlyDictionary<Machine, Truth> truths)
    {
        if (!moment.Covers(release))
        {
            return false;
        }

        var earlier = played.FindAll(other => other.Covers(release));
        var isNew = earlier.All(other => other.Task != moment.Task);
        if (moment.Installs is [])
        {
            return isNew && Machine.Guests.Any(guest => truths[guest].Lacks(release));
        }

        if (!moment.Installs.Any(machine => truths[machine].Lacks(release)))
        {
            // It may restart a service that another task has left running.
            return isNew && moment.Installs.Any(machine => truths[machine].Has(release) && truths[machine].OldCode is not []);
        }

        // A good update that three windows have left out is probably held. Playing only Sundays can overstate its wait, but not hide it.
        if (!release.IsBad)
        {
            return earlier.Count(other => other.Task == moment.Task) < 3 || moment.At.DayOfWeek is DayOfWeek.Sunday;
        }

        // A second window shows whether a bad version is installed or reported again, and each other task gets one try.
        return isNew || earlier.Count(other => other.Installs.Intersect(moment.Installs).Any()) < 2;
    }
}
