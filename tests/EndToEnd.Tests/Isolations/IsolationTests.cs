using System.Text.Json.Nodes;
using NannyOrleans.EndToEnd.Tests.Protections;
using static NannyOrleans.EndToEnd.Tests.Isolations.NotesGuest;

namespace NannyOrleans.EndToEnd.Tests.Isolations;

/// <summary>Updates of an application in a real guest with a real filter, while clients keep writing.</summary>
public sealed class IsolationTests(IsolationLab lab) : IClassFixture<IsolationLab>
{
    // Its unit has the name of a system service, so it isn't stopped for the snapshot. It answers a request once /commit exists.
    private const string Ledger = """
        $server = IO::Socket::INET->new(LocalPort => 9000, Listen => 5, ReuseAddr => 1) or die; $SIG{CHLD} = 'IGNORE';
        while (1) {
            $client = $server->accept or next;
            next if fork;
            exit if <$client> ne "pay\n";
            system 'touch /run/asked; until [ -e /commit ]; do sleep 0.1; done; echo paid >/var/lib/ledger';
            print $client "paid\n";
            exit;
        }
        """;

    private const string StartLedger = """
        printf 'use IO::Socket::INET;\n%s\n' "$1" >/usr/local/bin/ledger; : >/var/lib/ledger
        printf '%s\n' '[Service]' 'ExecStart=/usr/bin/perl /usr/local/bin/ledger' '[Install]' WantedBy=multi-user.target \
            >/etc/systemd/system/polkit.service
        systemctl --quiet enable --now polkit
        """;

    private const string Pay = """
        use IO::Socket::INET;
        sleep 1 until $socket = IO::Socket::INET->new("$ARGV[0]:9000");
        print $socket "pay\n"; print scalar <$socket>;
        """;

    // A service that keeps one connection to the notes at $1, and gives up when that stops answering.
    private const string StartReader = """
        cat >/usr/local/bin/reader <<'END'
        use IO::Select; use IO::Socket::INET;
        $notes = IO::Socket::INET->new("$ARGV[0]:8080") or die;
        do { sleep 1; print $notes "add reader\n" } while (IO::Select->new($notes)->can_read(5) && sysread $notes, $answer, 3);
        die "connection lost\n";
        END
        printf '%s\n' '[Service]' "ExecStart=/usr/bin/perl /usr/local/bin/reader $1" '[Install]' WantedBy=multi-user.target \
            >/etc/systemd/system/reader.service
        systemctl --quiet enable --now reader
        """;

    // Cron and a timer both take a reading at each full minute.
    private const string StartJobs = """
        runuser -u postgres -- psql -qc 'CREATE UNLOGGED TABLE sessions AS SELECT generate_series(1, 1000)'
        echo '* * * * * root echo cron >>/srv/readings' >/etc/cron.d/readings; : >/srv/readings; cd /etc/systemd/system
        printf '%s\n' '[Service]' Type=oneshot 'ExecStart=sh -c "echo timer >>/srv/readings"' >reading.service
        printf '%s\n' '[Timer]' OnCalendar=minutely AccuracySec=1s '[Install]' WantedBy=timers.target >reading.timer
        systemctl --quiet enable --now reading.timer
        """;

    private const string WaitForNextMinute = "sleep $((64 - $(date +%-S)))";

    private ProtectionLab Node => lab.Node;

