using System.Collections.Concurrent;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>A guest's updates pass their health checks, and nginx fails when the guest next boots with its node.</summary>
public sealed class BootRepairTests : IAsyncLifetime
{
    private const string Nginx = "unit nginx.service";
    private const string Restart = "restart";
    private static readonly ProbeResult[] Before = [new("guest"), new(Nginx)];
    private static readonly ProbeResult[] Down = [new(Nginx, "failed: exit-code")];
    private static readonly Protection Reverting = new() { Method = ProtectionMethod.None, Revert = true };

    private readonly ConcurrentDictionary<JobId, string> installed = [];
    private readonly ConcurrentQueue<PatchJob> repairs = [];
    private readonly ConcurrentDictionary<JobId, Lazy<Task<JobReport>>> answers = [];
    private InProcessFleet fleet = null!;
    private Schedule schedule = null!;

    // The package whose revert fixes nginx, or Restart; null while nginx is healthy.
    private string? fix;
    private bool hasBooted = true;
    private bool isUpdateWatched;

    public async ValueTask InitializeAsync()
    {
        fleet = await InProcessFleet.Start();
        fleet.Capabilities = [Capability.Protection, Capability.Aftercare, Capability.Reverts, Capability.RebootProbes];
        await fleet.AddCluster(1, Guest("web"));
        await Protect(Reverting);
        fleet.Watches = true;
        fleet.Agents[0].Instead = job => job is PatchGuest { Mode: PatchMode.Apply } or LookAgain ? AnswerOnce(job) : null;
        schedule = await fleet.Add(fleet.Nightly() with { When = "0 0 1 1 *" });
    }

    public ValueTask DisposeAsync() => fleet.DisposeAsync();

    [Fact]
    public async Task An_update_from_last_week_is_reverted_and_only_its_package_is_held_the_next_night()
    {
        await Install("curl");
        await Install("libssl");
        await PassDays(6);
        await Install("tzdata");

        fix = "libssl";
        await RebootNode();
        await WaitForRecovery();

        Assert.Equal(["tzdata", "libssl"], repairs.Select(NameSubject));
        Assert.All(repairs, repair => Assert.True(repair.Revert is { IsUncertain: true, IsRepeat: false }));
        await AssertNextNightHolds("libssl");
        Assert.Equal(JobCode.Reverted, Assert.Single(await fleet.OpenAlerts("patch-failed")).Code);
    }

    [Fact]
    public async Task An_innocent_update_just_before_the_boot_does_not_stay_held()
    {
        await Install("libssl");
        isUpdateWatched = true;
        await Install("nginx");
        await RebootNode();

        fix = "libssl";
        await fleet.SetClockTo((await ReadWatch())!.LookAt);
        await WaitForRecovery();

        Assert.Equal(["nginx", "libssl"], repairs.Select(NameSubject));
        await AssertNextNightHolds("libssl");
    }

    [Theory]
    [InlineData(true, "tzdata")]
    [InlineData(false, "tzdata libssl")] // it kept running, as after a live migration
    public async Task The_search_ends_at_the_last_healthy_boot(bool boots, string examined)
    {
        await Install("libssl");
        hasBooted = boots;
        await RebootNode();
        Assert.Equal(boots, (await Install("tzdata")).HealthyBootAt is not null);

        fix = "something else";
        hasBooted = true;
        await RebootNode();
        await fleet.Until(ReadWatch, watch => watch is { IsUnhealthy: true, IsRepairDue: false }, "the last repair");
        await PassDays(1);

        Assert.Equal(["web still-worse"], (await fleet.RunNow(schedule)).Ends());
        Assert.Equal(examined.Split(' '), repairs.Select(NameSubject));
        Assert.Empty(await ListHeld());
    }

