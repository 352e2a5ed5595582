using System.Globalization;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

/// <summary>A job that is one command: what it is to bring about can be seen, before the command and after it.</summary>
internal interface IHostCommand
{
    /// <summary>The command's name in a person's words, such as <c>pct migrate</c>.</summary>
    string Name { get; }

    /// <summary>What its exit code says of the world.</summary>
    ExitCodeMeaning Meaning { get; }

    /// <summary>Whether it is ended when the job's time is over. What works on guests is not: half a migration is worse than a late one.</summary>
    bool IsEndedWhenLate { get; }

    /// <summary>Looks whether all is as asked already, and what to run when it is not.</summary>
    Task<CommandLook> Look(CancellationToken cancellationToken);
}

/// <summary>What an exit code says.</summary>
internal enum ExitCodeMeaning
{
    /// <summary>0 is done. With any other code the world may be as asked all the same, and then it is done, too.</summary>
    Done,

    /// <summary>Nothing by itself: what counts is how the world is.</summary>
    Nothing,

    /// <summary>0 and a world that is as asked are done; any other code is a failure, wherever it has got to.</summary>
    Required,

    /// <summary>Only that its work is over: <c>pvesh create</c> waits for its task, and ends with 0 also when that has failed.</summary>
    Ended,
}

/// <summary>One look at the world.</summary>
/// <param name="AsAsked">Whether it is as asked; null when that cannot be told.</param>
/// <param name="Problem">Why the command may not be run, or why it cannot be told how the world is.</param>
/// <param name="Command">What to run; null with a problem, and when it is as asked.</param>
internal sealed record CommandLook(bool? AsAsked, Cause? Problem, IReadOnlyList<string>? Command)
{
    /// <summary>It is as asked.</summary>
    public static CommandLook Done { get; } = new(true, null, null);

    /// <summary>It is not as asked, and this may not be changed.</summary>
    public static CommandLook Refused(Cause why) => new(false, why, null);

    /// <summary>Nobody can tell.</summary>
    public static CommandLook Unknown(string why) => new(null, Cause.Unknown(why), null);

    /// <summary>It is not as asked, and this changes it.</summary>
    public static CommandLook Run(params IReadOnlyList<string> command) => new(false, null, command);
}

/// <summary>How a command that was begun is seen to have ended.</summary>
internal static class HostCommandVerdict
{
    /// <summary>The end; null while there is none.</summary>
    /// <param name="command">The command.</param>
    /// <param name="seen">How it is.</param>
    /// <param name="world">How the world is; null while the command runs.</param>
    public static SeenEnd? Of(IHostCommand command, CommandSeen seen, CommandLook? world)
    {
        if (seen.Runs || world is null)
        {
            return seen.IsLate ? Late($"{command.Name} still runs") : null;
        }

        var still = world.Problem?.Text ?? "the requested state was not reached";
        switch (seen)
        {
            case { ExitCode: 0 } when world.AsAsked is true || command.Meaning is ExitCodeMeaning.Done:
                return new(JobOutcome.Succeeded, null);
            case { ExitCode: 0 } when command.Meaning is ExitCodeMeaning.Ended && world.AsAsked is false:
                var said = CommandWords.Of(seen.Output, seen.Error);
                return SeenEnd.Of(new Cause(JobCode.CommandFailed, $"{command.Name} had no effect: {said}"));
            case { ExitCode: 0 }:
                return seen.IsLate ? Late($"{command.Name} succeeded, but {still}") : null;
            case { ExitCode: { } code }:
                var words = $"{command.Name}: exit code {code.ToString(CultureInfo.InvariantCulture)}: {CommandWords.Of(seen.Output, seen.Error)}";
                return (world.AsAsked, command.Meaning) switch
                {
                    (true, ExitCodeMeaning.Required) =>
                        SeenEnd.Of(new Cause(JobCode.CommandFailed, $"{words}; it took effect anyway")),
                    (true, _) => new(JobOutcome.Succeeded, words),
                    _ => IsTimeout(command, seen) ? Late(words) : SeenEnd.Of(new Cause(JobCode.CommandFailed, words)),
                };
            case var _ when world.AsAsked is true:
                return new(JobOutcome.Succeeded, seen.AnotherBoot ? "the host itself was rebooted meanwhile" : null);
            case { AnotherBoot: true } when world.AsAsked is false:
                return SeenEnd.Of(new Cause(JobCode.HostRebooted, $"the host itself was rebooted while {command.Name} ran, and {still}"));
            default:
                // Its worker may go on without it.
                return seen.IsLate ? Late($"{command.Name} was ended from outside, and {still}") : null;
        }
    }

    private static SeenEnd Late(string what) => SeenEnd.Of(new Cause(JobCode.Timeout, $"timeout: {what}"));

    // What pct and qm say of a guest that did not stop in the time it was given.
    private static bool IsTimeout(IHostCommand command, CommandSeen seen) => (seen.IsLate && command.IsEndedWhenLate)
        || seen.Error.Contains("container did not stop", StringComparison.Ordinal) || seen.Error.Contains("powerdown failed - got timeout", StringComparison.Ordinal);
}