    [Fact]
    public async Task A_failed_migration_is_rolled_back_without_loss_while_the_other_updates_stay()
    {
        await using var guest = await lab.StartContainer();
        await guest.Offer("lab-library", "2");
        await guest.Offer("lab-notes", "2", $"nft flush ruleset; sleep 2; {BadMigration}");
        await guest.Offer("lab-tool", "2");

        // Each of its three steps takes about as long as another test's whole update, and one includes a reboot.
        var id = Node.Start(guest.Vmid);
        var path = $"/api/patches/{await id}";
        await Node.Server.Until(() => Node.Server.Get(path), IsShownAsIsolated, "its isolation", 5 * Waiting.Limit);
        await Node.Server.Until(() => Node.Server.Get(path), task => task["completed_at"] is not null, "its end", 5 * Waiting.Limit);
        var update = await Node.Ends(id, "reverted");

        Assert.Equal("2 1 2", await guest.ReadVersions());
        Assert.Contains("none of their data was lost", ReadMessage(update));
        Assert.Equal(1, Node.Tasks("vzrollback", guest.Vmid));
        Assert.Equal(["lab-notes"], await ListHeld(guest));
        await guest.AssertNothingIsLost();

        static bool IsShownAsIsolated(JsonNode task) => $"{task["summary"]}".StartsWith("The guest is isolated", StringComparison.Ordinal);
    }

    [Fact]
    [Long]
    public async Task A_good_version_stays_with_its_snapshot_and_each_step_can_be_reverted()
    {
        await using var guest = await lab.StartContainer();
        await guest.Offer("lab-library", "2");
        await guest.Offer("lab-notes", "2", "systemctl restart notes");
        Assert.Contains("briefly unreachable", $"{(await Node.Server.PatchToEnd($"{guest.Vmid}", "dry-run"))["warnings"]}");

        var update = await Node.Ends(Node.Start(guest.Vmid), null);

        Assert.Equal("2 2 1", await guest.ReadVersions());
        Assert.Equal("{}", update["evidence"]!["isolation"]!.ToJsonString());
        Assert.Single(Node.Snapshots(guest.Vmid));
        Assert.Contains("cut off from its clients", $"{await Node.Server.Get($"/api/agents/{guest.Vmid}/repairs")}");
        await guest.AssertNothingIsLost();

        Assert.Contains("lab-library", await Node.Ctl("revert", $"{guest.Vmid}", "lab-library", "--yes"));
        Assert.Equal("1 2 1", await guest.ReadVersions());

        var kept = Node.Snapshots(guest.Vmid)[0];
        await guest.Offer("lab-library", "3");
        await Node.Ends(Node.Start(guest.Vmid), null);
        Assert.Equal("3 2 1", await guest.ReadVersions());
        Assert.Contains(kept, Node.Snapshots(guest.Vmid));
    }

    [Fact]
    [Long]
    public async Task An_update_command_can_download_while_its_application_is_cut_off()
    {
        await using var guest = await lab.StartContainer();
        var script = $"{Download} && echo 2 >/opt/version && {BadMigration}";
        await guest.Run("echo 1 >/opt/version; echo \"$1\" >/opt/update", script);
        await Node.Ctl("applications", "allow", $"{guest.Vmid}", "--yes");
        await Node.Ctl(
            "applications", "add", "notes", $"{guest.Vmid}", "--version-command", "cat /opt/version",
            "--update-command", "sh -e /opt/update");

        string[] install = ["install", $"{guest.Vmid}", "--source", "application", "--yes"];
        var output = await Node.Ctl(install);

        Assert.Matches("(?s)briefly unreachable.*The guest is isolated.*notes.service failed.*none of their data was lost", output);
        Assert.Equal("1\n", await guest.Run("cat /opt/version"));
        await guest.AssertNothingIsLost();

        output = await Node.Ctl(install);
        Assert.Contains("held: application:notes", output);
        Assert.DoesNotContain("Not checked", output);
    }

