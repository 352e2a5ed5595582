using System.Text.RegularExpressions;

namespace NannyOrleans.Protocol.Applications;

/// <summary>
/// Finds the commands that start a login session or a unit. Their processes leave the update's control group, so the filter of an isolated
/// guest refuses their downloads.
/// </summary>
public static partial class SessionCommands
{
    /// <summary>Returns the first such program that a shell command runs; null if it runs none.</summary>
    public static string? Find(string command)
    {
        var program = Session().Match(command).Groups["program"];
        return program.Success ? program.Value : null;
    }

    [GeneratedRegex(
        """
        (?:^|[;&|(`]|\s-c\s)\s*['"]?
        (?:(?:\w+=\S*|\$\{?STD}?|silent|sudo|env|exec|nohup|timeout\s+\S+|if|then|else|do|!)\s+)*
        (?:/usr)?(?:/s?bin/)?
        (?:(?<program>su|systemd-run|machinectl)\s
          |(?<program>runuser)\s+(?:\S+\s+)?(?:-|-l|--login)\s
          |(?<program>sudo)\s+(?:-u\s+\S+\s+|-\S+\s+)*(?:-[A-Za-z]*i[A-Za-z]*|--login)\s)
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.NonBacktracking | RegexOptions.Multiline)]
    private static partial Regex Session();
}
