namespace NannyOrleans.Scripts.Tests;

/// <summary>A restart is for what comes back by itself. What a service is decides, whatever its name.</summary>
public sealed class ServiceKindTests
{
    private const string After = "NANNY_RESTART_SERVICES=after";
    private const string Alone = "NANNY_RESTART_SERVICES=alone";

    // joins NAME FILE: the process whose id the file has, or will have, belongs to that service.
    // perl_unit NAME PROGRAM [PROPERTY...]: a service whose only process runs that Perl.
    private const string Perl = """
        joins() { until [ -s "$2" ]; do sleep 0.05; done; mount --bind "/run/$1.group" "/proc/$(cat "$2")/cgroup"; }
        perl_unit() {
            name=$1 program=$2; shift 2; unit "$name" "$@"; kill $pid; rm "/run/$name.pid"
            LD_PRELOAD=/usr/lib/libtls.so setsid perl -MIO::Socket::INET -e '
                sub ready { open my $file, ">", $_[0]; print $file $$; close $file }
                sub listens { IO::Socket::INET->new(Listen => 9, LocalAddr => $_[0]) or die }
                sub calls { my $call; 1 until $call = IO::Socket::INET->new(LocalAddr => $_[0], PeerAddr => $_[1]); $call }
                sub starts { fork and return; setpgrp if $_[1]; ready "/run/$_[0].child"; exec "/srv/$_[0]", "infinity" }
                eval shift; die $@ if $@; ready shift; sleep' "$program" "/run/$name.pid" </dev/null >/dev/null 2>&1 &
            echo "MainPID=$!" >>"/units/$name.service"
        }

        """;

