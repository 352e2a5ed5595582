namespace NannyOrleans.Api.Tests.Support;

/// <summary>The metrics of all releases. Those about advisories appear only on a server that has a feed.</summary>
internal static class ReleasedMetrics
{
    public static void AssertAreIn(string scrape, bool aboutAdvisories)
    {
        var files = Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "Golden", "api"), "*.metrics.txt");
        var released = files.SelectMany(File.ReadLines).Distinct().Where(line => IsAboutAdvisories(line) == aboutAdvisories).ToArray();

        Assert.NotEmpty(released);
        Assert.All(released, nameAndType => Assert.Contains($"# TYPE {nameAndType}\n", scrape));
    }

    private static bool IsAboutAdvisories(string line) => line.Split('_', ' ')[1] is "advisories" or "vulnerabilities";
}
