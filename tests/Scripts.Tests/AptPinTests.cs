namespace NannyOrleans.Scripts.Tests;

/// <summary>What apt-get would refuse as a whole is left out by itself: a dry run lists what an apply then installs.</summary>
public sealed class AptPinTests
{
    private const string OlderWanted = "Package: libdrm2\nPin: version 2.4.110\nPin-Priority: 1001\n";

    [Fact]
    public async Task A_downloaded_update_names_the_CVE_numbers_since_the_installed_version()
    {
        await using var machine = await DebianMachine.Start();
        await machine.Install(new Package("lab-web", "1.0"));
        await machine.PublishAt("/srv/repo", "Debian-Security", new Package("lab-web", "2.0"));
        await machine.Succeed("""
            dpkg-deb -R /srv/repo/lab-web*.deb /tmp/p; mkdir -p /tmp/p/usr/share/doc/lab-web
            printf 'web (%s) stable\n  * Closes CVE-2026-%s.\n' 2.0 2000 1.5 1500 1.0 1000 |
                gzip >/tmp/p/usr/share/doc/lab-web/changelog.Debian.gz
            dpkg-deb -b /tmp/p /var/cache/apt/archives/
            cd /srv/repo # apt drops a download of another size than its index says
            sed -i "s/^Size:.*/Size: $(cat /var/cache/apt/archives/lab-web*.deb | wc -c)/" Packages
            sed -i "s/^ .* Packages/ $(sha256sum <Packages | cut -c1-64) $(wc -c <Packages) Packages/" Release
            """);
        Assert.Equal(["CVE-2026-2000", "CVE-2026-1500"], Assert.Single((await machine.Patch("--dry-run")).Succeeded().Packages).Cves!);
    }

    [Fact]
    public async Task A_downgrade_that_a_pin_asks_for_stops_only_what_needs_it()
    {
        await using var machine = await Pinned();

        foreach (var arguments in (string[][])[["--dry-run"], []])
        {
            var found = (await machine.Patch(arguments)).Succeeded();
            Assert.Equal(["lab-web 1.0 2.0"], found.Changes);
            Assert.Equal(["libdrm-gpu"], found.KeptBack);
            Assert.Contains("libdrm2 (2.4.120 to 2.4.110)", Assert.Single(found.Warnings), StringComparison.Ordinal);
        }

        Assert.Equal("2.4.120 installed", await machine.Version("libdrm2"));
    }

    [Theory]
    [InlineData("APT::Get::Allow-Downgrades \"true\";")]
    [InlineData("Unattended-Upgrade::Allow-downgrade \"true\";")]
    public async Task A_downgrade_that_the_owner_allows_is_carried_out_and_named(string setting)
    {
        await using var machine = await Pinned();
        machine.Write("/etc/apt/apt.conf.d/50own", setting + "\n");

        var planned = (await machine.Patch("--dry-run")).Succeeded();
        var applied = (await machine.Patch("--plan", planned.Fingerprint)).Succeeded();

        Assert.Equal(["lab-web 1.0 2.0", "libdrm-gpu 1.0 2.0", "libdrm2 2.4.120 2.4.110"], applied.Changes);
        Assert.Contains("libdrm2 (2.4.120 to 2.4.110)", Assert.Single(applied.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_repository_that_is_not_signed_stops_only_its_own_packages()
    {
        await using var machine = await DebianMachine.Start();
        await machine.Install(new("lab-web", "1.0"), new("agent", "1.0"));
        await machine.Publish(new Package("lab-web", "2.0"));
        await machine.PublishAt("/srv/vendor", "Vendor", new Package("agent", "2.0"));
        machine.Write("/etc/apt/sources.list.d/vendor.list", "deb [allow-insecure=yes] file:/srv/vendor ./\n");

        foreach (var arguments in (string[][])[["--dry-run"], []])
        {
            var found = (await machine.Patch(arguments)).Succeeded();
            Assert.Equal(["lab-web 1.0 2.0"], found.Changes);
            Assert.Contains("not signed: agent.", Assert.Single(found.Warnings), StringComparison.Ordinal);
        }

        machine.Write("/etc/apt/apt.conf.d/50own", "APT::Get::AllowUnauthenticated \"true\";\n");
        Assert.Equal(["agent 1.0 2.0"], (await machine.Patch()).Succeeded().Changes);
    }

    private static async Task<DebianMachine> Pinned()
    {
        var machine = await DebianMachine.Start();
        await machine.Install(new("lab-web", "1.0"), new("libdrm2", "2.4.120"), new("libdrm-gpu", "1.0"));
        await machine.Publish(
            new("lab-web", "2.0"), new("libdrm2", "2.4.110"), new Package("libdrm-gpu", "2.0") { Fields = "Depends: libdrm2 (= 2.4.110)" });
        machine.Write("/etc/apt/preferences.d/vendor", OlderWanted);
        return machine;
    }
}
