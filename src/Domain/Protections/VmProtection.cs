using System.Text.Json.Serialization;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Protections;

/// <summary>
/// The protection of an update that a VM's own agent installs. That agent probes; the VM's host makes the snapshot and rolls back, each as
/// an operation whose id follows from the update's.
/// </summary>
/// <param name="Cluster">The VM's cluster.</param>
/// <param name="Node">Its host.</param>
/// <param name="Vmid">The VM.</param>
public sealed record VmProtection(ClusterId Cluster, NodeName Node, Vmid Vmid)
{
    /// <summary>How long the agent in the VM may take to begin after the snapshot, and to be back after a rollback.</summary>
    public static readonly TimeSpan HandOverTimeout = TimeSpan.FromMinutes(10);

    private const int Seconds = 86400;
    private const int KeptErrors = 16 * 1024;

    /// <summary>What the host has made; null while the update waits for that.</summary>
    public Evidence? Saved { get; init; }

    /// <summary>The update's end while it is being rolled back. The job is not sent any more: the rollback erases its journal.</summary>
    public JobReport? Failed { get; init; }

    /// <summary>True once the VM's agent may have got the job that prepares the update. See <see cref="VmParts"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPreparing { get; init; }

    /// <summary>The update's end while another job runs the command after it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JobReport? Ending { get; init; }

    /// <summary>True while the VM's agent must not get the job.</summary>
    [JsonIgnore]
    public bool HoldsJob => Saved is null || Failed is not null || Ending is not null;

    /// <summary>The host's operation before the update.</summary>
    /// <param name="update">The update's entry.</param>
    /// <param name="now">When.</param>
    /// <param name="keepsEarlier">True while an earlier update is not known to be good.</param>
    public OutboxEntry Save(OutboxEntry update, DateTimeOffset now, bool keepsEarlier = false)
    {
        var job = new ProtectGuest(update.Job.Id.Derive("save"), Seconds, Vmid, update.Job.Id)
        {
            StartBy = update.Job.StartBy ?? now.AddDays(1),
            MayWait = update.Job is PatchJob { CommandBefore: null },
        };
        return OnHost(update, job, now, keepsEarlier);
    }

    /// <summary>Lets the update go, with what the host has made.</summary>
    public OutboxEntry After(OutboxEntry update, OperationRecord save, DateTimeOffset now)
    {
        var latest = now + HandOverTimeout;
        var startBy = update.Job.StartBy < latest ? update.Job.StartBy : latest;
        var part = IsPreparing ? new UpdatePart(update.Job.Id, UpdateStep.Install) : null;
        var saved = SavedBy(save, now);
        var order = update.Job.Protection! with { SnapshotAt = saved.NoRollback is null ? saved.Snapshot?.At : null };

        // A VM is never isolated.
        if (saved.Snapshot is not null && order.Policy.Rollback is not RollbackRule.WithData)
        {
            saved = saved with { NoRollback = saved.NoRollback ?? Evidence.ClientsMayHaveWritten };
        }

        return update with
        {
            Job = (PatchJob)update.Job with { StartBy = startBy, Part = part, Protection = order },
            Vm = this with { Saved = saved },
        };
    }

    /// <summary>Adds what the host has made to the update's end.</summary>
    public JobReport Whole(JobReport end)
    {
        if (Saved is null)
        {
            return end;
        }

        if (end.Evidence is not { } probes || !probes.IsSound())
        {
            return end with { Evidence = Saved };
        }

        var evidence = Saved with
        {
            Before = probes.Before,
            Failed = probes.Failed,
            InDoubt = probes.InDoubt,
            Watched = probes.Watched,
            Repair = probes.Repair,
            NoRollback = probes.NoRollback ?? Saved.NoRollback,
        };
        return end with { Evidence = evidence };
    }

    /// <summary>Keeps an end that calls for a rollback; null for any other.</summary>
    public VmProtection? Keep(JobReport end)
    {
        if (end.Evidence is not { Snapshot: not null, NoRollback: null } evidence || !evidence.LeavesUnhealthy())
        {
            return null;
        }

        return this with { Failed = Shortened(end) };
    }

    /// <summary>Keeps an end that has to wait for the command after the update.</summary>
    public VmProtection Await(JobReport end) => this with { Ending = Shortened(end) };

    /// <summary>The host's rollback.</summary>
    public OutboxEntry RollBack(OutboxEntry update, DateTimeOffset now)
    {
        var seconds = (Failed!.CompletedAt - Failed.StartedAt)?.TotalSeconds ?? 0;
        var after = (update.Job as PatchJob)?.CommandAfter;
        var afterSeconds = after is null ? 0 : after.TimeoutSeconds ?? UpdateCommand.UsualSeconds;
        var limitedSeconds = Math.Clamp(seconds, 0, update.Job.TimeoutSeconds + afterSeconds);
        TimeSpan? took = null;
        if (Failed.ExitCode is not null)
        {
            took = TimeSpan.FromSeconds(limitedSeconds);
        }

        var snapshot = Saved!.Snapshot!;
        var startBy = update.Job.Protection!.Policy.RollbackBy(snapshot, took);
        var job = new RollBackGuest(UpdateLedger.VmRollbackOf(update.Job.Id), Seconds, Vmid, snapshot.Name) { StartBy = startBy };
        return OnHost(update, job, now);
    }

