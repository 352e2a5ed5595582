using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Dependencies;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Alerts;

/// <summary>Finds what is the matter with one cluster, or machine outside Proxmox VE.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="roster">Its machines now.</param>
/// <param name="settings">The limits.</param>
public sealed partial class FleetAlerts(ClusterView cluster, Roster roster, AlertSettings settings)
{
    // Agents reconnect after a restart of the server, and a host is back from its own.
    private const int SilentMinutes = 5;
    private const int RebootingMinutes = 60;
    private const int UncheckedMinutes = 6 * 60;

    // A registry that is silent gets a second try first.
    private const int UncheckedApplicationsMinutes = 8 * 60;

    // After a repair by hand, the list of updates is old until the check that follows has ended.
    private const int OverdueMinutes = 15;

    private const int MostNames = 25;

    private const string HeldFixAdvice =
        "It broke something and was undone, and no newer version has appeared. Fix the cause, then release the hold on the machine's page.";

    /// <summary>How long alerts and digests wait for an unread node: without its guests' groups, rules and mutes miss them.</summary>
    public static readonly TimeSpan WaitForUnread = TimeSpan.FromMinutes(2);

    /// <summary>Whether a node's stored report is not read yet, as after a start of the server. Its guests are missing then.</summary>
    public bool IsPartial { get; init; }

    /// <summary>The watched updates whose automatic repair is running or waiting.</summary>
    public IReadOnlyList<JobId> ComingRepairs { get; init; } = [];

    /// <summary>The open alerts that are muted. They can't stand for another alert.</summary>
    public IReadOnlyList<Alert> Muted { get; init; } = [];

    /// <summary>The machines by id.</summary>
    public IReadOnlyDictionary<string, RosterMachine> Machines =>
        field ??= roster.Machines.DistinctBy(machine => machine.Id).ToDictionary(machine => machine.Id);

    private Dictionary<string, MachineUpdates> Ledgers => field ??= cluster.Nodes
        .SelectMany(node => (node.Guests ?? []).Select(guest => (guest.Id, guest.Updates)).Append((Id: $"{node.Agent}", node.Updates)))
        .DistinctBy(machine => machine.Id).ToDictionary();

    private Dictionary<string, MachineStatus?> Statuses => field ??= cluster.Nodes
        .SelectMany(node => (node.Guests ?? []).Select(guest => (guest.Id, guest.MachineStatus))
            .Append((Id: $"{node.Agent}", node.MachineStatus)))
        .DistinctBy(machine => machine.Id).ToDictionary();

    private DependencyGraph Graph => field ??= DependencyGraph.Discover(cluster);

    private bool HasHostOfUnreadRelease =>
        !cluster.Id.IsMachine && cluster.Nodes.Any(node => node is { IsReporting: true, PveVersion: null });

    /// <summary>Quorum, nodes, HA, Ceph, storages, and figures above their limits.</summary>
    /// <param name="isRestarting">True during a campaign, which takes hosts away on purpose and halts when one stays away.</param>
    public IEnumerable<Alert> OfState(bool isRestarting)
    {
        var alerts = new List<Alert>();
        var hasOfflineNode = cluster.Nodes.Any(node => node.Status is NodeStatus.Offline)
            && Muted.All(alert => alert.Kind is not "node-offline");
        foreach (var problem in ClusterAlert.Of(cluster.Overview, cluster.Nodes))
        {
            if (!AlertKind.All.ContainsKey(problem.Code) || (cluster.Id.IsMachine && problem.Node is null))
            {
                continue;
            }

            var isUrgent = problem is { Level: AlertLevel.Error, Code: "quorum" or "ha-service" or "ceph" or "storage-health" }
                || problem.Code is NumberClaims.Code;
            var usualMinutes = isRestarting ? RebootingMinutes : SilentMinutes;
            var alert = On(problem.Node, Of(problem.Code, problem.Level, $"{problem.Node}/{problem.About}", problem.Text));
            var isSameOutage = hasOfflineNode && QuietAlerts.FollowsFromOfflineNode(problem);
            alerts.Add(alert with { AfterMinutes = isUrgent ? 0 : usualMinutes, Quiet = isSameOutage ? QuietReason.SameOutage : null });
        }

        alerts.AddRange(cluster.Nodes.SelectMany(Figures));
        foreach (var storage in cluster.Overview.Storages)
        {
            var percent = 100.0 * storage.UsedBytes / storage.TotalBytes;
            alerts.AddRange(Above(storage.Node, "disk", $"storage {storage.Name}", percent, limits => limits.DiskPercent));
        }

        return alerts;
    }

