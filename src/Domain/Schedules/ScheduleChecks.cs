using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Schedules;

/// <summary>The nodes of a cluster.</summary>
/// <param name="Name">The cluster's name.</param>
/// <param name="Nodes">Its nodes.</param>
public sealed record ClusterNodes(string Name, IReadOnlyList<NodeName> Nodes);

/// <summary>Finds, when a schedule or freeze is saved, what would otherwise show only in its window.</summary>
public static class ScheduleChecks
{
    /// <summary>Lists the fields with which no run could do its work, each with its cure.</summary>
    /// <param name="schedule">The schedule.</param>
    /// <param name="book">The other schedules.</param>
    /// <param name="clusters">Its clusters, if its options name nodes.</param>
    public static IEnumerable<(string Field, string Cure)> Faults(
        Schedule schedule, ScheduleBook book, IReadOnlyList<ClusterNodes> clusters)
    {
        var patch = schedule.Patch;
        var namesClusters = schedule.Clusters.Count > 0;
        if (schedule.Action is ScheduleAction.Campaign && namesClusters && schedule.Clusters.All(cluster => cluster.IsMachine))
        {
            yield return ("clusters", "These are machines outside Proxmox VE, which have no nodes. Use the action patch-machines.");
        }

        if (schedule.Action is ScheduleAction.PatchMachines && namesClusters && !schedule.Clusters.Any(cluster => cluster.IsMachine))
        {
            yield return ("clusters", "patch-machines is for machines outside Proxmox VE. For a cluster, use patch-guests or campaign.");
        }

        if (schedule.Action is ScheduleAction.PatchMachines && patch.Protection?.IsRequired() is true)
        {
            yield return (
                "options.protection",
                "A machine outside Proxmox VE has no snapshots or backups, so each update would be refused. "
                + "Remove the method, or set need to if-possible.");
        }

        foreach (var ofNodes in NightlyNodeRuns.FindFaults(schedule, book))
        {
            yield return ofNodes;
        }

        if (schedule is { Campaign.AcceptNewerVersions: true, Follows: not null })
        {
            yield return ("options.accept_newer_versions", "A test schedule has only tested exact versions. Remove one of the two.");
        }

        var needsProtection = patch.SourceNames() is [var only] && UpdateSourceKind.Of(only).NeedsProtection;
        if (schedule.Action is ScheduleAction.PatchMachines && needsProtection)
        {
            yield return (
                "options.sources",
                "An application is only updated after a snapshot or backup, and a machine outside Proxmox VE has none. Use patch-guests.");
        }

        if (!schedule.IsExploitedOnly && patch.Packages?.All(package => HoldChecks.Covers(patch.Exclusions, package)) is true)
        {
            yield return ("options.packages", "All of them are skipped (exclusions), so nothing would be installed.");
        }

        if (schedule.Follows is { } ring && book.Find(ring.Schedule) is { Patch.Mode: PatchMode.Apply } earlier
            && patch.SourceNames().Except(earlier.Patch.SourceNames()).FirstOrDefault() is { } untested)
        {
            var tested = string.Join(", ", earlier.Patch.SourceNames());
            yield return ("follows.schedule", $"Its source is {tested}, so it tests nothing of {untested}. Add that source to it first.");
        }

        if (!schedule.IsExploitedOnly && schedule.Follows is { } followed && book.Find(followed.Schedule) is { IsExploitedOnly: true })
        {
            yield return ("follows.schedule", "It installs only fixes of exploited vulnerabilities, so it tests no other update.");
        }

        if (schedule.IsExploitedOnly && FollowerOfAll(schedule, book) is { } follower)
        {
            yield return ($"options.{ExploitedFixes.Option}", $"{follower.Name} follows this schedule, and would get no other update.");
        }

        if (schedule.IsExploitedOnly && FaultOfExploitedOnly(schedule) is { } cure)
        {
            yield return ($"options.{ExploitedFixes.Option}", cure);
        }

        foreach (var ofRelease in ReleaseSchedules.Faults(schedule))
        {
            yield return ofRelease;
        }

        if (schedule.Campaign is { } order && FaultOfNodes(order, clusters) is { } fault)
        {
            yield return fault;
        }
    }

