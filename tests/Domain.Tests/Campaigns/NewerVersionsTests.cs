using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

/// <summary>What an approval of the downtime covers.</summary>
public sealed class NewerVersionsTests
{
    private const string Kernel = "proxmox-kernel-6.17.9-1-pve-signed";

    [Theory]
    [InlineData("curl", "curl git", "", null)]
    [InlineData(Kernel, "proxmox-kernel-6.17.13-1-pve-signed", "proxmox-kernel-6.17.1-1-pve-signed", null)]
    [InlineData("curl", "curl", "ceph-fuse", "remove ceph-fuse")]
    [InlineData(Kernel, "proxmox-kernel-7.0.14-1-pve-signed", "", "bring the new kernel series 7.0")]
    [InlineData("curl", $"curl {Kernel}", "", $"need a reboot for {Kernel}")]
    public void Newer_versions_pass_unless_they_add_a_removal_a_series_or_a_reboot(string shown, string now, string removed, string? excess)
    {
        var order = new CampaignOrder(PatchMode.Apply, "admin") { RemoveOldKernels = true };

        var found = NewerVersions.FindExcess(order, Some.Pve1, List(shown, string.Empty), List(now, removed), Seen.Cluster(1).Nodes[0]);

        Assert.Equal(excess is null ? null : $"The update of pve1 would now {excess}, which the approved plan didn't show.", found);
    }

    [Fact]
    public void A_new_end_of_the_window_does_not_approve_a_reboot()
    {
        var update = new NodeUpdate(NodeStep.Assess, new(PatchMode.Apply, "admin") { WithoutReboot = [Some.Pve1], Scheduled = [] });
        update.Change(node => node with { RebootRequired = true });
        var paused = CampaignMachine.Pause(update.Campaign, "admin", update.Now).Value!;
        update.Campaign = CampaignMachine.Resume(paused, "admin", update.Now.AddHours(4), update.Now).Value!;

        update.Look();

        Assert.Equal((NodeStep.Settle, string.Empty), (update.Node.Step, update.Asked));
        Assert.Contains("was not rebooted", update.Node.Note);
    }

    private static PatchFindings List(string packages, string removed) => new(
        PatchMode.DryRun, [.. packages.Split(' ').Select(name => new PackageChange(name, null, "2", false, null))], [], [],
        removed.Split(' ', StringSplitOptions.RemoveEmptyEntries), [], false, [], null);
}
