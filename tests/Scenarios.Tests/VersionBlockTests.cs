using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>An update of <c>shop</c> is undone in a guest that has unattended-upgrades.</summary>
public sealed class VersionBlockTests
{
    [Theory]
    [InlineData(JobCode.Reverted)]
    [InlineData(JobCode.RolledBack)]
    public async Task A_check_follows_at_once_and_blocks_the_bad_version(string code)
    {
        await using var fleet = await InProcessFleet.Start();
        fleet.Capabilities = [Capability.Protection, Capability.Reverts];
        await fleet.AddCluster(1, Guest("web"));
        var jobs = new ConcurrentQueue<Job>();
        fleet.OtherSources = (_, job) =>
        {
            jobs.Enqueue(job);
            return job is PatchJob { Mode: PatchMode.Apply } ? Task.FromResult(Undo(job, code, fleet.Now)) : null;
        };
        await fleet.Grains.GetGrain<IGroupsGrain>(0).Protect(ProtectionScopes.Default, new() { Revert = true, BlockBadVersions = true });

        await fleet.RunNow(await fleet.Add(fleet.Nightly() with { When = "0 0 1 1 *" }));
        Assert.NotNull(FindCheck());

        Assert.Equal(["shop=2"], FindCheck()!.BlockedVersions);

        PatchJob? FindCheck() => jobs.OfType<PatchJob>().FirstOrDefault(job => jobs.Any(update => update.Id.Derive("holds") == job.Id));
    }

    [Theory]
    [InlineData(null, false)]
    [InlineData(true, true)]
    public async Task The_guests_own_blacklist_only_counts_once_that_is_turned_on(bool? setting, bool isUsed)
    {
        await using var fleet = await InProcessFleet.Start();
        await fleet.AddCluster(1, Guest("web"));
        await fleet.Grains.GetGrain<IGroupsGrain>(0).Protect(ProtectionScopes.Default, new() { KeepDays = 9, HoldBlacklisted = setting });
        fleet.Publish("curl");

        await fleet.RunNow(await fleet.Add(fleet.Nightly() with { When = "0 0 1 1 *" }));

        Assert.Equal(isUsed, ((PatchJob)fleet.Done.Last().Job).UsesPackageBlacklist);
    }

    private static JobReport Undo(Job job, string code, DateTimeOffset now)
    {
        InstalledPackage[] packages = [new(VersionBlocks.Updater, "2", VersionBlocks.Updater, "2", PackageOrigin.Distribution)];
        var text = PackageListText.Write(new(PlatformFamily.Debian, "debian", "12", "bookworm", false), packages, []);
        var document = JsonNode.Parse("""
            {"mode":"apply","packages":[{"name":"shop","from":"1","to":"2"}],"kept_back":[],"held":[],"removed":[],"failed":[]}
            """)!;
        document["installed"] = new JsonObject { ["id"] = PackageListText.IdOf(text), ["text"] = text };
        var evidence = new Evidence { Before = [], Failed = [new("unit shop.service", "failed: signal")] };
        var repair = new RepairReport([], [new("shop", "2", "1", IsHeld: true)]) { IsHealthy = true };
        return new(job.Id, JobOutcome.Failed, null)
        {
            Code = code,
            StartedAt = now,
            CompletedAt = now,
            StandardOutput = document.ToJsonString(),
            Evidence = code is JobCode.Reverted ? evidence with { Repair = repair } : evidence with { RolledBack = true },
        };
    }
}
