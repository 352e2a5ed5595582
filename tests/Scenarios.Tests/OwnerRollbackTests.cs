using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Compliance;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Requests;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>The owner undoes last night's update of <c>web</c> without telling us.</summary>
public sealed class OwnerRollbackTests : IAsyncLifetime
{
    private InProcessFleet fleet = null!;
    private Schedule nightly = null!;

    private PlayedHost Host => fleet.Agents[0].Host;

    private IPackageExceptionsGrain Holds => fleet.Grains.GetGrain<IPackageExceptionsGrain>(0);

    public async ValueTask InitializeAsync()
    {
        fleet = await InProcessFleet.Start();
        await fleet.AddCluster(1, Guest("web") with { Networks = [new("net0", "bc:24:11:00:00:01", "vmbr0", null)] });
        nightly = await fleet.Add(fleet.Nightly() with { When = "0 0 1 1 *" });
        fleet.Publish("openssl");
    }

    public ValueTask DisposeAsync() => fleet.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_version_is_held_and_other_fixes_and_the_next_version_are_installed(bool isCheckedFirst)
    {
        await RunNight();
        Host.RollBack();
        fleet.Publish("curl");
        if (isCheckedFirst)
        {
            await fleet.Batch(PatchMode.DryRun);
        }

        Assert.Equal(["curl"], await RunNight());

        var hold = Assert.Single(await Holds.All());
        Assert.Equal(new Dictionary<string, string> { ["openssl"] = "1" }, hold.Versions);
        Assert.StartsWith("Held after the rollback", HoldWords.Of(hold), StringComparison.Ordinal);
        Assert.Empty(await RunNight());

        fleet.Publish("openssl");
        await fleet.RunNow(await fleet.Add(
            fleet.Nightly("check") with { When = "0 0 1 1 *", Action = ScheduleAction.Check, Patch = new(PatchMode.DryRun, [], "admin") }));
        Assert.Equal(["openssl"], await RunNight());
    }

    [Fact]
    public async Task A_rollback_that_was_confirmed_earlier_is_refused()
    {
        var shown = await ShowRollback();

        await fleet.Pass(TimeSpan.FromSeconds(1));
        Host.RollBack();
        await fleet.Batch(PatchMode.DryRun);

        Assert.Equal("guest-changed", await Confirm(shown, shown.Changes.Last));
    }

    [Fact]
    public async Task After_a_rollback_in_Proxmox_it_is_refused_without_a_check_until_it_is_confirmed_again()
    {
        var shown = await ShowRollback();

        await fleet.Pass(TimeSpan.FromSeconds(2));
        GuestTask[] rollbacks = [new(Host.Guests[0].Vmid, "vzrollback", "root@pam", fleet.Now)];
        Host.Says = report => report with { Host = report.Host! with { Rollbacks = rollbacks } };
        await fleet.Agents[0].Connect();
        await fleet.Settle();
        var shownAgain = await ListOptions();
        Assert.NotEqual(shown.Changes.Last, shownAgain[0].Changes.Last);

        Assert.Equal("already-undone", await Confirm(shown, shown.Changes.Last));
        Assert.Equal("already-undone", await Confirm(shown, lastChange: null));
        var undo = new UndoChoices(shown.Update!, FollowUpProbes.LedgerOf(await fleet.Machine("web")));
        Assert.Equal("already-undone", undo.FindRestorePoint(shownAgain, isBackup: false).Refusal?.Code);
        Assert.Null(await Confirm(shown, shownAgain[0].Changes.Last));
    }

    [Fact]
    public async Task The_held_fix_becomes_overdue()
    {
        await RunNight();
        Host.RollBack();
        await RunNight();
        Assert.Equal(0, await CountOverdue());

        await SkipDays(30);

        Assert.Empty(await RunNight());
        Assert.Equal(1, await CountOverdue());

        async Task<int> CountOverdue() => (await fleet.Grains.GetGrain<IComplianceGrain>(0)
            .Report(new(InProcessFleet.Noon, fleet.Now, null, null, 100))).Value!.Totals.Overdue;
    }

