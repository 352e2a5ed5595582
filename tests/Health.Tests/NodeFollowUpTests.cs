using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Health.Tests;

public sealed class NodeFollowUpTests
{
    [Theory]
    [InlineData("device /dev/dri/renderD128")]
    [InlineData("network port eno1 of vmbr0")]
    [InlineData("driver of PCI device 0000:01:00.0")]
    [InlineData("storage nas")]
    public void What_a_node_has_lost_is_still_missing_at_the_next_check(string name)
    {
        var order = new ProtectionOrder(new(), "admin") { Before = [new("guest"), new(name)], Look = new([name], IsUnhealthy: true) };

        var outcome = new FollowUpComparison(order).Judge(Facts.Look(string.Empty));

        Assert.Equal(name, CheckText.Print(Assert.Single(outcome.Failed).Id));
    }
}
