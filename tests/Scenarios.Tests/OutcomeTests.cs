using System.Text.Json;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Grains.Compliance;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Requests;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>
/// What becomes of the update of <c>db</c> reaches all who rely on it. <c>web</c> comes after <c>db</c> and <c>cache</c>, and the update
/// of <c>cache</c> lasts until that outcome is there.
/// </summary>
public sealed class OutcomeTests : IAsyncLifetime
{
    // The alert and the ring are those after a further night, in which the test schedule has run again. "down" holds on both mornings.
    private const string Table = """
    outcome             | group   | campaign | run                               | alert              | ring           | report      | down
    watching            | goes on | waits    | 3 updated                         |                    | installs       | Good        |
    good                | goes on | goes on  | 3 updated                         |                    | installs       | Good        |
    incomplete          | goes on | goes on  | 2 updated, 1 failed               | security-left-open | installs       | Incomplete  |
    failed              | stops   | halts    | 1 updated, 1 failed, 1 skipped    | no-space           | ring-stopped   | Failed      |
    unhealthy           | stops   | halts    | 1 updated, 1 became unhealthy, 1 skipped | probe-failed  | ring-stopped   | Unhealthy   | db
    rolled back         | stops   | halts    | 1 updated, 1 failed, 1 skipped    | rolled-back        | not-tested-yet | RolledBack  |
    reverted            | stops   | halts    | 1 updated, 1 failed, 1 skipped    | reverted           | not-tested-yet | RolledBack  |
    futile rollback     | stops   | halts    | 1 updated, 1 failed, 1 skipped    | probe-failed       | ring-stopped   | RolledBack  | db
    futile revert       | stops   | halts    | 1 updated, 1 failed, 1 skipped    | probe-failed       | ring-stopped   | Unhealthy   | db
    failed reload       | stops   | halts    | 1 updated, 1 failed, 1 skipped    | reload-failed      | ring-stopped   | Unhealthy   |
    rolled back by hand | stops   | halts    | 1 updated, 1 rolled back, 1 skipped |                    | not-tested-yet | RolledBack  |
    accepted            | stops   | goes on  | 2 updated, 1 skipped              |                    | installs       | Accepted    |
    plan changed        | stops   | halts    | 1 updated, 2 skipped              | plan-changed       | installs       | PlanChanged |
    cancelled           | goes on | halts    | 2 updated, 1 skipped              |                    | installs       | Cancelled   |
    """;

    private const string Shop = "unit shop.service";
    private static readonly ProbeResult[] Before = [new("guest"), new(Shop)];
    private static readonly ProbeResult[] Dead = [new(Shop, "failed: exit-code")];
    private static readonly ProbeResult[] FailedReload = [new("reload of shop", "it failed")];

    private readonly TaskCompletionSource<bool> cacheMayEnd = new();
    private InProcessFleet fleet = null!;
    private ClusterId cluster;
    private Vmid db;
    private string outcome = "";
    private JobId? update;
    private bool hasShop;

    public static TheoryData<string, GuestType> Rows(GuestType type)
    {
        string[] all = [.. Cells.Skip(1).Select(row => row[0])];
        var ofVm = TestSize.Of(usual: ["unhealthy", "rolled back by hand"], whenLong: all);
        return new MatrixTheoryData<string, GuestType>(type is GuestType.Qemu ? ofVm : all, [type]);
    }

    private static string[][] Cells => [.. Table.Split('\n').Select(line => line.Split('|', StringSplitOptions.TrimEntries))];

    private ProbeResult[] Failing => outcome switch
    {
        "unhealthy" or "accepted" or "futile rollback" or "futile revert" => Dead,
        "failed reload" => FailedReload,
        _ => [],
    };

    public async ValueTask InitializeAsync() => fleet = await InProcessFleet.Start();

    public ValueTask DisposeAsync()
    {
        cacheMayEnd.TrySetResult(true);
        return fleet.DisposeAsync();
    }

    [Fact]
    public void The_table_has_each_outcome()
    {
        var named = Cells.Select(row => row[0].Replace(" ", "", StringComparison.Ordinal));
        Assert.All(Enum.GetNames<UpdateOutcome>(), name => Assert.Contains(name.ToLowerInvariant(), named));
    }

