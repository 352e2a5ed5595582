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

    /// <summary>The kind of a node whose next boot would start a kernel that is incomplete, held or known to be bad.</summary>
    public const string NextBoot = "next-boot";

    /// <summary>All kinds, by the names that rules and mutes use.</summary>
    public static readonly IReadOnlyDictionary<string, AlertKind> All = new Dictionary<string, AlertKind>
    {
        ["quorum"] = new("Quorum lost or unknown", "Run pvecm status on a host. Bring the missing hosts or network links back.")
        {
            IsOutage = true,
            Begins = "at once when a cluster has lost quorum. When its quorum is not known: after five minutes, or an hour during a "
                + "rolling update.",
        },
        ["last-vote"] = new("One vote from losing quorum", "Reboot no host until the missing vote is back.")
        {
            Begins = "when a cluster would lose quorum with one vote less: after five minutes, or an hour during a rolling update.",
        },
        ["node-offline"] = new(
            "Hosts or agents do not report", "Check that the machine runs. Then run there: systemctl status nannyagent.")
        {
            IsOutage = true,
            Begins = "when a node or a machine's agent is silent: after five minutes, or an hour during a rolling update.",
        },
        ["node-problem"] = new("Hosts can't read their state", "Choose Diagnose on the host's page.")
        {
            Begins = "when an agent reports that it can't read something: after five minutes, or an hour during a rolling update.",
        },
        ["not-a-member"] = new(
            "Nodes have the id of a cluster that they are not in",
            "Reinstall that host, or give it a CA of its own (manual: Back up, upgrade, watch, remove). "
            + "Register it again, and let it replace its old entry.")
        {
            Begins = "when a node has left its cluster without a reinstall, or was cloned: after five minutes, or an hour during a "
                + "rolling update.",
        },
        ["number-disputed"] = new(
            "Guests on several hosts have the same number",
            "Give one guest another number, or give the node that is not in the cluster a CA of its own "
            + "(manual: Back up, upgrade, watch, remove). If that host is gone, forget it.")
        {
            Begins = "at once when two nodes with the same cluster id each have a guest with the same number.",
        },
        ["load"] = new("High load", "The machine's page shows its guests' share. Move or limit the busiest.")
        {
            Begins = "when the load average, in percent of the cores, has been above `load_percent` for the `minutes` of its limits.",
        },
        ["memory"] = new("Memory is low", "Move a guest away, or give less memory to guests or to the ZFS cache.")
        {
            Begins = "when the used memory has been above `memory_percent` for the `minutes` of its limits. Three quarters of ZFS's "
                + "cache (ARC) above its minimum count as free.",
        },
        ["disk"] = new("Disks are filling up", "Free some space. A full thin pool damages every guest on it.")
        {
            Begins = "when a file system, storage or thin pool has been above `disk_percent` for the `minutes` of its limits.",
        },
        ["storage-unknown"] = new("Storages do not answer", "Run pvesm status on the host.")
        {
            IsOutage = true,
            Begins = "when a storage of a running node does not answer: after five minutes, or an hour during a rolling update.",
        },
        ["storage-health"] = new("Storages are damaged", "Run zpool status on the host.")
        {
            Begins = "when an imported ZFS pool is not ONLINE, also one without a Proxmox VE storage. An error begins at once.",
        },
        ["guest-frozen"] = new(
            "Guests may be frozen",
            "Check that the guest works. If not, run on its host: lxc-unfreeze -n ID for a container, or qm guest cmd ID fsfreeze-thaw for "
            + "a VM. If that does not help, stop and start the guest.")
        {
            IsOutage = true,
            Begins = "after a snapshot or backup was interrupted.",
            Ends = "when the guest is seen unfrozen or stopped, but not in the first 15 minutes.",
        },
        ["removal-failed"] = new(
            "Snapshots or backups could not be removed",
            "Remove a backup in Proxmox VE, after turning its protection off. Remove a snapshot with the storage's own tool, such as "
            + "zfs destroy, lvremove or rbd snap rm. On ZFS, look for holds and clones. "
            + "Never delete a member of a volume chain: move the disk to another storage instead.")
        {
            Begins = "when a removal has failed. It names the backup, or the volumes on which a snapshot may be left.",
            Ends = "when ZFS no longer lists the snapshot, or within an hour of the backup's removal. Otherwise it ends after 14 days.",
        },
        ["missing-from-backup-job"] = new(
            "Restored guests are missing from backup jobs",
            "In Proxmox VE, edit the job under Datacenter > Backup and select the restored guest instead of the old one. Until then, "
            + "each run saves the stopped guest and prunes its good backups.")
        {
            Begins = "after a restore, for each enabled backup job that selects the old guest but not the restored one.",
            Ends = "within minutes of adding the restored guest to the job. If the job was deleted or disabled, any other job will do.",
        },
        ["backup-of-bad-update"] = new(
            "Backups may contain a bad update",
            "Once the guest is healthy, back it up again and remove that backup. Until then, restore only backups from before the update.")
        {
            Begins = "when an update fails its health checks or is rolled back, and one of your backups was made in the meantime.",
            Ends = "within an hour of the backup's removal, or after 7 days.",
        },
        [SnapshotAlerts.FillsStorage] = new(
            "Kept snapshots fill a storage",
            "Free space on the storage, or repair the guest, or roll it back. NannyOrleans does not remove this snapshot.")
        {
            Begins = "when a snapshot is being kept on a storage that is more than 90 % full.",
        },
        [SnapshotAlerts.Overdue] = new(
            "Snapshots have expired and are still there",
            "Remove it in Proxmox VE. A VM on qcow2 is paused during the removal. If a removal failed, journalctl -u nannyagent says why.")
        {
            Begins = "a day after the snapshot's expiry date; on qcow2, after 35 days. Its host has an hour to remove it first.",
        },
        ["ha-disarmed"] = new("HA is disarmed", "Arm it again when the maintenance is over.")
        {
            Begins = "when HA would start no guest of a failed node elsewhere: after five minutes, or an hour during a rolling update.",
        },
        ["ha-manager"] = new("HA has no manager", "Run ha-manager status and systemctl status pve-ha-crm.")
        {
            Begins = "when HA's manager does not write its status: after five minutes, or an hour during a rolling update.",
        },
        ["ha-service"] = new("HA has given up guests", "Fix the guest. Then set its HA state to disabled, and then to started.")
        {
            IsOutage = true,
            Begins = "at once when a guest under HA is in the error state.",
        },
        ["ceph"] = new("Ceph is not healthy", "Run ceph health detail.")
        {
            Begins = "at once with HEALTH_ERR. With a warning, or when the health is not known: after five minutes, or an hour during a "
                + "rolling update.",
        },
        ["guest-appeared"] = new("New guests", "Check that it is expected, and that a schedule covers it.", IsEvent: true)
        {
            Begins = "when a host reports a new guest. It names the user, if Proxmox's task log has one. A guest that a rollback "
                + "restores is not new.",
        },
        ["guest-deleted"] = new("Guests were deleted", "If that was a mistake, restore it from a backup.", IsEvent: true)
        {
            Begins = "when a guest is gone. It names the user, if Proxmox's task log has one.",
        },
        [MemberChange.Kind] = new(
            "Guests have joined or left a group with guest settings",
            "If that is not wanted, check the guest's tags, pool and name in Proxmox VE. A guest's own settings go before a group's.",
            IsEvent: true)
        {
            Begins = "when the members of such a group have changed.",
        },
        [PatchFailed] = new("Updates failed", "Read the output of the update.")
        {
            Begins = "when an update of packages, images or applications has failed, was rolled back, or has left its machine unhealthy.",
            Ends = "when what failed is installed, or you accept the machine. An update that was rolled back stays open while its packages are held.",
        },
        [NextBoot] = new("Nodes would boot a bad kernel", "Don't reboot the node. Remove that kernel with: nannyctl revert-kernel NODE.")
        {
            Begins = "at once when the default kernel of a node's boot loader is incomplete. It also begins when that kernel is held or "
                + "has failed a trial boot, unless it is running or you have pinned it.",
        },
        ["task-failed"] = new("Tasks failed", "Read the output of the task.", IsEvent: true)
        {
            Begins = "when a task has failed that is no update, such as a reboot.",
        },
        [DownloadAlerts.Kind] = new(
            "Downloads before a window failed",
            "Fix the cause before the window opens. The installation runs in any case, and downloads what is missing.")
        {
            Begins = "when a download for a schedule or a planned installation has failed. While others still wait, it begins five "
                + "minutes later.",
            Ends = "at the latest with the end of that window.",
        },
        ["campaign-halted"] = new("Rolling updates halted", "Fix the cause. Then resume or end the rolling update.")
        {
            Begins = "at once.",
        },
        ["approval"] = new("Waiting for approval", "Approve it on its page.")
        {
            Begins = "when a host's reboot or a schedule's plan waits for approval, or a drained host waits for you. It is an error "
                + "while that host must not be rebooted.",
        },
        ["schedule-missed"] = new("Schedules did not run", "Fix the cause. If it can't wait, run the schedule now.", IsEvent: true)
        {
            Begins = "with each run that did not start: the server was off, nobody approved it, its owner lacks the rights, its test "
                + "schedule has failed, or a calendar is not known. It also begins with each run that selected no machine or succeeded "
                + "on none, unless most machines have the alert of their failed update.",
        },
        [ScheduleStopped] = new("Schedules start nothing", "Fix the cause on the schedule's page. If you want it so, mute this alert.")
        {
            Begins = "after a week when a schedule is switched off or suspended, or has no next time. It begins at once when freezes "
                + "cover all its windows for more than 125 days; for a freeze of some groups or clusters, after the first run that it "
                + "skips. It begins a day after its window when a run does not end. When its test schedule does not test its updates, it "
                + "begins with the first such run 30 days after the days of testing. It begins at once when the server's clock was set "
                + "back by over a day, to before the schedule's last save or run.",
        },
        [LongPause] = new("Updates are still paused", "Resume them. If you want the pause, mute this alert until its last day.")
        {
            Begins = "when all schedules have been paused for a week, or a paused rolling update began a week ago.",
        },
        ["schedule-ran"] = new("Schedules ran", "Its page has the result of each machine.", IsEvent: true)
        {
            Begins = "when a run has ended that was not missed, except for a run of checks. That includes a run with nothing to do, a "
                + "rejected plan, and a run that a freeze or pause has skipped.",
        },
        [ProtectionAlerts.Kind] = new("Guests can't be protected, and are not updated",
            "On the guest's page, choose a backup or an update without protection.")
        {
            Begins = "when a running guest can't have its required protection for 15 minutes.",
        },
        ["unchecked"] = new("Updates could not be checked", "The page of each machine says why.")
        {
            Begins = "after six hours without a good check; after 36 hours if a repository does not answer, or another package manager "
                + "runs. These hours count across a start of the server, which then waits one hour more. For images and applications it "
                + "begins after eight hours.",
            Ends = "with a good check. For an item that can never be checked, hold its name to accept it.",
        },
        ["overdue"] = new(
            "Updates are overdue",
            "Install them, or allow more days for their group. A schedule updates images and applications only if it has their source.")
        {
            Begins = "15 minutes after `security_days` or `other_days`, also for held updates. It waits while a schedule is going to "
                + "install them, unless you have set these days yourself.",
            Ends = "when the updates are installed on all its machines.",
        },
        [Exploited] = new(
            "Vulnerabilities are known to be exploited",
            "Open Vulnerabilities, and install the fix. Release its hold, or restart, where the alert says so. Or accept the risk.")
        {
            Begins = "at once when a vulnerability is known to be exploited and has a fix. There is one alert for each source package, "
                + "and for all machines with the same cluster and groups. It is sent again when it gets a new number or machine.",
            Ends = "when the fix is in effect, the risk is accepted, or advisories are switched off. It stays open while a machine is "
                + "silent, or the advisories are missing or too old.",
        },
        [VerdictAlerts.NoFixes] = new("Fixes can't arrive", "The page of each machine says which repository to add or change.")
        {
            Begins = "15 minutes after a missing or wrong repository was found.",
        },
        [VerdictAlerts.RestartNeeded] = new(
            "Updates need a restart to take effect", "Restart the services or the machine. The page of each machine says which.")
        {
            Begins = "after six hours with outdated libraries. It waits while a schedule is going to reboot the machine. A machine that only you "
                + "can reboot has an alert of its own, which says why.",
        },
        [VerdictAlerts.ReleaseEnds] = new(
            "Releases end soon",
            "Upgrade to a newer release before that day, or record paid support. For Debian containers, open Release upgrades.")
        {
            Begins = "90 days before the end of a machine's release.",
        },
        [VerdictAlerts.ReleaseEnded] = new(
            "Releases get no more fixes",
            "Upgrade to a newer release, or record paid support. For Debian containers, open Release upgrades.")
        {
            Begins = "when a machine's release has ended.",
        },
        [CalendarUnknown] = new(
            "Calendars of freezes are not known",
            "The list of freezes says why. Fix the calendar's address, or upload the calendar again.")
        {
            Begins = "with the first failed read of a calendar's address, or after a day without a read. It says from when all is "
                + "frozen. It also begins a week before a calendar is used up, and at once when the server no longer knows the time zone "
                + "of a series.",
        },
        [SearchFailed] = new("The search for alerts has failed", "Read the server's log. Some alerts may be missing until this is fixed.")
        {
            Begins = "when the server can't work out the alerts of a cluster or schedule for five minutes. Their open alerts stay open.",
        },
        ["background-work"] = new("Background work keeps failing", "Read the server's log: journalctl -u nanny-api.")
        {
            Begins = "five minutes after the server has noticed that such work keeps failing.",
        },
        ["heartbeat-failing"] = new("The heartbeat does not arrive", "Until it does, your monitor can't tell whether this server runs.")
        {
            Begins = "when the calls of the heartbeat's address have failed for ten minutes.",
        },
        ["expiry"] = new("Certificates or tokens expire soon", "Renew it before it expires.")
        {
            Begins = "two weeks before the server's certificate or a token in use expires.",
        },
        ["server-backup"] = new("This server has no backup", "Run: systemctl enable --now nanny-backup.timer.")
        {
            Begins = "after `backup_days` without a backup. Set that limit to 0 if you back the server up in another way.",
        },
        ["backup-skipped"] = new(
            "Backups of this server do not fit",
            "Remove old backups from /var/backups/nannyorleans, or make the disk larger. Then run: systemctl start nanny-backup.")
        {
            Begins = "when the server has skipped its backup, because the disk is too full.",
        },
        [AdvisoryAlerts.Kind] = new(
            "Advisories are old or missing",
            "Until this is fixed, new vulnerabilities are not found. nannyctl advisories says why. Fix the download, import newer files, "
            + "or remove a feed that you don't need.")
        {
            Begins = "when a feed is older than a week, or is missing. While downloads are on, they have 30 minutes first.",
        },
        ["server-restored"] = new(
            "This server was restored",
            "Check your holds, your settings and the waiting work that nannyctl status lists. Then run: nannyctl schedule resume.")
        {
            Begins = "when the server starts from a restored backup, or finds that its data has gone back in time.",
            Ends = "when you resume the schedules.",
        },
        ["server-missing"] = new(
            "Servers are missing", "Start the server and read its log. If it is gone for good, run: nannyctl server forget NAME.")
        {
            IsOutage = true,
            Begins = "six minutes after one of several servers on the same database last reported.",
        },
        ["server-disk-full"] = new("The server's disk is full", "Free some space or enlarge the disk. The server then recovers by itself.")
        {
            Begins = "when the database can't be written for lack of space. It is sent at most twice a day, and never listed or muted, "
                + "because it can't be stored. Targets of the kind `proxmox` don't get it.",
        },
        ["certificate-unusable"] = new(
            "Your certificate can't be used",
            "Fix the files; no restart is needed. Until then, the server uses your previous certificate or one from its self-signed CA.")
        {
            Begins = "when the files in `NANNY_Tls__CertificateFile` and `NANNY_Tls__KeyFile` can't be read or don't match.",
        },
        ["target-failing"] = new("Notifications do not arrive", "Fix the target and send a test. Its messages are kept until it works.")
        {
            Begins = "when a target is gone, is set up wrongly, refuses every message, or has taken no message for a day.",
        },
    };

    /// <summary>For the reference: the rest of a sentence after "It begins". Null for a kind of a later release.</summary>
    public string? Begins { get; init; }

    /// <summary>The same after "It ends". Null for an alert that ends with its cause, and for an event.</summary>
    public string? Ends { get; init; }

    /// <summary>True when a node, storage or guest is down for as long as such an alert lasts.</summary>
    public bool IsOutage { get; init; }

    /// <summary>A kind by its name, also one of a later release.</summary>
    public static AlertKind Of(string name) => All.GetValueOrDefault(name) ?? new(name, "See its page.");
}
