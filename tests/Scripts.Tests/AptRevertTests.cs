namespace NannyOrleans.Scripts.Tests;

/// <summary>Saving and reverting packages with the real apt and dpkg. No mirror has the old versions, unless a test says so.</summary>
public sealed class AptRevertTests
{
    private const string PackageState = """
        dpkg-query -W -f '${Package} ${Version} ${db:Status-Abbrev} ${Conffiles}\n' web libweb other pinned
        apt-mark showauto; apt-mark showhold; dpkg-divert --list '*web*'; find /etc/web* /usr/share/web -type f -exec md5sum {} + | sort
        """;

    private static readonly Archive Stable = Archive.Debian(DebianBase.Release);

    [Fact]
    public async Task Edits_checksums_diversions_holds_and_marks_survive_an_update_its_revert_and_the_next_update()
    {
        await using var machine = await DebianMachine.Start();
        await machine.Install(Web("1"), new("libweb", "1"), new("other", "1"), new("pinned", "1"));
        await machine.Succeed("""
            echo edited >>/etc/web.conf; apt-mark auto libweb; apt-mark hold pinned
            dpkg-divert --local --rename --divert /usr/share/web/page.orig /usr/share/web/page; echo mine >/usr/share/web/page
            """);
        var before = await machine.Succeed(PackageState);
        await machine.PublishIn(Stable, Web("2"), new("libweb", "2"), new("other", "2"), new("pinned", "2"));
        Assert.Empty((await Update(machine)).Saved!.Missing);

        // libweb 1 doesn't satisfy web 2, so both go back.
        Assert.Equal("libweb reverted, other updated, web reverted", (await Revert(machine, "libweb")).States);
        Assert.Equal("libweb reverted, other reverted, web reverted", (await Revert(machine, "other")).States);
        Assert.Equal(before, await machine.Succeed(PackageState));

        await machine.PublishIn(Stable, Web("3"), new("libweb", "3"));
        (await machine.Patch()).Succeeded();
        Assert.Equal("3 installed", await machine.Version("web"));
        Assert.Equal(("version 1\nedited\n", "mine\n"), (machine.Read("/etc/web.conf"), machine.Read("/usr/share/web/page")));
    }

    [Fact]
    [Long]
    public async Task A_configuration_file_that_was_never_edited_goes_back_and_is_updated_again()
    {
        await using var machine = await StartWithUpdate();
        await Update(machine);

        Assert.Equal("libweb updated, web reverted", (await Revert(machine, "web")).States);
        Assert.Equal("version 1\n", machine.Read("/etc/web.conf"));
        (await machine.Patch()).Succeeded();
        Assert.Equal("version 2\n", machine.Read("/etc/web.conf"));
    }

    [Fact]
    [Long]
    public async Task The_original_package_is_preferred_while_a_mirror_has_it()
    {
        await using var machine = await DebianMachine.Start();
        await machine.Publish(new Package("other", "1"));
        await machine.Succeed("apt-get -qq update && apt-get -qq install other");
        await machine.PublishIn(Stable, new Package("other", "2"));

        await Update(machine);

        await machine.Succeed($"cmp /srv/repo/other_1_all.deb {RevertRun.Record}/packages/other_1.deb");
    }

    [Fact]
    public async Task A_package_whose_script_fails_is_reverted_and_the_rest_stays()
    {
        await using var machine = await DebianMachine.Start();
        await machine.Install(new("web", "1"), new("other", "1"));
        await machine.PublishIn(Stable, new("web", "2") { PostInstall = "exit 1" }, new("other", "2"));
        Assert.NotNull((await RevertRun.Start(machine, RevertRun.Saving)).Code);
        Assert.Equal("other updated, web broken", (await RevertRun.Start(machine, RevertRun.Survey)).States);

        Assert.Equal("other updated, web reverted", (await Revert(machine, "web")).States);
        Assert.Equal("", await machine.Succeed("dpkg --audit"));
    }

