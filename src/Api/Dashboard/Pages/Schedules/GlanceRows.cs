using NannyOrleans.Api.Attention;
using NannyOrleans.Api.Dashboard.Pages.Campaigns;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;

namespace NannyOrleans.Api.Dashboard.Pages.Schedules;

/// <summary>Makes the rows of "Scheduled runs": what runs now and what comes, in the order of time.</summary>
/// <param name="zone">Where the reader is.</param>
internal sealed class GlanceRows(TimeZoneInfo zone)
{
    private const int MostOfAKind = 2;
    private const int MostComing = 4;
    private const string Now = "Now";
    private const string Next = "Next";

    /// <summary>The schedules.</summary>
    public IReadOnlyList<ScheduleView> Schedules { get; init; } = [];

    /// <summary>The rolling updates that have not ended.</summary>
    public IReadOnlyList<CampaignView> Campaigns { get; init; } = [];

    /// <summary>The names of their clusters, by id.</summary>
    public IReadOnlyDictionary<string, string> ClusterNames { get; init; } = new Dictionary<string, string>();

    /// <summary>Some of the tasks that run or wait.</summary>
    public IReadOnlyList<PatchView> Tasks { get; init; } = [];

    /// <summary>How many of those there are in all.</summary>
    public int TaskCount { get; init; }

    /// <summary>The installations and checks that start later.</summary>
    public IReadOnlyList<PlannedBatch> Planned { get; init; } = [];

    // A daily check would always be the next run.
    private IReadOnlyList<ScheduleView> Main =>
        Schedules.Where(schedule => schedule.Spec.Action is not "check").ToArray() is [_, ..] changing ? changing : Schedules;

    /// <summary>The rows.</summary>
    public IReadOnlyList<GlanceRow> All()
    {
        GlanceRow[] coming = [.. NextRuns(), .. Frozen(), .. Planned.OrderBy(batch => batch.StartAt).Take(MostOfAKind).Select(OfPlanned)];
        var first = coming.Where(row => row.Label is Next).MinBy(row => row.At);
        var ordered = coming.OrderBy(row => row.At).Select(row => row.Label is Next && row != first ? row with { Label = "Later" } : row);
        return [.. Running(), .. Stopped(), .. ordered.Select(row => row with { IsAhead = row.Label is Next })];
    }

    private IEnumerable<GlanceRow> Running()
    {
        var rolling = Campaigns.Where(campaign => campaign.Status is not CampaignStatus.Halted && CampaignWaits.Awaiting(campaign) is null)
            .ToArray();
        if (rolling.Length > MostOfAKind)
        {
            yield return Busy(Show.Count(rolling.Length, "rolling update"), "One node of each cluster at a time", "/campaigns");
            rolling = [];
        }

        foreach (var campaign in rolling)
        {
            var cluster = ClusterNames.GetValueOrDefault(campaign.Cluster.Value, campaign.Cluster.Value);
            yield return Busy($"Rolling update of {cluster}", CampaignWords.Now(campaign), $"/campaigns/{campaign.Cluster}/{campaign.Id}");
        }

        var regular = Main.Where(schedule => !ScheduleWords.IsPlannedOnce(schedule));
        foreach (var schedule in regular.Where(schedule => schedule.Current is { Status: RunStatus.Running }).Take(MostOfAKind))
        {
            yield return Busy(schedule.Name, schedule.Current!.Text, ScheduleWords.PageOf(schedule.Name));
        }

        if (Tasks is [var only] && TaskCount <= 1)
        {
            yield return Busy(Doing(only), Where(only), $"/operations/{only.OperationId}");
        }
        else if (Tasks is not [])
        {
            var some = string.Join(", ", Tasks.Select(Doing)) + (TaskCount > Tasks.Count ? ", …" : null);
            yield return Busy(Show.Count(TaskCount, "task"), some, "/operations?status=pending,running");
        }
    }

    // Who has switched a schedule off knows it. A pause stops all of them for one reason.
    private IEnumerable<GlanceRow> Stopped()
    {
        var stopped = Schedules.Where(schedule => schedule is { Notice: not null, Next: not null });
        foreach (var alike in stopped.GroupBy(schedule => schedule.Notice!).Take(MostOfAKind))
        {
            var page = alike.Count() is 1 ? PageOf(alike.First()) : "/schedules";
            var label = alike.Key.Code is "paused" ? "Paused" : "Stopped";
            yield return new(string.Join(", ", alike.Select(NameOf)), alike.Key.Message, label, page)
            {
                Icon = Glyph.Pause,
                Mood = Mood.Warning,
            };
        }
    }

