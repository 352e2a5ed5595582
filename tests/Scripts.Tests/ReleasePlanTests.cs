using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Scripts.Tests;

/// <summary>What the plan of a release upgrade finds in the way.</summary>
public sealed class ReleasePlanTests
{
    private const string Helper = "bash -c \"$(curl -fsSL https://forge.example/community-scripts/ProxmoxVE/main/ct/NAME.sh)\"\n";

    [Fact]
    public async Task All_obstacles_are_listed_at_once_and_one_that_blocks_keeps_everything_as_it_is()
    {
        await using var machine = await ReleaseMachine.Start(
            [new("dovecot-core", "2.3"), new("postgresql-15", "15.1")],
            [new("dovecot-core", "2.4") { Fields = "Breaks: postgresql-15", IndexFields = "Installed-Size: 9000000000\n" }]);
        await machine.Publish("debian", "Debian", "bookworm", new Package("dovecot-core", "2.3.1"));
        await machine.Publish("vendor", "Vendor", "bookworm");
        machine.Debian.Write("/etc/apt/sources.list.d/vendor.list", "deb [trusted=yes] copy:/srv/vendor bookworm main\n");
        machine.Debian.Write("/usr/bin/update", Helper.Replace("NAME", "freepbx", StringComparison.Ordinal));
        var before = await machine.State();

        var plan = (await machine.Run("--dry-run", "NANNY_FETCH=1")).Succeeded();
        var refused = (await machine.Run()).Failed("upgrade-blocked");

        Assert.Equal(["updates-pending", "repository-lacks-release", "removes-data", "no-room", "helper-script-release"], Blocking(plan));
        Assert.Equal(["postgresql", "dovecot"], Warnings(plan));
        Assert.Contains("/etc/apt/sources.list.d/vendor.list", Of(plan, "repository-lacks-release").Message, StringComparison.Ordinal);
        Assert.Matches("REINDEX DATABASE.* REFRESH COLLATION VERSION", Of(plan, "postgresql").Cure);
        Assert.Null(plan.Fetched);
        Assert.Equal("nothing", refused.Effect);
        Assert.Equal(before, await machine.State());
    }

    [Fact]
    [Trait(TestSize.Trait, TestSize.Long)]
    public async Task Stable_is_not_pending_and_never_skips_a_release()
    {
        await using var machine = await ReleaseMachine.Start([], []);
        await machine.Publish("debian", "Debian", "forky", ReleaseMachine.BaseFiles(14, "forky"));
        await machine.Debian.Succeed("ln -s forky /srv/debian/dists/stable && ln -s forky /srv/debian/dists/testing");
        machine.Debian.Write("/etc/apt/sources.list", "deb [trusted=yes] copy:/srv/debian stable main\n");

        var plan = (await machine.Run("--dry-run")).Succeeded();
        machine.Debian.Write("/etc/apt/sources.list.d/later.list", "deb [trusted=yes] copy:/srv/debian testing main\n");
        var withTesting = (await machine.Run("--dry-run")).Succeeded();

        Assert.Empty(plan.Release!.Obstacles);
        Assert.Equal("13.9", plan.Release.Packages.Single().To);
        Assert.Contains("later-release", Blocking(withTesting));
    }

    [Theory]
    [Trait(TestSize.Trait, TestSize.Long)]
    [InlineData("leaf", false, null)]
    [InlineData("leaf", true, null)]
    [InlineData("base-files", false, "holds-prevent")]
    [InlineData("base-files", true, "holds-prevent")]
    [InlineData("old-plugin", false, "holds-prevent")]
    [InlineData("old-plugin", true, "holds-prevent")]
    public async Task A_hold_stays_and_blocks_where_the_release_needs_the_package(string held, bool isOfDpkg, string? code)
    {
        await using var machine = await ReleaseMachine.Start(
            [new("leaf", "1"), new("old-plugin", "1") { Fields = "Depends: base-files (<< 13)" }],
            [new("leaf", "2"), new("old-plugin", "2")]);
        if (isOfDpkg)
        {
            await machine.Debian.Succeed($"apt-mark hold {held}");
        }

        var plan = (await machine.Run(isOfDpkg ? ["--dry-run"] : ["--dry-run", "--exclude", held])).Succeeded();

        Assert.Equal(code, Blocking(plan).SingleOrDefault());
        Assert.Equal([held], plan.Release!.Held);
        Assert.DoesNotContain(plan.Release.Packages, package => package.Name == held);
    }

