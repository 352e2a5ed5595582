using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

/// <summary>Ceph's health is judged check by check and flag by flag, for what is about to happen.</summary>
public sealed class CephGatesTests
{
    private static readonly CampaignOrder Order = new(PatchMode.Apply, "admin") { Reboot = RebootPolicy.Always };

    [Theory]
    [InlineData("RECENT_CRASH: 1 daemons have recently crashed", true, true)]
    [InlineData("DAEMON_OLD_VERSION: There is a daemon running an older version of ceph", true, true)] // only a restart ends it
    [InlineData("OSDMAP_FLAGS: noout,nodeep-scrub flag(s) set", true, true)]
    [InlineData("OSDMAP_FLAGS: noout,noup flag(s) set", true, false)]
    [InlineData("OSD_FLAGS: 1 OSDs have flags set", true, false)] // an older agent does not say which
    [InlineData("OSD_DOWN: 1 osds down", true, false)]
    [InlineData("A_CHECK_OF_TOMORROW: new", true, false)]
    [InlineData("PG_AVAILABILITY: Reduced data availability: 3 pgs inactive", false, false)]
    [InlineData("OSDMAP_FLAGS: pauserd,pausewr flag(s) set", false, false)]
    public void A_warning_stops_only_what_it_makes_dangerous(string check, bool installs, bool restarts)
    {
        var picture = With(new("HEALTH_WARN", [check], null));

        Assert.Equal((installs, restarts), (Installs(picture), Restart(picture).Verdict is GateVerdict.Pass));
    }

    [Theory]
    [InlineData("HEALTH_ERR", "OSD_FULL: 1 full osd(s)")]
    [InlineData("HEALTH_WARN", null)]
    [InlineData("HEALTH_NEW", "RECENT_CRASH: 1")]
    [InlineData(null, null)]
    public void An_error_or_an_unknown_health_stops_all_and_cannot_be_accepted(string? health, string? check)
    {
        var picture = With(new(health, check is null ? [] : [check], "timeout"));
        var order = Order with { AcceptWarnings = ["OSD_FULL", "RECENT_CRASH"] };

        Assert.Equal((false, GateVerdict.Wait), (Installs(picture, order), Restart(picture, order).Verdict));
    }

    [Fact]
    public void A_health_that_only_old_reports_tell_is_not_known()
    {
        var gate = CephGates.BeforeInstallation(Order, With(new("HEALTH_OK", [], null)), Some.Noon.AddHours(1));

        Assert.Equal(GateVerdict.Wait, gate.Verdict);
        Assert.StartsWith("Ceph's health is not known", gate.Reason);
    }

    [Fact]
    public void A_refusal_names_every_cause_with_its_cure_also_a_muted_flag()
    {
        var ceph = new CephSeen("HEALTH_WARN", ["OSD_DOWN: 1 osds down", "OSD_FLAGS: 2 OSDs", "RECENT_CRASH: 1"], null)
        {
            Flags = [new("norecover", null), new("noout", "osd.0"), new("noup", "osd.1"), new("noup", "pve3")],
        };

        Assert.Equal(
            "Ceph is HEALTH_WARN as pve1 sees it. OSD_DOWN: 1 osds down. Start or replace the OSDs that are down. "
            + "The flag norecover is set. Remove it with ceph osd unset norecover. "
            + "The flag noup is set on osd.1, pve3. Remove it with ceph osd unset-group noup osd.1 pve3. "
            + "To go on anyway, start a rolling update with accept_warnings: OSD_DOWN, norecover, noup.",
            Restart(With(ceph)).Reason);
        Assert.Equal(GateVerdict.Wait, Restart(With(new("HEALTH_OK", [], null) { Flags = [new("noup", null)] })).Verdict);
    }

    [Fact]
    public void Accepted_and_harmless_warnings_stop_nothing_and_the_plan_names_them()
    {
        var ceph = new CephSeen("HEALTH_WARN", ["OSD_NEARFULL: 1 nearfull osd(s)", "RECENT_CRASH: 1 crashed"], null) { Flags = [] };
        var picture = With(ceph).With("pve2", node => node with { Ceph = new([]) { SingleCopyPools = ["vms"] } });

        var plan = CampaignPlan.Of(Order with { AcceptWarnings = ["osd_nearfull"] }, picture, null, Some.Noon);

        Assert.All(plan.Nodes, node => Assert.Empty(node.Gates.Reasons()));
        Assert.Collection(
            plan.StorageNotes!,
            note => Assert.EndsWith("warnings of Ceph. OSD_NEARFULL: 1 nearfull osd(s). RECENT_CRASH: 1 crashed.", note),
            note => Assert.Contains("only one copy while a node reboots: vms.", note));
    }

