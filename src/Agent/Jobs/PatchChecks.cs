using System.Globalization;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

/// <summary>What a patch job must satisfy before anything runs. All of it is checked here again: the server may be wrong, or somebody else's.</summary>
internal static class PatchChecks
{
    /// <summary>Why the job itself is not acceptable; null when it is.</summary>
    public static Cause? Refusal(PatchJob job) => Wrong(job) is { } wrong ? Cause.Invalid(wrong) : OfRelease(job);

    private static Cause? OfRelease(PatchJob job)
    {
        if (!job.IsOfRelease)
        {
            return null;
        }

        if (job is not PatchGuest)
        {
            return new(JobCode.UnsupportedJob, "only containers are upgraded to the next release");
        }

        // No server can set a stage or ask for an offline run: those are runs within a job that has passed this check.
        if (job.Mode is PatchMode.DryRun || job.Stage is not null || job.IsOffline)
        {
            return null;
        }

        if (job.Protection is not { OnlyRestartedServices: false } order || !order.Policy.IsRequired())
        {
            return new(JobCode.NoProtection, "a release upgrade needs a snapshot or backup, and this task does not require one");
        }

        if (job is not { HasStages: true, Part: null, RestartServices: not { Alone: true } })
        {
            return Cause.Invalid("a release upgrade is one task, with the stages fetch, install and tidy");
        }

        return null;
    }

    private static string? Wrong(PatchJob job) => job switch
    {
        { Target: { Value: < Vmid.Smallest or > Vmid.Largest } vmid } => $"{vmid} is not a vmid",
        PatchGuest { WaitSeconds: < 0 or > 86400 } or PatchVm { WaitSeconds: < 0 or > 86400 } => "the time to wait for a lock is not from 0 to 86400 s",
        { Plan: { } plan } when plan.Length is not 64 || !plan.All(char.IsAsciiHexDigitLower) => "the plan is not a SHA-256 of 64 hex digits",
        { Plan: not null, Mode: PatchMode.DryRun } => "a check for updates makes a plan, it cannot follow one",
        { KeepDownloadUntil: not null } and ({ Mode: PatchMode.Apply } or { IsOfRelease: true } or PatchGuest { Rehearse: true }) =>
            "a download is a check for updates, and no installation, rehearsal or release upgrade",
        { TimeoutSeconds: < 1 or > 86400 } => $"a timeout of {job.TimeoutSeconds.ToString(CultureInfo.InvariantCulture)} s is not from 1 to 86400",
        { Mode: not (PatchMode.DryRun or PatchMode.Apply) } => "the mode is neither dry-run nor apply",
        { Script: null } => "there is no script",
        _ when !IsPlainName(job.Script.Name) => $"'{PlainText.Of(job.Script.Name ?? string.Empty, 80)}' is not a script's name",
        _ when job.Script.Sha256 is not { Length: 64 } hash || !hash.All(char.IsAsciiHexDigitLower) => $"the SHA-256 of {job.Script.Name} is not 64 hex digits",
        _ when !ArePins(job.Versions) || !ArePins(job.HeldVersions) || !ArePins(job.BlockedVersions)
            || !ArePins(job.RecentVersions) =>
            $"the versions are not up to {PackagePattern.MaxCount} of the form name=version",
        { Manifests: { } facts } when !ManifestFact.AreValid(facts) =>
            $"the manifests are not up to {ManifestFact.MaxCount} of the form digest:platform:digest",
        { KnownPackages: { } list } when list.Length is not 64 || !list.All(char.IsAsciiHexDigitLower) =>
            "the id of the list of packages is not a SHA-256 of 64 hex digits",
        { SaveDays: < 1 or > 365 } or { SaveUntilBootDays: < 1 or > 365 } => "the previous versions are not kept for 1 to 365 days",
        { Revert: not null } => "a revert needs a protection",
        { RestartServices: not null, Mode: PatchMode.DryRun } => "a check for updates restarts no service",
        { RestartServices: not null } or { NeverRestart: not null } when !AreServices(NeverRestarted(job)) =>
            $"the services that are never restarted are not up to {ServiceRestart.MaxNever} names",
        { RestartServices.Alone: true, Plan: not null } => "a restart of services installs nothing, so it cannot follow a plan",
        _ when UpdateCommandChecks.Wrong(job) is { } ofCommands => ofCommands,
        _ when ApplicationOrders.Wrong(job) is { } ofApplications => ofApplications,
        { Exclusions: null } => "the list of packages to skip is missing",
        { Exclusions.Count: > PackagePattern.MaxCount } => $"more than {PackagePattern.MaxCount} packages are held or skipped",
        _ when job.Exclusions.FirstOrDefault(pattern => !PackagePattern.IsOfAnySource(pattern)) is { } wrong =>
            $"'{PlainText.Of(wrong, 80)}' is not a package name",
        _ => null,
    };

