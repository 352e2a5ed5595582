namespace NannyOrleans.Scripts.Tests;

/// <summary>No security fix is missed in silence, with the real dnf, zypper and pacman.</summary>
[Collection(nameof(FamilyLab))] // they share its containers, and each test begins by resetting its own
public sealed class FamilyFixTests(FamilyLab lab)
{
    public static TheoryData<string> RpmFamilies => ["dnf", "zypper"];

    [Theory]
    [InlineData("dnf", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("zypper")]
    public async Task A_check_knows_a_fix_below_the_newest_version_and_what_is_replaced_and_what_it_does_not_know(string family)
    {
        var container = await Prepared(family, """
            pack old app 1; pack repo app 2; pack repo app 3; pack old gone 1; pack repo heir 1 'Obsoletes: gone < 2'
            pack old vendor 1; pack bare vendor 2
            publish app-2; add_bare
            """);

        var found = (await container.Patch("--dry-run", "--exclude", "lab-*")).Succeeded();

        Assert.Equal(["app security", "heir ordinary", "vendor unknown"], found.Markings);
        Assert.Equal(["gone"], found.Removed);
        Assert.Empty(found.Gaps);
    }

    [Long]
    [Theory]
    [MemberData(nameof(RpmFamilies))]
    public async Task Each_fix_is_installed_with_what_it_needs_or_held_or_left_open(string family)
    {
        var container = await Prepared(family, $"""
            for name in app app-lib broken excluded gone vendor; do pack old $name 1; done
            pack repo app 2 'Requires: app-lib >= 2'; pack repo app-lib 2; pack repo broken 2 'Requires: nothing'; pack repo excluded 2
            pack repo heir 1 'Obsoletes: gone < 2'; pack bare vendor 2
            publish app-2 broken-2 excluded-2 lab-tls-3.0.13; add_bare; {Hold(family, "lab-tls")}
            """);

        var found = (await container.Patch("--security-only", "--exclude", "excluded")).Succeeded();

        Assert.Equal(["app security", "app-lib ordinary"], found.Markings);
        Assert.Equal(["broken"], found.SecurityLeftOpen);
        Assert.Equal(["excluded excluded security 1-1 2-1", "lab-tls held-before security 3.0.2-1 3.0.13-1"], found.Holds);
        Assert.Contains("Skipped, because only security updates were requested: 3 other updates.", found.Warnings);
        Assert.Contains("Skipped, although they may be security updates: vendor. To get them, install all updates.", found.Warnings);

        var planned = (await container.Patch("--dry-run")).Succeeded();
        var applied = (await container.Patch("--plan", planned.Fingerprint)).Succeeded();
        Assert.Equal(
            ["excluded", "heir", "lab-db", "lab-slow", "lab-web", "vendor"], applied.Packages.Select(package => package.Name).Order());
        Assert.Equal(["gone"], applied.Removed);
        Assert.Contains(applied.Warnings, warning => warning.Contains(": broken.", StringComparison.Ordinal));
    }

    [Long]
    [Theory]
    [MemberData(nameof(RpmFamilies))]
    public async Task The_fix_after_a_held_version_is_installed(string family)
    {
        var container = await Prepared(
            family, "pack old app 1; pack repo app 2; pack repo app 3; pack old db 1; pack repo db 2; publish app-2 app-3 db-2");

        var run = await container.PatchAfter("export NANNY_HELD_VERSIONS=app=2-1,db=2-1", "--security-only", "--exclude", "app,db");

        Assert.Equal(["app 1-1 3-1"], run.Succeeded().Changes);
    }

    [Long]
    [Theory]
    [MemberData(nameof(RpmFamilies))]
    public async Task A_fix_that_an_earlier_ring_has_not_tested_is_not_left_open(string family)
    {
        var container = await Prepared(family, "pack old app 1; pack repo app 2; pack repo app 3; publish app-2 app-3");

        var found = (await container.PatchAfter("export NANNY_VERSIONS=app=2-1", "--security-only")).Succeeded();

        Assert.Empty(found.SecurityLeftOpen);
        Assert.Equal(["app 1-1 2-1"], found.Changes);
    }

    [Long]
    [Theory]
    [MemberData(nameof(RpmFamilies))]
    public async Task A_fix_behind_a_repository_of_higher_priority_is_said_to_be_hidden(string family)
    {
        var container = await Prepared(family, """
            pack old app 1; pack bare app 1; pack repo app 2; publish app-2; add_bare; echo priority=1 >>$sources/bare.repo
            """);

        var gap = Assert.Single((await container.Patch("--dry-run")).Succeeded().Gaps);

        Assert.Equal("security-fix-hidden", gap.Code);
        Assert.Contains(": app.", gap.Message, StringComparison.Ordinal);
    }

    [Long]
    [Theory]
    [InlineData("dnf", "*updateinfo* | *advisory*")]
    [InlineData("zypper", "*list-patches*")]
    public async Task Advisories_that_cannot_be_read_make_every_update_unknown(string family, string call)
    {
        var container = await lab.Container(family);
        await container.Intercept(call, "echo Error: no >&2; exit 1");

        var found = (await container.Patch("--dry-run")).Succeeded();

        Assert.Equal(["lab-db unknown", "lab-slow unknown", "lab-tls unknown", "lab-web unknown"], found.Markings);
        (await container.Patch("--security-only")).Failed($"{family}-failed");
    }

    [Long]
    [Fact]
    public async Task The_advisories_of_a_repositorys_former_address_do_not_count()
    {
        var container = await Prepared(
            "dnf", "cp -r /srv/repo /srv/bare; rm -r /srv/bare/repodata; createrepo_c -q /srv/bare; dnf -q makecache");
        await container.Run("sed -i s,/srv/repo,/srv/bare, /etc/yum.repos.d/lab.repo");
        (await container.Patch("--dry-run", "--security-only")).Failed("no-advisories");

        await container.Run("sed -i s,/srv/bare,/srv/repo, /etc/yum.repos.d/lab.repo");
        Assert.Equal(["lab-tls security"], (await container.Patch("--dry-run", "--security-only")).Succeeded().Markings);
    }

    [Long]
    [Fact]
    public async Task A_package_of_two_architectures_is_a_fix_in_both_and_not_kept_back()
    {
        var container = await Prepared("dnf", """
            for target in x86_64 i686; do TARGET=$target pack old lib 1; TARGET=$target pack repo lib 2; done
            TARGET=x86_64 publish lib-2
            """);

        var found = (await container.Patch("--dry-run", "--exclude", "lab-*")).Succeeded();

        Assert.Equal(["lib.i686 security", "lib.x86_64 security"], found.Markings);
        Assert.Empty(found.KeptBack);
    }

    [Long]
    [Fact]
    public async Task Of_a_rolling_openSUSE_nothing_is_known_and_a_check_lists_what_an_update_would_not_do()
    {
        var container = await Prepared("zypper", """
            sed -i 's/^ID=.*/ID=opensuse-tumbleweed/' /etc/os-release
            pack old app 1; pack old rival 1; pack repo rival 1; pack repo app 2 'Conflicts: rival'; publish lab-tls-3.0.13
            """);

        var found = (await container.Patch("--dry-run")).Succeeded();

        Assert.Contains("lab-tls unknown", found.Markings);
        Assert.All(found.Packages, package => Assert.True(package.SecurityUnknown));
        Assert.Contains(found.Warnings, warning => warning.StartsWith("These updates cannot be installed as", StringComparison.Ordinal));
        (await container.Patch()).Failed("broken-dependencies");
    }

    [Long]
    [Theory]
    [MemberData(nameof(RpmFamilies))]
    public async Task Without_the_distributions_own_repository_no_fix_arrives(string family)
    {
        var container = await Prepared(family, "pack old glibc 1; publish lab-tls-3.0.13");
        Assert.Equal("no-security-archive", Assert.Single((await container.Patch("--dry-run")).Succeeded().Gaps).Code);

        await container.Run($"{Tools}\npack repo glibc 1; publish lab-tls-3.0.13");
        Assert.Empty((await container.Patch("--dry-run")).Succeeded().Gaps);

        // The release as it was first published, without its updates.
        await container.Run(
            "rm -r /srv/repo/repodata; createrepo_c -q /srv/repo; sed -i 's/^.lab.$/[fedora]/' /etc/yum.repos.d/lab.repo || true");
        Assert.Equal("no-security-archive", Assert.Single((await container.Patch("--dry-run")).Succeeded().Gaps).Code);
    }

    [Long]
    [Theory]
    [InlineData("dnf", "rocky-release", "9.5", null)]
    [InlineData("dnf", "rocky-release", "10.0", "Write 9 as")]
    [InlineData("zypper", "openSUSE-release", "9.5", "Write 9.4 as")]
    public async Task A_repository_of_the_next_release_is_refused_by_name(string family, string package, string version, string? advice)
    {
        var container = await Prepared(family, $"pack repo {package} {version} 'Provides: /bin/sh'; publish lab-tls-3.0.13");

        var run = await container.Patch();

        if (advice is null)
        {
            run.Succeeded();
            return;
        }

        Assert.Matches($"^The repository lab .*{advice}", run.Failed("release-mismatch").Error!.Message);
        Assert.Contains("lab-tls 3.0.2-1", await container.Versions());
    }

    [Long]
    [Theory]
    [InlineData("dnf", "rocky-release")]
    [InlineData("zypper", "openSUSE-release")]
    public async Task A_lock_on_the_release_package_lets_no_next_release_in(string family, string package)
    {
        var container = await Prepared(
            family, $"pack repo {package} 10.0 'Provides: /bin/sh'; publish lab-tls-3.0.13; {Hold(family, package)}");

        (await container.Patch()).Failed("release-mismatch");

        if (family is "dnf")
        {
            await container.Run("echo includepkgs=lab-tls >>/etc/yum.repos.d/lab.repo");
            Assert.Equal("lab-tls", Assert.Single((await container.Patch("--dry-run")).Succeeded().Packages).Name);
        }
    }

    [Long]
    [Fact]
    public async Task Pacman_says_when_no_fix_arrives()
    {
        var container = await Prepared("pacman", "pack old glibc 1; pack old app 1; pack repo app 2; publish");
        Assert.Equal("no-security-archive", Assert.Single((await container.Patch("--dry-run")).Succeeded().Gaps).Code);

        await container.Run($"{PacmanTools}\npack repo glibc 1; publish");
        Assert.Empty((await container.Patch("--dry-run")).Succeeded().Gaps);

        await container.Run("""
            day=/srv/repos/2024/03/30/core; mkdir -p $day; cp -L /srv/repo/lab.db $day/core.db; chmod -R a+rX /srv/repos
            printf '[core]\nServer = file://%s\n' $day >>/etc/pacman.conf
            """);
        Assert.Equal("security-fix-hidden", Assert.Single((await container.Patch("--dry-run")).Succeeded().Gaps).Code);
    }

    [Long]
    [Fact]
    public async Task Pacman_replaces_a_package_and_lists_what_is_pending_where_one_update_stops_all()
    {
        var container = await Prepared("pacman", """
            pack old gone 1; pack repo heir 1 'replaces = gone\nconflict = gone'
            pack old own 1 'depend = lab-tls=3.0.2'; publish
            """);
        Assert.Contains("lab-tls 3.0.2-1 3.0.13-1", (await container.Patch("--dry-run")).Succeeded().Changes);
        (await container.Patch()).Failed("broken-dependencies");

        await container.Run("pacman -R --noconfirm own");
        Assert.Equal(["gone"], (await container.Patch()).Succeeded().Removed);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true, Traits = [TestSize.Trait, TestSize.Long])]
    public async Task Pacmans_cache_is_left_as_it_was_unless_paccache_looks_after_it(bool hasPaccache)
    {
        var container = await lab.Container("pacman");
        await container.Run($"""
            mkdir -p /var/cache/pacman/pkg /etc/pacman.d/hooks; cd /var/cache/pacman/pkg
            cp /srv/repo/lab-db-* .; touch lab-web-1.18.0-1-any.pkg.tar.gz
            {(hasPaccache ? "echo 'Exec = /usr/bin/paccache -rk2' >/etc/pacman.d/hooks/clean" : "")}
            """);

        (await container.Patch("--exclude", "lab-slow,lab-web")).Succeeded();

        string[] left = hasPaccache ? ["lab-db-8.0.35", "lab-tls-3.0.13", "lab-web-1.18.0"] : ["lab-db-8.0.35", "lab-web-1.18.0"];
        Assert.Equal(string.Concat(left.Select(name => $"{name}-1-any.pkg.tar.gz\n")), await container.Run("ls /var/cache/pacman/pkg"));
    }