    /// <summary>True for an alert of this cluster that no search shows and that is not over, or of which nobody can see that now.</summary>
    public bool CannotResolve(Alert alert) => alert.Kind switch
    {
        AlertKind.PatchFailed when !Machines.ContainsKey(alert.Machine!) => IsPartial,
        AlertKind.PatchFailed when Machines[alert.Machine!].IsIgnored => false,
        AlertKind.PatchFailed when JobCode.IsUnhealthy(alert.Code) => IsStillUnhealthy(alert),
        AlertKind.PatchFailed => !IsWellAgain(alert),
        "overdue" or "unchecked" when IsPartial => true,
        NumberClaims.Code => IsPartial,
        VerdictAlerts.ReleaseEnds or VerdictAlerts.ReleaseEnded => IsPartial || HasHostOfUnreadRelease,
        VerdictAlerts.NoFixes or VerdictAlerts.RestartNeeded or AlertKind.Exploited => IsPartial,
        "node-offline" or "quorum" or "approval" or "campaign-halted" or "overdue" or AlertKind.SearchFailed => false,
        AlertKind.LongPause => false,
        ProtectionAlerts.Kind => IsPartial,
        AlertKind.NextBoot => IsPartial || cluster.Nodes.Any(node => node.Name == alert.Node && node.Host?.Boot?.Unknown is not null),
        "ceph" or "ha-disarmed" or "ha-manager" or "ha-service" => cluster.Overview.ReportedBy is null,
        "disk" or "storage-health" when IsOfUnknownStorage(alert) => true,
        "storage-health" when IsOfPoolThatIsNotOnline(alert) => true,
        _ when alert.Node is not null => cluster.Nodes.Any(node => node.Name == alert.Node && node is { Agent: not null, Metrics: null }),
        _ => cluster.Nodes.All(node => node.Status is NodeStatus.Offline or NodeStatus.NoAgent),
    };

    /// <summary>Guests that have appeared or were deleted since an earlier roster. A node's first report has none that appeared.</summary>
    public IEnumerable<Alert> OfGuests(Roster before)
    {
        var known = before.Guests.ToHashSet();
        foreach (var node in cluster.Nodes)
        {
            foreach (var guest in node.Guests ?? [])
            {
                if (guest.DeletedAt is not null && known.Contains(guest.Vmid))
                {
                    yield return OfGuest(node, guest, before);
                }
                else if (!known.Contains(guest.Vmid) && before.Listed.Contains(node.Name) && SpareGuests.IsNews(guest, cluster))
                {
                    yield return OfGuest(node, guest, roster);
                }
            }
        }
    }

    /// <summary>
    /// Machines that nobody could check, and those with updates beyond their days: one alert for all with the same groups.
    /// </summary>
    public IEnumerable<Alert> OfUpdates(IEnumerable<OpenUpdates> open, DateTimeOffset now)
    {
        var late = open.Where(updates => IsOverdue(updates, now)).ToArray();
        var lateSecurity = late.Where(updates => updates.Security).Select(updates => Machines[updates.Machine]).Distinct();
        var lateOthers = late.Where(updates => !updates.Security).Select(updates => Machines[updates.Machine]).Distinct();
        var notChecked = roster.Machines.Where(machine => machine.LacksCheck);
        var unknown = Of("unchecked", AlertLevel.Warning, string.Empty, "updates could not be checked");
        var ofApplications = Of("unchecked", AlertLevel.Warning, "applications", "images or applications could not be checked");
        return
        [
            .. notChecked.GroupBy(machine => string.Join(',', machine.Groups))
                .SelectMany(alike => Together(alike, unknown with { AfterMinutes = MinutesUnchecked(alike, now) })),
            .. Together(
                roster.Machines.Where(machine => machine.ApplicationsUnknown is not (null or ViewApplications.RegistriesOff)),
                ofApplications with { AfterMinutes = UncheckedApplicationsMinutes }),
            .. Together(lateSecurity, Overdue(isForSecurity: true) with { AfterMinutes = OverdueMinutes }),
            .. Together(lateOthers, Overdue(isForSecurity: false) with { AfterMinutes = OverdueMinutes }),
        ];
    }

