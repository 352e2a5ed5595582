using System.Collections.Concurrent;
using System.Text.Json;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Scenarios.Tests;

/// <summary><c>php</c> runs a service and is suspected. With it come the security fix <c>libc6</c> and the ordinary <c>vim</c>.</summary>
public sealed class SecondTryTests : IAsyncLifetime
{
    private readonly TaskCompletionSource mayEnd = new();
    private readonly ConcurrentQueue<PatchJob> installations = [];
    private readonly HashSet<string> pending = ["php", "libc6", "vim"];
    private InProcessFleet fleet = null!;
    private int rollbacks;

    public async ValueTask InitializeAsync() => fleet = await InProcessFleet.Start();

    public ValueTask DisposeAsync()
    {
        mayEnd.TrySetResult();
        return fleet.DisposeAsync();
    }

    [Theory]
    [InlineData("php", 1, "php", "1 failed; 1 rolled back, then got updates without the suspects")]
    [InlineData("libc6", 2, "php libc6", "1 failed; 1 rolled back twice, so those fixes are held too")]
    public async Task A_run_tries_the_security_fixes_once_more_across_a_crash_and_has_one_alert(
        string bad, int undone, string held, string summary)
    {
        fleet.Capabilities = [Capability.Protection, Capability.Aftercare, Capability.ServiceRestarts];
        await fleet.AddCluster(1, Guest("web"));
        fleet.OtherSources = (_, job) => job is PatchJob { Mode: PatchMode.Apply } update ? Install(update, bad) : null;
        await fleet.Grains.GetGrain<IGroupsGrain>(0).Protect(ProtectionScopes.Default, new() { Method = ProtectionMethod.Snapshot });
        fleet.Watches = true;
        var nightly = fleet.Nightly();
        var schedule = await fleet.Add(nightly with { When = "0 0 1 1 *", Patch = nightly.Patch with { RestartServices = true } });

        var begun = await fleet.RunNow(schedule, RunStatus.Running);
        await fleet.Until(() => Task.FromResult(installations.Count), count => count is 2, "the second try");
        await fleet.Restart();
        mayEnd.SetResult();
        var run = await fleet.Run(schedule, begun.Window.Start);

        Assert.Equal(summary, RunSummary.Of(run).Text);
        Assert.Equal(2, installations.Count);
        Assert.Equal(["libc6"], JobExclusions.NamedIn(installations.Last().Exclusions));
        Assert.Equal(installations.Select(job => job.Id).ToHashSet(), installations.Last().Protection!.SameBatch?.ToHashSet());
        Assert.True(installations.Last() is { Protection.Policy.Method: ProtectionMethod.Snapshot, RestartServices: not null });
        Assert.Single(await fleet.OpenAlerts("patch-failed"));

        Assert.Equal("1 updated", RunSummary.Of(await fleet.RunNow(schedule)).Text);
        Assert.Null(installations.Last().Protection!.SameBatch);
        var holds = await fleet.Grains.GetGrain<IPackageExceptionsGrain>(0).All();
        Assert.Equal(held, string.Join(' ', holds.SelectMany(hold => hold.PackageNames)));
        Assert.Equal(held.Split(' ').Order(), pending.Order());
        Assert.Equal(undone, rollbacks);
        Assert.Single(await fleet.OpenAlerts("patch-failed"));
    }

    private async Task<JobReport> Install(PatchJob job, string bad)
    {
        installations.Enqueue(job);
        var only = JobExclusions.NamedIn(job.Exclusions);
        if (only is not null)
        {
            await mayEnd.Task;
        }

        string[] names = [.. pending.Except(job.Exclusions).Where(name => only?.Contains(name) is not false)];
        var document = JsonSerializer.Serialize(new
        {
            mode = job.Mode,
            packages = names.Select(name => new { name, from = "1", to = "2", security = name is not "vim" }),
            package_traits = names.Select(name => new { name, version = "2", source = name, runs = RunsOf(name) }),
            held = pending.Except(names).Select(name => new { name, reason = "excluded" }),
            kept_back = Array.Empty<string>(),
            removed = Array.Empty<string>(),
            failed = Array.Empty<string>(),
            services_restarted = Array.Empty<string>(),
        });
        var evidence = new Evidence { Snapshot = new(RestorePoint.NameFor(job.Id), fleet.Now), Before = [], Failed = [] };
        if (names.Contains(bad))
        {
            rollbacks++;
            evidence = evidence with { Failed = [new("site on port 80", "status 502")], RolledBack = true, StillFailing = [] };
        }
        else
        {
            pending.ExceptWith(names);
        }

        var report = new JobReport(job.Id, JobOutcome.Succeeded, null) { StartedAt = fleet.Now, CompletedAt = fleet.Now };
        return report with { StandardOutput = document, Evidence = evidence };

        static string[] RunsOf(string name) => name is "php" ? ["unit php.service"] : [];
    }
}
