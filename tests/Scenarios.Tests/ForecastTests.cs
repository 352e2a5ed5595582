using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>A guest that can't have its protection is known before the night, and holds up nothing else.</summary>
public sealed class ForecastTests : IAsyncLifetime
{
    private const string OnDir = "rootfs is on local, a storage of type dir without snapshots for it";

    private static readonly CampaignOrder WithGuests = new(PatchMode.Apply, "admin")
    {
        Guests = GuestsFirst.All,
        Reboot = RebootPolicy.Never,
        Limits = new() { SettleSeconds = 0 },
    };

    private InProcessFleet fleet = null!;

    private string[] Updated => [.. fleet.Done.Where(work => work.Job is not PatchHost).Select(work => work.Name).Distinct().Order()];

    public async ValueTask InitializeAsync()
    {
        fleet = await InProcessFleet.Start();
        fleet.Publish("openssl");
        await Protect("default", new() { Method = ProtectionMethod.Snapshot });
    }

    public ValueTask DisposeAsync() => fleet.DisposeAsync();

    [Fact]
    public async Task A_campaign_leaves_out_the_guests_that_its_plan_has_named()
    {
        var vm = Guest("vm") with { Type = GuestType.Qemu, SmbiosUuid = $"{Guid.NewGuid()}", NoSnapshot = "scsi0 is a device of the host" };
        var careless = Guest("careless") with { NoSnapshot = OnDir };
        var cluster = await fleet.AddCluster(2, Guest("web"), Guest("pihole") with { NoSnapshot = OnDir }, vm, careless);
        await fleet.AddAgentInside(vm);
        await Protect((await fleet.Machine("careless")).Id, new() { Need = ProtectionNeed.IfPossible });

        var plan = await Orchestrator(cluster).Plan(WithGuests);
        var guests = plan.Nodes.SelectMany(node => node.PatchedFirst!).ToDictionary(guest => guest.Name);
        Assert.Equal(["pihole", "vm"], guests.Values.Where(guest => guest.Target is null).Select(guest => guest.Name).Order());
        Assert.Contains(OnDir, guests["pihole"].Reason);
        Assert.False(guests["careless"].Unprotected!.StopsUpdates);

        Assert.Equal(CampaignStatus.Completed, (await Run(cluster)).Status);
        Assert.Equal(["careless", "web"], Updated);
    }

    [Fact]
    public async Task A_refusal_keeps_the_known_updates_and_halts_no_campaign_whose_plan_has_warned_of_it()
    {
        var cluster = await fleet.AddCluster(1, Guest("shop"));
        await fleet.Batch(PatchMode.DryRun);
        fleet.Agents[0].Host.NoRoom = "storage thin has 1 GiB free";
        var halted = await Run(cluster);
        Assert.Contains("shop was not updated: storage thin has 1 GiB free.", halted.Reason);
        await Orchestrator(cluster).Abort(halted.Id!.Value, "admin");
        await fleet.Until(Orchestrator(cluster).Get, campaign => campaign.IsOver, "the abort");

        var row = AgentRow.Of(await fleet.Machine("shop"))!;
        Assert.Equal(("pending", 1, JobCode.NoProtection), (row.UpdateStatus, row.PendingUpdates, row.InstallFailure?.Code));

        var plan = await Orchestrator(cluster).Plan(WithGuests);
        Assert.Contains("storage thin has 1 GiB free", plan.Nodes[0].PatchedFirst![0].Warning);
        Assert.Equal(CampaignStatus.Completed, (await Run(cluster)).Status);
    }

    [Fact]
    public async Task A_halted_campaign_goes_on_when_each_failed_guest_is_skipped()
    {
        await fleet.Add(new Group("dns") { Tags = ["dns"], StopAfterFailures = 1 });
        await fleet.Add(new Group("web") { Tags = ["web"], After = ["dns"] });
        var cluster = await fleet.AddCluster(1, Guest("bad", "dns"), Guest("worse"), Guest("web", "web"));
        var tries = 0;
        fleet.AtWork = work =>
        {
            var fails = work.Name is "bad" or "worse";
            Interlocked.Add(ref tries, fails ? 1 : 0);
            return Task.FromResult(!fails);
        };
        var halted = await Run(cluster);
        var failed = GuestSkips.HaltedAt(halted);
        Assert.Equal(["bad", "worse"], failed.Select(guest => guest.Name));
        Assert.Equal("nothing-to-skip", (await Skip((await fleet.Machine("web")).Id)).Refusal?.Code);

        await Skip(failed[0].Id);
        await fleet.Restart();
        Assert.Equal(["worse"], GuestSkips.HaltedAt((await Skip(failed[0].Id)).Value!).Select(guest => guest.Name));
        await Skip(failed[1].Id);

        Assert.Equal(CampaignStatus.Completed, (await End(cluster)).Status);
        Assert.Equal(["web"], Updated);
        Assert.Equal(2, tries);

        Task<Domain.Outcome<CampaignState>> Skip(string guest) => Orchestrator(cluster).Skip(halted.Id!.Value, guest, "admin");
    }

    [Fact]
    public async Task A_schedule_skips_such_a_guest_and_an_alert_lasts_until_a_choice_is_made()
    {
        var stopped = Guest("off") with { NoSnapshot = OnDir, Status = GuestStatus.Stopped };
        await fleet.AddCluster(1, Guest("pihole") with { NoSnapshot = OnDir }, Guest("web"), stopped);
        var run = await fleet.RunNow(await fleet.Add(fleet.Nightly()));
        Assert.Equal(["off not-running", "pihole no-protection", "web"], run.Ends().Order());
        Assert.Null(AgentRow.Of(await fleet.Machine("pihole"))!.UpdateFailure);

        await fleet.SearchForAlerts();
        await fleet.SetClockTo(fleet.Now.AddMinutes(15));
        var alert = Assert.Single(await fleet.OpenAlerts(ProtectionAlerts.Kind));
        Assert.Contains(OnDir, alert.Text);

        await Protect(alert.Machine!, new() { Method = ProtectionMethod.SnapshotOrBackup });
        await fleet.OpenAlerts(ProtectionAlerts.Kind, count: 0);
    }

    private async Task Protect(string scope, Protection protection) =>
        Assert.Null(await fleet.Grains.GetGrain<IGroupsGrain>(0).Protect(scope, protection));

    private IClusterPatchOrchestrator Orchestrator(ClusterId cluster) => fleet.Grains.GetGrain<IClusterPatchOrchestrator>(cluster.Value);

    private async Task<CampaignState> Run(ClusterId cluster)
    {
        Assert.Null((await Orchestrator(cluster).Start(fleet.NewId(), WithGuests)).Refusal);
        return await End(cluster);
    }

    private Task<CampaignState> End(ClusterId cluster) =>
        fleet.Until(() => Orchestrator(cluster).Get(), campaign => campaign.Status is not CampaignStatus.Running, "the campaign to stop");
}
