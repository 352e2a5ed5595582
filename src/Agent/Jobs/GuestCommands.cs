using System.Globalization;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

/// <summary>Moves a guest to another node. A container cannot move while it runs; it is shut down, moved and started there.</summary>
internal sealed class MigrateCommand(Host host, NodeName node, BoundedReads reads, MigrateGuest job) : IHostCommand
{
    private string program = "pct or qm";

    /// <inheritdoc/>
    public string Name => $"{program} migrate";

    /// <inheritdoc/>
    public ExitCodeMeaning Meaning => ExitCodeMeaning.Required;

    /// <inheritdoc/>
    public bool IsEndedWhenLate => false;

    /// <inheritdoc/>
    public async Task<CommandLook> Look(CancellationToken cancellationToken)
    {
        var (at, process) = await GuestCommandChecks.Find(host, node, reads, job.Vmid, cancellationToken);
        program = at.On is null ? program : GuestCommandChecks.Program(at.Type);
        return Of(job, node, at, process);
    }

    /// <summary>What a look says.</summary>
    public static CommandLook Of(MigrateGuest job, NodeName node, GuestPlacement at, GuestProcess? process)
    {
        if (at.On == job.To)
        {
            return CommandLook.Done;
        }

        var member = at.Cluster.Members.FirstOrDefault(one => one.Node == job.To);
        var why = member is null ? new(JobCode.NodeUnavailable, $"the cluster has no host {job.To}")
            : !member.Online ? new(JobCode.NodeUnavailable, $"{job.To} is offline")
            : !at.Cluster.Quorate ? new(JobCode.NoQuorum, "this host has no quorum")
            : GuestCommandChecks.Refusal(job.Vmid, node, at);
        string[] options = (at.Type, process?.Status) switch
        {
            (GuestType.Lxc, GuestStatus.Running) => ["--restart"],
            (GuestType.Qemu, GuestStatus.Running) => ["--online", "--with-local-disks"],
            (GuestType.Qemu, _) => ["--with-local-disks"],
            _ => [],
        };
        return why is not null ? CommandLook.Refused(why)
            : process is not { Status: GuestStatus.Running or GuestStatus.Stopped } ? CommandLook.Refused(Cause.Unknown(GuestCommandChecks.Unclear(job.Vmid, at.Type, process)))
            : CommandLook.Run([GuestCommandChecks.Program(at.Type), "migrate", job.Vmid.ToString(), job.To.Value, .. options]);
    }
}

/// <summary>Starts a guest, or shuts it down in order; one that HA manages by asking HA.</summary>
internal sealed class PowerCommand(Host host, NodeName node, BoundedReads reads, PowerGuest job) : IHostCommand
{
    private string program = "pct or qm";

    /// <inheritdoc/>
    public string Name => program is HaManager ? $"{program} set" : $"{program} {(job.On ? "start" : "shutdown")}";

    /// <inheritdoc/>
    public ExitCodeMeaning Meaning => ExitCodeMeaning.Nothing;

    /// <inheritdoc/>
    public bool IsEndedWhenLate => false;

    /// <inheritdoc/>
    public async Task<CommandLook> Look(CancellationToken cancellationToken)
    {
        var (at, process) = await GuestCommandChecks.Find(host, node, reads, job.Vmid, cancellationToken);
        program = at.On is null ? program : IsHas(job, at) ? HaManager : GuestCommandChecks.Program(at.Type);
        return Of(job, node, at, process);
    }

    /// <summary>What a look says.</summary>
    public static CommandLook Of(PowerGuest job, NodeName node, GuestPlacement at, GuestProcess? process) => process switch
    {
        _ when IsHas(job, at) => ThroughHa(job, node, at, process),
        { Status: GuestStatus.Running, First: not null } when job.On => CommandLook.Done,
        { Status: GuestStatus.Stopped } when !job.On => CommandLook.Done,
        _ when GuestCommandChecks.Refusal(job.Vmid, node, at) is { } why => CommandLook.Refused(why),
        { Status: GuestStatus.Stopped } => CommandLook.Run([GuestCommandChecks.Program(at.Type), "start", job.Vmid.ToString(), .. at.Type is GuestType.Qemu ? Timeout(job) : []]), // pct start knows no time
        { Status: GuestStatus.Running } when !job.On => CommandLook.Run([GuestCommandChecks.Program(at.Type), "shutdown", job.Vmid.ToString(), .. Timeout(job)]),
        _ => CommandLook.Unknown(GuestCommandChecks.Unclear(job.Vmid, at.Type, process)),
    };

