using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Health.Isolations;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Health.Tests;

public sealed class IsolationTests
{
    [Theory]
    [InlineData("1.2-1", "1.3-1", "Vendor:stable", true)]
    [InlineData("1.2", "1.3", null, true)]
    [InlineData("2.0-rc1", "2.0-rc2", "Vendor:stable", true)]
    [InlineData("1.2-1", "1.3-1~bpo13+1", "Debian Backports:stable-backports", true)]
    [InlineData("1.2-1", "1.2-2", "Vendor:stable", false)]
    [InlineData("1.2-1", "1.3-1", "Debian:13.1/stable", false)]
    [InlineData("1.2-1", "1.3-1", "Ubuntu:24.04/noble-updates", false)]
    [InlineData(null, "1.3-1", "Vendor:stable", false)]
    public void Only_a_new_upstream_version_from_outside_the_distribution_is_an_applications(
        string? installed, string offered, string? origin, bool expected) =>
        Assert.Equal(expected, NewVersions.IsOfApplication(installed, offered, origin, isSecurity: false));

    [Theory]
    [InlineData("", null)]
    [InlineData("@share\t/mnt/nas", "the share /mnt/nas")]
    [InlineData("@device\t/dev/ttyUSB0", "the device /dev/ttyUSB0")]
    [InlineData("@tunnel\twg0", "a tunnel (wg0)")]
    [InlineData("@database-host\t10.0.0.9\tconnection", "a database on 10.0.0.9")]
    [InlineData("@database-host\tdb\tguest", "a database on db")]
    [InlineData("@database-host\tdb\tcontainer", null)]
    [InlineData("@database-host\tdb.lan\tcontainer", "a database on db.lan")]
    [InlineData("@database-host\t10.0.0.9\tconnection\n@own-name\t10.0.0.9", null)]
    [InlineData("@unsaved\tredis-server", "only in memory")]
    [InlineData("@running\tdocker\taa\ttrue\tbridge\t", "started with --rm")]
    [InlineData("@stored\tshop.service", "stopping shop.service would delete")]
    [InlineData("@unsupervised\trc-local", "rc-local.service has left a program running")]
    [InlineData("@unsupervised\ttally", "tally.service has left a program running")]
    [InlineData("@unsupervised\tnetworking\n@unsupervised\tifup@eth0", null)]
    [InlineData("@swarm", "Docker swarm")]
    [InlineData("@direct-network\tlan", "container network lan")]
    [InlineData("@raw-socket\tdhclient", null)]
    [InlineData("@raw-socket\tkeepalived", "keepalived has a raw socket")]
    public void A_guest_whose_state_or_traffic_can_escape_is_updated_live(string rows, string? expected)
    {
        var obstacle = Survey(rows).FindObstacle(["eth0"], runsCommand: false);

        Assert.Equal(expected is null, obstacle is null);
        Assert.Contains(expected ?? "", obstacle ?? "");
    }

    [Theory]
    [InlineData("su shop -c 'git pull'", "su")]
    [InlineData("cd /opt && /bin/su - shop -c up", "su")]
    [InlineData("runuser -l shop -c up", "runuser")]
    [InlineData("sudo -u shop -i up", "sudo")]
    [InlineData("sh -c 'systemd-run --wait up'", "systemd-run")]
    [InlineData("runuser -u shop -- ls -l /opt", null)]
    [InlineData("sudo -u shop sed -i s/a/b/ file", null)]
    [InlineData("echo 'then run su shop'", null)]
    public void An_update_command_that_would_leave_its_control_group_is_run_live(string command, string? program)
    {
        var obstacle = IsolationSafety.FindEscapingCommand([new("shop") { UpdateCommand = command }]);

        Assert.Equal(program is null ? null : $"the update of shop runs {program}, whose downloads would be cut off too", obstacle);
    }

    [Fact]
    public void So_is_such_a_helper_script() => Assert.Contains(
        "runs su", IsolationSafety.FindEscapingCommand([new("shop") { Script = new("releases", [], []) { SessionCommand = "su" } }]));

    [Fact]
    public void An_interface_that_the_guest_does_not_confirm_is_an_obstacle() =>
        Assert.Contains("eth1", Survey("").FindObstacle(["eth0", "eth1"], runsCommand: false));

    [Theory]
    [InlineData(true, "it is a DNS server")]
    [InlineData(false, null)]
    public void A_DNS_server_only_counts_if_others_can_reach_it(bool isPublic, string? expected)
    {
        var safety = Survey("", new HealthResult(CheckId.UdpPort(53)) { IsPublic = isPublic });

        Assert.Equal(expected, safety.FindObstacle(["eth0"], runsCommand: false));
    }

