using System.Text.Json.Nodes;

namespace NannyOrleans.EndToEnd.Tests.Protections;

/// <summary>Debian's nginx and libssl in containers with systemd. Debian's needrestart is the judge of what runs old code.</summary>
public sealed class ServiceRestartTests : IAsyncLifetime
{
    private const int First = 600;
    private const string Reinstall = "dpkg -i /srv/debs/libssl3t64_*.deb >/dev/null 2>&1";
    private const string Faulty = "echo 'no_such_directive;' >/etc/nginx/conf.d/faulty.conf";

    // Debian's Apache with an encrypted key. "unlock" starts it and gives the passphrase, as a person does.
    private const string Apache = """
        with_apache() {
            mkdir /etc/systemd/system/apache2.service.d; unit apache2.service.d/short.conf '[Service]\nTimeoutStartSec=20'
            apt-get -qy install /srv/more/*.deb >/dev/null
            openssl req -x509 -newkey rsa:2048 -subj /CN=shop -passout pass:secret -keyout /opt/shop.key -out /opt/shop.crt 2>/dev/null
            a2enmod -q ssl; echo 'Listen 443' >/etc/apache2/ports.conf
            printf '%b\n' "Define OPT /opt\n<VirtualHost *:443>\nSSLEngine on\nSSLCertificateFile /opt/shop.crt" \
                "SSLCertificateKeyFile $1/shop.key\n</VirtualHost>" >/etc/apache2/sites-enabled/shop.conf
            unlock
        }
        unlock() {
            rm -f /run/systemd/ask-password/ask.* # of a start that has timed out
            systemctl restart --no-block apache2; await sh -c 'ls /run/systemd/ask-password/ask.* >/dev/null 2>&1'
            echo secret | /usr/lib/systemd/systemd-reply-password 1 "$(sed -n 's/^Socket=//p' /run/systemd/ask-password/ask.*)"
            await systemctl -q is-active apache2
        }

        """;

    private readonly ProtectionLab lab = new() { WithSystemd = [.. Enumerable.Range(First, 8)] };

    public ValueTask InitializeAsync() => lab.InitializeAsync();

    public ValueTask DisposeAsync() => lab.DisposeAsync();

    [Fact]
    [Long]
    public Task Old_code_is_restarted_and_a_service_that_cannot_start_is_found_while_the_snapshot_is_there() => Play(
        NamedRestartedAndGone, FaultyConfiguration, FaultyConfigurationWithoutCheck, BadLibrary, AutomaticNeedrestart,
        UnprotectedRestart, ClientsOfADatabase, LateEndWithoutProtection);

    [Fact]
    [Long]
    public Task What_would_not_come_back_is_left_alone_and_a_passphrase_is_no_reason_for_a_rollback() =>
        Play(JobSupervisorAndPassphrase, PassphraseThatNothingShows, StartThatNeedsAPerson);

    [Fact]
    [Long]
    public Task What_the_owner_has_stopped_started_or_undone_is_respected() => Play(StoppedServices, NightlyDump, RollbackByOwner);

    private async Task Play(params Func<int, Task>[] stories)
    {
        Cluster.NeedContainers();
        await lab.Server.ChangeProtection("""{"settle_seconds":null,"keep_days":0,"look_again_seconds":0}""");
        var faults = await Task.WhenAll(stories.Select(async (story, at) =>
        {
            var vmid = First + at;
            await lab.Lab.Verb("conf", $"{vmid}", "rootfs", $"thin:vm-{vmid}-disk-0,size=4G");
            await lab.Pct("start", $"{vmid}");
            await Inside(vmid, "await sh -c 'systemctl is-system-running 2>&1 | grep -qE \"running|degraded\"'; real nginx 80");
            return await Record.ExceptionAsync(() => story(vmid));
        }));
        Assert.True(Array.TrueForAll(faults, fault => fault is null), string.Join("\n\n", faults.OfType<Exception>()));
    }

    private async Task StoppedServices(int vmid)
    {
        const string Units = "postgresql postgresql@17-main nginx ssh";
        await Inside(vmid, $"real postgresql 5432; systemctl stop {Units}; again postgresql-17; again nginx; again openssh-server");

        var update = await lab.Ends(Update(vmid), null);

        Assert.Equal(3, update["packages"]!.AsArray().Count);
        Assert.Equal("inactive", (await Inside(vmid, $"systemctl is-active {Units} | sort -u")).Trim());
    }