    /// <summary>Names the machines that have overdue updates, and the alert of an undone update: see <see cref="BesideUndone"/>.</summary>
    public IEnumerable<string> OverdueAndUndone(IEnumerable<OpenUpdates> open, DateTimeOffset now) => open
        .Where(updates => IsOverdue(updates, now)).Select(updates => updates.Machine).Distinct()
        .Where(machine => OpenRollbacks(machine).Any());

    /// <summary>
    /// Lists a machine's updates without the held ones that the alert of an undone update stands for. One that was overdue before its
    /// rollback stays, since its alert would otherwise end without a cause.
    /// </summary>
    public IEnumerable<OpenUpdates> BesideUndone(string machine, IEnumerable<PendingUpdate> pending)
    {
        var undoneAt = OpenRollbacks(machine).SelectMany(undone => undone.Missing!, (undone, item) => (item.Name, undone.Update.Time))
            .ToLookup(item => item.Name, item => item.Time);
        string[] held = [.. roster.Holds.Where(hold => hold.Machine == machine).SelectMany(hold => hold.Packages)];
        foreach (var update in pending)
        {
            var open = new OpenUpdates(machine, update.Security, update.Since, 1);
            if (!HoldChecks.Covers(held, update.Package) || undoneAt[update.Package].All(time => IsOverdue(open, time)))
            {
                yield return open;
            }
        }
    }

    /// <summary>
    /// The overdue security fixes that <see cref="BesideUndone"/> leaves out. A quiet rule has not sent the alert that stands for them.
    /// </summary>
    public IEnumerable<Alert> OfHeldFixes(IEnumerable<PendingUpdate> pending, DateTimeOffset now)
    {
        var overdue = pending.Where(update => update.Security && IsOverdue(new(update.AgentId, Security: true, update.Since, 1), now));
        var machines = overdue.GroupBy(update => update.AgentId)
            .Where(fixes => BesideUndone(fixes.Key, fixes).Count() < fixes.Count())
            .Select(fixes => Machines[fixes.Key]);
        var alert = Of("overdue", AlertLevel.Warning, "held", "a held security fix is overdue");
        alert = alert with { AfterMinutes = OverdueMinutes, IsRepeat = true, Advice = HeldFixAdvice };
        return Together(machines, alert, linksMachine: true);
    }

    /// <summary>Repositories without fixes, old code and ending releases: one alert for all machines with the same groups.</summary>
    public IEnumerable<Alert> OfVerdicts(DateTimeOffset now) => VerdictAlerts.Find(roster.Machines, now).SelectMany(found =>
    {
        var alert = Of(found.Kind, found.Level, found.Text, found.Text) with { AfterMinutes = found.AfterMinutes };
        return Together(found.Machines, alert, linksMachine: found.Kind is VerdictAlerts.RestartNeeded);
    });

    /// <summary>Exploited vulnerabilities with a fix: one alert for each update, and all machines with the same groups.</summary>
    /// <param name="findings">What <see cref="ExploitedAlerts"/> has found.</param>
    /// <param name="open">The open alerts. While guests are missing none shrinks, as their return would be news.</param>
    public IEnumerable<Alert> OfExploited(IEnumerable<ExploitedFinding> findings, IReadOnlyList<Alert> open)
    {
        foreach (var found in findings)
        {
            var together = Together(found.Machines, Of(AlertKind.Exploited, AlertLevel.Error, found.Source, found.Text)).Single();
            var subjects = AlertMachine.Subjects(found.Machines.Select(machine => machine.Id).Concat(found.Cves));
            var alert = together with { Page = "/vulnerabilities", Count = found.Count, Cves = found.Cves, Subjects = subjects };
            if (!IsPartial || !open.Any(known => known.Key == alert.Key && !AlertMachine.HasGrown(known, alert)))
            {
                yield return alert;
            }
        }
    }

