using Microsoft.Extensions.Logging;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Telemetry;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Nodes;

/// <summary>
/// Records a job's progress or result. The job leaves the outbox only after its operation and ledger have stored the result, so that
/// after a crash in between the agent, which got no answer, reports it again.
/// </summary>
internal sealed class JobResultRecorder(
    NodeStore store,
    NodeLedgers ledgers,
    BadUpdateHolds holds,
    ManifestSharing manifests,
    VmUpdateSteps vmSteps,
    HostRebootChecks rebootChecks,
    JobFollowUps followUps,
    JobProtection protection,
    IGrainFactory grains,
    ILogger logger)
{
    /// <summary>Records a report. Idempotent.</summary>
    /// <param name="entry">The job.</param>
    /// <param name="report">Its progress or result.</param>
    /// <param name="reporter">The agent to name in the audit log; null if the server has created the report.</param>
    public async Task<TakenReport> Record(OutboxEntry entry, JobReport report, AgentId? reporter = null)
    {
        if (await vmSteps.TryDeferEnd(entry, report))
        {
            return new(null);
        }

        Reporter.Is(report.Outcome.IsFinal() ? reporter : null); // Only results are audited, and every grain call copies this value.
        using var scope = OperationScope.Begin(logger, entry.Operation);
        using var trace = Traces.Reported(entry, report);

        // The hold comes before the operation shows its result, so that an immediate retry can't install the same versions.
        await holds.HoldIfBlamed(entry, report);
        report = HostRebootChecks.AddStoppedGuestsWarning(entry, report);
        var operation = await UpdateOperation(entry, report);
        if (!report.Outcome.IsFinal())
        {
            return new(null);
        }

        NodeLog.Ended(logger, store.Key, report.Id, operation.Status);
        await manifests.Publish(operation, report);
        await followUps.HandleHealthCheck(entry, operation);
        await followUps.BlockUndoneVersions(operation, report);
        var taken = await ledgers.Record(await protection.AddToReboot(operation));
        await followUps.HandleResult(entry, operation);
        await rebootChecks.DropChecksIfNotStarted(entry, report);
        await followUps.QueueCheckAfter(operation);
        await store.Save(NodeMachine.Close(store.State, report.Id));
        if (operation.Campaign is not null)
        {
            await grains.GetGrain<IClusterPatchOrchestrator>(store.Key.Cluster.Value).Look();
        }

        return taken;
    }

    /// <summary>Shows on a job's operation what it is waiting for.</summary>
    public Task RecordWaiting(OutboxEntry entry, string awaited) => Record(entry, new(entry.Job.Id, JobOutcome.Accepted, awaited));

    /// <summary>Fails a job that the server has refused at its turn.</summary>
    public Task RecordRefusal(OutboxEntry entry, Refusal refusal) =>
        Record(entry, new(entry.Job.Id, JobOutcome.Failed, refusal.Message) { Code = refusal.Code });

    private async Task<OperationRecord> UpdateOperation(OutboxEntry entry, JobReport report)
    {
        var operation = grains.GetOperation(report.Id);
        if (await operation.Report(report) is { } updated)
        {
            return updated;
        }

        // The server crashed between storing the job and opening its operation.
        await operation.Open(entry.Operation);
        return await operation.Report(report) ?? throw new InvalidOperationException($"Operation {report.Id} was opened and is not there.");
    }
}