    // The package's own restart would cut the dump off, so the installation itself has to wait.
    private async Task NightlyDump(int vmid)
    {
        await Inside(vmid, """
            real postgresql 5432; again libssl3t64; again postgresql-17
            runuser -u postgres -- psql -qc "create table t as select n, 'row ' || md5(n::text) from generate_series(1, 200000) n"
            echo 'while (<>) { print; select undef, undef, undef, 0.2 unless $. % 1000 }' >/opt/slowly
            echo '* * * * * postgres mkdir /tmp/once && pg_dump postgres | perl /opt/slowly >/tmp/dump' >/etc/cron.d/dump
            until [ -s /tmp/dump ]; do sleep 1; done
            """);
        await lab.Send(HttpMethod.Post, "schedules", $$$"""
            {"name":"dump","action":"patch-guests","when":"0 0 1 1 *","filter":"proxmox_vmid=={{{vmid}}}",
            "options":{"restart_services":true}}
            """);

        var path = $"/api/schedules/dump/runs/{(await lab.Send(HttpMethod.Post, "schedules/dump/runs", "{}"))["id"]}";
        var run = await lab.Server.Until(() => lab.Server.Get(path), one => one["run"]!["ended_at"] is not null, "the run");

        Assert.EndsWith("updates went well", $"{run["report"]!["title"]}");
        Assert.Equal("200000", (await Inside(vmid, "grep -c 'row ' /tmp/dump")).Trim());
        Assert.DoesNotContain("postgresql@17-main", await Judge(vmid));
    }

    private async Task RollbackByOwner(int vmid)
    {
        await lab.Put($"{vmid}", """{"keep_days":3}""");
        await Inside(vmid, "again logrotate");
        var first = await lab.Ends(Update(vmid), null);
        await lab.Pct("rollback", $"{vmid}", $"{first["evidence"]!["snapshot"]!["name"]}");
        await lab.Pct("start", $"{vmid}");
        await Inside(vmid, "await sh -c 'systemctl is-system-running 2>&1 | grep -qE \"running|degraded\"'; again tzdata");

        var second = await lab.Ends(Update(vmid), null);

        Assert.Equal(["tzdata"], second["packages"]!.AsArray().Select(package => $"{package!["name"]}"));
        var holds = await lab.Server.Until(() => Holds(vmid), holds => holds.Count > 0, "the hold");
        Assert.Contains("was undone outside NannyOrleans", $"{Assert.Single(holds)}");
    }

    private async Task NamedRestartedAndGone(int vmid)
    {
        await Inside(vmid, $"{Reinstall}; update other :");
        var old = await Judge(vmid);
        Assert.Contains("nginx", old);
        var check = await lab.Ends(lab.Server.StartPatch($"{vmid}", "dry-run"), null);
        Assert.Equal(old, Names(check, "services_to_restart"));

        var restart = await lab.Ends(RestartServices(vmid), null);

        Assert.Contains("nginx", Names(restart, "services_restarted"));
        Assert.DoesNotContain("nginx", await Judge(vmid));
        Assert.Equal(await Judge(vmid), Names(restart, "services_to_restart"));
        Assert.Equal((0, "1"), (lab.Tasks("vzsnapshot", vmid), await Inside(vmid, "answers 80; dpkg-query -W -f '${Version}' other")));

        // All processes have libc loaded, also those of the update itself.
        await Inside(vmid, "again libc6");
        var update = await lab.Ends(Update(vmid), null);

        Assert.Superset(new HashSet<string> { "cron", "nginx", "ssh" }, Names(update, "services_restarted").ToHashSet());
        Assert.Contains("dbus", Names(update, "services_to_restart"));
        Assert.Equal(await Judge(vmid), Names(update, "services_to_restart"));
    }

