using System.Text.Json.Serialization;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Schedules;

/// <summary>One coming window, as it would go with the fleet of now.</summary>
/// <param name="Schedule">The schedule's name.</param>
/// <param name="Action">Its work.</param>
/// <param name="Start">The start of the window.</param>
/// <param name="End">Its end.</param>
public sealed record ComingRun(string Schedule, ScheduleAction Action, DateTimeOffset Start, DateTimeOffset End)
{
    /// <summary>The number of machines that it would work on.</summary>
    public int Targets { get; init; }

    /// <summary>The first ten of them.</summary>
    public IReadOnlyList<string> Names { get; init; } = [];

    /// <summary>The time that it would take.</summary>
    public int Minutes { get; init; }

    /// <summary>The number of machines that it would skip.</summary>
    public int Skipped { get; init; }

    /// <summary>With <c>exploited_only</c>: the number of machines that need no fix now. They do not count as skipped.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Unaffected { get; init; }

    /// <summary>The reasons for skipping machines, such as freezes, and a window that is too short.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>The other schedules that want one of its machines at the same time.</summary>
    public IReadOnlyList<string> Conflicts { get; init; } = [];

    /// <summary>The freeze that skips all of its machines or some; missing when none does.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RunFreeze? Freeze { get; init; }
}

/// <summary>A freeze where it acts on a window.</summary>
/// <param name="Name">The freeze's name.</param>
/// <param name="Until">The first instant after it; null when its calendar is not known.</param>
/// <param name="SkipsAll">True when the window works on no machine; false when only some are frozen.</param>
/// <param name="Text">This for a person, such as "Frozen until 2 Jan (Holidays)."</param>
public sealed record RunFreeze(string Name, DateTimeOffset? Until, bool SkipsAll, string Text);

/// <summary>Looks ahead for one schedule.</summary>
/// <param name="context">The schedule and its situation.</param>
/// <param name="targets">Its targets as the fleet is now.</param>
/// <param name="rules">The groups.</param>
/// <param name="perHost">The guests that a host patches at once.</param>
public sealed class Preview(ScheduleContext context, IReadOnlyList<RunTarget> targets, GroupRules rules, int perHost)
{
    /// <summary>The most windows listed for one schedule: an hourly one has 744 in a month.</summary>
    public const int MostWindows = 750;

    private const int MostGapsNoted = 10;
    private const int MostFreezesPassed = 20;

    private readonly Dictionary<string, WindowOutlook> alike = [];

    /// <summary>Its guests that can't have their protection.</summary>
    public IReadOnlyList<ProtectionGap> Gaps { get; init; } = [];

    /// <summary>What its guests have against a bad update; null when it updates none.</summary>
    public WaysBack? WaysBack { get; init; }

    /// <summary>The sources that its machines have, and that it does not update.</summary>
    public IReadOnlyList<string> LeftOut { get; init; } = [];

    /// <summary>True when it has only the machines of some of the schedule's clusters, for a person who sees no others.</summary>
    public bool IsPartial { get; init; }

    /// <summary>The schedule and its situation.</summary>
    public ScheduleContext Context => context;

    /// <summary>The next window; null when the schedule is switched off.</summary>
    public Period? Next => Windows.FirstOrDefault();

    private IEnumerable<Period> Windows
    {
        get
        {
            if (!context.Schedule.Enabled)
            {
                return [];
            }

            return WindowsAfter(context.Now);
        }
    }

    private RunTarget[] Disturbed =>
        field ??= [.. targets.Where(target => target.IsOpen && context.Schedule.Action is not ScheduleAction.Check)];

    private HashSet<string> DisturbedIds => field ??= [.. Disturbed.Select(target => target.Id)];

    private HashSet<string> DisturbedClusters => field ??= [.. Disturbed.Select(ClusterOf)];

