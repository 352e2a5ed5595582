using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Reference;

/// <summary>
/// The texts of the codes that have no one declaration, since scripts and several classes write them where they find them. A test
/// compares each list with the codes in the sources.
/// </summary>
internal static class CodeLists
{
    private const string Constant = @"const string \w+ = ""([a-z-]+)"";";

    public static CodeList[] All { get; } = [Obstacles(), Conditions(), Gaps(), LeftAlone(), States(), Refusals()];

    private static CodeList Obstacles() => new(
        "Obstacles of a release upgrade",
        "an obstacle",
        "The plan of a release upgrade lists these in `release.obstacles`. If one blocks, the upgrade and its rehearsal are refused with "
        + "`upgrade-blocked` before anything is changed. A warning refuses nothing.",
        new()
        {
            ["pve-container-too-old"] = new(
                "It blocks. A node of the cluster would not start the new release, or its version of `pve-container` is not known. "
                + "Debian 13 needs 5.3.1 on Proxmox VE 8, and 6.0.10 on Proxmox VE 9. Debian 12 needs 5.0.0. A rehearsal can run in "
                + "spite of it.",
                "Update that host. If the version is not known, install or upgrade its agent."),
            ["nesting-missing"] = new(
                "It blocks. The container does not have the feature `nesting`. Services of the new release can fail without it.",
                "Run the command in the message, and reboot the container. Nesting weakens the isolation of a privileged container, so "
                + "it is never set for you."),
            ["no-protection"] = new(
                "It blocks. Neither a snapshot nor a backup can be made.",
                "Move the container to a storage with snapshots, or add a storage for backups. Check that its protection allows that "
                + "method."),
            ["data-not-saved"] = new(
                "It blocks. The snapshot or backup leaves out a mount with files of the system or of a database. That is a mount over "
                + "`/etc`, `/usr` or `/var/lib`, or in a database's usual directory, such as `/var/lib/mysql`. A database in another "
                + "directory is not found.",
                "Set `backup=1` for a volume. Move the files of a bind mount to a volume."),
            ["state-unknown"] = new("It blocks. The container's configuration can't be read.", "Check the host, and try again."),
            ["updates-pending"] = new(
                "It blocks. Updates of the installed release are pending. Held packages do not count.",
                "Install them."),
            ["dpkg-interrupted"] = new("It blocks. An earlier update was not finished.", "Install the updates: that repairs it."),
            ["repository-lacks-release"] = new(
                "It blocks. A repository or mirror has no suite for the new release.",
                "Disable a vendor's entry, and add its new one after the upgrade. Remove an entry for backports. Replace a mirror."),
            ["repository-gone"] = new("It blocks. A repository no longer has its own suite.", "Correct the entry, or disable it."),
            ["legacy-key"] = new(
                "It blocks. A repository's key is only in `/etc/apt/trusted.gpg`, where `apt-key` has put it. Debian 13 does not read "
                + "that file.",
                "Run `mv -i /etc/apt/trusted.gpg /etc/apt/trusted.gpg.d/legacy.gpg`."),
            ["weak-key"] = new(
                "It blocks. Debian 13 refuses the key of a repository. Each later update would fail, also those of Debian. It refuses a "
                + "key whose signature of itself uses SHA-1 or SHA-224, a DSA key, an RSA key of less than 2048 bits, and a signature of "
                + "version 3. An entry with `trusted=yes` is no obstacle. With a policy of your own in "
                + "`/etc/crypto-policies/back-ends/apt-sequoia.config`, the plan does not judge the keys.",
                "Put the vendor's current key into the file that the message names, or disable the entry."),
            ["key-format"] = new(
                "It blocks. The file of `signed-by` is a keybox of GnuPG, which Debian 13 can't read.",
                "Export its keys with the command in the message."),
            ["release-key-missing"] = new(
                "It blocks. A repository signs the new release with a key that the container lacks, as TurnKey does.",
                "Add that key to the file that the message names. Keep the old key there until the upgrade is done."),
            ["php-socket"] = new(
                "It blocks. A site of nginx, Apache or Caddy names the socket of a PHP that is removed, such as "
                + "`/run/php/php8.2-fpm.sock`. Or it names `/run/php/php-fpm.sock`, and the upgrade leaves no PHP-FPM. The message has "
                + "file and line.",
                "Write `/run/php/php-fpm.sock` there: that link follows the version. Install `php-fpm` if it is missing."),
            ["sysctl-forwarding"] = new(
                "It blocks. Only `/etc/sysctl.conf` turns on forwarding, and Debian 13 does not read that file.",
                "Move the settings to `/etc/sysctl.d/local.conf`."),
            ["later-release"] = new(
                "It blocks. A source of Debian is later than the next release, such as `testing` or `sid`.",
                "Disable the entry."),
            ["sources-read-only"] = new("It blocks. A file that must be changed can't be written.", "Make it writable."),
            ["release-not-reached"] = new(
                "It blocks. With the new sources, apt does not choose the `base-files` of the next release.",
                "Add Debian's repository. Remove pins that prefer another release."),
            ["holds-prevent"] = new(
                "It blocks. A hold, or one of `apt-mark`, leaves no solution, keeps a core package such as `libc6` old, or makes apt "
                + "remove a package.",
                "Release the hold."),
            ["no-solution"] = new(
                "It blocks. apt can't solve the dependencies, would keep a core package old, or would downgrade a package.",
                "Repair or remove the packages or pins in the message."),
            ["removes-data"] = new(
                "It blocks. A package with data would be removed: a database or mail server, an extension of PostgreSQL, or any package "
                + "with files in `/var/lib/NAME`. apt was asked for a solution that keeps it.",
                "Export the data. Remove the package yourself, or install a version that runs on the new release."),
            ["removes-needed"] = new(
                "It blocks. An essential package, apt, the init, ifupdown, the SSH server or the agent would be removed.",
                "Look for the hold, pin or vendor's package that conflicts with it."),
            ["no-room"] = new(
                "It blocks. The disk has less room than the download, the growth of the packages and 256 MiB. With less than 300 MiB in "
                + "`/tmp` or `/var/cache`, the package lists are not fetched, and the plan has no packages.",
                "Make the disk larger, or free some space."),
            ["helper-script-release"] = new(
                "It blocks. The container's helper script asks for Debian 12.",
                "Stay on Debian 12. The plan goes by a list of such scripts. If `var_version` in yours is 13 now, rename "
                + "`/usr/bin/update` in the container until the upgrade is done."),
            ["no-copy"] = new(
                "A warning. No copy can be made, so there is no rehearsal. The message has the reason.",
                "Remove the cause, or upgrade without a rehearsal."),
            ["no-snapshot"] = new(
                "A warning. Only a backup can be made, so there is no automatic rollback.",
                "Remove the cause in the message, such as a storage without snapshots or the method `backup`."),
            ["mount-not-saved"] = new(
                "A warning. The snapshot or backup leaves out a mount. The message names each. A backup leaves out bind mounts, devices, "
                + "and each `mpN` without `backup=1`. Neither has an `lxc.mount.entry`. Read-only mounts do not count.",
                "If an application keeps its data there, back them up yourself."),
            ["upgrade-unfinished"] = new("A warning. An earlier upgrade was interrupted.", "Run it again, or roll back."),
            ["updates-unknown"] = new(
                "A warning. No source has the installed release any more, so its pending updates are not known.",
                "If you can, install them from a mirror that still has them."),
            ["repository-stays"] = new(
                "A warning. A vendor's address names the old release, such as `…/Debian_12/`.",
                "Change the address after the upgrade."),
            ["pin-stays"] = new(
                "A warning. A pin names a release by its role or number, such as `a=stable`.",
                "Write the code name there."),
            ["packages-kept-back"] = new(
                "A warning. Packages keep their old version because of a hold or a dependency.",
                "Check for updates after the upgrade."),
            ["removes-packages"] = new(
                "A warning. Packages that were installed by hand are removed. Their configuration files stay.",
                "Look for their successors."),
            ["helper-script-unknown"] = new(
                "A warning. The release that the helper script asks for is not known.",
                "Read `var_version` in the script."),
            ["postgresql"] = new(
                "A warning. The data stay with the old server, which is kept and gets no more fixes. The new C library may sort text in "
                + "another order (collation), so indexes on text can give wrong results.",
                "Right after the upgrade, run `REINDEX DATABASE` in each database. From PostgreSQL 15 on, then run `ALTER DATABASE name "
                + "REFRESH COLLATION VERSION`. Move the data with `pg_upgradecluster`."),
            ["mariadb"] = new(
                "A warning. The new version can't recover data after a crash of the old one. The upgrade stops a running server cleanly.",
                "If it does not run, start it once before the upgrade."),
            ["php"] = new(
                "A warning. PHP's version is in the names of sockets, services and modules, and in `/etc/php`.",
                "Correct the web server's settings, and copy your PHP settings."),
            ["php-in-web-server"] = new(
                "A warning. The configuration of nginx, Apache, Caddy or lighttpd names a module or another socket of a PHP that is "
                + "removed, such as that of your own pool. The message has file and line.",
                "After the upgrade, copy your pools, and write the new socket or enable the new module. A rollback would come before "
                + "this repair, so choose \"Keep it if it is unhealthy\"."),
            ["python"] = new(
                "A warning. Virtual environments and modules from `pip` belong to the old Python.",
                "Save `pip freeze`, and create them again after the upgrade. A rollback would come before this repair, so choose \"Keep "
                + "it if it is unhealthy\"."),
            ["dovecot"] = new(
                "A warning for Debian 13. Dovecot 2.4 does not start with a configuration of 2.3.",
                "Write the new configuration, and try it in a rehearsal. A rollback would come before this repair, so choose \"Keep it "
                + "if it is unhealthy\"."),
            ["rabbitmq"] = new(
                "A warning for Debian 13. The new RabbitMQ can't take over the old data.",
                "Export the definitions and empty the queues. Import them into an empty server afterwards. A rollback would come before "
                + "this repair, so choose \"Keep it if it is unhealthy\"."),
            ["samba"] = new(
                "A warning for Debian 13. A domain controller needs the package `samba-ad-dc`.",
                "Install it before the upgrade."),
            ["bacula"] = new(
                "A warning for Debian 13. The change of the director's database can take hours, and needs twice its space.",
                "Free that space, and set a longer timeout."),
            ["openldap"] = new("A warning for Debian 13. Some TLS options of slapd change.", "Check them."),
            ["i386"] = new(
                "A warning for Debian 13. i386 is supported only for single programs on a 64-bit system.",
                "Stay on Debian 12, or move to a container with amd64."),
            ["sysctl"] = new(
                "A warning for Debian 13. `/etc/sysctl.conf` has settings that no file in `/etc/sysctl.d` has, and is not read any more.",
                "Before the upgrade, move them to `/etc/sysctl.d/local.conf`. Afterwards they are in `/etc/sysctl.conf.dpkg-bak`."),
            ["dsa-keys"] = new(
                "A warning for Debian 13. An `authorized_keys` has DSA keys, which SSH no longer accepts.",
                "Add keys of another type."),
            ["time-zone"] = new(
                "A warning for Debian 13. The time zone has an old name, such as `US/Eastern`.",
                "Use a name such as `America/New_York`, or install `tzdata-legacy`."),
            ["tmp-in-memory"] = new(
                "A warning for Debian 13. `/tmp` is kept in memory after the reboot.",
                "For large files there, run `systemctl mask tmp.mount`."),
        })
    {
        InSources = () =>
        [
            .. Sources.Find("Scripts/*.sh", @"\b(?:blocks|warns) ([a-z0-9-]+) [""'\\]"),
            .. Sources.Find("Agent/ReleaseObstacles.cs", Constant),
            .. Sources.Find("Agent/OmittedMounts.cs", Constant),
            ReleaseUpgrades.ContainerToolsTooOld, Obstacle.NoCopy, JobCode.NoProtection, JobCode.StateUnknown,
        ],
    };

