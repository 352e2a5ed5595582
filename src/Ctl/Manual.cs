using System.CommandLine;

namespace NannyOrleans.Ctl;

/// <summary><c>nannyctl [manual]</c>: the help of all commands, from which the package's manual page is made.</summary>
internal static class Manual
{
    public const string Directive = "[manual]";

    /// <summary>Prints each command's help below a line such as <c>== nannyctl node upgrade</c>.</summary>
    public static void Print(RootCommand root) => Print(root, root, words: []);

    private static void Print(RootCommand root, Command command, string[] words)
    {
        Console.WriteLine(string.Join(' ', ["==", root.Name, .. words]));
        root.Parse([.. words, words is [] ? Help.All : "--help"]).Invoke();
        foreach (var below in command.Subcommands)
        {
            Print(root, below, [.. words, below.Name]);
        }
    }
}
