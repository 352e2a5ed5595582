using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Tests.Campaigns;

/// <summary>An update that has broken a node reaches no other node until a user has decided.</summary>
public sealed class HarmHaltsTests
{
    private const string Text = "Health checks have failed: storage nas is gone.";
    private static readonly CampaignOrder ByUser = new(PatchMode.Apply, "admin");
    private static readonly CampaignOrder BySchedule = ByUser with { Scheduled = [new(Some.Pve2, Some.Noon.AddDays(9), IsFirst: true)] };

    [Fact]
    public void A_node_that_fails_its_checks_after_the_installation_is_not_rebooted()
    {
        var update = HaltAfterInstallation();

        Assert.Equal((CampaignStatus.Halted, NodeStep.Patch), (update.Campaign.Status, update.Node.Step));
        Assert.Equal($"pve1: {Text} Fix the cause or revert the update of pve1, then resume.", update.Campaign.Reason);
        Assert.Equal(Some.Agent, update.Campaign.Harm!.Agent);
    }

    [Theory]
    [InlineData(false, CampaignStatus.Halted, "")]
    [InlineData(true, CampaignStatus.Running, "MoveGuest 100")]
    public void No_guest_returns_to_a_node_that_has_failed_its_checks(bool needsPassphrase, CampaignStatus status, string asked)
    {
        var update = RebootWithGuestAway();

        update.End(new(true, Text) { HasFailedChecks = true, NeedsPassphrase = needsPassphrase });

        Assert.Equal((status, asked, needsPassphrase), (update.Campaign.Status, update.Asked, update.Campaign.Harm is null));
    }

    [Theory]
    [InlineData(true, NodeStep.Back)]
    [InlineData(false, NodeStep.Settle)]
    public void A_resume_only_goes_on_once_the_node_has_recovered_or_was_accepted(bool hasRebooted, NodeStep waitsAt)
    {
        var update = hasRebooted ? RebootWithGuestAway() : new NodeUpdate(NodeStep.Settle) { Now = Some.Noon.AddMinutes(30) };
        update.Change(node => node with { Watch = new(Some.Id(2), Some.Noon, Some.Noon, []) { Problem = Text } });
        update.End(new(true, Text) { HasFailedChecks = true });

        Resume(update);
        Assert.Equal((CampaignStatus.Running, waitsAt, string.Empty), (update.Campaign.Status, update.Node.Step, update.Asked));
        update.Now = update.Now.AddHours(1);
        update.Look();
        Assert.Equal((CampaignStatus.Halted, Some.Pve1), (update.Campaign.Status, update.Campaign.Harm?.Node));

        update.Change(node => node with { Watch = null });
        Resume(update);
        Assert.NotEqual(waitsAt, update.Node.Step);
    }

    [Theory]
    [InlineData("storage vault", true)]
    [InlineData("device /dev/mapper/vault", true)]
    [InlineData("unit smbd.service", true)]
    [InlineData("network port eno1 of bond0", false)]
    [InlineData("device /dev/dri/renderD128", false)]
    [InlineData("device PCI 0000:01:00.0", false)]
    [InlineData("unit pvestatd.service", false)]
    public void A_passphrase_only_explains_what_can_depend_on_it(string check, bool isExplained)
    {
        ProbeResult waiting = new("unit tls.service", "it waits for a password or passphrase");

        Assert.Equal(isExplained, HarmHalts.NeedsPassphrase([waiting, new(check, "gone")]));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_kernel_that_does_not_boot_is_harm(bool returnsWithOldKernel)
    {
        var update = new NodeUpdate(NodeStep.Ready);
        update.Change(node => node with { KernelRunning = "6.17.2-1-pve", KernelNewest = "6.17.4-2-pve" });
        update.Look();
        if (returnsWithOldKernel)
        {
            update.Change(node => node with { BootId = "second" });
            update.End();
        }
        else
        {
            update.Now = update.Now.AddHours(3);
            update.Look();
        }

        Assert.Equal((CampaignStatus.Halted, Some.Pve1), (update.Campaign.Status, update.Campaign.Harm?.Node));
    }

    [Fact]
    public void A_guest_that_the_updated_node_does_not_take_back_is_harm()
    {
        var update = RebootWithGuestAway();
        update.End();

        update.End(new(false, "QEMU exited with code 1"));

        Assert.Equal((CampaignStatus.Halted, Some.Pve1), (update.Campaign.Status, update.Campaign.Harm?.Node));
    }

    [Theory]
    [InlineData(null, CampaignStatus.Running)]
    [InlineData(Text, CampaignStatus.Halted)]
    public void The_next_node_waits_for_the_second_check(string? problem, CampaignStatus status)
    {
        var update = new NodeUpdate(NodeStep.Settle) { Now = Some.Noon.AddMinutes(70) };
        update.Change(node => node with { Watch = new(Some.Id(2), Some.Noon, Some.Noon.AddHours(1), []) { Problem = problem } });

        update.Look();

        Assert.Equal((status, NodeStep.Settle), (update.Campaign.Status, update.Node.Step));
    }

    [Fact]
    public void After_the_campaign_was_ended_a_schedule_does_not_go_on_until_a_user_has()
    {
        var update = HaltAfterInstallation();
        update.Campaign = CampaignMachine.Abort(update.Campaign, "admin", update.Now).Value!;
        update.Look();
        Assert.True(update.Campaign.IsOver);

        Assert.Equal(HarmHalts.Unresolved, Start(update, BySchedule).Refusal?.Code);
        Assert.Null(Start(update, BySchedule with { OnFailure = FailurePolicy.SkipNode }).Refusal);
        Assert.NotNull(Start(update, ByUser with { Mode = PatchMode.DryRun }).Value!.Harm);
        Assert.NotNull(Start(update, ByUser with { ByHand = true }).Value!.Harm);
        Assert.Null(Start(update, ByUser).Value!.Harm);
    }

    [Fact]
    public void A_schedule_updates_no_node_while_one_is_broken_by_any_update()
    {
        var update = new NodeUpdate(NodeStep.Done) { Campaign = new() };
        update.Change(node => node with { Watch = new UpdateWatch(Some.Id(2), Some.Noon, Some.Noon, []) { Problem = Text } });

        Assert.Equal(HarmHalts.Unresolved, Start(update, BySchedule).Refusal?.Code);
        Assert.Null(Start(update, ByUser).Refusal);
    }

    private static void Resume(NodeUpdate update)
    {
        update.Campaign = CampaignMachine.Resume(update.Campaign, "admin", null, update.Now).Value!;
        update.Look();
    }

    private static NodeUpdate RebootWithGuestAway()
    {
        var update = new NodeUpdate(NodeStep.Ready);
        var guest = Seen.Guest(100).Barred();
        update.Picture = update.Picture.Answering("pve1", guest);
        update.Look();
        update.Picture = update.Picture.Answering("pve1").Answering(update.Due[0].Target!.Value.Value, guest);
        update.End();
        update.Change(node => node with { BootId = "second" });
        return update;
    }

    private static NodeUpdate HaltAfterInstallation()
    {
        var update = new NodeUpdate(NodeStep.Preflight);
        update.Look();
        update.End(new(false, Text) { HasFailedChecks = true });
        return update;
    }

    private static Outcome<CampaignState> Start(NodeUpdate update, CampaignOrder order) =>
        CampaignMachine.Start(update.Campaign, Some.Id(3), CampaignPlan.Of(order, update.Picture, null, update.Now), update.Now);
}
