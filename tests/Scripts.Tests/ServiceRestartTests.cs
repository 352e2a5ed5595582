namespace NannyOrleans.Scripts.Tests;

/// <summary>Which processes run old code, and what becomes of their services.</summary>
public sealed class ServiceRestartTests
{
    private const string After = "NANNY_RESTART_SERVICES=after";
    private const string Alone = "NANNY_RESTART_SERVICES=alone";
    private const string List = "NANNY_LIST_RESTARTS=1";

    // A service with a check of its own, which fails once /etc/faulty is there.
    private const string Checked = """
        printf '#!/bin/sh\n! cat /etc/faulty 2>/dev/null\n' >/usr/local/bin/nginx
        unit nginx 'ExecStartPre={ path=/bin/rm ; argv[]=/bin/rm -t /calls ; ignore_errors=no ; pid=0 }' \
            'ExecStartPre={ path=/usr/local/bin/nginx ; argv[]=nginx -t -q -g daemon on; master_process on; ; ignore_errors=no ; pid=0 }'

        """;

    private const string Needrestart = """
        mkdir /etc/needrestart
        echo '$nrconf{override_rc} = { qr(^spared) => 0 };' >/etc/needrestart/needrestart.conf
        echo 'printf "NEEDRESTART-SVC: %s.service\n" web spared nannyagent nannyagent-job-1 qemu-guest-agent ceph-mon db job' \
            >/usr/local/bin/needrestart
        hook() {
            echo "DPkg::Post-Invoke {\"test x\$NEEDRESTART_SUSPEND = x1 # needrestart/apt-pinvoke $1\";};" >/etc/apt/apt.conf.d/99hook
        }
        for name in web spared nannyagent qemu-guest-agent ceph-mon db; do unit $name; done
        unit job WantedBy=

        """;

    [Fact]
    public async Task Of_two_hierarchies_of_control_groups_the_one_that_is_in_use_names_the_service()
    {
        await using var machine = await ServiceMachine.Start("""
            unit web; printf '1:name=systemd:/\n0::/system.slice/web.service\n' >/run/web.group
            unit db; printf '1:name=systemd:/system.slice/db.service\n0::/\n' >/run/db.group
            """);

        Assert.Equal("db web", (await machine.PatchWith(After))["services_restarted"]);
    }

    [Fact]
    public async Task Only_replaced_code_of_this_system_is_named_and_nothing_is_restarted_unasked()
    {
        await using var machine = await ServiceMachine.Start("""
            unit web; run worker /system.slice/system-db.slice/db@main.service/workers; run editor /user.slice/session-3.scope
            run player /user.slice/user@1000.service/app.slice/player.service
            run app /system.slice/docker-0f.scope; run pod /machine.slice/libpod-0f.scope; run job /system.slice/nannyagent-job-1.service
            run guest /lxc/101/ns/system.slice/nginx.service; run vm /qemu.slice/201.scope
            run compiler /system.slice/compiler.service /tmp/made.so; rm /tmp/made.so
            for place in /opt/tomcat/temp /var/lib/app/tmp/1 /home/app/.cache /var/cache/app; do
                mkdir -p $place; run java /system.slice/java.service $place/made.so; rm $place/made.so /run/java.group
            done
            run fresh /system.slice/fresh.service /usr/lib/libother.so
            cp -r /usr/lib/locale/C.utf8 /usr/lib/locale/data; LC_ALL=data run reader /system.slice/reader.service /usr/lib/libother.so
            until grep -q locale/data /proc/$pid/maps; do :; done; rm -r /usr/lib/locale/data
            """);

        var run = await machine.PatchWith("");

        Assert.Equal((0, "db@main editor user@1000 web", null), (run.ExitCode, run["services_to_restart"], run["services_restarted"]));
        Assert.Empty(machine.Read("/calls"));
    }