    [Theory]
    [MemberData(nameof(Rows), GuestType.Lxc)]
    [MemberData(nameof(Rows), GuestType.Qemu)]
    public async Task Group_run_alert_ring_and_report_follow_the_ledger(string row, GuestType type)
    {
        await Build(row, type);
        await fleet.Add(new Domain.Groups.Group("db") { Filter = "name=='db'", StopAfterFailures = 1 });
        await fleet.Add(new Domain.Groups.Group("cache") { Filter = "name=='cache'" });
        await fleet.Add(new Domain.Groups.Group("web") { Filter = "name=='web'", After = ["db", "cache"] });
        await fleet.Add(new Domain.Groups.Group("prod") { Filter = "name=='prod'" });
        var yearly = fleet.Nightly("test") with { When = "0 0 1 1 *", Groups = ["db", "cache", "web"] };
        var test = await fleet.Add(yearly);
        var production = await fleet.Add(
            yearly with { Id = fleet.NewId(), Name = "production", Groups = ["prod"], Follows = new("test", 1) });

        var begun = await fleet.RunNow(test, RunStatus.Running);
        await Become(whenWorse: () => fleet.Until(
            () => fleet.Grains.RunsOf(test).Runs(1), runs => runs[0].Skipped > 0, "the group to stop"));
        await fleet.Run(test, begun.Window.Start);
        var group = fleet.Done.Any(work => work.Name is "web") ? "goes on" : "stops";
        await Later(TimeSpan.FromMinutes(1));
        var run = (await fleet.Grains.RunsOf(test).Runs(1))[0].Text;
        await AssertAllAgreeOnDown(test, Expected("down"));

        await Later(TimeSpan.FromDays(1));
        await fleet.RunNow(test);
        await AssertAllAgreeOnDown(test, Expected("down"));
        await Later(TimeSpan.FromDays(2));
        await fleet.SearchForAlerts();
        var alerts = (await fleet.Grains.GetGrain<IAlertsGrain>(0).List(new(null, 0, 100) { IsOpen = true })).Items;
        var alert = string.Join(' ', alerts.Where(open => open.Kind is "patch-failed").Select(open => open.Code));
        fleet.Watches = false;

        var ring = await Ring(production);
        var query = new ComplianceQuery(InProcessFleet.Noon, fleet.Now.AddDays(1), null, null, 100);
        var installs = (await fleet.Grains.GetGrain<IComplianceGrain>(0).Report(query)).Value!.Installs;
        var report = $"{installs.Single(install => install.Operation == update!.Value.Value).Outcome}";
        Assert.Equal(Expected("group", "run", "alert", "ring", "report"), $"{group} | {run} | {alert} | {ring} | {report}");
    }

    [Theory]
    [MemberData(nameof(Rows), GuestType.Lxc)]
    [MemberData(nameof(Rows), GuestType.Qemu, Traits = [TestSize.Trait, TestSize.Long])]
    public async Task A_rolling_update_follows_the_ledger(string row, GuestType type)
    {
        await Build(row, type);
        var orchestrator = fleet.Grains.GetGrain<IClusterPatchOrchestrator>(cluster.Value);
        var order = new CampaignOrder(PatchMode.Apply, "admin") { Guests = GuestsFirst.All, Reboot = RebootPolicy.Never };
        Assert.Null((await orchestrator.Start(fleet.NewId(), order)).Refusal);
        await Become();
        await fleet.Pass(TimeSpan.FromSeconds(15));

        var campaign = await orchestrator.Get();
        var hasGoneOn = fleet.Done.Any(work => work is { Job: PatchHost, Name: not "db" });
        var seen = (campaign.Status, hasGoneOn) switch
        {
            (_, true) => "goes on",
            (CampaignStatus.Halted, _) => "halts",
            _ => "waits",
        };
        Assert.Equal(Expected("campaign"), seen);
    }

    [Fact]
    public async Task A_version_that_was_rolled_back_goes_on_when_it_has_been_installed_again()
    {
        await Build("rolled back by hand", GuestType.Lxc);
        var yearly = fleet.Nightly("test") with { When = "0 0 1 1 *", Filter = "name=='db'" };
        var test = await fleet.Add(yearly);
        var production = await fleet.Add(
            yearly with { Id = fleet.NewId(), Name = "production", Filter = "name=='prod'", Follows = new("test", 1) });
        await fleet.RunNow(test);
        await Become();
        Assert.Equal("1 with 1 update on hold", RunSummary.Of(await fleet.RunNow(test)).Text);
        await Later(TimeSpan.FromDays(2));
        Assert.Equal(RunPlans.NotTestedYet, await Ring(production));

        var holds = fleet.Grains.GetGrain<IPackageExceptionsGrain>(0);
        await holds.Remove(Assert.Single(await holds.All()).Id);
        await fleet.RunNow(test);
        await Later(TimeSpan.FromDays(2));
        Assert.Equal("installs", await Ring(production));
    }

