using NannyOrleans.Health.Comparisons;
using static NannyOrleans.Health.Tests.Watching;

namespace NannyOrleans.Health.Tests;

public sealed class SecondAddressTests
{
    [Theory]
    [InlineData("", true, "doubt")]
    [InlineData("", false, "well")]
    [InlineData("@moves-addresses\n", true, "well")]
    public void Its_loss_is_only_reported_after_a_boot_of_a_machine_without_failover(string failover, bool boots, string verdict)
    {
        var (_, outcome) = Watch($"{failover}@address\t192.0.2.8\tsecond\n", _ => failover, boots: boots);
        Assert.Equal(verdict, Verdict(outcome));
        Assert.NotEqual(HealthOutcome.Unexplained, outcome.Doubt);
    }
}
