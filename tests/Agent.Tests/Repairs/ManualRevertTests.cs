using NannyOrleans.Agent.Repairs;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Tests.Repairs;

/// <summary>What a user's revert changes on a node.</summary>
public sealed class ManualRevertTests
{
    private static readonly SurveyedPackage[] Update =
    [
        new("pve-manager", "1", "2", "pve-manager", PackageState.Updated),
        new("corosync", "1", "2", "corosync", PackageState.Updated),
        new("udev", "1", "2", "systemd", PackageState.Updated),
        new("systemd-boot", "1", "2", "systemd", PackageState.Updated),
    ];

    [Theory]
    [InlineData("pve-manager udev", false, "pve-manager", "corosync systemd-boot")]
    [InlineData("pve-manager udev", true, "pve-manager", "corosync systemd-boot")]
    [InlineData("udev", true, "", "")]
    [InlineData("corosync", false, "", "")]
    [InlineData("udev systemd-boot", true, "udev systemd-boot", "corosync")]
    public void Only_a_named_and_forced_package_unlocks_its_source(string named, bool isForced, string chosen, string forbidden)
    {
        var order = new RevertOrder(JobId.Parse("01JDMT2Q4N0000000000000001")) { Packages = named.Split(' '), Force = isForced };

        var choice = ManualRevert.Choose(Update, order, isOfNode: true);

        Assert.Equal(chosen, string.Join(' ', choice.Chosen.Select(package => package.Name)));
        Assert.Equal((forbidden, chosen is ""), (string.Join(' ', choice.Forbidden), choice.Refusal is not null));
    }
}
