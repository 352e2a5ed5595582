using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Protections;

/// <summary>Which jobs get the commands before and after an update. The commands are in jobs alone, never in an operation.</summary>
public static class UpdateCommands
{
    /// <summary>
    /// Gives an installation the commands of its guest, or refuses it where they may not run: it never goes without them.
    /// </summary>
    public static Outcome<OutboxEntry> Apply(OutboxEntry entry, GuestSettings settings)
    {
        if (entry.Job is not PatchJob job || entry.Operation is not { Mode: PatchMode.Apply, IsOfHost: false }
            || settings is { Before: null, After: null })
        {
            return entry;
        }

        if (settings.AllowCommands is not true)
        {
            return new Refusal(JobCode.CommandsNotAllowed,
                $"A command is set to run before or after each update of {entry.Operation.Name}, but commands are not allowed there. "
                + "An administrator can set allow_commands in the guest settings of this guest or its group, or remove the command.");
        }

        return entry with { Job = job with { AllowsCommands = true, CommandBefore = settings.Before, CommandAfter = settings.After } };
    }

    /// <summary>Has a rollback by hand run the command after the update, if a command ran before its snapshot or backup.</summary>
    /// <param name="rollback">The rollback, ready to be queued.</param>
    /// <param name="option">What it goes back to.</param>
    /// <param name="settings">The guest's settings of today.</param>
    /// <param name="hasOwnAgent">True for a VM with an agent inside. Its host runs nothing in it.</param>
    public static OutboxEntry AfterRollback(OutboxEntry rollback, RollbackOption option, GuestSettings settings, bool hasOwnAgent)
    {
        if (option.Update is not { } update || !HasRunBefore(update, option.Point))
        {
            return rollback;
        }

        var job = (RollBackGuest)rollback.Job;
        var mayRun = settings.AllowCommands is true && !hasOwnAgent && !job.Protection!.FromOutside;
        return rollback with { Job = job with { Owed = new(update.Id, update.Source) { Command = mayRun ? settings.After : null } } };
    }

    private static bool HasRunBefore(OperationRecord update, RestorePoint point)
    {
        var isItsOwn = RestorePoint.UpdateOf(point.Name) == update.Id || update.Evidence?.Backup?.Name == point.Name;
        return isItsOwn && update.Commands?.Any(run => run.When is CommandMoment.Before) is true;
    }
}