    /// <summary>Lists the windows of several schedules that open before a time, with their conflicts.</summary>
    public static IEnumerable<ComingRun> Until(IReadOnlyList<Preview> all, DateTimeOffset end)
    {
        var windows = all.Select(preview => preview.WindowsUntil(end)).ToArray();
        var last = windows.Where(ofOne => ofOne is not []).Select(ofOne => ofOne[^1].End).DefaultIfEmpty(end).Max();
        var now = all.Select(preview => preview.Context.Now).DefaultIfEmpty(end).Min();
        var timelines = new Dictionary<Freeze, FreezeTimeline>(ReferenceEqualityComparer.Instance);
        var runs = all.Zip(windows, RunsOf).ToArray();
        RunConflicts.Add(all, runs);
        return runs.SelectMany(ofOne => ofOne).OrderBy(run => run.Start.UtcTicks);

        ComingRun[] RunsOf(Preview preview, Period[] own)
        {
            var freezes = preview.Context.Book.Freezes.Where(freeze => freeze.IsFor(preview.Context.Schedule));
            var sweep = new FreezeSweep([.. freezes.Select(TimelineOf).Where(timeline => !timeline.IsEmptyUntil(last))]);
            return Array.ConvertAll(own, window => preview.Of(window, sweep.In(window)));
        }

        FreezeTimeline TimelineOf(Freeze freeze)
        {
            if (!timelines.TryGetValue(freeze, out var timeline))
            {
                timeline = new(freeze, new(now, last), now);
                timelines[freeze] = timeline;
            }

            return timeline;
        }
    }

    /// <summary>Lists the windows that open after an instant, including one that makes up for a missed rolling update.</summary>
    public IEnumerable<Period> WindowsAfter(DateTimeOffset instant)
    {
        var regular = context.Schedule.WindowsAfter(instant);
        return context.CatchUpWindow is { } extra && extra.Start > instant ? regular.Prepend(extra) : regular;
    }

    /// <summary>Lists the targets of a window, with the reason for each that would be skipped.</summary>
    public IEnumerable<RunTarget> TargetsOf(Period window)
    {
        var freezes = context.Book.ActiveFreezes(context.Schedule, window, context.Now);
        var halt = context.Halt;
        return targets.Select(target => target.Skip(halt ?? context.Forbids(target))).Select(FitIfOpen);

        RunTarget FitIfOpen(RunTarget target)
        {
            if (!target.IsOpen)
            {
                return target;
            }

            return RunTargets.Fit(target, window, freezes, window.Start);
        }
    }

    /// <summary>
    /// Finds the first window after an instant that is not frozen as a whole, and the last freeze that skips windows before it. The
    /// window is null when the schedule is switched off, or when no end of the freezes is known.
    /// </summary>
    public (ComingRun? Run, RunFreeze? Before) FirstUnfrozen(DateTimeOffset after)
    {
        RunFreeze? before = null;
        for (var passed = 0; passed < MostFreezesPassed && context.Schedule.Enabled; passed++)
        {
            if (WindowsAfter(after).FirstOrDefault() is not { } window)
            {
                break;
            }

            var run = Of(window);
            if (run.Freeze is not { SkipsAll: true } freeze)
            {
                return (run, before);
            }

            before = freeze;
            if (freeze.Until is not { } until)
            {
                break;
            }

            var lastFrozen = until.AddSeconds(-1);
            after = lastFrozen > window.Start ? lastFrozen : window.Start;
        }

        return (null, before);
    }

    /// <summary>Lists the next windows that are not frozen. Of each stretch of frozen ones between them it has the first.</summary>
    public IEnumerable<ComingRun> NextRuns(int count)
    {
        var after = context.Now;
        for (var found = 0; found < count && context.Schedule.Enabled; found++)
        {
            var (run, freeze) = FirstUnfrozen(after);
            if (freeze is not null)
            {
                yield return Of(WindowsAfter(after).First()) with { Freeze = freeze };
            }

            if (run is null)
            {
                yield break;
            }

            yield return run;
            after = run.Start;
        }
    }

    /// <summary>Sums up a window.</summary>
    public ComingRun Of(Period window) => Of(window, context.Book.ActiveFreezes(context.Schedule, window, context.Now));

    /// <summary>True when both would disturb one machine, if they worked at the same time.</summary>
    public bool SharesMachinesWith(Preview other)
    {
        if (WaitsFor(other) || other.WaitsFor(this))
        {
            return false;
        }

        return MeetsByCluster(other) ? DisturbedClusters.Overlaps(other.DisturbedClusters) : DisturbedIds.Overlaps(other.DisturbedIds);
    }