    // HA does it in its own time, and would undo what is done without it. One that it does not manage any more is like all others.
    private static bool IsHas(PowerGuest job, GuestPlacement at) => job.ThroughHa && at.HaManaged;

    private static CommandLook ThroughHa(PowerGuest job, NodeName node, GuestPlacement at, GuestProcess? process)
    {
        var (wanted, sid) = (job.On ? "started" : "stopped", $"{(at.Type is GuestType.Lxc ? "ct" : "vm")}:{job.Vmid}");

        // HA may have it on another node, whose processes are not to be seen from here.
        var isSo = at.On != node ? at.HaState == wanted : job.On ? process is { Status: GuestStatus.Running, First: not null } : process is { Status: GuestStatus.Stopped };
        return at switch
        {
            _ when at.HaAsked == wanted && isSo => CommandLook.Done,
            { HaState: "error" } => CommandLook.Refused(new(
                JobCode.HaError, $"HA has given up {sid}; fix the cause, then clear the error: ha-manager set {sid} --state disabled")),
            { Cluster.Quorate: false } => CommandLook.Refused(new(JobCode.NoQuorum, "this host has no quorum")),
            _ when at.On == node && GuestCommandChecks.Refusal(job.Vmid, node, at with { HaManaged = false }) is { } why => CommandLook.Refused(why),
            _ => CommandLook.Run(HaManager, "set", sid, "--state", wanted),
        };
    }

    private const string HaManager = "ha-manager";

    private static string[] Timeout(PowerGuest job) => ["--timeout", job.TimeoutSeconds.ToString(CultureInfo.InvariantCulture)];
}

/// <summary>What both have in common.</summary>
internal static class GuestCommandChecks
{
    /// <summary>Where the guest is, and its first process when it is here.</summary>
    public static async Task<(GuestPlacement At, GuestProcess? Process)> Find(Host host, NodeName node, BoundedReads reads, Vmid vmid, CancellationToken cancellationToken)
    {
        // The file last, so that as little time as possible lies between the look at the lock and the start.
        var first = await Place();
        var process = first.Conf is null ? null : await new GuestProcesses(host).Find(first.Type, vmid, cancellationToken);
        return (await Place(), process);

        Task<GuestPlacement> Place() => reads.Read(host.At("/etc/pve"), () => GuestPlacement.Read(host, node, vmid), cancellationToken);
    }

    /// <summary>Why nothing may be done with the guest; null when it may.</summary>
    public static Cause? Refusal(Vmid vmid, NodeName node, GuestPlacement at) => at switch
    {
        { On: null } => new(JobCode.NotOnNode, $"there is no guest {vmid}"),
        { On: { } on } when on != node => new(JobCode.NotOnNode, $"guest {vmid} is on {on}, not on this host"),
        { Conf: null } => new(JobCode.NotOnNode, $"guest {vmid} is not on this host"),
        { Conf.Template: true } => new(JobCode.Template, $"{GuestRebootChecks.Word(at.Type)} is a template"),
        { Conf.Lock: { } held } => new(JobCode.Locked, $"{GuestRebootChecks.Word(at.Type)} is locked ({PlainText.Of(held, 40)})"),
        { HaManaged: true } => new(JobCode.HaManaged, $"{GuestRebootChecks.Word(at.Type)} is managed by HA, which moves, starts and stops it itself"),
        _ => null,
    };

    /// <summary>Why it is not known whether the guest runs.</summary>
    public static string Unclear(Vmid vmid, GuestType type, GuestProcess? process) =>
        $"cannot tell whether {GuestRebootChecks.Word(type)} {vmid} runs: {PlainText.Of(process?.Problem ?? "it was not asked")}";

    /// <summary>The program for guests of its kind.</summary>
    public static string Program(GuestType type) => type is GuestType.Lxc ? "pct" : "qm";
}
