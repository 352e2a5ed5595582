using System.Text.RegularExpressions;

namespace NannyOrleans.Api.Tests.Reference;

/// <summary>The metrics, from their declarations: a running server shows only those that have a value.</summary>
internal static partial class MetricsPage
{
    public static Page Write()
    {
        var page = new Page("Metrics", "the metrics of NannyOrleans at `/metrics`", "their declarations");
        page.Item("With several servers, each reports the numbers of all machines. So use `max` for them, not `sum`.");
        page.Item("Counters count what one process has done, so use `sum` for them. Each begins at 0, so `increase()` sees the first "
            + "failure after a start.");
        page.Item("A value that can't be read is missing. It is never reported as 0.");
        page.Item("The numbers of all machines are counted every 15 seconds. After a count that takes long, the server waits twenty times "
            + "as long. So in a large fleet they are some minutes old.");
        page.Item("There are also metrics of Orleans and of the .NET runtime. Each has at most 300 series; further ones count as one.");
        foreach (var (name, type, text) in Declared().OrderBy(metric => metric.Name, StringComparer.Ordinal))
        {
            page.Heading(2, $"`{name}`");
            page.Paragraph($"A {type}. {Page.Escape(text)}");
        }

        return page;
    }

    /// <summary>Each with the name and type that Prometheus sees.</summary>
    public static IEnumerable<(string Name, string Type, string Text)> Declared()
    {
        var declaring = Sources.Files("*.cs").Where(text => text.Contains("\"nanny.", StringComparison.Ordinal));
        foreach (var found in declaring.SelectMany(text => Declaration().Matches(text)).Select(match => match.Groups))
        {
            var type = found["call"].Value switch
            {
                "Counter" or "CreateCounter" or "CreateObservableCounter" => "counter",
                "CreateHistogram" => "histogram",
                _ => "gauge",
            };
            var ending = (found["unit"].Value is "s" ? "_seconds" : string.Empty) + (type is "counter" ? "_total" : string.Empty);
            yield return (found["name"].Value.Replace('.', '_') + ending, type, string.Concat(found["text"].Captures));
        }
    }

    // A call whose texts are the name, the unit and the description.
    [GeneratedRegex("""
        (?<call>\w+)(<\w+>)?\(\s*"(?<name>nanny\.[a-z.]+)",[^";]*"(?<unit>s|\{\w+\})",(\s*\+?\s*"(?<text>[^"]*)")+
        """)]
    private static partial Regex Declaration();
}