    private async Task FaultyConfiguration(int vmid)
    {
        await Inside(vmid, $"{Faulty}; again libssl3t64");

        var update = await lab.Ends(Update(vmid), "service-failed");

        Assert.Contains("unknown directive \"no_such_directive\"", $"{update["failure"]!["message"]}");
        await Inside(vmid, "answers 80");
        await StaysWithItsSnapshot(vmid, update);

        await Inside(vmid, "rm /etc/nginx/conf.d/faulty.conf");
        Assert.Contains("nginx", Names(await lab.Ends(RestartServices(vmid), null), "services_restarted"));
        Assert.DoesNotContain("is still marked as unhealthy", await lab.Ctl("probe", $"{vmid}"));
    }

    private async Task FaultyConfigurationWithoutCheck(int vmid)
    {
        await Inside(vmid, $"""
            mkdir /etc/systemd/system/nginx.service.d; unit nginx.service.d/unchecked.conf '[Service]\nExecStartPre='
            systemctl restart nginx; again libssl3t64; {Faulty}
            """);

        var update = await lab.Ends(Update(vmid), "service-failed");

        // The line comes from nginx's log, which is kept out of the message.
        var output = await lab.Server.Client.GetStringAsync($"/api/patches/{update["operation_id"]}/output");
        Assert.Matches("(?s)Last log lines of nginx.service.*no_such_directive", output);
        Assert.DoesNotContain("no_such_directive", $"{update["failure"]!["message"]}");
        await StaysWithItsSnapshot(vmid, update);
    }

    // It replaces a library that nginx alone has loaded, by one without its functions.
    private async Task BadLibrary(int vmid)
    {
        await Inside(vmid, """
            mkdir /opt/lib; cp -L /usr/lib/*/libssl.so.3 /opt/lib; echo /opt/lib >/etc/ld.so.conf.d/0.conf; ldconfig
            systemctl restart nginx
            update libtls 'cp -L /usr/lib/*/libm.so.6 /opt/new; mv /opt/new /opt/lib/libssl.so.3'
            """);
        await lab.Put($"{vmid}", """{"rollback":"with-data"}"""); // no package owns that library

        var update = await lab.Ends(Update(vmid), "rolled-back");

        Assert.Contains("nginx would not start again", $"{update["failure"]!["message"]}");
        await Inside(vmid, "answers 80; nginx -t -q");
        Assert.NotEmpty(await Holds(vmid));
    }

    private async Task AutomaticNeedrestart(int vmid)
    {
        await Inside(vmid, """
            echo '$nrconf{restart} = "a"; $nrconf{override_rc}{qr(^ssh)} = 0;' >/etc/needrestart/conf.d/own.conf
            unit nannyagent.service '[Service]\nEnvironment=LD_PRELOAD=libssl.so.3\nExecStart=/bin/sleep infinity'
            systemctl start nannyagent; again libssl3t64
            """);

        await lab.Ends(lab.Start(vmid), null);

        var old = await Judge(vmid);
        Assert.DoesNotContain("nginx", old);
        Assert.Superset(new HashSet<string> { "nannyagent", "ssh" }, old.ToHashSet());
    }

    private async Task UnprotectedRestart(int vmid)
    {
        await lab.Put($"{vmid}", """{"method":"none"}""");
        await Inside(vmid, Faulty);

        var id = (await lab.Send(HttpMethod.Post, "reboots", $$"""{"agent_id":"{{vmid}}"}"""))["id"];

        var ended = await lab.Server.Until(() => lab.Server.Get($"/api/reboots/{id}"), one => one["completed_at"] is not null, "its end");
        Assert.Equal("worse-after-restart", (string?)ended["failure"]?["code"]);
        Assert.Contains("nginx.service failed", $"{ended["failure"]!["message"]}");
    }

    // Both end when they lose their database. One says what it comes after, and systemd brings the other back.
    private async Task ClientsOfADatabase(int vmid)
    {
        await Inside(vmid, """
            real postgresql 5432
            echo 'use IO::Socket::INET; $s = IO::Socket::INET->new("127.0.0.1:5432") or exit 1; <$s>; exit 1' >/opt/client
            echo 'authentication_timeout = 600' >/etc/postgresql/17/main/conf.d/patient.conf; systemctl reload postgresql@17-main
            client='[Service]\nEnvironment=LD_PRELOAD=libssl.so.3\nExecStart=/usr/bin/perl /opt/client'
            unit app.service "[Unit]\nAfter=postgresql.service\n$client\n[Install]\nWantedBy=multi-user.target"
            unit back.service "$client\nRestart=always\nRestartSec=1"
            systemctl -q enable app; systemctl start app back; again libssl3t64
            """);

        var update = await lab.Ends(Update(vmid), null);

        Assert.Superset(new HashSet<string> { "app", "back", "postgresql@17-main" }, Names(update, "services_restarted").ToHashSet());
        await Inside(vmid, "systemctl is-active app; systemctl is-active back");
    }

