namespace NannyOrleans.Scripts.Tests;

/// <summary>
/// <c>apk-update.sh</c> in BusyBox' shell against what the real apk 2.14.10 and 3.0.6 answered when it ran in their roots, with a small signed
/// repository. No apk can be had in CI: the one here gives the recorded answers, in order, and fails on any call that was not recorded.
/// </summary>
public sealed class ApkRecordedTests
{
    private static readonly string[] All = ["lab-db 8.0.32-r1 8.0.35-r1", "lab-slow 1.0-r1 1.1-r1", "lab-tls 3.0.2-r1 3.0.13-r1", "lab-web 1.18.0-r1 1.24.0-r1"];

    public static TheoryData<string> Versions => ["2.14.10", "3.0.6"];

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task Replayed_a_dry_run_lists_what_is_pending(string apk) => Assert.Equal(All, (await Replay(apk, "dry-run", "--dry-run")).Succeeded().Changes);

    [Fact]
    public async Task A_download_for_a_window_is_a_plain_dry_run()
    {
        await using var machine = await Machine("3.0.6", "dry-run");
        await using var run = machine.StartScript($"{AptDownloadTests.ForWindow}\n{CatalogueScript.Of("apk")}", "--dry-run");

        var found = PatchRun.Of(await run.End(), "apk").Succeeded();

        Assert.Equal(All, found.Changes);
        Assert.Null(found.Fetched);
    }

    [Fact]
    public async Task A_held_package_is_planned_in_its_next_version()
    {
        await using var machine = await Machine("3.0.6", "dry-run");
        await machine.Succeed("cd /rec; mv 07 08; mv 06 07; mv 05 06; mv 04 05; cp 07 04"); // what is pending is also asked first
        var script = $"NANNY_HELD_VERSIONS=lab-web=1.20.0-r1\n{CatalogueScript.Of("apk")}";
        await using var run = machine.StartScript(script, "--dry-run", "--exclude", "lab-web");

        Assert.Equal(All, PatchRun.Of(await run.End(), "apk").Succeeded().Changes);
    }

    // apk pads the number of a change to the width of their count: (  1/100). This is written as commit.c of both versions prints it.
    [Theory]
    [InlineData(9)]
    [InlineData(10)]
    [InlineData(100)]
    public async Task Every_change_is_in_the_plan_however_many_there_are(int count)
    {
        var names = Enumerable.Range(1, count).Select(number => $"lib{number:000}").ToArray();
        await using var machine = await Machine("3.0.6", "dry-run");
        machine.Write("/usr/lib/apk/db/installed", string.Concat(names.Append("lib-gone").Select(name => $"P:{name}\nV:1.0-r0\nA:x86_64\n\n")));
        machine.Write("/rec/04", "apk upgrade --no-self-upgrade --simulate\n0\n"
            + string.Concat(names.SkipLast(1).Select((name, at) => $"1 ({(at + 1).ToString().PadLeft($"{count}".Length)}/{count}) Upgrading {name} (1.0-r0 -> 1.1-r0)\n"))
            + $"1 ({count}/{count}) Purging lib-gone (1.0-r0)\n1 OK: 24 MiB in {count} packages\n");
        machine.Write("/rec/05", $"apk policy {string.Join(' ', names.SkipLast(1))}\n0\n");
        machine.Write("/rec/06", "apk version -v -l <\n0\n1 Installed:      Available:\n"
            + string.Concat(names.SkipLast(1).Select(name => $"1 {name}-1.0-r0      < 1.1-r0 \n")));
        var found = PatchRun.Of(await Start(machine, "--dry-run").End(), "apk").Succeeded();
        Assert.Equal(names.SkipLast(1).Select(name => $"{name} 1.0-r0 1.1-r0"), found.Changes);
        Assert.Equal(["lib-gone"], found.Removed);
        Assert.Empty(found.KeptBack);
    }