    [Fact]
    public async Task A_job_is_left_alone_whatever_has_started_it()
    {
        await using var machine = await ServiceMachine.Start("""
            unit import WantedBy= Restart=no; unit retried WantedBy= Restart=on-failure UnitFileState=static
            unit watched WantedBy= TriggeredBy=watched.path; unit step WantedBy=import.service; unit nightly WantedBy=backup.target
            unit loader WantedBy=; unit db RequiredBy=loader.service
            unit web; unit kept WantedBy= Restart=always; unit disabled WantedBy= Restart=on-abort UnitFileState=disabled
            unit socket WantedBy= TriggeredBy=socket.socket; unit bus WantedBy= BusName=org.example.Bus
            unit pg@main WantedBy=pg.service; printf 'WantedBy=multi-user.target\n' >/units/pg.service
            unit named WantedBy=; printf '# ours\nnam*.service\r\ndbus\n' >/etc/nanny-restart; unit dbus
            """);

        var run = await machine.PatchWith(After);

        Assert.Equal((0, "bus disabled kept named pg@main socket web"), (run.ExitCode, run["services_restarted"]));
        Assert.Contains(
            "a second time: import, loader, nightly, retried, step, watched. Let a job end.", run["warnings"], StringComparison.Ordinal);
        Assert.Contains("their restart would also restart loader.service: db.", run["warnings"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_needs_a_person_or_has_a_vote_is_left_alone()
    {
        await using var machine = await ServiceMachine.Start(Perl + """
            for name in vault vaultwarden patroni etcd site near spare; do unit $name; done
            mkdir -p /etc/site/on /etc/near/ssl /etc/spare/sites-available /opt/keys
            for key in /opt/keys/a.pem /etc/near/ssl/b.key /etc/spare/ca.key; do echo '-----BEGIN ENCRYPTED PRIVATE KEY-----' >$key; done
            echo 'SSLCertificateKeyFile "/opt/keys/a.pem"' | tee /etc/spare/sites-available/off.conf >/opt/site.conf
            ln -s /opt/site.conf /etc/site/on/; echo 'key ssl/b.key;' >/etc/near/near.conf; echo '# key ca.key' >/etc/spare/spare.conf
            echo 'secret=$(systemd-ask-password)' >/opt/start; unit script 'ExecStart={ path=/bin/sh ; argv[]=/bin/sh /opt/start ; }'
            unit console StandardInput=tty-force
            unit manual; mkdir /var/lib/nanny-patch; echo manual >/var/lib/nanny-patch/did-not-come-back
            ip link set lo up 2>/dev/null || perl -e 'socket S, 2, 2, 0; ioctl S, 0x8914, my $up = pack "a16 s x22", "lo", 1 or die'
            member() { perl_unit "$1" "\$l = listens '$2:$4'; \$c = calls '$2', '$3:$4'; \$a = \$l->accept"; }
            member one 127.0.0.2 127.0.0.3 7000; member two 127.0.0.3 127.0.0.2 7000
            perl_unit upstream '$l = listens "127.0.0.4:8080"; $a = $l->accept'
            perl_unit proxy '$l = listens "127.0.0.5:8080"; $c = calls "127.0.0.5", "127.0.0.4:8080"'
            perl_unit safe '$l = listens "127.0.0.1:8200"'; unit clock
            for name in one two upstream proxy safe; do joins $name /run/$name.pid; done
            printf 'VmLck: 9000 kB\nVmRSS: 5000 kB\n' >/run/locked
            for name in safe clock; do mount --bind /run/locked "/proc/$(cat /run/$name.pid)/status"; done
            replace /usr/lib/libtls.so
            """);

        var run = await machine.PatchWith(Alone);

        Assert.Equal((0, "clock proxy spare upstream vaultwarden"), (run.ExitCode, run["services_restarted"]));
        Assert.All(
            [
                "unlock after each start: safe, vault. Restart them yourself",
                "lose a vote or its leader: etcd, one, patroni, two. Restart the members",
                "a password at their start: console, script.",
                "not after its rollback either: manual.",
                "a key with a passphrase, /opt/keys/a.pem: site.",
                "a key with a passphrase, /etc/near/ssl/b.key: near.",
            ],
            words => Assert.Contains(words, run["warnings"], StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_supervisor_of_a_later_program_is_left_alone_and_a_program_that_is_lost_is_named()
    {
        await using var machine = await ServiceMachine.Start(Perl + """
            for name in export backup convert; do ln -s /usr/bin/sleep /srv/$name; done
            perl_unit keeper 'sleep 4; starts "export", 1' KillMode=process 'ExecStop={ path=/bin/true ; }'
            perl_unit cron 'sleep 4; starts "backup", 1' KillMode=process
            perl_unit app 'starts "convert", 0'
            for name in keeper cron app; do joins $name /run/$name.pid; done
            joins keeper /run/export.child; joins cron /run/backup.child; joins app /run/convert.child
            echo 'kill "$(cat /run/convert.child)"' >/after/app
            """);

        var run = await machine.PatchWith(After);

        Assert.Equal((0, "app cron"), (run.ExitCode, run["services_restarted"]));
        Assert.Contains("that a restart may not bring back: keeper.", run["warnings"], StringComparison.Ordinal);
        Assert.Contains("ran in app before its restart, and do not run now: convert.", run["warnings"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_supervisord_is_restarted_only_if_that_starts_exactly_the_programs_that_run_now()
    {
        // supervisor NAME DELAY auto|manual: its program starts after DELAY seconds. The answers are those of supervisorctl 4.2.
        await using var machine = await ServiceMachine.Start("""
            mkdir /opt/venv /answers; cp /usr/bin/perl /opt/venv/supervisord
            printf '#!/bin/sh\ncat "$2.$3"; [ $3 != status ] || exit 3\n' >/opt/venv/supervisorctl; chmod +x /opt/venv/supervisorctl
            echo 'sleep shift; $pid = fork or do { setpgrp; exec "sleep", "infinity" }; $| = 1; print "$pid\n"; sleep' >/opt/supervise
            supervisor() {
                unit $1 KillMode=process 'ExecStop={ path=/bin/true ; }'; kill $pid
                LD_PRELOAD=/usr/lib/libtls.so setsid /opt/venv/supervisord /opt/supervise $2 -c /answers/$1 </dev/null >/run/$1.child 2>&1 &
                echo $! >/run/$1.pid; echo "MainPID=$!" >>/units/$1.service; mount --bind /run/$1.group /proc/$!/cgroup
                printf '%s\n' "shop:web  in use  $3  999:999" 'export  in use  manual  999:999' >/answers/$1.avail
            }
            supervisor slow 4 auto; supervisor silent 4 auto; supervisor manual 0 manual; supervisor paused 0 auto
            for name in slow silent manual paused; do
                until [ -s /run/$name.child ]; do sleep 0.05; done; read -r child </run/$name.child
                mount --bind /run/$name.group /proc/$child/cgroup
                printf '%s\n' "shop:web  RUNNING  pid $child, uptime 0:00:09" 'export  STOPPED  Not started' >/answers/$name.status
            done
            echo 'mailer  in use  auto  999:999' >>/answers/paused.avail; echo 'mailer  STOPPED  Jan 01 01:10 AM' >>/answers/paused.status
            echo 'migrate  in use  auto  999:999' >>/answers/slow.avail; echo 'migrate  EXITED  Jan 01 01:10 AM' >>/answers/slow.status
            echo 'unix:///var/run/supervisor.sock no such file' >/answers/silent.status
            """);

        var run = await machine.PatchWith(After);

        Assert.Equal((0, "slow"), (run.ExitCode, run["services_restarted"]));
        Assert.Contains("that a restart may not bring back: manual, silent.", run["warnings"], StringComparison.Ordinal);
        Assert.Contains("would start programs that are stopped now (mailer): paused.", run["warnings"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_service_that_the_boot_starts_through_an_inactive_unit_is_restarted()
    {
        await using var machine = await ServiceMachine.Start("""
            unit web WantedBy=setup.service; printf 'ActiveState=inactive\nWantedBy=multi-user.target\n' >/units/setup.service
            """);

        Assert.Equal("web", (await machine.PatchWith(After))["services_restarted"]);
    }

    [Fact]
    public async Task A_list_of_units_that_is_cut_off_makes_no_service_a_job()
    {
        await using var machine = await ServiceMachine.Start("""
            unit cron; unit postfix
            sed -i '2a case "$*" in *"*.target"*) echo >>/asked; echo Id=cron.service; cat /units/cron.service; exit 124 ;; esac' \
                /usr/local/bin/systemctl
            """);

        var run = await machine.PatchWith(After);

        Assert.Equal((0, ""), (run.ExitCode, run["services_restarted"]));
        Assert.Contains("since systemd did not answer in time: cron, postfix.", run["warnings"], StringComparison.Ordinal);
        Assert.Equal("\n", machine.Read("/asked"));
    }

    [Fact]
    public async Task A_service_that_asks_for_a_password_does_not_count_against_the_update_and_is_not_restarted_again()
    {
        await using var machine = await ServiceMachine.Start("""
            requests=/run/systemd/ask-password; mkdir $requests; unit waiting; unit late; unit broken; : >/fails/broken
            echo "echo PID=\$pid >$requests/ask.1" >/after/waiting
            echo ": >$requests/ask.2; rm $requests/ask.2; ends late; false" >/after/late
            """);

        var run = await machine.PatchWith(After);
        var calls = machine.Read("/calls");
        await machine.Succeed("""
            . /functions; rm /run/systemd/ask-password/*; echo ActiveState=active >>/units/late.service; replace /usr/lib/libtls.so
            """);
        var next = await machine.PatchWith(Alone);

        Assert.Equal(("broken late waiting", "broken"), (run["services_failed"], run["services_broken_by_update"]));
        Assert.Contains("late did not start again: it waits for a password or passphrase.", run.Message, StringComparison.Ordinal);
        Assert.Equal(("broken\nlate\nwaiting\nbroken\n", calls), (calls, machine.Read("/calls")));
        Assert.Contains("a password at their start: late, waiting.", next["warnings"], StringComparison.Ordinal);
    }
}