    [Long]
    [Theory]
    [InlineData("dnf", "*makecache*")]
    [InlineData("dnf", "*--disableplugin*check-update*")]
    [InlineData("dnf", "*updateinfo* | *advisory*")]
    [InlineData("dnf", "*--downloadonly*")]
    [InlineData("zypper", "*refresh")]
    [InlineData("zypper", "*list-patches*")]
    [InlineData("pacman", "*-Sy")]
    [InlineData("pacman", "*-Q")]
    [InlineData("pacman", "-Qu*")]
    public async Task A_package_manager_that_is_killed_is_said_to_be(string family, string call)
    {
        var container = await lab.Container(family);
        await container.Intercept(call, "kill -KILL $$");

        Assert.Contains("too little memory", (await container.Patch()).Failed("killed").Error!.Message, StringComparison.Ordinal);
    }

    [Long]
    [Theory]
    [InlineData("dnf", "s|file:///srv|http://127.0.0.1:8000|", "/etc/yum.repos.d/lab.repo")]
    [InlineData("zypper", "s|dir:///srv|http://127.0.0.2:8000|", "/etc/zypp/repos.d/lab.repo")]
    [InlineData("pacman", "s|file:///srv|http://127.0.0.1:8000|", "/etc/pacman.conf")]
    public async Task The_machines_proxy_is_used_and_its_password_is_not_printed(string family, string change, string file)
    {
        var container = await lab.Container(family);
        await container.Run($"sed -i '{change}' {file}; echo 'HTTP_PROXY=\"http://me:s3cret@127.0.0.1:port\"' >/etc/environment");

        var run = await container.Patch("--dry-run");

        Assert.Contains("me:***@127.0.0.1:port", run.Failed("repository-unreachable").Error!.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", run.Log + run.Text, StringComparison.Ordinal);
    }

    [Long]
    [Fact]
    public async Task Versions_are_in_the_order_that_rpm_gives_them()
    {
        var container = await lab.Container("dnf");
        var script = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "Scripts", "rpm.sh"));

