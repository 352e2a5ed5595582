using System.Collections.Concurrent;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>An update of <c>libssl</c> and <c>vim</c> passes its health checks, and nginx crashes before the second ones.</summary>
public sealed class LateRepairTests : IAsyncLifetime
{
    private const string Document = """
        {"mode":"apply","packages":[{"name":"libssl","from":"1","to":"2"},{"name":"vim","from":"1","to":"2"}],
        "kept_back":[],"held":[],"removed":[],"failed":[],"saved":{"days":3,"missing":[]}}
        """;

    private static readonly ProbeResult[] Down = [new("unit nginx.service", "failed: signal")];

    private readonly TaskCompletionSource mayEnd = new();
    private readonly ConcurrentQueue<PatchJob> jobs = [];
    private InProcessFleet fleet = null!;

    public async ValueTask InitializeAsync() => fleet = await InProcessFleet.Start();

    public ValueTask DisposeAsync()
    {
        mayEnd.TrySetResult();
        return fleet.DisposeAsync();
    }

    [Fact]
    public async Task One_repair_runs_across_a_crash_of_the_server_and_only_its_culprit_stays_held()
    {
        fleet.Capabilities = [Capability.Protection, Capability.Aftercare, Capability.Reverts];
        await fleet.AddCluster(1, Guest("web"));
        fleet.OtherSources = (_, job) => job is PatchJob { Mode: PatchMode.Apply } or LookAgain ? Answer(job) : null;
        var protection = new Protection { Method = ProtectionMethod.None, Revert = true, LookAgainSeconds = 1 };
        await fleet.Grains.GetGrain<IGroupsGrain>(0).Protect(ProtectionScopes.Default, protection);
        await fleet.Grains.Alerting().PutTarget("mail", new() { Kind = "mail" });
        fleet.Watches = true;
        var schedule = await fleet.Add(fleet.Nightly() with { When = "0 0 1 1 *" });

        await fleet.RunNow(schedule);
        await fleet.Until(() => Task.FromResult(jobs.Count), count => count is 2, "the repair");
        Assert.StartsWith("An automatic repair is still to come", Assert.Single(await fleet.OpenAlerts("patch-failed")).Cure);
        await fleet.Restart();
        mayEnd.SetResult();
        await fleet.Until(ListHeld, held => held is "libssl", "the narrow hold");

        Assert.Equal(3, jobs.First().SaveDays);
        var repair = Assert.Single(jobs.Skip(1).DistinctBy(job => job.Id));
        Assert.Equal(new RevertOrder(jobs.First().Id) { IsAutomatic = true }, repair.Revert);
        await fleet.Until(
            () => fleet.OpenAlerts("patch-failed"), open => open.Length is 1 && open.Single().Code is JobCode.Reverted, "one alert");

        await fleet.SetClockTo(fleet.Now.AddHours(1));
        await fleet.Pass(TimeSpan.FromSeconds(30));
        Assert.Empty(fleet.Inbox.Received);
    }

    private async Task<string> ListHeld() =>
        string.Join(' ', (await fleet.Grains.GetGrain<IPackageExceptionsGrain>(0).All()).SelectMany(hold => hold.PackageNames));

    private async Task<JobReport> Answer(Job job)
    {
        var report = new JobReport(job.Id, JobOutcome.Succeeded, null) { StartedAt = fleet.Now, CompletedAt = fleet.Now };
        if (job is not PatchJob patch)
        {
            return report with { Evidence = new() { StillFailing = mayEnd.Task.IsCompleted ? [] : Down } };
        }

        jobs.Enqueue(patch);
        if (patch.Revert is null)
        {
            return report with { StandardOutput = Document, Evidence = new() { Before = [], Failed = [], Watched = [Down[0].Name] } };
        }

        await mayEnd.Task;
        var repair = new RepairReport([], [new("libssl", "2", "1", IsHeld: true)]) { IsHealthy = true };
        return report with { Outcome = JobOutcome.Failed, Code = JobCode.Reverted, Evidence = new() { Failed = Down, Repair = repair } };
    }
}
