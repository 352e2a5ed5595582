using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Domain.Tests.Guests;

public sealed class GuestSettingsChecksTests
{
    [Fact]
    public void The_fleet_is_read_only_where_one_machine_can_have_too_many_applications()
    {
        var scopes = Enumerable.Range(100, 50).ToDictionary(vmid => $"{Some.Cluster}-lxc-{vmid}", _ => With(applications: 1));
        Assert.False(GuestSettingsChecks.MayBeTooMany(scopes));

        scopes["group:media"] = With(applications: 20);
        Assert.True(GuestSettingsChecks.MayBeTooMany(scopes));
    }

    private static GuestSettings With(int applications) =>
        new() { Applications = [.. Enumerable.Range(0, applications).Select(number => new Application($"app{number}", "v", "u"))] };
}
