using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using static NannyOrleans.Agent.Tests.Protections.UpgradeHost;

namespace NannyOrleans.Agent.Tests.Protections;

public sealed class ReleaseUpgradeTests : IAsyncLifetime
{
    private const string Installed = "probes, fetch, snapshot, install release:debian=13";
    private const string Undone = "rollback, start, probes, tidy --dry-run";
    private const string Unsupported = """[ $(cat $root/release) = 12 ] || fail "unsupported debian version '13.1'" """;

    private UpgradeHost host = null!;

    public async ValueTask InitializeAsync() => host = await Start();

    public ValueTask DisposeAsync() => host.DisposeAsync();

    [Fact]
    public async Task An_upgrade_takes_its_steps_in_order_and_is_out_of_HA_only_for_its_restart()
    {
        host.JoinHa();
        var end = await host.Run(host.Job);

        Assert.Equal((JobOutcome.Succeeded, null, null), (end.Outcome, end.Warning, end.Obstacles));
        Assert.Equal($"{Installed}, ha ignored, shutdown, start, ha started, probes, tidy", host.Trace);
        Assert.Equal(("13", true, false), host.State);
        Assert.Equal(UpgradeTitles.All, host.Steps.Select(step => step.Titles[step.Current]).Distinct());
        Assert.Contains(host.Steps, step => step is { Current: 3, Percent: 40, Detail: "At work" });
        var snapshot = Assert.Single((await host.Storage.Guest.Read()).Ours());
        Assert.True(UpgradeKeeping.Keeps(snapshot, snapshot.At.AddDays(13.9)));
    }

    [Theory]
    [InlineData(null, null)]
    [InlineData(ProtectionMethod.None, ProtectionNeed.Required)]
    [InlineData(ProtectionMethod.Snapshot, ProtectionNeed.IfPossible)]
    public async Task Nothing_runs_without_a_required_snapshot_or_backup(ProtectionMethod? method, ProtectionNeed? need)
    {
        ProtectionOrder? order = method is null ? null : new(new() { Method = method, Need = need }, "admin");
        var end = await host.Run(host.Job with { Protection = order });
        Assert.Equal((JobCode.NoProtection, ""), (end.Code, host.Trace));
    }

    [Fact]
    public async Task Without_nesting_the_plan_names_it_and_the_upgrade_is_refused()
    {
        host.Storage.Container(Disk);
        var plan = await host.Run(host.Job with { Id = host.Job.Id.Derive("plan"), Mode = PatchMode.DryRun, Protection = null });
        var end = await host.Run(host.Job);

        Assert.Equal((JobOutcome.Succeeded, ReleaseObstacles.NestingMissing), (plan.Outcome, Assert.Single(plan.Obstacles!).Code));
        Assert.Contains("release:debian", plan.StandardOutput);
        Assert.Equal(plan.Obstacles, end.Obstacles);
        Assert.Equal((JobCode.UpgradeBlocked, "plan, probes"), (end.Code, host.Trace));
    }

    [Theory]
    [Long]
    [InlineData("fetch", "fail upgrade-blocked", JobCode.ScriptFailed, "probes, fetch, tidy --dry-run", "Download")]
    [InlineData("snapshot", "fail full", JobCode.NoProtection, "probes, fetch, snapshot, tidy --dry-run", "Snapshot or backup")]
    [InlineData(
        "install", "echo 12 >$root/release; fail plan-changed", JobCode.ScriptFailed, $"{Installed}, delsnapshot, tidy --dry-run",
        "Installation")]
    [InlineData("install", "fail hook-failed", JobCode.RolledBack, $"{Installed}, {Undone}", "Rollback")]
    [InlineData("install", "kill -9 $$", JobCode.RolledBack, $"{Installed}, {Undone}", "Rollback")]
    [InlineData("start", Unsupported, JobCode.RolledBack, $"{Installed}, shutdown, start, {Undone}", "Rollback")]
    public async Task After_each_failure_the_container_runs_as_before(string step, string trouble, string code, string trace, string last)
    {
        host.Files.Write($"on-{step}", trouble);
        var end = await host.Run(With(policy => policy with { Method = ProtectionMethod.Snapshot }));

        Assert.Equal((code, trace, null), (end.Code, host.Trace, end.Warning));
        Assert.Equal(("12", true, false), host.State);
        Assert.Equal(last, host.Steps[^1].Titles[host.Steps[^1].Current]);
    }

