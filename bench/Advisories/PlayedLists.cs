using System.Text.Json;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Tests.Support;

namespace NannyOrleans.Bench.Advisories;

/// <summary>Makes the answer of a check with 600 packages: 400 that all guests have, and 200 that are drawn for each.</summary>
internal static class PlayedLists
{
    private static readonly PackageSystem Debian = new(PlatformFamily.Debian, "debian", "12", "bookworm", HasAdvisories: false);

    /// <summary>Answers a check. One source package in twenty lacks its recent fixes.</summary>
    public static JobReport Report(Job check, int seed)
    {
        var random = new Random(seed);
        var sources = Enumerable.Range(1, 200).ToHashSet();
        while (sources.Count < 300)
        {
            sources.Add(random.Next(201, 3000));
        }

        var packages = sources.Select(GeneratedFeeds.Source).SelectMany(source =>
        {
            var version = random.Next(20) is 0 ? GeneratedFeeds.Unpatched : GeneratedFeeds.Patched;
            var package = new InstalledPackage(source, version, source, version, PackageOrigin.Distribution) { Repository = "Debian" };
            return new[] { package, package with { Name = $"lib{source}" } };
        });
        var text = PackageListText.Write(Debian, packages, []);
        var installed = JsonSerializer.Serialize(new { id = PackageListText.IdOf(text), text });
        return new(check.Id, JobOutcome.Succeeded, null)
        {
            ExitCode = 0,
            StandardOutput = $$"""
                {"mode":"dry-run","packages":[],"kept_back":[],"held":[],"removed":[],"failed":[],"warnings":[],"installed":{{installed}}}
                """,
            StartedAt = DateTimeOffset.UtcNow,
            CompletedAt = DateTimeOffset.UtcNow,
        };
    }
}