    private static CodeList Conditions() => new(
        "Conditions of a rolling update",
        "a condition",
        "Each text says when its condition is met. If that is not known, it counts as not met. A rolling update waits for a condition "
        + "for up to `limits.gate_seconds`, and then halts. If waiting can't help, it halts at once. The reboot of a single host has "
        + "its conditions in `gates`.",
        new()
        {
            ["report"] = new("The host has reported within twice its report interval, and its clock is off by less than a minute."),
            ["quorum"] = new("The cluster has quorum."),
            ["votes"] = new(
                "The cluster keeps its quorum without this node. The votes of corosync and the QDevice are counted, not the nodes."),
            ["nodes"] = new("No other host is down, in an unknown state, rebooting or in maintenance mode."),
            ["ha"] = new("HA's manager works, and nothing is in an error state."),
            ["ha-pinned"] = new(
                "No HA service is bound to this host.",
                "With `ha_pinned` `stop`, HA stops such a guest and starts it again."),
            ["ceph"] = new(
                "Ceph warns of nothing that matters, and agrees that this host's daemons stop.",
                "Remove the cause, or name the warning in `accept_warnings`."),
            ["ceph-release"] = new("The host gets no new release of Ceph."),
            ["pools"] = new("The host's ZFS pools are online.", "Repair the pool, or name it in `accept_warnings`, such as `pool:rpool`."),
            ["boot-partitions"] = new(
                "The host's boot partitions have room.",
                "Make room, or name `boot-partitions` in `accept_warnings`."),
            ["kernel"] = new(
                "The next kernel has its initrd and the out-of-tree modules in use, has failed on no other node, and dpkg has finished.",
                "Run the command that the message names, or name `kernel` in `accept_warnings`."),
            ["tasks"] = new(
                "No backup, migration or replication runs on the host. Before its guests leave, none of their backup jobs is due within "
                + "15 minutes. A job that runs again within two hours does not count."),
            ["backup-server"] = new("The reboot stops no busy Backup Server."),
            ["qdevice"] = new("The reboot stops no QDevice that a cluster needs, and the cluster's own QDevice is not being rebooted."),
            ["fleet"] = new("It is known which Backup Servers and QDevices the reboot would stop."),
            ["room"] = new("Proxmox VE names a host to which each running guest can move, and there is enough memory for it."),
            ["guests"] = new(
                "The state of each guest is known, and none is locked or paused, needs its snapshot, or has started on the drained host.",
                "The reason names the guest, and what helps."),
            ["groups"] = new("The limits of their groups allow the host's guests to leave."),
            ["agent"] = new("The host's agent is version 0.1 or later."),
            ["space"] = new("The host has enough room on `/` and `/boot`."),
            ["repositories"] = new("The host's repositories have no problems.", "Correct them, or set `accept_repository_problems`."),
            ["releases"] = new("No guest would migrate to an older release of Proxmox VE, also not when maintenance mode ends."),
            ["upgrade"] = new(
                "After you were told to upgrade the host: HA would move no guest back to an older release, dpkg has finished, and no "
                + "reboot is pending."),
            ["packages"] = new("With `by_hand`: no package is half installed on the host."),
            ["other-work"] = new("With `by_hand`: no update or reboot that was started earlier is still open on a host."),
            ["maintenance"] = new(
                "With `by_hand`: the drained host is still in HA's maintenance mode.",
                "Run `ha-manager crm-command node-maintenance enable HOST`."),
            ["look"] = new("With `by_hand`: the server has checked the conditions lately."),
            ["online"] = new("After your work: the node reports, and has quorum."),
            ["restart"] = new("After your work: the host needs no reboot."),
            ["release"] = new("After your work: the host names its release of Proxmox VE."),
            ["restarts"] = new("No other node is being rebooted, and no rolling update restarts daemons of Ceph."),
            ["probes"] = new("The health checks of the host's guests have ended, or their time is over."),
            ["home"] = new("HA has brought the host's guests back."),
            ["server"] = new("A guest of the host in which this server runs starts at boot.", "Turn on Start at boot for that guest."),
            ["window"] = new("The window stays open long enough."),
        })
    {
        InSources = () =>
        [
            .. Sources.Find("Domain/Campaigns/*.cs", @"""([a-z-]+)"",\s*GateVerdict\."),
            .. Sources.Find("Domain/Campaigns/*.cs", @"\b(?:Pass|Wait)\(\s*""([a-z-]+)"","),
            .. Sources.Find("Domain/Campaigns/*.cs", @"const string \w*Gate = ""([a-z-]+)"";"),
            .. Sources.Find("Domain/Campaigns/*Gates.cs", Constant),
            AcceptedWarnings.BootPartitions,
            AcceptedWarnings.Kernel,
        ],
    };

    private static CodeList Gaps() => new(
        "When fixes can't arrive",
        "a gap",
        "A check can succeed and still miss security fixes, because a repository is missing or wrong. The machine then has one of these "
        + "in `gaps`, and is never shown as up to date. Its page says what helps. After you have changed the repositories, check it for "
        + "updates.",
        new()
        {
            ["no-security-archive"] = new(
                "The machine has no security archive of its own release, or lacks a component of it that installed packages need."),
            ["security-fix-hidden"] = new("A pin, a repository's priority or `APT::Default-Release` hides a fix."),
            ["no-proxmox-repository"] = new(
                "No Proxmox repository is enabled, or only the enterprise repository without a subscription. The same applies to Ceph's "
                + "repository on a host with Ceph daemons."),
            ["wrong-proxmox-release"] = new("The Proxmox repository is for another release, or for an older Ceph than the installed one."),
            ["proxmox-ve-missing"] = new("The package `proxmox-ve` is not installed, so the host gets no new kernel."),
            ["sources-unreadable"] = new("The agent can't read the host's sources in `/etc/apt`."),
        })
    {
        InSources = () =>
        [
            .. Sources.Find("Scripts/*.sh", @"(?:no_fix_arrives |""gap"", "")([a-z-]+)"),
            .. Sources.Find("Agent/RepositoryGaps.cs", @"\(\s*""([a-z]+(?:-[a-z]+)+)"","),
        ],
    };

    private static CodeList LeftAlone() => new(
        "Images and applications",
        "a reason for leaving an item alone",
        "An image or application that is listed and not updated has one of these in `left_alone`.",
        new()
        {
            ["files-differ"] = new(
                "The files do not say what runs, or Compose can't read them. An update would apply more than an image.",
                "Run `docker compose up -d`, or undo the change. Put variables from your shell into `.env`."),
            ["files-outside-volumes"] = new(
                "A container has stored files outside its volumes, or in an anonymous Podman volume. An update would delete them.",
                "Move them into a volume. Or add the project or unit to `/etc/nanny-archive-files`, which archives them before an update."),
            ["files-missing"] = new(
                "The files have moved, or lie inside a tool such as Portainer.",
                "Update it in that tool, or make the containers again from the new place."),
            ["no-compose"] = new("Compose 2 is missing.", "Install the Compose plugin, and run `docker compose up -d`."),
            ["compose-v1"] = new(
                "docker-compose 1 has started the project.",
                "Install the Compose plugin, and run `docker compose up -d`."),
            ["no-project"] = new(
                "The container was started without Compose. Its name is `compose:_/NAME`.",
                "Describe it in a Compose file."),
            ["swarm"] = new("Docker Swarm manages it.", "Update it there."),
            ["kubernetes"] = new("Kubernetes manages it.", "Update it there."),
            ["other-updater"] = new(
                "Watchtower or WUD installs on the machine, or it belongs to Coolify, Nextcloud AIO or Home Assistant.",
                "Update it there, or set `com.centurylinklabs.watchtower.enable=false` or `wud.watch=false`."),
            ["shared"] = new("A container that is left alone uses its network or processes.", "Update both yourself."),
            ["job"] = new(
                "It is a job of Compose or waits for one, and they can't be updated together now.",
                "The reason names the other one. Release its hold, or remove its cause."),
            ["paused"] = new("It is paused.", "Run `docker unpause`."),
            ["odd-name"] = new("Its name has more than 128 characters, or unusual ones.", "Rename project or service."),
            ["version-asked"] = new("It runs the digest that the update names, and the registry has a newer one."),
            ["rootless"] = new("A user runs a rootless engine, whose containers are not seen.", "Update them as that user."),
            ["container-stopped"] = new("The container does not run. It is listed only while it lacks a known update."),
            ["no-label"] = new("A container of Podman has no systemd unit with `AutoUpdate=registry`.", "Add that to its Quadlet file."),
            ["shared-tag"] = new(
                "Another container of Podman has the same tag, and is held or left alone. It would get the new image at its next start.",
                "Update both together, or give them different tags."),
            ["no-unit"] = new(
                "The unit of a container of Podman is not active, so nothing can restart it.",
                "Start the container with that unit."),
            ["managed"] = new("`podman-auto-update.timer` updates it.", "Disable that timer to update it from here."),
            ["packages-only"] = new(
                "Its helper script only updates packages. If the script also updates a side program, it runs when that has a newer "
                + "version.",
                "Install them as packages, where holds count."),
            ["containers-only"] = new("Its helper script makes containers again. The sources `compose` and `podman` check the images."),
            ["no-update"] = new(
                "Its helper script has no update, or updates only packages although the application came another way.",
                "The reason has the script's hint."),
            ["asks-question"] = new("Its helper script always asks a question.", "Run `update` in the guest."),
            ["advisory"] = new(
                "The maintainers of its helper script ask for steps before the update, or have blocked it.",
                "Follow the advisory that the reason shows, then run `update` in the guest."),
            ["advisories-unknown"] = new(
                "The guest could not read the advisories for its helper script.",
                "Check that the guest reaches community-scripts.org."),
            ["failed-run-leftovers"] = new(
                "A failed run of its helper script has left files, from which another run could restore old data.",
                "Check that the application has all its data, then move away the path that the reason names."),
            ["script-retired"] = new(
                "Its helper script is tteck's, or is on `git.community-scripts.org`. Neither works any more.",
                "The reason has the address to write into `/usr/bin/update`."),
            ["would-downgrade"] = new("Its helper script would install a lower version than the guest has."),
            ["several-scripts"] = new("`/usr/bin/update` names more than one script."),
        })
    {
        InSources = () =>
        [
            .. Sources.Find("Scripts/*.sh", @"(?:leave_alone ""\$\w+"" |leave_all_alone |leave_unknown |left_alone=)([a-z][a-z0-9-]+)"),
            .. Sources.Find("Scripts/*.sh", @"note_item \S+ \S+ '' '' \S+ ([a-z-]+) "),
            .. Sources.Find("Scripts/compose-files.sh", @"print \S+, ""([a-z-]+)"","),
            .. Sources.Find("Scripts/podman-update.sh", @"\$6 = ""([a-z-]+)"""),
            ApplicationSeen.ContainerStopped,
        ],
    };