    [Theory]
    [InlineData("", "eth0", true)]
    [InlineData("@engine\tdocker", "eth0", false)]
    [InlineData("@engine\tdocker", "eth0 eth1", true)]
    [InlineData("@engine\tdocker\n@forwarding-configured", "eth0", true)]
    public void A_guest_that_forwards_is_a_gateway_unless_its_engine_explains_that(string rows, string uplinks, bool isGateway)
    {
        var safety = Survey($"{rows}\n@plain-interface\teth1", new HealthResult(new CheckId(CheckType.Forwarding, "IPv4")));

        Assert.Equal(isGateway, safety.FindObstacle(uplinks.Split(' '), runsCommand: false) is not null);
    }

    [Theory]
    [InlineData(514, "app.service", true, true)]
    [InlineData(514, "app.service", false, false)]
    [InlineData(10514, "rsyslog.service", true, true)]
    [InlineData(41000, "rsyslog.service", true, false)] // it only forwards
    [InlineData(5353, "avahi-daemon.service", true, false)]
    public void A_guest_that_receives_messages_only_once_is_updated_live(int port, string unit, bool isPublic, bool isLive)
    {
        var kind = port > 32768 ? ProbeKind.Picked : (ProbeKind?)null;
        var safety = Survey("", new HealthResult(CheckId.UdpPort(port)) { Owner = CheckId.Unit(unit), IsPublic = isPublic, Kind = kind });

        Assert.Equal(isLive, safety.FindObstacle(["eth0"], runsCommand: false) is not null);
    }

    [Fact]
    public void Applications_and_database_servers_are_stopped_but_logins_and_jobs_are_not()
    {
        var safety = Survey(
            "@running\tdocker\taa\tfalse\tbridge\t\n@running\tpodman\tbb\ttrue\tbridge\tshop.service",
            new(CheckId.Unit("shop.service")),
            new(CheckId.Unit("postgresql@17-main.service")),
            new(CheckId.Unit("ssh.service")),
            new(CheckId.Unit("import.service")) { Kind = ProbeKind.OneShot },
            new(CheckId.Unit("broken.service"), FailureType.Stopped));

        Assert.Null(safety.FindObstacle(["eth0"], runsCommand: false));
        Assert.Equal(["shop"], safety.Services);
        Assert.Equal(["postgresql@17-main"], safety.Databases);
        Assert.Equal(["docker:aa"], safety.Containers);
    }

    // The pause begins on Sunday the 3rd at 04:59:30 in the guest's time zone.
    [Theory]
    [InlineData("0 5 * * *", 1, true, true)]
    [InlineData("0 3 * * *", 1, true, false)]
    [InlineData("0 5 1 * sun", 1, true, true)]
    [InlineData("0 5 1 * 1", 1, true, false)]
    [InlineData("@reboot", 1, true, false)]
    [InlineData("* * * * *", 1, false, false)]
    [InlineData("@hourly", 10, false, true)]
    [InlineData("0 5 * * *", 10, false, false)]
    public void A_cron_job_is_named_unless_cron_catches_up_on_it(string schedule, int minutes, bool wasRestarted, bool isNamed)
    {
        var facts = FactSheet.Parse($"guest\n@cron\t/etc/crontab\t7\t{schedule}\n@zone\t+0200\nend");
        var from = new DateTimeOffset(2027, 1, 3, 2, 59, 30, TimeSpan.Zero);

        var skipped = SkippedCronJobs.List(facts, from, from.AddMinutes(minutes), wasRestarted);

        Assert.Equal(isNamed ? ["line 7 of /etc/crontab"] : [], skipped);
    }

    [Theory]
    [InlineData(ProtectionMethod.Snapshot, RollbackRule.WithoutData, false, true)]
    [InlineData(ProtectionMethod.Snapshot, RollbackRule.WithData, true, true)]
    [InlineData(ProtectionMethod.Snapshot, RollbackRule.WithoutData, true, false)]
    [InlineData(ProtectionMethod.Snapshot, RollbackRule.Never, false, false)]
    [InlineData(ProtectionMethod.Backup, RollbackRule.WithData, false, false)]
    public void Only_a_guest_that_may_be_rolled_back_is_isolated(ProtectionMethod method, RollbackRule rule, bool hasData, bool expected) =>
        Assert.Equal(expected, IsolationObstacles.FindInProtection(new() { Method = method, Rollback = rule }, hasData) is null);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_lossless_rollback_does_not_explain_why_nothing_was_reverted(bool isLossless)
    {
        var evidence = new Evidence
        {
            Failed = [CheckId.Unit("shop.service").FailWith("it has failed")],
            Repair = RepairReport.Nothing with { Obstacle = "It may have migrated its data." },
            RolledBack = true,
            Isolation = new() { IsLossless = isLossless },
        };

        Assert.Equal(!isLossless, evidence.DescribeFailure()!.Value.Message.Contains("Not reverted", StringComparison.Ordinal));
    }

    private static IsolationSafety Survey(string rows, params HealthResult[] checks) =>
        new(checks, FactSheet.Parse($"guest\n@plain-interface\teth0\n{rows}\nend\n"));
}
