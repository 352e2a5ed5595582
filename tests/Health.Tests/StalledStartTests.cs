using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Protections;
using static NannyOrleans.Health.Tests.Facts;
using static NannyOrleans.Health.Tests.Watching;

namespace NannyOrleans.Health.Tests;

/// <summary>Programs that keep running and never open their port.</summary>
public sealed class StalledStartTests
{
    private const string NoSite = "site on port 80\tno answer\n";

    private static readonly string Old = Unit(run: "old") + Port(80);
    private static readonly string OldImage = Container(run: "1") + "site on port 80\n";

    public static TheoryData<string, string, string, string> IdleMachines => new()
    {
        { "it may not bind its port", Old, Unit(), "evidence" },
        { "it only opens its unprivileged port", Old + Port(2222), Unit() + Port(2222), "evidence" },
        { "it has no unit", Node(10, 80), Node(30), "evidence" },
        { "a container's init outlives it", OldImage, Container() + Publishes(listens: 0) + NoSite, "evidence" },
        { "it waits for a passphrase", Old, Unit() + "@password\tshop.service\n", "doubt" },
        { "it waits for a migration's unit", Old, Unit() + Unit("activating", id: "migrate.service", type: "oneshot"), "doubt" },
        { "it may wait for a remote database", Old, Unit() + "@client\tshop.service\n", "doubt" },
        { "so may one without a unit", Node(10, 80), Node(30) + "@client-process\tnode\n", "doubt" },
        { "so may a container", OldImage, Container() + Publishes(listens: 0).TrimEnd() + "\t\tclient\n" + NoSite, "doubt" },
        { "it waits for a core", Old, Unit() + "@work\t0\t8\t30\tR\tshop\n", "doubt" },
        { "its database waits for the disk", Old, Unit() + "@work\t0\t8\t30\tD\tpostgres\n", "doubt" },
        { "the old process has closed the port", Old, Unit(run: "old"), "doubt" },
        { "a further port may have been temporary", Old + Port(12345), Unit() + Port(80), "doubt" },
        { "a passive FTP transfer has ended", Ftp(Node(10, 21) + Node(20, 12345)), Ftp(Node(30, 21)), "well" },
        { "an FTP server has lost its own port", Ftp(Node(10, 2121) + Node(20)), Ftp(Node(30)), "evidence" },
    };

    [Theory]
    [MemberData(nameof(IdleMachines))]
    public void An_idle_program_has_failed_unless_its_closed_port_has_a_reason(string why, string before, string after, string verdict) =>
        Assert.Equal((why, verdict), (why, Verdict(Watch(before, now => after + Load(now, 30)).Outcome)));

    [Theory]
    [InlineData(null, false, 602)]
    [InlineData(5, false, 152)] // between the steps of a repair
    [InlineData(null, true, 122)]
    [InlineData(5, true, 122)]
    public void It_has_until_the_deadline(int? tries, bool isIsolated, int seconds)
    {
        var watch = new HealthWatch(Look(Old).Results, new(), tries) { IsIsolated = isIsolated };
        Assert.Equal((seconds, "evidence"), Summary(Watch(watch, now => Unit() + Load(now, 30))));
    }

    [Theory]
    [InlineData(2, 62)]
    [InlineData(4, 122)]
    [InlineData(60, 362)]
    public void More_tries_lengthen_the_wait_in_isolation_and_fewer_do_not_shorten_it_twice(int tries, int seconds)
    {
        var watch = new HealthWatch(Look(Old).Results, new() { Tries = tries }) { IsIsolated = true };
        Assert.Equal((seconds, "evidence"), Summary(Watch(watch, now => Unit() + Load(now, 30))));
    }

    [Fact]
    public void A_migration_keeps_its_whole_time_in_isolation()
    {
        var watch = new HealthWatch(Look(Old).Results, new()) { IsIsolated = true };
        var (seconds, verdict) = Summary(Watch(watch, now => Unit() + Load(now, now * 100)));
        Assert.Equal("doubt", verdict);
        Assert.True(seconds > new Protection().StartTime().TotalSeconds);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(9)]
    public void A_busy_database_excuses_it_despite_pauses(int period) =>
        Assert.Equal("doubt", Verdict(Watch(Old, now => Unit() + Load(now, now / period * 100)).Outcome));

    private static string Ftp(string rows) => rows.Replace("node", "vsftpd", StringComparison.Ordinal);
}
