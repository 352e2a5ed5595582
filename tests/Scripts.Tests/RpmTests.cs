using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Scripts.Tests;

/// <summary>More than a newer version, in the families of rpm: kernels side by side, patches that want a restart, damage.</summary>
[Collection(nameof(FamilyLab))] // they share its containers, and each test begins by resetting its own
public sealed class RpmTests(FamilyLab lab)
{
    [Fact]
    [Long]
    public async Task The_oldest_kernel_goes_for_a_new_one_and_with_it_what_was_built_for_it()
    {
        var container = await lab.Container("dnf");
        await container.Run($$"""
            {{Pack}}
            kernel() { pack "$1" kernel-core "$2" "Provides: installonlypkg(kernel)
            Provides: kernel-uname-r = $2-1.x86_64" "/lib/modules/$2/vmlinuz"; }
            for version in 6.8.5 6.9.1 6.11.4; do kernel /tmp/old $version; done
            pack /tmp/old kmod-lab-6.8.5 1 'Requires: kernel-uname-r = 6.8.5-1.x86_64' /lib/modules/6.8.5/lab.ko
            kernel /srv/repo 6.13.6
            for one in kernel-core-6.8.5 kernel-core-6.9.1 kernel-core-6.11.4 kmod-lab-6.8.5-1; do rpm -i /tmp/old/$one.rpm; sleep 1; done
            rm -r /srv/repo/repodata; createrepo_c -q /srv/repo
            """);
        var planned = (await container.Patch("--dry-run")).Succeeded();
        Assert.Contains("kernel-core 6.11.4-1 6.13.6-1", planned.Changes);
        Assert.Equal(["kmod-lab-6.8.5"], planned.Removed);

        var applied = (await container.Patch("--plan", planned.Fingerprint)).Succeeded();
        Assert.Equal(planned.Changes, applied.Changes);
        Assert.Equal(["kmod-lab-6.8.5"], applied.Removed);
        Assert.Equal("6.11.4\n6.13.6\n6.9.1\n", await container.Run("rpm -q --qf '%{VERSION}\\n' kernel-core | sort"));
        Assert.Empty((await container.Patch("--dry-run")).Succeeded().Packages);
    }

    [Fact]
    [Long] // many runs of dnf; AptOptionTests has a newer kernel with apt
    public async Task A_machine_with_a_newer_kernel_wants_a_restart_and_one_whose_kernel_nobody_knows_cannot_tell()
    {
        var container = await lab.Container("dnf", isMachine: true);
        Assert.Null((await container.PatchAsMachine("--dry-run")).Succeeded().RebootRequired);
        await container.Run($"{Pack}\npack /tmp/any linux 1 'Provides: kernel = 1' /boot/linux; rpm -i /tmp/any/*.rpm");
        Assert.True((await container.PatchAsMachine("--dry-run")).Succeeded().RebootRequired);
        await container.Run($$"""
            {{Pack}}
            pack /tmp/new kernel-default "$(uname -r | tr - _)" '' "/lib/modules/$(uname -r)/modules.builtin"; rpm -i /tmp/new/*.rpm
            """);
        Assert.False((await container.PatchAsMachine("--dry-run")).Succeeded().RebootRequired);
        await container.Run($$"""
            {{Pack}}
            sleep 1; pack /tmp/newer kernel-default 99 '' /lib/modules/99-1-default/modules.builtin; rpm -i /tmp/newer/*.rpm
            """);
        Assert.True((await container.PatchAsMachine("--dry-run")).Succeeded().RebootRequired);
        Assert.False((await container.Patch("--dry-run")).Succeeded().RebootRequired); // a container has no kernel of its own
    }