    /// <summary>Why the job is not for this kind of machine; null when it is.</summary>
    /// <param name="job">The job.</param>
    /// <param name="isHost">Whether this machine is a Proxmox VE host.</param>
    /// <param name="runsUpdateCommands">Whether the agent's configuration says <c>update_commands: true</c>.</param>
    public static Cause? Unsupported(PatchJob job, bool isHost, bool runsUpdateCommands = false)
    {
        if (isHost && job is { Target: null, RestartServices: not null })
        {
            return new(
                JobCode.UnsupportedJob,
                "no service is restarted on a Proxmox VE host, since that can fence it or stop its guests; reboot the host instead");
        }

        if (ApplicationOrders.Unsupported(job, isHost, runsUpdateCommands) is { } ofApplications)
        {
            return ofApplications;
        }

        if (job is { CommandBefore: null, CommandAfter: null })
        {
            return null;
        }

        if (isHost && job.Target is null)
        {
            return new(JobCode.UnsupportedJob, "no command runs before or after the update of a Proxmox VE host");
        }

        if (!job.AllowsCommands)
        {
            return new(JobCode.CommandsNotAllowed, "a command is set to run before or after this update, but commands are not allowed");
        }

        if (!runsUpdateCommands)
        {
            return new(
                JobCode.CommandsNotAllowed,
                "a command is set to run before or after this update, and this agent's configuration does not say update_commands: true");
        }

        return null;
    }

    /// <summary>Why the container may not be patched, now or later; null when it may.</summary>
    /// <param name="vmid">The container.</param>
    /// <param name="conf">Its file's text on this node; null when there is none.</param>
    public static Cause? Refusal(Vmid vmid, string? conf) => conf is null
        ? new(JobCode.NotOnNode, $"container {vmid} is not on this host")
        : GuestConf.Parse(GuestType.Lxc, conf) is { Template: true } ? new(JobCode.Template, "container is a template") : null;

    /// <summary>Why the VM may not be patched, and who holds it; both null when it may be.</summary>
    public static (Cause? Refusal, string? Lock) OfVm(Vmid vmid, GuestConfFile? file) =>
        file is not { Type: GuestType.Qemu } ? (new(JobCode.NotOnNode, $"VM {vmid} is not on this host"), null) : GuestConf.Parse(GuestType.Qemu, file.Text) switch
        {
            { Template: true } => (new(JobCode.Template, "VM is a template"), null),
            { OsType: { } os } when os.StartsWith('w') =>
                (new(JobCode.UnsupportedSystem, $"VM runs Windows (ostype {PlainText.Of(os, 40)}), which is not updated from outside"), null),
            { Lock: { } held } => (null, $"VM is locked ({PlainText.Of(held, 40)})"),
            _ => (null, null),
        };

    /// <summary>Who holds the container; null when nobody does. A template's lock does not matter: it is never patched.</summary>
    public static string? LockOf(string? conf) => conf is not null && GuestConf.Parse(GuestType.Lxc, conf) is { Lock: { } held, Template: false }
        ? $"container is locked ({PlainText.Of(held, 40)})"
        : null;

