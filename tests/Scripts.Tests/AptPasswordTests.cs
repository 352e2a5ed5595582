namespace NannyOrleans.Scripts.Tests;

/// <summary>An update whose package script would wait for a password is left to a person, and everything else is installed.</summary>
public sealed class AptPasswordTests
{
    // As in Debian's packages. The scripts only name these commands: the test systems have no init that could run them.
    private const string RestartsApache = "exit 0\n_dh_action=restart\n\tdeb-systemd-invoke $_dh_action 'apache2.service' >/dev/null";

    private const string LockedApache = """
        unit apache2; mkdir /etc/apache2; echo 'SSLCertificateKeyFile /opt/site.key' >/etc/apache2/site.conf
        echo '-----BEGIN ENCRYPTED PRIVATE KEY-----' >/opt/site.key

        """;

    [Fact]
    public async Task Packages_that_would_restart_such_a_service_are_kept_back_until_the_owner_overrules_that()
    {
        await using var machine = await ServiceMachine.Start(LockedApache + "unit cron; unit safe StandardInput=tty");
        await machine.Install(Packages("1"));
        await machine.Publish(Packages("2"));

        var planned = (await machine.Patch("--dry-run")).Succeeded();
        var applied = (await machine.Patch("--plan", planned.Fingerprint)).Succeeded();

        Assert.Equal(["cron 1 2", "libtls 1 2", "plugin 1 2", "stopped 1 2"], applied.Changes);
        Assert.Equal(["apache2", "apache2-bin", "mod-php", "safe"], applied.KeptBack.Order(StringComparer.Ordinal));
        Assert.Equal(applied.KeptBack, planned.KeptBack);
        Assert.Contains(applied.Warnings, warning => warning.Contains(
            "\"apt-get install --only-upgrade apache2 mod-php safe\" in a terminal", StringComparison.Ordinal));

        machine.Write("/etc/nanny-restart", "apache2\n");
        var overruled = (await machine.Patch()).Succeeded();

        Assert.Equal(["apache2 1 2", "apache2-bin 1 2", "mod-php 1 2"], overruled.Changes);
        Assert.Equal(["safe"], overruled.KeptBack);

        static Package[] Packages(string version) =>
        [
            new("apache2", version) { Fields = $"Depends: apache2-bin (= {version})", PostInstall = RestartsApache },
            new("apache2-bin", version),
            new("mod-php", version) { PostInstall = "exit 0\napache2_invoke enmod $conf || exit 1" },
            new("plugin", version) { PostInstall = "exit 0\n# systemctl restart apache2\ninvoke-rc.d apache2 reload" },
            new("safe", version) { PostInstall = "exit 0\ninvoke-rc.d safe upgrade || invoke-rc.d safe restart" },
            new("cron", version) { PostInstall = "exit 0\ninvoke-rc.d cron restart" },
            new("stopped", version) { PostInstall = "exit 0\nsystemctl restart apache2-old" },
        ];
    }

    [Fact]
    public async Task A_security_update_that_is_left_out_stays_open_also_on_the_copy_of_a_rehearsal()
    {
        await using var machine = await ServiceMachine.Start(LockedApache);
        await machine.Install(new Package("apache2", "1") { PostInstall = RestartsApache });
        await machine.PublishIn(Archive.Security(DebianBase.Release), new Package("apache2", "2"));

        var fixes = (await machine.Patch("--dry-run", "--security-only")).Succeeded();
        var download = await machine.PatchWith("NANNY_FETCH=1", "--dry-run");
        await machine.Succeed("kill $(cat /run/apache2.pid)");
        var onCopy = await machine.PatchWith("NANNY_OFFLINE=1");

        Assert.Equal(["apache2"], fixes.SecurityLeftOpen);
        Assert.DoesNotContain(fixes.Warnings, warning => warning.Contains("what is in the way", StringComparison.Ordinal));
        Assert.Equal("apache2", download["kept_back_security"]);
        Assert.Equal((0, "apache2"), (onCopy.ExitCode, onCopy["kept_back"]));
    }
}
