using NannyOrleans.Agent.Inventories;

namespace NannyOrleans.Agent.Tests.Inventories;

/// <summary>The version of pve-container, which decides whether a host starts a container's next release.</summary>
public sealed class ContainerVersionTests
{
    [Theory]
    [InlineData("install ok installed", "6.0.10")]
    [InlineData("deinstall ok config-files", null)]
    public void It_is_read_from_dpkgs_status_and_is_not_taken_for_Cephs(string status, string? version)
    {
        string[] lines =
        [
            "Package: pve-container", $"Status: {status}", "Version: 6.0.10", "",
            "Package: pve-container-tools", "Status: install ok installed", "Version: 1.0",
        ];
        var found = ProxmoxPackages.In(lines);
        Assert.Equal((version, null), (found.Container, found.Ceph));
    }
}
