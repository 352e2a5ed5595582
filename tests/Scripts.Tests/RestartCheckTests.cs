using System.Text.RegularExpressions;
using NannyOrleans.Domain.Verdicts;

namespace NannyOrleans.Scripts.Tests;

/// <summary>A whole machine is restarted only if all in it comes back by itself.</summary>
public sealed class RestartCheckTests
{
    // The machine's own first processes are in no service. /containers has what Docker says of its containers.
    private const string Usual = """
        cat /proc/[0-9]*/comm >/etc/nanny-restart
        unit web; unit dbus WantedBy= TriggeredBy=dbus.socket; unit ifup@eth0 WantedBy=; unit getty@tty1 WantedBy= Restart=always
        unit docker; run dockerd /system.slice/docker.service; run redis /system.slice/docker-1.scope
        printf '#!/bin/sh\ncat /containers\n' >/usr/local/bin/docker
        printf '%s\n' '/shop-web-1|running|unless-stopped|""|""' '/shop-migrate-1|exited|no|""|""' >/containers
        echo 'case $1 in is-*) cat "/$1-$last" ;; esac' >>/usr/local/bin/systemctl; echo enabled >/is-enabled-docker.service

        """;

    private static readonly string[] Parts = ["services.sh", "service-kinds.sh", "restart-check.sh"];

    [Fact]
    public async Task Services_and_containers_that_start_at_boot_are_no_obstacle_and_silence_is_no_answer()
    {
        await using var machine = await ServiceMachine.Start(Usual + "run sshd-session /user.slice/session-1.scope");

        Assert.Equal(["begin", "end"], await Check(machine, never: "mariadb"));

        await machine.Succeed("rm /containers");
        Assert.Equal(["begin"], await Check(machine));
    }

    [Fact]
    public async Task Each_thing_that_would_not_come_back_is_named_with_who_can_end_it()
    {
        await using var machine = await ServiceMachine.Start(Usual + """
            unit import WantedBy=; unit unenabled WantedBy= Restart=always; unit cron; run dump /system.slice/cron.service
            run rsync /user.slice/session-1.scope; run editor /user.slice/user@0.service/tmux-spawn-1.scope
            echo ActiveState=active >/units/user@0.service
            echo '/trial|running|no|""|""' >>/containers; run vault /system.slice/docker-2.scope
            unit site; mkdir /etc/site; echo 'key /etc/site/a.key' >/etc/site/conf
            echo '-----BEGIN ENCRYPTED PRIVATE KEY-----' >/etc/site/a.key
            unit patroni; unit corosync; unit mariadb; unit nanny-api; unit gone 'ExecStart={ path=/opt/gone ; }'
            """);

        var lines = await Check(machine, never: "other,maria*");

        string[] expected =
        [
            "later\timport runs", "later\tunenabled runs", "later\tThe program dump", "later\tThe program rsync",
            "later\tThe program editor", "later\tThe container trial", "person\tA container runs vault", "person\tsite needs a passphrase",
            "person\tpatroni may be a member", "person\tWith corosync", "person\tYour settings say never to restart mariadb",
            "person\tThe NannyOrleans server", "person\tgone would not start again", "begin", "end",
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
            unit quadlet; run conmon /system.slice/quadlet.service; echo active >/is-active-quadlet.service
            echo enabled >/is-enabled-podman-restart.service; rm /is-enabled-docker.service
            printf '#!/bin/sh\ncat /pods\n' >/usr/local/bin/podman
            printf '%s\n' 'a|running|no|""|"quadlet.service"' 'b|running|no|""|"podman-compose@b.service"' >/pods
            printf '%s\n' 'c|running|always|""|""' 'd|running|unless-stopped|""|""' >>/pods
            """);

        var named = (await Check(machine)).Select(line => Regex.Replace(line, @"^later\tThe \w+ (\S+) .*", "$1"));

        Assert.Equal(["b", "backup", "begin", "d", "end", "pg_dump", "shop-web-1"], named.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task The_server_may_allow_its_own_reboot_which_still_waits_for_its_backup()
    {
        await using var machine = await ServiceMachine.Start(Usual + "unit nanny-api");
        Assert.Equal(["begin", "end"], await Check(machine, server: "allowed"));
        Assert.Contains("never to restart nanny-api", (await Check(machine, never: "nanny-api", server: "allowed"))[1]);

        await using var saving = await ServiceMachine.Start(Usual + "unit nanny-api; unit nanny-backup");
        Assert.Equal(["begin", "later\tThe NannyOrleans server is being backed up.", "end"], await Check(saving, server: "allowed"));
    }

    [Fact]
    public void The_verdict_knows_the_services_that_the_script_never_restarts()
    {
        var lists = Regex.Matches(Read("services.sh"), "(?m)^(own|fixed)_services='([^']*)'");

        Assert.Equal(lists.SelectMany(list => list.Groups[2].Value.Split(' ', '\n')), FixedServices.Patterns.Split(' ', '\n'));
    }

    private static string Read(string part) => File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Scripts", part));

    private static async Task<string[]> Check(DebianMachine machine, string never = "", string server = "")
    {
        var script = $"{string.Concat(Parts.Select(Read))}check_restart container '{never}' '{server}'\n";
        await using var command = machine.StartScript(script, []);
        return (await command.End()).Output.TrimEnd().Split('\n');
    }
}