    /// <summary>Names the machines that it shares with another schedule.</summary>
    internal string ConflictWith(Preview other)
    {
        string wanted;
        if (MeetsByCluster(other))
        {
            var inClusters = Array.FindAll(Disturbed, target => other.DisturbedClusters.Contains(ClusterOf(target)));
            wanted = $"the cluster of {Named(inClusters)}";
        }
        else
        {
            wanted = Named(Array.FindAll(Disturbed, target => other.DisturbedIds.Contains(target.Id)));
        }

        return $"Two schedules want {wanted}: {context.Schedule.Name} and {other.Context.Schedule.Name}.";
    }

    private Period[] WindowsUntil(DateTimeOffset end) => [.. Windows.TakeWhile(window => window.Start < end).Take(MostWindows)];

    private ComingRun Of(Period window, ActiveFreeze[] freezes)
    {
        // Windows differ by their freezes alone.
        var key = WindowOutlook.KeyOf(window, freezes);
        if (!alike.TryGetValue(key, out var outlook))
        {
            outlook = SumUp(window, freezes);
            alike[key] = outlook;
        }

        return outlook.For(window, freezes);
    }

    private WindowOutlook SumUp(Period window, ActiveFreeze[] freezes)
    {
        var byNeed = TargetsOf(window).ToLookup(ExploitedFixes.NeedsNothing);
        var all = byNeed[false].ToArray();
        var open = all.Where(target => target.IsOpen).ToArray();
        var skipped = all.Where(target => !target.IsOpen).ToArray();
        var takes = Durations.Forecast(context.Schedule.Action, open, rules, perHost);
        var machines = RunMachines.Of(all).ToLookup(machine => machine.IsOpen);

        var notes = new List<string>();
        var inGaps = Gaps.Select(gap => gap.Message).ToHashSet();
        var withoutGap = skipped.Where(target => target.Reason!.Code is not JobCode.NoProtection
            || (UpdateSourceKind.Of(target.Source).NeedsProtection && !inGaps.Contains(target.Reason.Message)));
        var working = open.Select(target => target.Id).ToHashSet();
        foreach (var sameReason in withoutGap.GroupBy(target => target.Reason!.Code))
        {
            var what = Named([.. sameReason]);
            if (sameReason.Any(target => working.Contains(target.Id)))
            {
                what = $"the source {string.Join(" and ", sameReason.Select(target => target.Source).Distinct())} on {what}";
            }

            notes.Add($"Skips {what}: {sameReason.First().Reason!.Message}");
        }

        notes.AddRange(Gaps.Take(MostGapsNoted).Select(gap => gap.Message));
        if (Gaps.Count > MostGapsNoted)
        {
            notes.Add($"{Gaps.Count - MostGapsNoted} more can't be protected. The schedule's page lists them.");
        }

        if (takes > context.Schedule.Length)
        {
            notes.Add("The window is too short. Some machines wait for the next run.");
        }

        var run = new ComingRun(context.Schedule.Name, context.Schedule.Action, window.Start, window.End)
        {
            Targets = machines[true].Count(),
            Names = [.. machines[true].Take(10).Select(target => target.Name)],
            Minutes = (int)Math.Ceiling(takes.TotalMinutes),
            Skipped = machines[false].Count(),
            Unaffected = byNeed[true].Count(),
            Notes = [.. notes],
        };
        var reasons = all.Select(target => target.Reason).ToHashSet();
        var skipsAll = open is [];
        return new(run, freezes, active => reasons.Contains(active.Reason) || (skipsAll && IsForAll(active)), skipsAll);

        // It holds also while no machine is selected, or each is skipped for another reason.
        bool IsForAll(ActiveFreeze active) =>
            context.Halt is null && active.From <= window.Start && active.Freeze is { Groups: [], Clusters: [] };
    }

    private bool WaitsFor(Preview other) => context.Schedule.WaitsFor(other.Context.Schedule);

    // A rolling update moves the guests of its cluster, and a cluster has one at a time.
    private bool MeetsByCluster(Preview other) => context.Schedule.Campaign is not null || other.Context.Schedule.Campaign is not null;

    private static string ClusterOf(RunTarget target) => (target.Around ?? target.Via.Cluster).Value;

    private static string Named(RunTarget[] tasks)
    {
        var some = RunMachines.Of(tasks);
        return Wording.AndMore(some[0].Name, some.Length - 1);
    }
}
