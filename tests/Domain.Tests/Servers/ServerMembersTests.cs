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

    [Theory] // the first one is last seen after an hour
    [InlineData("bc:24:11:00:00:01", "server", 61, true)]
    [InlineData("bc:24:11:00:00:01", "silo", 60, true)]
    [InlineData("bc:24:11:00:00:01", "silo", 30, false)] // they ran side by side
    [InlineData("bc:24:11:00:00:01", "api", 61, false)]
    [InlineData("bc:24:11:00:00:02", "silo", 61, false)]
    public void A_server_does_not_miss_its_former_name(string mac, string role, int joinedAfterMinutes, bool isRenamed)
    {
        const string Loopback = "00:00:00:00:00:00";
        var lastSeen = Some.Noon.AddHours(1);
        var members = new ServerMembers().Hear(new("first", "silo") { Macs = [Loopback, "bc:24:11:00:00:01"] }, [], Some.Noon)
            .Hear(new("first@192.0.2.11", role) { Macs = [Loopback, mac] }, [], Some.Noon.AddMinutes(joinedAfterMinutes));
        var alreadyMissing = members.Miss(members.All[0], lastSeen);

        Assert.Equal(isRenamed, members.IsRenamed(members.All[0], lastSeen));
        Assert.Equal(isRenamed, alreadyMissing.IsRenamed(alreadyMissing.All[0], lastSeen.AddDays(9)));
        Assert.False(members.IsRenamed(members.All[1], lastSeen));
    }

    [Fact]
    public void The_latest_database_addresses_are_kept()
    {
        var members = Enumerable.Range(1, 100).Aggregate(new ServerMembers(), (all, n) => all.Hear(First, [$"192.0.2.{n}"], Some.Noon));

        Assert.Equal(Enumerable.Range(69, 32).Reverse().Select(n => $"192.0.2.{n}"), members.DatabaseAddresses);
    }
}