    // Not recorded: the answers are written as app_upgrade.c and commit.c give them.
    [Fact]
    public async Task A_named_package_is_planned_with_what_it_needs_and_all_else_is_ignored()
    {
        const string needed = "0\n1 (1/2) Upgrading lab-tls (3.0.2-r1 -> 3.0.13-r1)\n1 (2/2) Upgrading lab-web (1.18.0-r1 -> 1.24.0-r1)\n";
        await using var machine = await Machine("3.0.6", "dry-run");
        machine.Write("/rec/08", machine.Read("/rec/06"));
        machine.Write("/rec/09", machine.Read("/rec/07"));
        machine.Write("/rec/05", $"apk upgrade --no-self-upgrade --simulate lab-web\n{needed}");
        machine.Write("/rec/06", $"apk upgrade --no-self-upgrade --simulate --ignore lab-db lab-slow\n{needed}");
        machine.Write("/rec/07", "apk policy lab-tls lab-web\n0\n");
        var found = PatchRun.Of(await Start(machine, "--dry-run", "--exclude", "only::lab-web,only::nosuch").End(), "apk").Succeeded();
        Assert.Equal(All[2..], found.Changes);
        Assert.Equal([new("lab-db", "excluded"), new("lab-slow", "excluded")], found.Held.OrderBy(held => held.Name));
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task Replayed_an_apply_installs_all_but_the_excluded(string apk)
    {
        var found = (await Replay(apk, "excluded", "--exclude", "lab-w*,nosuch")).Succeeded();
        Assert.Equal(All[..3], found.Changes);
        Assert.Equal([new("lab-web", "excluded")], found.Held);
        Assert.Equal(["nosuch is held or skipped, but matches no installed package."], found.Warnings);
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task Replayed_a_version_in_world_is_a_persons_hold(string apk)
    {
        var found = (await Replay(apk, "held", "--exclude", "lab-web")).Succeeded();
        Assert.Equal(All[1..3], found.Changes);
        Assert.All(found.Packages, package => Assert.True(package.SecurityUnknown));
        Assert.Equal(["lab-db held-before unknown 8.0.32-r1 8.0.35-r1", "lab-web excluded unknown 1.18.0-r1 1.24.0-r1"], found.Holds);
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task Replayed_what_an_excluded_package_is_needed_for_is_kept_back(string apk)
    {
        var found = (await Replay(apk, "excluded-is-needed", "--exclude", "lab-tls,lab-slow")).Succeeded();
        Assert.Equal(All[..1], found.Changes);
        Assert.Equal(["lab-web"], found.KeptBack);
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task Replayed_what_nothing_needs_any_more_is_named_before_and_after_it_goes(string apk)
    {
        var planned = (await Replay(apk, "removal", "--dry-run")).Succeeded();
        Assert.Equal(["lab-lib"], planned.Removed);
        Assert.Equal(["With these updates apk removes what nothing needs any more: lab-lib"], planned.Warnings);
        (await Replay(apk, "removal", "--plan", (planned with { Removed = [] }).Fingerprint)).Failed("plan-changed");
        Assert.Equal(["lab-lib"], (await Replay(apk, "removed", "--autoremove", "--exclude", "lab-slow")).Succeeded().Removed);
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task Replayed_a_failed_script_of_a_package_fails_the_run_and_a_broken_package_is_repaired_once(string apk)
    {
        var failed = (await Replay(apk, "script-fails")).Failed("hook-failed");
        Assert.Equal(["lab-slow"], failed.Failed);
        Assert.Contains("it broke", failed.Error!.Message, StringComparison.Ordinal); // as the script itself had said
        Assert.Equal(
            ["These packages were broken by an earlier interruption or a failed script and were repaired first: lab-slow"],
            (await Replay(apk, "repaired")).Succeeded().Warnings);
    }

    [Theory]
    [InlineData("directory-gone", "repository-unreachable")] // a warning to apk, which ends with 0
    [InlineData("server-silent", "repository-unreachable", "--dry-run")]
    [InlineData("untrusted", "signature", "--dry-run")]
    [InlineData("no-repositories", "no-repositories", "--dry-run")]
    [InlineData("damaged", "database-damaged")]
    [InlineData("changed", "plan-changed", "--plan", "0000000000000000000000000000000000000000000000000000000000000000")]
    public async Task Replayed_trouble_is_an_error_and_never_zero_updates(string scenario, string code, params string[] arguments)
    {
        foreach (var apk in (string[])["2.14.10", "3.0.6"])
        {
            (await Replay(apk, scenario, arguments)).Failed(code);
        }
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task Replayed_security_alone_is_refused_and_a_call_that_was_not_recorded_fails(string apk)
    {
        (await Replay(apk, "dry-run", "--security-only")).Failed("unsupported-option", exitCode: 2);
        (await Replay(apk, "dry-run", "--dry-run", "--exclude", "lab-db")).Failed("apk-failed");
    }

    // A lock and a slow script of a package are made here, in apk's words (database.c, apk.c): all else is as it was recorded.
    [Theory]
    [InlineData("2.14.10")]
    [InlineData("3.0.6")]
    public async Task Replayed_a_lock_is_waited_for_up_to_a_limit_and_a_stop_ends_the_wait(string apk)
    {
        await using var machine = await Machine(apk, "dry-run");
        machine.Write("/rec/locked", "");
        machine.LockTimeout = 1;
        Assert.Contains("Unable to lock database", PatchRun.Of(await Start(machine, "--dry-run").End(), "apk").Failed("lock-timeout").Error!.Message, StringComparison.Ordinal);

        machine.LockTimeout = 120;
        await Again(machine);
        await using (var stopped = Start(machine, "--dry-run"))
        {
            await stopped.HasSaid("waiting for the lock");
            await machine.Succeed("kill -TERM -$(cat /run/patch.pid)");
            PatchRun.Of(await stopped.End(), "apk").Failed("stopped", exitCode: 143);
        }

        await Again(machine);
        await using var waiting = Start(machine, "--dry-run");
        await waiting.HasSaid("waiting for the lock");
        await machine.Succeed("rm /rec/locked");
        Assert.Equal(All, PatchRun.Of(await waiting.End(), "apk").Succeeded().Changes);

        static Task<string> Again(DebianMachine machine) => machine.Succeed("rm -f /rec/next");
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task Replayed_told_to_stop_it_lets_apk_end_what_it_has_begun(string apk)
    {
        await using var machine = await Machine(apk, "excluded");
        machine.Write("/rec/slow", "");
        await using var running = Start(machine, "--exclude", "lab-w*,nosuch");
        await running.HasSaid("Executing lab-slow-1.1-r1.post-upgrade");
        await machine.Succeed("kill -TERM -$(cat /run/patch.pid)");
        await running.HasSaid("told to stop; waiting for the package manager to end what it has begun");
        await machine.Succeed("rm /rec/slow");
        Assert.Equal(All[..3], PatchRun.Of(await running.End(), "apk").Failed("stopped", exitCode: 143).Changes);
    }

    // Not recorded: the answer is written as the recorded ones of "apk policy" are.
    [Fact]
    public async Task The_list_tells_Alpines_packages_from_those_of_edge_a_vendor_and_a_file()
    {
        const string Own = "http://127.0.0.1/alpine/v3.22";
        const string Vendor = "http://me:s3cret@127.0.0.1/vendor/v3.22/main";
        const string Modules = "lib/modules/1.2-1-virt";
        (string Name, string Fields, string Offers)[] packages =
        [
            ("a-dropped", "o:a\n", $"1.10-r0 {Own}/community"),
            ("a-held", "", $"1.2-r1 {Own}/main"),
            ("linux-virt", $"o:linux-lts\nF:boot\nR:vmlinuz-virt\nF:{Modules}\nF:{Modules}/kernel\n", $"1.2-r2 {Own}/main"),
            ("musl", "", $"1.2-r1 {Own}/main"),
            ("o-file", "", $"1.3-r0 {Own}/main"),
            ("o-later", "", $"1.1-r9 {Own}/main"),
            ("o-tagged", "s:edge\n", $"1.3-r0 {Own}/main"),
            ("o-testing", "", "1.2-r1 http://127.0.0.1/alpine/edge/testing"),
            ("o-vendor", "", $"1.2-r1 {Vendor}"),
        ];
        await using var machine = await Machine("3.0.6", "dry-run");
        machine.Write("/etc/alpine-release", "3.22.0\n");
        machine.Write("/etc/apk/repositories", $"{Own}/main\n");
        machine.Write("/etc/apk/world", "a-held=1.2-r1\nmusl>=1\no-file><Q1abc=\n");
        machine.Write(
            "/usr/lib/apk/db/installed", string.Concat(packages.Select(one => $"P:{one.Name}\nV:1.2-r1\nA:x86_64\n{one.Fields}\n")));
        var policies = packages.Select(one => $"1 {one.Name} policy:\n1   1.2-r1:\n1     lib/apk/db/installed\n"
            + $"1   {one.Offers.Replace(" ", ":\n1     ", StringComparison.Ordinal)}\n");
        machine.Write("/rec/08", $"apk policy {string.Join(' ', packages.Select(one => one.Name))}\n0\n{string.Concat(policies)}");

        var list = PatchRun.Of(await Start(machine, "--dry-run").End(), "apk").Succeeded().List;

        Assert.Equal(
            [
                "a Distribution", "a-held Distribution v3.22/main", "linux-lts Distribution", "musl Distribution v3.22/main",
                "o-file Other", "o-later Other", "o-tagged Other", "o-testing Other edge/testing", "o-vendor Other 127.0.0.1",
            ],
            list.Packages.Select(package => $"{package.Source} {package.Origin} {package.Repository}".TrimEnd()));
        Assert.Equal(["1.2-1-virt"], list.Packages.Select(package => package.Kernel).OfType<string>());
        Assert.Equal(["a-held", "o-file"], list.Packages.Where(package => package.IsHeld).Select(package => package.Name));
    }

    // Not recorded: the line of a repository is written as app_update.c prints it.
    [Theory]
    [InlineData("3.21.3", "latest-stable", "v3.22.1-9-g3c4d", "release-mismatch")]
    [InlineData("3.9.6", "v3.10", "v3.10.1", "release-mismatch", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("3.22.0", "latest-stable", "", "release-mismatch", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("3.22.0", "latest-stable", "v3.22.1-9-g3c4d", null, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("3.22.0", "v3.22", "v3.22.1", null, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("3.22.0", "v3.9", "v3.9.6", "no-security-archive", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("3.22.0", "edge", "v20250108-1-g3c4d", null, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("3.22.0_alpha20250108", "v3.23", "v3.23.0", null, Traits = [TestSize.Trait, TestSize.Long])]
    public async Task A_repository_of_another_release_is_named(string installed, string branch, string description, string? code)
    {
        var address = $"http://127.0.0.1/alpine/{branch}/main";
        await using var machine = await Machine("3.0.6", "dry-run");
        machine.Write("/etc/alpine-release", $"{installed}\n");
        machine.Write("/etc/apk/repositories", $"""
            {address.Replace("//", "//me:s3cret@", StringComparison.Ordinal)}
            #http://127.0.0.1/alpine/v3.99/main
            @next http://127.0.0.1/alpine/v3.99/community
            """);
        machine.Write("/rec/03", $"apk --force-refresh update\n0\n1 {description} [{address}]\n1 OK: 10 distinct packages available\n");

        var run = PatchRun.Of(await Start(machine, "--dry-run").End(), "apk");

        Assert.DoesNotContain("s3cret", run.Log + run.Text, StringComparison.Ordinal);
        if (code is "release-mismatch")
        {
            var release = installed[..installed.LastIndexOf('.')];
            Assert.Contains($"Write v{release} ", run.Failed(code).Error!.Message, StringComparison.Ordinal);
            return;
        }

        Assert.Equal(code, run.Succeeded().Gaps.SingleOrDefault()?.Code);
    }

    [Theory]
    [InlineData("http://127.0.0.1/alpine/edge/main", true)]
    [InlineData("http://127.0.0.1/alpine/edge/community/", true, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("http://127.0.0.1/alpine/edge testing community", true, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("http://127.0.0.1/alpine/edge/testing", false, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("@edge http://127.0.0.1/alpine/edge/main", false, Traits = [TestSize.Trait, TestSize.Long])]
    public async Task Edge_beside_a_release_needs_a_tag(string repository, bool isRefused)
    {
        await using var machine = await Machine("3.0.6", "dry-run");
        machine.Write("/etc/alpine-release", "3.22.0\n");
        machine.Write("/etc/apk/repositories", $"http://127.0.0.1/alpine/v3.22/main\n{repository}\n");

        var run = PatchRun.Of(await Start(machine, "--dry-run").End(), "apk");

        if (isRefused)
        {
            Assert.Contains("Write \"@edge\" before", run.Failed("release-mismatch").Error!.Message, StringComparison.Ordinal);
        }
        else
        {
            Assert.Empty(run.Succeeded().Gaps);
        }
    }

    [Long]
    [Fact]
    public async Task A_later_release_is_refused_under_any_address()
    {
        await using var machine = await Machine("3.0.6", "dry-run");
        machine.Write("/etc/alpine-release", "3.21.3\n");
        machine.Write("/rec/06", machine.Read("/rec/06") + "1 alpine-release-3.21.3-r0   < 3.22.1-r0 \n");

        PatchRun.Of(await Start(machine).End(), "apk").Failed("release-mismatch");
    }

    [Long]
    [Theory]
    [InlineData("/srv/repo", null)]
    [InlineData("/media/cdrom/apks", "no-security-archive")]
    [InlineData("etc/apk/cache", "no-security-archive")]
    public async Task Fixes_arrive_only_from_a_repository_that_has_the_C_library(string place, string? gap)
    {
        await using var machine = await Machine("3.0.6", "dry-run");
        machine.Write("/usr/lib/apk/db/installed", machine.Read("/usr/lib/apk/db/installed") + "P:musl\nV:1.2.5-r0\nA:x86_64\n\n");
        await machine.Succeed("cd /rec; for call in 7 6 5 4; do mv 0$call 0$((call + 1)); done");
        machine.Write("/rec/04", $"apk policy musl\n0\n1 musl policy:\n1   1.2.5-r0:\n1     lib/apk/db/installed\n1     {place}\n");

        Assert.Equal(gap, PatchRun.Of(await Start(machine, "--dry-run").End(), "apk").Succeeded().Gaps.SingleOrDefault()?.Code);
    }

    [Fact]
    public async Task Replayed_replaced_versions_leave_the_cache_and_new_configuration_files_are_listed()
    {
        await using var machine = await Machine("3.0.6", "excluded");
        await machine.Succeed("""
            touch /etc/web.conf /etc/web.conf.apk-new /etc/gone.conf.apk-new; mkdir /var/cache/apk; ln -s /var/cache/apk /etc/apk/cache
            cd /var/cache/apk; touch lab-db-8.0.32-r1.0a.apk lab-db-8.0.32-r10.0a.apk lab-db-8.0.35-r1.0a.apk lab-web-1.18.0-r1.0a.apk
            """);

        var found = PatchRun.Of(await Start(machine, "--exclude", "lab-w*,nosuch").End(), "apk").Succeeded();

        Assert.Equal(["/etc/web.conf.apk-new"], found.NewConfigFiles);
        Assert.Equal(
            "lab-db-8.0.32-r10.0a.apk\nlab-db-8.0.35-r1.0a.apk\nlab-web-1.18.0-r1.0a.apk\n", await machine.Succeed("ls /var/cache/apk"));
    }

    [Long]
    [Theory]
    [InlineData("01", "apk info")]
    [InlineData("03", "apk --force-refresh update")]
    [InlineData("04", "apk upgrade --no-self-upgrade --simulate")]
    public async Task An_apk_that_is_killed_is_said_to_be(string number, string call)
    {
        await using var machine = await Machine("3.0.6", "dry-run");
        machine.Write($"/rec/{number}", $"{call}\n137\n");

        PatchRun.Of(await Start(machine, "--dry-run").End(), "apk").Failed("killed");
    }

    [Long]
    [Fact]
    public async Task A_check_lists_what_is_pending_where_apk_finds_no_solution()
    {
        await using var machine = await Machine("3.0.6", "dry-run");
        await machine.Succeed("cd /rec; mv 06 05; mv 07 06");
        machine.Write(
            "/rec/04", "apk upgrade --no-self-upgrade --simulate\n1\n2 ERROR: unable to select packages:\n2   gone (no such package):\n");

        var found = PatchRun.Of(await Start(machine, "--dry-run").End(), "apk").Succeeded();

        Assert.Equal(All, found.Changes);
        Assert.Contains("gone (no such package)", Assert.Single(found.Warnings), StringComparison.Ordinal);
    }

    private const string Fake = """
        #!/bin/sh
        if [ -e /rec/locked ] && [ "$1" != info ]; then
            echo 'ERROR: Unable to lock database: temporary error (try again later)' >&2
            echo 'ERROR: Failed to open apk database: temporary error (try again later)' >&2
            exit 99
        fi
        n=$(printf %02d $(($(cat /rec/next 2>/dev/null || echo 0) + 1)))
        echo "${n#0}" >/rec/next
        if [ "apk $*" != "$(head -n 1 /rec/$n 2>/dev/null)" ]; then echo "ERROR: not recorded as call $n: apk $*" >&2; exit 99; fi
        sed -n '3,$s/^1 //p' /rec/$n
        sed -n '3,$s/^2 //p' /rec/$n >&2
        [ ! -e /rec/$n.installed ] || while [ -e /rec/slow ]; do sleep 0.1; done
        [ ! -e /rec/$n.installed ] || cp /rec/$n.installed /lib/apk/db/installed
        exit "$(sed -n 2p /rec/$n)"

        """;

    private static async Task<PatchRun> Replay(string apk, string scenario, params string[] arguments)
    {
        await using var machine = await Machine(apk, scenario);
        return PatchRun.Of(await Start(machine, arguments).End(), "apk");
    }

    private static Command Start(DebianMachine machine, params string[] arguments) => machine.StartScript(CatalogueScript.Of("apk"), arguments);

    private static async Task<DebianMachine> Machine(string apk, string scenario)
    {
        var machine = await DebianMachine.Start();
        foreach (var file in Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "Fixtures", "apk", apk, scenario)))
        {
            machine.Write(Path.GetFileName(file) switch
            {
                "start.installed" => "/usr/lib/apk/db/installed",
                "start.world" => "/etc/apk/world",
                "start.repositories" => "/etc/apk/repositories",
                var call => $"/rec/{call}",
            }, await File.ReadAllTextAsync(file));
        }

        machine.Write("/rec/keep", "");
        machine.Write("/usr/local/sbin/apk", Fake);
        File.Copy(File.Exists("/bin/busybox") ? "/bin/busybox" : "/usr/bin/busybox", machine.Outside("/usr/local/bin/busybox"));
        await machine.Succeed("chmod 755 /usr/local/sbin/apk /usr/local/bin/busybox; /usr/local/bin/busybox --install -s /usr/local/bin");
        return machine;
    }
}