    /// <summary>Why the guest is left alone though nothing has locked it: HA stops it, here or to start it elsewhere. Null when it does not.</summary>
    public static Cause? HaMoves(GuestType type, Vmid vmid, HaFiles ha) => ha.Manages(type, vmid) is not false && ha.StateOf(type, vmid) is "migrate" or "relocate" or "request_stop"
        ? new(JobCode.HaMoving, $"HA is moving or stopping {GuestRebootChecks.Word(type)} {vmid}")
        : null;

    /// <summary>
    /// The whole command: for a container one <c>pct exec</c>; the script on its standard input, a clean environment, an end of its own. For a VM
    /// it is what <see cref="VmRun.Start"/> runs, with the script in a file.
    /// </summary>
    /// <param name="job">The job.</param>
    /// <param name="isHost">Whether this machine is a Proxmox VE host.</param>
    /// <param name="runsUpdateCommands">Whether the agent's configuration says <c>update_commands: true</c>.</param>
    /// <param name="helperEntry">How checks, downloads and the surveys of a repair enter a container.</param>
    public static IReadOnlyList<string> Command(
        PatchJob job, bool isHost, bool runsUpdateCommands = false, ContainerEntry? helperEntry = null)
    {
        var installsNothing = job.Mode is PatchMode.DryRun || job.Stage is "survey";
        var entry = (installsNothing ? helperEntry : null) ?? ContainerEntry.Pct;

        // Not every Linux has ionice; there the I/O priority follows from the niceness.
        var isGentle = job.Gentle || job.KeepDownloadUntil is not null;
        List<string> command = isGentle ? ["nice", "-n", "19"] : [];
        command.AddRange(isGentle && isHost && job is not PatchVm ? ["ionice", "-c", "3"] : []);
        command.AddRange(job is PatchGuest { Vmid: var vmid } ? entry.BuildPrefix(vmid) : []);
        command.AddRange(
        [
            "env", "-i", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root", "LANG=C.UTF-8",
            .. job.Versions is { Count: > 0 } pins ? [$"NANNY_VERSIONS={string.Join(',', pins)}"] : Array.Empty<string>(),
            .. Variables(job, mayRunCommands: runsUpdateCommands && job.AllowsCommands && !(isHost && job.Target is null)),
            "timeout", "-k", "10", job.TimeoutSeconds.ToString(CultureInfo.InvariantCulture),
            "sh",
        ]);
        command.AddRange(job is PatchVm ? ["script"] : ["-s", "--"]);
        if (job.Target is null && isHost)
        {
            command.Add("--host");
        }

        if (job.Mode is PatchMode.DryRun)
        {
            command.Add("--dry-run");
        }

        if (job.SecurityOnly)
        {
            command.Add("--security-only");
        }

        if (job.Autoremove)
        {
            command.Add("--autoremove");
        }

        if (job.Plan is not null)
        {
            command.AddRange(["--plan", job.Plan]);
        }

        if (job.Exclusions.Count > 0)
        {
            command.AddRange(["--exclude", string.Join(',', job.Exclusions)]);
        }

        return command;
    }

