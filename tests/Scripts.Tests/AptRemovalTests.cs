using static NannyOrleans.Scripts.Tests.AptSecurityTests;

namespace NannyOrleans.Scripts.Tests;

/// <summary>apt may remove what the same plan replaces. Any other removal stops only the updates that need it.</summary>
public sealed class AptRemovalTests
{
    private const string ReplacesLibrary = "Breaks: libzfs6 (<< 2.4)\nReplaces: libzfs6 (<< 2.4)";

    [Theory]
    [ClassData(typeof(AptReleases))]
    public async Task A_replaced_library_is_listed_covered_by_the_plan_and_removed(string release)
    {
        await using var machine = await WithTransition(release);

        var planned = (await machine.Patch("--dry-run")).Succeeded();
        Assert.Equal(["libtls 1 2", "libzfs7 - 2.4", "zfsutils 2.2 2.4"], planned.Changes);
        Assert.Equal(["libzfs6"], planned.Removed);

        var applied = (await machine.Patch("--plan", planned.Fingerprint)).Succeeded();
        Assert.Equal(planned.Changes, applied.Changes);
        Assert.Equal(["libzfs6"], applied.Removed);
    }

    [Theory]
    [ClassData(typeof(AptReleases))]
    public async Task Excluding_the_replaced_library_keeps_its_group_back(string release)
    {
        await using var machine = await WithTransition(release);

        var found = (await machine.Patch("--exclude", "libzfs6")).Succeeded();

        Assert.Equal(["libtls 1 2"], found.Changes);
        Assert.Equal(["zfsutils"], found.KeptBack);
        Assert.Empty(found.Removed);
    }

    [Long]
    [Theory]
    [ClassData(typeof(AptReleases))]
    public async Task A_transition_takes_place_only_when_it_is_asked_for(string release)
    {
        await using var machine = await WithTransition(release);
        machine.Write("/etc/apt/apt.conf.d/50own", "APT::Get::AutomaticRemove \"true\";\n");
        await machine.Install(new Package("unused", "1"));
        await machine.Succeed("apt-mark auto unused");

        Assert.Equal(["libzfs6", "unused"], (await machine.Patch("--dry-run", "--autoremove")).Succeeded().Removed);
        var named = (await machine.Patch("--dry-run", "--exclude", "only::zfsutils")).Succeeded();
        Assert.Equal(["libzfs7 - 2.4", "zfsutils 2.2 2.4"], named.Changes);
        Assert.Equal(["libzfs6"], named.Removed);
        Assert.Equal(["libtls 1 2"], (await machine.Patch("--dry-run", "--exclude", "only::libtls")).Succeeded().Changes);
        Assert.Equal(["libzfs6 2.2 2.3"], (await machine.Patch("--dry-run", "--exclude", "only::libzfs6")).Succeeded().Changes);

        var security = (await machine.Patch("--security-only")).Succeeded();
        Assert.Equal(["libtls 1 2"], security.Changes);
        Assert.Empty(security.Removed.Concat(security.KeptBack));

        await machine.PublishIn(Archive.Security(release), new Package("libzfs6", "2.3+u1"));
        Assert.Equal(["libzfs6 2.2 2.3+u1"], (await machine.Patch("--dry-run", "--security-only")).Succeeded().Changes);

        await machine.PublishIn(Archive.Security(release), Needing("zfsutils", "2.4+u1", "libzfs7"));
        Assert.Equal(["libzfs6"], (await machine.Patch("--security-only")).Succeeded().Removed);
    }