    [Theory]
    [Long]
    [InlineData("*--unpack*", "before")]
    [InlineData("*--unpack*", "after")]
    [InlineData("*--configure*", "before")]
    [InlineData("*--configure*", "after")]
    [InlineData("", "script")]
    public async Task A_revert_that_is_killed_is_completed_by_running_it_again(string call, string when)
    {
        const string Kill = "rm /kill; kill -KILL -$(cat /run/patch.pid) $(pgrep -x dpkg || grep -lx dpkg /proc/*/comm | cut -d / -f 3)";
        await using var machine = await DebianMachine.Start();
        await machine.Install(
            Web("1") with { PostInstall = when is "script" ? $"[ ! -e /kill ] || {{ {Kill}; }}" : null }, new("libweb", "1"));
        await machine.Succeed("echo edited >>/etc/web.conf");
        var before = await machine.Succeed(PackageState + " || :");
        await machine.PublishIn(Stable, Web("2"), new("libweb", "2"));
        await Update(machine);
        if (when is not "script")
        {
            var first = when is "after" ? "/usr/bin/dpkg \"$@\";" : "";
            machine.Write(
                "/dpkg", $"#!/bin/sh\n[ -e /kill ] && case $* in {call}) {first} {Kill}; exit 1 ;; esac\nexec /usr/bin/dpkg \"$@\"\n");
            await machine.Succeed("chmod +x /dpkg; echo 'Dir::Bin::dpkg \"/dpkg\";' >/etc/apt/apt.conf.d/99kill");
        }

        machine.Write("/kill", "");
        Assert.Equal("", (await Revert(machine, "libweb")).Result.Output);

        Assert.Equal("libweb reverted, web reverted", (await Revert(machine, "libweb")).States);
        Assert.Equal("", await machine.Succeed("dpkg --audit"));
        Assert.Equal(before, await machine.Succeed(PackageState + " || :"));
    }

    [Fact]
    [Long]
    public async Task Only_a_package_from_outside_a_stable_release_is_doubted_once_data_has_changed()
    {
        await using var machine = await DebianMachine.Start();
        await machine.Install(new("stable", "1"), new("vendor", "1"));
        await machine.PublishIn(Stable, new Package("stable", "2"));
        await machine.Publish(new Package("vendor", "2"));
        await Update(machine);
        Assert.Equal(0, (int)(await RevertRun.Start(machine, RevertRun.Survey)).Find("vendor")["changed_data"]!);

        machine.Write("/var/lib/vendor/database", "new format");
        var survey = await RevertRun.Start(machine, RevertRun.Survey);

        Assert.Equal((0, 1), ((int)survey.Find("stable")["changed_data"]!, (int)survey.Find("vendor")["changed_data"]!));
        Assert.Equal("not-revertible", (await RevertRun.Start(machine, RevertRun.Reverting("vendor"), "--exclude", "vendor")).Code);
        Assert.Equal("2 installed", await machine.Version("vendor"));
    }

    [Fact]
    public async Task Debians_new_version_of_a_vendors_package_is_no_stable_update()
    {
        await using var machine = await DebianMachine.Start();
        await machine.Install(new("own", "1.0-1"), new("vendor", "1.0-1") { Maintainer = "Vendor <packages@example.org>" });
        await machine.PublishIn(Stable, new("own", "2.0-1"), new("vendor", "2.0-1"));
        await Update(machine);

        var survey = await RevertRun.Start(machine, RevertRun.Survey);

        Assert.Equal((1, 0), ((int)survey.Find("own")["data"]!["stable"]!, (int)survey.Find("vendor")["data"]!["stable"]!));
    }

    [Fact]
    [Long]
    public async Task A_database_on_another_machine_is_found_in_the_usual_configuration_formats()
    {
        Dictionary<string, string> remote = new()
        {
            ["php"] = "define('DB_HOST', 'db.example');",
            ["ini"] = "[database]\nHOST = db.example:5433",
            ["dsn"] = "URL=user=app host=db.example dbname=app",
            ["url"] = "url: \"mysql://app:se@cret@db.example/app\"",
        };
        var all = new Dictionary<string, string>(remote) { ["local"] = "# DBHost=db.example\nDBHost=127.0.0.1\n[mail]\nhost=mx.example" };
        await using var machine = await DebianMachine.Start();
        await machine.Install([.. all.Keys.Select(name => new Package(name, "1"))]);
        await machine.Publish([.. all.Keys.Select(name => new Package(name, "2"))]);
        foreach (var (name, configuration) in all)
        {
            machine.Write($"/etc/{name}/settings", configuration);
        }

        await Update(machine);
        var survey = await RevertRun.Start(machine, RevertRun.Survey);

        Assert.All(remote.Keys, name => Assert.EndsWith("its database at db.example.", survey.FindRisk(name)));
        Assert.Null(survey.FindRisk("local"));
    }