    [Fact]
    public async Task A_hold_that_the_owner_releases_does_not_come_back()
    {
        await RunNight();
        Host.RollBack();
        await RunNight();

        await Holds.Remove(Assert.Single(await Holds.All()).Id);
        await fleet.Batch(PatchMode.DryRun);

        Assert.Equal(["openssl"], await RunNight());
        Assert.Empty(await Holds.All());
    }

    [Fact]
    public async Task Restoring_an_old_backup_holds_nothing()
    {
        await RunNight();
        await SkipDays(30);
        fleet.Publish("curl");
        await RunNight();

        Host.RollBack();
        await fleet.Batch(PatchMode.DryRun);

        Assert.Empty(await Holds.All());
        Assert.Equal(["curl", "openssl"], await RunNight());
    }

    [Fact]
    public async Task A_different_guest_gets_the_update_that_its_predecessor_had()
    {
        await RunNight();

        Host.RollBack();
        Host.Guests = [Host.Guests[0] with { Name = "wiki", Networks = [new("net0", "bc:24:11:00:00:02", "vmbr0", null)] }];
        await fleet.SetClockTo(fleet.Now.AddHours(1));
        await fleet.Batch(PatchMode.DryRun);

        Assert.Empty(await Holds.All());
        Assert.Equal(["openssl"], await RunNight());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_backup_that_is_restored_under_another_VMID_undoes_the_update_too(bool isCheckedFirst)
    {
        await RunNight();
        fleet.Publish("curl");

        Host.Guests = [Host.Guests[0] with { Vmid = Guest("copy").Vmid }];
        await fleet.SetClockTo(fleet.Now.AddHours(1));
        if (isCheckedFirst)
        {
            await fleet.Batch(PatchMode.DryRun);
        }

        Assert.Equal(["curl"], await RunNight());
        Assert.Equal(Host.Guests[0].Vmid, Assert.Single(await Holds.All()).Target.Vmid);
        Assert.Empty(await RunNight());
    }

    private async Task<RollbackOption> ShowRollback()
    {
        await RunNight();
        var snapshot = new RestorePoint(RestorePoint.NameFor(fleet.Done.Last(work => work.Installed.Count > 0).Job.Id), fleet.Now);
        Host.Guests = [Host.Guests[0] with { Snapshots = [snapshot] }];
        await fleet.Agents[0].Connect();
        await fleet.Settle();
        var shown = Assert.Single(await ListOptions());
        Assert.Null(await Confirm(shown, shown.Changes.Last));
        return shown;
    }

    private async Task<RollbackOption[]> ListOptions() => await fleet.Grains.RollbackOptions(await fleet.Machine("web"));

    private async Task<string?> Confirm(RollbackOption shown, string? lastChange)
    {
        var web = await fleet.Machine("web");
        var rollback = await fleet.Grains.PrepareRollback(fleet.NewId(), web, shown.Point.Name, "admin", fleet.Now, lastChange: lastChange);
        return rollback.Refusal?.Code;
    }

    private async Task<string[]> RunNight()
    {
        await SkipDays(1);
        await fleet.RunNow(nightly);
        return [.. fleet.Done.Last().Installed.Keys.Order()];
    }

    // A check follows each hold. If the clock jumped during it, later checks would be expected to take a day, and fit in no window.
    private async Task SkipDays(int days)
    {
        var query = new OperationQuery(OperationKind.Patch, 0, 50) { Targets = [(await fleet.Machine($"lxc-{Host.Guests[0].Vmid}")).Id] };
        await fleet.Pass(InProcessFleet.Step);
        await fleet.Until(
            () => fleet.Grains.GetGrain<IOperationsGrain>(0).List(query),
            page => page.Operations.All(task => task.CompletedAt is not null),
            "the end of all tasks");
        await fleet.SetClockTo(fleet.Now.AddDays(days));
    }
}