    [Theory]
    [InlineData("futile rollback")]
    [InlineData("futile revert")]
    public async Task An_update_that_was_undone_in_vain_is_installed_again_once_its_guest_has_recovered(string row)
    {
        await Build(row, GuestType.Lxc);
        var test = await fleet.Add(fleet.Nightly("test") with { When = "0 0 1 1 *", Filter = "name=='db'" });
        await fleet.End(await fleet.Install("db"));
        Assert.Equal(["db still-worse"], (await fleet.RunNow(test)).Ends());
        await AssertAllAgreeOnDown(test, "db");

        outcome = "good";
        await Later(TimeSpan.FromDays(1));
        Assert.Null(FollowUpProbes.WatchOf(await fleet.Machine("db")));
        await fleet.RunNow(test);

        Assert.True(hasShop);
        await AssertAllAgreeOnDown(test, "");
    }

    // The attention list, and with it the headline of nannyctl status, is built from the same rows: see NeedsTests.
    private async Task AssertAllAgreeOnDown(Schedule schedule, string expected)
    {
        await fleet.SearchForAlerts();
        fleet.Watches = false;
        var rows = (await fleet.Grains.List(new(null, "name", 100, Deleted: false), ClusterScope.All)).Rows;
        var status = string.Join(' ', rows.Where(row => row.IsDown).Select(AgentRow.NameOf));

        var alerts = (await fleet.Grains.GetGrain<IAlertsGrain>(0).List(new(null, 0, 100) { IsOpen = true })).Items;
        var outages = alerts.Where(alert => alert.IsOutage).Select(alert => rows.Single(row => row.Id == alert.Machine));
        var alerted = string.Join(' ', outages.Select(AgentRow.NameOf));

        var runs = fleet.Grains.RunsOf(schedule);
        var lastRun = await runs.Find((await runs.Runs(1))[0].Id);
        var report = (await fleet.Grains.ReadResults(ClusterScope.All)).Build([lastRun!]);
        var reported = string.Join(' ', report.Lines.Where(line => line.Topic is ReportTopic.Down).Select(line => line.Machines));
        Assert.Equal((expected, expected, expected), (status, alerted, reported));
    }

    private string Expected(params string[] columns)
    {
        var row = Cells.Single(cells => cells[0] == outcome);
        return string.Join(" | ", columns.Select(column => row[Array.IndexOf(Cells[0], column)]));
    }

    private async Task Build(string row, GuestType type)
    {
        outcome = row;
        fleet.Capabilities = [Capability.Protection, Capability.Aftercare, Capability.ServiceChecks];
        var subject = Guest("db") with { Type = type, SmbiosUuid = type is GuestType.Qemu ? $"{Guid.NewGuid()}" : null };
        db = subject.Vmid;
        cluster = await fleet.AddCluster(1, subject, Guest("cache"), Guest("web"), Guest("prod"));
        if (type is GuestType.Qemu)
        {
            await fleet.AddAgentInside(subject);
        }

        fleet.Publish("shop");
        fleet.AtWork = work => work.Name is "cache" ? cacheMayEnd.Task : Task.FromResult(true);
        fleet.OtherSources = (name, job) => name is "db" ? Task.FromResult(Play(job)) : null;
        var protection = new Protection { Method = ProtectionMethod.Snapshot, Rollback = RollbackRule.WithData };
        await fleet.Grains.GetGrain<IGroupsGrain>(0).Protect(ProtectionScopes.Default, protection);
    }

    private async Task Become(Func<Task>? whenWorse = null)
    {
        await fleet.End((await fleet.Until(() => Task.FromResult(update), id => id is not null, "the update of db"))!.Value);
        await Later(TimeSpan.FromMinutes(2));
        if (outcome is "unhealthy" or "accepted")
        {
            await fleet.Until(
                async () => FollowUpProbes.WatchOf(await fleet.Grains.Inside(await fleet.Machine($"{db}"))),
                watch => watch?.IsUnhealthy is true,
                "db to be worse");
            await (whenWorse?.Invoke() ?? Task.CompletedTask);
        }

        var guest = await fleet.Machine($"{db}");
        if (outcome is "accepted")
        {
            Assert.Null((await fleet.Grains.Accept(fleet.NewId(), await fleet.Grains.Inside(guest), guest, "admin", fleet.Now)).Refusal);
        }

        if (outcome is "rolled back by hand")
        {
            var snapshot = RestorePoint.NameFor(update!.Value);
            var rollback = await fleet.Grains.PrepareRollback(fleet.NewId(), guest, snapshot, "admin", fleet.Now);
            await fleet.End((await fleet.Grains.Queue(rollback.Value!)).Value!.Id);
        }

        await fleet.Pass(TimeSpan.FromSeconds(2));
        cacheMayEnd.TrySetResult(true);
    }

