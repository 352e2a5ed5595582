using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

/// <summary>What a campaign leaves to a node's agent, and what it does itself for a released agent.</summary>
public sealed class OwnRebootsTests
{
    private static readonly CampaignOrder ShutDown = new(PatchMode.Apply, "admin") { Drain = DrainPolicy.ShutDown };
    private static readonly WorkEnd Locked = new(false, "Failed to obtain guest migration lock") { WasLocked = true };

    private static readonly GuestPicture[] Guests =
    [
        Seen.Guest(100).Barred() with { StartupOrder = 1 }, Seen.Guest(101).Barred() with { StartupOrder = 2 }, Seen.Guest(102).Barred(),
        Seen.Guest(103) with { Status = GuestStatus.Stopped },
    ];

    [Fact]
    public void The_server_stops_no_guest_and_approves_one_reboot_with_all_that_the_agent_needs()
    {
        var update = Drain(ShutDown, Guests);

        var reboot = Assert.IsType<RebootHost>(update.CreateJob());

        Assert.Equal([100, 101, 102], reboot.Plan!.Guests.Select(vmid => vmid.Value));
        Assert.Equal(("boot", 2, ShutDown.Limits.DrainSeconds), (reboot.EndsBoot, reboot.Plan.VotesNeeded, reboot.Plan.ShutdownSeconds));
        Assert.True(reboot.UndoAfterSeconds > ShutDown.Limits.GateSeconds);
    }

    [Fact]
    public void A_drain_for_manual_work_has_no_deadline()
    {
        var update = Drain(ShutDown, Guests, runsOwnReboot: false);
        var byHand = update.Campaign with { Order = ShutDown with { ByHand = true } };

        Assert.NotNull(update.CreateJob().UndoAfterSeconds);
        Assert.Null(CampaignJobs.Of(Some.Cluster, byHand, update.Due[0], update.Picture, update.Now).Job.UndoAfterSeconds);
    }

    [Fact]
    public void With_a_released_agent_the_server_follows_the_startup_order_and_a_guest_that_fails_keeps_no_other_down()
    {
        var update = Drain(ShutDown, Guests, runsOwnReboot: false);
        foreach (var vmid in new[] { 102, 101, 100 })
        {
            Assert.Equal($"StopGuest {vmid}", update.Asked);
            SetStatus(update, vmid, GuestStatus.Stopped);
            update.End();
        }

        Assert.Null(Assert.IsType<RebootHost>(update.CreateJob()).Plan);
        update.Change(node => node with { BootId = "second" });
        update.End();

        Assert.Equal("StartGuest 100", update.Asked);
        SetStatus(update, 100, GuestStatus.Running);
        update.End();
        Assert.Equal("StartGuest 101", update.Asked);
        update.End(new(false, "It does not start."));
        Assert.Equal("StartGuest 102", update.Asked);
    }

    [Fact]
    public void HA_guests_that_cannot_migrate_are_stopped_in_the_shutdown_order()
    {
        var pinned = Guests.Select(guest => (guest with { HaManaged = true }).Barred(("pve2", "a device"), ("pve3", "a device")));
        var update = Drain(ShutDown with { HaPinned = HaPinned.Stop }, [.. pinned]);
        foreach (var vmid in new[] { 102, 101, 100 })
        {
            Assert.Equal($"StopGuest {vmid}", update.Asked);
            SetStatus(update, vmid, GuestStatus.Stopped);
            update.End();
        }

        Assert.Equal("MaintenanceOn", update.Asked);
    }

    [Fact]
    public void A_migration_that_a_lock_refuses_is_retried_after_a_pause_and_never_becomes_a_shutdown()
    {
        var update = Drain(new(PatchMode.Apply, "admin"), [Guests[2]]);
        var target = Assert.Single(update.Due).Target;
        update.End(Locked);
        Assert.Empty(update.Due);

        var tries = 1;
        for (update.Look(); update.Node.Step is NodeStep.Drain; update.Look(), tries++)
        {
            Assert.Equal((NodeWork.MoveGuest, target), (Assert.Single(update.Due).Kind, update.Due[0].Target));
            update.End(Locked);
        }

        Assert.InRange(tries, 10, 1000);
        Assert.Equal((CampaignStatus.Halted, false), (update.Campaign.Status, update.Node.Rebooted));
    }

    [Fact]
    public void A_reboot_that_the_agent_has_called_off_halts_with_the_node_in_service()
    {
        var update = Drain(ShutDown, Guests);

        update.End(new(false, "guest 101 did not shut down.") { StayedUp = true });

        Assert.Equal((CampaignStatus.Halted, NodeStep.Ready), (update.Campaign.Status, update.Node.Step));
        Assert.Contains("guest 101 did not shut down", update.Campaign.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void The_time_for_the_reboot_counts_from_the_last_report()
    {
        var update = Drain(ShutDown, Guests);
        update.Now = update.Node.Deadline;
        update.Look();
        Assert.Equal(CampaignStatus.Running, update.Campaign.Status);

        var silent = update.Now.AddSeconds(ShutDown.Limits.RebootSeconds);
        Assert.Equal(CampaignStatus.Halted, CampaignMachine.Look(update.Campaign, update.Picture, silent, () => Some.Id(2)).Status);
    }

    [Fact]
    public void An_ended_campaign_undoes_what_only_the_agent_remembers()
    {
        var update = new NodeUpdate(NodeStep.Ready);
        update.Change(node => node with { Drain = new(update.Campaign.Id, [], Maintenance: true, [], null) });
        update.Campaign = CampaignMachine.Abort(update.Campaign, "admin", update.Now).Value!;

        update.Look();

        Assert.Equal("MaintenanceOff", update.Asked);
    }

    private static NodeUpdate Drain(CampaignOrder order, GuestPicture[] guests, bool runsOwnReboot = true)
    {
        var update = new NodeUpdate(NodeStep.Ready, order);
        update.Picture = update.Picture.Answering("pve1", guests);
        update.Change(node => node with { RunsOwnReboot = runsOwnReboot });
        update.Look();
        return update;
    }

    private static void SetStatus(NodeUpdate update, int vmid, GuestStatus status) => update.Change(node => node with
    {
        Guests = [.. node.Guests!.Select(guest => guest.Vmid.Value == vmid ? guest with { Status = status } : guest)],
    });
}
