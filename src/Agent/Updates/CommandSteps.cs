using NannyOrleans.Agent.Journal;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Updates;

/// <summary>Runs the command before the update. The snapshot then has what it leaves, such as a dump.</summary>
internal sealed class CommandBefore : IUpdateStep
{
    public async Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        if (update.Job.CommandBefore is not { } command || !update.GoesOn)
        {
            return;
        }

        await update.NoteBoot();
        var end = await update.Runs.Before(update.Job);
        if (UpdateRuns.NeverBegan(end))
        {
            update.EndEarly(end);
            return;
        }

        var run = UpdateRuns.Recorded(CommandMoment.Before, end);
        update.Commands.Add(run);
        if (run.Failure() is not { } failure)
        {
            return;
        }

        if (end.Outcome is JobOutcome.Cancelled)
        {
            update.EndEarly(end with { Detail = "cancelled during the command before the update; nothing was installed", ExitCode = null });
        }
        else if (command.OnFailure is CommandFailure.Warn)
        {
            update.Warn(failure);
        }
        else
        {
            update.Refuse(new(JobCode.CommandBeforeFailed, failure));
        }
    }
}

/// <summary>
/// A step during which the guest is as the command before has left it. The agent repeats a job after an unexpected error, without end.
/// This step is given up instead, so that the command after runs. That never happens while the installation may be running.
/// </summary>
/// <param name="name">Its name in the journal.</param>
/// <param name="step">The step.</param>
internal sealed class BetweenCommands(string name, IUpdateStep step) : IUpdateStep
{
    private const int MostErrors = 3;

    public async Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        if (!update.Journal.Has(ErrorName(MostErrors)))
        {
            try
            {
                await step.Run(update, stopping);
                return;
            }
            catch (Exception error) when (error is not TooLateException && !stopping.IsCancellationRequested && MayGiveUp(update))
            {
                var number = 1;
                while (update.Journal.Has(ErrorName(number)))
                {
                    number++;
                }

                await update.Journal.Once(ErrorName(number), PlainText.Of(error.Message, 300));
                if (number < MostErrors)
                {
                    throw;
                }
            }
        }

        GiveUp(update, await update.Journal.Once(ErrorName(MostErrors), string.Empty));
    }

    private static bool MayGiveUp(ProtectedUpdate update)
    {
        if (update.Job.CommandAfter is null || update.Installation is { Started: not null, End: null })
        {
            return false;
        }

        return update.Commands is not [] || (update.Runs.EndOfBefore is { } end && !UpdateRuns.NeverBegan(end));
    }

    private static void GiveUp(ProtectedUpdate update, string error)
    {
        if (update.Commands is [] && update.Runs.EndOfBefore is { } end)
        {
            update.Commands.Add(UpdateRuns.Recorded(CommandMoment.Before, end));
        }

        var problem = $"the agent had an error {MostErrors} times ({error}); its log has the details";
        if (update.Installation.Started is null)
        {
            update.Refuse(new(JobCode.StateUnknown, $"nothing was installed: {problem}"));
        }
        else
        {
            update.Warn(problem);
        }
    }

    private string ErrorName(int number) => $"{name}-error-{number}";
}

/// <summary>Runs the command after the update, however that has ended.</summary>
internal sealed class CommandAfter : IUpdateStep
{
    public async Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        if (update.Job.CommandAfter is null || update.Installation.End is not { } end)
        {
            return;
        }

        var isDue = update.Job.CommandBefore is null ? !UpdateRuns.NeverBegan(end) : update.Commands is not [];
        if (!isDue)
        {
            return;
        }

        var (run, took) = await update.Runs.After(update.Job, UpdateResult.Of(end.Outcome), boots: update.Restart is not null);
        update.Commands.Add(run);
        update.TimeOfCommandAfter = took;
    }
}

/// <summary>Goes on with an update that an earlier job of this agent has prepared, before the VM's host made the snapshot.</summary>
internal sealed class TakeOver : IUpdateStep
{
    public Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        if (update.Preparation is not { HandOver: { } handOver } prepared)
        {
            update.Refuse(new(JobCode.StateUnknown, "this agent has no record of the update's preparation, so nothing was installed"));
            return Task.CompletedTask;
        }

        update.Evidence = prepared.Evidence!;
        update.Fetched = handOver.Versions;
        update.Commands.AddRange(prepared.Commands ?? []);
        update.Warn(prepared.Warning);
        update.Runs.Log.Add(handOver.Log);
        return Task.CompletedTask;
    }
}
