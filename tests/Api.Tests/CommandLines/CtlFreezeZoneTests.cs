using System.CommandLine;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Ctl;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Tests.CommandLines;

public sealed class CtlFreezeZoneTests
{
    [Theory]
    [InlineData("2027-03-04", "America/Los_Angeles", true)]
    [InlineData("2027-03-04 18:00", "America/Los_Angeles", true)]
    [InlineData("2027-03-04", "Mars/Olympus", true)] // this machine does not know its clocks
    [InlineData("2027-03-04", "Etc/UTC", false)]
    [InlineData("2027-03-04", "Europe/London", false)]
    [InlineData("2027-07-04", "Europe/London", true)] // summer time
    [InlineData("2027-03-04T18:00Z", "America/Los_Angeles", false)]
    [InlineData("7d", "America/Los_Angeles", false)]
    public void Both_zones_are_named_where_the_servers_would_give_another_time(string until, string ofServer, bool isNamed)
    {
        var end = Moments.Understand(until, TimeZoneInfo.Utc, Some.Noon, MomentRole.PeriodEnd).Value;
        var warning = FreezeRange.OtherZone([null, end], ofServer);
        Assert.Equal(isNamed, warning?.Contains($"your time zone, UTC. The server's is {ofServer}.") is true);
    }

    [Fact]
    public void A_last_day_without_a_year_follows_the_first_day()
    {
        var year = TimeProvider.System.GetUtcNow().Year + 1;
        var from = new TimeOption("--from", "The start", MomentRole.Start);
        var until = new TimeOption("--until", "The end", MomentRole.PeriodEnd);
        var parsed = new Command("set") { from, until }.Parse(["--from", $"{year}-12-20", "--until", "6 Jan"]);

        var end = until.ReadAfter(parsed, from.Read(parsed));

        Assert.Equal(new DateOnly(year + 1, 1, 6), end!.WholeDay);
    }
}

[NotQuick]
public sealed class CtlFreezeZoneOfServerTests(SharedServer shared)
{
    [Fact]
    public async Task A_freeze_without_a_zone_names_the_terminals_and_the_servers()
    {
        const string Far = "Pacific/Kiritimati";
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        var lastDay = $"{TimeProvider.System.GetUtcNow().AddDays(400):yyyy-MM-dd}";
        string[] set = ["freeze", "set", "far-away", "--from", lastDay, "--until", lastDay, "--cluster", host.Cluster.Value];

        Assert.Contains($"your time zone, {Far}. The server's is ", await Run(set));
        Assert.DoesNotContain("Warning", await Run([.. set, "--time-zone", Far]));
        (await shared.Admin.Send("DELETE", "/api/freezes/far-away")).Is(204);

        async Task<string> Run(string[] arguments)
        {
            var environment = new Dictionary<string, string>
            {
                ["NANNY_URL"] = $"{shared.Server.Url}",
                ["NANNY_TOKEN"] = shared.Admin.Token!,
                ["TZ"] = Far,
            };
            await using var program = new RunningProgram([BuiltProgram.Of("Ctl"), .. arguments], environment);
            Assert.True(await program.Exit() is 0, program.Log);
            return program.Log;
        }
    }
}
