namespace NannyOrleans.Domain.Alerts;

/// <summary>What all alerts of a kind have in common.</summary>
/// <param name="Title">The heading of a message with several of them.</param>
/// <param name="Cure">What to do.</param>
/// <param name="IsEvent">True for what happens and does not last: it is listed for a day, and its end is no news.</param>
public sealed record AlertKind(string Title, string Cure, bool IsEvent = false)
{
    /// <summary>The kind of a failed update, which lasts until its machine has had a good one.</summary>
    public const string PatchFailed = "patch-failed";

    /// <summary>The kind of a freeze whose calendar can't be read, or ends. Schedules take unknown times as frozen.</summary>
    public const string CalendarUnknown = "calendar-unknown";

    /// <summary>The kind of a schedule that starts nothing until a person acts.</summary>
    public const string ScheduleStopped = "schedule-stopped";

    /// <summary>The kind of a pause of all schedules, or of a rolling update, that may be forgotten.</summary>
    public const string LongPause = "long-pause";

    /// <summary>The kind of a cluster, schedule or target whose alerts are not known.</summary>
    public const string SearchFailed = "search-failed";

    /// <summary>The kind of a vulnerability that is known to be exploited and has a fix.</summary>
    public const string Exploited = "exploited";

    /// <summary>All kinds, by the names that rules and mutes use.</summary>
    public static readonly IReadOnlyDictionary<string, AlertKind> All = new Dictionary<string, AlertKind>
    {
        ["quorum"] = new("Quorum lost or unknown", "Run pvecm status on a host. Bring the missing hosts or network links back."),
        ["last-vote"] = new("One vote from losing quorum", "Restart no host until the missing vote is back."),
        ["node-offline"] = new(
            "Hosts or agents do not report", "Check that the machine runs. Then run there: systemctl status nannyagent."),
        ["node-problem"] = new("Hosts can't read their state", "Choose Diagnose on the host's page."),
        ["not-a-member"] = new(
            "Hosts have the id of a cluster that they are not in",
            "Reinstall that host, or give it a CA of its own (manual: Removing and replacing). "
            + "Register it again, and let it replace its old entry."),
        ["number-disputed"] = new(
            "Guests on several hosts have the same number",
            "Give one guest another number, or give the host that is not in the cluster a CA of its own (manual: Removing and replacing). "
            + "If that host is gone, forget it."),
        ["load"] = new("High load", "The machine's page shows its guests' share. Move or limit the busiest."),
        ["memory"] = new("Memory is low", "Move a guest away, or give less memory to guests or to the ZFS cache."),
        ["disk"] = new("Disks are filling up", "Free some space. A full thin pool damages every guest on it."),
        ["storage-unknown"] = new("Storages do not answer", "Run pvesm status on the host."),
        ["storage-health"] = new("Storages are damaged", "Run zpool status on the host."),
        ["guest-frozen"] = new(
            "Guests may be frozen",
            "Check that the guest works. If not, run on its host: lxc-unfreeze -n ID for a container, or qm guest cmd ID fsfreeze-thaw for "
            + "a VM. If that does not help, stop and start the guest."),
        ["removal-failed"] = new(
            "Snapshots or backups could not be removed",
            "Remove it with the storage's own tool, such as zfs destroy, lvremove or rbd snap rm. On ZFS, look for holds and clones. "
            + "Never delete a member of a volume chain: move the disk to another storage instead."),
        [SnapshotAlerts.FillsStorage] = new(
            "Kept snapshots fill a storage",
            "Free space on the storage, or repair the guest, or roll it back. NannyOrleans does not remove this snapshot."),
        [SnapshotAlerts.Overdue] = new(
            "Snapshots have expired and are still there",
            "Remove it in Proxmox VE. A VM on qcow2 is paused during the removal. If a removal failed, journalctl -u nannyagent says why."),
        ["ha-disarmed"] = new("HA is disarmed", "Arm it again when the maintenance is over."),
        ["ha-manager"] = new("HA has no manager", "Run ha-manager status and systemctl status pve-ha-crm."),
        ["ha-service"] = new("HA has given up guests", "Fix the guest. Then set its HA state to disabled, and then to started."),
        ["ceph"] = new("Ceph is not healthy", "Run ceph health detail."),
        ["guest-appeared"] = new("New guests", "Check that it is expected, and that a schedule covers it.", IsEvent: true),
        ["guest-deleted"] = new("Guests were deleted", "If that was a mistake, restore it from a backup.", IsEvent: true),
        [MemberChange.Kind] = new(
            "Guests have joined or left a group with guest settings",
            "If that is not wanted, look at the guest's tags, pool and name in Proxmox VE. A guest's own settings go before a group's.",
            IsEvent: true),
        [PatchFailed] = new("Updates failed", "Read the output of the update."),
        ["task-failed"] = new("Tasks failed", "Read the output of the task.", IsEvent: true),
        [DownloadAlerts.Kind] = new(
            "Downloads before a window failed",
            "Fix the cause before the window opens. The installation runs in any case, and downloads what is missing."),
        ["campaign-halted"] = new("Rolling updates halted", "Fix the cause. Then resume or end the rolling update."),
        ["approval"] = new("Waiting for approval", "Approve it on its page."),
        ["schedule-missed"] = new("Schedules did not run", "Fix the cause. If it can't wait, run the schedule now.", IsEvent: true),
        [ScheduleStopped] = new("Schedules start nothing", "Fix the cause on the schedule's page. If you want it so, mute this alert."),
        [LongPause] = new("Updates are still paused", "Resume them. If you want the pause, mute this alert until its last day."),
        ["schedule-ran"] = new("Schedules ran", "Its page has the result of each machine.", IsEvent: true),
        [ProtectionAlerts.Kind] = new("Guests can't be protected, and are not updated",
            "On the guest's page, choose a backup or an update without protection."),
        ["unchecked"] = new("Updates could not be checked", "The page of each machine says why."),
        ["overdue"] = new(
            "Updates are overdue",
            "Install them, or allow more days for their group. A schedule updates images and applications only if it has their source."),
        [Exploited] = new(
            "Vulnerabilities are known to be exploited",
            "Open Vulnerabilities, and install the fix. Release its hold, or restart, where the alert says so. Or accept the risk."),
        [VerdictAlerts.NoFixes] = new("Fixes can't arrive", "The page of each machine says which repository to add or change."),
        [VerdictAlerts.RestartNeeded] = new(
            "Updates need a restart to take effect", "Restart the services or the machine. The page of each machine says which."),
        [VerdictAlerts.ReleaseEnds] = new(
            "Releases end soon",
            "Upgrade to a newer release before that day, or record paid support. For Debian containers, open Release upgrades."),
        [VerdictAlerts.ReleaseEnded] = new(
            "Releases get no more fixes",
            "Upgrade to a newer release, or record paid support. For Debian containers, open Release upgrades."),
        [CalendarUnknown] = new(
            "Calendars of freezes are not known",
            "The list of freezes says why. Fix the calendar's address, or upload the calendar again."),
        [SearchFailed] = new("The search for alerts has failed", "Read the server's log. Some alerts may be missing until this is fixed."),
        ["background-work"] = new("Background work keeps failing", "Read the server's log: journalctl -u nanny-api."),
        ["heartbeat-failing"] = new("The heartbeat does not arrive", "Until it does, your monitor can't tell whether this server runs."),
        ["expiry"] = new("Certificates or tokens expire soon", "Renew it before it expires."),
        ["server-backup"] = new("This server has no backup", "Run: systemctl enable --now nanny-backup.timer."),
        ["backup-skipped"] = new(
            "Backups of this server do not fit",
            "Remove old backups from /var/backups/nannyorleans, or make the disk larger. Then run: systemctl start nanny-backup."),
        [AdvisoryAlerts.Kind] = new(
            "Advisories are old or missing",
            "Until this is fixed, new vulnerabilities are not found. nannyctl advisories says why. Fix the download, import newer files, "
            + "or remove a feed that you don't need."),
        ["server-restored"] = new("This server was restored", "Check the held packages and settings. Then run: nannyctl schedule resume."),
        ["target-failing"] = new("Notifications do not arrive", "Fix the target and send a test. Its messages are kept until it works."),
    };

    /// <summary>A kind by its name, also one of a later release.</summary>
    public static AlertKind Of(string name) => All.GetValueOrDefault(name) ?? new(name, "See its page.");
}
