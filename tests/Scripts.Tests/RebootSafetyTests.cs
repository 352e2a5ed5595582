using System.Text.RegularExpressions;
using NannyOrleans.Health.Observations;
using NannyOrleans.Health.Reboots;

namespace NannyOrleans.Scripts.Tests;

/// <summary>A machine is only rebooted unattended if a boot starts what is running now, and nothing else.</summary>
public sealed class RebootSafetyTests
{
    // The machine's own first processes are in no service. /containers has what Docker says of its containers.
    private const string Usual = """
        cat /proc/[0-9]*/comm >/etc/nanny-restart
        unit web; unit dbus WantedBy= TriggeredBy=dbus.socket; unit ifup@eth0 WantedBy=; unit getty@tty1 WantedBy= Restart=always
        unit docker; run dockerd /system.slice/docker.service; run redis /system.slice/docker-1.scope
        printf '#!/bin/sh\ncat /containers\n' >/usr/local/bin/docker
        container() { echo "/$1|$2||0|0|1|0|$3|false|||||||$4|{}"; }
        { container shop-web-1 running unless-stopped; container shop-migrate-1 exited no; } >/containers
        perl -MIO::Socket::UNIX -e 'IO::Socket::UNIX->new(Local => "/var/run/docker.sock")'
        idle() { name=$1; shift; printf '%s\n' LoadState=loaded UnitFileState=enabled WantedBy=multi-user.target "$@" >"/units/$name"; }
        echo 'case $1 in is-*) cat "/$1-$last" ;; esac' >>/usr/local/bin/systemctl; echo enabled >/is-enabled-docker.service

        """;

    private static readonly string[] Parts = ["services.sh", "service-kinds.sh", "observe.sh", "observe-reboot.sh"];

    [Fact]
    public async Task Services_and_containers_that_start_at_boot_are_no_obstacle_and_silence_is_no_answer()
    {
        await using var machine = await ServiceMachine.Start(Usual + "run sshd-session /user.slice/session-1.scope");

        Assert.Empty(await Check(machine, never: "mariadb"));

        await machine.Succeed("rm /containers");
        Assert.StartsWith("later\tIt is not known which containers", Assert.Single(await Check(machine)));

        await machine.Succeed("echo 'exit 124' >>/usr/local/bin/systemctl");
        await Assert.ThrowsAsync<FormatException>(() => Check(machine));
    }

    [Fact]
    public async Task Each_thing_that_would_not_come_back_is_named_with_who_can_end_it()
    {
        await using var machine = await ServiceMachine.Start(Usual + """
            unit import WantedBy=; unit unenabled WantedBy= Restart=always; unit cron; run dump /system.slice/cron.service
            run rsync /user.slice/session-1.scope; run editor /user.slice/user@0.service/tmux-spawn-1.scope
            echo ActiveState=active >/units/user@0.service
            container trial running no >>/containers; run vault /system.slice/docker-2.scope
            unit site; mkdir /etc/site; echo 'key /etc/site/a.key' >/etc/site/conf
            echo '-----BEGIN ENCRYPTED PRIVATE KEY-----' >/etc/site/a.key
            unit patroni; unit corosync; unit mariadb; unit nanny-api; unit gone 'ExecStart={ path=/opt/gone ; }'
            unit dns 'ExecStart={ path=/srv/unbound ; }'; : >/srv/unbound; printf '#!/bin/sh\nexit 1\n' >/usr/local/bin/unbound-checkconf
            """);

        var lines = await Check(machine, never: "other,maria*");

        string[] expected =
        [
            "later\timport runs", "later\tunenabled runs", "later\tThe program dump", "later\tThe program rsync",
            "later\tThe program editor", "later\tThe container trial", "person\tA container runs vault", "person\tsite needs a passphrase",
            "person\tpatroni may be a member", "person\tWith corosync", "person\tYour settings say never to restart mariadb",
            "person\tThe NannyOrleans server", "person\tgone would not start again", "person\tdns would not start again",
        ];
        Assert.All(expected, start => Assert.Contains(lines, line => line.StartsWith(start, StringComparison.Ordinal)));
        Assert.Equal(expected.Length, lines.Length);
    }

