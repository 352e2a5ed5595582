using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

/// <summary>The restart of a host ends no guest that would not come back as it was.</summary>
public sealed class OwnersGuestTests
{
    private static readonly CampaignOrder Order = new(PatchMode.Apply, "admin");
    private static readonly GuestPicture Vm = Seen.Guest(200, type: GuestType.Qemu).Barred();

    [Theory]
    [InlineData(3, DrainPolicy.Migrate, false)]
    [InlineData(3, DrainPolicy.Leave, false)]
    [InlineData(1, DrainPolicy.Migrate, true)]
    public void A_host_with_a_paused_VM_is_not_emptied(int hosts, DrainPolicy drain, bool isOfHa)
    {
        var order = Order with { Drain = drain };
        var paused = Vm with { Status = GuestStatus.Paused, HaManaged = isOfHa };

        var node = Look(order, new(Some.Pve1, NodeStep.Ready), paused, hosts);

        Assert.Equal(NodeStep.Ready, node.Step);
        Assert.StartsWith("VM 200 guest-200 is paused", Assert.Single(node.WaitsFor!).Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(GuestStatus.Running, false, NodeStep.LastLook)] // it was started while the others left
    [InlineData(GuestStatus.Unknown, false, NodeStep.LastLook)]
    [InlineData(GuestStatus.Paused, true, NodeStep.LastLook)] // it was paused meanwhile
    [InlineData(GuestStatus.Stopped, false, NodeStep.Reboot)]
    [InlineData(GuestStatus.Running, true, NodeStep.Reboot)] // it is started again afterwards
    public void A_host_restarts_only_with_the_guests_that_were_meant_to_stay(GuestStatus status, bool isMeantToStay, NodeStep then)
    {
        GuestMove[] moves = isMeantToStay ? [new(Vm.Vmid, Vm.Type, Vm.Name, GuestWay.Leave, null, "It stays.")] : [];

        var node = Look(Order, new(Some.Pve1, NodeStep.LastLook) { Guests = moves }, Vm with { Status = status }, hosts: 3);

        Assert.Equal(then, node.Step);
    }

    [Fact]
    public void A_stopped_guest_is_neither_moved_nor_started()
    {
        var picture = Seen.Cluster(1, 1, 1).Answering("pve1", Vm with { Status = GuestStatus.Stopped });

        Assert.Empty(GuestMoves.Of(Order, Some.Pve1, picture, Some.Noon));
    }

    [Fact]
    public void A_guest_that_went_down_with_its_host_is_started_although_it_does_not_start_at_boot()
    {
        var home = new NodeProgress(Some.Pve1, NodeStep.GuestsHome)
        {
            Guests = [new(Vm.Vmid, Vm.Type, Vm.Name, GuestWay.Leave, null, "It stays.")],
        };

        var node = Look(Order, home, Vm with { Status = GuestStatus.Stopped, OnBoot = false }, hosts: 3);

        Assert.Equal(NodeWork.StartGuest, Assert.Single(node.Work).Kind);
    }

    private static NodeProgress Look(CampaignOrder order, NodeProgress node, GuestPicture guest, int hosts)
    {
        var campaign = new CampaignState { Id = Some.Id(1), Order = order, Nodes = [node with { Deadline = Some.Noon.AddHours(1) }] };
        var picture = Seen.Cluster([.. Enumerable.Repeat(1, hosts)]).Answering("pve1", guest);
        return CampaignMachine.Look(campaign, picture, Some.Noon, () => Some.Id(2)).Current!;
    }
}
