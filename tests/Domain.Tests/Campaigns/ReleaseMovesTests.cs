using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

public sealed class ReleaseMovesTests
{
    private static readonly CampaignOrder Order = new(PatchMode.Apply, "admin") { Reboot = RebootPolicy.Always, Nodes = [Some.Pve1] };
    private static readonly GuestPicture OfHa = Seen.Guest(100) with { HaManaged = true };

    [Theory]
    [InlineData("pve-manager/8.4.1/2a5fa54a8503f96d", 8)]
    [InlineData("pve-manager/10.0.0~3/0", 10)]
    [InlineData("pve-manager/-9.1/0", null)]
    [InlineData("pve-manager/99999999999/0", null)]
    [InlineData("9.2", null)]
    [InlineData(null, null)]
    public void The_major_release_is_read_or_unknown(string? version, int? major) => Assert.Equal(major, PveReleases.MajorOf(version));

    [Theory]
    [InlineData("989", GuestWay.Migrate, "pve3", DowntimeKind.MovedTwice)]
    [InlineData("898", GuestWay.Migrate, "pve3", DowntimeKind.MovedTwice)] // from there it can come back
    [InlineData("899", GuestWay.Migrate, "pve2", DowntimeKind.MovedOnce)]
    [InlineData("988", GuestWay.ShutDown, null, DowntimeKind.WholeReboot)]
    [InlineData("98?", GuestWay.ShutDown, null, DowntimeKind.Unknown)]
    [InlineData("?89", GuestWay.ShutDown, null, DowntimeKind.Unknown)]
    [InlineData("9?9", GuestWay.Migrate, "pve2", DowntimeKind.MovedTwice)] // not known to be mixed
    public void A_guest_goes_to_no_older_release(string releases, GuestWay way, string? target, DowntimeKind downtime)
    {
        var picture = Cluster(releases, Seen.Guest(100));
        var plan = CampaignPlan.Of(Order, picture, null, Some.Noon).Nodes[0];
        var move = Assert.Single(plan.Guests!);
        Assert.Equal((way, target), (move.Way, move.Target?.Value));
        Assert.Equal(downtime, HostForecast.Of(Order, plan, picture, [], Some.Noon).Guests![0].Kind);
        Assert.Equal(downtime is not DowntimeKind.Unknown, plan.Gates.Hold());
    }

    [Theory]
    [InlineData("989", false, true, GateVerdict.Never)]
    [InlineData("989", true, true, GateVerdict.Never)]
    [InlineData("898", false, true, GateVerdict.Never)] // it would come back down
    [InlineData("898", false, false, null)]
    [InlineData("898", true, true, null)] // the person upgrades its host
    [InlineData("89?", true, true, GateVerdict.Wait)]
    [InlineData("8?8", false, true, null)]
    public void HA_gets_no_chance_to_move_a_guest_down(string releases, bool byHand, bool failback, GateVerdict? verdict)
    {
        var picture = Cluster(releases, OfHa with { HaFailback = failback });
        var conditions = GuestMoves.Conditions(Order with { ByHand = byHand }, Some.Pve1, picture, Some.Noon);
        Assert.Equal(verdict, conditions.SingleOrDefault()?.Verdict);
    }

    [Fact]
    public void The_plan_names_the_releases_and_refuses_unless_HA_is_to_stop_the_guest()
    {
        var plan = CampaignPlan.Of(Order, Cluster("989", OfHa), null, Some.Noon);
        Assert.Contains("Proxmox VE: 9 on pve1 and pve3; 8 on pve2.", plan.MixedReleases, StringComparison.Ordinal);
        Assert.StartsWith("HA could migrate CT 100 guest-100 to an older release: pve2 runs Proxmox VE 8", plan.Refusal!.Message);

        var stopping = CampaignPlan.Of(Order with { HaPinned = HaPinned.Stop }, Cluster("989", OfHa), null, Some.Noon);
        Assert.Equal((null, true), (stopping.Refusal, stopping.Nodes[0].Guests![0].ThroughHa));
        Assert.Null(CampaignPlan.Of(Order, Cluster("99?", OfHa), null, Some.Noon).MixedReleases);
    }

    [Theory]
    [InlineData("989", true, false)]
    [InlineData("989", false, true)]
    [InlineData("999", true, true)]
    public void A_restart_without_a_campaign_is_refused_where_HA_could_move_a_guest_down(string releases, bool isOfHa, bool isAllowed)
    {
        var picture = Cluster(releases, isOfHa ? OfHa : Seen.Guest(100));
        Assert.Equal(isAllowed, RebootGates.Of(Some.Pve1, picture, RebootGates.Others(null), Some.Noon).Hold());
    }

    [Theory]
    [InlineData("899", 1)]
    [InlineData("989", 0)]
    [InlineData("8?9", 0)]
    public void A_move_that_was_decided_earlier_is_not_asked_for_once_it_may_lead_down(string releases, int asked)
    {
        var move = new CampaignWork(Some.Id(2), NodeWork.MoveGuest, Some.Pve1) { Vmid = new(100), Target = Seen.Name(1) };
        var node = new NodeProgress(Some.Pve1, NodeStep.Drain) { Guests = [], Work = [move] };
        var campaign = new CampaignState { Id = Some.Id(1), Order = Order, Nodes = [node] };
        Assert.Equal(asked, CampaignMachine.Due(campaign, Cluster(releases, Seen.Guest(100)), Some.Noon).Count);
    }

    [Theory]
    [InlineData("13", false)]
    [InlineData("12", true)]
    public void A_host_whose_pveversion_fails_keeps_its_guests_when_its_Debian_is_another(string debian, bool mayMove)
    {
        var nodes = Cluster("?88", Seen.Guest(100)).Nodes.Select((node, index) => node with { DebianRelease = index is 0 ? debian : "12" });
        var plan = CampaignPlan.Of(Order, new([.. nodes]), null, Some.Noon).Nodes[0];
        Assert.Equal((mayMove, mayMove), (plan.Gates.Hold(), plan.Guests![0].Target is not null));
    }

    // One digit for each host; the guest is on the first.
    private static ClusterPicture Cluster(string releases, GuestPicture guest) => new(
    [
        .. Seen.Cluster(1, 1, 1).Nodes.Select((node, index) => node with
        {
            PveRelease = releases[index] is '?' ? null : releases[index] - '0',
            Guests = index is 0 ? [guest] : [],
        }),
    ]);
}