    [Fact]
    [Long]
    public async Task A_Dovecot_that_does_not_start_goes_back_although_the_restart_took_longer_than_the_time_for_that()
    {
        host.Files.Write("units-13", Unit("dovecot", "failed", "new"));
        host.Files.Write("hold-shutdown", string.Empty);
        var running = host.Run(With(policy => policy with { RollbackMinutes = 1 }));
        await host.Reaches("shutdown");
        host.Storage.Clock.WallOffset = TimeSpan.FromMinutes(8);
        File.Delete(host.Files.Host.At("/hold-shutdown"));
        var end = await running;

        Assert.Equal((JobCode.RolledBack, ("12", true, false)), (end.Code, host.State));
        Assert.Contains("dovecot.service", end.Detail);
    }

    [Theory]
    [Long]
    [InlineData(true, "worker2", true, null)] // its package was replaced
    [InlineData(true, "other", true, JobCode.RolledBack)] // it was only removed
    [InlineData(true, "worker2", false, JobCode.RolledBack)] // nothing has the port of mail
    [InlineData(false, "worker2", true, JobCode.ProbeFailed)] // it exists, and was disabled
    public async Task A_unit_that_no_longer_exists_needs_a_successor(bool isGone, string next, bool hasPort, string? code)
    {
        host.Files.Write("units-12", Unit("worker") + Unit("mail") + Port(25, "mail"));
        host.Files.Write("units-13", Unit(next) + (hasPort ? Unit("post", run: "new") + Port(25, "post") : string.Empty));
        host.Files.Write("gone-mail.service", string.Empty);
        host.Files.Write(isGone ? "gone-worker.service" : "gone-other.service", string.Empty);
        var end = await host.Run(host.Job);

        Assert.Equal(code, end.Code);
        Assert.Equal(code is null, end.Warning is "these units no longer exist in the new release: mail.service, worker.service");
    }

    [Fact]
    [Long]
    public async Task A_container_that_does_not_start_and_may_not_go_back_is_worse_and_with_HA_again()
    {
        host.JoinHa();
        host.Files.Write("on-start", Unsupported);
        var end = await host.Run(With(policy => policy with { Rollback = RollbackRule.Never }));

        Assert.Equal((JobCode.ProbeFailed, $"{Installed}, ha ignored, shutdown, start, ha started"), (end.Code, host.Trace));
        Assert.Contains("unsupported debian version", end.Detail);
        Assert.Contains("remove /var/cache/nannyorleans/release", end.Warning);
    }

    [Fact]
    [Long]
    public async Task A_container_that_cannot_be_stopped_is_not_called_good()
    {
        host.Files.Write("on-shutdown", "fail 'container did not stop'");
        var end = await host.Run(host.Job);
        Assert.Equal((JobCode.ProbeFailed, true, ("13", true, false)), (end.Code, end.Evidence!.InDoubt, host.State));
    }

    [Theory]
    [Long]
    [InlineData("", null, "13")]
    [InlineData(Unsupported, JobCode.RolledBack, "12")]
    public async Task A_stopped_container_is_stopped_again(string trouble, string? code, string release)
    {
        host.Files.Runs();
        host.Files.Write("on-start", trouble);
        var end = await host.Run(host.Job with { StartStopped = true });
        Assert.Equal((code, null, (release, false, false)), (end.Code, end.Warning, host.State));
    }

    [Fact]
    [Long]
    public async Task A_cancelled_download_is_removed()
    {
        using var cancel = new CancellationTokenSource();
        host.Files.Write("hold-fetch", string.Empty);
        var running = host.Run(host.Job, cancel.Token);
        await host.Reaches("fetch");
        await cancel.CancelAsync();
        Assert.Equal((JobOutcome.Cancelled, ("12", true, false)), ((await running).Outcome, host.State));
    }

