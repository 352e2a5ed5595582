using System.Text.RegularExpressions;
using NannyOrleans.Api.Tests.Support;

namespace NannyOrleans.Api.Tests.Reference;

/// <summary>The pages in <c>docs/reference</c> say what the code says. <c>./nanny reference</c> has these tests write them.</summary>
[NotQuick]
[Golden]
public sealed class ReferenceTests(SharedServer shared)
{
    [Theory]
    [InlineData("alerts")]
    [InlineData("api")]
    [InlineData("codes")]
    [InlineData("limits")]
    [InlineData("metrics")]
    [InlineData("nannyctl")]
    [InlineData("settings")]
    public async Task A_page_of_the_reference_is_current(string name)
    {
        var page = name switch
        {
            "alerts" => AlertsPage.Write(),
            "api" => ApiPage.Write(shared.Document.Body),
            "codes" => CodesPage.Write(),
            "limits" => LimitsPage.Write(),
            "metrics" => MetricsPage.Write(),
            "nannyctl" => await CommandsPage.Write(),
            _ => SettingsPage.Write(),
        };
        var path = $"{BuiltProgram.Repository}/docs/reference/{name}.md";
        if (Environment.GetEnvironmentVariable("NANNY_WRITE_REFERENCE") is "yes")
        {
            File.WriteAllText(path, page.ToString());
        }

        var isCurrent = File.Exists(path) && File.ReadAllText(path) == page.ToString();
        Assert.True(isCurrent, $"docs/reference/{name}.md is out of date. Run: ./nanny reference");
    }

    [Fact] // The page is read from the sources, so a new way to declare a metric could be missed.
    public async Task The_reference_has_each_metric_of_a_server_with_its_type_and_labels()
    {
        var scraped = (await shared.Admin.Get("/metrics")).Is(200).Body;
        var declared = MetricsPage.Declared().ToDictionary(metric => metric.Name);
        var types = Regex.Matches(scraped, @"^# TYPE (nanny_\w+) (\w+)", RegexOptions.Multiline);
        Assert.NotEmpty(types);
        foreach (Match type in types)
        {
            var metric = Assert.Contains(type.Groups[1].Value, declared);
            Assert.Equal(type.Groups[2].Value, metric.Type);
            var labels = Regex.Matches(scraped, $@"(?<=^{metric.Name}(_count)?{{(.*,)?)nanny_\w+(?==)", RegexOptions.Multiline);
            Assert.All(labels.Select(label => label.Value).Distinct(), label => Assert.Matches($@"\b{label}\b", metric.Text));
        }
    }

    [Fact]
    public void Each_code_in_the_sources_has_a_text_and_each_text_a_code()
    {
        foreach (var list in CodeLists.All)
        {
            var used = list.InSources().ToArray();
            var explained = list.Texts.Keys;
            Assert.True(
                used.ToHashSet().SetEquals(explained),
                $"{list.Title}: CodeLists has no text for [{string.Join(' ', used.Except(explained))}], "
                + $"and the sources do not have [{string.Join(' ', explained.Except(used))}].");
        }
    }
}
