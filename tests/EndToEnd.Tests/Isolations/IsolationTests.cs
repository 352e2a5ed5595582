using System.Text.Json.Nodes;
using NannyOrleans.EndToEnd.Tests.Protections;
using static NannyOrleans.EndToEnd.Tests.Isolations.NotesGuest;

namespace NannyOrleans.EndToEnd.Tests.Isolations;

/// <summary>Updates of an application in a real guest with a real filter, while clients keep writing.</summary>
public sealed class IsolationTests(IsolationLab lab) : IClassFixture<IsolationLab>
{
    // Like a database server, it isn't restarted before the snapshot. It answers a request once /commit exists.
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
            >/etc/systemd/system/postgres-ledger.service
        systemctl --quiet enable --now postgres-ledger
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

    // Clients get in as soon as the agent is dead, so only a rollback that has stopped the guest may go on.
    [Theory]
    [Long]
    [InlineData("restart", "probe-failed")]
    [InlineData("snapshot-locked", "probe-failed")]
    [InlineData("installation", "probe-failed")]
    [InlineData("repair", "probe-failed")]
    [InlineData("rollback-locked", "rolled-back")]
    [InlineData("start", "rolled-back")]
    public async Task The_isolation_ends_when_the_agent_is_killed(string step, string code)
    {
        await using var guest = await lab.StartContainer();
        var isInside = step is "restart" or "installation" or "repair";
        var pause = Node.State($"pause-{guest.Vmid}-{step}");
        await guest.Offer("lab-notes", "2", step switch
        {
            "installation" => $"touch /hold; {Hold}; {BreakVersion("")}",
            "repair" => BreakVersion($"if [ -e /failed ]; then {Hold}; else touch /failed /hold; fi; "),
            _ => BreakVersion(""),
        });
        await guest.Run(step is "restart" ? $"touch /hold; echo '{Hold}' >/etc/notes-start" : ":");
        await File.WriteAllTextAsync(pause, "");
        var id = Node.Start(guest.Vmid);
        await Node.Server.Until(
            async () => isInside ? await guest.Run("ls /held || true") is not "" : File.Exists($"{pause}.reached"), isHeld => isHeld, step);

        await Node.KillAgent(isPowerCut: false);
        if (step is not ("rollback-locked" or "start"))
        {
            await Node.Server.Until(
                () => guest.Run("nft list tables; rm -f /held"), tables => !tables.Contains("nannyorleans"), "the filter's end");
        }

        File.Delete(pause);
        Node.Lab.StartAgent("pve1");
        await Node.Ends(id, code);
        await guest.Run("rm -f /etc/notes-start; systemctl reset-failed; systemctl start notes");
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

        await Node.KillAgent(isPowerCut: false);
        await guest.Run("rm /held");
        Node.Lab.StartAgent("pve1");

        Assert.Equal("the agent was restarted", $"{(await Node.Ends(id, null))["evidence"]!["isolation"]!["breach"]}");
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