    [Theory]
    [Long]
    [InlineData(true, null, "13")]
    [InlineData(false, JobCode.RolledBack, "12")]
    public async Task A_cancel_ends_the_installation_only_if_there_is_a_snapshot(bool hasOnlyBackup, string? code, string release)
    {
        if (hasOnlyBackup)
        {
            host.HasOnlyBackups();
        }

        using var cancel = new CancellationTokenSource();
        host.Files.Write("hold-install", string.Empty);
        host.Files.Write("on-install", "sleep 2"); // the time in which a cancel would end it
        var running = host.Run(host.Job, cancel.Token);
        await host.Reaches("install");
        await cancel.CancelAsync();
        File.Delete(host.Files.Host.At("/hold-install"));

        Assert.Equal((code, (release, true, false)), ((await running).Code, host.State));
    }

    [Fact]
    [Long]
    public async Task A_backup_in_the_place_of_a_failed_snapshot_must_have_the_database()
    {
        host.Storage.Container($"{Disk}features: nesting=1\nmp0: sparse:subvol-100-disk-1,mp=/var/lib/mysql,size=1G\n");
        host.HasOnlyBackups();
        var end = await host.Run(host.Job);

        Assert.Equal((JobCode.UpgradeBlocked, ("12", true, false)), (end.Code, host.State));
        Assert.Contains("/var/lib/mysql (mp0 does not have backup=1)", end.Detail);
    }

    [Theory]
    [Long]
    [InlineData("probes", false)]
    [InlineData("fetch", false)]
    [InlineData("snapshot", false)]
    [InlineData("install", false)]
    [InlineData("ha", false)]
    [InlineData("shutdown", false)]
    [InlineData("start", false)]
    [InlineData("tidy", false)]
    [InlineData("shutdown", true)]
    [InlineData("rollback", true)]
    [InlineData("tidy", true)]
    public async Task A_restarted_agent_goes_on_at_each_step(string step, bool isUnhealthy)
    {
        host.JoinHa();
        host.Files.Write("on-start", isUnhealthy ? Unsupported : string.Empty);
        host.Files.Write($"hold-{step}", string.Empty);
        using var stopping = new CancellationTokenSource();
        var first = host.Run(host.Job, stopping: stopping.Token);
        await Eventually.Until(() => host.Trace.Split(", ").Any(done => done.Split(' ')[0] == step), step);
        await stopping.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        File.Delete(host.Files.Host.At($"/hold-{step}"));

        var end = await host.Run(host.Job);

        Assert.Equal((isUnhealthy ? JobCode.RolledBack : null, null), (end.Code, end.Warning));
        Assert.Equal((isUnhealthy ? "12" : "13", true, false), host.State);
        Assert.Contains("state started", host.Files.Read("etc/pve/ha/resources.cfg"));
        var once = host.Trace.Split(", ").Select(done => done.Split(' ')[0]).Where(done => done is "snapshot" or "install" or "rollback");
        Assert.Equal(isUnhealthy ? ["snapshot", "install", "rollback"] : ["snapshot", "install"], once);
    }

    [Theory]
    [Long]
    [InlineData(35, JobCode.RolledBack)]
    [InlineData(5, JobCode.ProbeFailed)] // the container has worked for too long since
    public async Task After_a_crash_the_time_for_a_rollback_begins_with_the_last_line_of_the_log(int minutes, string code)
    {
        var job = host.Job with { TimeoutSeconds = 7200 };
        host.Files.Write("hold-install", string.Empty);
        using var stopping = new CancellationTokenSource();
        var first = host.Run(job, stopping: stopping.Token);
        await host.Reaches("install");
        await stopping.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        var log = new JobJournal(host.Files.Host, host.Storage.Clock).Find(job.Id)!.Run.StandardError;
        File.SetLastWriteTimeUtc(log, DateTime.UtcNow.AddMinutes(minutes));
        host.Files.Write("proc/sys/kernel/random/boot_id", "another\n");
        host.Storage.Clock.WallOffset = TimeSpan.FromMinutes(40);

        Assert.Equal(code, (await host.Run(job)).Code);
    }

    private PatchGuest With(Func<Protection, Protection> change) =>
        host.Job with { Protection = host.Job.Protection! with { Policy = change(host.Job.Protection.Policy) } };
}
