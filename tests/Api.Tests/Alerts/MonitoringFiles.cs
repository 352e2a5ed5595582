using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace NannyOrleans.Api.Tests.Alerts;

/// <summary>Has Prometheus' own tool judge <c>deploy/monitoring</c>.</summary>
internal static class MonitoringFiles
{
    /// <summary>
    /// With the series of a real scrape that has one warning: each query of panels and rules finds some, and just that rule fires.
    /// </summary>
    public static async Task AssertTheyFit(string scrape)
    {
        using var directory = new DataDirectory();
        var place =
            $"{AppContext.BaseDirectory[..AppContext.BaseDirectory.LastIndexOf("/tests/", StringComparison.Ordinal)]}/deploy/monitoring";
        var panels = JsonNode.Parse(await File.ReadAllTextAsync($"{place}/grafana.json"))!["panels"]!.AsArray();
        var queries = panels.Select(panel => $"{panel!["targets"]![0]!["expr"]}")
            .Concat(Regex.Matches(await File.ReadAllTextAsync($"{place}/alerts.yml"), "expr: (?:absent)?([^>\n]*)")
            .Select(found => found.Groups[1].Value));
        var series = Regex.Matches(scrape, @"(?m)^(nanny_\w+(?:\{.*\})?) (\S+)")
            .Select(found => new { series = found.Groups[1].Value, values = $"{found.Groups[2]}x20" });
        var tests = queries.Select(query => Expect($"group({query})", "{}"))
            .Append(Expect("count by (alertname) (ALERTS)", """{alertname="NannyOrleansWarning"}"""));
        await File.WriteAllTextAsync(directory.PathOf("test.json"), JsonSerializer.Serialize(new
        {
            rule_files = new[] { $"{place}/alerts.yml" },
            tests =
                new[] { new { interval = "1m", input_series = series, promql_expr_test = tests } },
        }));
        await using var tool =
            new RunningProgram(["promtool", "test", "rules", directory.PathOf("test.json")], new Dictionary<string, string>());
        Assert.True(await tool.Exit() is 0, tool.Log);

        static object Expect(string expr, string labels) =>
            new { expr, eval_time = "15m", exp_samples = new[] { new { labels, value = 1 } } };
    }
}
