using System.Net;
using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Protections;

/// <summary>Where the probes of a VM may go. Nothing is sent here.</summary>
public sealed class VmAddressTests
{
    [Theory]
    [InlineData("10.0.0.9", true)]
    [InlineData("10.0.0.8", true)] // it has never answered
    [InlineData("10.0.0.6", true)] // the table does not have it
    [InlineData("10.0.0.7", false)]
    [InlineData("10.0.0.11", false)]
    [InlineData("::ffff:10.0.0.11", false)]
    [InlineData("2001:db8::11", false)]
    public void An_address_of_the_host_or_of_another_neighbour_is_not_the_vms(string address, bool isAsked)
    {
        using var host = new LabHost();
        host.WriteFacts();
        host.Write("proc/net/arp", """
            10.0.0.9 0x1 0x2 bc:24:11:aa:02:00 * vmbr0
            10.0.0.8 0x1 0x0 00:00:00:00:00:00 * vmbr0
            10.0.0.7 0x1 0x2 bc:24:11:aa:02:99 * vmbr0
            """);

        Assert.Equal(isAsked, VmAddress.MayBeOfVm(host.Host, IPAddress.Parse(address), [new("net0", "bc:24:11:aa:02:00", "vmbr0", null)]));
    }

    [Fact]
    public void A_vm_that_has_not_said_its_address_yet_has_that_of_its_first_look()
    {
        var before = VmAddress.Note([new(CheckId.Machine)], IPAddress.Parse("192.0.2.7"));
        var order = new ProtectionOrder(new(), "admin");

        Assert.Equal("192.0.2.7", VmAddress.Find(order, before));
        Assert.Equal("192.0.2.8", VmAddress.Find(order with { Address = "192.0.2.8" }, before));
    }
}
