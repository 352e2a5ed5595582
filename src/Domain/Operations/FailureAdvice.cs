using System.Text.RegularExpressions;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Operations;

/// <summary>What a person does about a failure, as one button.</summary>
public enum FailureHelp
{
    /// <summary>Have the same done again: what stood in the way goes by itself, or has been mended by hand.</summary>
    TryAgain,

    /// <summary>Install the updates: that repairs what an earlier update left half done.</summary>
    Install,

    /// <summary>Look for updates again: the list is not what it was.</summary>
    CheckAgain,

    /// <summary>Run the checks: they find out more.</summary>
    RunChecks,
}

/// <summary>Why something failed, for a person: the page shows this, and what the package manager said below it.</summary>
/// <param name="Cause">The cause, as the end of a sentence that begins with the machine's name.</param>
/// <param name="Cure">What helps.</param>
/// <param name="Help">The button for that.</param>
public sealed partial record FailureAdvice(string Cause, string Cure, FailureHelp Help = FailureHelp.TryAgain)
{
    private static readonly FailureAdvice Other = new(
        "ended the task with an error", "Read the task's output. Diagnose may find the cause.", FailureHelp.RunChecks);

    private static readonly FailureAdvice NoSpace = new("has no space left", "Free some space. df -h and df -i show what is full.");
    private static readonly FailureAdvice NoMemory = new("ran out of memory", "Give it more memory, or stop something that runs there.");
    private static readonly FailureAdvice NoAgent = new(
        "can't be reached: its host's agent is not connected", "Run on the host: systemctl status nannyagent.");
    private static readonly FailureAdvice NoInsideAgent = new(
        "is a VM without an agent", "Install the agent in it, or allow its QEMU guest agent in the guest settings.");
    private static readonly FailureAdvice NotKnown = new(
        "has an operating system that was not recognised", "Choose its OS family: \"Edit\" on its page.");
    private static readonly FailureAdvice Busy = new("is busy with a backup, snapshot or migration", "Wait until that has ended.");
    private static readonly FailureAdvice Cut = new(
        "was interrupted", "Check it for updates. The next update repairs half-installed packages.", FailureHelp.CheckAgain);
    private static readonly FailureAdvice NoScript = new("refused the update script",
        "If the server has new signing keys, register the host again. Otherwise check that the host reaches this server.",
        FailureHelp.RunChecks);
    private static readonly FailureAdvice OddHost = new(
        "is on a node or in a cluster that has a problem", "Check its cluster first: pvecm status.", FailureHelp.RunChecks);
    private static readonly FailureAdvice Unreadable = new(
        "ran all or part of the task, but its result can't be read", "Check it for updates to see what is left.", FailureHelp.CheckAgain);
    private static readonly FailureAdvice Conflict = new(
        "has packages that conflict", "Hold one of them, or remove it on the machine by hand.");

