using System.Text.RegularExpressions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Targets;

/// <summary>What a restart or a diagnosis is for.</summary>
/// <param name="Cluster">Its cluster, or the machine it is.</param>
/// <param name="Node">The node whose agent carries it out.</param>
/// <param name="Name">Its name.</param>
/// <param name="Vmid">The guest; null when it is the node itself.</param>
/// <param name="Type">The guest's kind; null when it is the node itself.</param>
/// <param name="Agent">The node's agent when it is the node itself.</param>
/// <param name="Family">The family it is taken for.</param>
public sealed partial record OperationTarget(
    ClusterId Cluster, NodeName Node, string Name, Vmid? Vmid, GuestType? Type, AgentId? Agent, PlatformFamily Family)
{
    /// <summary>How long a restart may take if nobody says otherwise: a server with much memory tests it first.</summary>
    public const int UsualRebootSeconds = 900;

    /// <summary>How long a diagnosis may take.</summary>
    public const int DiagnosisSeconds = 300;

    /// <summary>Who carries out what is asked for a target, or why nobody can.</summary>
    public static Outcome<OperationTarget> Of(Target target) => target switch
    {
        { Dispute: { } dispute } => dispute,
        { Guest: { } guest } when GuestMachine.Deleted(guest) is { } deleted => deleted,
        { Guest: { } guest } => new OperationTarget(target.Cluster, target.Node.Name, guest.Name, guest.Vmid, guest.Type, null, guest.PlatformFamily),
        { Node.Agent: { } agent } => new OperationTarget(
            target.Cluster, target.Node.Name, target.Node.Hostname ?? target.Node.Name.Value, null, null, agent, target.Machine?.PlatformFamily ?? PatchRoutes.HostFamily),
        _ => PatchRoutes.NoAgent(target),
    };

    /// <summary>The operation and job of a restart, ready to be queued.</summary>
    public OutboxEntry Reboot(JobId id, string? reason, int timeoutSeconds, int waitSeconds, string requestedBy, DateTimeOffset now) => new(
        Vmid is { } vmid ? new RebootGuest(id, timeoutSeconds, vmid) { WaitSeconds = waitSeconds } : new RebootHost(id, timeoutSeconds),
        Record(id, WorkKind.Reboot, requestedBy, now) with { Reason = reason },
        LastOutcome: null,
        Agent: null);

    /// <summary>The operation and job of an upgrade of the agent.</summary>
    public OutboxEntry Upgrade(UpgradeAgent job, string requestedBy, DateTimeOffset now) => new(
        job,
        Record(job.Id, WorkKind.AgentUpgrade, requestedBy, now) with { Reason = $"Upgrade to {job.Version} for the agent" },
        LastOutcome: null,
        Agent: null);

    /// <summary>The operation of a notification through Proxmox VE.</summary>
    public OutboxEntry Mail(MailRoot job, DateTimeOffset now) =>
        new OutboxEntry(job, Record(job.Id, WorkKind.Notification, "(notifications)", now), LastOutcome: null, Agent: null)
            .From(OperationOrigin.Automatic);

    /// <summary>The operation of a rollback, or of another job around a protected update.</summary>
    public OutboxEntry Protect(Job job, DateTimeOffset now) => new(
        job,
        Record(job.Id, job is RollBackGuest ? WorkKind.Rollback : WorkKind.ProtectionStep, job.Protection!.Owner, now) with
        {
            Reason = job switch
            {
                RollBackGuest back => $"Back to {back.To}",
                ProtectGuest => "Snapshot or backup",
                PruneSnapshots => "Removal of snapshots",
                SettleSnapshots { Keep: true } => "Keeping of a snapshot",
                SettleSnapshots => "Release of snapshots",
                _ => "Probes",
            },
        },
        LastOutcome: null,
        Agent: null);

    /// <summary>The operation and job of a diagnosis, ready to be queued.</summary>
    /// <param name="id">The id it gets.</param>
    /// <param name="requestedBy">Who asks.</param>
    /// <param name="now">When.</param>
    /// <param name="repository">The repository that an update has failed at; null when it failed at none.</param>
    public OutboxEntry Diagnose(JobId id, string requestedBy, DateTimeOffset now, string? repository = null) => new(
        new Diagnose(id, DiagnosisSeconds, Vmid)
        {
            ExpectedFamily = Family is PlatformFamily.Unknown ? null : PlatformFamilies.Spell(Family),
            Repository = repository,
        },
        Record(id, WorkKind.Diagnosis, requestedBy, now),
        LastOutcome: null,
        Agent: null);

    /// <summary>
    /// The checks that follow an update that has failed for a reason they can find out more of; null when none do. For one update it is
    /// always the same diagnosis, however often its end is said.
    /// </summary>
    public static OutboxEntry? ChecksAfter(OperationRecord failed, DateTimeOffset now) => ChecksAfter(failed) is { } id
        ? new OperationTarget(failed.Cluster, failed.Node, failed.Name, failed.Vmid, failed.Type, failed.Agent,
            failed.Family ?? PlatformFamily.Unknown).Diagnose(id, "(after a failure)", now, RepositoryIn(failed.Failure!.Message))
            .From(OperationOrigin.Automatic)
        : null;

    /// <summary>The first address of a repository in what a package manager said; null when there is none.</summary>
    public static string? RepositoryIn(string message) =>
        Address().Match(message) is { Success: true, Length: <= 400 } found ? found.Value : null;

    [GeneratedRegex("""\b(https?|ftp|file):/[^\s'"”<>()\[\]]+""")]
    private static partial Regex Address();

    /// <summary>The id of these checks.</summary>
    public static JobId? ChecksAfter(OperationRecord failed) =>
        failed is { IsRoutine: false, CompletedAt: not null, Failure: { } why } && failed.Work.IsDiagnosed()
            && FailureAdvice.All.TryGetValue(why.Code, out var advice) && advice.Help is FailureHelp.RunChecks
            ? IdOfChecksAfter(failed.Id)
            : null;

    /// <summary>The id that such checks of an update would have.</summary>
    public static JobId IdOfChecksAfter(JobId update) => JobId.Parse(update.Value[..^1] + (update.Value[^1] is '0' ? '1' : '0'));

    private OperationRecord Record(JobId id, WorkKind work, string requestedBy, DateTimeOffset now) => new()
    {
        Id = id,
        Work = work,
        Cluster = Cluster,
        Vmid = Vmid,
        Type = Type,
        Agent = Agent,
        Name = Name,
        Node = Node,
        Family = Family,
        RequestedBy = requestedBy,
        Origin = OperationOrigin.Person,
        CreatedAt = now,
    };
}