    [Theory]
    [Long]
    [InlineData("systemd-run --wait sh /opt/download", false)]
    [InlineData("systemd-run --on-active=3 --timer-property=AccuracySec=1s sh /opt/download; systemctl stop notes; false", true)]
    public async Task A_failed_command_is_only_excused_by_connections_that_were_blocked_while_it_ran(string step, bool isHeld)
    {
        await using var guest = await lab.StartContainer();
        await guest.Run("echo 1 >/opt/version; echo \"$1\" >/opt/download; echo \"echo 2 >/opt/version; $2\" >/opt/update", Download, step);
        await Node.Ctl("applications", "allow", $"{guest.Vmid}", "--yes");
        await Node.Ctl(
            "applications", "add", "notes", $"{guest.Vmid}", "--version-command", "cat /opt/version",
            "--update-command", "sh -e /opt/update");

        var output = await Node.Ctl("install", $"{guest.Vmid}", "--source", "application", "--yes");

        Assert.True(await guest.Run("cat /opt/version") is "1\n", output);
        var holds = (await Node.Server.Get("/api/packages/exceptions")).AsArray();
        Assert.True(isHeld == holds.Any(hold => $"{hold!["name"]}" == $"notes-{guest.Vmid}"), output);
    }

    [Fact]
    [Long]
    public async Task A_version_that_needs_the_network_to_start_is_undone_and_can_then_be_installed_live()
    {
        await using var guest = await lab.StartContainer();
        await guest.Offer("lab-notes", "2", $"echo '{Download}' >/etc/notes-start; systemctl restart notes");

        var update = await Node.Ends(Node.Start(guest.Vmid), "rolled-back");

        Assert.Contains("blocked the new version's connections to 10.99.255.254:80", ReadMessage(update));
        Assert.Equal(["lab-notes"], await ListHeld(guest));

        await Node.Ctl("release", "lab-notes", "--on", $"{guest.Vmid}", "--yes");
        var output = await Node.Ctl("install", $"{guest.Vmid}", "--no-isolate", "--yes");

        Assert.True(await guest.ReadVersions() is "1 2 1", output);
        await guest.AssertNothingIsLost();
    }

    [Fact]
    [Long]
    public async Task An_application_that_is_not_healthy_without_its_network_is_updated_live()
    {
        await using var guest = await lab.StartContainer();
        await guest.Run("echo \"$1\" >/etc/notes-start", Download);
        await guest.Offer("lab-notes", "2", "systemctl restart notes");

        var update = await Node.Ends(Node.Start(guest.Vmid), null);

        Assert.Contains("isn't healthy without its network", $"{update["evidence"]!["isolation"]!["obstacle"]}");
        Assert.Equal("1 2 1", await guest.ReadVersions());
        await guest.AssertNothingIsLost();
    }

    [Fact]
    [Long]
    public async Task A_dependent_that_does_not_reconnect_is_restarted_after_a_manual_update()
    {
        await using var guest = await lab.StartContainer();
        await using var dependent = await lab.StartContainer();
        await dependent.Run(StartReader, guest.Address);
        await guest.Offer("lab-notes", "2", "systemctl restart notes");
        await Node.Server.Until(
            () => Node.Ctl("dependencies", $"{dependent.Vmid}"), listed => listed.Contains("port 8080"), "the dependency");
        const string ShowRun = "systemctl show --value -p ActiveState -p InvocationID reader";
        var firstRun = await dependent.Run(ShowRun);

        var output = await Node.Ctl("install", $"{guest.Vmid}", "--yes");

        Assert.True(await guest.ReadVersions() is "1 2 1", output);
        await Node.Server.Until(
            () => dependent.Run(ShowRun), run => run != firstRun && run.Split('\n').Contains("active"), "the reader's restart");
        await dependent.Run("systemctl disable --now reader");
        await guest.AssertNothingIsLost();
    }

    [Theory]
    [Long]
    [InlineData("rc-local", """printf '#!/bin/sh\nsleep 900 &\n' >/etc/rc.local; chmod +x /etc/rc.local""")]
    [InlineData("tally", """
        printf '[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=sh -c "sleep 900 &"\n[Install]\nWantedBy=multi-user.target\n' \
            >/etc/systemd/system/tally.service; systemctl enable --quiet tally
        """)]
    public async Task A_daemon_that_would_not_be_stopped_for_the_snapshot_is_not_rolled_back(string unit, string setup)
    {
        await using var guest = await lab.StartContainer();
        await guest.Run($"{setup}; systemctl daemon-reload; systemctl start {unit}");
        await guest.Offer("lab-notes", "2", BadMigration);

        var update = await Node.Ends(Node.Start(guest.Vmid), "probe-failed");

        Assert.Contains($"{unit}.service has left a program running", $"{update["evidence"]!["isolation"]}");
        Assert.Equal(0, Node.Tasks("vzrollback", guest.Vmid));
    }