    private async Task LateEndWithoutProtection(int vmid)
    {
        await lab.Put($"{vmid}", """{"method":"none"}""");
        await Inside(vmid, """
            echo 'if (-e "/etc/late.conf") { sleep 3; die "bad line 3" } sleep' >/opt/late
            unit late.service '[Service]\nEnvironment=LD_PRELOAD=libssl.so.3\nExecStart=/usr/bin/perl /opt/late'
            systemctl -q add-wants multi-user.target late; systemctl start late; again libssl3t64; : >/etc/late.conf
            """);

        var update = await lab.Ends(Update(vmid), "service-failed");

        Assert.Contains("/etc/late.conf was changed while it ran", $"{update["failure"]!["message"]}");
        Assert.Contains("is still marked as unhealthy", await lab.Ctl("probe", $"{vmid}"));
        Assert.Empty(await Holds(vmid));
        await Inside(vmid, "rm /etc/late.conf; systemctl start late");
        Assert.DoesNotContain("is still marked as unhealthy", await lab.Ctl("probe", $"{vmid}"));
    }

    private async Task JobSupervisorAndPassphrase(int vmid)
    {
        await Inside(vmid, Apache + """
            with_apache /opt; real postgresql 5432
            unit import.service '[Service]\nExecStart=/bin/sh -c "echo row >>/opt/rows; sleep infinity"'; systemctl start import
            printf '[program:export]\ncommand=/usr/bin/sleep infinity\nautostart=false\n' >/etc/supervisor/conf.d/export.conf
            systemctl restart supervisor; await supervisorctl pid; sleep 3; supervisorctl start export; again libc6
            """);

        var update = await lab.Ends(Update(vmid), null);

        Assert.Superset(
            new HashSet<string> { "cron", "nginx", "postgresql@17-main", "ssh" }, Names(update, "services_restarted").ToHashSet());
        Assert.All(
            [" import", ": supervisor. Restart them yourself", "a passphrase, /opt/shop.key: apache2."],
            words => Assert.Contains(Names(update, "warnings"), warning => warning.Contains(words, StringComparison.Ordinal)));
        Assert.DoesNotContain("do not run now", $"{update["warnings"]}", StringComparison.Ordinal);
        Assert.Equal("row\n", await Inside(vmid, "answers 443; supervisorctl status export >/dev/null; cat /opt/rows"));
        await RestartsOnlyWhenAllComesBack(vmid);
    }

    private async Task RestartsOnlyWhenAllComesBack(int vmid)
    {
        await lab.Send(HttpMethod.Post, "schedules", $$"""
            {"name":"restarts","action":"reboot","options":{"old_code":true,"wait_seconds":0},"when":"0 0 29 2 *",
             "filter":"proxmox_vmid=='{{vmid}}'"}
            """);
        await lab.Server.Until(Facet, facet => $"{facet["reason"]}".Contains("Reboot the machine", StringComparison.Ordinal), "old code");

        Assert.Equal("apache2 needs a passphrase when it starts. Reboot the machine yourself, and enter it.", await Restart("skipped"));
        await Inside(vmid, "systemctl -q disable --now apache2");
        var passing = await Restart("skipped");
        Assert.All(["The program sleep runs there", "import runs there"], words => Assert.Contains(words, passing));
        await Inside(vmid, "systemctl stop import; supervisorctl stop export");
        await Restart("succeeded");

        await lab.Server.Until(Facet, facet => $"{facet["state"]}" is "fine", "the end of the old code");
        Assert.Equal("row\n", await Inside(vmid, "answers 80; cat /opt/rows"));

        async Task<JsonNode> Facet() => (await lab.Server.Get($"/api/agents/{vmid}"))["facets"]!["restart"]!;

        async Task<string> Restart(string status)
        {
            var path = $"/api/schedules/restarts/runs/{(await lab.Send(HttpMethod.Post, "schedules/restarts/runs", "{}"))["id"]}";
            var run = await lab.Server.Until(() => lab.Server.Get(path), seen => seen["run"]!["ended_at"] is not null, "the restarts");
            var target = Assert.Single(run["targets"]!.AsArray())!;
            Assert.True($"{target["status"]}" == status, target.ToJsonString());
            return $"{target["reason"]?["message"]}";
        }
    }