    [Fact]
    [Trait(TestSize.Trait, TestSize.Long)]
    public async Task MariaDB_gets_its_successor_and_a_removal_that_apt_can_avoid_is_avoided()
    {
        await using var machine = await ReleaseMachine.Start(
            [
                new("mariadb-server-10.5", "1"), new("libold", "1"), new("tool", "1"),
                new("store", "1") { Fields = "Depends: libold | libnew" },
            ],
            [
                new("mariadb-server", "2") { Fields = "Breaks: mariadb-server-10.5\nReplaces: mariadb-server-10.5" },
                new("libnew", "1"),
                new("tool", "2") { Fields = "Essential: yes\nBreaks: mariadb-server-10.5, libold" },
            ]);
        machine.Debian.Write("/var/lib/store/rows", "1");

        var done = (await machine.Run()).Succeeded();

        Assert.Equal(["libold", "mariadb-server-10.5"], done.Removed);
        Assert.Equal("2 installed", await machine.Debian.Version("mariadb-server"));
        Assert.Equal("1 installed", await machine.Debian.Version("store"));
    }

    [Fact]
    [Trait(TestSize.Trait, TestSize.Long)]
    public async Task The_traps_of_the_release_notes_are_warnings()
    {
        string[] names = ["rabbitmq-server", "bacula-director", "slapd", "samba", "python3", "systemd", "mariadb-server"];
        await using var machine = await ReleaseMachine.Start(
            [new("php8.2-common", "1"), .. names.Select(name => new Package(name, "1"))],
            [.. names.Select(name => new Package(name, "2"))]);
        machine.Debian.Write("/usr/bin/update", Helper.Replace("NAME", "adguard", StringComparison.Ordinal));
        machine.Debian.Write("/etc/samba/smb.conf", "[global]\n  server role = active directory domain controller\n");
        machine.Debian.Write("/opt/app/venv/pyvenv.cfg", "home = /usr/bin\n");
        machine.Debian.Write("/opt/own/venv/pyvenv.cfg", "home = /root/.local/share/uv/python/bin\n");
        machine.Debian.Write("/etc/sysctl.conf", "vm.swappiness=1\n");
        machine.Debian.Write("/root/.ssh/authorized_keys", "ssh-dss AAAA old\n");
        await machine.Debian.Succeed("ln -sf /usr/share/zoneinfo/US/Eastern /etc/localtime");

        var plan = (await machine.Run("--dry-run")).Succeeded();

        Assert.Empty(Blocking(plan));
        Assert.Equal(
            "helper-script-unknown mariadb php python rabbitmq bacula openldap samba sysctl dsa-keys time-zone tmp-in-memory",
            string.Join(' ', Warnings(plan)));
        Assert.EndsWith("modules in /opt/app/venv.", Of(plan, "python").Message, StringComparison.Ordinal);
    }

    [Theory]
    [Trait(TestSize.Trait, TestSize.Long)]
    [InlineData("echo 'deb [trusted=yes] copy:/srv/none stable main' >/etc/apt/sources.list.d/a.list", "repository-gone")]
    [InlineData("rm -r /srv/debian/dists/trixie", "repository-lacks-release")]
    [InlineData("echo 'deb [trusted=yes] file:/srv/repo ./' >/etc/apt/sources.list", "release-not-reached")]
    [InlineData("printf 'Package: *\\nPin: release n=trixie\\nPin-Priority: -1\\n' >/etc/apt/preferences", "release-not-reached")]
    [InlineData("sed -i '/^Package: tar$/,/^$/s/ok installed/ok unpacked/' /var/lib/dpkg/status", "dpkg-interrupted")]
    [InlineData("sed -i 's/^Package: tar$/&\\nDepends: nothing-has-this/' /var/lib/dpkg/status", "no-solution")]
    [InlineData("mount --bind -o ro /etc/apt/sources.list /etc/apt/sources.list", "sources-read-only")]
    public async Task A_system_that_cannot_reach_the_release_is_blocked(string damage, string code)
    {
        await using var machine = await ReleaseMachine.Start([], []);
        await machine.Debian.Succeed(damage);

        Assert.Equal([code], Blocking((await machine.Run("--dry-run")).Succeeded()));
    }

    [Fact]
    [Trait(TestSize.Trait, TestSize.Long)]
    public async Task A_repository_that_does_not_answer_is_a_failure_and_no_finding()
    {
        await using var machine = await ReleaseMachine.Start([], []);
        machine.Debian.Write("/etc/apt/sources.list.d/a.list", "deb http://127.0.0.1:9/vendor bookworm main\n");
        machine.Debian.Write("/etc/apt/apt.conf.d/95once", "Acquire::Retries \"0\";\n");

        (await machine.Run("--dry-run")).Failed("repository-unreachable");
    }