    /// <summary>The machines that an update has made worse. Each has the key of that update's failure, so it is one alert.</summary>
    public IEnumerable<Alert> OfUnhealthy()
    {
        foreach (var (machine, updates) in Ledgers.Where(ledger => Machines.GetValueOrDefault(ledger.Key) is { IsIgnored: false }))
        {
            foreach (var summary in updates.All)
            {
                if (summary.Watch is { Problem: { } problem } care)
                {
                    var text = problem + NameDependents(machine);
                    var task = new FailedTask(care.Update.Value, cluster.Id, machine, summary.Source, care.Code, text, care.Since);
                    var node = cluster.Id.IsMachine ? null : cluster.Nodes.FirstOrDefault(member => member.Agent?.Value == machine);
                    var isRepairComing = ComingRepairs.Contains(care.Update);
                    QuietReason? quiet = HasDownProvider(machine) ? QuietReason.SameOutage : null;
                    yield return OfFailure(task with { StillFails = care.IsCleared }) with
                    {
                        Advice = UnhealthyAdvice.Find(care, node?.Name.ToString(), isRepairComing),
                        Quiet = quiet ?? (isRepairComing || care.IsRepaired ? QuietReason.RepairComing : null),
                    };
                }
            }
        }
    }

    /// <summary>The nodes whose next boot would start a kernel that is incomplete, held or known to be bad.</summary>
    /// <param name="holds">The cluster's holds.</param>
    /// <param name="rules">The groups, which may hold packages too.</param>
    /// <param name="campaigns">The cluster's campaigns that have not ended. One may be removing that kernel.</param>
    /// <param name="now">The server's clock.</param>
    public IEnumerable<Alert> OfNextBoots(
        IReadOnlyList<ExceptionRecord> holds, GroupRules rules, IEnumerable<CampaignState> campaigns, DateTimeOffset now)
    {
        var reverting = campaigns.Where(campaign => campaign is { Status: CampaignStatus.Running, Order.RemoveKernel: not null })
            .SelectMany(campaign => campaign.Nodes).Where(node => !node.Step.IsEnd()).Select(node => node.Node).ToHashSet();
        foreach (var node in cluster.Nodes.Where(node => !reverting.Contains(node.Name)))
        {
            if (node.Host is not { Boot: { } boot } host || HostOf(node.Name) is not { IsIgnored: false } machine)
            {
                continue;
            }

            var own = holds.Where(hold => !hold.IsExpired(now) && hold.AppliesTo(new(cluster.Id, null, node.Name)));
            var problem = new NextBoot(node.Name, boot, host.KernelRunning).FindProblem(
                [.. own.Select(hold => hold.ToApplied()), .. rules.Holds(machine.Groups)],
                cluster.Nodes.Select(other => (other.Name, other.Host?.FailedKernel)));
            if (problem is not null)
            {
                var text = $"{node.Name} must not be rebooted. {problem.Text}";
                var alert = On(node.Name, Of(AlertKind.NextBoot, AlertLevel.Error, $"{node.Name}/{problem.Kernel}", text));
                var page = problem.IsRemovable ? NextBoot.PageOfRemoval(cluster.Id.Value, node.Name.Value, problem.Kernel) : alert.Page;
                yield return alert with { Advice = problem.Fix, Page = page };
            }
        }
    }

    /// <summary>A task that has failed.</summary>
    public Alert OfFailure(FailedTask task)
    {
        var machine = Machines.GetValueOrDefault(task.Machine);
        var isNode = !cluster.Id.IsMachine && cluster.Nodes.Any(node => node.Agent?.Value == task.Machine);
        var text = FailureAdvice.Line(machine?.Name ?? task.Machine, new(task.Code, Digests.Shorten(task.Message)), isNode);

        // A failed reload that becomes an outage stays the same alert, or it would be announced as resolved.
        var code = task.Code is JobCode.ReloadFailed ? JobCode.ProbeFailed : task.Code;
        var alert = task.Source switch
        {
            null => Of("task-failed", AlertLevel.Error, task.Operation, text),
            SourceName.Packages => Of(AlertKind.PatchFailed, AlertLevel.Error, $"{task.Machine}/{code}", text),
            _ => Of(AlertKind.PatchFailed, AlertLevel.Error, $"{task.Machine}/{code}/{task.Source}", $"{text} ({task.Source})"),
        };
        alert = alert with
        {
            Page = $"/operations/{task.Operation}",
            Machine = task.Machine,
            Groups = machine?.Groups ?? [],
            Code = task.Code,
            Operation = task.Operation,
            FailedAt = task.At,
            Source = task.Source,
            Subjects = task.Undone,
            StillFails = task.StillFails,
        };
        return alert with { Quiet = QuietAlerts.FindReason(task, alert.IsOutage, IsReportedDown(task.Machine)) };
    }