    [Fact]
    [Long]
    public async Task A_daemon_that_has_bypassed_the_filter_forbids_the_rollback()
    {
        await using var guest = await lab.StartContainer();
        await guest.Offer("lab-notes", "2", $"setsid sleep 900 </dev/null >/dev/null 2>&1 & {BadMigration}");

        var update = await Node.Ends(Node.Start(guest.Vmid), "probe-failed");

        Assert.Contains("sleep was started without systemd", ReadMessage(update));
        Assert.Equal(0, Node.Tasks("vzrollback", guest.Vmid));
    }

    [Fact]
    [Long]
    public async Task A_rollback_loses_neither_unlogged_rows_nor_what_a_scheduled_job_has_written()
    {
        await using var guest = await lab.StartContainerWithJobs();
        await guest.Run(StartJobs);
        var (id, pause) = await PauseBadUpdate(guest, "shutdown", WaitForNextMinute);
        var readings = await guest.Run("cat /srv/readings");

        File.Delete(pause);
        var update = await Node.Ends(id, "rolled-back");

        Assert.Equal("1000\n", await guest.Run("runuser -u postgres -- psql -Atc 'SELECT count(*) FROM sessions' 2>/dev/null"));
        Assert.StartsWith(readings, await guest.Run("cat /srv/readings"));
        Assert.Matches("were skipped: reading.service, .*line 1 of /etc/cron.d/readings", $"{update["warnings"]}");
        await AssertNotPaused(guest);
    }

    [Fact]
    [Long]
    public async Task Jobs_that_were_due_during_a_good_update_run_right_after_it()
    {
        await using var guest = await lab.StartContainerWithJobs();
        await guest.Run(StartJobs);
        await guest.Offer("lab-notes", "2", $": >/srv/readings; {WaitForNextMinute}; cp /srv/readings /srv/while-isolated");

        var update = await Node.Ends(Node.Start(guest.Vmid), null);
        await guest.Run("systemctl stop reading.timer");
        var minute = await guest.Run("date -r /srv/while-isolated +%M");

        Assert.Equal("{}", update["evidence"]!["isolation"]!.ToJsonString());
        Assert.Equal("", await guest.Run("cat /srv/while-isolated"));
        await Node.Server.Until(() => guest.Run("sort -u /srv/readings"), readings => readings is "cron\ntimer\n", "both jobs");
        Assert.Equal(minute, await guest.Run("date -r /srv/readings +%M"));
        await AssertNotPaused(guest);
    }

    [Fact]
    [Long]
    public async Task A_guest_whose_agent_has_died_ends_its_pause_by_itself_and_is_then_updated_live()
    {
        await using var guest = await lab.StartContainerWithJobs();
        await guest.Run(StartJobs);
        var (id, pause) = await PauseBadUpdate(guest, "snapshot-locked");
        await Node.KillAgent(isPowerCut: false);

        // This is what the guest's timer and the filter's limit do after half an hour.
        await guest.Run("systemctl start $(systemctl show --value -p Unit nanny-isolation.timer)");
        await Node.EndFilters();

        await guest.AssertNothingIsLost();
        await Node.Server.Until(() => guest.Run("ls /run"), files => !files.Contains("nanny-isolation"), "the end of the pause");
        await AssertNotPaused(guest);
        File.Delete(pause);
        Node.Lab.StartAgent("pve1");
        await Node.Ends(id, "probe-failed");
        Assert.Equal(0, Node.Tasks("vzrollback", guest.Vmid));
    }

