using System.Text;
using System.Text.Json.Nodes;

namespace NannyOrleans.Scripts.Tests;

/// <summary>The script of applications. Its helper script is a file that a stand-in for curl prints.</summary>
public sealed class ApplicationTests
{
    private const string Address = "https://scripts.example/main/ct/wiki.sh";
    private const string Entry = $"bash -c \"$(curl -fsSL {Address})\"\n";
    private const string Newer = $"wiki,{Address},,,my-wiki=2.0,";
    private const string NoNewest = $"wiki,{Address},,,,";

    [Theory]
    [InlineData("""
        #!/usr/bin/env bash
        # https://old.example/ct/other.sh
        export UPDATE_SCRIPT_NAME="wiki"
        export BASE="${BASE:-https://me:secret@scripts.example/main}"
        first="$(curl -fsSL "${BASE}/misc/update.sh" 2>/dev/null)"; touch /ran
        bash -c "$(curl -fsSL "${BASE}/ct/${UPDATE_SCRIPT_NAME}.sh")"
        """, "https://***@scripts.example/main/ct/wiki.sh")]
    [InlineData(Entry, Address, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData($"set -a; [ -f /etc/proxy.sh ] && . /etc/proxy.sh; set +a; {Entry}", Address, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData($"bash -c \"$(wget -qLO - {Address}?token=secret)\"\r\n", Address, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("curl https://a.example/tools/addon/wiki.sh | bash", "https://a.example/tools/addon/wiki.sh",
        Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData($"#!/bin/sh\n# was: {Entry}apt-get update\n", null, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("bash -c \"$(curl -fsSL https://a.example/$(id)/ct/wiki.sh)\"", null, Traits = [TestSize.Trait, TestSize.Long])]
    public async Task A_check_reads_the_address_and_runs_nothing(string file, string? address)
    {
        await using var machine = await WithHelper("touch /ran");
        machine.Write("/usr/bin/update", file);
        machine.Write("/root/.db-password", "12.34\n");

        var found = await Run(machine, [], "--dry-run");

        var items = found["applications"]!.AsArray().Select(item => $"{item!["origin"]} {item["state"]} {item["installed"]}");
        Assert.Equal(address is null ? [] : [$"{address} unknown 1.0"], items);
        await machine.Succeed("test ! -e /ran && test ! -e /var/lib/nanny-applications");
    }

    [Theory]
    [InlineData("1.10", "1.9", "unknown")]
    [InlineData("1.1", "1.10", "newer", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("v2.0", "2.0.0", "current", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("2.0-rc2", "2.0", "newer", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("2.0", "2.0-rc2", "unknown", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("version/2031.6.1", "2031.10.0", "newer", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("release-2.6.1-tag", "2.6.1", "current", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("9fceb02", "1a2b3c4", "newer", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("", "2.0", "unknown", Traits = [TestSize.Trait, TestSize.Long])]
    public async Task A_version_file_is_compared_with_the_newest_release(string installed, string newest, string state)
    {
        await using var machine = await WithHelper("");
        machine.Write("/root/.my-wiki", installed);

        Assert.Equal(state, State(await Run(machine, [$"wiki,{Address},,,my-wiki={newest},"], "--dry-run")));
    }

    [Long]
    [Fact]
    public async Task Parts_older_version_files_and_scripts_of_a_bare_system_are_told_apart()
    {
        await using var machine = await WithHelper("echo 3.1 >/root/.web");
        machine.Write("/root/.web", "3.0\n");
        string[] parts = [$"wiki,{Address},,,my-wiki=1.0/web=3.1,"];
        Assert.Equal("3.0 3.1", Change(await Run(machine, parts)));

        var mixed = await Run(machine, [$"wiki,{Address},,,my-wiki=0.9/web=3.2,"]);
        Assert.Equal("would-downgrade nothing", $"{mixed["applications"]![0]!["left_alone"]} {mixed["effect"]}");

        await machine.Succeed("rm /root/.my-wiki; echo v1.5 >/opt/Wiki_version.txt");
        Assert.Equal("1.5 2.0", Change(await Run(machine, [Newer], "--dry-run")));

        await machine.Succeed("rm /root/.web /opt/Wiki_version.txt; sed -i s/wiki/debian/ /usr/bin/update");
        Assert.Equal("managed", State(await Run(machine, [], "--dry-run")));
    }

    [Fact]
    public async Task The_state_follows_from_what_the_script_does()
    {
        const string Plain = "way,releases\npart,wiki,";
        const string ByHand = "way,no-update\nnote,Use its page.\npart,wiki,/root/.wiki,2.0,/opt/wiki";
        (string Setup, string Facts, string Expected)[] steps =
        [
            ("rm /root/.my-wiki", "way,packages\npart,ui,/root/.ui,3,\nextra,/opt/board,", "managed  packages-only"),
            ("echo 2.1 >/root/.ui", "", "unknown  "), // another program's version
            ("", "way,packages\npart,ui,/root/.ui,2.1,", "managed  packages-only"),
            ("", "way,packages\npart,ui,/root/.ui,3,", "newer 2.1 "),
            ("", "way,packages\npart,ui,/root/.ui,,", "unknown  packages-only"),
            ("", "way,packages", "unknown  packages-only"),
            ("rm /root/.ui; mkdir /opt/board", "way,packages\nextra,/opt/board,", "unknown  packages-only"),
            ("", "way,packages\nextra,/opt/board,updated", "unknown  "),
            ("ln -s true /usr/bin/podman", "way,containers", "managed  containers-only"),
            ("mkdir -p /opt/w/.venv/lib/python3.13/site-packages/my_wiki-1.4.dist-info", $"{Plain}python:My-Wiki,1.5,", "newer 1.4 "),
            ("mkdir -p /usr/lib/node_modules/w; echo '{\"version\": \"7.1\"}' >/usr/lib/node_modules/w/package.json",
                $"{Plain}npm:w,7.1,", "current 7.1 "),
            ("", $"{Plain}npm:w,7.1,\nextra,/,updated", "unknown 7.1 "),
            ("printf 'ALL_CORE=v9\\nCORE=v6.1\\n' >/etc/versions", $"{Plain}/etc/versions:CORE,6.2,", "newer 6.1 "),
            ("mkdir /opt/wiki; echo 1.0 >/root/.wiki; touch -t 202001010000 /root/.wiki", ByHand, "newer 1.0 no-update"),
            ("cp /bin/true /opt/wiki/wiki", ByHand, "unknown  no-update"), // it has updated itself
            ("echo 2.0 >/root/.wiki", ByHand, "current 2.0 no-update"),
        ];
        await using var machine = await WithHelper("");
        foreach (var (setup, facts, expected) in steps)
        {
            await machine.Succeed($"{setup}\ntrue");

            var item = (await Run(machine, [Told(facts)], "--dry-run"))["applications"]![0]!;

            Assert.Equal((facts, expected), (facts, $"{item["state"]} {item["installed"]} {item["left_alone"]}"));
        }
    }

    [Theory]
    [InlineData("npm", "npm:w", "echo 7.2", "7.1 7.2")]
    [InlineData("uv", "python:w", "echo Resolved 1 package; echo w==1.5", "1.4 1.5", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("git", "git:/opt/w", "printf '%040d\\trefs/heads/main\\n' 0 | tr 0 b | sed s/b/2/", "1aaaaaaaaaaa 2bbbbbbbbbbb",
        Traits = [TestSize.Trait, TestSize.Long])]
    public async Task The_guests_own_tool_tells_the_newest_version_only_where_commands_may_run(
        string tool, string place, string answer, string change)
    {
        await using var machine = await WithHelper("");
        machine.Write("/usr/lib/node_modules/w/package.json", """{"version": "7.1"}""");
        machine.Write("/opt/w/lib/python3.13/site-packages/w-1.4.dist-info/METADATA", "");
        machine.Write("/opt/w/.git/HEAD", "ref: refs/heads/main\n");
        machine.Write("/opt/w/.git/packed-refs", $"1{new string('a', 39)} refs/heads/main\n");
        machine.Write($"/usr/bin/{tool}", $"#!/bin/sh\ntouch /asked; {answer}\n");
        await machine.Succeed($"chmod 755 /usr/bin/{tool}");
        string[] order = [Told($"way,releases\npart,wiki,{place},,")];

        await using var forbidden = Start(machine, order, ["--dry-run"], "NANNY_APPLICATION_COMMANDS=");
        Assert.Matches("\"unknown\".*allow_commands", (await forbidden.End()).Output);
        await machine.Succeed("test ! -e /asked");

        Assert.Equal(change, Change(await Run(machine, order, "--dry-run")));
    }

    [Fact]
    public async Task The_packages_decide_after_an_installer_only_when_a_repository_has_the_application()
    {
        await using var machine = await WithHelper("");
        string[] order = [Told("way,perhaps-packages")];
        await machine.Install(new Package("wiki-server", "2.0"));
        await machine.Publish(new Package("wiki-server", "1.0"));
        await machine.Succeed("apt-get update");
        Assert.Equal("unknown", State(await Run(machine, order, "--dry-run")));

        await machine.Publish(new Package("wiki-server", "2.1"));
        await machine.Succeed("apt-get update");
        Assert.Equal("managed", State(await Run(machine, order, "--dry-run")));
    }

    [Fact]
    public async Task A_script_that_cannot_work_or_would_do_harm_is_not_run()
    {
        const string OfTteck = "https://github.com/tteck/Proxmox/raw/main/ct/wiki.sh";
        const string Retired = "https://git.community-scripts.org/a/b/raw/branch/main/ct/wiki.sh";
        (string Address, string Order, string Words)[] scripts =
        [
            (Address, Told("way,no-update\nnote,Use its page."), "does not update it. Use its page."),
            (Address, Told("way,asks-question"), "asks a question"),
            (Address, Told("way,packages"), "only updates the system's packages"),
            (Address, Told("way,containers"), "containers"),
            (Address, $"wiki,{Address},,,my-wiki=0.9,", "release of an older line"),
            (OfTteck, $"wiki,{OfTteck},,,,,{Encoded("way,packages")}", "community-scripts/ProxmoxVE/main/ct/wiki.sh"),
            (Retired, $"wiki,{Retired},,,,", "was shut down"),
        ];
        await using var machine = await WithHelper("touch /ran");
        foreach (var (address, order, words) in scripts)
        {
            machine.Write("/usr/bin/update", Entry.Replace(Address, address, StringComparison.Ordinal));

            var result = await Run(machine, [order]);

            Assert.Equal((order, "nothing"), (order, $"{result["effect"]}{result["error"]}"));
            Assert.Contains(words, $"{result["applications"]![0]!["reason"]}", StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task What_has_kept_its_version_is_not_updated_and_a_failed_download_is_not_tried()
    {
        await using var machine = await WithHelper("echo 5.1 >/root/.other; echo Done");
        Assert.Equal("""[] [] ["application:wiki"]""", Lists(await Run(machine, [NoNewest])));

        machine.Write("/srv/wiki.sh", "echo '  ✖️  No requests are left'; exit 22");
        var limited = await Run(machine, [Newer]);
        Assert.Equal("""[] ["application:wiki"] []""", Lists(limited));
        Assert.Contains("“No requests are left”. Check the guest's DNS", $"{limited["error"]!["message"]}", StringComparison.Ordinal);

        static string Lists(JsonNode result) =>
            string.Join(' ', ((string[])["packages", "failed", "tried"]).Select(list => result[list]!.ToJsonString()));
    }

    [Long]
    [Fact]
    public async Task A_package_of_Python_whose_update_has_failed_half_way_is_not_current()
    {
        const string Folder = "/opt/w/lib/python3.13/site-packages";
        await using var machine = await WithHelper($"cd {Folder}; mv wiki-1.0.dist-info wiki-2.0.dist-info; echo Broken; false");
        await machine.Succeed($"mkdir -p {Folder}/wiki-1.0.dist-info");
        string[] order = [Told("way,releases\npart,wiki,python:wiki,2.0,")];

        Assert.Equal("broken", $"{(await Run(machine, order))["effect"]}");
        Assert.Equal("unknown", State(await Run(machine, order, "--dry-run")));
    }

    [Theory]
    [InlineData("printf 'Core version is v6.1.2 (Latest: v6.1.2)\\nFTL version is v6.2 (Latest: v6.3)\\n'", "newer 6.2")]
    [InlineData("echo 1.2.3", "unknown 1.2.3", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("echo 'Warning: TLS 1.1 is old'; echo 'nginx version: nginx/1.22.1' >&2", "unknown 1.22.1",
        Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("echo '{\"version\":\"v4.5.6-rc1\",\"go\":\"1.22\"}'", "unknown 4.5.6-rc1", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("echo 'Shop build 42'", "unknown 42", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("echo 'Core version is N/A (Latest: v6.1.2)'", "unknown ", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("echo 'needs libc 2.38'; exit 1", "unknown ", Traits = [TestSize.Trait, TestSize.Long])]
    public async Task The_version_is_taken_out_of_what_a_command_prints(string command, string expected)
    {
        await using var machine = await WithHelper("");

        var item = Assert.Single((await Run(machine, [$"Wiki,,{Encoded(command)},,,"], "--dry-run"))["applications"]!.AsArray())!;

        Assert.Equal($"application:Wiki {expected}", $"{item["name"]} {item["state"]} {item["installed"]}");
    }

    [Long]
    [Fact]
    public async Task A_version_command_has_a_time_limit()
    {
        await using var machine = await WithHelper("");
        await using var command = Start(machine, [$"wiki,,{Encoded("echo 1.0; sleep 600")},,,"], ["--dry-run"], "NANNY_VERSION_TIMEOUT=1");

        Assert.Contains("did not end within 1 seconds", (await command.End()).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("echo Looking", Newer, "not-updated", "^(?!.*Looking).*still at 1.0.*task's output")]
    [InlineData("", NoNewest, "not-updated", "could not be downloaded", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("printf '\\r\\033[K  ✖️  \\033[31mOn hold\\033[m\\n ✘ Ask us.\\n'", NoNewest, "not-updated", "an error: “On hold. Ask us”")]
    [InlineData("echo 'curl: (22) error: 404'", Newer, "not-updated", "no longer exists", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("echo 'User exited script'", NoNewest, "not-updated", "no silent mode", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("echo Running; exit 75", Newer, "application-needs-person", "by hand", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("echo Running; exit 3", NoNewest, "application-failed", "exit code 3", Traits = [TestSize.Trait, TestSize.Long])]
    public async Task An_update_that_leaves_the_version_as_it_was_fails_with_its_cause(
        string script, string order, string code, string words)
    {
        await using var machine = await WithHelper(script);

        var result = await Run(machine, [order]);

        Assert.Equal($"{code} changed application:wiki", $"{result["error"]?["code"]} {result["effect"]} {result["failed"]![0]}");
        Assert.Matches(words, $"{result["error"]!["message"]}");
    }

    [Long]
    [Fact]
    public async Task An_update_that_does_nothing_fails_also_when_the_newest_version_is_not_printed_any_more()
    {
        await using var machine = await WithHelper("");
        var version = "test -e /offline && echo 'Wiki v1.0 (Latest: N/A)' || echo 'Wiki v1.0 (Latest: v2.0)'";

        var result = await Run(machine, [$"wiki,,{Encoded(version)},{Encoded("touch /offline")},,"]);

        Assert.Equal("not-updated", $"{result["error"]?["code"]}");
    }

    [Fact]
    public async Task A_helper_script_is_not_run_again_on_the_copy_that_its_failed_run_has_left()
    {
        await using var machine = await WithHelper("""
            [ -e /opt/saved ] || cp /srv/pages /opt/saved
            [ -e /online ] || { echo 'Download failed'; exit 1; }
            echo 2.0 >~/.my-wiki; mv /opt/saved /srv/pages
            """);
        machine.Write("/srv/pages", "last week");
        await Run(machine, [Newer]);
        machine.Write("/srv/pages", "today");
        machine.Write("/online", "");

        var refused = (await Run(machine, [Newer]))["applications"]![0]!;

        Assert.Equal(("today", "newer failed-run-leftovers"), (machine.Read("/srv/pages"), $"{refused["state"]} {refused["left_alone"]}"));
        Assert.Contains("/opt/saved", $"{refused["reason"]}", StringComparison.Ordinal);
        await machine.Succeed("mv /opt/saved /srv");
        Assert.Equal(("1.0 2.0", "today"), (Change(await Run(machine, [Newer])), machine.Read("/srv/pages")));
    }

    [Fact]
    public async Task The_owners_unfinished_update_is_due_and_a_warning_does_not_spoil_its_success()
    {
        await using var machine = await WithHelper("echo 'The API rate limit is reached, so the website was read'; rm ~/.my-wiki.pending");
        machine.Write("/root/.my-wiki", "2.0\n");
        machine.Write("/root/.my-wiki.pending", "");
        Assert.Equal("unknown", State(await Run(machine, [Newer], "--dry-run")));

        machine.Write("/root/.my-wiki.pending", "1.0");
        Assert.Equal("1.0 2.0", Change(await Run(machine, [Newer], "--dry-run")));
        var repeated = await Run(machine, [Newer]);

        Assert.Equal("1.0 2.0 current []", $"{Change(repeated)} {State(repeated)} {repeated["warnings"]!.ToJsonString()}");
    }

    [Fact]
    public async Task An_advisory_with_steps_holds_the_update_until_the_owner_has_confirmed_it()
    {
        await using var machine = await WithAdvisories("""
            [{"pr_number":7,"pr_url":"https://a.example/7","summary":"A “new” database","pre_update_steps":["Export it","Stop it."]}]
            """);

        var held = await Run(machine, [Newer]);
        Assert.Equal("nothing advisory", $"{held["effect"]} {held["applications"]![0]!["left_alone"]}");
        Assert.Contains(
            "A \"new\" database. Before updating: Export it. Stop it. (https://a.example/7)", $"{held["notices"]![0]!["message"]}");

        machine.Write("/srv/advisories", "[]"); // it has expired
        Assert.Equal("nothing", $"{(await Run(machine, [Newer]))["effect"]}");

        machine.Write("/usr/local/community-scripts/breaking-changes.seen", "7\n");
        Assert.Equal("1.0 2.0", Change(await Run(machine, [Newer])));
    }

    [Fact]
    public async Task A_warning_that_a_failed_run_has_marked_as_seen_comes_with_the_update_that_succeeds()
    {
        await using var machine = await WithAdvisories("""[{"pr_number":7,"summary":"A new port"}]""", script: """
            mkdir -p /usr/local/community-scripts; echo 7 >/usr/local/community-scripts/breaking-changes.seen
            [ ! -e /srv/online ] || echo 2.0 >~/.my-wiki
            """);
        Assert.Null((await Run(machine, [Newer]))["notices"]);

        machine.Write("/srv/online", "");

        Assert.EndsWith("A new port.", $"{(await Run(machine, [Newer]))["notices"]![0]!["message"]}");
    }

    [Fact]
    public async Task The_steps_of_a_long_blocking_advisory_are_shown_and_outlive_it()
    {
        var summary = string.Concat(Enumerable.Repeat("Much has changed. ", 60));
        await using var machine = await WithAdvisories(
            $$"""[{"pr_number":7,"action":"block","summary":"{{summary}}","pre_update_steps":["Export it"]}]""");
        machine.Write("/etc/profile.d/editors.sh", "editors=(vi nano)\n");

        Assert.Matches("blocked.* ... Before updating: Export it", $"{(await Run(machine, [Newer]))["notices"]![0]!["message"]}");

        machine.Write("/srv/advisories", "[]");
        Assert.Equal("nothing", $"{(await Run(machine, [Newer]))["effect"]}");
    }

    [Theory]
    [InlineData("""[{"pr_number":7,"summary":"Wait for 2.1","action":"block"}]""", 200, "advisory update-held", "blocked.*Wait for 2.1")]
    [InlineData("""[{"pr_number":7,"summary":"A new port","pre_update_steps":[]}]""", 200, " advisory", "A new port")]
    [InlineData("""[{"text":"A new format"}]""", 200, "advisories-unknown update-held", "could not read")]
    [InlineData("<html>", 200, "advisories-unknown update-held", "could not read", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("[]", 503, "advisories-unknown update-held", "could not read", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("<html>", 404, " ", "^$", Traits = [TestSize.Trait, TestSize.Long])]
    public async Task Other_advisories_are_reported_and_an_unreadable_answer_is_no_permission(
        string answer, int status, string codes, string words)
    {
        await using var machine = await WithAdvisories(answer, status);

        var result = await Run(machine, [Newer]);

        Assert.Equal(codes, $"{result["applications"]![0]!["left_alone"]} {result["notices"]?[0]!["code"]}");
        Assert.Matches(words, $"{result["notices"]?[0]!["message"]}");
        Assert.Equal(codes.StartsWith(' ') ? "2.0\n" : "1.0\n", machine.Read("/root/.my-wiki"));
    }

    [Fact]
    public async Task A_build_that_fails_after_its_version_was_written_is_broken_and_is_built_again()
    {
        await using var machine = await WithHelper("grep 2.0 ~/.my-wiki && exit; clear && echo 2.0 >~/.my-wiki; test -e /builds");

        var failed = await Run(machine, [Newer]);
        Assert.Equal("application-failed broken 1.0 2.0", $"{failed["error"]?["code"]} {failed["effect"]} {Change(failed)}");

        machine.Write("/builds", "");
        var built = await Run(machine, [Newer]);
        Assert.Equal(" changed 1.0 2.0 current", $"{built["error"]} {built["effect"]} {Change(built)} {State(built)}");
    }

    [Long]
    [Theory]
    [InlineData("TERM")]
    [InlineData("KILL")]
    public async Task An_update_that_is_ended_half_way_is_never_current(string signal)
    {
        await using var machine = await WithHelper("echo 2.0 >~/.my-wiki; test -e /yes && exit; echo 'Go on? [y/N]'; sleep 600");
        await using var command = Start(machine, [Newer], []);
        await command.HasSaid("Go on?");

        await machine.Succeed($"kill -s {signal} -- -$(cat /run/patch.pid)");

        Assert.Matches(signal is "TERM" ? "\"broken\".*\"stopped\".*waited for an answer" : "^$", (await command.End()).Output);
        Assert.Equal(signal is "TERM" ? "newer" : "unknown", State(await Run(machine, [Newer], "--dry-run")));
        machine.Write("/yes", "");
        Assert.Equal("1.0 2.0", Change(await Run(machine, [Newer])));
    }

    [Long]
    [Fact]
    public async Task A_command_that_fails_after_its_version_has_changed_is_not_current_until_a_person_says_so()
    {
        await using var machine = await WithHelper("");
        string[] order = [$"wiki,,{Encoded("cat ~/.my-wiki")},{Encoded("grep 2.0 ~/.my-wiki || ! echo 2.0 >~/.my-wiki")},=2.0,"];

        Assert.Equal("broken", $"{(await Run(machine, order))["effect"]}");
        Assert.Equal("unknown", State(await Run(machine, order, "--dry-run")));
        Assert.Equal("not-updated", $"{(await Run(machine, order))["error"]?["code"]}");
        await machine.Succeed("rm /var/lib/nanny-applications/wiki.unfinished");
        Assert.Equal("current", State(await Run(machine, order, "--dry-run")));
    }

    [Fact]
    public async Task A_service_that_the_command_starts_outlives_the_run_and_can_still_print()
    {
        await using var machine = await WithHelper("");
        await machine.Succeed("mkfifo /ask /answer");
        var update = "env >/seen; (read -r _ </ask; echo more; echo again; echo alive >/answer) & echo 2.0 >~/.my-wiki";

        var result = await Run(machine, [$"wiki,,{Encoded("cat ~/.my-wiki")},{Encoded(update)},,"]);

        Assert.Equal(" 1.0 2.0 unknown", $"{result["error"]} {Change(result)} {State(result)}");
        Assert.Equal("alive", (await machine.Succeed("timeout 60 sh -c 'echo >/ask; cat /answer'")).Trim());
        Assert.DoesNotContain("NANNY_APPLICATION_1", machine.Read("/seen"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nothing_runs_from_another_address_against_a_hold_or_without_the_agents_word()
    {
        await using var machine = await WithHelper("touch /ran");

        var moved = await Run(machine, [Newer.Replace("scripts.", "fork.", StringComparison.Ordinal)]);
        var held = await Run(machine, [NoNewest], "--exclude", "application:wiki");
        await using var unasked = Start(machine, [Newer], [], "NANNY_APPLICATION_COMMANDS=version");

        Assert.Equal("application-address-changed nothing", $"{moved["error"]?["code"]} {moved["effect"]}");
        Assert.Contains("held or skipped", $"{held["warnings"]}", StringComparison.Ordinal);
        Assert.Contains("commands-not-allowed", (await unasked.End()).Output, StringComparison.Ordinal);
        await machine.Succeed("test ! -e /ran");
    }

    [Long]
    [Fact]
    public async Task It_works_with_BusyBox()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/busybox") || Environment.GetEnvironmentVariable("CI") is [_, ..], "BusyBox is missing.");
        await using var machine = await WithHelper("echo 2.0 >~/.my-wiki; echo Done");
        File.Copy("/usr/bin/busybox", machine.Outside("/usr/local/bin/busybox"));
        await machine.Succeed("cd /usr/local/bin; for name in sh awk grep find head tr cut base64 timeout; do ln -s busybox $name; done");

        var result = await Run(machine, [Newer, $"shop,,{Encoded("echo 'Shop v1.1 (latest: 1.1)'")},{Encoded("false")},,"]);

        Assert.Equal(" 1.0 2.0 current", $"{result["error"]} {Change(result)} {result["applications"]![1]!["state"]}");
    }

    [Fact]
    public async Task A_stopped_service_that_the_script_starts_is_named()
    {
        await using var machine = await WithHelper("echo 2.0 >~/.my-wiki; systemctl start wiki.service");
        machine.Write("/usr/bin/systemctl", OwnersChoiceTests.Systemctl);
        await machine.Succeed("""
            chmod +x /usr/bin/systemctl; mkdir -p /units /run/systemd/system; echo ActiveState=active >/units/cron.service
            printf '%s\n' ActiveState=inactive Result=success InactiveEnterTimestampMonotonic=7 >/units/wiki.service
            """);

        var result = await Run(machine, [Newer]);

        Assert.Equal("service-started", $"{result["notices"]?[0]?["code"]}");
        Assert.Contains("systemctl stop wiki", $"{result["warnings"]}", StringComparison.Ordinal);
    }

    private static string State(JsonNode document) => $"{document["applications"]![0]!["state"]}";

    private static string Change(JsonNode document)
    {
        Assert.True(document["packages"] is JsonArray { Count: 1 }, $"{document}");
        return $"{document["packages"]![0]!["from"]} {document["packages"]![0]!["to"]}";
    }

    private static string Told(string facts) => facts is "" ? NoNewest : $"{NoNewest},{Encoded($"{facts}\n")}";

    private static string Encoded(string command) => Convert.ToBase64String(Encoding.UTF8.GetBytes(command));

    private static async Task<DebianMachine> WithHelper(string script)
    {
        var machine = await DebianMachine.Start();
        machine.Write("/usr/bin/update", Entry);
        machine.Write("/root/.my-wiki", "1.0\n");
        machine.Write("/srv/wiki.sh", script);
        machine.Write("/usr/bin/curl", "#!/bin/sh\ncat /srv/wiki.sh\n");
        await machine.Succeed("chmod 755 /usr/bin/curl");
        return machine;
    }

    private static async Task<DebianMachine> WithAdvisories(string answer, int status = 200, string script = "echo 2.0 >~/.my-wiki")
    {
        var machine = await WithHelper(script);
        machine.Write("/usr/bin/update", $"export SCRIPT_SLUG=\"wiki\"\n{Entry}");
        machine.Write("/srv/advisories", answer);
        machine.Write("/usr/bin/curl", $$"""
            #!/bin/sh
            case $* in *breaking-changes?slug=wiki) ;; *) exec cat /srv/wiki.sh ;; esac
            until [ "$1" = -o ]; do shift; done
            cp /srv/advisories "$2" && printf {{status}}
            """);
        await machine.Succeed("chmod 755 /usr/bin/curl");
        return machine;
    }

    private static Command Start(DebianMachine machine, string[] orders, string[] arguments, string more = "")
    {
        var variables = string.Join(' ', orders.Select((order, index) => $"'NANNY_APPLICATION_{index + 1}={order}'"));
        var told = $"export NANNY_APPLICATION_COMMANDS=update NANNY_APPLICATIONS={orders.Length} {variables} {more}\n";
        return machine.StartScript(told + CatalogueScript.Of("application"), arguments);
    }

    private static async Task<JsonNode> Run(DebianMachine machine, string[] orders, params string[] arguments)
    {
        await using var command = Start(machine, orders, arguments);
        var result = await command.End();
        Assert.True(result.Output.StartsWith('{'), result.Errors);
        var document = JsonNode.Parse(result.Output)!;
        Assert.Equal(document["error"] is null, result.ExitCode is 0);
        return document;
    }
}