    private IEnumerable<GlanceRow> NextRuns() => Main.Where(schedule => schedule.Notice is null).Select(OfNext).OfType<GlanceRow>()
        .OrderBy(row => row.At).Take(MostComing);

    private GlanceRow? OfNext(ScheduleView schedule)
    {
        var page = PageOf(schedule);
        if (schedule.Frozen is null
            && schedule.Current is { Status: RunStatus.AwaitingApproval or RunStatus.Ready or RunStatus.Planning } open)
        {
            var waits = open.Status is RunStatus.AwaitingApproval;
            var words = waits ? "waits for approval" : ScheduleWords.State(open).Word.ToLowerInvariant();
            return Coming(open.Start, $"{NameOf(schedule)}: {words}", page) with { Mood = waits ? Mood.Warning : Mood.Waiting };
        }

        if ((schedule.Frozen is null ? schedule.Next : schedule.NextUnfrozen) is not { } run)
        {
            return null;
        }

        var partlyFrozen = run.Freeze is { } freeze ? $". {freeze.Text}" : null;
        var machines = Show.Count(run.Targets, run.Action is ScheduleAction.Campaign ? "node" : "machine");
        if (run is { Targets: 0, Unaffected: > 0 })
        {
            machines = $"{Show.Number(run.Unaffected)} with nothing to fix now";
        }

        var skipped = run.Skipped is 0 ? null : $", {Show.Number(run.Skipped)} skipped";
        var limits = string.Concat(ScheduleLimits.InShort(schedule).Select(limit => $", {limit}"));
        return Coming(run.Start, $"{NameOf(schedule)}: {machines}{skipped}{limits}{partlyFrozen}", page);
    }

    // One row for a freeze, at the first run that it skips.
    private IEnumerable<GlanceRow> Frozen()
    {
        var frozen = Main.Where(schedule => schedule is { Notice: null, Frozen: not null, Next: not null })
            .OrderBy(schedule => schedule.Next!.Start);
        foreach (var alike in frozen.GroupBy(schedule => schedule.Frozen!.Text).Take(MostOfAKind))
        {
            var start = alike.First().Next!.Start;
            yield return new(Time(start), $"Skipped. {alike.Key}", "Frozen", "/freezes") { Icon = Glyph.Freeze, At = start };
        }
    }

    private GlanceRow OfPlanned(PlannedBatch batch)
    {
        var what = batch.Work switch
        {
            WorkKind.Check => "Check",
            WorkKind.Install => "Install updates on",
            WorkKind.Download => "Download updates for",
            _ => $"{batch.Work.Words().Name} on",
        };
        return Coming(batch.StartAt, $"{what} {Show.Count(batch.Total, "machine")}", $"/operations?batch={batch.Id}");
    }

    private string NameOf(ScheduleView schedule)
    {
        if (ScheduleWords.IsPlannedOnce(schedule) && ClusterNames.TryGetValue(schedule.Spec.Clusters![0]!, out var cluster))
        {
            return $"Rolling update of {cluster}";
        }

        return schedule.Name;
    }

    private static string PageOf(ScheduleView schedule) =>
        ScheduleWords.IsPlannedOnce(schedule) ? "/campaigns" : ScheduleWords.PageOf(schedule.Name);

    private GlanceRow Coming(DateTimeOffset start, string detail, string page) =>
        new(Time(start), detail, Next, page) { Icon = Glyph.Clock, At = start };

    private string Time(DateTimeOffset at) => ScheduleWords.Time(at, zone);

    private static GlanceRow Busy(string title, string detail, string page) =>
        new(title, detail, Now, page) { Mood = Mood.Busy, IsAhead = true };

    private static string Doing(PatchView task) => $"{task.Work.Words().Running} {task.Name}";

    private static string Where(PatchView task) => task switch
    {
        { WaitingFor: { } wait } => $"On {task.Node}, waits for {wait}",
        { Status: OperationStatus.Pending } => $"On {task.Node}, waits for its turn",
        _ => $"On {task.Node}",
    };
}

/// <summary>A row of "Scheduled runs".</summary>
/// <param name="Title">Its time, or what runs.</param>
/// <param name="Detail">The line below that.</param>
/// <param name="Label">The word of its chip.</param>
/// <param name="Page">Where it leads.</param>
public sealed record GlanceRow(string Title, string Detail, string Label, string Page)
{
    /// <summary>How it is meant.</summary>
    public Mood Mood { get; init; } = Mood.Waiting;

    /// <summary>Its icon; null for that of its mood.</summary>
    public Glyph? Icon { get; init; }

    /// <summary>True for what runs now, and for the next run.</summary>
    public bool IsAhead { get; init; }

    /// <summary>The start of what is to come; null for another row.</summary>
    public DateTimeOffset? At { get; init; }
}
