using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Grains.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Nodes;

/// <summary>Shares image manifests between machines. That only saves requests, so a failure here never fails or delays a job.</summary>
internal sealed partial class ManifestSharing(NodeLedgers ledgers, DispatchTimer retry, IGrainFactory grains, ILogger logger)
{
    private IManifestsGrain Manifests => grains.GetGrain<IManifestsGrain>(0);

    /// <summary>Adds the known manifests just before a job is sent, so that it gets those of a check that has only just ended.</summary>
    /// <returns>Null while another check of the same images goes first.</returns>
    public async Task<Job?> AddKnownManifests(Job job, OutboxEntry entry)
    {
        var operation = entry.Operation;
        if (job is not PatchJob patch || !UpdateSourceKind.Of(operation.Source).AsksRegistries || entry.LastOutcome is not null)
        {
            return job;
        }

        try
        {
            var updates = await ledgers.Read(operation);
            var takesTurns = operation.Work is WorkKind.Check && !entry.CancelRequested;
            var facts = await Manifests.Begin(new(job.Id, takesTurns, RunningImage.Of(updates.Of(operation.Source))));
            if (facts is null)
            {
                retry.Schedule();
                return null;
            }

            return facts is [] ? job : patch with { Manifests = facts };
        }
        catch (Exception failure)
        {
            LogNotShared(logger, job.Id, failure.Message);
            return job;
        }
    }

    public async Task Publish(OperationRecord ended, JobReport report)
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
            LogNotShared(logger, ended.Id, failure.Message);
        }
    }

    [LoggerMessage(1061, LogLevel.Warning, "Job {Job} shares no manifests with other machines: {Reason}", EventName = "ManifestsNotShared")]
    private static partial void LogNotShared(ILogger logger, JobId job, string reason);
}
