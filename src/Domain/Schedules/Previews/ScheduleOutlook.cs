using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Schedules;

/// <summary>
/// Finds the maintenance windows that a machine's pending work is waiting for. It needs only the machine's row, so a page of a large
/// fleet costs no more than a small one. Whatever a row can't tell counts as not scheduled.
/// </summary>
public sealed class ScheduleOutlook(ScheduleBook book, GroupRules rules, IReadOnlyList<ClusterBrief> clusters, DateTimeOffset now)
{
    /// <summary>The filter for running machines whose pending work is not known, although a check should show it.</summary>
    public const string UncheckedFilter =
        $"packages_state=='unknown'&&{Checkable}||applications_state=='unknown'&&{Checkable}||restart_state=='unknown'&&{Checkable}";

    private const string Checkable = "update_status!=null&&status!='stopped'";

    /// <summary>Two first Saturdays may be five weeks apart. Work that waits longer does not count as scheduled.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromDays(37);

    private readonly Dictionary<JobId, Func<AgentRow, bool>> filters = [];
    private readonly Dictionary<(JobId, DateTimeOffset), (Period Window, IReadOnlyList<ActiveFreeze> Freezes)[]> windows = [];

    /// <summary>The extra windows that make up for missed rolling updates.</summary>
    public IReadOnlyList<CatchUpOffer> Offers { get; init; } = [];

    /// <summary>True when a machine has updates that are not held, or needs a restart.</summary>
    public static bool HasWork(AgentRow row) => LacksPackages(row) || row.Facets is { Restart.NeedsWork: true } || LacksApplications(row);

    /// <summary>Returns when schedules will have done all that a machine needs; null if it needs nothing, or more than they do.</summary>
    public ScheduledWork? Find(AgentRow row)
    {
        if (!HasWork(row) || ListSchedules(row) is not [_, ..] schedules)
        {
            return null;
        }

        var needs = new List<ScheduledWork?>();
        ScheduledWork? security = null;
        if (LacksPackages(row))
        {
            var fixes = row.SecurityUpdates - row.HeldSecurityUpdates;
            security = fixes > 0 ? FindFirst(schedule => Installs(schedule, SourceName.Packages, true), now) : null;
            var isAllForSecurity = fixes >= row.PendingUpdates - row.HeldUpdates;
            needs.Add(isAllForSecurity ? security : FindFirst(schedule => Installs(schedule, SourceName.Packages, false), now));
        }

        if (LacksApplications(row))
        {
            var due = row.OtherUpdatesDueAt > now ? row.OtherUpdatesDueAt.Value : now;
            var ofSources = row.OtherUpdateSources?.Select(source => FindFirst(schedule => Installs(schedule, source, false), due));
            needs.AddRange(ofSources ?? [null]);
        }

        if (row.Facets!.Restart.NeedsWork)
        {
            needs.Add(FindFirst(schedule => schedule.Restarts(row.Facets.Restart), now));
        }

        if (needs.Contains(null))
        {
            return null;
        }

        var last = needs.MaxBy(work => work!.At)!;
        return last with { SecurityAt = security?.At < last.At ? security.At : null };

        ScheduledWork? FindFirst(Func<Schedule, bool> doesIt, DateTimeOffset after) =>
            schedules.Where(doesIt).Select(schedule => FindWindow(schedule, row, after)).OfType<ScheduledWork>().MinBy(work => work.At);
    }

    /// <summary>True when a machine has work that its owner expects to happen by itself, but that no schedule will do.</summary>
    public bool IsUncovered(AgentRow row)
    {
        if (!HasWork(row) || row is not { UpdatePolicy: UpdatePolicy.Automatic, WatchOnly: false } || Find(row) is not null)
        {
            return false;
        }

        // A ring installs updates once they are tested, but a reboot needs a schedule that does it.
        var schedules = ListSchedules(row);
        var restart = row.Facets!.Restart;
        var isRebooted = schedules.Any(schedule => schedule.Restarts(restart) && FindWindow(schedule, row, now) is not null);
        return (restart.NeedsWork && !isRebooted) || schedules.All(schedule => schedule.Follows is null);
    }

    private static bool LacksPackages(AgentRow row) =>
        row.Facets?.Packages.Code is FacetCode.Pending && row.PendingUpdates > row.HeldUpdates;

