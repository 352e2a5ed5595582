using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;

namespace NannyOrleans.Ctl;

/// <summary>The parser's help with our own list of commands: each under its first name only, and the root's below headings.</summary>
/// <param name="usual">The parser's help.</param>
internal sealed class Help(SynchronousCommandLineAction usual) : SynchronousCommandLineAction
{
    private const string ListTitle = "Commands:";

    // One word each, for the manual page. The last also has all commands that are not named here.
    private static readonly (string Title, string Commands)[] Headings =
    [
        ("Daily:", "status updates check install restart rolling-update task rollback hold cve"),
        ("Machines:",
            "machines clusters applications packages diagnose release restore-point probe accept edit release-upgrade upgrade-check"),
        ("Security:", "vulnerabilities risk advisories compliance audit"),
        ("Automation:",
            "setup schedule coverage freeze group protection guest-settings guest-agent update-commands script alert mute limit "
            + "notification"),
        ("Administration:", "login logout context host forget people tokens server export apply completion"),
    ];

    public override bool ClearsParseErrors => true;

    public static void Install(RootCommand root)
    {
        var option = root.Options.OfType<HelpOption>().Single();
        option.Action = new Help((SynchronousCommandLineAction)option.Action!);
    }

    public override int Invoke(ParseResult parseResult)
    {
        var output = parseResult.InvocationConfiguration.Output;
        using var written = new StringWriter();
        parseResult.InvocationConfiguration.Output = written;
        var exitCode = usual.Invoke(parseResult);
        parseResult.InvocationConfiguration.Output = output;

        var parts = written.ToString().Split($"\n{ListTitle}\n");
        output.Write(parts[0]);
        if (parts.Length is 1)
        {
            return exitCode;
        }

        var command = parseResult.CommandResult.Command;
        var labelWidth = command.Subcommands.Max(below => Label(below).Length);
        foreach (var (title, commands) in Sections(command))
        {
            output.Write($"\n{title}\n");
            foreach (var below in commands)
            {
                var description = command is RootCommand ? FirstSentence(below.Description!) : below.Description!;
                output.Write(Row(Label(below).PadRight(labelWidth), description));
            }
        }

        output.Write(command is RootCommand ? "\nFor all about one command, run: nannyctl COMMAND --help\n" : "\n");
        return exitCode;
    }

    private static IEnumerable<(string Title, Command[] Commands)> Sections(Command command)
    {
        if (command is not RootCommand)
        {
            yield return (ListTitle, [.. command.Subcommands]);
            yield break;
        }

        var left = command.Subcommands.ToList();
        foreach (var (title, names) in Headings)
        {
            var named = names.Split(' ').Select(name => left.Find(below => below.Name == name)).OfType<Command>().ToArray();
            left.RemoveAll(named.Contains);
            yield return (title, title == Headings[^1].Title ? [.. named, .. left] : named);
        }
    }

    private static string Label(Command command) =>
        string.Join(' ', command.Arguments.Select(argument => $"<{argument.Name}>").Prepend(command.Name));

    private static string FirstSentence(string text) => $"{text.Split(". ")[0].TrimEnd('.')}.";

    private static string Row(string label, string description)
    {
        var indent = label.Length + 4;
        var isNarrow = !Console.IsOutputRedirected && Console.WindowWidth > indent;
        var lines = WordWrap.Lines(description, isNarrow ? Console.WindowWidth - indent : int.MaxValue);
        return $"  {label}  {string.Join($"\n{new string(' ', indent)}", lines)}\n";
    }
}