    /// <summary>The open alerts of undone updates that still last. They are found again so that their texts follow their holds.</summary>
    public IEnumerable<Alert> StillUndone(IEnumerable<Alert> open) =>
        open.Where(alert => alert is { Kind: AlertKind.PatchFailed, Code: JobCode.RolledBack or JobCode.Reverted } && CannotResolve(alert));

    /// <summary>The open alerts of failed updates that can no longer be quiet. No search would find their tasks again.</summary>
    public IEnumerable<Alert> NoLongerQuiet(IEnumerable<Alert> open, DateTimeOffset now) => open
        .Where(alert => alert is { Kind: AlertKind.PatchFailed, Quiet: not null } && !IsPartial && CannotResolve(alert))
        .Where(alert => QuietAlerts.HasOutlasted(alert, IsReportedDown(alert.Machine!), now))
        .Select(alert => alert with { Quiet = null });

    /// <summary>A campaign that is paused, and began a week ago; null for another. Its cluster can have no other meanwhile.</summary>
    public Alert? OfPaused(CampaignState campaign, DateTimeOffset now)
    {
        if (campaign.Status is not CampaignStatus.Paused || now - campaign.StartedAt < Standstill.Week)
        {
            return null;
        }

        var text = "a rolling update that began over a week ago is paused, so no other can start. Resume or end it";
        return Of(AlertKind.LongPause, AlertLevel.Warning, $"{campaign.Id}", text) with { Page = $"/campaigns/{cluster.Id}/{campaign.Id}" };
    }

    /// <summary>A campaign that needs a person; null for another.</summary>
    public Alert? OfCampaign(CampaignState campaign)
    {
        var node = campaign.Current;
        Alert alert;
        if (campaign.Status is CampaignStatus.Halted)
        {
            var text = $"the rolling update has halted. {campaign.Reason}";
            alert = Of("campaign-halted", AlertLevel.Error, $"{campaign.Id}/{node?.Node}/{node?.Since:O}", text);
        }
        else if (HeldHost.Of(campaign) is { State: HeldHost.Ending } ending)
        {
            var text = $"the rolling update can't end yet. {ending.Text}";
            alert = Of("approval", AlertLevel.Warning, $"{campaign.Id}/{ending.Node}/ending", text) with { AfterMinutes = SilentMinutes };
        }
        else if (HandOver.NodeOf(campaign) is { Approved: false } held)
        {
            var text = $"{held.Node} is drained and waits for you. Upgrade and reboot it, then let the rolling update go on";
            alert = Of("approval", AlertLevel.Warning, $"{campaign.Id}/{held.Node}", text);
        }
        else if (node is { Step: NodeStep.Approval, Approved: false })
        {
            alert = Of("approval", AlertLevel.Warning, $"{campaign.Id}/{node.Node}", $"the reboot of {node.Node} waits for approval");
        }
        else
        {
            return null;
        }

        return On(node?.Node, alert) with { Page = $"/campaigns/{cluster.Id}/{campaign.Id}" };
    }

    /// <summary>Warns the person who works on an emptied host that they must not restart it now; null while they may.</summary>
    public Alert? OfHeldHost(CampaignState campaign)
    {
        if (HeldHost.Of(campaign) is not { State: HeldHost.DoNotReboot } held)
        {
            return null;
        }

        // HA and Ceph need a moment after each restart of the host.
        var alert = Of("approval", AlertLevel.Error, $"{campaign.Id}/{held.Node}/{held.State}", held.Text);
        return On(held.Node, alert) with { AfterMinutes = 1, Page = $"/campaigns/{cluster.Id}/{campaign.Id}" };
    }

    private bool IsReportedDown(string machine) => Machines.GetValueOrDefault(machine) is { IsIgnored: false }
        && !Muted.Any(alert => alert.Machine == machine && JobCode.IsDown(alert.Code))
        && Ledgers.GetValueOrDefault(machine)?.All.Any(summary => summary.Watch is { IsUnhealthy: true, IsStillServing: false }) is true;

    // Of guests that depend on each other, none is the cause, so each keeps its own notification.
    private bool HasDownProvider(string machine) => FindGuest(machine) is { } guest && Graph.WalkProviders(guest.Vmid)
        .Any(provider => IsReportedDown(provider.Id) && Graph.WalkProviders(provider.Vmid).All(other => other.Vmid != guest.Vmid));