    [Theory]
    [InlineData(RebootPolicy.Always, false, "ceph")]
    [InlineData(RebootPolicy.IfNeeded, true, "ceph")]
    [InlineData(RebootPolicy.IfNeeded, false, null)] // the plan shows it, and the update may need no restart
    [InlineData(RebootPolicy.Never, true, null)]
    public void A_lasting_cause_refuses_a_sure_restart_before_anything_is_installed(RebootPolicy reboot, bool needs, string? code)
    {
        var picture = WithLastingProblem(new("HEALTH_OK", [], null)).With("pve1", node => node with { RebootRequired = needs });

        var plan = CampaignPlan.Of(Order with { Reboot = reboot }, picture, null, Some.Noon);

        Assert.Equal(code, plan.Refusal?.Code);
        Assert.Equal(reboot is not RebootPolicy.Never, plan.Nodes[0].Gates.Any(gate => gate.Verdict is GateVerdict.Never));
    }

    [Fact]
    public void A_missing_standby_is_waited_for_while_Ceph_warns_and_both_causes_are_named()
    {
        var gate = Restart(WithLastingProblem(new("HEALTH_WARN", ["MDS_INSUFFICIENT_STANDBY: insufficient standby"], null)));

        Assert.Equal(GateVerdict.Wait, gate.Verdict);
        Assert.Matches("MDS_INSUFFICIENT_STANDBY.*Ceph cannot do without pve1 now: no standby", gate.Reason);
    }

    [Theory]
    [InlineData(19, false, "ceph-release")]
    [InlineData(18, false, null)]
    [InlineData(null, false, null)]
    [InlineData(19, true, null)] // the person does it
    public void A_new_release_of_Ceph_is_refused_with_the_way_to_do_it(int? offered, bool isByHand, string? code)
    {
        var picture = With(new("HEALTH_OK", [], null) { MonitorRelease = 18 }).With("pve3", node => node with { CephRelease = offered });

        var refusal = CampaignPlan.Of(Order with { Reboot = RebootPolicy.Never, ByHand = isByHand }, picture, null, Some.Noon).Refusal;

        Assert.Equal(code, refusal?.Code);
        Assert.Equal(code is not null, refusal?.Message.Contains("then restart all monitors", StringComparison.Ordinal) is true);
    }

    [Fact]
    public void A_host_that_was_only_updated_settles_under_a_warning_that_stops_restarts()
    {
        var picture = With(new("HEALTH_WARN", ["OSD_NEARFULL: 1"], null));
        var updated = new CampaignState { Order = Order, Nodes = [new(Some.Pve1, NodeStep.Settle)] };
        var restarted = updated with { Nodes = [updated.Nodes[0] with { Guests = [] }] };

        Assert.True(Gates.Settled(updated, Some.Pve1, picture, Some.Noon).Hold());
        Assert.False(Gates.Settled(restarted, Some.Pve1, picture, Some.Noon).Hold());
    }

    [Theory]
    [InlineData("OSD_NEARFULL", true)]
    [InlineData("nodeep-scrub", true)]
    [InlineData("pool:rpool", true)]
    [InlineData("boot-partitions", true)]
    [InlineData("osdmap_flags", false)] // it would hide noup
    [InlineData("HEALTH_WARN", false)]
    [InlineData("pool:", false)]
    [InlineData("two words", false)]
    [InlineData(null, false)]
    public void A_warning_is_accepted_by_its_own_name(string? name, bool isName) =>
        Assert.Equal(isName, AcceptedWarnings.Problem(name) is null);

    private static ClusterPicture With(CephSeen ceph) => new(
    [
        .. Seen.Cluster(1, 1, 1).Nodes.Select(node => node with
        {
            Sees = node.Sees! with { Ceph = ceph },
            AnswersTakeDown = true,
            TakeDownAt = Some.Noon,
        }),
    ]);

    private static ClusterPicture WithLastingProblem(CephSeen ceph) =>
        With(ceph).With("pve1", node => node with { CephProblem = "no standby.", Ceph = new([]) { IsProblemLasting = true } });

    private static bool Installs(ClusterPicture picture, CampaignOrder? order = null) =>
        Gates.BeforePatch(new() { Order = order ?? Order }, Some.Pve1, picture, Some.Noon).Hold();

    private static GateResult Restart(ClusterPicture picture, CampaignOrder? order = null) =>
        Gates.BeforeTakeDown(new() { Order = order ?? Order }, Some.Pve1, picture, Some.Noon).Single(gate => gate.Name is "ceph");
}