    // A variable hides the key's path. Then a package restarts the service by itself.
    private async Task PassphraseThatNothingShows(int vmid)
    {
        await Inside(vmid, Apache + "with_apache '${OPT}'; again libssl3t64");

        var first = await lab.Ends(Update(vmid), "service-failed");
        await Inside(vmid, Apache + $"unlock; {Reinstall}");
        Assert.DoesNotContain("is still marked as unhealthy", await lab.Ctl("probe", $"{vmid}"));
        var second = await lab.Ends(RestartServices(vmid), null);
        await Inside(vmid, "answers 443; update site 'systemctl --no-ask-password restart apache2 || :'");
        var third = await lab.Ends(lab.Start(vmid), "probe-failed");

        Assert.Contains("apache2 did not start again: it waits for a password or passphrase", $"{first["failure"]!["message"]}");
        Assert.Contains("a password at their start: apache2.", $"{second["warnings"]}");
        Assert.Contains("apache2.service: it waits for a password or passphrase", $"{third["failure"]!["message"]}");
        Assert.Equal(0, lab.Tasks("vzrollback", vmid));
        Assert.Empty(await Holds(vmid));
    }

    // Each start uses up a file that a person has to make.
    private async Task StartThatNeedsAPerson(int vmid)
    {
        const string Start = ": >/run/token; systemctl restart safe";
        await Inside(vmid, $"""
            unit safe.service '[Service]\nEnvironment=LD_PRELOAD=libssl.so.3\nExecStartPre=/bin/rm /run/token\nExecStart=/bin/sleep 1d'
            systemctl -q add-wants multi-user.target safe; {Start}; again libssl3t64
            """);
        await lab.AcceptDataLoss(vmid, revert: true);

        await lab.Ends(Update(vmid), "rolled-back");
        await Inside(vmid, Start);
        var next = await lab.Ends(Update(vmid), null);

        Assert.Contains("not after its rollback either: safe.", $"{next["warnings"]}");
    }

    private async Task StaysWithItsSnapshot(int vmid, JsonNode update)
    {
        Assert.Equal(["nginx"], Names(update, "services_failed"));
        Assert.Equal(["libssl3t64"], update["packages"]!.AsArray().Select(package => $"{package!["name"]}"));
        await lab.Points(vmid, points => points.Any(point => (bool)point!["kept"]!));
        Assert.Contains("is still marked as unhealthy", await lab.Ctl("probe", $"{vmid}"));
        Assert.Equal([$"{update["evidence"]!["snapshot"]!["name"]}"], lab.Snapshots(vmid));
        Assert.Empty(await Holds(vmid));
    }

    private static string[] Names(JsonNode operation, string list) =>
        [.. operation[list]!.AsArray().Select(name => $"{name}").Order(StringComparer.Ordinal)];

    private async Task<string[]> Judge(int vmid)
    {
        var units = await Inside(vmid, "needrestart -b -r l -l | sed -n 's/^NEEDRESTART-SVC: //p' | sed 's/[.]service$//; s/-manager$//'");
        var names = units.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        return [.. names.Where(unit => unit is not "systemd-user").Order(StringComparer.Ordinal)];
    }

    private async Task<JsonArray> Holds(int vmid) => (await lab.Server.Get($"/api/packages/exceptions?agent_id={vmid}")).AsArray();

    private Task<string> Update(int vmid) =>
        lab.Server.StartPatch(new() { ["agent_id"] = $"{vmid}", ["mode"] = "apply", ["restart_services"] = true });

    private async Task<string> RestartServices(int vmid) =>
        $"{(await lab.Send(HttpMethod.Post, "service-restarts", $$"""{"agent_id":"{{vmid}}"}"""))["operation_id"]}";

    private Task<string> Inside(int vmid, string script) => lab.Lab.Inside(vmid, "sh", "-ec", UpdateTable.Functions + script);
}
