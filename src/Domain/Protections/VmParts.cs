using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Protections;

/// <summary>
/// The jobs of a VM's own agent around its update. The download and the command before must come before the snapshot, which the VM's host
/// makes: so they are a job of their own. Another job runs the command after, where the update's own job can't.
/// </summary>
public static class VmParts
{
    /// <summary>True for an update that has work to do before its snapshot.</summary>
    public static bool NeedsPreparation(OutboxEntry update) =>
        update.Job is PatchJob { HasStages: true } or PatchJob { DownloadsFirst: true } or PatchJob { CommandBefore: not null };

    /// <summary>True for the jobs that are queued before an update that waits for them.</summary>
    public static bool IsPart(Job job) => job is PatchJob { Part.Step: UpdateStep.Prepare or UpdateStep.Conclude };

    /// <summary>The job before the snapshot.</summary>
    public static OutboxEntry Prepare(OutboxEntry update, DateTimeOffset now)
    {
        var job = (PatchJob)update.Job;
        var part = job with { Id = UpdatePart.PreparationOf(job.Id), Part = new(job.Id, UpdateStep.Prepare) };
        return Inside(update, part, "Preparation of an update", now);
    }

    /// <summary>The job that runs the command after. It is never too late for that.</summary>
    /// <param name="update">The update.</param>
    /// <param name="result">One of <see cref="UpdateResult"/>.</param>
    /// <param name="now">When.</param>
    public static OutboxEntry Conclude(OutboxEntry update, string result, DateTimeOffset now)
    {
        var job = (PatchJob)update.Job;
        var part = job with { Id = job.Id.Derive("conclude"), Part = new(job.Id, UpdateStep.Conclude) { Result = result }, StartBy = null };
        return Inside(update, part, "Command after an update", now);
    }

    /// <summary>
    /// Queues a part just before its update, which holds back all that comes after it. The same id again changes nothing.
    /// </summary>
    public static NodeState Enqueue(NodeState node, OutboxEntry part, OutboxEntry update)
    {
        if (NodeMachine.Find(node, part.Job.Id) is not null)
        {
            return node;
        }

        var earlier = node.Outbox.TakeWhile(entry => entry.Job.Id != update.Job.Id).ToArray();
        return node with { Outbox = [.. earlier, part, .. node.Outbox.Skip(earlier.Length)] };
    }

    /// <summary>True when a preparation has left its update ready for the snapshot.</summary>
    public static bool IsReady(OperationRecord prepared) => prepared is { Status: OperationStatus.Succeeded, Evidence.Before: not null };

    /// <summary>The end of an update whose preparation has failed, or has found nothing to install.</summary>
    public static JobReport EndOf(OutboxEntry update, OperationRecord prepared, OperationOutput? output)
    {
        var outcome = prepared.Status switch
        {
            OperationStatus.Succeeded => JobOutcome.Succeeded,
            OperationStatus.Cancelled => JobOutcome.Cancelled,
            OperationStatus.Failed => JobOutcome.Failed,
            _ => JobOutcome.Interrupted,
        };
        return new(update.Job.Id, outcome, prepared.Failure?.Message)
        {
            Code = prepared.Failure?.Code,
            ExitCode = prepared.ExitCode,
            StandardOutput = output?.StandardOutput ?? string.Empty,
            StandardError = output?.StandardError ?? string.Empty,
            Warning = prepared.Warning,
            Evidence = prepared.Evidence,
            Commands = prepared.Commands,
            StartedAt = prepared.StartedAt,
            CompletedAt = prepared.CompletedAt,
        };
    }

    /// <summary>True when the command before may have begun, and an update's end does not show that the one after has run.</summary>
    public static bool OwesCommand(OutboxEntry update, JobReport end) =>
        update is { Vm: { IsPreparing: true, Failed: null }, Job: PatchJob { CommandBefore: not null, CommandAfter: not null } }
        && CommandRun.Sound(end.Commands)?.Any(run => run.When is CommandMoment.After) is not true;

    /// <summary>True while the job that runs the command after is waited for. It stays queued when that time is over.</summary>
    public static bool IsAwaited(OutboxEntry update, OperationRecord concluded, DateTimeOffset now)
    {
        var seconds = ((PatchJob)update.Job).CommandAfter!.TimeoutSeconds ?? UpdateCommand.UsualSeconds;
        return !concluded.Status.IsFinal() && now - concluded.CreatedAt < VmProtection.HandOverTimeout + TimeSpan.FromSeconds(seconds);
    }

    /// <summary>Adds what a preparation did to the end of an update whose own job has not said it.</summary>
    public static JobReport WithPreparation(JobReport end, OperationRecord? prepared, OperationOutput? output)
    {
        if (end.Commands is not null || end.StandardError is not "")
        {
            return end;
        }

        return end with { Commands = prepared?.Commands, StandardError = output?.StandardError ?? string.Empty };
    }

    /// <summary>Adds how the job that runs the command after has ended to the update's end.</summary>
    public static JobReport WithConclusion(OutboxEntry update, JobReport end, OperationRecord concluded, OperationOutput? output)
    {
        var when = update.Vm!.Failed is null ? CommandMoment.After : CommandMoment.AfterRollback;
        if (RunOf(concluded, when) is not { } run)
        {
            return end;
        }

        var whole = end with { Commands = [.. end.Commands ?? [], run], StandardError = end.StandardError + output?.StandardError };
        var command = ((PatchJob)update.Job).CommandAfter;
        if (when is CommandMoment.After && CommandVerdict.Of(command, run, end.Outcome, end.Code, end.Detail) is { } detail)
        {
            return whole with { Outcome = JobOutcome.Failed, Code = JobCode.CommandAfterFailed, Detail = detail };
        }

        string?[] warnings = [run.Failure(), end.Warning];
        return whole with { Warning = string.Join("; ", warnings.OfType<string>()) };
    }

    // Null when the agent has found that the command before never began.
    private static CommandRun? RunOf(OperationRecord concluded, CommandMoment when)
    {
        if (concluded.Commands is [var run, ..])
        {
            return run;
        }

        if (concluded.Status is OperationStatus.Succeeded)
        {
            return null;
        }

        var problem = concluded.Failure?.Message ?? $"the VM's agent has not answered; task {concluded.Id} runs it when the agent is back";
        return new(when, Succeeded: false) { Problem = problem[..Math.Min(problem.Length, CommandRun.MaxProblem)] };
    }

    private static OutboxEntry Inside(OutboxEntry update, PatchJob job, string reason, DateTimeOffset now)
    {
        var operation = update.Operation;
        var target = new OperationTarget(operation.Cluster, operation.Node, operation.Name, null, null, operation.Agent, default);
        var entry = target.Protect(job, now).From(operation.Origin);
        return entry with { Operation = entry.Operation with { Reason = reason } };
    }
}
