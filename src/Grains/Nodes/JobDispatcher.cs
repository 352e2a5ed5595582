using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.Telemetry;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Nodes;

/// <summary>Sends the jobs that are due to a node's agent.</summary>
internal sealed class JobDispatcher(
    NodeStore store,
    AgentConnection connection,
    AbandonedJobs abandoned,
    JobForwarder forwarder,
    JobRuleRefresher rules,
    VmUpdateCoordinator vmUpdates,
    ScriptCompatibility scripts,
    JobHolds holds,
    OwnerRollbackHolds ownerRollbacks,
    JobProtection protection,
    ManifestSharing manifests,
    DispatchTimer retry,
    NodeOptions options,
    Instruments instruments,
    IGrainFactory grains,
    ILogger logger)
{
    /// <summary>Does everything that the outbox says is due. Idempotent.</summary>
    /// <param name="opened">A job whose operation the caller is opening.</param>
    /// <param name="withCurrentHolds">A job to which the caller has just added the holds.</param>
    public async Task SendDue(JobId? opened = null, Job? withCurrentHolds = null)
    {
        if (NodeMachine.HasUnsent(store.State))
        {
            await abandoned.EndCancelled();
        }

        forwarder.StartForwarding();
        if (connection.Online is not null)
        {
            await rules.RefreshDueJobs();
        }

        await vmUpdates.Advance();
        if (connection.Online is not { } session)
        {
            return;
        }

        await store.Save(NodeMachine.Assign(store.State, options.GuestJobsAtOnce));
        foreach (var entry in NodeMachine.Due(store.State, options.GuestJobsAtOnce))
        {
            if (entry.Agent is not null && !session.Sent.Contains(entry.Job.Id) && !scripts.NeedsNewerApi(entry.Job))
            {
                await Send(session, entry, isOpened: entry.Job.Id == opened, hasHolds: ReferenceEquals(entry.Job, withCurrentHolds));
            }
        }

        // A held reboot blocks all other jobs, and the decision about it needs its operation.
        if (HeldReboots.AtItsTurn(store.State) is { } held && held.Job.Id != opened)
        {
            await grains.GetOperation(held.Job.Id).Open(held.Operation);
        }
    }

    private async Task Send(AgentConnection.Session session, OutboxEntry entry, bool isOpened, bool hasHolds)
    {
        using var scope = OperationScope.Begin(logger, entry.Operation);
        using var trace = Traces.Sending(entry);
        if (await TryPrepare(entry, isOpened, hasHolds) is not { } job)
        {
            return;
        }

        session.Sent.Add(entry.Job.Id);
        NodeLog.Sending(logger, store.Key, entry.Job.Id);
        await session.Observer.Run(job with { Campaign = entry.Operation.Campaign });
        instruments.Sent(entry.Operation);
    }

    // Returns null if the job has to wait for a retry.
    private async Task<Job?> TryPrepare(OutboxEntry entry, bool isOpened, bool hasHolds)
    {
        try
        {
            var withHolds = hasHolds ? entry : await holds.TryAddToQueued(entry);
            if (withHolds is null)
            {
                return null;
            }

            var completed = await ownerRollbacks.AddRecentVersions(await protection.Complete(withHolds), withHolds.Operation);
            var job = await manifests.AddKnownManifests(completed, withHolds);

            // Opening it here too repairs a crash between storing the job and opening its operation, before anything runs.
            if (job is not null && !isOpened)
            {
                await grains.GetOperation(entry.Job.Id).Open(entry.LastOutcome is null ? withHolds.Operation : entry.Operation);
            }

            return job;
        }
        catch (Exception failure)
        {
            // One job that can't be prepared must not block the others.
            NodeLog.NotSent(logger, store.Key, entry.Job.Id, failure);
            retry.Schedule();
            return null;
        }
    }
}