    private static CodeList States() => new(
        "States of images and applications",
        "an item's state",
        "Each image and application has one of these in `state`.",
        new()
        {
            ["current"] = new(
                "The newest build of its tag runs, or the application has the version that its update would install.",
                "See `newer_tag`, if it has one."),
            ["newer"] = new(
                "The tag has a newer build for this platform, or the application or one of its parts has a newer version.",
                "Install it."),
            ["built-locally"] = new("The image was built, loaded or named on the machine.", "Build it again."),
            ["pinned"] = new("The image is named by its digest or id.", "Name it by a tag to get updates."),
            ["managed"] = new(
                "The guest's packages or images decide the version of the application. An installation does not run its script."),
            ["unauthorized"] = new("The registry answered 401 or 403.", "Check the name, and sign in."),
            ["rate-limited"] = new("The registry answered 429, or half of its limit is used.", "Check later, or sign in."),
            ["no-answer"] = new(
                "There was no connection, an untrusted certificate or a server error. Or a web page answered.",
                "Read the reason."),
            ["unknown"] = new(
                "For an image: 404, no image for this platform, no `curl`, or an answer that can't be read. For an application: the "
                + "installed or the newest version is not known. An installation runs its update anyway, unless it is left alone.",
                "Read the reason."),
        })
    {
        InSources = () => Sources.Find("Domain/ApplicationSeen.cs", @"(?<=enum ApplicationState[^}]*)Name\(""([a-z-]+)""\)"),
    };