    [Theory]
    [InlineData("dnf", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("zypper")]
    public async Task A_database_whose_index_is_damaged_is_rebuilt_before_an_update(string family)
    {
        var container = await lab.Container(family);
        await container.Run($"{Database}\ndd if=/dev/urandom of=$file bs=4096 seek=2 count=6 conv=notrunc 2>/dev/null");
        var found = (await container.Patch("--dry-run")).Failed("database-damaged");
        Assert.Contains("malformed", found.Error!.Message, StringComparison.Ordinal);
        var applied = (await container.Patch()).Succeeded();
        Assert.Equal(4, applied.Packages.Count);
        var warning = Assert.Single(applied.Warnings);
        Assert.StartsWith("rpm's database could not be read and was rebuilt first.", warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("dnf")]
    [InlineData("zypper", Traits = [TestSize.Trait, TestSize.Long])]
    public async Task A_rings_version_is_installed_though_there_is_a_newer_one(string family)
    {
        var container = await lab.Container(family);
        await container.Run($"{Pack}\npack /srv/repo lab-web 2.0 '' /usr/share/web; rm -r /srv/repo/repodata; createrepo_c -q /srv/repo");
        var applied = (await container.PatchAfter("export NANNY_VERSIONS=lab-web=1.24.0-1")).Succeeded();
        Assert.Contains("lab-web 1.18.0-1 1.24.0-1", applied.Changes);
        Assert.Equal(["lab-web 1.24.0-1 2.0-1"], (await container.Patch("--dry-run")).Succeeded().Changes);
    }

    [Theory]
    [InlineData("dnf", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("zypper")]
    public async Task A_pending_update_names_the_CVE_numbers_of_its_advisory(string family)
    {
        var container = await lab.Container(family);
        const string Reference = """<references><reference href="x" id="CVE-2026-12345" type="cve" title="t"/></references><pkglist>""";
        await Advise(container, Patch("SEC-1", "security", "lab-tls-3.0.13").Replace("<pkglist>", Reference, StringComparison.Ordinal));
        var found = (await container.Patch("--dry-run")).Succeeded();
        var named = Assert.Single(found.Packages, one => one.Cves is not null);
        Assert.Equal(("lab-tls", "CVE-2026-12345"), (named.Name, Assert.Single(named.Cves!)));
        Assert.Equal(["lab-tls 3.0.13-1 CVE-2026-12345 critical"], found.Fixes);
        Assert.True(found.List.System.HasAdvisories);
    }

    [Long]
    [Theory]
    [InlineData("dnf")]
    [InlineData("dnf5")]
    public async Task Dnf_installs_an_update_with_a_new_dependency_even_if_colors_are_forced(string family)
    {
        var container = await lab.Container(family);
        await container.Run($"""
            {Pack}
            pack /srv/repo lab-web 2 'Requires: newlib' /usr/share/web; pack /srv/repo newlib 1 '' /usr/share/newlib
            rm -r /srv/repo/repodata; createrepo_c -q /srv/repo; echo color=always >>/etc/dnf/dnf.conf
            """);

        var run = await container.Patch("--exclude", "lab-db,lab-slow,lab-tls");

        Assert.Equal(["lab-web 1.18.0-1 2-1", "newlib - 1-1"], run.Succeeded().Changes);
        Assert.Equal(["lab-db", "lab-slow", "lab-tls"], run.Document.Held.Select(held => held.Name));
        Assert.DoesNotContain('\e', run.Log);
    }

    [Long]
    [Fact] // The new version is installed, but the old one stays beside it.
    public async Task A_noncritical_script_error_of_dnf_5_does_not_hide_a_critical_one()
    {
        var container = await lab.Container("dnf5");
        await container.Run($"""
            {Pack}
            pack /tmp/old app 1 '' /usr/share/app "$(printf 'true\n%%preun\nexit 1')"; rpm -i /tmp/old/*.rpm; sleep 1
            pack /srv/repo app 2 '' /usr/share/app 'exit 1'; rm -r /srv/repo/repodata; createrepo_c -q /srv/repo
            """);

        (await container.Patch()).Failed("hook-failed");
    }

    [Long]
    [Fact] // Its advisories refer to Bugzilla, so dnf finds no CVE in them.
    public async Task Fedora_has_security_updates_but_is_not_covered_for_vulnerabilities()
    {
        var container = await lab.Container("dnf5");
        await container.Run($"{Pack}\npack /tmp/old fedora-release-common 43 '' /usr/share/fedora; rpm -i /tmp/old/*.rpm");
        const string Bug = """<references><reference href="x" id="1" type="bugzilla" title="CVE-2026-12345 tls"/></references><pkglist>""";
        await Advise(container, Patch("FEDORA-1", "security", "lab-tls-3.0.13").Replace("<pkglist>", Bug, StringComparison.Ordinal));

        var before = (await container.Patch("--dry-run")).Succeeded();
        var after = (await container.Patch()).Succeeded();

        Assert.Contains("lab-tls security", before.Markings);
        Assert.Equal((false, false), (before.List.System.HasAdvisories, after.List.System.HasAdvisories));
    }

    [Long]
    [Fact] // CentOS Stream with EPEL
    public async Task Advisories_of_another_repository_say_nothing_of_a_system_whose_own_has_none()
    {
        var container = await lab.Container("dnf");
        await container.Run("""
            mkdir /srv/bare; createrepo_c -q /srv/bare
            printf '[baseos]\nname=BaseOS\nbaseurl=file:///srv/bare\ngpgcheck=0\n' >/etc/yum.repos.d/baseos.repo
            """);
        await Advise(container, Closing(1, "lab-tls-3.0.13"));

        Assert.False((await container.Patch("--dry-run")).Succeeded().List.System.HasAdvisories);
    }

    [Long]
    [Theory]
    [InlineData("dnf", "echo exclude=lab-tls >>/etc/dnf/dnf.conf")]
    [InlineData("zypper", "zypper -q addlock lab-tls")]
    public async Task The_list_has_the_fixes_that_an_installation_leaves_and_whose_each_package_is(string family, string hold)
    {
        var container = await lab.Container(family);
        await container.Run($"{Pack}\npack /tmp/old tool 2 'Vendor: Somebody\nEpoch: 3' /usr/share/tool; rpm -i /tmp/old/*.rpm; {hold}");
        await Advise(container, Closing(1, "lab-tls-3.0.13"), Closing(2, "lab-web-1.24.0"), Closing(3, "lab-db-8.0.35"));

        var found = (await container.Patch("--exclude", "lab-web")).Succeeded();

        Assert.Equal(["lab-tls 3.0.13-1 CVE-2026-1001 critical", "lab-web 1.24.0-1 CVE-2026-1002 critical"], found.Fixes);
        Assert.Equal(["lab-tls"], found.List.Packages.Where(package => package.IsHeld).Select(package => package.Name));
        Assert.Equal(
            [new("tool", "3:2-1", "tool", "3:2-1", PackageOrigin.Other)],
            found.List.Packages.Where(package => package.Origin is not PackageOrigin.Distribution));
        var check = await container.Patch("--dry-run", "--security-only", "--exclude", "lab-tls");
        Assert.Equal(found.Installed, check.Succeeded().Installed);

        await container.Run("rm -r /srv/repo/repodata; createrepo_c -q /srv/repo");
        Assert.False((await container.Patch("--dry-run")).Succeeded().List.System.HasAdvisories);
    }

    [Long]
    [Theory]
    [InlineData("dnf")]
    [InlineData("zypper")]
    public async Task The_list_has_the_fixes_of_a_kernel_that_is_installed_and_does_not_run(string family)
    {
        var container = await lab.Container(family, isMachine: true);
        var running = (await container.Run($$"""
            {{Pack}}
            kernel() { pack /srv/repo kernel-core "$1" "Provides: installonlypkg(kernel)
            Provides: multiversion(kernel)" "/boot/vmlinuz-$2"; mkdir -p "/lib/modules/$2"; rpm -i "/srv/repo/kernel-core-$1.rpm"; }
            kernel 1 "$(uname -r)"; kernel 2 2-1.noarch; uname -r
            """)).Trim();
        await Advise(container, Closing(1, "kernel-core-1"), Closing(2, "kernel-core-2"));

        var found = (await container.PatchAsMachine("--dry-run")).Succeeded();

        Assert.Equal([running, "2-1.noarch"], found.List.Packages.Select(package => package.Kernel).OfType<string>());
        Assert.Equal(["kernel-core 2-1 CVE-2026-1002 critical"], found.Fixes);
    }

    [Long]
    [Theory]
    [InlineData("dnf")]
    [InlineData("zypper")]
    public async Task The_list_says_whether_a_kernel_of_other_makers_is_offered(string family)
    {
        var container = await lab.Container(family);
        await container.Run($$"""
            {{Pack}}
            kernel() { pack "$1" "$2" "$3" 'Vendor: Somebody' "/lib/modules/$3-1.noarch/vmlinuz"; }
            kernel /tmp/old kernel-gone 6.1.5; kernel /tmp/old kernel-ml 6.9.1; kernel /srv/repo kernel-ml 6.10.2
            rpm -i /tmp/old/*.rpm; rm -r /srv/repo/repodata; createrepo_c -q /srv/repo
            """);

        var list = (await container.Patch("--dry-run")).Succeeded().List;

        Assert.Equal([new("6.1", null), new KernelOffer("6.9", "6.10.2-1")], list.KernelOffers);
    }

    [Fact]
    public async Task A_database_that_lost_packages_is_not_replaced_by_a_smaller_one()
    {
        var container = await lab.Container("dnf");
        await container.Run($"""
            {Database}
            python3 -c "import sqlite3
            db = sqlite3.connect('$file')
            db.execute('update Packages set blob = zeroblob(1) where hnum = 2')
            db.commit()"
            """);
        for (var run = 0; run < 2; run++)
        {
            (await container.Patch()).Failed("database-damaged");
        }

        Assert.Equal("", await container.Run("ls -d /var/lib/rpm.damaged-* 2>/dev/null || true"));
    }

    [Theory]
    [InlineData("dnf", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("zypper")]
    public async Task A_question_that_rpm_does_not_answer_is_no_damaged_database(string family)
    {
        var container = await lab.Container(family);
        await container.Run("""
            mv /usr/bin/rpm /usr/bin/rpm.real
            printf '#!/bin/sh\ncase $* in *-qa*) kill -KILL $$ ;; esac\nexec rpm.real "$@"\n' >/usr/bin/rpm; chmod 755 /usr/bin/rpm
            """);
        (await container.Patch()).Failed("killed");
    }

    [Theory]
    [InlineData("dnf", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("zypper")]
    public async Task A_small_file_system_below_the_root_is_named_where_a_package_does_not_fit_in(string family)
    {
        var container = await lab.Container(family);
        await container.Run($"""
            {Pack}
            pack /tmp/old app 1 '' /mnt/small/version; rpm -i /tmp/old/app-1.rpm
            SIZE=3M pack /srv/repo app 2 '' /mnt/small/version
            rm -r /srv/repo/repodata; createrepo_c -q /srv/repo
            """);
        var failed = await container.PatchAfter("mount -t tmpfs -o size=1m small /mnt/small");
        Assert.Contains("/mnt/small", failed.Failed("no-space").Error!.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Long] // FamilyTests has an ordinary security patch
    public async Task A_security_patch_that_wants_a_restart_is_no_less_a_security_patch()
    {
        var container = await lab.Container("zypper");
        await Advise(container, Patch("SEC-1", "security", "lab-tls-3.0.13", "<reboot_suggested>True</reboot_suggested>"));
        var all = (await container.Patch("--dry-run")).Succeeded();
        Assert.Equal(["lab-tls"], all.Packages.Where(package => package.Security).Select(package => package.Name));
        Assert.Equal(["lab-tls 3.0.2-1 3.0.13-1"], (await container.Patch("--dry-run", "--security-only")).Succeeded().Changes);
        var applied = (await container.Patch("--security-only")).Succeeded();
        Assert.Equal(["lab-tls 3.0.2-1 3.0.13-1"], applied.Changes);
        Assert.True(applied.RebootRequired);
        Assert.Contains("0 patches needed", await container.Run("zypper -n patch-check --with-optional"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("<reboot_suggested>True</reboot_suggested>")] // zypper's code for a restart hides the one for more to come
    public async Task What_zypper_installs_after_itself_is_in_the_plan_and_nothing_else_is_installed(string also)
    {
        var container = await lab.Container("zypper");
        var stack = Patch("STACK-1", "security", "lab-db-8.0.35", "<restart_suggested>True</restart_suggested>" + also);
        await Advise(container, stack, Patch("SEC-1", "security", "lab-tls-3.0.13"));
        var planned = (await container.Patch("--dry-run", "--security-only")).Succeeded();
        Assert.Equal(["lab-db 8.0.32-1 8.0.35-1", "lab-tls 3.0.2-1 3.0.13-1"], planned.Changes);
        var applied = (await container.Patch("--security-only", "--plan", planned.Fingerprint)).Succeeded();
        Assert.Equal(planned.Changes, applied.Changes);
        Assert.Contains("zypper itself was updated first, and then the rest.", applied.Warnings);
    }

    [Fact]
    public async Task Zypper_keeps_all_its_settings_wherever_they_stand()
    {
        var container = await lab.Container("zypper");
        // What reads them is put in zypper's place: releases before libzypp 17.38 read one file alone.
        await container.Run("""
            rm -f /etc/zypp/zypp.conf; mkdir -p /usr/etc/zypp/zypp.conf.d /etc/zypp/zypp.conf.d /run/zypp/zypp.conf.d
            printf '[main]\nmultiversion = provides:multiversion(kernel)\nsolver.onlyRequires = false\n' >/usr/etc/zypp/zypp.conf
            printf '[main]\nsolver.onlyRequires = true\n' >/etc/zypp/zypp.conf.d/50-mine.conf
            printf '[main]\nlock_timeout = 7\n' >/usr/etc/zypp/zypp.conf.d/10-vendor.conf
            printf '[main]\nlock_timeout = 8\n' >/run/zypp/zypp.conf.d/10-vendor.conf
            mv /usr/bin/zypper /usr/bin/zypper.real
            printf '#!/bin/sh\ncp "$ZYPP_CONF" /seen.conf\nexec zypper.real "$@"\n' >/usr/bin/zypper; chmod 755 /usr/bin/zypper
            """);
        (await container.Patch("--dry-run", "--exclude", "lab-web")).Succeeded();
        var settings = (await container.Run("cat /seen.conf")).Split('\n')
            .Where(line => line.Contains('=', StringComparison.Ordinal))
            .Select(line => line.Split('=', 2, StringSplitOptions.TrimEntries))
            .GroupBy(pair => pair[0])
            .ToDictionary(pairs => pairs.Key, pairs => pairs.Last()[1]); // as zypper reads them
        Assert.Equal("provides:multiversion(kernel)", settings["multiversion"]);
        Assert.Equal("true", settings["solver.onlyRequires"]);
        Assert.Equal("8", settings["lock_timeout"]);
        Assert.StartsWith("/tmp/", settings["locksfile.path"], StringComparison.Ordinal);
        Assert.Equal(5, settings.Count);
    }

    [Theory]
    [InlineData("dnf", "touch /run/ostree-booted; install -m 755 /dev/null /usr/bin/rpm-ostree", "rpm-ostree upgrade")]
    [InlineData("pacman", "sed -i s/^ID=.*/ID=steamos/ /etc/os-release", "steamos-update")]
    [InlineData("zypper", "sed -i s/^ID=.*/ID=opensuse-microos/ /etc/os-release", "transactional-update",
        Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("dnf", "mount --bind /usr /usr; mount -o remount,bind,ro /usr", "bootc upgrade", "bootc",
        Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(
        "zypper", "mount -t tmpfs -o size=1g tmpfs /tmp; mount -o remount,bind,ro /", "transactional-update", "transactional-update")]
    public async Task A_system_that_is_an_image_is_left_alone_and_what_updates_it_is_named(
        string family, string image, string updater, string? command = null)
    {
        var container = await lab.Container(family);
        var before = command is null ? "" : $"install -m 755 /dev/null /usr/bin/{command}; ";
        var refused = await container.PatchAfter(before + image, "--dry-run");
        Assert.Contains(updater, refused.Failed("image-based").Error!.Message, StringComparison.Ordinal);
    }

    /// <summary>Replaces what the repository says of its packages by these patches.</summary>
    private static Task<string> Advise(FamilyContainer container, params string[] patches) => container.Run($"""
        cat >/root/updateinfo.xml <<'END'
        <updates>{string.Concat(patches)}</updates>
        END
        rm -r /srv/repo/repodata; createrepo_c -q /srv/repo
        modifyrepo_c --mdtype=updateinfo /root/updateinfo.xml /srv/repo/repodata >/dev/null
        """);

    private static string Patch(string id, string type, string package, string wants = "")
    {
        var (name, version) = (package[..package.LastIndexOf('-')], package[(package.LastIndexOf('-') + 1)..]);
        return $"""
            <update from="x" status="stable" type="{type}" version="1"><id>{id}</id><title>t</title>
            <issued date="2026-01-05 10:00:00"/><severity>Critical</severity><description>d</description>{wants}
            <pkglist><collection><name>lab</name><package name="{name}" version="{version}" release="1" epoch="0" arch="noarch">
            <filename>{package}-1.noarch.rpm</filename>{wants}</package></collection></pkglist></update>
            """;
    }

    private static string Closing(int number, string package) => Patch($"SEC-{number}", "security", package)
        .Replace("<title>t<", "<title>Security update for the Linux Kernel<", StringComparison.Ordinal)
        .Replace(
            "<pkglist>",
            $"""<references><reference href="x" id="CVE-2026-100{number}" type="cve" title="t"/></references><pkglist>""",
            StringComparison.Ordinal);

    /// <summary>Sets <c>file</c> to the one file that rpm's database then is.</summary>
    private const string Database = "file=$(rpm --eval '%{_dbpath}')/rpmdb.sqlite; rm -f $file-wal $file-shm";

    /// <summary><c>pack DIRECTORY NAME VERSION TAGS FILE [SCRIPT]</c> builds a package of one file (of SIZE) and what runs at the end.</summary>
    internal const string Pack = """
        pack() {
            printf '%s\n' "Name: $2" "Version: $3" 'Release: 1' 'Summary: x' 'License: none' 'BuildArch: noarch' \
                "$(printf '%s' "$4" | sed 's/^ *//')" '%description' x '%install' \
                "mkdir -p \"%{buildroot}${5%/*}\"" "echo $3 >\"%{buildroot}$5\"" "truncate -s ${SIZE:-+0} \"%{buildroot}$5\"" >/tmp/x.spec
            [ -z "${6:-}" ] || printf '%%post\n%s\n' "$6" >>/tmp/x.spec
            printf '%%files\n"%s"\n' "$5" >>/tmp/x.spec
            rpmbuild --quiet -bb --define '__os_install_post %{nil}' --define "_rpmdir $1" \
                --define '_build_name_fmt %%{NAME}-%%{VERSION}.rpm' /tmp/x.spec
        }
        """;
}