    [Theory]
    [Long]
    [InlineData("/var/lib/web/store/items", "cd /var/lib; mv web/store web/store-v2", "/var/lib/web/store")]
    [InlineData("/srv/mail/index.db", "cd /srv/mail; mv index.db index-v2.db", "/srv/mail/index.db")]
    public async Task Moved_data_blocks_only_the_package_that_it_belongs_to(string file, string move, string moved)
    {
        await using var machine = await DebianMachine.Start();
        await machine.Install(new("web", "1"), new("metrics", "1"));
        machine.Write(file, "old format");
        await machine.Succeed("mkdir -p /data/downloads/Show.S01E01 /var/lib/metrics/01JGQ7ZKXW3M5T8VBN2C4D6EFA");
        await machine.PublishIn(Stable, new("web", "2") { PostInstall = move }, new("metrics", "2"));
        await Update(machine);
        Assert.Equal(moved, (string?)(await RevertRun.Start(machine, RevertRun.ReleasedSurvey)).Document["migrated"]);
        await machine.Succeed("""
            cd /data/downloads; mv Show.S01E01 /mnt; mkdir Show.S01E02
            cd /var/lib/metrics; rmdir 01*; mkdir 01JGQ9ABCW3M5T8VBN2C4D6EFB
            """);

        var survey = await RevertRun.Start(machine, RevertRun.Survey);

        Assert.Contains($"{moved} was moved", survey.FindRisk("web"));
        Assert.Null(survey.FindRisk("metrics"));

        // A record of 0.1.0 doesn't say whose data is where.
        await machine.Succeed($"cd {RevertRun.Record}; rm data owned");
        Assert.NotNull((await RevertRun.Start(machine, RevertRun.Survey)).FindRisk("metrics"));
        Assert.Equal("metrics reverted, web updated", (await Revert(machine, "metrics")).States);
    }

    [Theory]
    [Long]
    [InlineData("a", "b", "a")]
    [InlineData("b", "a", "b")]
    [InlineData("a", "b", "b")]
    public async Task A_program_that_has_moved_to_another_package_survives_the_revert(string from, string to, string named)
    {
        await using var machine = await DebianMachine.Start();
        await machine.Install(new(from, "1") { Ships = "/usr/bin/tool" }, new(to, "1"));
        var successor = new Package(to, "2") { Ships = "/usr/bin/tool", Fields = $"Breaks: {from} (<< 2)\nReplaces: {from} (<< 2)" };
        await machine.PublishIn(Stable, new(from, "2"), successor);
        await Update(machine);

        Assert.Equal("a reverted, b reverted", (await Revert(machine, named)).States);
        Assert.Equal(from, machine.Read("/usr/bin/tool"));
    }

    [Fact]
    [Long]
    public async Task A_package_that_has_renamed_its_configuration_file_keeps_its_new_version()
    {
        const string Move = "dpkg-maintscript-helper mv_conffile /etc/web.conf /etc/site.conf 2~ -- \"$@\"";
        await using var machine = await DebianMachine.Start();
        var web = new Package("web", "1") { Configuration = "original" };
        await machine.Install(web);
        machine.Write("/etc/web.conf", "edited");
        var newer = web with { Version = "2", ConfigurationPath = "/etc/site.conf", PreInstall = Move, PostInstall = Move };
        await machine.PublishIn(Stable, newer);
        await Update(machine);

        Assert.Equal("not-revertible", (await Revert(machine, "web")).Code);
        Assert.Equal(("2 installed", "edited"), (await machine.Version("web"), machine.Read("/etc/site.conf")));

        // Later versions keep that line, which then changes nothing.
        await machine.PublishIn(Stable, newer with { Version = "3" });
        await Update(machine);
        Assert.Equal("web reverted", (await Revert(machine, "web")).States);
    }

    [Fact]
    [Long]
    public async Task A_revert_that_fails_halfway_ends_on_the_new_versions_and_blocks_no_later_fix()
    {
        await using var machine = await DebianMachine.Start();
        var db = new Package("db", "1") { Fields = "Depends: db-core (= 1)", PreInstall = "[ \"$2\" != 2 ]" };
        await machine.Install(db, new("db-core", "1"), new("other", "1"));
        await machine.Succeed("apt-mark auto db-core");
        await machine.PublishIn(Stable, new("db", "2") { Fields = "Depends: db-core (= 2)" }, new("db-core", "2"));
        await Update(machine);

        var revert = await Revert(machine, "db");

        Assert.Equal(("2 installed", "2 installed"), (await machine.Version("db"), await machine.Version("db-core")));
        Assert.Contains("the new versions were installed again", revert.Result.Output);
        Assert.Equal("db-core\n", await machine.Succeed("dpkg --audit; apt-mark showauto db-core"));
        await machine.PublishIn(Stable, new Package("other", "2"));
        Assert.Equal(["other 1 2"], (await machine.Patch("--exclude", "db*")).Succeeded().Changes);
    }