    /// <summary>All of them, by the failure's code.</summary>
    public static readonly IReadOnlyDictionary<string, FailureAdvice> All = new Dictionary<string, FailureAdvice>(StringComparer.Ordinal)
    {
        ["lock-timeout"] = new("was busy: another package manager was running", "Wait until that has finished.")
        {
            Note = "The update has waited 5 minutes for the lock.",
        },
        ["dpkg-interrupted"] = new(
            "has an earlier update that was interrupted", "Install the updates: that repairs it.", FailureHelp.Install),
        ["no-space"] = NoSpace,
        ["no-temporary-directory"] = new("can't use its temporary directory", "Check that /tmp exists and is writable."),
        ["read-only"] = new("has a file system that is mounted read-only",
            "The file system may be damaged. dmesg shows the cause.", FailureHelp.RunChecks),
        ["no-memory"] = NoMemory,
        ["killed"] = NoMemory,
        ["no-repositories"] = new("has no package repository that answers", "Check its package sources, such as /etc/apt/sources.list.",
            FailureHelp.RunChecks)
        {
            Note = "So its pending updates are not known.",
        },
        ["repository-unreachable"] = new("could not reach its package repository",
            "Usually the repository moved, or the machine has no network, DNS or proxy.", FailureHelp.RunChecks),
        ["repository-changed"] = new("has a repository whose name or release has changed",
            "Read what has changed. Accept it on the machine only if the release stays the same: "
            + "apt-get update --allow-releaseinfo-change."),
        ["release-mismatch"] = new("has a repository of a later release than the installed one, or an unfinished upgrade",
            "Write the installed release, such as bookworm, in the file that the message names.")
        {
            Note = "That happens with `stable` after a new release. An unfinished upgrade is finished when you run it again.",
        },
        ["repository-inconsistent"] = new("reached its package repository while that was being updated", "Try again in an hour."),
        ["engine-down"] = new(
            "has a container engine that does not answer", "Start the engine. For Docker, journalctl -u docker says why it does not run."),
        ["files-differ"] = new(
            "has a Compose project whose files differ from what runs",
            "Run docker compose up -d in the project's directory, or undo the change.")
        {
            Note = "The other projects were updated.",
        },
        ["unhealthy"] = new(
            "has a container that is not healthy after its update", "Read the container's log. The task's output names the container.")
        {
            Note = "It has stopped, keeps restarting or fails its health check. Or a job of Compose has failed.",
        },
        ["registry-unauthorized"] = new(
            "may not pull an image from its registry", "Sign in there as root: docker login.")
        {
            Note = "The registry has answered 401 or 403.",
        },
        ["registry-rate-limited"] = new(
            "has reached the limit of a registry for pulls", "Try again later, or sign in with docker login for a higher limit.")
        {
            Note = "The registry has answered 429.",
        },
        ["registry-no-answer"] = new(
            "can't reach the registry of an image", "Check its network, and the proxy of its container engine."),
        ["image-gone"] = new(
            "can't get the image that was listed", "Check it for updates again.", FailureHelp.CheckAgain)
        {
            Note = "The digest is no longer in the registry, or its image was removed after the pull.",
        },
        ["subscription-required"] = new("uses Proxmox VE's enterprise repository without a subscription",
            "Add the subscription, or use the no-subscription repository."),
        ["clock"] = new("has a wrong clock, or a repository whose data has expired", "Set the clock there: timedatectl."),
        ["signature"] = new(
            "does not know the key that its repository is signed with", "Install the repository's current key, if you trust it.")
        {
            Note = "The key may also have expired.",
        },
        ["broken-dependencies"] = Conflict,
        ["conflict"] = Conflict,
        ["hook-failed"] = new(
            "has a package whose installation script failed",
            "Fix the error that the script reports. The next update runs the script again."),
        ["database-damaged"] = new("has a damaged package database",
            "The error details say how to repair it. Otherwise restore a backup.", FailureHelp.RunChecks),
        ["would-remove"] = new(
            "has an update that would remove packages",
                "The error details list them. Hold that update. If you want the removal, install it on the machine by hand."),
        ["would-change-excluded"] = new("has updates that would change held packages",
            "Release the hold, or skip the updates that need these packages."),
        ["packages-failed"] = new(
            "could not install some of its updates", "The error details say which updates failed.", FailureHelp.CheckAgain),
        ["security-left-open"] = new("has security updates that can't be installed",
            "The other updates are installed. Read the error details, find out what blocks these, or install all updates.",
            FailureHelp.CheckAgain)
        {
            Note = "If a mirror does not offer the fix yet, try again later.",
        },
        ["service-failed"] = new("has a service that did not start again",
            "Find the cause on the machine: journalctl -u NAME. Often its configuration was changed while it ran.", FailureHelp.CheckAgain),
        ["sandbox"] = new("is a container in which pacman's sandbox does not work", "Put DisableSandbox into its /etc/pacman.conf."),
        ["plan-changed"] = new(
            "was not updated, because its pending updates changed after they were listed", "Review the new list, and install again.",
            FailureHelp.CheckAgain),
        ["no-advisories"] = new("has no repository that says which updates are for security", "Install all updates instead."),
        ["unsupported-option"] = new("has a package manager that does not support this option", "Try again without the option."),
        ["unsupported"] = new("has no package manager of the expected kind", "Choose its OS family: \"Edit\" on its page.")
        {
            Note = "In a terminal, `nannyctl edit MACHINE --family FAMILY` sets the family.",
        },
        ["image-based"] = new(
            "is updated as a whole, not by packages",
                "Use its own update tool. If it is a container made from an image, create it again from a newer image.")
        {
            Note = "The setting `update_image` updates the packages of such a container anyway.",
        },
        ["no-shell"] = new("has no shell, so nothing can be run in it", "Create it again from a newer image."),
        ["unreadable-result"] = Unreadable,
        ["result-lost"] = Unreadable,
        ["command-failed"] = Other,
        ["timeout"] = new("took too long", "Allow more time, and check its console.", FailureHelp.RunChecks)
        {
            Note = "The task ran longer than `timeout_seconds`, or a rebooted machine did not come back in time.",
        },
        ["container-not-running"] = new("is stopped", "Start it, or choose \"Start stopped containers for the update\".")
        {
            Note = "The option for that is `--start-stopped`, or `start_stopped` in the API.",
        },
        ["vm-not-running"] = new("is stopped", "Start it."),
        ["locked"] = new("is locked by a backup, snapshot or migration",
            "If Proxmox VE shows no running task for it, the lock is left over: remove it with pct unlock or qm unlock. Otherwise wait."),
        ["ha-moving"] = Busy,
        ["ha-managed"] = new("is managed by HA, so only HA may do that", "Check HA: ha-manager status."),
        ["ha-error"] = new("was given up by HA after failures", "Check HA: ha-manager status."),
        ["template"] = new("is a template, and templates are never updated", "Nothing has to be done."),
        ["replaced"] = new("is a spare guest that is left over from a restore", "Delete it in Proxmox VE.")
        {
            Note = "It is the old guest, or a copy that failed its health checks. To use it instead, stop the other guest, start this one, and "
                + "remove its tag `nanny-spare-of-N`.",
        },
        ["number-disputed"] = new("has the same number as a guest on another host",
            "Give one of them another number. Or register the node that is not in the cluster as a standalone node.")
        {
            Note = "Both nodes have the same cluster id.",
        },
        ["unknown-family"] = NotKnown,
        ["unsupported-system"] = NotKnown,
        ["os-unread"] = new("has not reported its operating system yet", "Try again in a minute."),
        ["requires-agent"] = NoInsideAgent,
        ["registries-off"] = new(
            "may not ask the registries of its images", "An administrator can switch that on in the guest settings: ask_registries."),
        ["checks-only"] = new(
            "may only be checked through its QEMU guest agent", "Install the agent in it, or allow updates in the guest settings."),
        ["not-covered"] = new("runs a system that is not updated from here", "Update it with its own tools. Its page says more.")
        {
            Note = "It is a VM with Windows, BSD or an appliance.",
        },
        ["no-guest-agent"] = new(
            "has its QEMU guest agent switched off",
            "Switch it on in the VM's options in Proxmox VE, and stop and start the VM. Or install the agent in the VM."),
        ["vm-frozen"] = new(
            "has frozen file systems", "Wait for its backup. If none runs, thaw them on its host: qm guest cmd VMID fsfreeze-thaw."),
        ["guest-agent-silent"] = new(
            "has a QEMU guest agent that does not answer",
            "Install qemu-guest-agent in the VM, and check that it runs: systemctl status qemu-guest-agent."),
        ["guest-exec-forbidden"] = new(
            "has a QEMU guest agent that is not allowed to run commands",
            "Allow guest-exec in its configuration, or install the agent inside."),
        ["not-on-node"] = NoAgent with { Note = "No host that reports has this guest." },
        ["unknown-guest"] = NoAgent with { Note = "No host that reports has this guest." },
        ["no-agent"] = NoAgent,
        ["agent-offline"] = NoAgent,
        ["too-late"] = new("was not reached in time", "Try again once its host reports."),
        ["no-quorum"] = OddHost,
        ["node-unavailable"] = OddHost,
        ["state-unknown"] = OddHost,
        ["cluster-not-ready"] = new("can't reboot now without harm to its cluster or guests", "The failed checks say what to wait for.")
        {
            Note = "A reboot would harm quorum, HA or Ceph, or interrupt a Backup Server. `gates` has the conditions.",
        },
        ["script-refused"] = NoScript,
        ["script-unavailable"] = NoScript with { Note = "The host could not download the script." },
        ["never-ran"] = Cut with { Note = "The agent stopped just before it would have started the task." },
        ["not-started"] = Cut with { Note = "The task could not be started; the message says why." },
        ["host-restarted"] = Cut with { Note = "Its host rebooted while the task ran." },
        ["interrupted"] = Cut,
        ["no-protection"] = new("was not updated: a snapshot, backup or health check was not possible",
            "On its page, choose a backup or an update without protection. Or remove the cause: nannyctl diagnose shows how."),
        ["commands-not-allowed"] = new("was not updated: commands are not allowed in it",
            "Allow commands in its guest settings, and set update_commands: true in the agent's configuration.")
        {
            Note = "The guest setting for that is `allow_commands`.",
        },
        ["update-policy"] = new("was left alone because of its update policy", "To update it, change the policy on its page.")
        {
            Note = "The Proxmox VE tags `nanny-ignore` and `nanny-report-only` also restrict the policy.",
        },
        ["too-new"] = new("has no image or application update that has reached the minimum age", "A later run installs it.")
        {
            Note = "The guest setting for that is `minimum_age_days`.",
        },
        ["watch-only"] = new("was left alone: its agent is set to watch only",
            $"To end that, run \"{WatchOnly.EndLine}\" on the agent's machine."),
        ["command-before-failed"] = new("was not updated",
            "Read the task's output. Fix the command before the update in the guest settings, or what it has failed at.")
        {
            Note = "The command before the update has failed or run out of time.",
        },
        ["command-after-failed"] = new("needs attention",
            "Read the task's output, and run the command after the update in the guest yourself. What it starts may still be stopped.")
        {
            Note = "The command after the update has failed or could not run.",
        },
        ["not-updated"] = new("has an application whose update ended without updating it",
            "Read the message: it has the cause and the end of the output.")
        {
            Note = "The update ended with exit code 0.",
        },
        ["application-failed"] = new(
            "has an application whose update has failed", "Read the task's output. Run the update by hand in the guest to see more."),
        ["application-needs-person"] = new("has an application whose update asks a question",
            "Run the update once by hand in the guest, or add the option for yes to its command.", FailureHelp.CheckAgain)
        {
            Note = "A helper script says that with exit code 75.",
        },
        ["application-needs-resources"] = new(
            "has fewer cores or less memory than its helper script wants", "Give it what the task's output names.")
        {
            Note = "The script ended with exit code 113.",
        },
        ["application-disk-full"] = new(
            "has a disk that is too full for its helper script", "Free space or make the disk larger, until 80 % or less is used.")
        {
            Note = "The script ended with exit code 114.",
        },
        ["application-address-changed"] = new("names another helper script than its last check has shown",
            "Check it for updates, and read the new address before you install.", FailureHelp.CheckAgain)
        {
            Note = "`/usr/bin/update` has changed. Nothing was run.",
        },
        ["application-not-checked"] = new(
            "has had no check that shows its helper script", "Check its applications for updates first.", FailureHelp.CheckAgain),
        ["too-many-applications"] = new("has more than 20 applications in its guest settings", "Remove some of them."),
        ["upgrade-blocked"] = new("can't be upgraded to the next release yet",
            "Nothing was changed. Remove each obstacle as its plan says, and make a new plan.", FailureHelp.CheckAgain)
        {
            Note = "An obstacle stands in the way, or the release has changed since the request.",
        },
        ["no-release-upgrade"] = new("has a release that is not upgraded from here", "Upgrade it by hand, as its distribution describes.")
        {
            Note = "It is a host, a VM, another computer, or a container without Debian 11 or 12. For a host, run `nannyctl "
                + "upgrade-check` first.",
        },
        ["no-copy"] = new("could not be copied for a rehearsal",
            "The container was not changed. Remove the cause that the message names, or update it without a rehearsal."),
        ["rehearsal-failed"] = new("has failed the rehearsal on its copy",
            "The container was not changed. Fix what has failed on the copy, and rehearse again.")
        {
            Note = "To install regardless, use a check without `rehearse` as the plan, or no plan.",
        },
        ["rehearsal-unsupported"] = new("can't have a rehearsal", "Check it for updates without a rehearsal.", FailureHelp.CheckAgain)
        {
            Note = "It is not a container, or a custom script updates its packages.",
        },
        ["rolled-back"] = new("was rolled back after a failed update",
            "Find the cause before you install this update again. The machine's page shows whether packages are held.",
            FailureHelp.CheckAgain)
        {
            Note = "The update's packages are held. The task's page and its `evidence` say which health checks failed.",
        },
        ["reverted"] = new("was repaired by reverting part of its update",
            "Nothing is down. The reverted packages are held until newer versions appear, and the other updates stay installed.",
            FailureHelp.CheckAgain)
        {
            Note = "No data was lost. The task's `evidence.repair` lists the packages, and `rolled_back` there names those whose "
                + "isolated step was rolled back.",
        },
        ["revert-failed"] = new("could not be repaired by a revert",
            "Fix the cause by hand. A guest with a snapshot or backup can also be rolled back on its page.", FailureHelp.CheckAgain),
        ["not-revertible"] = new("could not be reverted",
            "You can also install the previous version by hand, or roll a guest back to a snapshot or backup.", FailureHelp.CheckAgain)
        {
            Note = "Versions are only saved while `revert` is on in its protection, and expire with the restore point.",
        },
        ["project-rolled-back"] = new("has a project that was rolled back after a failed update",
            "Find the cause before you update that project again. The machine's page shows which images are held.",
            FailureHelp.CheckAgain)
        {
            Note = "The other Compose projects keep their updates.",
        },
        ["probe-failed"] = new("failed its health checks after its update, and was not rolled back",
            "Fix it, or accept its state on its page, which also offers a repair if one is possible. Until then schedules skip it.",
            FailureHelp.CheckAgain)
        {
            Note = "In a terminal, the choices are `nannyctl rollback` and `nannyctl accept`.",
        },
        ["reload-failed"] = new("has a service that is still running, but could not reload",
            "Don't restart the service or reboot yet. Revert the update on the machine's page, or fix the cause and reload the service.",
            FailureHelp.CheckAgain)
        {
            Note = "Only the machine and its alert have this code. The update's task ends with `probe-failed`.",
        },
        ["still-worse"] = new("was skipped, because it is still unhealthy since an earlier update",
            "Fix it, or accept its state on its page, which also offers a repair if one is possible.", FailureHelp.CheckAgain),
        ["worse-after-restart"] = new("failed its health checks after its reboot",
            "Fix what the health checks found. If an update is the cause, its page offers the snapshot from before.", FailureHelp.RunChecks),
        ["worse-after-run"] = new("fails its health checks since a run changed other guests",
            "If it depends on other guests, check those first. Otherwise fix it, or accept its state on its page.",
            FailureHelp.CheckAgain)
        {
            Note = "It is checked again until it recovers. Until then, or until you accept its state, schedules skip it.",
        },
        ["provider-failing"] = new("was skipped, because a guest that it depends on is failing",
            "Fix that guest. The next run tries again."),
        ["restart-postponed"] = new("was not rebooted this time", "Nothing has to be done. The next run of its schedule tries again.")
        {
            Note = "For example, a job runs there.",
        },
        ["restart-needs-person"] = new("can't be rebooted unattended", "Reboot it yourself. The message says what it needs.")
        {
            Note = "Something in it would not come back by itself.",
        },
        ["rollback-failed"] = new("could not be rolled back or restored",
            "Fix the cause in the error details and try again, or restore the guest in Proxmox VE.")
        {
            Note = "The message says what state the guest is in. After a partial rollback, it has the commands that finish it.",
        },
        ["guest-changed"] = new("was not rolled back, because it had changed since the confirmation",
            "Nothing was changed. If you still want the rollback, start it again.", FailureHelp.CheckAgain),
        ["wrong-kernel"] = new(
            "does not run the newest or pinned kernel", "Check its boot loader's configuration: proxmox-boot-tool status."),
        ["shutdown-failed"] = new(
            "was not rebooted, because a guest did not shut down in time",
            "Find out why the guest ignores the shutdown. A VM needs a running QEMU guest agent, or ACPI."),
        ["no-fallback"] = new(
            "was not rebooted, because its next boot could not be prepared",
            "Fix what the message names. If that is the fallback, you can also turn it off with nannyagent set boot_once false."),
        ["start-stopped-unsupported"] = new(
            "is not a container, and only containers are started for an update", "Try again without the option."),
        ["invalid-job"] = new("has an agent that is too old for this task", "Upgrade the agent."),
        ["unsupported-job"] = new("has an agent that is too old for this task", "Upgrade the agent."),
        ["would-lose-quorum"] = new(
            "can't reboot a node without losing quorum", "Choose \"update it and do not reboot it\", or add a quorum device.")
        {
            Note = "In the API, the choice without a reboot is `without_quorum: patch-only`.",
        },
        ["outbox-full"] = new("is on a host that has 1,000 waiting tasks", "Check that its agent runs: systemctl status nannyagent."),
    };

