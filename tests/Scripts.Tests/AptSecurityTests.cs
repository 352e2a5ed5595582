namespace NannyOrleans.Scripts.Tests;

/// <summary>Which updates apt's script takes for security updates, and that none of them stays open unsaid.</summary>
public sealed class AptSecurityTests
{
    [Theory]
    [ClassData(typeof(AptReleases))]
    public async Task An_update_is_for_security_when_any_version_on_its_way_is_a_fix_and_unknown_where_nothing_is_marked(string release)
    {
        await using var machine = await DebianMachine.Start(release: release);
        machine.Write("/etc/apt/sources.list", "");
        await machine.Install(Each("2", "apport", "fixed-before", "plain", "esm", "devuan", "vendor", "backport", "raspbian"));
        await machine.PublishIn(Archive.Ubuntu("-security"), new("apport", "3.1"), new("fixed-before", "2"));
        await machine.PublishIn(Archive.Ubuntu("-updates"), new("apport", "3.10"), new("fixed-before", "3"), new("plain", "3"));
        await machine.PublishIn(Archive.Ubuntu("-backports"), new Package("backport", "3"));
        await machine.PublishIn(Archive.Ubuntu("-infra-security", "UbuntuESM"), new Package("esm", "3"));
        await machine.PublishIn(new("Devuan", "Devuan-Security", "stable", "daedalus"), new Package("devuan", "3"));
        await machine.PublishIn(new("Raspbian", "Raspbian", "stable", release), new Package("raspbian", "3"));
        await machine.PublishIn(Archive.Docker("noble"), new Package("vendor", "3"));

        var found = (await machine.Patch("--dry-run")).Succeeded();

        Assert.Equal(
            ["apport security", "backport unknown", "devuan security", "esm security", "fixed-before ordinary", "plain ordinary",
                "raspbian unknown", "vendor unknown"],
            found.Markings);
    }

    [Theory]
    [ClassData(typeof(AptReleases))]
    public async Task A_fix_comes_with_what_it_needs_and_all_that_is_left_is_named_for_what_it_is(string release)
    {
        await using var machine = await DebianMachine.Start(release: release);
        await machine.Install(
            [.. Each("1", "browser", "libnss", "editor", "containerd.io", "stuck", "held"), Needing("nss-tools", "1", "libnss (= 1)")]);
        await machine.PublishIn(
            Archive.Security(release), Needing("browser", "2", "libnss (>= 2)"), Needing("stuck", "2", "nowhere"), new("held", "2"));
        await machine.PublishIn(Archive.Debian(release), new("libnss", "2"), Needing("nss-tools", "2", "libnss (= 2)"), new("editor", "2"));
        await machine.PublishIn(Archive.Docker(release), new Package("containerd.io", "2"));
        await machine.Succeed("apt-mark hold held");

        var found = (await machine.Patch("--security-only")).Succeeded();

        Assert.Equal(["browser security", "libnss ordinary", "nss-tools ordinary"], found.Markings);
        Assert.Equal(["stuck"], found.SecurityLeftOpen);
        Assert.Equal(["stuck"], found.KeptBack);
        Assert.Equal(["held held-before security 1 2"], found.Holds);
        Assert.Contains("Skipped, because only security updates were requested: 1 other updates.", found.Warnings);
        AssertWarns(found, "may be security updates: containerd.io. Their repositories do not mark security updates: Docker CE.");
    }

    [Theory]
    [ClassData(typeof(AptReleases))]
    public async Task Without_a_security_archive_only_security_updates_are_refused_and_an_empty_one_counts(string release)
    {
        await using var machine = await DebianMachine.Start(release: release);
        machine.Write("/etc/apt/sources.list", "");
        await machine.Install(new Package("web", "1"));
        await machine.PublishIn(Archive.Debian(release), new Package("web", "2"));

        (await machine.Patch("--security-only")).Failed("no-advisories");

        await machine.PublishIn(Archive.Security(release));
        AssertWarns((await machine.Patch("--security-only")).Succeeded(), "were requested: 1 other updates.");
    }

    [Long]
    [Theory]
    [InlineData("unstable", "sid", false)]
    [InlineData("testing", "forky", true)] // its security archive is there, and fixes come from unstable all the same
    public async Task Unstable_and_testing_mark_nothing(string suite, string codename, bool hasArchive)
    {
        await using var machine = await DebianMachine.Start();
        machine.Write("/etc/apt/sources.list", "");
        machine.Write("/usr/lib/os-release", "ID=debian\nVERSION_CODENAME=forky\n");
        await machine.Install(new Package("web", "1"));
        await machine.PublishIn(Archive.Debian(codename) with { Suite = suite }, new Package("web", "2"));
        if (hasArchive)
        {
            await machine.PublishIn(Archive.Security(codename) with { Suite = $"{suite}-security" });
        }

        Assert.Equal(["web unknown"], (await machine.Patch("--dry-run")).Succeeded().Markings);
        (await machine.Patch("--security-only")).Failed("no-advisories");
    }

