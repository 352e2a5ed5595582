using NannyOrleans.Tests.Support;

namespace NannyOrleans.Bench.Advisories;

/// <summary>Two issues of Debian's file. The second has one more hole, which every guest has.</summary>
internal sealed class FeedFiles : IDisposable
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("nanny-feeds-");

    /// <summary>Writes them at a multiple of the real size.</summary>
    public FeedFiles(int times)
    {
        Bytes = times * GeneratedFeeds.RealDebianBytes;
        NewHole = $"CVE-2099-{1000 + times}";
        using var first = File.Create(First);
        GeneratedFeeds.Debian(first, Bytes);
        using var second = File.Create(Second);
        GeneratedFeeds.Debian(second, Bytes, new GeneratedFinding(GeneratedFeeds.Source(1), NewHole, "9.0-1"));
    }

    /// <summary>About the size of each.</summary>
    public long Bytes { get; }

    /// <summary>The number of that hole.</summary>
    public string NewHole { get; }

    /// <summary>The path of the first issue.</summary>
    public string First => Path.Combine(directory.FullName, "first.json");

    /// <summary>The path of the second.</summary>
    public string Second => Path.Combine(directory.FullName, "second.json");

    /// <inheritdoc/>
    public void Dispose() => directory.Delete(recursive: true);
}
