using System.Text;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Updates;

/// <summary>Downloads what is to be installed, while the guest does its work and before the time for a rollback begins.</summary>
internal sealed class Fetch : IUpdateStep
{
    public async Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        if (!update.HasStages || !update.GoesOn || update.Whole is not null)
        {
            return;
        }

        update.Show(UpgradeTitles.Download);
        await update.NoteBoot();
        var run = await update.Runs.Stage(update.Job with { Stage = "fetch" }, "Download");
        var end = run.End!;
        var document = EndReport.Of(run, end).StandardOutput;
        if (end.Outcome is not JobOutcome.Succeeded)
        {
            EndWith(update, Failure(end), StageResult.OfFailedFetch(document));
            return;
        }

        var plan = StageResult.Plan(document);
        if (plan is null)
        {
            update.Refuse(new(JobCode.ScriptFailed, "the script did not say what it has downloaded, so nothing was installed"));
        }
        else if (plan.Count > PackagePattern.MaxCount)
        {
            update.Refuse(new(JobCode.ScriptFailed, $"more than {PackagePattern.MaxCount} updates are pending; install them in parts"));
        }
        else if (plan is [])
        {
            EndWith(update, end, Encoding.UTF8.GetBytes(document));
        }
        else
        {
            update.Fetched = plan;
            update.Projects = ProjectPlan.Read(document, plan);
        }
    }

    /// <summary>Makes an interrupted download a failed one: it is known that nothing was installed, however it has ended.</summary>
    public static JobEnd Failure(JobEnd end)
    {
        if (end.Outcome is not JobOutcome.Interrupted)
        {
            return end;
        }

        return end with
        {
            Outcome = JobOutcome.Failed,
            Code = JobCode.Killed,
            Detail = "the download was interrupted; nothing was installed",
        };
    }

    /// <summary>Ends an update before its installation, which gets this document.</summary>
    public static void EndWith(ProtectedUpdate update, JobEnd end, byte[]? document)
    {
        if (update.Installation.End is null && document is not null)
        {
            DurableFile.Write(update.Installation.Run.StandardOutput, document);
        }

        update.EndEarly(end);
    }
}

/// <summary>Forbids the automatic rollback of projects whose data is not in the snapshot. The old program may refuse that data.</summary>
internal sealed class CheckShares : IUpdateStep
{
    public Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        if (update.GoesOn && ProjectPlan.WhyNoRollback(update.Projects, update.Policy) is { } reason)
        {
            update.Evidence = update.Evidence with { NoRollback = reason };
        }

        return Task.CompletedTask;
    }
}

/// <summary>Removes what a good update has replaced. The snapshot still has it.</summary>
internal sealed class Tidy : IUpdateStep
{
    public async Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        if (!update.HasStages || update.Whole is not null || !UpdateVerdict.MayTidy(update.Evidence, update.Effect, update.Outcome))
        {
            return;
        }

        var run = await update.Runs.Stage(update.Job with { Stage = "tidy", Versions = update.Fetched, StartBy = null }, "Cleanup");
        var end = run.End!;
        var document = EndReport.Of(run, end).StandardOutput;
        if (end.Outcome is not JobOutcome.Succeeded)
        {
            var reason = PlainText.Of(StageResult.Error(document) ?? end.Detail ?? "", 300);
            update.Warn($"what the update has replaced was not removed: {reason}");
        }
        else if (StageResult.Warnings(document) is [var first, ..])
        {
            update.Warn(PlainText.Of(first, 300));
        }
    }
}
