using System.Text.Json.Serialization;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Schedules;

/// <summary>The download for one window of a schedule.</summary>
/// <param name="Batch">Its batch, named before it is started. There is none where no machine can download.</param>
/// <param name="Window">The window.</param>
/// <param name="BegunAt">The time at which the server took it up.</param>
/// <param name="ScheduleChangedAt">The save of the schedule that it was made from.</param>
public sealed record ScheduleDownload(JobId Batch, Period Window, DateTimeOffset BegunAt, DateTimeOffset ScheduleChangedAt)
{
    /// <summary>The names of the freezes that reached into the window.</summary>
    public IReadOnlyList<string> Freezes { get; init; } = [];

    /// <summary>The names of the freezes that held when it began; null for none. Their machines wait for the next download.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? HeldBy { get; init; }

    /// <summary>True once its machines are selected, and its batch is stored.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsStarted { get; init; }

    /// <summary>True when its batch is to be cancelled. Then it is dropped, and another one may begin.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsWithdrawn { get; init; }
}

/// <summary>Decides when a schedule downloads, and for which machines. Its runs never look at this.</summary>
public static class ScheduleDownloads
{
    /// <summary>The most hours before a window. The tasks of a download are kept for three days.</summary>
    public const int MostHours = 48;

    /// <summary>Begins, withdraws or drops the download; the same state when nothing is due.</summary>
    public static ScheduleState Step(ScheduleState state, ScheduleContext context, Func<JobId> next)
    {
        if (state.Download is not { } download)
        {
            if (DueWindow(state, context) is not { } window)
            {
                return state;
            }

            var begun = new ScheduleDownload(next(), window, context.Now, context.Schedule.ChangedAt);
            var holding = NamesOf(HoldingFreezes(window, context));
            return state with { Download = begun with { Freezes = FreezesOf(window, context), HeldBy = holding is [] ? null : holding } };
        }

        if (download.IsWithdrawn)
        {
            return state;
        }

        if (!IsWanted(download, state, context))
        {
            return state with { Download = download with { IsWithdrawn = true } };
        }

        return context.Now >= download.Window.End ? state with { Download = null } : state;
    }

    /// <summary>The batch of a download. It has no targets where no machine can download.</summary>
    /// <param name="download">The download.</param>
    /// <param name="selected">The targets that a run would have now, or those of the approved plan.</param>
    /// <param name="fleet">The fleet as it is now.</param>
    /// <param name="context">The schedule's situation.</param>
    /// <param name="next">Makes ids.</param>
    public static BatchState Batch(
        ScheduleDownload download, IEnumerable<RunTarget> selected, IReadOnlyList<FleetMember> fleet, ScheduleContext context,
        Func<JobId> next)
    {
        var schedule = context.Schedule;
        var window = download.Window;
        var freezes = context.Book.ActiveFreezes(schedule, window, context.Now);
        var members = fleet.ToLookup(member => member.Target.Id, member => member.Target);
        var installed = selected.Where(target => target.IsOpen && RunTargets.Fit(target, window, freezes, window.Start).IsOpen);
        var holding = HoldingFreezes(window, context);
        installed = installed.Where(target => !holding.Any(freeze => freeze.Covers(target)));
        var order = schedule.Patch;
        if (schedule.Campaign is { } campaign)
        {
            order = new(campaign, campaign.Mode, campaign.Exclusions, order.RequestedBy) { TimeoutSeconds = campaign.Limits.PatchSeconds };
            installed = installed.Where(host => campaign.Nodes?.Contains(host.Via.Node) is not false)
                .SelectMany(host => GuestsOf(host, campaign, members).Prepend(host));
        }

        var targets = installed.Where(target => context.Forbids(target) is null && members[target.Id].Any(CanDownload))
            .Take(BatchState.MaxTargets).Select(target => InBatch(target, next()));
        order = order with { Origin = OperationOrigin.Schedule };
        return BatchDownloads.Of(download.Batch, order, targets, window.Start, window.End, context.Now);
    }

