using System.Text.RegularExpressions;

namespace NannyOrleans.Deploy.Tests;

/// <summary>
/// Scripts that were written for a release go on working: commands, arguments and options are added to, and none is needed that was not.
/// </summary>
[Golden]
public sealed partial class ReleasedCommandsTests
{
    private const string Needed = " (REQUIRED)";

    [Theory]
    [InlineData("Ctl", "nannyctl.0.1.0-38e5b6a.txt")]
    [InlineData("Agent", "nannyagent.0.1.0-38e5b6a.txt")]
    [InlineData("Ctl", "nannyctl.0.1.0-990dc8d.txt")]
    [InlineData("Agent", "nannyagent.0.1.0-990dc8d.txt")]
    [InlineData("Ctl", "nannyctl.0.1.0-83b182da.txt")]
    [InlineData("Agent", "nannyagent.0.1.0-83b182da.txt")]
    [InlineData("Ctl", "nannyctl.0.1.0-05759771.txt")]
    [InlineData("Agent", "nannyagent.0.1.0-05759771.txt")]
    [InlineData("Ctl", "nannyctl.0.1.0-6d53e13e.txt")]
    [InlineData("Agent", "nannyagent.0.1.0-6d53e13e.txt")]
    [InlineData("Ctl", "nannyctl.0.1.0-dea34aef.txt")]
    [InlineData("Agent", "nannyagent.0.1.0-dea34aef.txt")]
    public async Task Commands_of_a_release_take_what_they_took_and_need_no_more(string project, string help)
    {
        var released = Shape(
            await File.ReadAllTextAsync(
                Path.Combine(AppContext.BaseDirectory, "Golden", "commands", help), TestContext.Current.CancellationToken)).ToArray();
        var commands = released.Select(CommandOf).ToHashSet();
        var manual = project is "Ctl" ? string.Join('\n', await Printed(project, "[manual]")) : string.Empty;
        var now = Shape(manual).Where(line => commands.Contains(CommandOf(line))).ToHashSet();

        // The manual has each command under its first name only. All others take a start each.
        var others = await Task.WhenAll(commands.Except(now.Select(CommandOf)).Select(command => Help(project, command)));
        now.UnionWith(others.SelectMany(Shape));
        var lost = released.Where(line => !line.EndsWith(Needed, StringComparison.Ordinal)).Except(now).ToArray();
        Assert.True(released.Length > 15 && lost.Length is 0, $"Lost:\n{string.Join('\n', lost)}");
        Assert.DoesNotContain(now.Except(released), line => line.EndsWith(Needed, StringComparison.Ordinal));
    }

    private static string CommandOf(string line) => line.Split(": ")[0];

    private static async Task<IReadOnlyList<string>> Printed(string project, params string[] arguments)
    {
        await using var program = new RunningProgram([BuiltProgram.Of(project), .. arguments], new Dictionary<string, string>());
        Assert.Equal(0, await program.Exit());
        return program.Lines;
    }

    private static async Task<string> Help(string project, string command)
    {
        var lines = await Printed(project, [.. command.Split(' ').Skip(1), "--help"]);
        return string.Join('\n', lines.Select(line => Usage().Replace(line, AsTyped)));

        // The help has a command under its first name, also when another was typed. For an unknown one it is the help of its parent.
        string AsTyped(Match usage) => usage.Groups["command"].Value.Split(' ').Length == command.Split(' ').Length
            ? $"  {command}{usage.Groups["arguments"].Value} ["
            : usage.Value;
    }

    /// <summary>
    /// Lines such as <c>nannyctl campaign plan: --node VALUE</c>, of the help of one command or of several, one after the other.
    /// </summary>
    private static IEnumerable<string> Shape(string help)
    {
        var command = string.Empty;
        foreach (var line in help.Split('\n'))
        {
            if (Usage().Match(ArgumentOfParent().Replace(line, string.Empty)) is { Success: true } usage)
            {
                command = usage.Groups["command"].Value;

                // Nobody types the word that stands for a value.
                var arguments = usage.Groups["arguments"].Value.Trim().Replace("<NODE>", "<HOST>", StringComparison.Ordinal);
                yield return $"{command}: {arguments}";

                // A command takes the same line without its last argument, if that is optional.
                if (arguments.EndsWith(']'))
                {
                    yield return $"{command}: {arguments[..arguments.LastIndexOf('[')].TrimEnd()}";
                }
            }

            if (Option().Match(line) is { Success: true } option)
            {
                var value = option.Groups["value"].Success ? " VALUE" : string.Empty;
                foreach (var name in option.Groups["names"].Value.Split(", "))
                {
                    yield return $"{command}: {name}{value}";
                    if (option.Groups["needed"].Success)
                    {
                        yield return $"{command}: {name}{Needed}";
                    }
                }
            }
        }
    }

    [GeneratedRegex(@"^  (?<command>nanny[a-z]+( [a-z-]+)*)(?<arguments>( \[?<[A-Z]+>(\.\.\.)?\]?)*) \[")]
    private static partial Regex Usage();

    /// <summary>The help of <c>applications list</c> has the argument of <c>applications</c> between the two words.</summary>
    [GeneratedRegex(@" \[<[A-Z]+>\](?= [a-z])")]
    private static partial Regex ArgumentOfParent();

    [GeneratedRegex(@"^  (?<names>-[^ ,]+(, -[^ ,]+)*)(?<value> <[^>]+>)?(?<needed> \(REQUIRED\))?(  |$)")]
    private static partial Regex Option();
}
