using System.Globalization;
using System.Text.Json;
using NannyOrleans.Agent.Diagnoses;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

/// <summary>Examines a guest or the machine. Nothing is changed by it, so after a restart of the agent it is simply done again.</summary>
internal sealed class DiagnoseHandler(Host host, Doctor doctor, TimeProvider clock) : IJobHandler<Diagnose>
{
    /// <inheritdoc/>
    public async Task Run(Diagnose job, JournalEntry entry, JobProgress progress, CancellationToken stopping)
    {
        if (Refusal(job) is { } refusal)
        {
            entry.Fail(refusal);
            return;
        }

        if (entry.Started is null)
        {
            entry.Start(host.BootId());
        }

        progress.Running();
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(job.TimeoutSeconds), clock);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stopping, progress.Cancelled, deadline.Token);
        try
        {
            if (job.UpgradeCheck)
            {
                await CheckUpgrade(job, entry, ended.Token);
                return;
            }

            var (diagnosis, problem) = await Examine(job, ended.Token);
            if (diagnosis is null)
            {
                entry.Fail(Cause.Unknown(problem!));
                return;
            }

            // Where a program's output would be: reports take it from there.
            DurableFile.Write(entry.Run.StandardOutput, JsonSerializer.SerializeToUtf8Bytes(diagnosis, ProtocolJson.Default.Diagnosis));
            entry.Finish(JobOutcome.Succeeded, null);
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested && progress.Cancelled.IsCancellationRequested)
        {
            entry.Finish(JobOutcome.Cancelled, "cancelled during the diagnosis; nothing was changed");
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested && deadline.IsCancellationRequested)
        {
            entry.Fail(new(JobCode.Timeout, $"timeout: the checks took longer than {job.TimeoutSeconds.ToString(CultureInfo.InvariantCulture)} s"));
        }
    }

    private async Task CheckUpgrade(Diagnose job, JournalEntry entry, CancellationToken cancellationToken)
    {
        var limit = TimeSpan.FromSeconds(job.TimeoutSeconds);
        if (await new UpgradeChecker(host).Run(entry.Run.StandardOutput, limit, cancellationToken) is { } cause)
        {
            entry.Fail(cause);
            return;
        }

        entry.Finish(JobOutcome.Succeeded, null);
    }

    private async Task<(Diagnosis? Diagnosis, string? Problem)> Examine(Diagnose job, CancellationToken cancellationToken)
    {
        try
        {
            return job.Changelog is { } package
                ? (await doctor.Changelog(job.Vmid, package, cancellationToken), null)
                : (await doctor.Examine(job.Vmid, job.ExpectedFamily, cancellationToken, job.Repository), null);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // Whatever a guest's answer does to a reader: it must not be asked again every half minute for ever.
            return (null, $"the checks could not be made: {PlainText.Of(e.Message)}");
        }
    }

    private static Cause? Refusal(Diagnose job) => job switch
    {
        { Vmid.Value: < Vmid.Smallest or > Vmid.Largest } => Cause.Invalid($"{job.Vmid} is not a vmid"),
        { TimeoutSeconds: < 1 or > 86400 } => Cause.Invalid($"a timeout of {job.TimeoutSeconds.ToString(CultureInfo.InvariantCulture)} s is not from 1 to 86400"),
        { Changelog: { } package } when !PackagePattern.IsName(package) => Cause.Invalid("the changelog's package is not a package name"),
        { UpgradeCheck: true, Vmid: not null } => Cause.Invalid("only a host has an upgrade check"),
        _ => null,
    };
}