    /// <summary>The probes in the VM after the rollback.</summary>
    public OutboxEntry Probe(OutboxEntry update, DateTimeOffset now)
    {
        var operation = update.Operation;
        var target = new OperationTarget(operation.Cluster, operation.Node, operation.Name, null, null, update.Agent, default);
        var order = update.Job.Protection! with { Before = Failed!.Evidence!.Before };
        var job = new Diagnose(update.Job.Id.Derive("probe"), Seconds, null) { Protection = order };
        return target.Protect(job, now).From(operation.Origin);
    }

    /// <summary>The update's end after its rollback; null while that or the probes are still waited for.</summary>
    public JobReport? End(OperationRecord back, OperationRecord? probed, DateTimeOffset now)
    {
        if (!back.Status.IsFinal())
        {
            return null;
        }

        if (probed is not null && !probed.Status.IsFinal() && now - probed.CreatedAt < HandOverTimeout)
        {
            return null;
        }

        var outcome = back.Evidence ?? new() { NoRollback = back.Failure?.Message };
        IReadOnlyList<ProbeResult> inside = [];
        if (probed is not null)
        {
            inside = probed.Evidence?.StillFailing ?? [CheckId.Machine.FailWith("its agent has not answered")];
        }

        var withProbes = outcome with { StillFailing = [.. outcome.StillFailing ?? [], .. inside] };
        return Failed! with { Evidence = Failed.Evidence!.After(withProbes) };
    }

    /// <summary>The host's job that keeps an update's snapshot, or lets the kept ones go.</summary>
    public OutboxEntry Settle(OutboxEntry after, JobId update, bool keep, bool prune, DateTimeOffset now) =>
        OnHost(after, new SettleSnapshots(after.Job.Id.Derive("settle"), Seconds, Vmid, update, keep) { Prune = prune }, now);

    /// <summary>What the host does with the snapshots after an update; null when they stay as they are.</summary>
    /// <param name="update">The update's entry.</param>
    /// <param name="ended">Its end.</param>
    /// <param name="keepsEarlier">True while this update or an earlier one is not known to be good.</param>
    /// <param name="now">When.</param>
    public OutboxEntry? Afterwards(OutboxEntry update, OperationRecord ended, bool keepsEarlier, DateTimeOffset now)
    {
        if ((Saved?.Snapshot ?? Saved?.Backup) is not null && ended.Evidence?.LeavesUnhealthy() is true)
        {
            return Settle(update, update.Job.Id, keep: true, prune: false, now);
        }

        var wentWell = ended.Status is OperationStatus.Succeeded || ended.HasOnlyLeftOpen;
        var neverBegan = ended is { StartedAt: null, CancelRequested: true };
        if (Saved?.Snapshot is null || !(wentWell || neverBegan))
        {
            return null;
        }

        var changed = ended.Findings is not (null or { Packages: [], Removed: [], ServicesRestarted: null or [] });
        if (changed && keepsEarlier)
        {
            return null;
        }

        var job = new PruneSnapshots(update.Job.Id.Derive("prune"), Seconds, Vmid, update.Job.Id, changed);
        return OnHost(update, job, now);
    }

    private static JobReport Shortened(JobReport end) => end with { StandardError = new([.. end.StandardError.TakeLast(KeptErrors)]) };

    private static Evidence SavedBy(OperationRecord save, DateTimeOffset now)
    {
        if (save.Evidence is not { } made)
        {
            return new() { Unprotected = save.Failure?.Message ?? "the host's answer cannot be read" };
        }

        if (made.Unprotected is null && now - save.CompletedAt > HandOverTimeout)
        {
            return new() { Unprotected = "the VM's agent was disconnected for too long" };
        }

        return made;
    }

    private OutboxEntry OnHost(OutboxEntry update, Job job, DateTimeOffset now, bool keepsEarlier = false)
    {
        var inside = update.Job.Protection!;
        var order = new ProtectionOrder(inside.Policy with { Probes = null }, inside.Owner)
        {
            FromOutside = true,
            KeepsEarlier = keepsEarlier,
            HoldsServer = inside.HoldsServer,
        };
        var host = new OperationTarget(Cluster, Node, update.Operation.Name, Vmid, GuestType.Qemu, null, default);
        return host.Protect(job with { Protection = order }, now).From(update.Operation.Origin);
    }
}