    // Variables and not options: a custom script that does not know them passes them over.
    private static IEnumerable<string> Variables(PatchJob job, bool mayRunCommands)
    {
        if (job.RestartServices is { } restart)
        {
            yield return restart.Alone ? "NANNY_RESTART_SERVICES=alone" : "NANNY_RESTART_SERVICES=after";
        }

        if (job.HeldVersions is [_, ..] held)
        {
            yield return $"NANNY_HELD_VERSIONS={string.Join(',', held)}";
        }

        if (job.RecentVersions is [_, ..] recent)
        {
            yield return $"NANNY_RECENT_VERSIONS={string.Join(',', recent)}";
        }

        if (job.JobWaitSeconds is { } wait)
        {
            yield return string.Create(CultureInfo.InvariantCulture, $"NANNY_JOB_WAIT={wait}");
        }

        if (job.UsesPackageBlacklist)
        {
            yield return "NANNY_USE_BLACKLIST=1";
        }

        if (job.KeepsBlocks)
        {
            yield return "NANNY_KEEP_BLOCKS=1";
        }
        else if (job.BlockedVersions is [_, ..] blocked)
        {
            yield return $"NANNY_BLOCKED_VERSIONS={string.Join(',', blocked)}";
        }

        if (job.Manifests is [_, ..] facts)
        {
            yield return $"NANNY_MANIFESTS={string.Join(',', facts)}";
        }

        if (job.KnownPackages is { } list)
        {
            yield return $"NANNY_PACKAGES_KNOWN={list}";
        }

        if (job.Fetches || job.KeepDownloadUntil is not null)
        {
            yield return "NANNY_FETCH=1";
        }

        if (job.KeepDownloadUntil is { } until)
        {
            yield return string.Create(CultureInfo.InvariantCulture, $"NANNY_KEEP_UNTIL={until.ToUnixTimeSeconds()}");
        }

        if (job is PatchHost { RemovesOldKernels: true, RevertStep: null })
        {
            yield return "NANNY_REMOVE_OLD_KERNELS=1";
        }

        if (job is PatchHost { DebianSecurity: true, SecurityOnly: true } ofNode)
        {
            yield return $"NANNY_DEBIAN_FIXES={job.Id}";
            yield return $"NANNY_FIXES_SEEN_BEFORE={ofNode.FixesSeenBefore}";
        }

        if (job.IsOffline)
        {
            yield return "NANNY_OFFLINE=1";
        }

        if (job.StepOf is not null)
        {
            yield return "NANNY_STEP=1";
        }

        if (job.Stage is { } stage)
        {
            yield return $"NANNY_STAGE={stage}";
        }

        if (job.SaveDays is { } days)
        {
            yield return string.Create(CultureInfo.InvariantCulture, $"NANNY_SAVE_DAYS={days}");
        }

        if (job.SaveUntilBootDays is { } bootDays)
        {
            yield return string.Create(CultureInfo.InvariantCulture, $"NANNY_BOOT_DAYS={bootDays}");
        }

        if (job.HealthyBootAt is { } boot)
        {
            yield return string.Create(CultureInfo.InvariantCulture, $"NANNY_HEALTHY_BOOT={boot.ToUnixTimeSeconds()}");
        }

        if (job.SaveDays is not null || job.RevertStep is not null)
        {
            yield return $"NANNY_UPDATE={job.RevertStep?.Update ?? job.StepOf ?? job.Id}";
        }

        if (job.RevertStep is { } step)
        {
            yield return $"NANNY_REVERT={string.Join(',', step.Packages)}";
            yield return $"NANNY_FAILED_SERVICES={string.Join(',', step.Services)}";
            yield return "NANNY_DATA_FINDINGS=1";
        }

        foreach (var variable in ApplicationOrders.Variables(job, mayRunCommands))
        {
            yield return variable;
        }

        if (job.ListsRestarts)
        {
            yield return "NANNY_LIST_RESTARTS=1";
        }

        if (NeverRestarted(job) is [_, ..] never)
        {
            yield return $"NANNY_NEVER_RESTART={string.Join(',', never)}";
        }
    }

    private static IReadOnlyList<string>? NeverRestarted(PatchJob job) => job.RestartServices?.Never ?? job.NeverRestart;

    private static bool ArePins(IReadOnlyList<string>? pins) =>
        pins is null || (pins.Count <= PackagePattern.MaxCount && pins.All(PackagePattern.IsPin));

    private static bool AreServices(IReadOnlyList<string>? names) =>
        names is { Count: <= ServiceRestart.MaxNever } && names.All(ServiceRestart.IsPattern);

    private static bool IsPlainName(string? name) =>
        name is { Length: > 0 and <= 64 } && char.IsAsciiLetterOrDigit(name[0]) && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');
}
