using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Alerts;

/// <summary>Finds what is the matter with one cluster, or machine outside Proxmox VE.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="roster">Its machines now.</param>
/// <param name="settings">The limits.</param>
public sealed class FleetAlerts(ClusterView cluster, Roster roster, AlertSettings settings)
{
    // Agents reconnect after a restart of the server, and a host is back from its own.
    private const int SilentMinutes = 5;
    private const int UncheckedMinutes = 6 * 60;

    /// <summary>How long alerts and digests wait for an unread node: without its guests' groups, rules and mutes miss them.</summary>
    public static readonly TimeSpan WaitForUnread = TimeSpan.FromMinutes(2);

    /// <summary>Whether a node's stored report is not read yet, as after a start of the server. Its guests are missing then.</summary>
    public bool IsPartial { get; init; }

    /// <summary>The machines by id.</summary>
    public IReadOnlyDictionary<string, RosterMachine> Machines =>
        field ??= roster.Machines.DistinctBy(one => one.Id).ToDictionary(one => one.Id);

    private HashSet<string?> UpToDate => field ??=
    [
        .. cluster.Nodes.Where(node => node.Patches is { Pending: 0 }).Select(node => node.Agent?.Value),
        .. cluster.Nodes.SelectMany(node => node.Guests ?? []).Where(guest => guest.Patches is { Pending: 0 }).Select(guest => guest.Id),
    ];

    /// <summary>Quorum, nodes, HA, Ceph, storages, and figures above their limits.</summary>
    /// <param name="isRestarting">True during a campaign, which takes hosts away on purpose and halts when one stays away.</param>
    public IEnumerable<Alert> OfState(bool isRestarting) =>
        ClusterAlert.Of(cluster.Overview, cluster.Nodes).Where(one => AlertKind.All.ContainsKey(one.Code))
            .Where(one => !cluster.Id.IsMachine || one.Node is not null)
            .Select(one => On(one.Node, Of(one.Code, one.Level, $"{one.Node}/{one.About}", one.Text)) with
            {
                AfterMinutes = one switch
                {
                    { Level: AlertLevel.Error, Code: "quorum" or "ha-service" or "ceph" or "storage-health" } => 0,
                    _ => isRestarting ? 60 : SilentMinutes,
                },
            })
            .Concat(cluster.Nodes.SelectMany(Figures))
            .Concat(cluster.Overview.Storages.SelectMany(one =>
                Above(one.Node, "disk", $"storage {one.Name}", 100.0 * one.UsedBytes / one.TotalBytes, limits => limits.DiskPercent)));

    /// <summary>True for an alert that no look shows and that is not over, or of which nobody can see that at the moment.</summary>
    /// <param name="alert">An alert of this cluster.</param>
    /// <param name="lastGood">The id of each machine's last good update.</param>
    public bool Lasts(Alert alert, IReadOnlyDictionary<string, string> lastGood) => alert.Kind switch
    {
        AlertKind.PatchFailed when !Machines.ContainsKey(alert.Machine!) => IsPartial,
        "overdue" or "unchecked" when IsPartial => true,
        AlertKind.PatchFailed => !UpToDate.Contains(alert.Machine)
            && string.CompareOrdinal(lastGood.GetValueOrDefault(alert.Machine!), alert.Page.Split('/')[^1]) < 0,
        "node-offline" or "quorum" or "approval" or "campaign-halted" or "overdue" => false,
        "ceph" or "ha-disarmed" or "ha-manager" or "ha-service" => cluster.Overview.ReportedBy is null,
        "disk" or "storage-health" when cluster.Overview.Storages.Any(one =>
            one.Status is "unknown" && alert.Key.EndsWith(one.Name, StringComparison.Ordinal)) => true,
        _ when alert.Node is not null => cluster.Nodes.Any(node => node.Name == alert.Node && node is { Agent: not null, Metrics: null }),
        _ => cluster.Nodes.All(node => node.Status is NodeStatus.Offline or NodeStatus.NoAgent),
    };

    /// <summary>Guests that have appeared or were deleted since an earlier roster. A node's first report has none that appeared.</summary>
    public IEnumerable<Alert> OfGuests(Roster before)
    {
        var known = before.Guests.ToHashSet();
        return from node in cluster.Nodes
               from guest in node.Guests ?? []
               where guest.DeletedAt is null ? !known.Contains(guest.Vmid) && before.Listed.Contains(node.Name) : known.Contains(guest.Vmid)
               select OfGuest(node, guest, guest.DeletedAt is null ? roster : before);
    }

    /// <summary>
    /// Machines that nobody could check, and those with updates beyond their days: one alert for all with the same groups.
    /// </summary>
    public IEnumerable<Alert> OfUpdates(IEnumerable<OpenUpdates> open, DateTimeOffset now)
    {
        var late = open.Where(one => Machines.GetValueOrDefault(one.Machine)?.IsOverdue(one.Security, now - one.Since) is true)
            .ToLookup(one => one.Security, one => Machines[one.Machine]);
        return
        [
            .. Together(roster.Machines.Where(one => one.Unchecked is not (null or Roster.NotRunning or Roster.NoAgent)),
                Of("unchecked", AlertLevel.Warning, string.Empty, "updates could not be checked") with { AfterMinutes = UncheckedMinutes }),
            .. Together(late[true].Distinct(), Of("overdue", AlertLevel.Warning, "security", "security updates are overdue")),
            .. Together(late[false].Distinct(), Of("overdue", AlertLevel.Info, "other", "updates are overdue")),
        ];
    }

