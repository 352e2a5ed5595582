namespace NannyOrleans.Agent.Jobs;

/// <summary>What a command said of why it failed, wherever it did: Proxmox VE's migrations say why on standard output, and on standard error only that.</summary>
internal static class CommandWords
{
    /// <summary>The reason in one line for people.</summary>
    /// <param name="output">Standard output, or its end.</param>
    /// <param name="error">Standard error, or its end.</param>
    public static string Of(string output, string error)
    {
        string[] said = [.. Lines(output).Select(Error).OfType<string>(), .. Last(Lines(error))];
        var words = Last(said is [] ? Lines(output) : WithoutRepeated(said));
        if (words is [])
        {
            return "it said nothing";
        }

        var text = string.Join("; ", Cause(Lines(output)).Concat(words));
        return QuotedOutput.Of(WithoutSshOptions(text), Longest);
    }

    /// <summary>The last lines that are not blank.</summary>
    public static string[] Last(string[] lines) => lines.Length > Most ? lines[^Most..] : lines;

    private static string[] Lines(string text) => text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    // 2026-12-18 16:20:03 ERROR: WHY
    private static string? Error(string line) => line.IndexOf(Mark, StringComparison.Ordinal) is >= 0 and <= LongestTime and var at ? line[(at + Mark.Length)..].Trim() : null;

    // Of a command that it ran, Proxmox VE's error has the exit code alone. The reason is what that command printed just before.
    private static string[] Cause(string[] lines)
    {
        var first = Array.FindIndex(lines, line => Error(line) is not null);
        if (first < 0 || !lines[first].Contains("' failed: exit code ", StringComparison.Ordinal))
        {
            return [];
        }

        var before = lines[..first].Select(WithoutTime).ToArray();
        var echo = Array.FindLastIndex(before, line => line.StartsWith("# ", StringComparison.Ordinal));
        return [.. before[(echo + 1)..].TakeLast(CauseLines).Select(line => PlainText.Of(line, LongestCauseLine))];
    }

    // The reason comes alone first, then after "migration aborted", and last there is "migration aborted" alone.
    private static string[] WithoutRepeated(string[] said) => [.. said.Where((line, at) => !said.Where((other, place) => IsIn(line, at, other, place)).Any())];

    private static bool IsIn(string line, int at, string other, int place) => place != at && (line == other ? place < at : other.Contains(line, StringComparison.Ordinal));

    // 2026-12-18 16:20:03 WHAT
    private static string WithoutTime(string line)
    {
        if (line.Split(' ', 3) is [[_, _, _, _, '-', _, _, '-', _, _], [_, _, ':', _, _, ':', _, _], var rest])
        {
            return rest;
        }

        return line;
    }

    // Between two nodes, each command has 170 characters of them. Each option has one value, and none has a space.
    private static string WithoutSshOptions(string text)
    {
        var words = text.Split(' ');
        var kept = new List<string>();
        for (var at = 0; at < words.Length; at++)
        {
            kept.Add(words[at]);
            if (!words[at].EndsWith("/usr/bin/ssh", StringComparison.Ordinal))
            {
                continue;
            }

            while (at + 2 < words.Length && words[at + 1] is "-e" or "-o")
            {
                at += 2;
            }
        }

        return string.Join(' ', kept);
    }

    private const int CauseLines = 2;
    private const int LongestCauseLine = 200;
    private const string Mark = "ERROR: ";
    private const int LongestTime = 30;
    private const int Most = 3;
    private const int Longest = 1000;
}
