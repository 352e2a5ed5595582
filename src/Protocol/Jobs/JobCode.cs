namespace NannyOrleans.Protocol.Jobs;

/// <summary>
/// The codes of <see cref="JobReport.Code"/>: why a job did not succeed, said where that is known. The API shows them as they are, so each keeps its
/// meaning whatever the words beside it say.
/// </summary>
public static class JobCode
{
    /// <summary>It did not end within its time.</summary>
    public const string Timeout = "timeout";

    /// <summary>Nothing of it was or will be run, since the agent ended just before: it may be asked for again.</summary>
    public const string NeverRan = "never-ran";

    /// <summary>Its time to begin was over.</summary>
    public const string TooLate = "too-late";

    /// <summary>It could not be started, and no other code says why.</summary>
    public const string NotStarted = "not-started";

    /// <summary>The container does not run.</summary>
    public const string ContainerNotRunning = "container-not-running";

    /// <summary>The container has no shell, so nothing was run in it.</summary>
    public const string NoShell = "no-shell";

    /// <summary>The VM does not run.</summary>
    public const string VmNotRunning = "vm-not-running";

    /// <summary>The VM's QEMU guest agent does not answer.</summary>
    public const string GuestAgentSilent = "guest-agent-silent";

    /// <summary>The VM has no QEMU guest agent in its configuration.</summary>
    public const string NoGuestAgent = "no-guest-agent";

    /// <summary>The VM's QEMU guest agent is there and does not run commands.</summary>
    public const string GuestExecForbidden = "guest-exec-forbidden";

    /// <summary>The VM's file systems stay frozen, so its QEMU guest agent runs nothing.</summary>
    public const string VmFrozen = "vm-frozen";

    /// <summary>The VM runs a system that gets no command through its QEMU guest agent, such as Windows or an appliance.</summary>
    public const string NotCovered = "not-covered";

    /// <summary>The guest is not on this node, and nothing was done: where it is now, it may be asked for.</summary>
    public const string NotOnNode = "not-on-node";

    /// <summary>The guest is locked by a backup, a snapshot, a migration or the like.</summary>
    public const string Locked = "locked";

    /// <summary>HA is moving the guest.</summary>
    public const string HaMoving = "ha-moving";

    /// <summary>HA manages the guest, and it alone may do that.</summary>
    public const string HaManaged = "ha-managed";

    /// <summary>HA has given the guest up after failures.</summary>
    public const string HaError = "ha-error";

    /// <summary>The guest is a template.</summary>
    public const string Template = "template";

    /// <summary>The guest's system is none that is patched from outside.</summary>
    public const string UnsupportedSystem = "unsupported-system";

    /// <summary>How the guest, the host or the cluster is could not be found out, so nothing was done.</summary>
    public const string StateUnknown = "state-unknown";

    /// <summary>The node has no quorum.</summary>
    public const string NoQuorum = "no-quorum";

    /// <summary>The other node is not online, or no member.</summary>
    public const string NodeUnavailable = "node-unavailable";

    /// <summary>The script was not trusted: another content, or no signature of a key that the agent has pinned.</summary>
    public const string ScriptRefused = "script-refused";

    /// <summary>The script could not be had from the server.</summary>
    public const string ScriptUnavailable = "script-unavailable";

    /// <summary>The script ended with an error of which it did not say more.</summary>
    public const string ScriptFailed = "script-failed";

    /// <summary>Proxmox VE's, Ceph's or the system's own command refused or failed; the message has its words.</summary>
    public const string CommandFailed = "command-failed";

    /// <summary>It needs an unsigned command, and the server's settings or the agent's configuration do not allow that.</summary>
    public const string CommandsNotAllowed = "commands-not-allowed";

    /// <summary>The agent's configuration says <c>watch_only: true</c>. Nothing of the job has run.</summary>
    public const string WatchOnly = "watch-only";

    /// <summary>The command before the update has failed, so nothing was installed.</summary>
    public const string CommandBeforeFailed = "command-before-failed";

    /// <summary>The command after the update has failed.</summary>
    public const string CommandAfterFailed = "command-after-failed";

    /// <summary>It was killed from outside, perhaps for want of memory.</summary>
    public const string Killed = "killed";

    /// <summary>There is no room for it. The scripts have this code, too.</summary>
    public const string NoSpace = "no-space";

    /// <summary>The host itself was restarted in the middle of it.</summary>
    public const string HostRebooted = "host-restarted";