    [Theory]
    [Trait(TestSize.Trait, TestSize.Long)]
    [InlineData("/tmp")]
    [InlineData("/var/cache")]
    public async Task No_list_is_fetched_without_room_for_it(string directory)
    {
        await using var machine = await ReleaseMachine.Start([], []);
        await machine.Debian.Succeed($"mount -t tmpfs -o size=200m small {directory}");

        var run = await machine.Run("--dry-run");

        Assert.Equal(["no-room"], Blocking(run.Succeeded()));
        Assert.DoesNotContain("copy:/srv/debian", run.Log, StringComparison.Ordinal);
        (await machine.Run()).Failed("upgrade-blocked");
    }

    [Fact]
    [Trait(TestSize.Trait, TestSize.Long)]
    public async Task A_key_of_apt_key_blocks_until_its_cure_has_run()
    {
        await using var machine = await ReleaseMachine.Start([], []);
        await File.WriteAllBytesAsync(machine.Debian.Outside("/etc/apt/trusted.gpg"), Convert.FromBase64String("""
            mDMEXgvhABYJKwYBBAHaRw8BAQdAwBiraUV8UVhToVLZNjq8eVcxYJe5qYld+FOqJrW++F+0BlZlbmRvcoiQBBMWCAA4FiEEwjgL
            qD8q6bYBnugTjw27AMHZFWkFAl4L4QACGwMFCwkIBwIGFQoJCAsCBBYCAwECHgECF4AACgkQjw27AMHZFWkmswEA8FDYH2gbM27r
            Zyx1JGm2uda1AaZC6fsIa9Mn7X6ZofkBANhWp9NuqwxNlyYjEBGZ9GthQ4tGnn3kkbqnCKBbsekF
            """));
        machine.Debian.Write("/srv/signed/InRelease", """
            -----BEGIN PGP SIGNED MESSAGE-----
            Hash: SHA256

            Origin: V
            Date: Thu, 01 Jan 1970 00:00:00 UTC
            SHA256:
             e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855 0 Packages
            -----BEGIN PGP SIGNATURE-----

            iHUEARYIAB0WIQTCOAuoPyrptgGe6BOPDbsAwdkVaQUCXgvhAAAKCRCPDbsAwdkV
            aQJ+AP9GyajqSvKfP1gE95ExVypHa8kDpGR7pRjYSficyjrnVwEAme5rkveovnE7
            hzEom0O4THc+m6P3hmbcI504GpY4sg8=
            =+nqU
            -----END PGP SIGNATURE-----

            """);
        machine.Debian.Write("/srv/signed/Packages", "");
        machine.Debian.Write("/etc/apt/sources.list.d/signed.list", "deb copy:/srv/signed ./\n");

        var obstacle = Of((await machine.Run("--dry-run")).Succeeded(), "legacy-key");
        await machine.Debian.Succeed(obstacle.Cure.Split(": ")[1]);

        Assert.True(obstacle.Blocks);
        Assert.Contains("copy:/srv/signed", obstacle.Message, StringComparison.Ordinal);
        Assert.Empty(Blocking((await machine.Run("--dry-run")).Succeeded()));
    }