    /// <summary>More about the cause, in Markdown. Only the reference shows it.</summary>
    public string? Note { get; init; }

    /// <summary>The advice for a code. Of one that nobody knows, what always helps.</summary>
    public static FailureAdvice Of(string code) => All.GetValueOrDefault(code, Other);

    /// <summary>True for the code of a cause that usually ends by itself within hours, such as a mirror that is down.</summary>
    public static bool Passes(string? code) => code is "repository-unreachable" or "repository-inconsistent"
        or "lock-timeout" or "registry-no-answer" or "registry-rate-limited" or JobCode.Locked or JobCode.HaMoving;

    /// <summary>The advice for a failure. Where its message is the cause in a few words, the advice names it.</summary>
    public static FailureAdvice For(Refusal failure)
    {
        var advice = Of(failure.Code);
        if (failure.Code is JobCode.RolledBack && RollbackText.IsCleared(failure.Message))
        {
            return advice with { Cure = "Find out why the health checks fail. Then install the update again." };
        }

        if (UpgradeRepairs.IsNamedIn(failure))
        {
            return advice with { Cure = UpgradeRepairs.TryAgain };
        }

        if (failure is not { Code: JobCode.NoProtection, Message.Length: > 0 and <= 500 })
        {
            return advice;
        }

        return advice with { Cause = $"was not updated: {failure.Message.ReplaceLineEndings(" ").TrimEnd('.')}" };
    }

