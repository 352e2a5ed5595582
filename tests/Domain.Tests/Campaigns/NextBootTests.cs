using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

/// <summary>The kernel that the boot loader will start decides whether a node may reboot.</summary>
public sealed class NextBootTests
{
    internal const string Old = "6.17.4-1-pve";
    internal const string New = "7.0.14-1-pve";

    internal static readonly BootSeen Both = new([new(Old, true, false), new(New, true, true)]) { Kernel = New };

    private static readonly CampaignOrder Order = new(PatchMode.Apply, "admin");

    [Theory]
    [InlineData("nothing", null)]
    [InlineData("no initrd", "but it has no initrd. Remove that kernel, which needs no reboot: nannyctl revert-kernel pve1 7.0.14-1-pve")]
    [InlineData("kernel-series", "but it is on hold")]
    [InlineData("*-kernel-7.0", "but it is on hold")]
    [InlineData("*", null)]
    [InlineData("skipped", "but it is on hold")]
    [InlineData("held, and pinned by the owner", null)]
    [InlineData("held, and running", null)]
    [InlineData("held, and behind our own pin", "but it is on hold")]
    [InlineData("failed elsewhere", "but it has failed on pve2")]
    [InlineData("unreadable", "It is not known which kernel it would boot: no grub.cfg")]
    public void The_default_kernel_must_be_complete_and_neither_held_nor_bad(string situation, string? reason)
    {
        var boot = situation switch
        {
            "no initrd" => Both with { Fault = "it has no initrd" },
            "held, and pinned by the owner" => Both with { OwnersPin = New },
            "held, and behind our own pin" => Both with { Kernel = Old },
            "unreadable" => Both with { Kernel = null, Unknown = "no grub.cfg" },
            _ => Both,
        };
        var held = situation.StartsWith("held", StringComparison.Ordinal) ? "kernel-series" : situation;
        var hold = new AppliedHold("1", [held], null);
        var picture = Seen.Cluster(1, 1, 1)
            .With("pve1", node => node with { Boot = boot, Holds = [hold], KernelRunning = situation is "held, and running" ? New : Old })
            .With("pve1", node => node with { KernelNewest = New })
            .With("pve2", node => node with { FailedKernel = situation is "failed elsewhere" ? New : null });
        var campaign = new CampaignState { Order = Order with { Exclusions = situation is "skipped" ? ["kernel-series"] : [] } };

        var gates = Gates.BeforeTakeDown(campaign, Some.Pve1, picture, Some.Noon);

        Assert.Equal(reason is null, gates.Hold());
        Assert.Contains(reason ?? string.Empty, gates.Reasons());
    }

    [Fact]
    public void The_status_is_not_green_for_an_incomplete_kernel_an_unread_loader_or_an_owners_pin()
    {
        Assert.Equal((FacetState.Urgent, FacetCode.Unbootable), Judge(Both with { Fault = "it has no initrd" }));
        Assert.Equal((FacetState.Unknown, FacetCode.NotChecked), Judge(Both with { Kernel = null, Unknown = "no grub.cfg" }));
        Assert.Equal((FacetState.NeedsWork, FacetCode.KernelPinned), Judge(Both with { Kernel = Old, OwnersPin = Old }));
        Assert.Equal(Judge(null), Judge(Both with { OwnersPin = New }));

        static (FacetState, string) Judge(BootSeen? boot)
        {
            var facet = MachineVerdict.OfRestart(new(Runs: true, RebootRequired: false, new([], [])) { IsHost = true, Boot = boot });
            return (facet.State, facet.Code);
        }
    }

    [Fact]
    public void The_plan_names_an_owners_pin()
    {
        var picture = Seen.Cluster(1, 1, 1).With("pve1", node => node with { Boot = Both with { Kernel = Old, OwnersPin = Old } });

        Assert.StartsWith($"Kernel {Old} is pinned on pve1", Assert.Single(CampaignPlan.Of(Order, picture, null, Some.Noon).StorageNotes!));
    }
}
