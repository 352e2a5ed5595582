using System.Globalization;
using System.Text.RegularExpressions;

namespace NannyOrleans.Domain.Operations;

/// <summary>Reads the output of <c>pve8to9</c>. It has no JSON, prints colours into pipes too, and ends with 0 whatever it finds.</summary>
public static partial class UpgradeCheckText
{
    /// <summary>The most findings that are kept. A usual host has about 80.</summary>
    public const int MaxFindings = 200;

    /// <summary>The longest text of a finding, in characters.</summary>
    public const int MaxText = 1500;

    /// <summary>The longest output that is read, in characters.</summary>
    public const int MaxOutput = 256 * 1024;

    private const int MaxSection = 100;
    private const string SummaryHeading = "SUMMARY";
    private const string Reset = "\e[0m";

    /// <summary>The findings and counts. The counts are only given when the summary and the lines agree.</summary>
    public static UpgradeCheckResult Read(string output)
    {
        if (output.Length > MaxOutput)
        {
            return new([]) { Problem = "The output of pve8to9 is too long to be read. Run it on the host." };
        }

        var (findings, summary) = Split(output);
        var result = new UpgradeCheckResult([.. findings.OrderBy(finding => finding.Level).Take(MaxFindings)]);
        var failures = CountIn(summary, "FAILURES:");
        var warnings = CountIn(summary, "WARNINGS:");
        if (failures is null || warnings is null)
        {
            return result with { Problem = "The output of pve8to9 has no complete summary. Run it on the host." };
        }

        var agrees = findings.Count > 0
            && findings.Count(finding => finding.Level is FindingLevel.Fail) == failures
            && findings.Count(finding => finding.Level is FindingLevel.Warn) == warnings;
        if (!agrees)
        {
            return result with { Problem = "The summary of pve8to9 does not agree with its lines. Run it on the host." };
        }

        return result with { Failures = failures, Warnings = warnings };
    }

    /// <summary>Removes the codes of colours.</summary>
    public static string WithoutColours(string output) => Colour().Replace(output, string.Empty);

    private static (List<UpgradeFinding> Findings, List<string> Summary) Split(string output)
    {
        var hasColours = output.Contains(Reset, StringComparison.Ordinal);
        var found = new List<(FindingLevel Level, string Section, List<string> Lines)>();
        var summary = new List<string>();
        var section = string.Empty;
        List<string>? open = null;
        foreach (var raw in output.Split('\n'))
        {
            var line = WithoutColours(raw).TrimEnd();
            if (EndsFinding(raw, line, hasColours))
            {
                open = null;
            }

            if (Heading().Match(line) is { Success: true } heading)
            {
                section = Bounded(heading.Groups[1].Value, MaxSection);
                open = null;
            }
            else if (Finding().Match(line) is { Success: true } finding)
            {
                open = [finding.Groups[2].Value];
                found.Add((Enum.Parse<FindingLevel>(finding.Groups[1].Value, ignoreCase: true), section, open));
            }
            else if (section is SummaryHeading)
            {
                summary.Add(line);
            }
            else if (line.Length > 0)
            {
                open?.Add(line.Trim());
            }
        }

        var findings = found.ConvertAll(one => new UpgradeFinding(one.Level, one.Section, Bounded(string.Join('\n', one.Lines), MaxText)));
        return (findings, summary);
    }

    // Lines such as "Checking running kernel version.." belong to no finding. Each finding ends with a reset after its last line break.
    private static bool EndsFinding(string raw, string line, bool hasColours)
    {
        if (hasColours)
        {
            return raw.StartsWith(Reset, StringComparison.Ordinal);
        }

        return line.EndsWith("..", StringComparison.Ordinal) && !char.IsWhiteSpace(line[0]);
    }

    private static int? CountIn(List<string> summary, string label)
    {
        if (summary.FindAll(line => line.StartsWith(label, StringComparison.Ordinal)) is not [var only])
        {
            return null;
        }

        var isNumber = int.TryParse(only[label.Length..].Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var count);
        return isNumber ? count : null;
    }

    private static string Bounded(string text, int most) =>
        PrintableText.Of(text.Length > most ? text[..(most - 1)] + "…" : text, lines: true).Trim();

    [GeneratedRegex(@"\e\[[0-9;]{0,20}m")]
    private static partial Regex Colour();

    [GeneratedRegex("^= (.+) =$")]
    private static partial Regex Heading();

    [GeneratedRegex("^(FAIL|WARN|NOTICE|PASS|SKIP|INFO): ?(.*)$")]
    private static partial Regex Finding();
}
