using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Tests.Clusters;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

/// <summary>A drain ends when the migrated guests are running.</summary>
public sealed class ArrivalsTests
{
    private static readonly GuestPicture Wiki = Seen.Guest(402) with { Name = "wiki" };
    private static readonly GuestPicture Files = Seen.Guest(403) with { Name = "files", Pinned = "mp0 is a bind mount" };
    private static readonly WorkEnd Failure = new(false, "bridge 'vmbr1' does not exist");

    private readonly NodeUpdate update = new(NodeStep.Ready, new(PatchMode.Apply, "admin") { Reboot = RebootPolicy.Always });

    [Theory]
    [InlineData(true)]
    [InlineData(false)] // it has died right after its start
    public void A_guest_that_does_not_start_on_its_target_comes_back_at_once_and_stays_with_its_node(bool hasMigrationFailed)
    {
        MigrateWithoutStart(hasMigrationFailed ? Failure : null);
        var recall = Assert.Single(update.Due);
        Assert.Equal((NodeWork.MoveGuest, Some.Pve2, Some.Pve1), (recall.Kind, recall.Via, recall.Target!.Value));

        Place("pve1", GuestStatus.Stopped);
        update.End();
        Assert.Equal("StartGuest 402", update.Asked);
        Place("pve1", GuestStatus.Running);
        update.End();

        Assert.Equal([Wiki.Vmid], Assert.IsType<RebootHost>(update.CreateJob()).Plan!.Guests);
    }

    [Fact]
    public void A_guest_that_does_not_start_at_home_either_halts_before_the_reboot()
    {
        MigrateWithoutStart(Failure);
        Place("pve1", GuestStatus.Stopped);
        update.End();

        for (var tries = 0; tries < 3; tries++)
        {
            Assert.DoesNotContain("Reboot", update.Asked);
            update.End(Failure);
        }

        Assert.Equal((CampaignStatus.Halted, false), (update.Campaign.Status, update.Node.Rebooted));
        Assert.StartsWith("402 wiki is down.", update.Campaign.Reason);
    }

    [Fact]
    public void A_guest_that_no_node_reports_holds_up_the_reboot()
    {
        Place("pve1", GuestStatus.Running);
        update.Look();
        Place("none", GuestStatus.Running);

        update.End();

        Assert.Equal((NodeStep.Drain, string.Empty), (update.Node.Step, update.Asked));
    }

    [Theory]
    [InlineData(true, "403 files is down.")]
    [InlineData(false, "402 wiki and 403 files are down.")]
    public void Before_a_halt_every_guest_is_tried_and_those_that_stay_down_are_named(bool doesWikiStart, string beginning)
    {
        GuestMove[] moves =
        [
            new(Files.Vmid, GuestType.Lxc, "files", GuestWay.ShutDown, null, "It stays."),
            new(Wiki.Vmid, GuestType.Lxc, "wiki", GuestWay.Migrate, Some.Pve2, "It moves."),
        ];
        update.Campaign = update.Campaign.With(update.Node with { Step = NodeStep.GuestsHome, Rebooted = true, Guests = moves });
        var stopped = Files with { Status = GuestStatus.Stopped };
        Place("pve2", GuestStatus.Stopped, stopped);
        update.Look();

        var tried = new List<string>();
        while (update.Due.Count > 0 && tried.Count < 9)
        {
            var work = update.Due[0];
            tried.Add($"{work.Kind} {work.Vmid}");
            var succeeds = work.Vmid == Wiki.Vmid && (work.Kind is NodeWork.MoveGuest || doesWikiStart);
            if (succeeds)
            {
                Place("pve1", work.Kind is NodeWork.StartGuest ? GuestStatus.Running : GuestStatus.Stopped, stopped);
            }

            update.Campaign = CampaignMachine.Ended(update.Campaign, work.Job, succeeds ? new(true, null) : Failure);
            update.Look();
        }

        Assert.Contains("StartGuest 402", tried);
        Assert.StartsWith(beginning, update.Campaign.Reason);
    }

    [Fact]
    public void The_plan_keeps_a_guest_from_nodes_that_lack_its_bridge()
    {
        var iot = Reported.Ct(404, "iot", null) with { Networks = [new("net0", null, "vmbr1", null)] };
        var home = Reported.Of("lab", "pve1", iot) with
        {
            Host = new() { Interfaces = ["vmbr0", "vmbr1"] },
            TakeDown = new([Seen.Guest(404).Barred().Route!]),
        };
        var index = Reported.Nothing.With(Some.Agent, home)
            .With(Some.OtherAgent, Reported.Of("lab", "pve2") with { Host = new() { Interfaces = ["vmbr0"] } });

        var route = ClusterPictures.Of(index, pace: null, Some.Noon).Find(Some.Pve1)!.Guests!.Single().Route!;

        Assert.Equal(KeyValuePair.Create(Some.Pve2, "bridge vmbr1 does not exist there"), Assert.Single(route.Barred));
    }

    private void MigrateWithoutStart(WorkEnd? end)
    {
        Place("pve1", GuestStatus.Running);
        update.Look();
        Assert.Equal("MoveGuest 402", update.Asked);
        Place("pve2", GuestStatus.Stopped);
        update.End(end);
    }

    private void Place(string node, GuestStatus status, params GuestPicture[] atHome)
    {
        var others = update.Picture.Nodes.Select(one => one with { Guests = one.Node == Some.Pve1 ? atHome : [] });
        update.Picture = new ClusterPicture([.. others])
            .With(node, one => one with { Guests = [.. one.Guests!, Wiki with { Status = status }] });
    }
}
