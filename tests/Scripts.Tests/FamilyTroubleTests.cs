namespace NannyOrleans.Scripts.Tests;

/// <summary>Troubles as people meet them, in the package managers' own words: unknown is never zero, and a message has the cause.</summary>
[Collection(nameof(FamilyLab))] // they share its containers, and each test begins by resetting its own
public sealed class FamilyTroubleTests(FamilyLab lab)
{
    public static TheoryData<string> Families => FamilyTests.Families;

    [Theory]
    [MemberData(nameof(Families))]
    public async Task A_lost_package_database_is_no_system_without_updates(string family)
    {
        var container = await lab.Container(family);
        await container.Run(family is "pacman" ? "rm -r /var/lib/pacman/local/*" : "rm -r \"$(rpm --eval '%{_dbpath}')\"/*");
        var found = (await container.Patch("--dry-run")).Failed("database-damaged");
        Assert.Contains("is lost", found.Error!.Message, StringComparison.Ordinal);
        (await container.Patch()).Failed("database-damaged");
    }

    [Theory]
    [InlineData("dnf", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("zypper", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("pacman")]
    public async Task A_full_temporary_directory_is_said_and_hides_no_update(string family)
    {
        var container = await lab.Container(family);
        (await container.PatchAfter("mount -t tmpfs -o size=64k tmpfs /tmp", "--dry-run")).Failed("no-space");
    }

    [Theory]
    [InlineData("dnf", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("zypper", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("pacman")]
    public async Task A_temporary_directory_that_fills_up_on_the_way_is_said_and_hides_no_update(string family)
    {
        var container = await lab.Container(family);
        await container.Intercept("*--assumeno* | *--dry-run* | *--print*", "head -c 20000000 /dev/zero >/tmp/fill 2>/dev/null");
        (await container.PatchAfter("mount -t tmpfs -o size=17m small /tmp", "--dry-run")).Failed("no-space");
    }

    [Theory]
    [InlineData("dnf", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("zypper", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("pacman")]
    public async Task A_disk_that_cannot_be_written_is_said_before_anybody_relies_on_a_plan(string family)
    {
        var container = await lab.Container(family);
        (await container.PatchAfter("mount -t tmpfs -o size=1g tmpfs /tmp; mount -o remount,bind,ro /", "--dry-run")).Failed("read-only");
    }

    [Theory]
    [InlineData("dnf", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("zypper")]
    [InlineData("pacman")]
    public async Task A_file_of_another_package_is_named_where_it_keeps_an_update_from_being_installed(string family)
    {
        var container = await lab.Container(family);
        await container.Run(family is "pacman"
            ? $"{PackForPacman}\npack /tmp/old app 1 app; pacman -U --noconfirm /tmp/old/app-*; "
                + "pack /srv/repo app 2 lab-web; repo-add -q /srv/repo/lab.db.tar.gz /srv/repo/app-*"
            : $"{RpmTests.Pack}\npack /tmp/old app 1 '' /usr/share/app/version; rpm -i /tmp/old/app-1.rpm; "
                + "pack /srv/repo app 2 '' /usr/share/lab-web/version; rm -r /srv/repo/repodata; createrepo_c -q /srv/repo");
        var failed = (await container.Patch()).Failed("conflict");
        Assert.Contains("/usr/share/lab-web/version", failed.Error!.Message, StringComparison.Ordinal);
        Assert.Contains("app", failed.Error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("dnf", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("zypper")]
    public async Task What_a_packages_script_complained_of_is_in_the_message(string family)
    {
        var container = await lab.Container(family);
        await container.Run($"{RpmTests.Pack}\npack /tmp/old app 1 '' /usr/share/app/version; rpm -i /tmp/old/app-1.rpm; "
            + "pack /srv/repo app 2 '' /usr/share/app/version 'echo The license has run out >&2; exit 1'; "
            + "rm -r /srv/repo/repodata; createrepo_c -q /srv/repo");
        var warnings = (await container.Patch()).Succeeded().Warnings;
        var warning = Assert.Single(warnings, one => one.StartsWith("A script of a package failed", StringComparison.Ordinal));
        Assert.Contains("The license has run out", warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("dnf", "sed -i s/gpgcheck=0/gpgcheck=1/ /etc/dnf/dnf.conf /etc/yum.repos.d/lab.repo",
        Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("zypper", "sed -i s/gpgcheck=0/gpgcheck=1/ /etc/zypp/repos.d/lab.repo")]
    [InlineData("pacman", "pacman-key --init >/dev/null 2>&1; sed -i 's/^SigLevel = Never/SigLevel = Required/' /etc/pacman.conf")]
    public async Task A_missing_signature_is_no_repository_that_cannot_be_reached(string family, string demand)
    {
        var container = await lab.Container(family);
        await container.Run(demand);
        (await container.Patch()).Failed("signature");
        Assert.Equal("lab-web", (await container.Versions())[^1].Split(' ')[0]);
    }

    [Fact]
    public async Task Pacman_needs_no_lists_of_its_own_from_before()
    {
        var container = await lab.Container("pacman");
        await container.Run("rm -r /var/lib/pacman/sync");
        Assert.Equal(4, (await container.Patch()).Succeeded().Packages.Count);
    }

    /// <summary><c>pack DIRECTORY NAME VERSION PLACE</c> builds a package with the file /usr/share/PLACE/version.</summary>
    private const string PackForPacman = """
        pack() {
            mkdir -p "$1"; rm -rf /tmp/tree; mkdir -p "/tmp/tree/usr/share/$4"; echo "$3" >"/tmp/tree/usr/share/$4/version"
            printf '%s\n' "pkgname = $2" "pkgbase = $2" "pkgver = $3-1" 'pkgdesc = x' 'url = x' 'builddate = 1767600000' 'packager = x' \
                'size = 10' 'arch = any' 'license = none' >/tmp/tree/.PKGINFO
            (cd /tmp/tree && tar --owner=0 --group=0 -czf "$1/$2-$3-1-any.pkg.tar.gz" .PKGINFO usr)
        }
        """;
}