    /// <summary>The machine was restarted and runs another kernel than the one it should.</summary>
    public const string WrongKernel = "wrong-kernel";

    /// <summary>A node's reboot was called off because its guests did not shut down in time. They were started again.</summary>
    public const string ShutdownFailed = "shutdown-failed";

    /// <summary>A node was not rebooted, because <c>boot_once</c> is on and the fallback to its kernel could not be set up.</summary>
    public const string NoFallback = "no-fallback";

    /// <summary>The required snapshot, backup or probes could not be had, so nothing was installed.</summary>
    public const string NoProtection = "no-protection";

    /// <summary>The update made the guest worse, and the guest is as before again.</summary>
    public const string RolledBack = "rolled-back";

    /// <summary>The update broke the machine, and reverting some of its packages or images has repaired it. No data was lost.</summary>
    public const string Reverted = "reverted";

    /// <summary>A revert could not be done, or a repair did not help.</summary>
    public const string RevertFailed = "revert-failed";

    /// <summary>A revert was refused before it had changed anything.</summary>
    public const string NotRevertible = "not-revertible";

    /// <summary>The update of one project made the guest worse, and was undone. Other projects keep their updates.</summary>
    public const string ProjectRolledBack = "project-rolled-back";

    /// <summary>The update made the guest worse, and the guest was not rolled back.</summary>
    public const string ProbeFailed = "probe-failed";

    /// <summary>The machine has restarted, and probes fail that passed before.</summary>
    public const string UnhealthyAfterReboot = "worse-after-restart";

    /// <summary>Health checks that passed before a run fail at its end, usually because one of the guest's providers has changed.</summary>
    public const string UnhealthyAfterRun = "worse-after-run";

    /// <summary>A machine fails its health checks only because a running service could not reload.</summary>
    public const string ReloadFailed = "reload-failed";

    /// <summary>A restart with a check was not begun, for something that may have ended by the next try.</summary>
    public const string RebootPostponed = "restart-postponed";

    /// <summary>A restart with a check was not begun, since something would not come back without a person.</summary>
    public const string RebootNeedsPerson = "restart-needs-person";

    /// <summary>A service that ran old code does not start again. It still runs where its own check has told that beforehand.</summary>
    public const string ServiceFailed = "service-failed";

    /// <summary>A rollback or restore that was asked for could not be done.</summary>
    public const string RollbackFailed = "rollback-failed";

    /// <summary>The guest has changed since its rollback was confirmed, so nothing was rolled back.</summary>
    public const string GuestChanged = "guest-changed";

    /// <summary>Something stands in the way of a release upgrade, so nothing was changed.</summary>
    public const string UpgradeBlocked = "upgrade-blocked";

    /// <summary>No copy of the container could be made or started, so nothing was tried.</summary>
    public const string NoCopy = Obstacle.NoCopy;

    /// <summary>The update has failed on the copy, or made it worse.</summary>
    public const string RehearsalFailed = "rehearsal-failed";

    /// <summary>The job itself is not acceptable.</summary>
    public const string InvalidJob = "invalid-job";

    /// <summary>This agent cannot do that kind of job, or not on this kind of machine.</summary>
    public const string UnsupportedJob = "unsupported-job";

    /// <summary>True for the code that the ledger gives a machine while it is down.</summary>
    public static bool IsDown(string? code) => code is ProbeFailed or UnhealthyAfterRun;

    /// <summary>True for the code of a machine that fails its health checks, even if nothing is down yet.</summary>
    public static bool IsUnhealthy(string? code) => IsDown(code) || code is ReloadFailed;

    /// <summary>True for the code of a bad update that was rolled back or reverted, so that nothing is down because of it.</summary>
    public static bool IsUndone(string? code) => code is RolledBack or Reverted;

    /// <summary>Like <see cref="IsUndone"/>, but also true when only one of several projects or applications was rolled back.</summary>
    public static bool IsRepair(string? code) => IsUndone(code) || code is ProjectRolledBack;

    /// <summary>True for the message of a Proxmox VE command that has failed at another task's lock, and so has changed nothing.</summary>
    public static bool IsLockRefusal(string problem) => problem.Contains(" is locked (", StringComparison.Ordinal)
        || problem.Contains("can't lock file", StringComparison.Ordinal)
        || problem.Contains("Failed to obtain guest migration lock", StringComparison.Ordinal);
}
