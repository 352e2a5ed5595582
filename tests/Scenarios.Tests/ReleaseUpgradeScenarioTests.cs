using Microsoft.Extensions.DependencyInjection;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Requests;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Grains.Updates;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>A container's way to its next release, with played hosts.</summary>
public sealed class ReleaseUpgradeScenarioTests : IAsyncLifetime
{
    private static readonly PatchOrder Upgrade = new(PatchMode.Apply, [], "admin") { Source = SourceName.Release };
    private static readonly PatchOrder Plan = Upgrade with { Mode = PatchMode.DryRun };

    private InProcessFleet fleet = null!;

    public async ValueTask InitializeAsync()
    {
        fleet = await InProcessFleet.Start();
        fleet.Capabilities = [Capability.Protection, Capability.Applications, Capability.ReleaseUpgrades, Capability.Rehearsals];
        fleet.Watches = true;
        await fleet.AddCluster(2, Guest("mail"));
    }

    public ValueTask DisposeAsync() => fleet.DisposeAsync();

    [Fact]
    public async Task An_upgrade_is_blocked_then_rolled_back_and_held_and_succeeds_in_a_window()
    {
        // A plan leaves no trace on its machine.
        await fleet.Batch(PatchMode.DryRun);
        var listed = await fleet.Machine("mail");
        var checkedBefore = listed.Guest!.Patches!.Operation;
        Assert.Equal("13", (await Do(Plan with { Work = WorkKind.ReleaseRehearsal })).Findings!.Release!.To);
        var guest = (await fleet.Machine("mail")).Guest!;
        Assert.Equal((checkedBefore, null), (guest.Patches!.Operation, guest.OtherSources));
        Assert.Empty((await fleet.Grains.GetGrain<IUpdatesGrain>(0).List(new(0, 10))).Items);

        // While it waits for its own host, the other one turns out to be too old.
        var (own, other) = (fleet.Agents[0], fleet.Agents[1]);
        own.IsSilent = true;
        await fleet.SetClockTo(fleet.Now.AddMinutes(2));
        var rehearsal = (await Ask(Plan with { Work = WorkKind.ReleaseRehearsal })).Value!;
        Assert.Contains($"{rehearsal.Id}", (await fleet.Grains.ConflictOnGuest(WorkType.Rollback, guest.Id, guest.Id))?.Message);
        var waiting = (await Ask(Upgrade)).Value!;
        Assert.Equal("update-under-way", (await Ask(Upgrade)).Refusal?.Code);
        other.Host.Says = report => report with { Host = report.Host! with { PveContainerVersion = "6.0.9" } };
        await other.Renew();
        own.IsSilent = false;
        await own.Connect();
        Assert.Contains("pve2 has 6.0.9 and needs 6.0.10", (await fleet.End(waiting.Id)).Failure!.Message);
        Assert.Equal("pve-container-too-old", Assert.Single((await Do(Plan)).AllObstacles).Code);
        Assert.Empty(fleet.Done);
        other.Host.Says = report => report;
        await other.Renew();

        // Nothing is pending after the rollback, and a routine check still does not hide it.
        fleet.Probes = (_, _) => new() { Failed = [new("unit dovecot.service", "failed")], RolledBack = true };
        Assert.Equal(JobCode.RolledBack, (await Do(Upgrade)).Failure!.Code);
        await Do(new(PatchMode.DryRun, [], "check") { Origin = OperationOrigin.Automatic });
        await fleet.Pass(TimeSpan.FromSeconds(10));
        var alerts = await fleet.OpenAlerts("patch-failed", 2);
        Assert.EndsWith("The release upgrade is held.", Assert.Single(alerts, alert => alert.Code is JobCode.RolledBack).Text);
        var holds = fleet.Grains.GetGrain<IPackageExceptionsGrain>(0);
        var hold = Assert.Single(await holds.All());
        Assert.Equal(["release:debian"], hold.PackageNames);
        Assert.Empty((await Do(Plan)).Findings!.Packages);

        await holds.Remove(hold.Id);
        fleet.Probes = (_, _) => null;
        var schedule = await fleet.Add(fleet.Nightly() with { Patch = Upgrade, ApprovalLead = TimeSpan.FromHours(1) });
        var asked = await fleet.RunNow(schedule, RunStatus.AwaitingApproval);
        Assert.Null((await fleet.Grains.RunsOf(schedule).Answer(asked.Id, true, "admin")).Refusal);
        Assert.Equal(["mail"], (await fleet.Run(schedule, asked.Window.Start)).Ends());
        await fleet.OpenAlerts("patch-failed", 0);
        Assert.Equal(ProtectionMethod.SnapshotOrBackup, fleet.Done.Last().Job.Protection!.Policy.Method);
        Assert.Null((await fleet.Machine("mail")).Guest!.Patches!.Pending);
        Assert.Equal("no-release-upgrade", (await Ask(Upgrade)).Refusal?.Code);
    }

    private async Task<OperationRecord> Do(PatchOrder order)
    {
        var queued = await Ask(order);
        Assert.Null(queued.Refusal);
        return await fleet.End(queued.Value!.Id);
    }

    private async Task<Outcome<OperationRecord>> Ask(PatchOrder order)
    {
        var machine = await fleet.Machine("mail");
        var settings = fleet.Services.GetRequiredService<PatchSettings>();
        var entry = await fleet.Grains.PreparePatch(settings, fleet.NewId(), machine, order, fleet.Now);
        return entry.IsRefused ? entry.Refusal : await fleet.Grains.QueueInTurn(entry.Value, order, machine);
    }
}
