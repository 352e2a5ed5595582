using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Updates;

/// <summary>The command after an update, in a guest that has gone back to the state that the command before has left.</summary>
internal sealed class OwedCommand(CommandOwed? owed, UpdateRuns runs)
{
    private const string NotRun = "the guest is as the command before the update left it, and the command after it has not run: "
        + "run that in the guest yourself";

    /// <summary>How it has ended; null while it has not run.</summary>
    public CommandRun? Ended { get; private set; }

    /// <summary>The job that a VM's own agent gets when the update's own job can't run the command after.</summary>
    public static async Task Conclude(PatchJob job, JournalEntry entry, UpdateRuns runs)
    {
        var (update, _) = job.Part!;
        var prepared = entry.EndOf(UpdatePart.PreparationOf(update));
        var hasRun = entry.EndOf(update)?.Commands?.Any(run => run.When is CommandMoment.After) is true;
        var isRolledBack = job.Part.Result is UpdateResult.RolledBack;
        var isOwed = isRolledBack || (prepared is { HandOver: not null, Commands: [_, ..] } && !hasRun);
        if (job.CommandAfter is null || !isOwed)
        {
            entry.Finish(JobOutcome.Succeeded, null);
            return;
        }

        var (after, _) = await runs.After(job, job.Part.Result ?? UpdateResult.Failed);
        runs.Log.Save();
        var outcome = after.Succeeded ? JobOutcome.Succeeded : JobOutcome.Failed;
        entry.Finish(new JobEnd(outcome, after.Failure(), after.ExitCode, runs.StartedAt, default)
        {
            Code = after.Succeeded ? null : JobCode.CommandAfterFailed,
            Commands = [after],
        });
    }

    /// <summary>Runs it in a guest that a person has taken back, once.</summary>
    public async Task Run(PveGuest guest)
    {
        if (owed?.Command is not { } command || Ended is not null)
        {
            return;
        }

        var script = new ScriptReference("command.sh", string.Empty);
        var job = Of(owed.Update, guest.Vmid, (await guest.Read()).Type, script) with
        {
            AllowsCommands = true,
            CommandAfter = command,
            Source = owed.Source,
        };
        (Ended, _) = await runs.After(job, UpdateResult.RolledBack);
    }

    /// <summary>What a person must know after the rollback; null when nothing is owed.</summary>
    public string? Warning(Evidence done)
    {
        if (owed is null || !done.RolledBack)
        {
            return null;
        }

        return Ended is null ? NotRun : Ended.Failure();
    }

    private static PatchJob Of(JobId update, Vmid vmid, GuestType type, ScriptReference script) => type is GuestType.Lxc
        ? new PatchGuest(update, UpdateCommand.UsualSeconds, vmid, PatchMode.Apply, [], script)
        : new PatchVm(update, UpdateCommand.UsualSeconds, vmid, PatchMode.Apply, [], script);
}
