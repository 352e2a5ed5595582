using NannyOrleans.Domain.Clusters;
using NannyOrleans.Protocol.Inventories;
using static NannyOrleans.Domain.Clusters.IdentityMatch;

namespace NannyOrleans.Domain.Tests.Clusters;

/// <summary>A stopped guest "web" with the MAC address "a" is followed by another report about its VMID.</summary>
public sealed class GuestIdentityTests
{
    [Theory]
    [InlineData("renamed", "a", false, TaskEvidence.None, Same)]
    [InlineData("web", "a b", false, TaskEvidence.None, Same)] // a second network card
    [InlineData("web", "b", false, TaskEvidence.Untouched, Same)] // another network card
    [InlineData("web", "", false, TaskEvidence.None, Same)]
    [InlineData("web", "a", true, TaskEvidence.None, Same)] // restored
    [InlineData("web", "b", true, TaskEvidence.None, Unknown)] // restored with --unique
    [InlineData("wiki", "a", true, TaskEvidence.None, Unknown)]
    [InlineData("web", "a", true, TaskEvidence.Created, Unknown)] // created again with the old address
    [InlineData("web", "a", false, TaskEvidence.Created, Unknown)]
    [InlineData("web", "b", false, TaskEvidence.None, Unknown)]
    [InlineData("web", "b", false, TaskEvidence.Created, Different)]
    [InlineData("wiki", "b", false, TaskEvidence.None, Different)]
    [InlineData("wiki", "b", false, TaskEvidence.Untouched, Unknown)] // one "pct set" can change both
    [InlineData("wiki", "", true, TaskEvidence.None, Different)]
    public void A_container_is_recognised(string name, string macs, bool wasDeleted, TaskEvidence tasks, IdentityMatch expected)
    {
        var before = Create(GuestType.Lxc, "web", "a");
        var known = GuestIdentity.Read(before)! with { DeletedAt = wasDeleted ? DateTimeOffset.UnixEpoch : null };

        Assert.Equal(expected, known.Compare(Create(GuestType.Lxc, name, macs), before, tasks));
    }

    [Theory]
    [InlineData("wiki", "b", "one", Same)]
    [InlineData("web", "a", "two", Unknown)]
    [InlineData("web", "b", "two", Unknown)]
    [InlineData("wiki", "b", "two", Different)]
    public void A_VM_is_recognised_by_its_UUID(string name, string macs, string uuid, IdentityMatch expected)
    {
        var before = Create(GuestType.Qemu, "web", "a") with { SmbiosUuid = "one" };
        var after = Create(GuestType.Qemu, name, macs) with { SmbiosUuid = uuid };

        Assert.Equal(expected, GuestIdentity.Read(before)!.Compare(after, before, TaskEvidence.Untouched));
    }

    [Theory]
    [InlineData("web", "b", "one", TaskEvidence.None, Same)]
    [InlineData("wiki", "b", "one", TaskEvidence.Untouched, Same)]
    [InlineData("wiki", "b", "one", TaskEvidence.None, Unknown)] // another guest's backup was restored over it
    [InlineData("web", "b", "two", TaskEvidence.None, Different)]
    [InlineData("web", "a", "two", TaskEvidence.Created, Unknown)]
    [InlineData("web", "a", "two", TaskEvidence.None, Same)] // restored from a backup without a uid
    [InlineData("web", "a", null, TaskEvidence.None, Same)] // an older node has dropped it
    public void A_uid_settles_what_name_and_addresses_leave_open(
        string name, string macs, string? uid, TaskEvidence tasks, IdentityMatch expected)
    {
        var before = Create(GuestType.Lxc, "web", "a") with { Uid = "one" };

        Assert.Equal(expected, GuestIdentity.Read(before)!.Compare(Create(GuestType.Lxc, name, macs) with { Uid = uid }, before, tasks));
    }

    private static GuestSeen Create(GuestType type, string name, string macs) =>
        new(new(100), type, name, GuestStatus.Stopped, null, null, null, false, null)
        {
            Networks = [.. macs.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(mac => new GuestNetwork(mac, mac, null, null))],
        };
}