    [Theory]
    [InlineData(null, 36)]
    [InlineData(3, 6)]
    public async Task A_service_is_restarted_after_the_saved_packages_have_expired(int? keepDays, int days)
    {
        await Protect(Reverting with { KeepDays = keepDays, NeverRestart = ["mariadb"] });
        await Install("libssl");
        await PassDays(days);

        fix = Restart;
        await RebootNode();
        await WaitForRecovery();

        Assert.True(Assert.Single(repairs) is { Revert.OnlyRestarts: true, NeverRestart: ["mariadb"] });
        await AssertNextNightHolds();
        await fleet.OpenAlerts("patch-failed", 0);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public async Task A_restart_is_tried_once_and_only_with_reverts_on(bool reverts, int restarts)
    {
        await Protect(Reverting with { Revert = reverts });

        fix = "something else";
        await RebootNode();
        await fleet.Pass(TimeSpan.FromMinutes(2));

        Assert.Equal(restarts, repairs.Count);
        Assert.Single(await fleet.OpenAlerts("patch-failed"));
    }

    private async Task Protect(Protection policy) => await fleet.Grains.GetGrain<IGroupsGrain>(0).Protect(ProtectionScopes.Default, policy);

    private Task PassDays(int days) => fleet.Restart(offUntil: fleet.Now.AddDays(days));

    private async Task<UpdateWatch?> ReadWatch() => FollowUpProbes.WatchOf(await fleet.Machine("web"));

    private async Task WaitForRecovery() => await fleet.Until(ReadWatch, watch => watch is null && fix is null, "the recovery");

    private async Task<string[]> ListHeld() =>
        [.. (await fleet.Grains.GetGrain<IPackageExceptionsGrain>(0).All()).SelectMany(hold => hold.PackageNames)];

    private string NameSubject(PatchJob repair) => installed.GetValueOrDefault(repair.Revert!.Update, Restart);

    private async Task AssertNextNightHolds(params string[] held)
    {
        await PassDays(1);
        isUpdateWatched = false;
        Assert.Equal("sudo", installed[(await Install("sudo")).Id]);
        Assert.Equal(held, await ListHeld());
    }

    private async Task<PatchJob> Install(string package)
    {
        fleet.Publish(package);
        await fleet.RunNow(schedule);
        return (PatchJob)fleet.Done.Last(work => work.Job is PatchJob).Job;
    }

    private async Task RebootNode()
    {
        await fleet.Pass(InProcessFleet.Step);
        var node = await fleet.Machine("pve1");
        var reboot = OperationTarget.Of(node).Value!.Reboot(fleet.NewId(), null, 900, 0, "admin", fleet.Now);
        Assert.Null((await fleet.Grains.Queue(reboot)).Refusal);
        var check = new RebootProbes(reboot.Job.Id, node.Node.Name, "admin").IdAfter((await fleet.Machine("web")).Guest!.Vmid);
        await fleet.Settle();
        Assert.True((await fleet.Grains.GetGrain<IOperationGrain>(check.Value).Get())?.Status.IsFinal());
        await fleet.Pass(InProcessFleet.Step);
    }

    // A job may be delivered twice, and the real agent then repeats its report.
    private Task<JobReport> AnswerOnce(Job job) => answers.GetOrAdd(job.Id, _ => new(() => Answer(job))).Value;

    private async Task<JobReport> Answer(Job job)
    {
        var report = new JobReport(job.Id, JobOutcome.Succeeded, null) { StartedAt = fleet.Now, CompletedAt = fleet.Now };
        if (job is not PatchJob patch)
        {
            return Check(job.Protection!.Look!, report);
        }

        if (patch.Revert is not null)
        {
            return Repair(patch, report);
        }

        report = await fleet.Agents[0].Host.Do(job);
        installed[job.Id] = string.Join(' ', fleet.Done.Single(work => work.Job.Id == job.Id).Installed.Keys);
        var saved = $$"""{"saved":{"days":{{patch.SaveDays}},"boot_days":{{patch.SaveUntilBootDays ?? 0}},"missing":[]},""";
        var evidence = new Evidence { Before = Before, Failed = [], Watched = isUpdateWatched ? [Nginx] : null };
        return report with { StandardOutput = saved + report.StandardOutput[1..], Evidence = evidence };
    }

    private JobReport Check(LaterLook look, JobReport report)
    {
        if (look.IsBeforeRestart)
        {
            return report with { Evidence = new() { Before = Before } };
        }

        var evidence = new Evidence { StillFailing = fix is null ? [] : Down };
        if (!look.IsAfterRestart)
        {
            return report with { Evidence = evidence };
        }

        evidence = evidence with { Before = Before, HasBooted = hasBooted, Watched = isUpdateWatched ? [Nginx] : null };
        report = report with { Evidence = evidence };
        return fix is null ? report : report with { Outcome = JobOutcome.Failed, Code = JobCode.UnhealthyAfterReboot };
    }

    // Like the agent, it leaves a package that didn't help reverted and held unless the update was an uncertain cause.
    private JobReport Repair(PatchJob job, JobReport report)
    {
        repairs.Enqueue(job);
        var subject = NameSubject(job);
        var helps = subject == fix;
        var reverts = subject is not Restart && (helps || !job.Revert!.IsUncertain);
        var repair = new RepairReport(["nginx"], reverts ? [new(subject, "1", "0", IsHeld: true)] : []) { IsHealthy = helps };
        var evidence = new Evidence { Repair = repair };
        if (!helps)
        {
            return Fail(JobCode.RevertFailed, evidence with { StillFailing = Down });
        }

        fix = null;
        return reverts ? Fail(JobCode.Reverted, evidence with { Failed = Down }) : report with { Evidence = evidence };

        JobReport Fail(string code, Evidence found) => report with { Outcome = JobOutcome.Failed, Code = code, Evidence = found };
    }
}