    private GuestView? FindGuest(string machine) => Graph.Guests.Values.FirstOrDefault(guest => guest.Id == machine);

    private string NameDependents(string machine)
    {
        if (FindGuest(machine) is not { } provider)
        {
            return string.Empty;
        }

        string[] names = [.. Graph.WalkDependents(provider.Vmid).Select(dependent => dependent.Name)];
        return names is [] ? string.Empty : $" Guests that depend on it: {Wording.FirstOf(names, 5)}.";
    }

    private Alert Overdue(bool isForSecurity) => isForSecurity
        ? Of("overdue", AlertLevel.Warning, "security", "security updates are overdue")
        : Of("overdue", AlertLevel.Info, "other", "updates are overdue");

    private bool IsOverdue(OpenUpdates updates, DateTimeOffset now)
    {
        var machine = Machines.GetValueOrDefault(updates.Machine);
        return machine is not null && machine.IsOverdue(updates.Security, now - updates.Since);
    }

    private IEnumerable<RecordedOutcome> OpenRollbacks(string machine)
    {
        var outcomes = Ledgers.GetValueOrDefault(machine)?.All.SelectMany(summary => summary.Outcomes ?? []) ?? [];
        return outcomes.Where(recorded => recorded is { Failure.Code: JobCode.RolledBack or JobCode.Reverted, Missing: not null });
    }

    // The failure may be known before the cluster's copy of the ledger has it.
    private bool IsStillUnhealthy(Alert failure)
    {
        var known = Ledgers.GetValueOrDefault(failure.Machine!)?.Of(failure.Source ?? SourceName.Packages);
        if (known?.Watch is { IsUnhealthy: true })
        {
            return true;
        }

        return !UpdateLedger.HasHeardOf(known, failure.FailedAt ?? failure.BeganAt) && !IsWellAgain(failure);
    }

    // An alert of data format 2 has neither a source nor the time of its failure.
    private bool IsWellAgain(Alert failure)
    {
        var ledger = Ledgers.GetValueOrDefault(failure.Machine!);
        var known = ledger?.Of(failure.Source ?? SourceName.Packages);
        var failedAt = failure.FailedAt ?? failure.BeganAt;
        if (known is null && UpdateSourceKind.Of(failure.Source).IsFoundByCheck)
        {
            // A later check of its packages has not seen the source: Docker was removed.
            return ledger?.Patches?.SourcesSeen?.Contains(failure.Source) is false && UpdateLedger.HasHeardOf(ledger.Patches, failedAt);
        }

        return UpdateLedger.HasEnded(known, failure.Code, failedAt);
    }

    // Its state may have become unreadable, or the alert of its storage may have taken its place.
    private bool IsOfPoolThatIsNotOnline(Alert alert)
    {
        var pools = cluster.Nodes.FirstOrDefault(node => node.Name == alert.Node)?.Host?.ZfsPools;
        return pools?.Any(pool => pool.Value is not "ONLINE" && alert.Key.EndsWith($"/pool {pool.Key}", StringComparison.Ordinal)) is true;
    }

    private bool IsOfUnknownStorage(Alert alert) =>
        cluster.Overview.Storages.Any(storage => storage.Status is "unknown" && alert.Key.EndsWith(storage.Name, StringComparison.Ordinal));

    private Alert OfGuest(NodeView node, GuestView guest, Roster having)
    {
        var isDeleted = guest.DeletedAt is not null;
        var kind = isDeleted ? "guest-deleted" : "guest-appeared";
        var level = isDeleted ? AlertLevel.Warning : AlertLevel.Info;
        var verb = isDeleted ? "was deleted" : "appeared";
        var text = $"{guest.Name} ({guest.Vmid}) {verb} on {node.Name}";
        var task = node.Host?.GuestTasks?.FirstOrDefault(guestTask => guestTask.Vmid == guest.Vmid);
        if (task is not null && task.Type.EndsWith("destroy", StringComparison.Ordinal) == isDeleted)
        {
            text += $", by {task.User}";
        }

        return Of(kind, level, $"{guest.Vmid}/{guest.Name}", text) with
        {
            Page = $"/agents/{guest.Id}",
            Quiet = QuietReason.Minor,
            Machine = guest.Id,
            Groups = having.Machines.FirstOrDefault(machine => machine.Id == guest.Id)?.Groups ?? [],
        };
    }

