using System.Text.Json;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Api.Tests.Support;

/// <summary>What a played host says of plans, rehearsals and upgrades from Debian 11 to 12.</summary>
internal static class PlayedUpgrades
{
    public static readonly OsRelease Debian11 = new("debian", [], "11", "Debian GNU/Linux 11 (bullseye)");

    public static readonly Obstacle Postgres = new(
        "postgresql", "PostgreSQL 15 is installed beside 13, which keeps the data.", "Afterwards, run pg_upgradecluster 13 main.", false);

    public static readonly Obstacle ThirdParty = new(
        "third-party", "The repository packages.example.com has nothing for bookworm.", "Remove or replace its entry.", true);

    public static readonly RehearsalReport Worked =
        new(372, [], [new("unit postfix.service", "failed before the update")], ["/etc/nginx/nginx.conf.dpkg-dist"]);

    public static readonly RehearsalReport Partial = Worked with { NotTried = [new("tcp port 5432", RehearsalReport.OnlyInOriginal)] };

    public static readonly RehearsalReport Broke = Worked with { Failed = [new("unit dovecot.service", "failed")] };

    private static readonly string[] Titles = ["Download the packages", "Copy the container", "Install on the copy", "Remove the copy"];
    private static readonly string[] Removed = ["libssl1.1", "python3.9"];
    private static readonly string[] Held = ["redis-server"];

    public static GuestSeen Container(string name) => Some.Container(name) with { Os = Debian11, Snapshots = [] };

    /// <summary>A host that can do all of it.</summary>
    public static Inventory Inventory(HostPeer host, params GuestSeen[] guests)
    {
        var healthy = Some.Healthy(host, guests);

        // An installation would wait for the rollbacks of an agent that says it reports them.
        string[] capabilities = [.. Capability.All.Except([Capability.Rollbacks])];
        return healthy with { Capabilities = capabilities, Host = healthy.Host! with { PveContainerVersion = "6.1.10" } };
    }

    /// <summary>A job in the middle of its third step.</summary>
    public static JobReport Installing(PatchJob job) => new(job.Id, JobOutcome.Running, null)
    {
        StartedAt = DateTimeOffset.UtcNow,
        Steps = new(Titles, 2, 40, "Installing all other packages"),
    };

    /// <summary>The good end of a plan or an upgrade with 240 packages.</summary>
    public static JobReport Listed(PatchJob job, params Obstacle[] obstacles)
    {
        string[] none = [];
        var document = new
        {
            mode = job.Mode is PatchMode.DryRun ? "dry-run" : "apply",
            packages = new[] { new { name = "release:debian", from = "11", to = "12" } },
            kept_back = none,
            held = none,
            removed = Removed,
            failed = none,
            reboot_required = false,
            release = new
            {
                from = "11",
                to = "12",
                packages = Enumerable.Range(1, 240).Select(n => new { name = $"lib{n}", from = n > 200 ? null : "1.0-1", to = "2.0-1" }),
                held = Held,
                download_bytes = 212L << 20,
                needed_bytes = 640L << 20,
                free_bytes = 5L << 30,
                obstacles,
            },
        };
        return new(job.Id, JobOutcome.Succeeded, null)
        {
            ExitCode = 0,
            StandardOutput = JsonSerializer.Serialize(document, JsonSerializerOptions.Web),
            StartedAt = DateTimeOffset.UtcNow,
            CompletedAt = DateTimeOffset.UtcNow,
        };
    }

    /// <summary>The good end of an upgrade, with its snapshot.</summary>
    public static JobReport Upgraded(PatchJob job)
    {
        var now = DateTimeOffset.UtcNow;
        var snapshot = new RestorePoint($"nanny-{job.Id}", now) { Until = now.AddDays(14) };
        return Listed(job, Postgres) with { Evidence = new() { Snapshot = snapshot, Before = [new("guest")], Failed = [] } };
    }
}