    private static CodeList Refusals() => new(
        "Refusals of the API",
        "a refusal",
        "A refused request has a `code`, and a message that says why. It may be a failure's code, or one of those here. A code that "
        + "begins with `plan-` is about the check that `plan` names: it is missing, has failed, has not ended, or belongs to another "
        + "machine or source. With `feed-` or `advisories-`, a file of advisories is refused, and the last good one stays. Status 401 "
        + "means that there is no valid token. With 429 there were too many requests or wrong passwords, and `Retry-After` says when to "
        + "try again.",
        new()
        {
            ["forbidden"] = new("Status 403. A permission is missing. The message names it, and your role or the token's scope."),
            ["ambiguous-id"] = new("Status 409. A short id matches several things. The answer lists them."),
            ["campaign-running"] = new(
                "Status 409. A cluster can have only one rolling update at a time. An upgrade check starts only while that waits for "
                + "you."),
            ["host-by-hand"] = new(
                "Status 409. A rolling update keeps a node of this cluster emptied for a user. Try again when it has gone on."),
            ["nothing-to-skip"] = new("Status 409. The rolling update has not halted at that guest or node."),
            ["unsafe-to-skip"] = new(
                "Status 409. It is not safe to go on without this host. Remove the cause that the message names and resume, or end the "
                + "rolling update."),
            ["planned-already"] = new("Status 409. A rolling update is already planned for this cluster and time."),
            ["started-already"] = new("Status 409. The planned rolling update has started, so it can't be cancelled."),
            ["kernel-pinned"] = new("Status 409. A rolling update can't be resumed while the old kernel is pinned for one boot."),
            ["not-worse"] = new("Status 409. The machine has not failed its health checks, so there is nothing to recheck or accept."),
            ["circle"] = new("Status 409. Groups or schedules conflict with each other. The message names them."),
            ["in-use"] = new("Status 409. Groups or schedules conflict with each other. The message names them."),
            ["name-taken"] = new("Status 409. Groups or schedules conflict with each other. The message names them."),
            ["unknown-group"] = new("Status 409. Groups or schedules conflict with each other. The message names them."),
            ["no-ring"] = new("Status 409. Groups or schedules conflict with each other. The message names them."),
            ["run-under-way"] = new("Status 409. The schedule can't start an extra run now."),
            ["paused"] = new("Status 409. The schedule can't start an extra run now."),
            ["disabled"] = new("Status 409. The schedule can't start an extra run now."),
            ["suspended"] = new("Status 409. The schedule can't start an extra run now."),
            ["download-unsupported"] = new(
                "Status 409. The machine uses apk or a custom script, so it can't download before its installation."),
            ["not-pending"] = new(
                "Status 409. The last check lists none of the `packages`, and no advisory names a fix for them. Check for updates again. "
                + "`nannyctl check` and `install` also say it when their own check has found none."),
            ["too-many-exclusions"] = new(
                "Status 409. Named, held and skipped packages are more than 256 together. Combine holds with a pattern such as `php*`, "
                + "or install all updates."),
            ["not-packaged"] = new("Status 409. The server or the agent was installed by hand, not from a package."),
            ["up-to-date"] = new("Status 409. The agent already has the server's version."),
            ["still-there"] = new(
                "Status 409. You can forget a guest only after it is deleted, and replace only a host that has stopped reporting."),
            ["not-a-host"] = new("Status 409. Only a Proxmox VE host can be replaced, or have the check before its upgrade."),
            ["release-unread"] = new("Status 409. Paid support needs a known release."),
            ["not-an-image"] = new("Status 409. `update_image` is only for a container made from an image."),
            ["services-on-host"] = new(
                "Status 409. Services of a Proxmox VE node are never restarted. Reboot the node, or run a rolling update."),
            ["update-under-way"] = new(
                "Status 409. A rollback was asked for during an update or rehearsal, or a second release upgrade during the first. Wait, "
                + "or cancel that task."),
            ["unknown-outcome"] = new(
                "Status 503. The task may have been accepted. Look up the answer's `operation_id` before you try again."),
            ["unavailable"] = new("Status 503. The database or a silo does not answer. Try again. Accepted tasks are not lost."),
            ["node-unread"] = new("Status 503. The database or a silo does not answer. Try again. Accepted tasks are not lost."),
            ["older-release"] = new("Status 503. A silo still runs the release before. Finish the upgrade."),
            ["reports-busy"] = new("Status 503. Other large reports are being sent. Try again in a minute."),
            ["full"] = new("Status 503. The server has as many agents as its `LimitNOFILE` allows."),
            ["agents-on-plain-port"] = new("Agents still use the HTTP port.", "Move them to HTTPS, or close it with `force`."),
            ["downloads-off"] = new("Status 409. The downloads of advisories are switched off."),
        })
    {
        // Most refusals need no more than their message, so only the other way is checked: a text needs its code.
        InSources = () => Sources.Find("*.cs", @"""([a-z-]+)""").Intersect(Refusals().Texts.Keys),
    };
}
