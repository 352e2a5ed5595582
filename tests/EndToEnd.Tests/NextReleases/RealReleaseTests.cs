using System.Text.Json.Nodes;
using NannyOrleans.EndToEnd.Tests.Protections;

namespace NannyOrleans.EndToEnd.Tests.NextReleases;

/// <summary>Debian 12 to 13 with Debian's real packages. The durations are the tests' output.</summary>
[Long]
public sealed class RealReleaseTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Vmid = 199;

    // Waits for the boot, which is "degraded" in a container.
    private const string Booted = "until systemctl is-system-running 2>/dev/null | grep -qE 'running|degraded'; do sleep 0.2; done; cd /";

    private const string WithData = $"""
        {Booted}
        DEBIAN_FRONTEND=noninteractive dpkg --purge dovecot-imapd dovecot-core
        systemctl enable --now nginx postgresql mariadb
        runuser -u postgres -- psql -qc "create table orders as select n from generate_series(1, 1000) n"
        mariadb -e "create database shop; use shop; create table orders as select seq n from seq_1_to_100"
        echo 'the shop' >/var/www/html/index.html
        """;

    private const string ReadData = """
        cd /
        runuser -u postgres -- psql -Atc 'select sum(n) from orders'
        mariadb -Ne 'select sum(n) from shop.orders'
        perl -MIO::Socket::INET -e '$s = IO::Socket::INET->new("127.0.0.1:80");
            print $s "GET / HTTP/1.0\r\n\r\n"; @all = <$s>; print $all[-1]'
        """;

    // Dovecot 2.4 does not know mail_location.
    private const string WithMail = $"""
        {Booted}
        DEBIAN_FRONTEND=noninteractive apt-get -qy purge 'postgresql*' 'mariadb-*' 'nginx*' --autoremove
        echo 'mail_location = maildir:~/Maildir' >>/etc/dovecot/dovecot.conf
        systemctl enable --now dovecot
        """;

    private readonly ProtectionLab lab = new() { Plan = [Debian12Lab.Host, $"guest {Vmid} lxc pve1 off services debian12 systemd"] };

    public ValueTask InitializeAsync() => lab.InitializeAsync();

    public ValueTask DisposeAsync() => lab.DisposeAsync();

    [Fact]
    public async Task Nginx_PostgreSQL_and_MariaDB_become_Debian_13_with_their_data()
    {
        var old = await Start(WithData);

        var rehearsal = await Timed("rehearsal", old.Ends(old.Rehearse(), null));
        Assert.Contains("PostgreSQL", $"{rehearsal["release"]!["obstacles"]}");
        Assert.DoesNotContain("/etc/cron", $"{rehearsal["rehearsal"]!["new_config_files"]}");
        Assert.Equal("12 bookworm", await old.Release());
        Assert.Empty(old.Leftovers());
        await old.WasHeardAndNoCopy();

        await Timed("upgrade", old.Ends(old.Upgrade(rehearsal), null));
        Assert.Equal("13 trixie", await old.Release());
        Assert.Equal("500500\n5050\nthe shop\n", await old.Run(ReadData));
        Assert.StartsWith("11.", await old.Run("mariadb -Ne 'select version()'"));
    }

    [Fact]
    public async Task Dovecot_is_warned_of_fails_its_rehearsal_and_is_rolled_back_when_upgraded_regardless()
    {
        var old = await Start(WithMail);
        var before = await old.Fingerprint();

        var plan = await old.Ends(old.Plan(), null);
        var warning = Assert.Single(plan["release"]!["obstacles"]!.AsArray(), one => $"{one!["message"]}".Contains("Dovecot"));
        Assert.False((bool)warning!["blocks"]!);

        var rehearsal = await Timed("rehearsal", old.Ends(old.Rehearse(), "rehearsal-failed"));
        Assert.Contains("dovecot", $"{rehearsal["failure"]!["message"]}");
        Assert.Equal(before, await old.Fingerprint());
        Assert.Empty(old.Leftovers());
        await old.WasHeardAndNoCopy();

        await lab.Put($"{Vmid}", """{"rollback":"with-data"}""");
        var upgrade = await Timed("upgrade", old.Ends(old.Upgrade(), "rolled-back"));
        Assert.Contains("dovecot", $"{upgrade["failure"]!["message"]}");
        Assert.Equal("12 bookworm", await old.Release());
        Assert.StartsWith("active\n2.3.", await old.Run("systemctl is-active dovecot; dovecot --version"));
    }

    private async Task<OldContainer> Start(string prepare)
    {
        Cluster.NeedContainers();

        // Real services need some seconds after a start.
        await lab.Server.ChangeProtection("""{"tries":6,"settle_seconds":null}""");
        return await OldContainer.Start(lab, Vmid, prepare);
    }

    private async Task<JsonNode> Timed(string what, Task<JsonNode> ending)
    {
        var ended = await ending;
        var seconds = ((DateTimeOffset)ended["completed_at"]! - (DateTimeOffset)ended["started_at"]!).TotalSeconds;
        output.WriteLine($"{what}: {seconds:0} s, {ended["status"]} {ended["failure"]?["message"]} {ended["rehearsal"]?.ToJsonString()}");
        return ended;
    }
}
