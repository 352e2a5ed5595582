namespace NannyOrleans.Scripts.Tests;

/// <summary>Real clients are connected to a service, or a service has children, when an update wants to restart it.</summary>
public sealed class RunningJobTests
{
    private const string After = "NANNY_RESTART_SERVICES=after NANNY_RESTART_TIMEOUT=9";

    // server NAME PORT: a service that accepts connections. client NAME GROUP PORT [PAUSE]: stays connected, and wakes up after each PAUSE.
    // The jobs start late, because what starts together with its machine or service is permanent.
    private const string Programs = """
        perl -e 'socket S, 2, 2, 0; ioctl S, 0x8914, my $up = pack "a16 s x22", "lo", 1 or die'
        start() {
            name=$1 group=$2; shift 2; cp /usr/bin/perl "/srv/$name.new"; mv "/srv/$name.new" "/srv/perl-$name"
            LD_PRELOAD=${library:-} setsid "/srv/perl-$name" -MIO::Socket::INET -e '
                sub ready { open my $file, ">", $_[0]; print $file $$; close $file } eval shift; die $@' "$@" </dev/null >/dev/null 2>&1 &
            started=$!; echo "0::$group" >"/run/$name.group"; until [ -s "/run/$name.ready" ]; do sleep 0.05; done
            mount --bind "/run/$name.group" "/proc/$started/cgroup"; echo $started >"/run/$name.pid"
        }
        server() {
            unit "$1"; kill $pid
            start "$1" "/system.slice/$1.service" "\$l = IO::Socket::INET->new(Listen => 9, LocalAddr => '127.0.0.1:$2') or die;
                ready '/run/$1.ready'; push @all, \$l->accept while 1"
            echo "MainPID=$started" >>"/units/$1.service"
        }
        client() {
            library='' start "$1" "$2" "\$c = IO::Socket::INET->new('127.0.0.1:$3') or die; ready '/run/$1.ready';
                select undef, undef, undef, ${4:-999} while 1"
        }

        """;

    [Fact]
    public async Task A_restart_is_postponed_for_a_job_and_not_for_a_permanent_connection()
    {
        await using var machine = await ServiceMachine.Start(Programs + """
            server db 5001; server cache 5002; server mail 5003; server wiki 5004; server shop 5005; unit cron KillMode=process; sleep 4
            client dump /system.slice/cron.service 5001
            printf '%s\n' ActiveState=activating Type=oneshot TriggeredBy=export.timer >/units/export.service
            client export /system.slice/export.service 5002
            client import /user.slice/session-1.scope 5003 0.2
            client idle /user.slice/session-2.scope 5004
            printf '%s\n' ActiveState=active WantedBy=multi-user.target >/units/app.service; client app /system.slice/app.service 5005 0.2
            """);

        var run = await machine.PatchWith(After);

        Assert.Equal((0, "cron shop wiki", "cache db mail"), (run.ExitCode, run["services_restarted"], run["services_to_restart"]));
        Assert.Equal(["restart-postponed"], run.NoticeCodes.Distinct());
        Assert.Contains("db was not restarted, because a job is running: perl-dump uses db.", run["warnings"], StringComparison.Ordinal);

        // The next night.
        await machine.Succeed("kill $(cat /run/dump.pid /run/export.pid)");
        Assert.Equal("cache db", (await machine.PatchWith(After))["services_restarted"]);
    }

    [Fact]
    public async Task The_update_waits_for_the_child_of_a_worker()
    {
        await using var machine = await ServiceMachine.Start(
            Programs + """
            unit worker; kill $pid; printf '#!/bin/sh\nuntil [ -e /may-end ]; do sleep 0.1; done\n' >/srv/convert; chmod +x /srv/convert
            start worker /system.slice/worker.service '
                ready "/run/worker.ready"; sleep 4; fork or do { ready "/run/convert.pid"; exec "/srv/convert" }; wait; sleep'
            echo "MainPID=$started" >>/units/worker.service
            until [ -s /run/convert.pid ]; do sleep 0.1; done; mount --bind /run/worker.group "/proc/$(cat /run/convert.pid)/cgroup"
            """,
            postInstall: "[ -e /may-end ] || touch /too-early");
        machine.Variables = [.. After.Split(' '), "NANNY_JOB_WAIT=600"];

        await using var command = machine.StartPatch();
        await command.HasSaid("for running jobs: convert uses worker");
        machine.Write("/may-end", "");
        var run = PatchRun.Of(await command.End());

        Assert.Equal((0, "worker\n", false), (run.ExitCode, machine.Read("/calls"), File.Exists(machine.Outside("/too-early"))));
    }

    [Fact]
    public async Task A_service_that_sleeps_in_a_loop_has_no_job()
    {
        await using var machine = await ServiceMachine.Start(Programs + """
            unit poller; kill $pid
            start poller /system.slice/poller.service '
                ready "/run/poller.ready"; sleep 4; fork or do { ready "/run/sleep.pid"; exec "/usr/bin/sleep", 999 }; wait'
            until [ -s /run/sleep.pid ]; do sleep 0.1; done; mount --bind /run/poller.group "/proc/$(cat /run/sleep.pid)/cgroup"
            """);

        Assert.Equal("poller", (await machine.PatchWith(After))["services_restarted"]);
    }

    [Fact]
    public async Task A_job_that_a_package_cuts_off_is_reported()
    {
        await using var machine = await ServiceMachine.Start(
            Programs + "server db 5001; unit cron KillMode=process; sleep 3; client dump /system.slice/cron.service 5001",
            postInstall: "kill $(cat /run/db.pid)");

        var run = await machine.PatchWith("NANNY_JOB_WAIT=1");

        Assert.Equal(["job-interrupted"], run.NoticeCodes);
        Assert.Contains("The restart of db may have interrupted a job: perl-dump.", run["warnings"], StringComparison.Ordinal);
    }
}