    /// <summary>Says a failure in one line that begins with the machine's name and names the cause once.</summary>
    /// <param name="machine">Its name.</param>
    /// <param name="failure">The failure.</param>
    /// <param name="isNode">True for a Proxmox VE node, whose guests keep running when one of its services has failed.</param>
    public static string Line(string machine, Refusal failure, bool isNode = false) => failure.Code switch
    {
        _ when JobCode.IsDown(failure.Code) && isNode => $"{machine} needs attention. {failure.Message}",
        _ when JobCode.IsDown(failure.Code) => $"{machine} is down. {failure.Message}",
        JobCode.RolledBack or JobCode.Reverted or JobCode.UnhealthyAfterReboot or JobCode.ReloadFailed => $"{machine}: {failure.Message}",
        JobCode.NoProtection => $"{machine} was not updated: {failure.Message}",
        _ => $"{machine} {Of(failure.Code).Cause}: {WithoutScriptCure(failure.Message)}",
    };

    /// <summary>
    /// A failure's text without the general cure that the update script has added for its own output. <see cref="Cure"/> says the same.
    /// </summary>
    public static string WithoutScriptCure(string text) => ScriptCure().Replace(text, string.Empty);

    /// <summary>Whether a failure's text has a cure that is more exact than <see cref="Cure"/>, such as one with a file's name.</summary>
    public static bool HasOwnCure(string? code, string text) => code switch
    {
        "release-mismatch" => text.Contains(". Write ", StringComparison.Ordinal)
            || text.Contains("Run the release upgrade again", StringComparison.Ordinal),
        "database-damaged" => text.Contains("Restore it from a backup", StringComparison.Ordinal),
        "unsupported-option" => text.Contains("Install all updates instead", StringComparison.Ordinal),
        _ => false,
    };

    // The sentences of cure() in common.sh, also as earlier releases had them.
    [GeneratedRegex(
        """ (Free some space|Make room there): "df -h" and "df -i" show what is full\.| Give this machine more memory\."""
        + """| Most often the machine has too little memory: give it more\. "dmesg" names what Linux has killed\."""
        + """| Linux makes a damaged file system read-only: "dmesg" says so\."""
        + """|(?<= UTC): if that is wrong, set it; if it is right, the repository is at fault"""
        + """| If you trust the repository, give this machine its (current|present) key\."""
        + """| This must be accepted explicitly, once: apt-get update --allow-releaseinfo-change"""
        + """| The mirror may be in the middle of a change: try again later\."""
        + """| (Hold|Exclude) one of the two packages, or remove the one that is not needed\."""
        + """| (Fix the error that the script reports|\w+ what the script complains of); the next update runs it again\."""
        + """| Installing updates tries to repair it\.""")]
    private static partial Regex ScriptCure();
}
