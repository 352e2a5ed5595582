using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using NannyOrleans.Bench.Unattended.World;
using NannyOrleans.Tests.Support;

namespace NannyOrleans.Bench.Unattended.Contenders;

/// <summary>What the server reaches outside the homelab, on loopback: Debian's advisories, CISA's list, and the owner's webhook.</summary>
internal sealed class Outside : IDisposable
{
    private readonly HttpListener listener = new();
    private readonly Homelab homelab;
    private readonly JumpingClock clock;

    public Outside(Homelab homelab, JumpingClock clock)
    {
        this.homelab = homelab;
        this.clock = clock;
        listener.Prefixes.Add($"{Url}/");
        listener.Start();
        _ = Serve();
    }

    public string Url { get; } = $"http://127.0.0.1:{Port.Free()}";

    /// <summary>The bodies that the webhook has got.</summary>
    public ConcurrentQueue<JsonElement> Received { get; } = new();

    public void Dispose() => listener.Close();

    private async Task Serve()
    {
        while (listener.IsListening)
        {
            var exchange = await listener.GetContextAsync();
            using var response = exchange.Response;
            if (exchange.Request.HttpMethod is "POST")
            {
                Received.Enqueue(await JsonSerializer.DeserializeAsync<JsonElement>(exchange.Request.InputStream));
                continue;
            }

            response.Headers["Last-Modified"] = clock.Now.ToString("R");
            await JsonSerializer.SerializeAsync(response.OutputStream, exchange.Request.RawUrl is "/debian" ? Tracker() : Exploited());
        }
    }

    private Dictionary<string, object> Tracker()
    {
        var fixes = homelab.Published.ToArray().Where(release => release.IsSecurity && release.Source is not Release.Kernel)
            .Select(release => (release.Source, release.Cve, Version: homelab.Mirror.VersionOf(release)))
            .Append((Source: "zlib", Cve: "CVE-2020-100000", Version: "1:1.0-1")); // so that the file is never empty
        return fixes.GroupBy(fix => fix.Source).ToDictionary(
            source => source.Key,
            object (source) => source.ToDictionary(fix => fix.Cve, fix => new
            {
                description = $"A hole in {fix.Source}, as known on {clock.Now:R}.",
                releases = new { bookworm = Resolved("0"), trixie = Resolved(fix.Version) },
            }));

        static object Resolved(string version) => new { status = "resolved", fixed_version = version, urgency = "high" };
    }

    private object Exploited()
    {
        var holes = homelab.Published.ToArray().Where(release => release.IsExploited).Select(release => (release.Cve, release.At))
            .Append((Cve: "CVE-2020-100001", At: DateTimeOffset.UnixEpoch.AddYears(51)))
            .Select(hole => new { cveID = hole.Cve, dateAdded = DateOnly.FromDateTime(hole.At.UtcDateTime) }).ToList();
        return new { catalogVersion = "1", dateReleased = clock.Now.UtcDateTime, count = holes.Count, vulnerabilities = holes };
    }
}
