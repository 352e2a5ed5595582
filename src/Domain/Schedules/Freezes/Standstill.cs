using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Schedules;

/// <summary>A time in which a schedule starts nothing, for one cause.</summary>
/// <param name="Reason">The cause.</param>
/// <param name="Since">Its beginning, or the earliest time at which it is known to have held.</param>
public sealed record Standstill(Refusal Reason, DateTimeOffset Since)
{
    /// <summary>The code of a pause of all schedules.</summary>
    public const string Paused = "paused";

    /// <summary>A pause, a suspension or a switch that lasts this long may be forgotten.</summary>
    public static readonly TimeSpan Week = TimeSpan.FromDays(7);

    private const string Disabled = "disabled";
    private const string Suspended = "suspended";
    private const string Frozen = "frozen";

    // A freeze of a whole quarter, and a month until the next window.
    private const int MostFrozenDays = 125;
    private const int MostUntestedDays = 30;

    /// <summary>Notes since when a schedule starts nothing; the same state when that has not changed.</summary>
    public static ScheduleState Note(ScheduleState state, ScheduleContext context)
    {
        var next = Present(state, context);
        if (next == state.Standstill)
        {
            return state;
        }

        return state with { Standstill = next };
    }

    /// <summary>
    /// Finds the standstill that a person must hear of; null for none. Its message follows "Schedule NAME", and has the cure. A pause is
    /// given at any age: it is one alert for all schedules.
    /// </summary>
    public static Standstill? ToReport(ScheduleBook book, Schedule schedule, ScheduleState state, DateTimeOffset now)
    {
        var noted = state.Standstill;
        if (noted?.Reason.Code is Paused)
        {
            return noted;
        }

        if (OneTime.Parse(schedule.When) <= state.Handled)
        {
            return null;
        }

        if (noted?.Reason.Code is Disabled or Suspended)
        {
            return Forgotten(noted, schedule, now);
        }

        return Stuck(schedule, state, now)
            ?? AheadOfTheClock(schedule, state, now)
            ?? WithoutNextTime(schedule, state, now)
            ?? FrozenForMonths(book, schedule, state, now)
            ?? NeverTested(schedule, state);
    }

    private static Standstill? Present(ScheduleState state, ScheduleContext context)
    {
        var reason = context.Halt;
        if (reason?.Code is not (Disabled or Suspended or Paused))
        {
            reason = state.Past.Take(1).Select(WhyPostponed).FirstOrDefault();
        }

        if (reason is null)
        {
            return null;
        }

        // A time in the future comes from a clock that was wrong.
        if (state.Standstill is { } noted && noted.Reason.Code == reason.Code && noted.Since <= context.Now)
        {
            return noted with { Reason = reason };
        }

        // What began before it was first noted has left its marks in the runs, or in the time of the last save.
        var marks = state.Past.TakeWhile(run => (run.Reason ?? WhyPostponed(run))?.Code == reason.Code).Select(run => run.Window.Start);
        if (reason.Code is Disabled)
        {
            marks = [context.Schedule.ChangedAt];
        }

        return new(reason, marks.Append(context.Now).Min());
    }

    // Null unless a run has updated nothing, for a cause that is no warning as long as it passes.
    private static Refusal? WhyPostponed(ScheduleRun run)
    {
        if (run.Reason is { } reason)
        {
            return reason.Code is Frozen ? reason : null;
        }

        if (run.Targets.Any(target => target is { Status: TargetStatus.Succeeded, Packages: not 0 }))
        {
            return null;
        }

        return run.Targets.Select(target => target.Reason).FirstOrDefault(skipped => skipped?.Code is RunPlans.NotTestedYet);
    }

    private static Standstill? Forgotten(Standstill noted, Schedule schedule, DateTimeOffset now)
    {
        if (now - noted.Since < Week)
        {
            return null;
        }

        var since = InWords(noted.Since, schedule);
        var text = $"has been suspended since {since}. {noted.Reason.Message}";
        if (noted.Reason.Code is Disabled)
        {
            text = $"has been switched off since {since}. Switch it on, or delete it.";
        }

        return new(new(noted.Reason.Code, text), noted.Since);
    }

    // No window is taken up while a run lasts.
    private static Standstill? Stuck(Schedule schedule, ScheduleState state, DateTimeOffset now)
    {
        if (state.Run is not { Status: RunStatus.Planning or RunStatus.Running } run || now - run.Window.End < TimeSpan.FromDays(1))
        {
            return null;
        }

        var text = $"has a run that has not ended, though its window closed on {InWords(run.Window.End, schedule)}. "
            + "No other run starts before its end. Cancel its tasks, or end its rolling update.";
        return new(new("run-under-way", text), run.Window.End);
    }

    // No window is run twice, so those before the last save or run are passed over.
    private static Standstill? AheadOfTheClock(Schedule schedule, ScheduleState state, DateTimeOffset now)
    {
        var usedUntil = UsedUntil(schedule, state);
        if (usedUntil - now < TimeSpan.FromDays(1) || !schedule.WindowsAfter(now).Take(1).Any(window => window.Start <= usedUntil))
        {
            return null;
        }

        var text = $"starts nothing before {InWords(usedUntil, schedule)}, because the server's clock was set back from that time. "
            + "Check the clock. If it is right, delete the schedule and create it again.";
        return new(new("clock-set-back", text), now);
    }

