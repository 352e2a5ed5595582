using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Servers;

namespace NannyOrleans.Domain.Tests.Servers;

public sealed class ServerMembersTests
{
    private static readonly ServerMember First = new("first", "server");

    [Fact]
    public void A_silent_server_has_an_alert_until_it_reports_or_is_forgotten()
    {
        var members = new ServerMembers().Hear(First, [], Some.Noon);
        var missing = members.Miss(members.All[0], Some.Noon);

        Assert.Same(members, members.Hear(First, [], Some.Noon.AddHours(1)));
        Assert.Equal("server-missing/first", Assert.Single(ServerAlerts.Of(missing)).Key);
        Assert.Empty(ServerAlerts.Of(missing.Hear(First, [], Some.Noon)));
        Assert.Empty(ServerAlerts.Of(missing.Without("first")));
    }

    [Theory] // the first one is last seen after an hour
    [InlineData(true, 59, 1)]
    [InlineData(true, 90, 1)]
    [InlineData(true, 1, 2)] // they were started together
    [InlineData(true, 30, 2)]
    [InlineData(false, 90, 2)]
    public void Only_a_container_is_replaced_by_a_newcomer(bool isContainer, int joinedAfterMinutes, int left)
    {
        var members = new ServerMembers().Hear(First with { IsContainer = isContainer }, [], Some.Noon)
            .Hear(new("second", "server") { IsContainer = isContainer }, [], Some.Noon.AddMinutes(joinedAfterMinutes));

        Assert.Equal(left, members.Miss(members.All[0], Some.Noon.AddHours(1)).All.Count);
    }

    [Fact]
    public void The_latest_database_addresses_are_kept()
    {
        var members = Enumerable.Range(1, 100).Aggregate(new ServerMembers(), (all, n) => all.Hear(First, [$"192.0.2.{n}"], Some.Noon));

        Assert.Equal(Enumerable.Range(69, 32).Reverse().Select(n => $"192.0.2.{n}"), members.DatabaseAddresses);
    }
}