    private static bool LacksApplications(AgentRow row) => row.Facets?.Applications.Code is FacetCode.Pending;

    // A row has no package names, so nobody knows what a schedule with exclusions would leave.
    private static bool Installs(Schedule schedule, string source, bool isForSecurity) =>
        schedule.InstallsAll(isForSecurity) && schedule.Patch.Exclusions is not [_, ..] && schedule.Patch.SourceNames().Contains(source);

    private static bool IsOfKind(Schedule schedule, AgentRow row) => schedule.Action switch
    {
        ScheduleAction.PatchGuests => row is GuestRow or MachineRow { ProxmoxVm: not null },
        ScheduleAction.PatchMachines => row is MachineRow { ProxmoxVm: null },
        ScheduleAction.Reboot => row is not HostRow,
        ScheduleAction.Campaign => row is HostRow && schedule.Campaign!.Nodes?.Any(node => node.Value == row.ProxmoxNodeName) is not false,
        _ => false,
    };

    private Schedule[] ListSchedules(AgentRow row)
    {
        var isDown = row.Facets is { Packages.Code: FacetCode.Unhealthy } or { Applications.Code: FacetCode.Unhealthy };
        if (book.PausedBy is not null || isDown || row is not { UpdatePolicy: UpdatePolicy.Automatic, WatchOnly: false })
        {
            return [];
        }

        var isOnlyChecked = row is GuestRow { GuestAgent: "checks" };
        return isOnlyChecked ? [] : [.. book.Schedules.Where(schedule => IsOfKind(schedule, row) && Selects(schedule, row))];
    }

    private bool Selects(Schedule schedule, AgentRow row)
    {
        if (!filters.TryGetValue(schedule.Id, out var filter))
        {
            filters[schedule.Id] = filter = RunTargets.FilterOf(schedule) ?? (_ => true);
        }

        return schedule.Enabled && (row.Status is not "stopped" || schedule.Patch.StartStopped)
            && (schedule.Clusters is [] || (FindCluster(row) is { } cluster && schedule.Clusters.Contains(cluster)))
            && (schedule.Groups is [] || schedule.Groups.Intersect(rules.Of(row)).Any())
            && filter(row);
    }

    private ScheduledWork? FindWindow(Schedule schedule, AgentRow row, DateTimeOffset after)
    {
        var offer = Offers.FirstOrDefault(offer => offer.Schedule.Id == schedule.Id && offer.Window.Start > after);
        if (offer is not null && Selects(offer.Schedule, row) && IsOpen(book.ListClosingFreezes(schedule, offer.Window, now)))
        {
            return new(offer.Window.Start, schedule.Name, NeedsApproval: true);
        }

        const int MaxWindows = 40;
        if (!windows.TryGetValue((schedule.Id, after), out var coming))
        {
            var periods = schedule.WindowsAfter(after).Take(MaxWindows).TakeWhile(window => window.Start - after <= LongestWait);
            coming = [.. periods.Select(window => (window, book.ListClosingFreezes(schedule, window, now)))];
            windows[(schedule.Id, after)] = coming;
        }

        var open = coming.FirstOrDefault(one => IsOpen(one.Freezes));
        return open.Window is { } first ? new(first.Start, schedule.Name, schedule.ApprovalLead is not null) : null;

        bool IsOpen(IReadOnlyList<ActiveFreeze> freezes) => !freezes.Any(active => Covers(active.Freeze, row));
    }

    // The groups of a node's guests count for the node, and those of a VM for its agent, but their rows don't have them.
    private bool Covers(Freeze freeze, AgentRow row) =>
        (freeze.Groups is [] || row is not GuestRow || freeze.Groups.Intersect(rules.Of(row)).Any())
        && (freeze.Clusters is [] || FindCluster(row) is not { } cluster || freeze.Clusters.Contains(cluster));

    private ClusterId? FindCluster(AgentRow row)
    {
        if (row is not HostRow)
        {
            return Targets.Targets.ClusterOf((row as MachineRow)?.ProxmoxVm ?? row.Id);
        }

        return clusters.Where(cluster => cluster.Name == row.ProxmoxCluster).Take(2).ToArray() is [var only] ? only.Id : null;
    }
}