    [Fact]
    public async Task Services_are_restarted_but_for_those_that_must_not_be()
    {
        await using var machine = await ServiceMachine.Start("""
            for name in web dbus nannyagent pg@main proxmox-backup-proxy; do unit $name; done
            unit job Type=oneshot; unit audit RefuseManualStop=yes; unit masked LoadState=masked
            unit maria 'Names=maria.service mysql.service'; unit unreloaded ReloadResult=exit-code
            unit below RequiredBy=between.service; printf 'ActiveState=active\nBoundBy=dbus.service\n' >/units/between.service
            unit dumped RequiredBy=job.service; unit needed BoundBy=masked.service; unit aliased ConsistsOf=maria.service
            unit used RequiredBy=gone.service; printf 'ActiveState=active\nExecStart={ path=/opt/gone ; }\n' >/units/gone.service
            unit ssh KillMode=process MainPID=99999; run impostor /user.slice/session-3.scope; cp /units/web.service /units/impostor.service
            mkdir -p /var/log/proxmox-backup/tasks; echo 'UPID:pbs:1:2:3:4:backup:store:root@pam:' >/var/log/proxmox-backup/tasks/active
            """);

        const string Never = "NANNY_NEVER_RESTART=p*g,mysql.service";
        var run = await machine.PatchWith($"{After} {Never}");
        var nextNight = await machine.PatchWith($"{List} {Never}", "--dry-run");

        Assert.Equal("", nextNight["services_restartable"]);
        Assert.Equal((0, "web", "web\n"), (run.ExitCode, run["services_restarted"], machine.Read("/calls")));
        Assert.Equal(
            "aliased audit below dbus dumped impostor job maria masked nannyagent needed pg@main proxmox-backup-proxy ssh unreloaded used",
            run["services_to_restart"]);
        Assert.Contains("since your settings say never to restart them: maria, pg@main.", run["warnings"], StringComparison.Ordinal);
        Assert.Contains("since their restart would also restart dbus.service: below.", run["warnings"], StringComparison.Ordinal);
        Assert.Contains("since they belong to a login or to no service: impostor.", run["warnings"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_what_worked_until_the_update_is_laid_to_it()
    {
        await using var machine = await ServiceMachine.Start(
            Checked + """
            unit shop; echo 'libtls.so: undefined symbol' >/fails/shop
            unit edited; echo 'bad line 3' >/fails/edited; touch -d 2001-01-01 /run/systemd/units/*:edited.service; : >/etc/edited.conf
            unit earlier; kill $pid; run earlier /system.slice/earlier.service /usr/lib/libold.so; rm /usr/lib/libold.so; : >/fails/earlier
            """,
            postInstall: "echo 'cannot load libtls' >/etc/faulty");

        var run = await machine.PatchWith(After);

        Assert.Equal((100, "service-failed"), (run.ExitCode, run.Code));
        Assert.Equal(("earlier edited nginx shop", "nginx shop"), (run["services_failed"], run["services_broken_by_update"]));
        Assert.Equal("libtls", $"{run.Document["packages"]![0]!["name"]}");
        Assert.Contains("shop did not start again: failed (exit-code).", run.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("undefined symbol", run.Message, StringComparison.Ordinal);
        Assert.Contains("/etc/edited.conf was changed while it ran", run.Message, StringComparison.Ordinal);
        Assert.Equal("earlier\nedited\nshop\nearlier\nedited\nshop\n", machine.Read("/calls"));
    }

    [Fact]
    public async Task A_service_that_ends_with_its_database_runs_in_the_end()
    {
        await using var machine = await ServiceMachine.Start("""
            unit app After=pg.service; printf 'ActiveState=active\nAfter=pg@main.service\n' >/units/pg.service
            unit pg@main; unit anon; unit back; unit web
            echo 'ends app; ends anon; echo NRestarts=1 >>/units/back.service' >/after/pg@main
            """);

        var run = await machine.PatchWith(After);

        Assert.Equal((0, "anon app back pg@main web"), (run.ExitCode, run["services_restarted"]));
        Assert.Equal("anon\npg@main\napp\nback\nweb\nanon\n", machine.Read("/calls"));
    }

    [Fact]
    public async Task A_service_that_ends_some_seconds_after_its_start_has_failed_and_what_was_changed_before_is_named()
    {
        await using var machine = await ServiceMachine.Start("""
            unit late; unit looping; unit edited; unit db RequiredBy=static.service
            printf 'ActiveState=active\nWantedBy=multi-user.target\n' >/units/static.service
            for name in late edited; do touch -d 2001-01-01 /run/systemd/units/*:$name.service; : >/etc/$name.conf; done
            echo 'ends late; ends static; echo "no library" >/fails/static; echo NRestarts=1 >>/units/looping.service' >/at/3
            echo 'ends late; echo NRestarts=2 >>/units/looping.service' >/at/13
            """);

        var run = await machine.PatchWith(After);

        Assert.Equal(("late looping static", "looping static"), (run["services_failed"], run["services_broken_by_update"]));
        Assert.Equal(("db edited", "edited"), (run["services_restarted"], run["services_in_doubt"]));
    }

    [Fact]
    public async Task A_service_whose_configuration_is_faulty_keeps_running_also_when_services_are_restarted_alone()
    {
        await using var machine = await ServiceMachine.Start(Checked + "echo 'unknown directive' >/etc/faulty");

        var update = await machine.PatchWith(After);
        await machine.Publish(new Package("libtls", "3"));
        machine.Write("/usr/local/bin/apt-get", "#!/bin/sh\necho apt-get >>/calls\n");
        await machine.Succeed("chmod +x /usr/local/bin/apt-get");
        var alone = await machine.PatchWith(Alone);

        Assert.All([update, alone], run =>
        {
            Assert.Equal(("service-failed", "nginx", "nginx"), (run.Code, run["services_failed"], run["services_to_restart"]));
            Assert.Equal(("", null), (run["services_restarted"], run["services_broken_by_update"]));
            Assert.Contains("\"/usr/local/bin/nginx -t -q\" fails: “unknown directive”.", run.Message, StringComparison.Ordinal);
        });
        Assert.Equal(("", ""), (alone["packages"], machine.Read("/calls")));
        Assert.Equal((true, false), (update.HasList, alone.HasList));
    }

    [Fact]
    public async Task Nothing_is_restarted_on_a_host_in_a_check_or_after_an_installation_that_failed()
    {
        await using var machine = await ServiceMachine.Start("unit web; replace /usr/lib/libtls.so", postInstall: "false");

        Assert.Equal("invalid-argument", (await machine.PatchWith(After, "--host")).Code);
        Assert.Equal("invalid-argument", (await machine.PatchWith(Alone, "--dry-run")).Code);
        Assert.Equal("invalid-argument", (await machine.PatchWith($"{After} NANNY_NEVER_RESTART='a b'")).Code);
        Assert.Equal("web", (await machine.PatchWith(List, "--dry-run"))["services_restartable"]);
        var failed = await machine.PatchWith(After);
        Assert.Equal(("hook-failed", "", "web"), (failed.Code, failed["services_restarted"], failed["services_to_restart"]));
        Assert.Contains("half installed: libtls", (await machine.PatchWith(Alone)).Message, StringComparison.Ordinal);
        Assert.Empty(machine.Read("/calls"));
    }

    [Fact]
    public async Task A_service_of_OpenRC_is_found_by_its_pid_file_and_restarted_if_it_is_in_a_runlevel()
    {
        await using var machine = await ServiceMachine.Start("""
            rm -r /run/systemd; mkdir -p /run/openrc/started /run/openrc/daemons/proxy; : >/run/openrc/started/proxy
            run master /; printf 'exec=/srv/master\npidfile=/run/master.pid\n' >/run/openrc/daemons/proxy/001; replace /usr/lib/libtls.so
            mkdir -p /etc/runlevels/default /run/openrc/daemons/import; : >/etc/runlevels/default/proxy; : >/run/openrc/started/import
            run rows / /usr/lib/librows.so; echo pidfile=/run/rows.pid >/run/openrc/daemons/import/001; rm /usr/lib/librows.so
            echo '. /functions; [ "$*" != "proxy restart" ] || restart master /' >/usr/local/bin/rc-service
            """);

        var run = await machine.PatchWith(Alone);

        Assert.Equal((0, "proxy", "import"), (run.ExitCode, run["services_restarted"], run["services_to_restart"]));
        Assert.Contains("they may be jobs that a restart would run a second time: import.", run["warnings"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_needrestart_of_Ubuntu_restarts_nothing_when_all_services_are_spared()
    {
        await using var machine = await ServiceMachine.Start($"{Needrestart}hook '-m u'");

        var run = await machine.PatchWith("NANNY_NEVER_RESTART='*'");

        Assert.Equal((null, "", ""), (run.Code, run["services_restarted"], machine.Read("/calls")));
    }

    [Theory]
    [InlineData("", "a", "", "web\n")]
    [InlineData("-m u", "l", "", "")]
    [InlineData("-m u", "", "", "web\n", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("", "", "", "", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("", "a", "--host", "", Traits = [TestSize.Trait, TestSize.Long])]
    public async Task An_automatic_needrestart_chooses_the_services(string hook, string mode, string argument, string restarted)
    {
        var setting = mode is "" ? "" : $"echo '$nrconf{{restart}} = \"{mode}\";' >>/etc/needrestart/needrestart.conf";
        await using var machine = await ServiceMachine.Start($"{Needrestart}hook '{hook}'; {setting}");

        var run = await machine.PatchWith("NANNY_NEVER_RESTART=db", argument.Split(' ', StringSplitOptions.RemoveEmptyEntries));

        Assert.Equal((null, restarted), (run.Code, machine.Read("/calls")));
    }
}
