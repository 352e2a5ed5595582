using CsCheck;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Tests.Campaigns;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Schedules;

public sealed class GroupTests
{
    private static readonly Group Db = new("db") { MaxUnavailable = 1 };
    private static readonly GroupRules Ordered = new([Db, new("web") { After = ["db"] }]);
    private static readonly DateTimeOffset Later = Some.Id(1).Time.AddHours(1);

    [Fact]
    public void A_member_that_is_down_takes_the_room_of_the_others_and_not_its_own()
    {
        var (_, waits) = new GroupLine()
            .Ask("x", [new(Some.Id(1), "a", ["db"]), new(Some.Id(2), "b", ["db"])], new([Db]), [new("b", ["db"])], Later);
        Assert.Equal(new(Some.Id(1), "room in group db: 0 busy and 1 not running, max_unavailable is 1"), Assert.Single(waits));
    }

    [Fact]
    public void An_admitted_member_waits_again_when_another_goes_down_before_its_start()
    {
        Ticket[] tickets = [new(Some.Id(1), "a", ["db"])];
        var (line, waits) = new GroupLine().Ask("x", tickets, new([Db]), [], Later);
        Assert.Empty(waits);
        Assert.Single(line.Ask("x", tickets, new([Db]), [new("b", ["db"])], Later).Waits);
    }

    [Theory]
    [InlineData(23, 1)]
    [InlineData(25, 0)]
    public void Work_on_a_dead_host_holds_up_later_groups_for_a_day(int hours, int waiting)
    {
        Ticket[] tickets = [new(Some.Id(1), "a", ["db"]) { IsStarted = true, StartBy = Later }, new(Some.Id(2), "b", ["web"])];
        Assert.Equal(waiting, new GroupLine().Ask("x", tickets, Ordered, [], Later.AddHours(hours)).Waits.Count);
    }

    [Theory]
    [InlineData(false, "too-late")]
    [InlineData(true, "canary")]
    public void A_target_that_does_not_fit_holds_back_those_that_come_after_it(bool isCampaign, string code)
    {
        var schedule = Scheduled.Daily with { Campaign = isCampaign ? new(PatchMode.Apply, "admin") { Canary = Some.Pve1 } : null };
        var run = Scheduled.Run(
            new("a", "a", Some.Key) { Groups = ["db"], Takes = new(1, 86400) },
            new("b", "b", Some.Key with { Node = Some.Pve2 }) { Groups = ["web"] });
        var world = new ScheduleContext(new(), schedule, new([new(Role.Operator)]), Some.Noon) { Groups = Ordered };
        var state =
            ScheduleMachine.Step(new() { Run = run with { Schedule = schedule, Status = RunStatus.Ready } }, world, () => Some.Id(2));
        Assert.Equal(code, state.Past[0].Targets[1].Reason?.Code);
    }

    [Fact]
    public void A_patch_of_a_scheduled_campaign_that_comes_too_late_skips_its_node()
    {
        var order = new CampaignOrder(
            PatchMode.Apply, "admin")
        { WindowEnd = Some.Noon, Scheduled = [new(Some.Pve1, Some.Noon.AddHours(-1), false)] };
        var (campaign, picture) = Ready(order, NodeStep.Patch);
        campaign = campaign with { Nodes = [campaign.Current! with { Work = [new(Some.Id(9), NodeWork.PatchNode, Some.Pve1)] }] };
        Assert.Single(CampaignMachine.Due(campaign, picture, Some.Noon));
        Assert.Equal(Some.Noon.AddMinutes(-5), CampaignJobs.Patch(campaign).StartBy);
        campaign = CampaignMachine.Ended(campaign, Some.Id(9), new(false, "late") { NeverRan = true, TooLate = true });
        Assert.Equal(NodeStep.Skipped, Look(Look(campaign, picture), picture).Nodes[0].Step);
    }