    private async Task<string> Ring(Schedule production)
    {
        var run = await fleet.RunNow(production);
        return fleet.Done.Any(work => work.Name is "prod") ? "installs" : (run.Reason ?? run.Targets.Single().Reason)!.Code;
    }

    private async Task Later(TimeSpan time)
    {
        await fleet.SetClockTo(fleet.Now + time);
        await fleet.Pass(TimeSpan.FromSeconds(3));
    }

    // The container, or the VM's host together with the agent inside.
    private JobReport Play(Job job)
    {
        var done = new JobReport(job.Id, JobOutcome.Succeeded, null) { StartedAt = fleet.Now, CompletedAt = fleet.Now };
        switch (job)
        {
            case PatchJob patch:
                return Patch(patch, done);
            case ProtectGuest protect:
                return done with { Evidence = new() { Snapshot = Snapshot(protect.Update) } };
            case RollBackGuest:
                hasShop = false;
                return done with { Evidence = new() { RolledBack = true, StillFailing = Failing } };
            case { Protection.Look: not null } when outcome is "watching":
                return done with { Outcome = JobOutcome.Failed, Code = JobCode.Locked };
            default:
                return done with { Evidence = new() { StillFailing = Failing } };
        }
    }

    private JobReport Patch(PatchJob job, JobReport done)
    {
        var isHeld = !hasShop && job.Exclusions.Contains("shop");
        var isFirst = update is null;
        var installs = !hasShop && !isHeld;
        done = done with { StandardOutput = Document(job, installs, isHeld, leavesOpen: isFirst && outcome is "incomplete") };
        if (job.Mode is PatchMode.DryRun || !installs)
        {
            return done;
        }

        update ??= job.Id;
        if (outcome is "failed" or "plan changed" or "cancelled")
        {
            var end = outcome is "cancelled" ? JobOutcome.Cancelled : JobOutcome.Failed;
            return done with { Outcome = end, Code = outcome is "failed" ? "no-space" : "plan-changed", StandardOutput = "" };
        }

        hasShop = true;
        var snapshot = job is PatchGuest ? Snapshot(job.Id) : null;
        var evidence = new Evidence { Before = Before, Failed = [], Watched = [Shop], Snapshot = snapshot };
        if (outcome is "rolled back")
        {
            hasShop = job is not PatchGuest;
            evidence = evidence with { Failed = Dead, Watched = null, RolledBack = job is PatchGuest };
        }

        if (outcome is "futile rollback")
        {
            hasShop = job is not PatchGuest;
            evidence = evidence with { Failed = Dead, Watched = null, RolledBack = !hasShop, StillFailing = hasShop ? null : Dead };
        }

        if (outcome is "futile revert")
        {
            hasShop = false;
            var repair = new RepairReport(["shop"], [new("shop", "1", "0", IsHeld: false)]);
            evidence = evidence with { Failed = Dead, Watched = null, Repair = repair, NoRollback = "it has written data" };
        }

        if (outcome is "failed reload")
        {
            evidence = evidence with { Failed = FailedReload, Watched = null, NoRollback = "it might not start again" };
        }

        if (outcome is "reverted")
        {
            hasShop = false;
            var repair = new RepairReport([], [new("shop", "1", "0", IsHeld: true)]) { IsHealthy = true };
            evidence = evidence with { Failed = Dead, Watched = null, Repair = repair };
            done = done with { Outcome = JobOutcome.Failed, Code = JobCode.Reverted };
        }

        return done with { Evidence = evidence };
    }

    private RestorePoint Snapshot(JobId before)
    {
        var snapshot = new RestorePoint(RestorePoint.NameFor(before), fleet.Now);
        var host = fleet.Agents[0].Host;
        host.Guests = [.. host.Guests.Select(guest => guest.Vmid == db ? guest with { Snapshots = [snapshot] } : guest)];
        return snapshot;
    }

    private static string Document(PatchJob job, bool hasUpdate, bool isHeld, bool leavesOpen) => JsonSerializer.Serialize(new
    {
        mode = job.Mode,
        packages = hasUpdate ? new[] { new { name = "shop", from = "0", to = "1", security = true } } : [],
        held = isHeld ? new[] { new { name = "shop", reason = "excluded" } } : [],
        security_left_open = leavesOpen ? new[] { "openssl" } : null,
        kept_back = Array.Empty<string>(),
        removed = Array.Empty<string>(),
        failed = Array.Empty<string>(),
        reboot_required = false,
    });
}
