using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Jobs;
using static NannyOrleans.Domain.Tests.Campaigns.NextBootTests;

namespace NannyOrleans.Domain.Tests.Campaigns;

/// <summary>Going back to the previous kernel, and removing one that has failed its trial boot.</summary>
public sealed class KernelRevertsTests
{
    private static readonly CampaignOrder Revert = new(PatchMode.Apply, "admin") { Nodes = [Some.Pve1], RemoveKernel = New };

    [Theory]
    [InlineData("newest", null)]
    [InlineData("not installed", "pve1 has no kernel 7.0.1-1-pve")]
    [InlineData("the only one", "has no working kernel that is older")]
    [InlineData("pinned", "is pinned on pve1")]
    [InlineData("upgraded pool", $"Kernel {Old} may not import the ZFS pools of pve1, because its ZFS is too old.")]
    [InlineData("old agent", "may need an upgrade")]
    public void The_plan_refuses_what_cannot_work(string situation, string? refusal)
    {
        var picture = Seen.Cluster(1, 1, 1).With("pve1", node => node with
        {
            KernelRunning = New,
            UnfitKernels = situation is "upgraded pool" ? new Dictionary<string, string> { [Old] = "its ZFS is too old" } : null,
            Boot = situation switch
            {
                "the only one" => Both with { Kernels = [new(Old, IsComplete: false, false), Both.Kernels[1]] },
                "pinned" => Both with { OwnersPin = New },
                "old agent" => null,
                _ => Both,
            },
        });
        var order = Revert with { RemoveKernel = situation is "not installed" ? "7.0.1-1-pve" : KernelReverts.Newest };

        var plan = CampaignPlan.Of(order, picture, null, Some.Noon);

        Assert.Equal(refusal is null, plan.Refusal is null);
        Assert.Contains(refusal ?? $"pve1 reboots into kernel {Old}. Kernel {New} is removed", plan.Refusal?.Message ?? plan.KernelRevert);
    }

    [Fact]
    public void A_running_kernel_is_removed_after_a_reboot_into_the_previous_one()
    {
        var update = new NodeUpdate(NodeStep.Preflight, Revert);
        update.Change(node => node with { Boot = Both, KernelRunning = New, KernelNewest = New });
        update.Look();
        Assert.Equal(Old, Assert.IsType<RebootHost>(update.CreateJob()).BootsKernel);

        update.Change(node => node with { KernelRunning = Old, BootId = "next", RebootRequired = true });
        update.End();
        Assert.Equal((New, false), update.CreateJob() is RemoveKernel job ? (job.Release, job.IsAutomatic) : default);

        update.End();
        Assert.Equal(NodeStep.Settle, update.Node.Step);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_failed_or_incomplete_kernel_in_between_is_passed_over_and_removed_too(bool hasFailed, bool isIncomplete)
    {
        const string Between = "7.0.2-1-pve";
        var boot = Both with { Kernels = [Both.Kernels[0], new(Between, !isIncomplete, IsOurs: true), Both.Kernels[1]] };
        var update = new NodeUpdate(NodeStep.Preflight, Revert);
        update.Change(node => node with { Boot = boot, KernelRunning = New, KernelNewest = New });
        update.Change(node => node with { FailedKernel = hasFailed ? Between : null });
        Assert.Contains($"Kernel {Between}", CampaignPlan.Of(Revert, update.Picture, null, update.Now).KernelRevert);
        update.Look();
        Assert.Equal(Old, Assert.IsType<RebootHost>(update.CreateJob()).BootsKernel);

        update.Change(node => node with { KernelRunning = Old, BootId = "next", RebootRequired = true });
        update.End();

        Assert.Equal(Between, Assert.IsType<RemoveKernel>(update.CreateJob()).Release);
    }

    [Theory]
    [InlineData(true, true, "RemoveKernel")]
    [InlineData(false, true, "")]
    [InlineData(true, false, "")]
    public void A_kernel_that_has_failed_its_trial_is_removed_if_we_added_it_and_may(bool isAllowed, bool isOurs, string asked)
    {
        var update = FailTrial(isAllowed, isOurs);
        Assert.Equal(asked, update.Asked);

        update.End();

        Assert.Equal(CampaignStatus.Halted, update.Campaign.Status);
        Assert.Contains(asked is "" ? $"nannyctl revert-kernel pve1 {New}" : "was removed and is on hold", update.Campaign.Reason);
    }

    [Fact]
    public void A_revert_takes_over_the_rolling_update_that_has_halted_at_its_node()
    {
        var update = FailTrial(isAllowed: false, isOurs: true);
        var plan = CampaignPlan.Of(Revert, update.Picture, null, update.Now);

        update.Campaign = CampaignMachine.Start(update.Campaign, Some.Id(2), plan, update.Now).Value!;
        update.Look();

        Assert.Equal(("RemoveKernel", NodeStep.Skipped), (update.Asked, update.Campaign.Nodes[1].Step));
    }

    [Theory]
    [InlineData(New, true)]
    [InlineData(Old, false)]
    public void A_halt_only_suggests_the_revert_of_a_kernel_that_the_reboot_has_brought(string kernel, bool isSuggested)
    {
        var update = new NodeUpdate(NodeStep.Ready);
        update.Change(node => node with { KernelNewest = kernel, RebootRequired = true, Guests = [Seen.Guest(100)] });
        update.Look();
        update.Change(node => node with { Guests = [] });
        update.Picture = update.Picture.With("pve2", node => node with { Guests = [Seen.Guest(100)] });
        update.End();
        update.Change(node => node with { KernelRunning = kernel, BootId = "next", RebootRequired = false });

        update.End(new(true, "Its storage is gone.") { HasFailedChecks = true });

        Assert.Equal(isSuggested, update.Campaign.Reason!.Contains($"revert-kernel pve1 {kernel}", StringComparison.Ordinal));
        if (isSuggested)
        {
            update.Change(node => node with { Boot = Both });
            var plan = CampaignPlan.Of(Revert, update.Picture, null, update.Now);
            update.Campaign = CampaignMachine.Start(update.Campaign, Some.Id(2), plan, update.Now).Value!;
            update.Look();
            Assert.Equal("Reboot", update.Asked);

            // The kernel was not the cause, so the guest stays away.
            update.Change(node => node with { KernelRunning = Old, BootId = "third" });
            update.Change(node => node with { Watch = new(Some.Id(3), Some.Noon, Some.Noon, []) { Problem = "Its storage is gone." } });
            update.End();
            Assert.Equal((NodeStep.Back, string.Empty), (update.Node.Step, update.Asked));
        }
    }

    private static NodeUpdate FailTrial(bool isAllowed, bool isOurs)
    {
        var update = new NodeUpdate(NodeStep.Ready, new(PatchMode.Apply, "admin") { RemoveBadKernels = isAllowed });
        var boot = Both with { Kernels = [Both.Kernels[0], new(New, IsComplete: true, isOurs)] };
        update.Change(node => node with { Boot = boot, KernelNewest = New, RebootRequired = true });
        update.Look();
        Assert.Equal("Reboot", update.Asked);
        update.Change(node => node with
        {
            Boot = boot with { Kernel = Old },
            KernelNewest = Old,
            FailedKernel = New,
            BootId = "next",
            RebootRequired = false,
        });
        update.End(new(false, "It fell back.") { WrongKernel = true });
        return update;
    }
}