    [Theory]
    [Long]
    [InlineData(366, 160, 41, "")] // Traefik on a 2 GB disk that is 80 % full
    [InlineData(122, 40, 5, "")] // only its archive fits
    [InlineData(122, 40, 15, "large")]
    [InlineData(1100, 1024, 1, "large")]
    public async Task A_small_disk_keeps_the_packages_that_fit(int freeMiB, int installedMiB, int archiveMiB, string missing)
    {
        await using var machine = await DebianMachine.Start();
        var large = new Package("large", "1") { Fields = $"Installed-Size: {installedMiB * 1024}", Ships = "/usr/bin/large" };
        await machine.Install(large, new("small", "1") { Fields = "Installed-Size: 100" });
        await machine.PublishIn(Stable, large with { Version = "2" }, new("small", "2"));
        await machine.Succeed($"""
            head -c {archiveMiB}M /dev/urandom >/usr/bin/large
            mkdir /var/cache/nannyorleans; mount -t tmpfs -o size={freeMiB}m small /var/cache/nannyorleans
            """);

        Assert.Equal(missing, string.Join(' ', (await Update(machine)).Saved!.Missing));

        Assert.Equal("large updated, small reverted", (await Revert(machine, "small")).States);
        Assert.Equal(missing is "" ? null : "not-revertible", (await Revert(machine, "large")).Code);
    }

    [Fact]
    [Long]
    public async Task Nothing_is_saved_on_a_nearly_full_disk_and_the_update_goes_on()
    {
        await using var machine = await StartWithUpdate();
        await machine.Succeed("mkdir /var/cache/nannyorleans; mount -t tmpfs -o size=110m small /var/cache/nannyorleans");

        var update = await Update(machine);

        Assert.Equal(["libweb", "web"], update.Saved!.Missing.Order(StringComparer.Ordinal));
        Assert.Contains(update.Warnings, warning => warning.Contains("MiB of free space", StringComparison.Ordinal));
        Assert.Equal("not-revertible", (await Revert(machine, "web")).Code);
        Assert.Equal("2 installed", await machine.Version("web"));
    }

    [Theory]
    [Long]
    [InlineData($"echo 1 >{RevertRun.Record}/until")]
    [InlineData("sed -i 's/^VERSION_CODENAME=.*/VERSION_CODENAME=next/' /etc/os-release")]
    public async Task Nothing_is_reverted_after_the_copies_have_expired_or_the_release_has_changed(string change)
    {
        await using var machine = await StartWithUpdate();
        await Update(machine);
        await machine.Succeed(change);

        Assert.Equal("not-revertible", (await Revert(machine, "web")).Code);
        Assert.Equal("2 installed", await machine.Version("web"));
        Assert.Equal(change.StartsWith("sed", StringComparison.Ordinal), Directory.Exists(machine.Outside(RevertRun.Record)));
    }

    [Theory]
    [InlineData(":", "-1 day", true)]
    [InlineData(":", "1 minute", false, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData($"echo 1 >{RevertRun.Record}/boot", "-1 day", false, Traits = [TestSize.Trait, TestSize.Long])]
    public async Task The_copies_wait_for_a_healthy_boot_until_their_limit(string change, string healthyBoot, bool isKept)
    {
        await using var machine = await StartWithUpdate();
        var update = await RevertRun.Start(machine, $"{RevertRun.Saving} NANNY_BOOT_DAYS=35");
        await machine.Succeed($"echo 1 >{RevertRun.Record}/until; {change}");

        await RevertRun.Start(machine, $"NANNY_HEALTHY_BOOT=$(date -d '{healthyBoot}' +%s)", "--dry-run");

        Assert.Equal(35, (int?)update.Document["saved"]!["boot_days"]);
        Assert.Equal(isKept ? null : "not-revertible", (await Revert(machine, "web")).Code);
    }

    [Fact]
    [Long]
    public async Task The_oldest_copies_that_wait_for_a_boot_make_room_for_a_new_update()
    {
        await using var machine = await StartWithUpdate();
        await machine.Succeed("""
            mkdir /var/cache/nannyorleans; mount -t tmpfs -o size=140m small /var/cache/nannyorleans
            for record in /var/cache/nannyorleans/previous/A /var/cache/nannyorleans/previous/B; do
                mkdir -p $record; echo 1 >$record/until; date -d tomorrow +%s >$record/boot; head -c 18M /dev/zero >$record/release
            done
            """);

        Assert.Empty((await Update(machine)).Saved!.Missing);
        Assert.Equal("B\nFIRST", (await machine.Succeed("ls /var/cache/nannyorleans/previous")).Trim());
    }

    private static Package Web(string version) => new("web", version)
    {
        Configuration = $"version {version}\n",
        Fields = $"Depends: libweb (>= {version})",
        Ships = "/usr/share/web/page",
    };

    private static async Task<DebianMachine> StartWithUpdate()
    {
        var machine = await DebianMachine.Start();
        await machine.Install(Web("1"), new("libweb", "1"));
        await machine.PublishIn(Stable, Web("2"), new("libweb", "2"));
        return machine;
    }

    private static async Task<PatchDocument> Update(DebianMachine machine) =>
        PatchRun.Of((await RevertRun.Start(machine, RevertRun.Saving)).Result).Succeeded();

    private static Task<RevertRun> Revert(DebianMachine machine, string packages) =>
        RevertRun.Start(machine, RevertRun.Reverting(packages));
}