    [Fact]
    public async Task What_will_break_a_site_or_a_gateway_blocks_with_its_line_until_it_is_cured()
    {
        const string Old = "php8.2-fpm, libapache2-mod-php8.2";
        await using var machine = await ReleaseMachine.Start(
            [new("nginx", "1"), new("php8.2-fpm", "1"), new("libapache2-mod-php8.2", "1"), new("php-common", "1")],
            [
                new("php-common", "2") { Fields = $"Essential: yes\nBreaks: {Old}" },
                new("php-fpm", "2") { Fields = "Depends: php8.4-fpm" },
                new("php8.4-fpm", "1"),
            ]);
        const string Pass = "fastcgi_pass unix:/run/php/php8.2-fpm.sock;\n";
        machine.Debian.Write("/etc/nginx/sites-available/shop", $"# {Pass}{Pass}fastcgi_pass unix:/run/php/php8.2-fpm-own.sock;\n");
        machine.Debian.Write("/etc/nginx/sites-available/unused", Pass);
        machine.Debian.Write("/etc/apache2/mods-enabled/php8.2.load", "LoadModule php_module /usr/lib/apache2/modules/libphp8.2.so\n");
        machine.Debian.Write("/run/php/php8.2-fpm.sock", "");
        machine.Debian.Write("/etc/sysctl.conf", "#net.ipv6.conf.all.forwarding=1\nnet.ipv4.ip_forward = 1\nvm.swappiness=1\n");
        await machine.Debian.Succeed("""
            mkdir -p /etc/nginx/sites-enabled /etc/sysctl.d && ln -s ../sites-available/shop /etc/nginx/sites-enabled/ &&
            ln -s php8.2-fpm.sock /run/php/php-fpm.sock && ln -sf ../sysctl.conf /etc/sysctl.d/99-sysctl.conf
            """);

        var plan = (await machine.Run("--dry-run")).Succeeded();
        await machine.Debian.Succeed("sed -i 's/php8.2-fpm.sock/php-fpm.sock/' /etc/nginx/sites-available/shop");
        machine.Debian.Write("/etc/sysctl.d/local.conf", "net.ipv4.ip_forward=1");
        var withoutFpm = (await machine.Run("--dry-run")).Succeeded();
        const string Control = "Package: php-fpm\nVersion: 1\nArchitecture: all\nMaintainer: nobody\nDescription: PHP\n";
        machine.Debian.Write("/srv/php-fpm/DEBIAN/control", Control);
        await machine.Debian.Succeed("chmod -R 755 /srv/php-fpm && dpkg-deb -b /srv/php-fpm && dpkg -i /srv/php-fpm.deb");
        var cured = (await machine.Run("--dry-run")).Succeeded();

        Assert.Equal(["php-socket", "sysctl-forwarding"], Blocking(plan));
        Assert.Contains("named in /etc/nginx/sites-enabled/shop:2. ", Of(plan, "php-socket").Message, StringComparison.Ordinal);
        Assert.Contains(": net.ipv4.ip_forward=1 (line 2). ", Of(plan, "sysctl-forwarding").Message, StringComparison.Ordinal);
        Assert.Collection(
            plan.Release!.Obstacles.Where(one => one.Code is "php-in-web-server"),
            pool => Assert.Contains("named in /etc/nginx/sites-enabled/shop:3. ", pool.Message, StringComparison.Ordinal),
            module => Assert.Contains("in /etc/apache2/mods-enabled/php8.2.load:1. ", module.Message, StringComparison.Ordinal));
        Assert.Equal(["php-socket"], Blocking(withoutFpm));
        Assert.StartsWith("Install php-fpm.", Of(withoutFpm, "php-socket").Cure, StringComparison.Ordinal);
        Assert.Empty(Blocking(cured));
        Assert.EndsWith("only there: vm.swappiness=1 (line 3).", Of(cured, "sysctl").Message, StringComparison.Ordinal);
        Assert.StartsWith("Before the upgrade", Of(cured, "sysctl").Cure, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Hosts_and_other_systems_are_refused_and_an_excluded_upgrade_is_held()
    {
        await using var machine = new ReleaseMachine(await DebianMachine.Start(release: "bookworm"));

        var excluded = (await machine.Run("--exclude", "release:debian")).Succeeded();
        Assert.Equal([new HeldPackage("release:debian", "excluded")], excluded.Held);
        Assert.Empty(excluded.Packages);
        Assert.Empty((await machine.Run("NANNY_VERSIONS=release:debian=12")).Succeeded().Packages);
        (await machine.Run("NANNY_VERSIONS=release:debian=14")).Failed("plan-changed");
        (await machine.Run("--host")).Failed("no-release-upgrade");
        await machine.Debian.Install(new Package("proxmox-backup-server", "3"));
        Assert.Contains("Proxmox", (await machine.Run()).Failed("no-release-upgrade").Error!.Message, StringComparison.Ordinal);
        machine.Debian.Write("/usr/lib/os-release", "ID=ubuntu\nVERSION_ID=\"24.04\"\nPRETTY_NAME=\"Ubuntu 24.04\"\n");
        Assert.Contains("Ubuntu 24.04", (await machine.Run()).Failed("no-release-upgrade").Error!.Message, StringComparison.Ordinal);
    }

    private static IEnumerable<string> Blocking(PatchDocument plan) =>
        plan.Release!.Obstacles.Where(one => one.Blocks).Select(one => one.Code);

    private static IEnumerable<string> Warnings(PatchDocument plan) =>
        plan.Release!.Obstacles.Where(one => !one.Blocks).Select(one => one.Code);

    private static Obstacle Of(PatchDocument plan, string code) => plan.Release!.Obstacles.Single(one => one.Code == code);
}
