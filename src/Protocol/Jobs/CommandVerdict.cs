using NannyOrleans.Protocol.Applications;

namespace NannyOrleans.Protocol.Jobs;

/// <summary>What a failed command after an update makes of the update's end. The agent asks, and for a VM's own agent the server.</summary>
public static class CommandVerdict
{
    /// <summary>The message of an update that fails for its command; null when the update's own end stands.</summary>
    /// <param name="command">The command after the update.</param>
    /// <param name="run">How it has ended; null when it was not due.</param>
    /// <param name="outcome">How the update has ended.</param>
    /// <param name="code">The update's own code.</param>
    /// <param name="detail">The update's own message.</param>
    public static string? Of(UpdateCommand? command, CommandRun? run, JobOutcome outcome, string? code, string? detail)
    {
        if (run?.Failure() is not { } failure || command?.OnFailure is CommandFailure.Warn)
        {
            return null;
        }

        if (outcome is JobOutcome.Succeeded)
        {
            return failure;
        }

        // These ends raise no alert, and somebody has to look at the guest.
        var isQuiet = outcome is JobOutcome.Cancelled
            || code is JobCode.TooLate or JobCode.Locked or JobCode.HaMoving or JobCode.NotOnNode or JobCode.ContainerNotRunning;
        return isQuiet ? $"{failure}; the update: {detail}" : null;
    }
}