    private static Standstill? WithoutNextTime(Schedule schedule, ScheduleState state, DateTimeOffset now)
    {
        var since = UsedUntil(schedule, state);
        if (state.Run is not null || now - since < Week || schedule.WindowsAfter(since).Any())
        {
            return null;
        }

        return new(new("no-next-time", "has no next time. Change its times, or delete it."), since);
    }

    private static Standstill? FrozenForMonths(ScheduleBook book, Schedule schedule, ScheduleState state, DateTimeOffset now)
    {
        if (book.Freezes.Count is 0 || OneTime.Parse(schedule.When) is not null)
        {
            return null;
        }

        DateTimeOffset? since = null;
        RunTarget[] frozen = [];
        if (state is { Standstill: { Reason.Code: Frozen } noted, Past: [var last, ..] })
        {
            since = noted.Since;
            if (last.Schedule.ChangedAt == schedule.ChangedAt)
            {
                frozen = [.. last.Targets.Where(target => target.Reason?.Code is Frozen)];
            }
        }

        var window = schedule.WindowsAfter(now).FirstOrDefault();
        since ??= window?.Start;
        var names = new SortedSet<string>(StringComparer.Ordinal);
        while (window is not null)
        {
            // A calendar that is not known has an alert of its own.
            ActiveFreeze[] known = [.. book.ActiveFreezes(schedule, window, now).Where(active => active.Until is not null)];
            if (SkipsAll(known, schedule, window, frozen) is not { Until: { } until } freeze)
            {
                break;
            }

            names.Add(freeze.Freeze.Name);
            if ((window.Start - since)?.TotalDays > MostFrozenDays)
            {
                break;
            }

            var lastFrozen = until.AddSeconds(-1);
            window = schedule.WindowsAfter(lastFrozen > window.Start ? lastFrozen : window.Start).FirstOrDefault();
        }

        // Without a window, the freeze outlasts the schedule's last one.
        var endsInTime = (window?.Start - since)?.TotalDays <= MostFrozenDays;
        if (names.Count is 0 || endsInTime)
        {
            return null;
        }

        var text = $"has no window outside a freeze for over four months ({string.Join(", ", names.Take(3))}). "
            + "Shorten the freeze, or change the schedule's times.";
        return new(new(Frozen, text), since!.Value);
    }

    // A freeze that leaves a window no machine, and until whose end that stays so. Which machines a freeze for some groups or clusters
    // covers is known from the last run alone.
    private static ActiveFreeze? SkipsAll(ActiveFreeze[] freezes, Schedule schedule, Period window, RunTarget[] frozen)
    {
        var forAll = freezes.Where(active => active.From <= window.Start && CoversAll(active.Freeze, schedule));
        if (forAll.MaxBy(active => active.Until) is { } longest)
        {
            return longest;
        }

        var ofTargets = frozen
            .Select(target => freezes.FirstOrDefault(active => active.Covers(target) && LeavesNoTime(active, target)))
            .ToArray();
        return ofTargets.Contains(null) ? null : ofTargets.MinBy(active => active!.Until);

        bool LeavesNoTime(ActiveFreeze active, RunTarget target) =>
            active.From < window.Start.AddSeconds(Math.Max(1, target.Takes.LongSeconds));
    }

    private static bool CoversAll(Freeze freeze, Schedule schedule)
    {
        return Includes(freeze.Groups, schedule.Groups) && Includes(freeze.Clusters, schedule.Clusters);

        // An empty list means all.
        static bool Includes<T>(IReadOnlyList<T> frozen, IReadOnlyList<T> chosen) =>
            frozen.Count is 0 || (chosen.Count > 0 && chosen.All(frozen.Contains));
    }

    private static Standstill? NeverTested(Schedule schedule, ScheduleState state)
    {
        if (schedule.Follows is not { } ring || state is not { Standstill: { Reason.Code: RunPlans.NotTestedYet } noted, Past.Count: > 0 })
        {
            return null;
        }

        if ((state.Past[0].Window.Start - noted.Since).TotalDays < ring.Days + MostUntestedDays)
        {
            return null;
        }

        var text = $"has installed nothing since {InWords(noted.Since, schedule)}, because its test schedule does not test its updates. "
            + "Give that schedule machines with the same system and packages.";
        return new(new(RunPlans.NotTestedYet, text), noted.Since);
    }

    private static DateTimeOffset UsedUntil(Schedule schedule, ScheduleState state) =>
        state.Handled > schedule.ChangedAt ? state.Handled : schedule.ChangedAt;

    private static string InWords(DateTimeOffset at, Schedule schedule) =>
        TimeWords.Moment(at, Zones.FindStored(schedule.TimeZone) ?? TimeZoneInfo.Utc);
}