        var differences = await container.Run($$"""
            {{script}}
            versions='1-1 1-2 1-10 01-1 1.0-1 1.0a-1 1.a-1 1.0.1-1 1_0-1 1.0~rc1-1 1.0~rc2-1 1.0^git1-1 1.10-1 1.9-1 1e3-1 1:0.1-1 0:1-1
                1-1.el9 1-1.el9_4 1-1.el9_4.2 1-1.el10 1.A-1 20240101000000000001-1 20240101000000000002-1'
            for a in $versions; do for b in $versions; do echo "$a $b"; done; done >/tmp/pairs
            rpm --eval '%{lua: for line in io.lines("/tmp/pairs") do
                print(line .. " " .. rpm.vercmp(line:match("(%S+) (%S+)")) .. "\n") end}' \
                | LC_ALL=C awk "$version_functions"'
                    NF { pairs++; order = compare($1, $2); if ((order > 0) - (order < 0) != $3) print }
                    END { print pairs " pairs" }'
            """);

        Assert.Equal("576 pairs\n", differences);
    }

    private static string Hold(string family, string name) =>
        family is "dnf" ? $"echo excludepkgs={name} >>/etc/dnf/dnf.conf" : $"zypper addlock {name}";

    [Long]
    [Theory]
    [InlineData("dnf")]
    [InlineData("zypper")]
    [InlineData("pacman")]
    public async Task An_edited_unit_is_copied_before_its_package_overwrites_it(string family)
    {
        const string Units = "/usr/lib/systemd/system";
        var container = await Prepared(family, $"""
            for name in edited plain; do for version in old:1 repo:2; do
                mkdir -p /tmp/$version/$name{Units}; echo $version >/tmp/$version/$name{Units}/$name.service
                FILES=/tmp/$version/$name pack $(echo $version | sed "s/:/ $name /")
            done; done
            publish edited-2; echo Group=media >{Units}/edited.service
            """);

        var found = (await container.Patch("--exclude", "lab-*")).Succeeded();

        Assert.Equal("unit-overwritten", Assert.Single(found.Notices).Code);
        Assert.Equal("Group=media\nrepo:2\n", await container.Run($"cat /var/backups/edited-units/* {Units}/edited.service"));
    }

    private async Task<FamilyContainer> Prepared(string family, string commands)
    {
        var container = await lab.Container(family);
        await container.Run($"set -e\n{(family is "pacman" ? PacmanTools : Tools)}\n{commands}");
        return container;
    }

    /// <summary>
    /// <c>pack old|repo|bare NAME VERSION [TAGS]</c> builds a package, with the files in the directory <c>FILES</c>.
    /// <c>publish FIX...</c> installs the old ones, and gives the repository a security advisory for each NAME-VERSION. <c>add_bare</c>
    /// adds a repository without advisories.
    /// </summary>
    private const string Tools = """
        sources=/etc/yum.repos.d; [ -e $sources/lab.repo ] || sources=/etc/zypp/repos.d
        pack() {
            printf 'Name: %s\nVersion: %s\nRelease: 1\nSummary: x\nLicense: none\n%b\n%%description\nx\n%%files\n' \
                "$2" "$3" "${4:-}" >/tmp/x.spec
            [ -z "${FILES:-}" ] || { find $FILES -type f -printf '/%P\n'; echo %install; echo "cp -r $FILES/. %buildroot"; } >>/tmp/x.spec
            rpmbuild --quiet -bb --target ${TARGET:-noarch} --define "_rpmdir /srv/$1" \
                --define '_build_name_fmt %%{NAME}-%%{VERSION}.%%{ARCH}.rpm' /tmp/x.spec
        }
        publish() {
            [ ! -d /srv/old ] || { rpm -i /srv/old/*.rpm; rm -r /srv/old; }
            for fix in "$@"; do
                echo "<update from='x' status='stable' type='security' version='1'><id>FIX-$fix</id><title>t</title><pkglist><collection>"
                echo "<package name='${fix%-*}' version='${fix##*-}' release='1' epoch='0' arch='${TARGET:-noarch}'/>"
                echo "</collection></pkglist></update>"
            done | sed '1s/^/<updates>/; $s,$,</updates>,' >/root/updateinfo.xml
            rm -r /srv/repo/repodata; createrepo_c -q /srv/repo
            modifyrepo_c --mdtype=updateinfo /root/updateinfo.xml /srv/repo/repodata
        }
        add_bare() {
            createrepo_c -q /srv/bare
            sed 's|lab\]|bare]|; s|=Lab|=Bare|; s|/srv/repo|/srv/bare|' $sources/lab.repo >$sources/bare.repo
        }
        """;

    /// <summary><c>pack</c> and <c>publish</c> for pacman.</summary>
    private const string PacmanTools = """
        pack() {
            mkdir -p /srv/$1
            printf 'pkgname = %s\npkgver = %s-1\narch = any\nsize = 1\n%b\n' "$2" "$3" "${4:-}" >/tmp/.PKGINFO
            [ -z "${FILES:-}" ] || (cd $FILES; bsdtar -czf .MTREE --format=mtree --options=sha256 usr)
            tar -C /tmp -czf "/srv/$1/$2-$3-1-any.pkg.tar.gz" .PKGINFO ${FILES:+-C $FILES .MTREE usr}
        }
        publish() {
            [ ! -d /srv/old ] || { pacman -U --noconfirm /srv/old/*; rm -r /srv/old; }
            repo-add -q /srv/repo/lab.db.tar.gz /srv/repo/*.pkg.tar.gz
        }
        """;
}