    private static Period? DueWindow(ScheduleState state, ScheduleContext context)
    {
        var schedule = context.Schedule;
        var hours = schedule.DownloadsHoursBefore();
        if (hours is 0 || context.Halt is not null)
        {
            return null;
        }

        // The first window that has not ended. While that is open, it is too close for a download.
        var earliest = context.Now - schedule.Length;
        var window = schedule.WindowsAfter(earliest > schedule.ChangedAt ? earliest : schedule.ChangedAt).FirstOrDefault();
        if (window is null || window.Start <= state.Handled || !BatchDownloads.IsTime(window.Start, hours, context.Now))
        {
            return null;
        }

        var isFree = schedule.ApprovalLead is null ? state.Run is null : IsApproved(window, state, schedule);
        return isFree ? window : null;
    }

    private static bool IsWanted(ScheduleDownload download, ScheduleState state, ScheduleContext context)
    {
        var schedule = context.Schedule;
        if (context.Halt is not null || download.ScheduleChangedAt != schedule.ChangedAt)
        {
            return false;
        }

        if (!download.IsStarted && download.Window.Start - context.Now < BatchDownloads.ShortestLead)
        {
            return false;
        }

        // From then on the run decides. A download that has not begun by then never does.
        if (context.Now >= download.Window.Start)
        {
            return true;
        }

        if (schedule.ApprovalLead is not null && !IsApproved(download.Window, state, schedule))
        {
            return false;
        }

        // At the start and at the end of a freeze, another download takes its place with the machines that are free then.
        var holding = NamesOf(HoldingFreezes(download.Window, context));
        return download.Freezes.SequenceEqual(FreezesOf(download.Window, context)) && holding.SequenceEqual(download.HeldBy ?? []);
    }

    private static bool IsApproved(Period window, ScheduleState state, Schedule schedule) =>
        state.Run is { Status: RunStatus.Ready } run && run.Window == window && run.Schedule.ChangedAt == schedule.ChangedAt;

    private static string[] FreezesOf(Period window, ScheduleContext context) =>
        NamesOf(context.Book.ActiveFreezes(context.Schedule, window, context.Now));

    private static ActiveFreeze[] HoldingFreezes(Period window, ScheduleContext context) =>
        DownloadFreezes.Holding(context.Book, context.Schedule, window.Start, context.Now);

    private static string[] NamesOf(ActiveFreeze[] freezes) =>
        [.. freezes.Select(active => active.Freeze.Name).Order(StringComparer.Ordinal)];

    private static IEnumerable<RunTarget> GuestsOf(RunTarget host, CampaignOrder campaign, ILookup<string, Target> members)
    {
        var guests = GuestPatches.Of(campaign, members[host.Id].FirstOrDefault()?.Node) ?? [];
        foreach (var machine in guests.Select(guest => guest.Target).OfType<string>().SelectMany(id => members[id]))
        {
            yield return new(machine.Id, FleetMember.NameOf(machine), new(machine.Cluster, machine.Node.Name))
            {
                Vmid = machine.Guest?.Vmid,
                Around = machine.Machine?.Vm?.Cluster,
            };
        }
    }

    private static bool CanDownload(Target machine) =>
        machine.Node.Means is { Downloads: true } && machine.Guest?.Status is not (GuestStatus.Stopped or GuestStatus.Paused);

    private static BatchTarget InBatch(RunTarget target, JobId download)
    {
        NodeName? node = target.Vmid is null ? target.Via.Node : null;
        var inBatch = new BatchTarget(download, target.Id, target.Via.Cluster, target.Vmid, node, BatchStep.Waiting, null)
        {
            Plan = target.Plan,
            Pins = target.Pins,
            Fixes = target.Fixes,
        };
        return inBatch with { Source = target.Source };
    }
}