    /// <summary>Says which settings have no effect, or fail in some of the schedule's clusters.</summary>
    /// <param name="schedule">A schedule without <see cref="Faults"/>.</param>
    /// <param name="clusters">Its clusters, if its options name nodes.</param>
    public static IEnumerable<string> Doubts(Schedule schedule, IReadOnlyList<ClusterNodes> clusters)
    {
        if (schedule.Action is ScheduleAction.Check && schedule.Patch.Protection is not null)
        {
            yield return "A check installs nothing, so its protection has no effect.";
        }

        if (schedule.Action is ScheduleAction.Check && schedule.Patch.RestartServices)
        {
            yield return "A check restarts nothing, so restart_services has no effect.";
        }

        if (schedule is { RebootsOldCode: true, ApprovalLead: not null })
        {
            yield return "Its machines are chosen when it asks for approval. Restarts that a later update requires wait for the next run.";
        }

        if (schedule.DownloadHours > 0 && schedule.DownloadsHoursBefore() is 0)
        {
            yield return schedule.NeedsPlan && schedule.ApprovalLead is null
                ? "It follows another schedule without approval, so its versions are known only in the window. It downloads them there."
                : "It installs no packages or images, so download_hours has no effect.";
        }

        if (schedule.Campaign is { RestartServices: true, Guests: GuestsFirst.None })
        {
            yield return "No service of a node is restarted, so restart_services has no effect. It is for the option guests.";
        }

        if (schedule.Patch.Mode is PatchMode.Apply && schedule.Patch.Exclusions.Contains("*"))
        {
            yield return "The pattern * skips every package, so nothing is installed.";
        }

        if (schedule.Patch is { SecurityOnly: true, Sources: not null })
        {
            yield return "security_only is about packages. The other sources get all their updates.";
        }

        if (schedule.Campaign is not { } order)
        {
            yield break;
        }

        if (order.Reboot is not RebootPolicy.Never && schedule.Length.TotalSeconds <= order.Limits.RebootSeconds)
        {
            yield return $"No node is ever rebooted: a reboot needs {order.Limits.RebootSeconds} seconds of the window. "
                + "Raise window_minutes, or lower limits.reboot_seconds.";
        }

        if (order.Reboot is RebootPolicy.Never && schedule.IsExploitedOnly)
        {
            yield return "No node is rebooted, so the fix of a kernel has no effect until you reboot its host.";
        }

        if (order is { Reboot: RebootPolicy.Never, ApproveReboots: true })
        {
            yield return "No node is rebooted, so approve_reboots has no effect.";
        }

        foreach (var node in (order.Nodes ?? []).Where(node => !IsKnown(node, clusters)))
        {
            yield return $"None of its clusters has a node {node}.";
        }

        if (order.Canary is { } canary && clusters.FirstOrDefault(cluster => !cluster.Nodes.Contains(canary)) is { } without)
        {
            yield return $"Cluster {without.Name} has no node {canary}, so it is not updated. Give each cluster a schedule of its own.";
        }
    }

    /// <summary>Says that a window works on no machine, and why; null when it works on some.</summary>
    /// <param name="run">The window.</param>
    /// <param name="subject">What the sentence begins with.</param>
    public static string? Idle(ComingRun run, string subject) => run switch
    {
        { Targets: > 0 } or { Skipped: 0, Unaffected: > 0 } => null,
        { Unaffected: > 0 } => $"{subject} installs nothing. {string.Join(' ', run.Notes)}",
        { Skipped: 0 } => $"{subject} selects no machine.",
        _ => $"{subject} skips every machine. {string.Join(' ', run.Notes)}",
    };

    /// <summary>True when a freeze is for some schedules and some clusters, and none of these schedules works in these clusters.</summary>
    public static bool NeverHolds(Freeze freeze, ScheduleBook book)
    {
        // A machine may be a VM of any cluster.
        if (freeze.Schedules.Count is 0 || freeze.Clusters.Count is 0 || freeze.Clusters.Any(cluster => cluster.IsMachine))
        {
            return false;
        }

        return freeze.Schedules.Select(book.Find).All(schedule => schedule is { Clusters.Count: > 0 }
            && !schedule.Clusters.Any(cluster => cluster.IsMachine || freeze.Clusters.Contains(cluster)));
    }

    private static Schedule? FollowerOfAll(Schedule schedule, ScheduleBook book) =>
        book.Schedules.FirstOrDefault(other => other.Follows?.Schedule == schedule.Name && !other.IsExploitedOnly);

    private static string? FaultOfExploitedOnly(Schedule schedule) => schedule switch
    {
        { Action: ScheduleAction.Check or ScheduleAction.Reboot } => "It is for a schedule that installs updates. Remove this option.",
        { Patch.SecurityOnly: true } => "It can't be combined with security_only. Remove one of them.",
        { Patch.Packages: not null } => "It chooses the packages of each machine itself. Remove the option packages.",
        { Campaign.Guests: not GuestsFirst.None } => "In a rolling update it is for nodes alone. Give the guests a schedule of their own.",
        _ when schedule.Patch.SourceNames() is not [var only] || !UpdateSourceKind.Of(only).ListsInstalledPackages =>
            "It works only for packages. Give images and applications a schedule of their own.",
        _ => null,
    };

    private static (string Field, string Cure)? FaultOfNodes(CampaignOrder order, IReadOnlyList<ClusterNodes> clusters)
    {
        if (order.Nodes is { } nodes)
        {
            if (nodes.Count is 0 || nodes.Distinct().Count() != nodes.Count)
            {
                return ("options.nodes", "Name each node once. For all nodes, remove the field.");
            }

            if (!nodes.Any(node => IsKnown(node, clusters)))
            {
                return ("options.nodes", $"None of the schedule's clusters has a node {nodes[0]}. Check its spelling.");
            }
        }

        if (order.Canary is not { } canary)
        {
            return null;
        }

        if (order.Nodes?.Contains(canary) is false)
        {
            return ("options.canary", $"The canary {canary} must be one of the chosen nodes.");
        }

        if (!IsKnown(canary, clusters))
        {
            return ("options.canary", $"None of the schedule's clusters has a node {canary}. Check its spelling.");
        }

        return null;
    }

    private static bool IsKnown(NodeName node, IReadOnlyList<ClusterNodes> clusters) =>
        clusters.Any(cluster => cluster.Nodes.Contains(node));
}