    [Theory]
    [ClassData(typeof(AptReleases))]
    public async Task Another_removal_stops_its_own_update_alone_and_is_no_success(string release)
    {
        await using var machine = await WithTransition(release);
        await machine.Install(new("new-db", "1"), new("old-db", "1"));
        await machine.PublishIn(Archive.Debian(release), new Package("new-db", "2") { Fields = "Conflicts: old-db" });

        var check = (await machine.Patch("--dry-run")).Succeeded();
        Assert.Equal(["libtls 1 2", "libzfs7 - 2.4", "zfsutils 2.2 2.4"], check.Changes);
        Assert.Equal(["new-db"], check.KeptBack);
        AssertWarns(check, "The update of new-db would remove old-db.");

        var applied = (await machine.Patch()).Failed("would-remove");
        Assert.StartsWith("The update of new-db would remove old-db.", applied.Error!.Message, StringComparison.Ordinal);
        Assert.Equal(check.Changes, applied.Changes);
        Assert.Equal(["libzfs6"], applied.Removed);
        Assert.Empty(applied.Failed);

        // Nothing is left to install, and yet an installation would not succeed.
        await using var command = machine.StartScript($"NANNY_FETCH=1\n{DebianMachine.Script}", ["--dry-run"]);
        var download = PatchRun.Of(await command.End()).Succeeded();
        Assert.Equal((0, true), (download.Packages.Count, download.NeedsInstallation));
    }

    [Long]
    [Theory]
    [ClassData(typeof(AptReleases))]
    public async Task An_update_that_needs_a_removal_fails_only_a_run_that_asks_for_it(string release)
    {
        await using var machine = await DebianMachine.Start(release: release);
        await machine.Install(Each("1", "new-db", "old-db", "web"));
        await machine.PublishIn(Archive.Debian(release), new("new-db", "2") { Fields = "Conflicts: old-db" }, new("web", "2"));
        await machine.PublishIn(Archive.Security(release));

        Assert.Empty((await machine.Patch("--security-only")).Succeeded().KeptBack);
        Assert.Empty((await machine.Patch("--exclude", "only::new-db")).Failed("would-remove").Changes);
        (await machine.Patch("--exclude", "web")).Failed("would-remove");
        Assert.Equal(["web 1 2"], (await machine.Patch("--exclude", "only::web")).Succeeded().Changes);
        Assert.Equal(["new-db"], (await machine.Patch("--exclude", "old-db")).Succeeded().KeptBack);
        Assert.Empty((await machine.Patch("--exclude", "new-db")).Succeeded().Warnings);

        await machine.PublishIn(Archive.Security(release), new Package("new-db", "3") { Fields = "Conflicts: old-db" });
        var security = (await machine.Patch("--security-only")).Succeeded();
        Assert.Equal(["new-db"], security.SecurityLeftOpen);
        AssertWarns(security, "The update of new-db would remove old-db.");
    }

    [Long]
    [Theory]
    [InlineData("bookworm", "proxmox-ve", "", "Conflicts: proxmox-ve\nReplaces: proxmox-ve")]
    [InlineData("trixie", "proxmox-backup-server", "", "Conflicts: proxmox-backup-server\nReplaces: proxmox-backup-server")]
    [InlineData("bookworm", "old", "Essential: yes", "Conflicts: old\nReplaces: old")]
    [InlineData("trixie", "old", "Essential: yes", "Conflicts: old\nReplaces: old")]
    [InlineData("bookworm", "old", "Protected: yes", "Conflicts: old\nReplaces: old")]
    [InlineData("trixie", "old", "Provides: mta", "Conflicts: mta\nReplaces: mta")] // a rival, and no successor
    [InlineData("bookworm", "old", "", "Conflicts: old\nReplaces: old (<< 1)")]
    [InlineData("trixie", "old", "", "Breaks: old (<< 2)\nReplaces: old (<< 2)")] // a file has moved, and old 2 cannot be installed
    public async Task What_is_vital_or_not_really_replaced_stays(string release, string old, string fields, string relations)
    {
        await using var machine = await DebianMachine.Start(release: release);
        machine.Write("/etc/apt/apt.conf.d/50own", "APT::Get::Allow-Solver-Remove-Essential \"true\";\n"); // as older releases of apt do
        await machine.Install(
            new(old, "1") { Fields = fields }, new("new", "1") { Fields = "Essential: yes" }, new("web", "1"),
            new("user", "1") { Fields = "Depends: new\nEssential: yes" }); // so that "new" is worth any removal to apt
        await machine.Publish(
            new("new", "2") { Fields = relations + "\nEssential: yes" }, new("web", "2"),
            new(old, "2") { Fields = $"Depends: nowhere\n{fields}".Trim() });

        var found = (await machine.Patch()).Failed("would-remove");

        Assert.Equal(["web 1 2"], found.Changes);
        Assert.Contains("new", found.KeptBack);
        Assert.Equal("1 installed", await machine.Version(old));
    }

