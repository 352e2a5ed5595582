using System.Text.RegularExpressions;

namespace NannyOrleans.Architecture.Tests;

/// <summary>The manual draws folders, grains and recurring work as they are.</summary>
public sealed partial class FolderTests
{
    private static readonly string Page = File.ReadAllText(Path.Combine(ProjectFile.Repository(), "docs", "development", "folders.md"));

    private static readonly string Drawing =
        File.ReadAllText(Path.Combine(ProjectFile.Repository(), "docs", "development", "code-map.md"));

    [Theory]
    [InlineData("Domain")]
    [InlineData("Grains")]
    [InlineData("Api")]
    [InlineData("Agent")]
    public void A_folder_imports_only_earlier_ones_except_where_the_manual_says_why(string project)
    {
        var drawn = Regex.Match(Drawing, $@"^{project} +(.+\n( +◄.+\n)*)", RegexOptions.Multiline).Groups[1].Value;
        var order = drawn.Split('◄', StringSplitOptions.TrimEntries).ToList();
        var sources = Sources(project).Where(source => source.Path.Contains('/')).ToArray();
        Assert.Equal(sources.Select(source => source.Path.Split('/')[0]).Distinct().Order(), order.Order());

        var against = new SortedSet<string>();
        foreach (var (path, text) in sources)
        {
            var place = order.IndexOf(path.Split('/')[0]);
            var imported = Regex.Matches(text, $@"using (?:static )?NannyOrleans\.{project}\.(\w+)").Select(found => found.Groups[1].Value);
            against.UnionWith(imported.Where(folder => order.IndexOf(folder) > place).Select(folder => $"{path.Split('/')[0]} {folder}"));
        }

        var named = Regex.Matches(Page, $@"^\| `{project}/(\S+)` \| `(\w+)` \| \S", RegexOptions.Multiline);
        Assert.Equal(named.Select(row => $"{row.Groups[1]} {row.Groups[2]}").Order(), against);
    }

    [Fact]
    public void The_drawing_has_every_grain()
    {
        var grains =
            Sources("Grains").SelectMany(source => GrainClass().Matches(source.Text)).Select(found => found.Groups[1].Value).ToArray();

        Assert.NotEmpty(grains);
        Assert.All(grains, grain => Assert.Contains($"`{grain}`", Drawing));
    }

    [Fact] // The announcer does not recur: it waits for news.
    public void Background_work_has_no_loop_of_its_own()
    {
        string[] servers = ["Grains", "Silo", "Api"];
        var deriving = servers.SelectMany(Sources).Where(source => DerivesFromBackgroundService().IsMatch(source.Text));

        Assert.Equal(["Announcer", "RecurringService"], deriving.Select(source => Path.GetFileNameWithoutExtension(source.Path)).Order());
    }

    [Fact] // A check is given the settings that it judges, and not a grain that only looks like theirs.
    public void No_grain_is_faked() =>
        Assert.DoesNotContain(Sources(string.Empty), source => source.Text.Contains("DispatchProxy", StringComparison.Ordinal));

    private static IEnumerable<(string Path, string Text)> Sources(string project)
    {
        var root = Path.Combine(ProjectFile.Repository(), "src", project);
        foreach (var file in Directory.EnumerateFiles(root, "*", SearchOption.AllDirectories))
        {
            var path = Path.GetRelativePath(root, file);
            if (Path.GetExtension(path) is ".cs" or ".razor" && path.Split('/')[0] is not ("bin" or "obj"))
            {
                yield return (path, File.ReadAllText(file));
            }
        }
    }

    [GeneratedRegex(@"\[GrainType\(.*?class (\w+)", RegexOptions.Singleline)]
    private static partial Regex GrainClass();

    [GeneratedRegex(@"[:,] BackgroundService\b")]
    private static partial Regex DerivesFromBackgroundService();
}
