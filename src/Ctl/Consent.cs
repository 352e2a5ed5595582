using System.CommandLine;

namespace NannyOrleans.Ctl;

/// <summary>The question before something is changed on machines.</summary>
internal static class Consent
{
    private const int RoomForAnswer = 4;

    public static Option<bool> Yes { get; } = new("--yes", "-y") { Description = "Do not ask.", Arity = ArgumentArity.Zero };

    /// <summary>Whether there is a terminal to ask on.</summary>
    public static bool CanAsk => !Console.IsInputRedirected && !Console.IsErrorRedirected;

    /// <summary>Refuses a command that would have to ask where there is nobody to answer, before it has done anything.</summary>
    public static void MustBePossible(ParseResult parsed)
    {
        if (!parsed.GetValue(Yes) && !CanAsk)
        {
            throw CtlFailure.Usage(
                $"{parsed.CommandResult.Command.Name} asks before it changes anything, but there is no terminal. Nothing was done. "
                + "Add --yes to go on without a question.");
        }
    }

    /// <summary>Whether a person, or <c>--yes</c>, agrees. The question is no part of the output.</summary>
    public static bool IsGiven(ParseResult parsed, string question)
    {
        MustBePossible(parsed);
        return parsed.GetValue(Yes) || Ask(question);
    }

    /// <summary>Whether the person at the terminal agrees.</summary>
    public static bool Ask(string question)
    {
        var width = Console.WindowWidth > RoomForAnswer ? Console.WindowWidth - RoomForAnswer : int.MaxValue;
        Console.Error.Write(string.Join('\n', WordWrap.Lines($"{Safe.Line(question)} [y/N]", width)) + " ");
        if (Console.ReadLine()?.Trim() is ['y' or 'Y', ..])
        {
            return true;
        }

        Console.Error.WriteLine("Nothing was changed.");
        return false;
    }
}
