using System.Collections.Concurrent;
using System.Text.Json;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Tests.Support;

namespace NannyOrleans.Bench.Scale;

/// <summary>
/// Writes the documents of checks and installations. A machine has 600 packages: 400 that all have, and 200 that are drawn for its place
/// in its cluster. Until it is updated it lacks 4 to 8 of them, two of which close vulnerabilities.
/// </summary>
internal sealed class PlayedPackages
{
    /// <summary>The vulnerability of every machine that has pending updates.</summary>
    public static readonly GeneratedFinding CommonHole = new(GeneratedFeeds.Source(1), "CVE-2099-1000", GeneratedFeeds.Patched);

    private const string Newer = "2.0-4";
    private const int SecurityUpdates = 2;

    private readonly ConcurrentDictionary<(int Place, bool IsUpdated), (string Id, string Text)> lists = [];

    /// <summary>The document that ends a job.</summary>
    /// <param name="job">The check or installation.</param>
    /// <param name="place">The machine's place in its cluster.</param>
    /// <param name="wasUpdated">True when it had nothing pending before the job.</param>
    public string Document(PatchJob job, int place, bool wasUpdated)
    {
        var isUpdated = wasUpdated || job.Mode is PatchMode.Apply;
        var (id, text) = lists.GetOrAdd((place, isUpdated), key => ListOf(key.Place, key.IsUpdated));
        string[] pending = wasUpdated ? [] : Pending(place);
        var installed = new Dictionary<string, string> { ["id"] = id };
        if (job.KnownPackages != id)
        {
            installed["text"] = text;
        }

        string[] none = [];
        return JsonSerializer.Serialize(new
        {
            mode = job.Mode is PatchMode.Apply ? "apply" : "dry-run",
            packages = pending.Select((name, index) =>
                new { name, from = Before(index), to = After(index), security = index < SecurityUpdates, origin = "Debian" }),
            kept_back = none,
            held = none,
            removed = none,
            failed = none,
            warnings = none,
            services_to_restart = none,
            sources_seen = none,
            reboot_required = false,
            installed,
        });
    }

    private static (string Id, string Text) ListOf(int place, bool isUpdated)
    {
        var pending = Pending(place);
        var packages = new List<InstalledPackage>();
        foreach (var source in Sources(place))
        {
            var index = Array.IndexOf(pending, source);
            var version = GeneratedFeeds.Patched;
            if (index >= 0)
            {
                version = isUpdated ? After(index) : Before(index);
            }

            var package = new InstalledPackage(source, version, source, version, PackageOrigin.Distribution) { Repository = "Debian" };
            packages.Add(package);
            packages.Add(package with { Name = $"lib{source}" });
        }

        var isHost = place % Layout.MachinesPerHost is Layout.GuestsPerHost;
        var system = new PackageSystem(PlatformFamily.Debian, "debian", isHost ? "13" : "12", isHost ? "trixie" : "bookworm", false);
        var text = PackageListText.Write(system, packages, []);
        return (PackageListText.IdOf(text), text);
    }

    private static string[] Pending(int place) => [CommonHole.Source, .. Sources(place).TakeLast(3 + (place % 5))];

    private static IEnumerable<string> Sources(int place)
    {
        var drawn = Enumerable.Range(0, 100).Select(index => 201 + (((place * 131) + (index * 27)) % 2800));
        return Enumerable.Range(1, 200).Concat(drawn).Select(GeneratedFeeds.Source);
    }

    private static string Before(int index) => index < SecurityUpdates ? GeneratedFeeds.Unpatched : GeneratedFeeds.Patched;

    private static string After(int index) => index < SecurityUpdates ? GeneratedFeeds.Patched : Newer;
}