    [Fact]
    [Long]
    public async Task A_guest_stays_online_while_it_waits_for_the_snapshot_of_another()
    {
        await using var first = await lab.StartContainer();
        await using var second = await lab.StartContainer();
        var (firstId, pause) = await PauseBadUpdate(first, "snapshot-locked");
        await second.Offer("lab-notes", "2", "systemctl restart notes");
        var secondId = Node.Start(second.Vmid);
        var path = $"/api/patches/{await secondId}";
        await Node.Server.Until(() => Node.Server.Get(path), task => $"{task}".Contains("snapshot of another guest"), "its wait");

        await second.WaitForWrites();

        File.Delete(pause);
        await Node.Ends(firstId, "rolled-back");
        Assert.Equal("{}", (await Node.Ends(secondId, null))["evidence"]!["isolation"]!.ToJsonString());
    }

    [Fact]
    [Long]
    public async Task A_service_that_the_command_before_has_stopped_stays_stopped_until_the_command_after()
    {
        await using var guest = await lab.StartContainer();
        await guest.Offer("lab-notes", "2", "systemctl is-active notes >/srv/state || true");
        await Node.Ctl("applications", "allow", $"{guest.Vmid}", "--yes");
        await Node.Ctl("update-commands", "set", $"{guest.Vmid}", "--before", "systemctl stop notes", "--after", "systemctl start notes");

        var update = await Node.Ends(Node.Start(guest.Vmid), null);

        Assert.Equal("{}", update["evidence"]!["isolation"]!.ToJsonString());
        Assert.Equal("inactive\n", await guest.Run("cat /srv/state"));
        await guest.AssertNothingIsLost();
    }

    [Theory]
    [Long]
    [InlineData("snapshot-locked")]
    [InlineData("restart")]
    [InlineData("installation")]
    [InlineData("repair")]
    [InlineData("shutdown")]
    [InlineData("rollback-locked")]
    [InlineData("start")]
    public async Task The_isolation_outlives_the_agent_so_that_its_successor_rolls_back_without_loss(string step)
    {
        await using var guest = await lab.StartContainer();
        var isInside = step is "restart" or "installation" or "repair";
        var pause = Node.State($"pause-{guest.Vmid}-{step}");
        await guest.Offer("lab-notes", "2", step switch
        {
            "installation" => $"touch /hold; {Hold}; {BadMigration}",
            "repair" => BreakVersion($"if [ -e /failed ]; then {Hold}; else touch /failed /hold; fi; "),
            _ => BreakVersion(""),
        });
        await guest.Run(step is "restart" ? $"touch /hold /run/first; echo '[ ! -e /run/first ] || {Hold}' >/etc/notes-start" : ":");
        await File.WriteAllTextAsync(pause, "");
        var id = Node.Start(guest.Vmid);
        await Node.Server.Until(
            async () => isInside ? await guest.Run("ls /held || true") is not "" : File.Exists($"{pause}.reached"), isHeld => isHeld, step);

        await Node.KillAgent(isPowerCut: false);
        if (isInside)
        {
            await guest.Run("rm /held");
        }

        File.Delete(pause);
        Node.Lab.StartAgent("pve1");

        Assert.Contains("none of their data was lost", ReadMessage(await Node.Ends(id, "rolled-back")));
        await guest.AssertNothingIsLost();
    }

    [Fact]
    [Long]
    public async Task A_good_update_says_that_its_isolation_has_ended_early()
    {
        await using var guest = await lab.StartContainer();
        await guest.Offer("lab-notes", "2", $"touch /hold; {Hold}");
        var id = Node.Start(guest.Vmid);
        await Node.Server.Until(() => guest.Run("ls /held || true"), file => file is not "", "the installation");

        await Node.EndFilters();
        await guest.Run("rm /held");

        Assert.Contains("its filter ended early", $"{(await Node.Ends(id, null))["evidence"]!["isolation"]!["breach"]}");
    }

