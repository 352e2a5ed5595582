using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

/// <summary>A plan says which hosts restart, why, and how long each guest is down.</summary>
public sealed class HostForecastTests
{
    private const string Kernel = "proxmox-kernel-6.17";
    private static readonly CampaignOrder Order = new(PatchMode.Apply, "admin");

    [Theory]
    [InlineData($"{Kernel} mc", "Restart expected (new kernel)")]
    [InlineData("libc6:amd64 intel-microcode", "Restart expected (new C library, new microcode)")]
    [InlineData("proxmox-kernel-helper pve-qemu-kvm", "No restart expected")] // no VM runs
    [InlineData("libssl3 mc", "Restart possible (if QEMU, LXC or Ceph use an updated library)")]
    [InlineData("mc", "Restart not known (check the host for updates first)")] // the host counts two
    [InlineData(Kernel, "Restart expected (new kernel)")]
    [InlineData(null, "Restart not known (check the host for updates first)")]
    public void The_pending_packages_tell_the_restart(string? packages, string text) =>
        Assert.Equal(text, Of(Order, Cluster(), packages?.Split(' ')).Restart.Text);

    [Fact]
    public void The_order_and_the_host_have_their_say()
    {
        Assert.Equal("No restart expected", Text(Order with { Exclusions = ["proxmox-kernel-*"] }, Cluster()));
        Assert.Equal("No restart", Text(Order with { Reboot = RebootPolicy.Never }, Cluster()));
        Assert.Equal("No restart (the cluster would lose quorum)",
            Text(Order with { WithoutQuorum = WithoutQuorum.PatchOnly }, Seen.Cluster(1, 1)));
        var unsure = Cluster().With("pve1", node => node with { RebootRequired = null });
        Assert.Equal(RestartOutlook.Unknown, Of(Order, unsure, ["mc", "vim"]).Restart.Outlook);

        static string Text(CampaignOrder order, ClusterPicture picture) => Of(order, picture, [Kernel, "mc"]).Restart.Text;
    }

    [Fact]
    public void Each_guest_has_its_downtime_and_an_undecided_one_has_none_that_is_known()
    {
        var picture = Cluster(
            Seen.Guest(100), Seen.Guest(101), Seen.Guest(102, type: GuestType.Qemu), Seen.Guest(103) with { Pinned = "a bind mount" },
            Seen.Guest(104) with { HaManaged = true, HaFailback = false }, Seen.Guest(105) with { MemoryBytes = null });

        var forecast = Of(Order, picture, [Kernel]);

        (int, int?)[] seconds = [(105, null), (103, 300), (100, 120), (101, 120), (104, 60), (102, 0)];
        Assert.Equal(seconds, forecast.Guests!.Select(guest => (guest.Vmid.Value, guest.Seconds)));
        Assert.Equal(
            "The downtime of 1 guest is not known. 1 guest is down for the whole restart. 2 containers go down twice. "
            + "1 container goes down once. 1 VM keeps running.",
            forecast.Downtime);
        Assert.StartsWith("The downtime is not known",
            Of(Order, picture.With("pve1", node => node with { Guests = null }), [Kernel]).Downtime);
    }

    private static ClusterPicture Cluster(params GuestPicture[] guests) =>
        Seen.Cluster(1, 1, 1).With("pve1", node => node with { PendingUpdates = 2, Guests = guests });

    private static HostForecast Of(CampaignOrder order, ClusterPicture picture, string[]? packages)
    {
        var plan = CampaignPlan.Of(order, picture, null, Some.Noon).Nodes.Single(node => node.Node == Some.Pve1);
        var pending =
            packages?.Select(name => new PendingUpdate("host", "pve1", default, name, "1", "2", false, null, null, Some.Noon, Some.Noon));
        return HostForecast.Of(order, plan, picture, pending?.ToArray(), Some.Noon);
    }
}
