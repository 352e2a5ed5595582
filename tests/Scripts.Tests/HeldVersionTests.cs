namespace NannyOrleans.Scripts.Tests;

/// <summary>A hold keeps one bad version out, and lets the next one in.</summary>
[Collection(nameof(FamilyLab))]
public sealed class HeldVersionTests(FamilyLab lab)
{
    private const string BlockFile = "/etc/apt/preferences.d/00-nannyorleans-holds";
    private const string OwnersPin = "Package: shop\nPin: version *\nPin-Priority: 900\n";
    private static readonly Archive Security = Archive.Security(DebianBase.Release);

    [Fact]
    public async Task A_security_update_installs_the_next_version_and_never_falls_back_to_the_held_one()
    {
        string[] names = ["fixed", "unfixed", "stuck", "skipped"];
        await using var machine = await DebianMachine.Start();
        await machine.Install([.. names.Select(name => new Package(name, "1"))]);
        await machine.PublishIn(Security, [.. names.Select(name => new Package(name, "2")), new("fixed", "3"), new("skipped", "3")]);
        await machine.Publish(new Package("stuck", "3") { Fields = "Depends: missing" });
        machine.Variables = ["NANNY_HELD_VERSIONS=fixed=2,unfixed=2,stuck=2,skipped=2", "NANNY_BLOCKED_VERSIONS=unfixed=2"];

        await machine.Patch("--security-only", "--exclude", "fixed,unfixed,stuck,skipped,skip*");

        Assert.Equal("fixed\t3\nskipped\t1\nstuck\t1\nunfixed\t1\n", await machine.Succeed($"dpkg-query -W {string.Join(' ', names)}"));
        Assert.False(File.Exists(machine.Outside(BlockFile)), "There is no unattended-upgrades.");
    }

    [Fact]
    public async Task A_blocked_version_is_hidden_from_apt_but_not_from_a_check_until_its_hold_is_released()
    {
        await using var machine = await DebianMachine.Start();
        await machine.Install(new Package("shop", "1"), new Package("pinned", "1"));
        await machine.Publish(new Package("shop", "2"), new Package("pinned", "2"));
        machine.Write("/etc/apt/preferences.d/own", "Package: pinned\nPin: version 2\nPin-Priority: -1\n");
        machine.Write("/etc/apt/preferences.d/10-shop", OwnersPin);
        await machine.Succeed("ln -s true /usr/bin/unattended-upgrade");

        machine.Variables = ["NANNY_BLOCKED_VERSIONS=shop=2"];
        Assert.Equal(["shop 1 2"], (await machine.Patch("--dry-run")).Succeeded().Changes);
        Assert.Contains("Candidate: 1", await machine.Succeed("apt-cache policy shop"), StringComparison.Ordinal);

        machine.Variables = ["NANNY_KEEP_BLOCKS=1"];
        (await machine.Patch("--dry-run")).Succeeded();
        Assert.True(File.Exists(machine.Outside(BlockFile)));

        machine.Variables = [];
        Assert.Equal(["shop 1 2"], (await machine.Patch("--dry-run")).Succeeded().Changes);
        Assert.False(File.Exists(machine.Outside(BlockFile)));

        machine.Write("/etc/apt/preferences", OwnersPin); // apt reads this file before all others
        machine.Variables = ["NANNY_BLOCKED_VERSIONS=shop=2"];
        var warnings = (await machine.Patch("--dry-run")).Succeeded().Warnings;
        Assert.Contains(warnings, warning => warning.EndsWith("may install a held version of: shop.", StringComparison.Ordinal));
    }

    [Long]
    [Fact]
    public async Task Unattended_upgrades_skips_the_blocked_version_and_installs_the_next_without_our_help()
    {
        const string Functions = """
            set -e
            mkdir -p /srv/fixes /srv/p/DEBIAN; cd /srv/fixes; . /etc/os-release
            echo 'deb [trusted=yes] copy:/srv/fixes ./' >/etc/apt/sources.list
            publish() {
                printf 'Package: %s\nVersion: %s\nArchitecture: all\nMaintainer: a\nDescription: a\n' $1 $2 | tee -a Packages >/srv/control
                mv /srv/control /srv/p/DEBIAN; dpkg-deb -b /srv/p $1$2.deb >&2
                printf 'Filename: ./%s\nSize: %s\nSHA256: %.64s\n\n' $1$2.deb $(wc -c <$1$2.deb) "$(sha256sum $1$2.deb)" >>Packages
                printf 'Origin: Debian\nLabel: Debian-Security\nCodename: %s-security\nDate: %s\nSHA256:\n %.64s %s Packages\n' \
                    $VERSION_CODENAME "$(date -Ru)" "$(sha256sum Packages)" $(wc -c <Packages) >Release
            }
            upgrade() { apt-get update >&2; NEEDRESTART_SUSPEND=1 unattended-upgrade >&2; dpkg-query -W other shop | xargs; }
            """;
        var container = await lab.Container("unattended");
        await container.Run($"{Functions}\npublish shop 1; publish other 1; dpkg -i *.deb; publish shop 2; publish other 2");

        (await container.PatchAfter("export NANNY_BLOCKED_VERSIONS=shop=2", "--dry-run")).Succeeded();

        Assert.Equal("other 2 shop 1", (await container.Run($"{Functions}\nupgrade")).Trim());
        Assert.Equal("other 2 shop 3", (await container.Run($"{Functions}\npublish shop 3; upgrade")).Trim());
    }

    [Long]
    [Fact]
    public async Task Pacman_passes_only_the_hold_whose_version_was_replaced()
    {
        var container = await lab.Container("pacman");

        var run = await container.PatchAfter(
            "export NANNY_HELD_VERSIONS=lab-web=1.20.0-1,lab-db=8.0.35-1", "--dry-run", "--exclude", "lab-web,lab-db");

        Assert.Contains("lab-web 1.18.0-1 1.24.0-1", run.Succeeded().Changes);
        Assert.Equal([new("lab-db", "excluded")], run.Succeeded().Held);
    }
}