    [Theory]
    [InlineData("bookworm", "proxmox-ve", "--host")]
    [InlineData("trixie", "proxmox-ve", "--host", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("bookworm", "proxmox-backup-server", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("trixie", "proxmox-backup-server")]
    public async Task A_machine_of_Proxmox_gets_its_kernel_as_a_fix_and_all_of_Proxmox_with_it(
        string release, string product, params string[] arguments)
    {
        await using var machine = await DebianMachine.Start(isContainer: false, release);
        await machine.Install(Each("1", product, "proxmox-default-kernel", "proxmox-kernel-helper", "ceph-osd", "perl-lib", "editor"));
        await machine.PublishIn(
            Archive.Proxmox(release), Needing(product, "2", "perl-lib (>= 2)"), new("proxmox-kernel-helper", "2"),
            Needing("proxmox-default-kernel", "2", "proxmox-kernel-7.0"), new("proxmox-kernel-7.0", "7.0.2"));
        await machine.PublishIn(Archive.Proxmox(release) with { Label = "Proxmox Ceph Debian Repository" }, new Package("ceph-osd", "2"));
        await machine.PublishIn(Archive.Debian(release), new("perl-lib", "2"), new("editor", "2"));
        await machine.PublishIn(Archive.Security(release));

        var found = (await machine.Patch([.. arguments, "--security-only"])).Succeeded();

        string[] expected = ["ceph-osd unknown", "perl-lib ordinary", $"{product} unknown", "proxmox-default-kernel security",
            "proxmox-kernel-7.0 security", "proxmox-kernel-helper unknown"];
        Assert.Equal(expected.Order(StringComparer.Ordinal), found.Markings);
        Assert.Contains("Skipped, because only security updates were requested: 1 other updates.", found.Warnings);
        Assert.Empty(found.SecurityLeftOpen);
    }

    [Long]
    [Theory]
    [ClassData(typeof(AptReleases))]
    public async Task Proxmox_is_a_vendor_to_a_guest_and_a_kernel_that_does_not_come_is_said_on_a_host(string release)
    {
        await using var machine = await DebianMachine.Start(release: release);
        await machine.Install(Each("1", "proxmox-backup-client", "proxmox-default-kernel"));
        await machine.PublishIn(
            Archive.Proxmox(release), new("proxmox-backup-client", "2"), Needing("proxmox-default-kernel", "2", "nowhere"));
        await machine.PublishIn(Archive.Security(release));

        var guest = (await machine.Patch("--security-only")).Succeeded();
        Assert.Empty(guest.Packages);
        AssertWarns(guest, "may be security updates: proxmox-backup-client.");

        Assert.Equal(["proxmox-default-kernel"], (await machine.Patch("--host", "--security-only")).Succeeded().SecurityLeftOpen);
        var excluded = (await machine.Patch("--host", "--security-only", "--exclude", "pve-kernel-*")).Succeeded();
        Assert.Equal(["proxmox-default-kernel excluded security 1 2"], excluded.Holds);
        Assert.Empty(excluded.SecurityLeftOpen);

        machine.Write("/etc/apt/preferences.d/kernel", "Package: proxmox-default-*\nPin: version 1\nPin-Priority: 1001\n");
        Assert.Equal(["proxmox-default-kernel preference security 1 2"], (await machine.Patch("--host", "--dry-run")).Succeeded().Holds);
    }

    [Theory]
    [ClassData(typeof(AptReleases))]
    public async Task A_fix_that_the_default_release_hides_is_held_and_said_although_nothing_is_planned(string release)
    {
        await using var machine = await WithFixOfLibtls(release);
        machine.Write("/etc/apt/apt.conf.d/50default", $"APT::Default-Release \"{release}\";\n");

        var found = (await machine.Patch("--dry-run")).Succeeded();

        Assert.Empty(found.Packages);
        Assert.Equal(["libtls preference security 3.5.1-1 3.5.1-1+u1"], found.Holds);
        var gap = Assert.Single(found.Gaps);
        Assert.Equal("security-fix-hidden", gap.Code);
        Assert.StartsWith(
            $"APT::Default-Release \"{release}\" hides security updates from apt: libtls.", gap.Message, StringComparison.Ordinal);
        Assert.Empty(found.SecurityLeftOpen);
        Assert.Equal(["libtls"], (await machine.Patch("--security-only")).Succeeded().SecurityLeftOpen);
    }

    [Theory]
    [InlineData("bookworm", "Package: libtls\nPin: version 3.5.1-1\nPin-Priority: 1001")]
    [InlineData("trixie", "Package: libt*\nPin: release l=Debian-Security\nPin-Priority: -1", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("bookworm", "Package: *\nPin: release l=Debian-Security\nPin-Priority: 50", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("trixie", "Package: *\nPin: release a=stable\nPin-Priority: 900", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("bookworm", "Package: libtls\nPin: version *\nPin-Priority: -1", Traits = [TestSize.Trait, TestSize.Long])]
    public async Task A_fix_that_a_pin_hides_is_held_and_said(string release, string pin)
    {
        await using var machine = await WithFixOfLibtls(release);
        machine.Write("/etc/apt/preferences.d/own", pin + "\n");

        var found = (await machine.Patch("--security-only")).Succeeded();

        Assert.Equal(["libtls preference security 3.5.1-1 3.5.1-1+u1"], found.Holds);
        Assert.StartsWith("A pin hides security updates from apt: libtls.", Assert.Single(found.Gaps).Message, StringComparison.Ordinal);
        var namesThePackage = pin.StartsWith("Package: libt", StringComparison.Ordinal);
        Assert.Equal(namesThePackage ? [] : ["libtls"], found.SecurityLeftOpen);
    }

    [Long]
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_security_archive_of_a_release_that_is_pinned_low_hides_nothing(bool hasItsMain)
    {
        await using var machine = await WithFixOfLibtls("bookworm");
        if (hasItsMain)
        {
            await machine.PublishIn(Archive.Debian("trixie"), new Package("libtls", "4"));
        }

        await machine.PublishIn(Archive.Security("trixie"), new Package("libtls", "4+u1"));
        machine.Write("/etc/apt/preferences.d/next", "Package: *\nPin: release n=trixie*\nPin-Priority: 50\n");

        var found = (await machine.Patch("--security-only")).Succeeded();

        Assert.Equal(["libtls 3.5.1-1 3.5.1-1+u1"], found.Changes);
        Assert.Empty(found.Held);
        Assert.Empty(found.Gaps);
    }

    [Long]
    [Theory]
    [ClassData(typeof(AptReleases))]
    public async Task A_fix_waits_neither_for_phasing_nor_for_a_later_version_that_cannot_be_installed(string release)
    {
        await using var machine = await DebianMachine.Start(release: release);
        const string phased = "Phased-Update-Percentage: 0\n";
        machine.Write("/etc/machine-id", "0123456789abcdef0123456789abcdef\n");
        machine.Write("/etc/apt/apt.conf.d/50phasing", "APT::Get::Never-Include-Phased-Updates \"true\";\n");
        await machine.Install(Each("1", "apport", "browser", "libnss", "editor"));
        await machine.PublishIn(Archive.Ubuntu("-security"), new("apport", "2"), Needing("browser", "2", "libnss (>= 2)"));
        await machine.PublishIn(
            Archive.Ubuntu("-updates"), Needing("apport", "3", "nowhere"), new("libnss", "2") { IndexFields = phased },
            new("editor", "2") { IndexFields = phased });

        var check = (await machine.Patch("--dry-run")).Succeeded();
        Assert.Contains("editor", check.KeptBack);
        AssertWarns(check, "These security updates cannot be installed: apport");
        Assert.Empty(check.SecurityLeftOpen);

        var named = (await machine.Patch("--dry-run", "--security-only", "--exclude", "only::browser")).Succeeded();
        Assert.Equal(["browser 1 2", "libnss 1 2"], named.Changes);

        var found = (await machine.Patch("--security-only")).Succeeded();
        Assert.Equal(["apport 1 2", "browser 1 2", "libnss 1 2"], found.Changes);
        Assert.Empty(found.SecurityLeftOpen);
    }

    [Long]
    [Theory]
    [ClassData(typeof(AptReleases))]
    public async Task A_fix_that_no_earlier_ring_has_tested_is_held_and_one_that_it_has_is_installed(string release)
    {
        await using var machine = await DebianMachine.Start(release: release);
        await machine.Install(Each("1", "tested", "untested", "plain"));
        await machine.PublishIn(Archive.Security(release), new("tested", "2"), new("untested", "3"));
        await machine.PublishIn(Archive.Debian(release), new("tested", "3"), new("untested", "2"), new("plain", "2"));

        await using var run = machine.StartScript("export NANNY_VERSIONS=tested=2,untested=2\n" + DebianMachine.Script, "--security-only");
        var found = PatchRun.Of(await run.End()).Succeeded();

        Assert.Equal(["tested 1 2"], found.Changes);
        Assert.Equal(["untested excluded security 1 3"], found.Holds);
        Assert.Empty(found.SecurityLeftOpen.Concat(found.KeptBack));
        Assert.Empty(found.Gaps);
    }

    [Theory]
    [ClassData(typeof(AptReleases))]
    public async Task A_ring_holds_back_what_a_person_has_pinned_by_name_and_takes_it_no_further(string release)
    {
        await using var machine = await DebianMachine.Start(release: release);
        await machine.Install(Each("1", "stays", "shuns", "follows"));
        await machine.Publish([.. Each("2", "stays", "shuns", "follows"), new("follows", "3")]);
        machine.Write("/etc/apt/preferences", "Package: stays\nPin: version 1\nPin-Priority: 900\n");
        machine.Write(
            "/etc/apt/preferences.d/own",
            "Package: shuns\nPin: version 2\nPin-Priority: -1\n\nPackage: follows\nPin: release o=Tests\nPin-Priority: 600\n");

        await using var run = machine.StartScript("export NANNY_VERSIONS=stays=2,shuns=2,follows=2\n" + DebianMachine.Script, "--dry-run");
        var found = PatchRun.Of(await run.End()).Succeeded();

        Assert.Equal(["follows 1 2"], found.Changes);
        AssertWarns(found, "an earlier ring has tested: stays, shuns.");
    }

    [Theory]
    [ClassData(typeof(AptReleases))]
    public async Task A_package_that_replaces_one_with_a_fix_is_for_security(string release)
    {
        await using var machine = await DebianMachine.Start(release: release);
        await machine.Install(new("libfoo1", "1"), Needing("app", "1", "libfoo1"));
        await machine.PublishIn(Archive.Security(release), new Package("libfoo1", "1+u1"));
        await machine.PublishIn(
            Archive.Debian(release), Needing("app", "2", "libfoo2"), new("libfoo2", "2") { Fields = "Breaks: libfoo1\nReplaces: libfoo1" });

        Assert.Equal(["app ordinary", "libfoo2 security"], (await machine.Patch("--dry-run")).Succeeded().Markings);
    }

    [Long]
    [Theory]
    [ClassData(typeof(AptReleases))]
    public async Task Names_and_exclusions_limit_the_fixes_also_of_a_foreign_architecture(string release)
    {
        await using var machine = await DebianMachine.Start(release: release);
        await machine.Succeed("dpkg --add-architecture i386");
        Package Foreign(string version) => new("wine", version) { Architecture = "i386" };
        await machine.Install([.. Each("1", "browser", "libnss", "editor", "mail", "db", "libdb"), Foreign("1")]);
        await machine.PublishIn(
            Archive.Security(release), Needing("browser", "2", "libnss (>= 2)"), new("mail", "2"), Needing("db", "2", "libdb (>= 2)"),
            Foreign("2"));
        await machine.PublishIn(Archive.Debian(release), [.. Each("2", "libnss", "editor", "libdb"), Foreign("3")]);

        var named = (await machine.Patch("--security-only", "--exclude", "libdb,only::browser,only::editor")).Succeeded();
        Assert.Equal(["browser 1 2", "libnss 1 2"], named.Changes);
        Assert.Equal(["libdb excluded ordinary 1 2", "mail excluded security 1 2", "wine:i386 excluded security 1 3"], named.Holds);
        Assert.Empty(named.SecurityLeftOpen);

        var rest = (await machine.Patch("--security-only", "--exclude", "libdb,mail")).Succeeded();
        Assert.Equal(["wine:i386 security"], rest.Markings);
        Assert.Equal(["db"], rest.SecurityLeftOpen);
    }

    internal static Package[] Each(string version, params string[] names) => [.. names.Select(name => new Package(name, version))];

    internal static Package Needing(string name, string version, string needs) => new(name, version) { Fields = $"Depends: {needs}" };

    internal static void AssertWarns(PatchDocument document, string text) =>
        Assert.Contains(text, string.Join('\n', document.Warnings), StringComparison.Ordinal);

    private static async Task<DebianMachine> WithFixOfLibtls(string release)
    {
        var machine = await DebianMachine.Start(release: release);
        await machine.Install(new Package("libtls", "3.5.1-1"));
        await machine.PublishIn(Archive.Debian(release), new Package("libtls", "3.5.1-1"));
        await machine.PublishIn(Archive.Security(release), new Package("libtls", "3.5.1-1+u1"));
        return machine;
    }
}