    [Fact]
    public async Task Jobs_in_disguise_and_containers_that_nothing_is_known_to_start_are_obstacles()
    {
        await using var machine = await ServiceMachine.Start(Usual + """
            run backup /user.slice/user@0.service/app.slice/backup.service; echo ActiveState=active >/units/user@0.service
            unit cron; cp /usr/bin/sleep /usr/lib/pg_dump; /usr/lib/pg_dump infinity </dev/null >/dev/null 2>&1 &
            mount --bind /run/cron.group /proc/$!/cgroup
            unit quadlet; run conmon /system.slice/quadlet.service
            echo enabled >/is-enabled-podman-restart.service; rm /is-enabled-docker.service
            printf '#!/bin/sh\ncat /pods\n' >/usr/local/bin/podman
            { container a running no quadlet.service; container b running no podman-compose@b.service; } >/pods
            { container c running always; container d running unless-stopped; } >>/pods
            """);

        var named = (await Check(machine)).Select(line => Regex.Replace(line, @"^later\tThe \w+ (\S+) .*", "$1"));

        Assert.Equal(["b", "backup", "d", "pg_dump", "shop-web-1"], named.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task What_a_boot_would_lose_or_start_without_a_process_is_an_obstacle_until_the_owner_clears_it()
    {
        await using var machine = await ServiceMachine.Start(Usual + """
            ran='InactiveExitTimestampMonotonic=999999999999999 ActiveExitTimestampMonotonic=5'
            idle wg-quick@wg0.service Type=oneshot RemainAfterExit=yes ActiveState=active UnitFileState=disabled WantedBy=
            idle mounts.service Type=oneshot RemainAfterExit=yes ActiveState=active
            idle apache2.service Type=forking ActiveState=inactive $ran InactiveEnterTimestampMonotonic=6
            idle crashed.service Type=simple ActiveState=failed $ran
            idle finished.service Type=simple ActiveState=inactive $ran InactiveEnterTimestampMonotonic=5
            idle skipped.service Type=simple ActiveState=inactive ConditionResult=no ConditionTimestampMonotonic=5
            idle never-works.service Type=simple ActiveState=failed InactiveExitTimestampMonotonic=5
            idle on-suspend.service Type=simple ActiveState=inactive WantedBy=suspend.target
            idle dump.timer ActiveState=inactive $ran
            { container paused-app exited always; container old-app exited unless-stopped; } >>/containers
            printf '#!/bin/sh\nprintf "table ip nat {\\n\\tchain out {\\n\\t\\tmasquerade\\n\\t}\\n}\\n"\n' >/usr/local/bin/nft
            """);

        string[] expected = ["The container paused-app is stopped", "It has firewall or NAT rules", "apache2 is enabled but not running",
            "crashed is enabled but not running", "wg-quick@wg0 is active but not enabled", "dump.timer is enabled"];
        var lines = await Check(machine);
        Assert.All(expected, start => Assert.Contains(lines, line => line.StartsWith($"later\t{start}", StringComparison.Ordinal)));
        Assert.Equal(expected.Length, lines.Length);

        await machine.Succeed("""
            echo 'wg-quick apache2 crashed dump.timer paused-*' >>/etc/nanny-restart
            echo 'iptables -t nat -A POSTROUTING -j MASQUERADE' >/etc/rc.local
            """);
        Assert.Empty(await Check(machine));
    }

    [Fact]
    public async Task A_second_address_is_an_obstacle_unless_a_boot_adds_it_again()
    {
        await using var machine = await ServiceMachine.Start(Usual + """
            printf '2: eth0 inet 192.0.2.%s/24 scope global eth0\n' 1 2 3 4 >/addresses
            printf '#!/bin/sh\n[ "$2" != address ] || cat /addresses\n' >/usr/local/bin/ip
            mkdir -p /etc/network; printf 'address 192.0.2.%s/24\n' 2 40 >/etc/network/interfaces
            printf 'ip addr add 192.0.2.3/24 dev eth0\nserve --listen 192.0.2.4\n' >/etc/rc.local
            """);

        Assert.StartsWith("later\tA reboot would lose the address 192.0.2.4.", Assert.Single(await Check(machine)));

        await machine.Succeed("echo 192.0.2.4 >>/etc/nanny-restart");
        Assert.Empty(await Check(machine));
    }

    [Fact]
    public async Task The_repair_after_a_run_obeys_the_rules_for_restarts()
    {
        await using var machine = await ServiceMachine.Start("unit app; unit mariadb; unit vault; unit dbus");

        var script = $"{Read("services.sh")}{Read("service-kinds.sh")}{Read("repair-services.sh")}";
        await using var command = machine.StartScript($"{script}repair_services 'maria*' app mariadb vault dbus\n", []);
        var rows = (await command.End()).Output.TrimEnd().Split('\n').Select(row => string.Join(' ', row.Split('\t').Take(2)));

        Assert.Equal(["restarted app", "left mariadb", "left vault", "left dbus"], rows);
        await machine.Succeed("""[ "$(cat /calls)" = app ]""");
    }

    [Fact]
    public async Task The_server_may_allow_its_own_reboot_which_still_waits_for_its_backup()
    {
        await using var machine = await ServiceMachine.Start(Usual + "unit nanny-api");
        Assert.Empty(await Check(machine, allowsServer: true));
        Assert.Contains("never to restart nanny-api", (await Check(machine, never: "nanny-api", allowsServer: true))[0]);

        await using var saving = await ServiceMachine.Start(Usual + "unit nanny-api; unit nanny-backup");
        Assert.Equal(["later\tThe NannyOrleans server is being backed up."], await Check(saving, allowsServer: true));
    }

    [Fact]
    public void The_verdict_knows_the_services_that_the_script_never_restarts()
    {
        var lists = Regex.Matches(Read("services.sh"), "(?m)^(own|fixed)_services='([^']*)'");

        Assert.Equal(lists.SelectMany(list => list.Groups[2].Value.Split(' ', '\n')), FixedServices.Patterns.Split(' ', '\n'));
    }

    private static string Read(string part) => File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Scripts", part));

    private static async Task<string[]> Check(DebianMachine machine, string never = "", bool allowsServer = false)
    {
        await using var command = machine.StartScript($"{string.Concat(Parts.Select(Read))}observe_reboot container\n", []);
        var facts = FactSheet.Parse((await command.End()).Output);
        var obstacles = RebootSafety.FindObstacles(facts, new(never.Split(',')) { AllowsServer = allowsServer });
        return [.. obstacles.Select(obstacle => $"{(obstacle.NeedsPerson ? "person" : "later")}\t{obstacle.Message}")];
    }
}
