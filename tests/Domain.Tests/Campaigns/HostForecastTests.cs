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
    [InlineData($"{Kernel} mc", "Reboot expected (new kernel)")]
    [InlineData("libc6:amd64 intel-microcode", "Reboot expected (new C library, new microcode)")]
    [InlineData("proxmox-kernel-helper pve-qemu-kvm", "No reboot expected")] // no VM runs
    [InlineData("libssl3 mc", "Reboot possible (if QEMU or LXC use an updated library)")]
    [InlineData("mc", "Reboot not known (check the node for updates first)")] // the host counts two
    [InlineData(Kernel, "Reboot expected (new kernel)")]
    [InlineData(null, "Reboot not known (check the node for updates first)")]
    public void The_pending_packages_tell_the_restart(string? packages, string text) =>
        Assert.Equal(text, Of(Order, Cluster(), packages?.Split(' ')).Restart.Text);

    [Fact]
    public void The_order_and_the_host_have_their_say()
    {
        Assert.Equal("No reboot expected", Text(Order with { Exclusions = ["proxmox-kernel-*"] }, Cluster()));
        Assert.Equal("No reboot", Text(Order with { Reboot = RebootPolicy.Never }, Cluster()));
        Assert.Equal("No reboot (the cluster would lose quorum)",
            Text(Order with { WithoutQuorum = WithoutQuorum.PatchOnly }, Seen.Cluster(1, 1)));
        var unsure = Cluster().With("pve1", node => node with { RebootRequired = null });
        Assert.Equal(RebootOutlook.Unknown, Of(Order, unsure, ["mc", "vim"]).Restart.Outlook);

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
            $"The downtime of 1 guest is not known. 1 guest is down for about 5 minutes: {Seen.Guest(103).Name}. "
            + "2 containers go down twice. 1 container goes down once. 1 VM keeps running.",
            forecast.Downtime);
        Assert.StartsWith("The downtime is not known",
            Of(Order, picture.With("pve1", node => node with { Guests = null }), [Kernel]).Downtime);
    }

    [Theory]
    [InlineData(false, false, false, 960, "8 min each time (up to 40.0 GiB are copied, at an assumed 100 MiB/s)")]
    [InlineData(false, true, false, 120, "1 min each time (it goes to its replica)")]
    [InlineData(true, true, false, 960, "8 min each time (up to 40.0 GiB are copied, at an assumed 100 MiB/s)")] // HA may choose pve2
    [InlineData(true, true, true, 120, "1 min each time (it goes to its replica)")]
    public void A_containers_downtime_follows_from_what_is_copied(bool isHa, bool hasReplica, bool isKeptFromPve2, int seconds, string text)
    {
        var guest = isKeptFromPve2 ? Seen.Guest(100).Barred(("pve2", "HA's rules")) : Seen.Guest(100).Barred();
        var route = guest.Route! with
        {
            CopiedBytes = new Dictionary<string, long> { ["tank"] = 40L << 30 },
            Replicas = hasReplica ? new([Some.Pve3], new Dictionary<string, long>()) : null,
        };
        StorageSeen[] storages = [new("tank", "zfspool", ["rootdir"], false, "available", 0, 100L << 30, "ONLINE")];
        var picture = Cluster().With("pve2", node => node with { Storages = storages })
            .With("pve3", node => node with { Storages = storages })
            .Answering("pve1", guest with { Route = route, HaManaged = isHa });

        var downtime = Assert.Single(Of(Order, picture, [Kernel]).Guests!);

        Assert.Equal((seconds, $"Stopped and migrated twice, about {text}."), (downtime.Seconds, downtime.Text));
        var hurried = Of(Order with { Limits = new() { DrainSeconds = 300 } }, picture, [Kernel]).Guests![0];
        Assert.Equal(seconds is 960, hurried.Text.EndsWith("may take 7 min. Raise drain_seconds, which is 300.", StringComparison.Ordinal));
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
