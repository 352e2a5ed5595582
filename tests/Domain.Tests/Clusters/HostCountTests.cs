using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Protocol.Inventories;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Clusters;

/// <summary>Which count of a host's or machine's updates is shown.</summary>
public sealed class HostCountTests
{
    // Times are minutes after the check.
    [Theory]
    [InlineData(0, -1, -60, 22, 22)] // counted before the check had fetched its lists
    [InlineData(0, -1, null, 22, 22)] // the same of an older agent
    [InlineData(5, -60, -60, 0, 0)]
    [InlineData(0, -60, 1, 22, 0)] // installed by hand since
    [InlineData(7, 1, -60, 0, 7)] // Proxmox VE has fetched newer lists
    [InlineData(0, -10_000, 1, 22, 0)] // the check found no newer lists, so these are current
    [InlineData(null, -60, -60, 22, 22)] // pvesh has failed
    [InlineData(null, 1, -60, 0, null)]
    [InlineData(null, null, -60, 22, 22)] // it had no lists before the check
    [InlineData(null, null, -60, 0, null)]
    [InlineData(0, null, null, null, null)] // no lists, no check
    public void The_newer_count_is_shown(int? counted, int? listsAt, int? installedAt, int? found, int? shown)
    {
        var checkedAt = Noon.AddMinutes(-2);
        var host = new HostSeen
        {
            PendingUpdates = counted,
            PendingUpdatesProblem = counted is null ? "no count" : null,
            PackageListsAt = listsAt is null ? null : checkedAt.AddMinutes(listsAt.Value),
            PackagesChangedAt = installedAt is null ? null : checkedAt.AddMinutes(installedAt.Value),
        };
        var check = found is null ? null : new PatchState(Id(1), checkedAt, found, false, null);
        var lab = Lab((Pve1, Taken(Pve1, Inventory() with { Host = host }) with { Patches = check }));

        var node = View(lab).Nodes[0];
        var status = shown switch { null => UpdateStatus.Unknown, 0 => UpdateStatus.UpToDate, _ => UpdateStatus.Pending };
        Assert.Equal((shown, status), (UpdateStatuses.PendingOn(node), node.UpdateStatus));
        Assert.Equal(shown, ClusterPictures.Of(lab, pace: null, Noon).Nodes[0].PendingUpdates);
        Assert.Equal(shown is 0 ? 1 : 0, View(lab).Overview.Patches!.UpToDate);
    }

    [Fact]
    public void Before_its_first_check_a_host_has_at_least_what_Proxmox_has_counted()
    {
        var host = new HostSeen { PendingUpdates = 4, PackageListsAt = Noon.AddHours(-20) };
        var reported = Taken(Pve1, Inventory() with { Host = host });

        Assert.Equal("at least 4 updates", SummaryOf(reported));
        Assert.Equal("12 updates", SummaryOf(reported with { Patches = new(Id(1), Noon, 12, false, null) }));

        static string SummaryOf(NodeInventory said) => View(Lab((Pve1, said))).Nodes[0].MachineStatus!.Facets.Packages.Summary;
    }

    [Fact]
    public void A_machine_with_a_released_agent_is_as_its_check_and_its_update_found_it()
    {
        var host = new HostSeen { PendingUpdatesProblem = "pending updates are only counted on Proxmox VE hosts" };
        var reported = Taken(Pve1, Inventory() with { PveVersion = null, Cluster = null, Host = host });
        var check = new PatchState(Id(1), Noon, 12, false, null);
        var updated = InventoryMachine.Doubt(reported with { Patches = check with { Pending = 0 } }, Id(2));

        Assert.Equal(UpdateStatus.Unknown, StatusOf(reported));
        Assert.Equal(UpdateStatus.Pending, StatusOf(reported with { Patches = check }));
        Assert.Equal(UpdateStatus.UpToDate, StatusOf(updated));
        Assert.Equal(UpdateStatus.Unknown, StatusOf(reported with { Patches = check with { Pending = 0, At = Noon.AddDays(-3) } }));

        static UpdateStatus? StatusOf(NodeInventory said) => View(Lab((Pve1, said))).Nodes[0].UpdateStatus;
    }
}