    [Long]
    [Theory]
    [ClassData(typeof(AptReleases))]
    public async Task A_library_is_replaced_in_each_of_its_architectures(string release)
    {
        await using var machine = await DebianMachine.Start(release: release);
        await machine.Succeed("dpkg --add-architecture i386");
        Package[] Both(string name, string version, string fields) =>
            [.. ((string[])["amd64", "i386"])
                .Select(one => new Package(name, version) { Architecture = one, Fields = "Multi-Arch: same" + fields })];
        await machine.Install([.. Both("libdb5", "1", ""), .. Both("libapp", "1", "\nDepends: libdb5")]);
        await machine.Publish(
            [.. Both("libdb5t64", "2", "\nProvides: libdb5\nBreaks: libdb5 (<< 2)\nReplaces: libdb5"),
                .. Both("libapp", "2", "\nDepends: libdb5t64")]);
        await machine.Succeed("apt-mark auto libdb5 libdb5:i386");

        var planned = (await machine.Patch("--dry-run")).Succeeded();
        var applied = (await machine.Patch("--plan", planned.Fingerprint)).Succeeded();

        Assert.Equal(["libdb5", "libdb5:i386"], applied.Removed.Order(StringComparer.Ordinal));
    }

    [Long]
    [Theory]
    [ClassData(typeof(AptReleases))]
    public async Task A_removal_that_appears_after_the_plan_was_made_is_refused_before_dpkg_starts(string release)
    {
        await using var machine = await WithTransition(release);
        await Needing("late", "1", "libzfs6").Build(machine.Outside("/root"));
        machine.Write("/usr/local/bin/apt-get", """
            #!/bin/sh
            case " $* " in *' -y '*) dpkg -i /root/late*.deb; apt-mark auto late ;; esac
            exec /usr/bin/apt-get "$@"
            """);
        await machine.Succeed("chmod +x /usr/local/bin/apt-get");
        await machine.Install(new Package("needs-zfs", "1") { Fields = "Depends: zfsutils, libzfs7 | zfsutils\nEssential: yes" });

        var found = (await machine.Patch()).Failed("plan-changed");

        Assert.Contains("it would now remove late", found.Error!.Message, StringComparison.Ordinal);
        Assert.Equal("2.2 installed", await machine.Version("libzfs6"));
    }

    [Long]
    [Fact]
    public async Task Many_updates_that_need_removals_are_kept_back_together()
    {
        await using var machine = await DebianMachine.Start();
        string[] many = [.. Enumerable.Range(10, 25).Select(number => $"app{number}")];
        await machine.Install(Each("1", [.. many, "old", "web"]));
        await machine.Publish([.. many.Select(name => new Package(name, "2") { Fields = "Conflicts: old" }), new("web", "2")]);

        var found = (await machine.Patch()).Failed("would-remove");

        Assert.Equal(["web 1 2"], found.Changes);
        Assert.Equal(many, found.KeptBack.Order(StringComparer.Ordinal));
        Assert.Contains(" and 15 more would remove old.", found.Error!.Message, StringComparison.Ordinal);
    }

    // The library has a last update of its own, as in a repository that keeps all versions.
    private static async Task<DebianMachine> WithTransition(string release)
    {
        var machine = await DebianMachine.Start(release: release);
        await machine.Install(Needing("zfsutils", "2.2", "libzfs6"), new("libzfs6", "2.2"), new("libtls", "1"));
        await machine.PublishIn(
            Archive.Debian(release), Needing("zfsutils", "2.4", "libzfs7"), new("libzfs7", "2.4") { Fields = ReplacesLibrary },
            new("libzfs6", "2.3"));
        await machine.PublishIn(Archive.Security(release), new Package("libtls", "2"));
        await machine.Succeed("apt-mark auto libzfs6");
        return machine;
    }
}