    private List<Alert> Figures(NodeView node)
    {
        var alerts = new List<Alert>();
        if (node.Metrics is not { } metrics)
        {
            return alerts;
        }

        var loadPercent = 100 * metrics.Load?.One / metrics.Cores;
        alerts.AddRange(Above(node.Name, "load", "load", loadPercent, limits => limits.LoadPercent));

        var memoryPercent = 100.0 * metrics.Memory?.UsedBytes / metrics.Memory?.TotalBytes;
        alerts.AddRange(Above(node.Name, "memory", "memory", memoryPercent, limits => limits.MemoryPercent));

        foreach (var mount in (metrics.Mounts ?? []).Take(100))
        {
            var diskPercent = 100.0 * mount.Usage.UsedBytes / mount.Usage.TotalBytes;
            alerts.AddRange(Above(node.Name, "disk", mount.Path, diskPercent, limits => limits.DiskPercent));
        }

        return alerts;
    }

    // The text has the limit and not the figure, which would rewrite the alert at each look.
    private Alert[] Above(NodeName? node, string kind, string what, double? percent, Func<AlertLimits, int?> which)
    {
        var groups = HostOf(node)?.Groups ?? [];
        var limit = settings.Limit(groups, which);
        if (percent is not { } figure || !double.IsFinite(figure) || figure <= limit)
        {
            return [];
        }

        var subject = node is null ? what : $"{what} on {node}";
        var alert = Of(kind, AlertLevel.Warning, $"{node}/{what}", $"{subject} is above {limit} %");
        alert = alert with { Quiet = kind is "disk" ? null : QuietReason.Minor };
        return [On(node, alert) with { AfterMinutes = settings.Limit(groups, limits => limits.Minutes) }];
    }

    private IEnumerable<Alert> Together(IEnumerable<RosterMachine> machines, Alert alert, bool linksMachine = false)
    {
        var mayWait = alert.Kind is "overdue" or VerdictAlerts.RestartNeeded;
        foreach (var alike in machines.GroupBy(machine => string.Join(',', machine.Groups)))
        {
            var names = alike.Select(machine => machine.Name).Order(StringComparer.Ordinal).ToArray();
            var isMinor = alert.Kind is VerdictAlerts.RestartNeeded && alike.All(HasOnlyLocalOldCode);
            yield return alert with
            {
                Quiet = isMinor ? QuietReason.Minor : null,
                Key = $"{alert.Key}/{alike.Key}",
                Text = $"{alert.Text} on {Wording.FirstOf(names, 5)}",
                MachineNames = names.Take(MostNames).ToArray(),
                Page = linksMachine && names.Length is 1 ? $"/agents/{alike.First().Id}" : $"/compliance?cluster={cluster.Id}",
                Groups = alike.First().Groups,
                Count = alert.Kind is "unchecked" ? null : names.Length,
                Subjects = mayWait ? AlertMachine.Subjects(alike.Select(machine => machine.Id)) : null,
            };
        }
    }

    private bool HasOnlyLocalOldCode(RosterMachine machine) =>
        machine.Facets?.Restart.Code is FacetCode.OldCode && Statuses.GetValueOrDefault(machine.Id)?.HasOnlyLocalOldCode is true;

    private RosterMachine? HostOf(NodeName? node)
    {
        var host = cluster.Nodes.FirstOrDefault(member => member.Name == node);
        if (host?.Agent is not { } agent)
        {
            return null;
        }

        return Machines.GetValueOrDefault(agent.Value);
    }

    private Alert On(NodeName? node, Alert alert)
    {
        if (HostOf(node) is not { } host)
        {
            return alert;
        }

        return alert with { Node = node, Machine = host.Id, Groups = host.Groups, Page = $"/agents/{host.Id}" };
    }

    private Alert Of(string kind, AlertLevel level, string about, string text)
    {
        var key = $"{kind}/{cluster.Id}/{Message.Line(about, 200)}";
        var alert = new Alert(kind, level, key, text, $"/clusters/{cluster.Id}") { Cluster = cluster.Id };
        return alert.AddClusterName(cluster.Id.IsMachine ? null : cluster.Name);
    }
}
