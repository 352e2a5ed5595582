using System.Globalization;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Schedules;

/// <summary>The wording and limits that plans and reports have in common.</summary>
internal static class ReportLines
{
    private const int MaxNames = 8;
    private const int MaxLinesOfTopic = 20;
    private const int MaxNameLength = 64;
    private const int MaxTextLength = 500;

    public static ReportLine Create(ReportTopic topic, IEnumerable<string> machines, string text) =>
        new(topic, ListNames(machines), PrintableText.Line(QuotedOutput.Fit(text, MaxTextLength), MaxTextLength).Trim());

    public static string ListNames(IEnumerable<string> names, int most = MaxNames) =>
        Wording.FirstOf([.. names.Distinct().Select(name => PrintableText.Line(name, MaxNameLength))], most);

    /// <summary>Lists the packages of some targets, such as <c>openssl (security), nginx and 3 more</c>.</summary>
    public static string ListItems(IReadOnlyCollection<RunTarget> targets)
    {
        string[] items =
        [
            .. targets.SelectMany(target => target.Items ?? []).Distinct()
                .OrderByDescending(item => item.EndsWith(RunOutcomes.SecurityMark, StringComparison.Ordinal)).Take(RunOutcomes.MaxItems),
        ];
        if (items is [])
        {
            return string.Empty;
        }

        var listed = string.Join(", ", items);
        if (targets.Count is 1)
        {
            return $"{Wording.AndMore(listed, targets.First().Packages.GetValueOrDefault() - items.Length)}.";
        }

        var isComplete = targets.All(target => target.Packages <= target.Items?.Count && !target.Items.Except(items).Any());
        return isComplete ? $"{listed}." : $"{listed} and others.";
    }

    /// <summary>Puts the lines in order. A report of a large fleet says how many lines of each topic it leaves out.</summary>
    public static ReportLine[] Arrange(IEnumerable<ReportLine> lines)
    {
        var arranged = new List<ReportLine>();
        foreach (var topic in lines.Distinct().GroupBy(line => line.Topic).OrderBy(topic => topic.Key))
        {
            arranged.AddRange(topic.Take(MaxLinesOfTopic));
            if (topic.Count() - MaxLinesOfTopic is > 0 and var more)
            {
                arranged.Add(new(topic.Key, $"{more} more", "The run's page lists all machines."));
            }
        }

        return [.. arranged];
    }

    public static string FormatStart(ScheduleRun run, string format) =>
        TimeZoneInfo.ConvertTime(run.Window.Start, run.Schedule.Zone).ToString(format, CultureInfo.InvariantCulture);

    public static string GetPage(ScheduleRun run) => $"/schedules/{Uri.EscapeDataString(run.Schedule.Name)}?run={run.Id}";
}