    /// <summary>A task that has failed.</summary>
    public Alert OfFailure(FailedTask task)
    {
        var machine = Machines.GetValueOrDefault(task.Machine);
        var text = $"{machine?.Name ?? task.Machine} {FailureAdvice.Of(task.Code).Cause}: {task.Message}";
        var (kind, about) = task.IsUpdate ? (AlertKind.PatchFailed, $"{task.Machine}/{task.Code}") : ("task-failed", task.Operation);
        return Of(kind, AlertLevel.Error, about, text) with
        {
            Page = $"/operations/{task.Operation}",
            Machine = task.Machine,
            Groups = machine?.Groups ?? [],
            Code = task.Code,
        };
    }

    /// <summary>A campaign that needs a person; null for another.</summary>
    public Alert? OfCampaign(CampaignState campaign) => campaign switch
    {
        { Status: CampaignStatus.Halted } => Of(
            "campaign-halted", AlertLevel.Error, $"{campaign.Id}/{campaign.Current?.Node}/{campaign.Current?.Since:O}",
            $"the rolling update has halted. {campaign.Reason}"),
        { Current: { Step: NodeStep.Approval, Approved: false } node } =>
            Of("approval", AlertLevel.Warning, $"{campaign.Id}/{node.Node}", $"the restart of {node.Node} waits for approval"),
        _ => null,
    } is { } alert ? On(campaign.Current?.Node, alert) with { Page = $"/campaigns/{cluster.Id}/{campaign.Id}" } : null;

    private Alert OfGuest(NodeView node, GuestView guest, Roster having)
    {
        var isNew = guest.DeletedAt is null;
        var task = node.Host?.GuestTasks?.FirstOrDefault(one => one.Vmid == guest.Vmid);
        var by = task?.Type.EndsWith("destroy", StringComparison.Ordinal) == !isNew ? $", by {task.User}" : null;
        var (kind, level, verb) = isNew
            ? ("guest-appeared", AlertLevel.Info, "appeared")
            : ("guest-deleted", AlertLevel.Warning, "was deleted");
        return Of(kind, level, $"{guest.Vmid}/{guest.Name}", $"{guest.Name} ({guest.Vmid}) {verb} on {node.Name}{by}") with
        {
            Page = $"/agents/{guest.Id}",
            Machine = guest.Id,
            Groups = having.Machines.FirstOrDefault(one => one.Id == guest.Id)?.Groups ?? [],
        };
    }

    private IEnumerable<Alert> Figures(NodeView node) => node.Metrics is not { } now ? [] :
    [
        .. Above(node.Name, "load", "load", 100 * now.Load?.One / now.Cores, limits => limits.LoadPercent),
        .. Above(node.Name, "memory", "memory", 100.0 * now.Memory?.UsedBytes / now.Memory?.TotalBytes, limits => limits.MemoryPercent),
        .. (now.Mounts ?? []).Take(100).SelectMany(one =>
            Above(node.Name, "disk", one.Path, 100.0 * one.Usage.UsedBytes / one.Usage.TotalBytes, limits => limits.DiskPercent)),
    ];

    // The text has the limit and not the figure, which would rewrite the alert at each look.
    private Alert[] Above(NodeName? node, string kind, string what, double? percent, Func<AlertLimits, int?> which)
    {
        var groups = HostOf(node)?.Groups ?? [];
        var limit = settings.Limit(groups, which);
        if (percent is not { } figure || !double.IsFinite(figure) || figure <= limit)
        {
            return [];
        }

        var alert = Of(kind, AlertLevel.Warning, $"{node}/{what}", $"{what}{(node is null ? null : $" on {node}")} is above {limit} %");
        return [On(node, alert) with { AfterMinutes = settings.Limit(groups, limits => limits.Minutes) }];
    }

    private IEnumerable<Alert> Together(IEnumerable<RosterMachine> machines, Alert alert) =>
        machines.GroupBy(one => string.Join(',', one.Groups), (groups, all) => alert with
        {
            Key = $"{alert.Key}/{groups}",
            Text = $"{alert.Text} on {Digest.Some([.. all.Select(one => one.Name).Order(StringComparer.Ordinal)])}",
            Page = $"/compliance?cluster={cluster.Id}",
            Groups = all.First().Groups,
            Count = alert.Kind is "overdue" ? all.Count() : null,
        });

    private RosterMachine? HostOf(NodeName? node) =>
        cluster.Nodes.FirstOrDefault(one => one.Name == node)?.Agent is { } agent ? Machines.GetValueOrDefault(agent.Value) : null;

    private Alert On(NodeName? node, Alert alert) =>
        HostOf(node) is { } host ? alert with { Node = node, Machine = host.Id, Groups = host.Groups, Page = $"/agents/{host.Id}" } : alert;

    private Alert Of(string kind, AlertLevel level, string about, string text) =>
        new(kind, level, $"{kind}/{cluster.Id}/{Message.Line(about, 200)}",
            cluster.Id.IsMachine ? text : $"{cluster.Name}: {text}", $"/clusters/{cluster.Id}")
        {
            Cluster = cluster.Id,
        };
}

/// <summary>An installation, restart, rollback or upgrade that did not succeed.</summary>
/// <param name="Operation">Its id.</param>
/// <param name="Cluster">Its cluster.</param>
/// <param name="Machine">Its target.</param>
/// <param name="IsUpdate">True for an installation.</param>
/// <param name="Code">The failure's code.</param>
/// <param name="Message">The failure's message.</param>
public sealed record FailedTask(string Operation, ClusterId Cluster, string Machine, bool IsUpdate, string Code, string Message);