    [Fact]
    public void However_groups_overlap_somebody_may_always_begin() =>
        Gen.Select(Gen.Int[0, 63].Array[6], Gen.Int[1, 63].Array[1, 8]).Repeatable().Sample(
        (after, members) =>
        {
            var rules = new GroupRules([.. after.Select((bits, at) => Db with { Name = $"{at}", After = Names(bits % (1 << at)) })]);
            Ticket[] tickets = [.. members.Select((bits, at) => new Ticket(Some.Id(at), $"{at}", Names(bits)))];
            return new GroupLine().Ask("x", tickets, rules, [], Later).Waits.Count < tickets.Length;

            static string[] Names(int bits) => [.. Enumerable.Range(0, 6).Where(at => (bits & (1 << at)) is not 0).Select(at => $"{at}")];
        },
        iter: 5000);

    [Fact]
    public void A_campaign_waits_for_room_and_moves_the_containers_of_a_group_one_by_one()
    {
        var (campaign, picture) = Ready(new(PatchMode.Apply, "admin"));
        Assert.Equal(["db"], picture.Groups!.TicketOf(campaign, picture, Some.Noon)!.Groups);
        Assert.Equal("groups", Assert.Single(Look(campaign, picture).Current!.WaitsFor!).Name);

        picture = picture with { Groups = picture.Groups with { Admitted = Some.Pve1 } };
        campaign = Look(campaign, picture);
        var first = Assert.Single(CampaignMachine.Due(campaign, picture, Some.Noon));
        campaign = CampaignMachine.Ended(campaign, first.Job, new(true, null));
        Assert.NotEqual(first.Vmid, Assert.Single(CampaignMachine.Due(campaign, picture, Some.Noon)).Vmid);
    }

    [Fact]
    public void A_campaign_does_not_shut_down_more_members_than_a_group_allows()
    {
        var (campaign, picture) = Ready(new(PatchMode.Apply, "admin") { Drain = DrainPolicy.ShutDown });
        Assert.StartsWith("pve1: 2 members of group db would be down", Look(campaign, picture).Reason);
    }

    [Theory]
    [InlineData(NodeStep.Pending, "pve1 would not be done by the end of the window.")]
    [InlineData(NodeStep.Approval, "pve1 is updated, but the window has no time left for its reboot.")]
    public void A_scheduled_campaign_skips_a_node_that_does_not_fit_instead_of_halting(NodeStep step, string reason)
    {
        var order = new CampaignOrder(
            PatchMode.Apply, "admin")
        { WindowEnd = Some.Noon.AddMinutes(9), Scheduled = [new(Some.Pve1, Some.Noon, false)] };
        var (campaign, picture) = Ready(order, step);
        campaign = Look(Look(campaign, picture), picture);
        Assert.Equal(CampaignStatus.Completed, campaign.Status);
        Assert.Equal(new("too-late", reason), RunWork.Result(new("a", "pve1", Some.Key), campaign, Some.Noon).Reason);
    }

    [Fact]
    public void A_successor_takes_over_schedules_and_freezes()
    {
        var heir = ClusterId.Parse("cfedcba9876543210");
        var book = new ScheduleBook { Schedules = [Scheduled.Daily], Freezes = [new("f", []) { Clusters = [Some.Cluster] }] };
        book = book.With(Scheduled.Daily with { Id = Some.Id(5), Name = "own", Clusters = [Some.Cluster] })
            .Value!.Inherit(Some.Cluster, heir);
        Assert.Equal(
            [[Some.Cluster, heir], [], [Some.Cluster, heir]], book.Schedules.Select(one => one.Clusters).Append(book.Freezes[0].Clusters));
    }

    private static (CampaignState, ClusterPicture) Ready(CampaignOrder order, NodeStep step = NodeStep.Ready) => (
        new() { Id = Some.Id(1), Order = order, Nodes = [new(Some.Pve1, step) { Since = Some.Noon, Deadline = Some.Noon.AddHours(1) }] },
        Seen.Cluster(1, 1, 1).With("pve1", one => one with { Guests = [Seen.Guest(100), Seen.Guest(101)] }) with
        {
            Groups = new(new Dictionary<Vmid, IReadOnlyList<Group>> { [new(100)] = [Db], [new(101)] = [Db] }),
        });

    private static CampaignState Look(CampaignState campaign, ClusterPicture picture)
    {
        var ids = 1;
        return CampaignMachine.Look(campaign, picture, Some.Noon, () => Some.Id(++ids));
    }
}
