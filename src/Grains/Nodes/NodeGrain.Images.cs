using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Grains.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Nodes;

// Machines share the manifests that they have read. That only saves requests, so no job fails or waits because it does not work.
internal sealed partial class NodeGrain
{
    private IManifestsGrain Manifests => GrainFactory.GetGrain<IManifestsGrain>(0);

    // Read when the job is sent: the check before it has ended a moment ago. Null while another check of its images goes first.
    private async Task<Job?> WithManifests(Job job, OutboxEntry entry)
    {
        var operation = entry.Operation;
        if (job is not PatchJob patch || !UpdateSourceKind.Of(operation.Source).AsksRegistries || entry.LastOutcome is not null)
        {
            return job;
        }

        try
        {
            var updates = operation.Vmid is { } vmid ? (await Guest(vmid).Get()).Updates : Latest.Updates;
            var takesTurns = operation.Work is WorkKind.Check && !entry.CancelRequested;
            var facts = await Manifests.Begin(new(job.Id, takesTurns, RunningImage.Of(updates.Of(operation.Source))));
            if (facts is null)
            {
                SendSoon();
                return null;
            }

            return facts is [] ? job : patch with { Manifests = facts };
        }
        catch (Exception failure)
        {
            LogManifestsNotShared(logger, job.Id, failure.Message);
            return job;
        }
    }

    private async Task ShareManifests(OperationRecord ended, JobReport report)
    {
        if (!UpdateSourceKind.Of(ended.Source).AsksRegistries)
        {
            return;
        }

        try
        {
            await Manifests.End(new(ended.Id, ended.Status is OperationStatus.Succeeded, ReportedManifests.Read(report.StandardOutput)));
        }
        catch (Exception failure)
        {
            LogManifestsNotShared(logger, ended.Id, failure.Message);
        }
    }

    [LoggerMessage(1061, LogLevel.Warning, "Job {Job} shares no manifests with other machines: {Reason}", EventName = "ManifestsNotShared")]
    private static partial void LogManifestsNotShared(ILogger logger, JobId job, string reason);
}