    // The request arrives before the isolation, and is committed after the snapshot.
    [Theory]
    [Long]
    [InlineData("shutdown", "probe-failed")]
    [InlineData("rollback", "rolled-back")]
    public async Task A_queued_reply_only_reaches_its_client_if_its_write_stays(string step, string code)
    {
        await using var guest = await lab.StartContainer();
        await guest.Run(StartLedger, Ledger);
        await using var client = guest.StartClient(Pay, guest.Address);
        await guest.Run("until [ -e /run/asked ]; do sleep 0.1; done");
        var (id, pause) = await PauseBadUpdate(guest, step, "touch /commit");

        await Node.KillAgent(isPowerCut: false);
        await Node.EndFilters();
        if (await IsRunning(guest))
        {
            await client.Line("paid");
        }

        File.Delete(pause);
        Node.Lab.StartAgent("pve1");
        await Node.Ends(id, code);

        Assert.Equal(client.Log.Trim(), (await guest.Run("cat /var/lib/ledger")).Trim());
    }

    [Fact]
    [Long]
    public async Task A_guest_that_has_run_since_a_power_cut_is_not_rolled_back()
    {
        await using var guest = await lab.StartContainer();
        var (id, pause) = await PauseBadUpdate(guest, "rollback");

        await Node.KillAgent(isPowerCut: true);
        File.Delete(pause);
        await Node.Pct("start", $"{guest.Vmid}");
        await guest.Run("echo new >/srv/order");
        await Node.Pct("stop", $"{guest.Vmid}");
        Node.Lab.StartAgent("pve1");

        Assert.Contains("a client may have written", ReadMessage(await Node.Ends(id, "probe-failed")));
        Assert.Equal("new\n", await guest.Run("cat /srv/order"));
    }

    [Fact]
    [Long]
    public async Task The_guest_is_started_again_if_its_rollback_is_refused()
    {
        await using var guest = await lab.StartContainer();
        var (id, pause) = await PauseBadUpdate(guest, "rollback");
        Assert.False(await IsRunning(guest));

        await Node.Pct("delsnapshot", $"{guest.Vmid}", Node.Snapshots(guest.Vmid)[0]);
        File.Delete(pause);

        Assert.Matches("does not exist.*has been started again", ReadMessage(await Node.Ends(id, "probe-failed")));
        Assert.True(await IsRunning(guest));
    }

    // The new version accepts and saves writes for a moment, and then never starts again.
    private static string BreakVersion(string onStart) =>
        $"sleep 2; echo '{onStart}false' >/etc/notes-start; systemctl restart notes || true";

    private static string ReadMessage(JsonNode update) => $"{update["failure"]!["message"]}";

    private static async Task AssertNotPaused(NotesGuest guest)
    {
        const string Traces = """
            find /run -name 'nanny-isolation*'; systemctl show --value -p DropInPaths reading.service | grep -o nanny || true
            grep -H '^State:.T' "/proc/$(systemctl show --value -p MainPID cron)/status" || true
            """;
        Assert.Equal("", (await guest.Run(Traces)).Trim());
    }

    // Returns the task and the file that holds up a command of Proxmox VE.
    private async Task<(Task<string> Id, string Pause)> PauseBadUpdate(NotesGuest guest, string command, string postInstall = ":")
    {
        var pause = Node.State($"pause-{guest.Vmid}-{command}");
        await guest.Offer("lab-notes", "2", $"{postInstall}; {BadMigration}");
        await File.WriteAllTextAsync(pause, "");
        var id = Node.Start(guest.Vmid);
        await Node.Server.Until(() => Task.FromResult(File.Exists($"{pause}.reached")), isHeld => isHeld, command);
        return (id, pause);
    }

    private async Task<bool> IsRunning(NotesGuest guest) => (await Node.Pct("status", $"{guest.Vmid}")).Contains("running");

    private async Task<string[]> ListHeld(NotesGuest guest) =>
        [.. (await Node.Server.PatchToEnd($"{guest.Vmid}", "dry-run"))["packages_held"]!.AsArray().Select(held => $"{held}").Order()];
}
