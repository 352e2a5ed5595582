using NannyOrleans.Domain.Upgrades;

namespace NannyOrleans.Domain.Tests.Upgrades;

public sealed class AgentUpgradesTests
{
    [Theory]
    [InlineData("0.1.0", "0.1.0-1")]
    [InlineData("0.1.0-9", "0.1.0-20261224180000")]
    [InlineData("0.9.0-2", "0.10.0-1")]
    [InlineData("0.2.0~rc1-1", "0.2.0-1")]
    public void Only_an_older_agent_is_outdated(string older, string newer)
    {
        Assert.True(AgentUpgrades.IsOlder(older, newer));
        Assert.False(AgentUpgrades.IsOlder(newer, older));
        Assert.False(AgentUpgrades.IsOlder(newer, newer));
    }
}
