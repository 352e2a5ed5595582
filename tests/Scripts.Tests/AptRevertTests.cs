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
    [Long]
    public async Task Data_that_an_update_has_moved_is_reported_as_migrated()
    {
        await using var machine = await DebianMachine.Start();
        await machine.Install(new Package("web", "1"));
        machine.Write("/var/lib/web/store/items", "old format");
        await machine.PublishIn(Stable, new Package("web", "2") { PostInstall = "mv /var/lib/web/store /var/lib/web/store-v2" });
        await Update(machine);

        Assert.Equal("/var/lib/web/store", (string?)(await RevertRun.Start(machine, RevertRun.Survey)).Document["migrated"]);
    }

    [Fact]
    [Long]
    public async Task Nothing_is_saved_on_a_nearly_full_disk_and_the_update_goes_on()
    {
        await using var machine = await StartWithUpdate();
        await machine.Succeed("mkdir /var/cache/nannyorleans; mount -t tmpfs -o size=200m small /var/cache/nannyorleans");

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
