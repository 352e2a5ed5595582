using System.Security.Cryptography;
using System.Text;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Scripts.Tests;

/// <summary>The list of all installed packages of apt, and what all families share of it.</summary>
public sealed class AptListTests
{
    private const string Team = "Team <team@lists.debian.org>";
    private const string Person = "A Person <person@example.org>";
    private const string KernelTeam = "Debian Kernel Team <debian-kernel@lists.debian.org>";
    private const string Proxmox = "Proxmox Support Team <support@example.org>";

    [Theory]
    [ClassData(typeof(AptReleases))]
    public async Task A_package_is_Debians_also_when_its_version_has_left_the_archive_and_no_other_is(string release)
    {
        var (number, earlier) = release is "trixie" ? (13, 12) : (12, 11);
        await using var machine = await DebianMachine.Start(release: release);
        Pretend(
            machine,
            new("a-current", "1.0-1+b2", Source: "a (1.0-1)"),
            new("a-dropped", "1:1.0-1", Team),
            new("a-of-a-person", "1.0-1"),
            new("a-fixed-before", $"1.0-1+deb{number}u1"),
            new("a-with-a-word", "1.0-1+fix1", Team),
            new("a-misnumbered", $"13.0.1-1+deb{number}1u3", Team),
            new("a-numbered-as-before", $"1:15.0.2-0+deb{earlier}u1", Team),
            new("a-not-built-any-more", "1:1.0-1", Team, "a-dropped"),
            new("a-held", "1.0-1", Status: "hold ok installed"),
            new("gone", "1.0-1", Status: "deinstall ok config-files"),
            new("linux-image-6.1.0-9-amd64", "6.1.27-1", KernelTeam, "linux-signed-amd64 (6.1.27+1)"),
            new("linux-image-5.10.0-9-amd64", "5.10.70-1", KernelTeam, "linux-signed-amd64 (5.10.70+1)"),
            new("linux-image-amd64", "6.1.27-1", KernelTeam, "linux-signed-amd64 (6.1.27+1)"),
            new("o-backport", $"2.0-1~bpo{number}+1", Team),
            new("o-old-backport", $"0.9-1~bpo{earlier}+1", Team),
            new("o-leftover", $"0.9-1+deb{earlier}u3", Team),
            new("o-old-library", $"1:0.9-1+deb{number}u1", Team, "a-dropped"),
            new("o-other-suite", "2.0-1", Team),
            new("o-newer-file", "2.0-1", Team),
            new("o-older-file", "0.9-1", "Vendor <vendor@example.org>"),
            new("o-only-a-file", "1.0-1", Team),
            new("o-vendor", "0.9-1", Team),
            new("o-vendor-dropped", $"0.9-1~{release}", Team),
            new("p-current", $"2.0-1~bpo{number}+1", Team),
            new("p-dropped", "0.9-1", Proxmox),
            new("p-rebuilt", "0.9-1+pmx2", Team));
        string[] inDebian =
        [
            "a-held", "o-backport", "o-old-backport", "o-leftover", "o-other-suite", "o-newer-file", "o-older-file",
            "o-vendor", "o-vendor-dropped", "p-current", "p-dropped", "p-rebuilt",
        ];
        Offer(machine, Archive.Debian(release), [new("a-current", "1.0-1+b2"), .. inDebian.Select(name => new Entry(name, "1.0-1"))]);
        Offer(
            machine,
            Archive.Security(release),
            new("a-dropped", "1:1.0-2"),
            new("a-of-a-person", "1.0-2"),
            new("a-with-a-word", "1.0-1+fix2"),
            new("a-misnumbered", $"13.0.2-1~deb{number}u1"),
            new("a-numbered-as-before", $"1:15.0.2-0+deb{number}u2"),
            new("linux-image-amd64", "6.1.90-1"));
        var backports = new Archive("Debian Backports", "Debian Backports", "stable-backports", $"{release}-backports");
        Offer(machine, backports, [new("o-backport", $"2.0-1~bpo{number}+1")]);
        Offer(machine, new("Debian", "Debian", "oldstable", "bullseye"), [new("o-other-suite", "2.0-1")]);
        Offer(machine, Archive.Docker(release), [new("o-vendor", "0.9-1")]);
        Offer(machine, Archive.Proxmox(release), [new("p-current", $"2.0-1~bpo{number}+1")]);

        var list = (await Check(machine)).List;

        Assert.Equal(new(PlatformFamily.Debian, "debian", $"{number}", release, false), list.System);
        var named = list.Packages.ToDictionary(package => package.Name);
        var ours = list.Packages.Where(package => package.Name[1] is '-').ToArray();
        Assert.Equal(22, ours.Length);
        Assert.All(ours, package => Assert.Equal((package.Name, OriginByName(package.Name)), (package.Name, package.Origin)));
        Assert.DoesNotContain("gone", named.Keys);
        Assert.Equal(
            new("a-current", "1.0-1+b2", "a", "1.0-1", PackageOrigin.Distribution) { Repository = $"Debian {release}" },
            named["a-current"]);
        Assert.Equal(["a-held"], list.Packages.Where(package => package.IsHeld).Select(package => package.Name));
        Assert.Equal(
            [
                ("linux", "5.10.70-1", "5.10.0-9-amd64", PackageOrigin.Other),
                ("linux", "6.1.27-1", "6.1.0-9-amd64", PackageOrigin.Distribution),
                ("linux", "6.1.27-1", null, PackageOrigin.Distribution),
            ],
            list.Packages.Where(package => package.Name.StartsWith("linux-", StringComparison.Ordinal))
                .Select(package => (package.Source, package.SourceVersion, package.Kernel, package.Origin)));
    }

    [Fact]
    public async Task What_an_earlier_release_has_left_is_marked_and_so_is_what_a_service_runs_of_it()
    {
        await using var machine = await ServiceMachine.Start("""
            run web /system.slice/web.service /usr/lib/module.so; run shell /user.slice /usr/lib/by-hand.so
            run guest /lxc/101/ns/system.slice/db.service /usr/lib/by-hand.so
            cp /usr/bin/sleep /usr/lib/server; replace /usr/lib/of-server.so
            LD_PRELOAD=/usr/lib/of-server.so setsid /usr/lib/server infinity </dev/null >/dev/null 2>&1 &
            until grep -q /usr/lib/server /proc/$!/maps && grep -q of-server /proc/$!/maps; do :; done
            echo 0::/system.slice/db.service >/run/db.group; mount --bind /run/db.group /proc/$!/cgroup
            """);
        machine.Write("/etc/os-release", "ID=debian\nVERSION_ID=\"13\"\nVERSION_CODENAME=trixie\n");
        Pretend(
            machine,
            new("x-server", "15.20-0+deb12u1"),
            new("x-of-server", "2.5.13+dfsg-5", Team),
            new("x-module", "8.2.6-1", Team),
            new("x-by-hand", "17.0.6+10-1", Team),
            new("x-file", "1.0-1"),
            new("x-vendor", "15.4-1.pgdg120+1", Team),
            new("x-of-this-release", "1.0-1+deb13u1", Team),
            new("x-with-an-update", "1.0-1+deb12u1", Team));
        machine.Write("/var/lib/dpkg/info/x-server.list", "/usr/lib/server\n");
        machine.Write("/var/lib/dpkg/info/x-of-server.list", "/usr/lib/of-server.so\n");
        machine.Write("/var/lib/dpkg/info/x-module.list", "/lib/module.so\n");
        machine.Write("/var/lib/dpkg/info/x-by-hand.list", "/usr/lib/by-hand.so\n");
        Assert.Empty(await Leftovers()); // without the archive of the release, nothing is known

        Offer(machine, Archive.Debian("trixie"), new("base-files", "1"), new("coreutils", "1"), new("x-with-an-update", "2.0-1"));

        Assert.Equal(["x-by-hand", "x-module runs", "x-of-server", "x-server runs"], await Leftovers());

        async Task<string[]> Leftovers() =>
        [
            .. (await Check(machine)).List.Packages.Where(package => package is { Name: ['x', '-', ..], IsLeftOver: true })
                .Select(package => package.IsInService ? $"{package.Name} runs" : package.Name),
        ];
    }

    [Long]
    [Fact]
    public async Task A_package_has_a_subscription_when_an_archive_of_Ubuntu_Pro_can_update_it()
    {
        await using var machine = await DebianMachine.Start();
        await machine.Succeed("rm /etc/os-release");
        machine.Write("/etc/os-release", "ID=ubuntu\nVERSION_ID=\"24.04\"\nVERSION_CODENAME=noble\nUBUNTU_CODENAME=noble\n");
        Pretend(machine, new("x-app", "1.0-1"), new("x-base", "1.0-1"), new("x-free", "1.0-1"));
        Offer(machine, Archive.Ubuntu(""), new("x-app", "1.0-1"), new("x-base", "1.0-1"), new("x-free", "1.0-1"));
        Offer(machine, Archive.Ubuntu("-infra-security", "UbuntuESM"), [new("x-base", "1.0-1ubuntu0.1+esm1")]);
        Offer(machine, Archive.Ubuntu("-apps-security", "UbuntuESMApps"), [new("x-app", "1.0-1ubuntu0.1~esm3")]);
        Assert.Equal(["x-app", "x-base", "x-free"], await Subscribed());

        machine.Write("/etc/apt/preferences.d/apps", "Package: *\nPin: release o=UbuntuESMApps\nPin-Priority: never\n");
        Assert.Equal(["x-base"], await Subscribed());

        async Task<string[]> Subscribed() =>
        [
            .. (await Check(machine)).List.Packages.Where(package => package is { Name: ['x', '-', ..], HasSubscription: true })
                .Select(package => package.Name),
        ];
    }

    [Long]
    [Fact]
    public async Task On_Ubuntu_Pro_counts_and_a_PPA_does_not_and_kernels_have_the_source_that_advisories_name()
    {
        const string Developers = "Ubuntu Developers <ubuntu-devel-discuss@lists.ubuntu.com>";
        const string Kernels = "Canonical Kernel Team <kernel-team@lists.ubuntu.com>";
        await using var machine = await DebianMachine.Start();
        await machine.Succeed("rm /etc/os-release");
        machine.Write("/etc/os-release", "ID=ubuntu\nVERSION_ID=\"24.04\"\nVERSION_CODENAME=noble\nUBUNTU_CODENAME=noble\n");
        Pretend(
            machine,
            new("a-dropped", "1.0-1ubuntu0.1", Developers),
            new("a-pro", "1.0-1ubuntu0.1~esm1", Developers),
            new("o-ppa", "0.9-1", Developers),
            new("o-ppa-dropped", "0.9-1ubuntu1~ppa2", Developers),
            new("o-leftover", "0.9-0ubuntu0.22.04.1", Developers),
            new("linux-image-6.11.0-9-generic", "6.11.0-9.9~24.04.1+1", Kernels, "linux-signed-hwe-6.11"),
            new("linux-image-generic", "5.15.0.122.122", Kernels, "linux-meta"),
            new("linux-image-unsigned-6.9.0-060900-generic", "6.9.0-060900.202405122134", Kernels, "linux"));
        string[] inUbuntu = ["a-dropped", "o-ppa", "o-ppa-dropped", "o-leftover"];
        Offer(machine, Archive.Ubuntu("-security"), [.. inUbuntu.Select(name => new Entry(name, "1.0-1ubuntu0.2"))]);
        Offer(machine, Archive.Ubuntu("-apps-security", "UbuntuESMApps"), [new("a-pro", "1.0-1ubuntu0.1~esm1")]);
        Offer(machine, Archive.Ubuntu("", "LP-PPA-somebody"), [new("o-ppa", "0.9-1")]);

        var list = (await Check(machine)).List;

        Assert.Equal(
            ["a-dropped Distribution", "a-pro Distribution", "o-leftover Other", "o-ppa Other", "o-ppa-dropped Other"],
            list.Packages.Where(package => package.Name[1] is '-').Select(package => $"{package.Name} {package.Origin}"));
        Assert.Equal(
            [
                "linux-hwe-6.11 6.11.0-9.9~24.04.1 6.11.0-9-generic Distribution",
                "linux 5.15.0-122.122  Distribution",
                "linux 6.9.0-060900.202405122134 6.9.0-060900-generic Other",
            ],
            list.Packages.Where(package => package.Name.StartsWith("linux-", StringComparison.Ordinal))
                .Select(package => $"{package.Source} {package.SourceVersion} {package.Kernel} {package.Origin}"));
    }

    [Long]
    [Fact]
    public async Task A_mirror_without_an_origin_is_Debians_when_it_has_the_base_system_and_a_foreign_architecture_has_its_name()
    {
        await using var machine = await DebianMachine.Start(release: "bookworm");
        await machine.Succeed("dpkg --add-architecture s390x");
        Pretend(machine, new("a-mirrored", "1.0-1", Architecture: "s390x"), new("o-vendor", "1.0-1"));
        var mirror = new Archive(". bookworm", ". bookworm", "bookworm", "bookworm");
        Offer(machine, mirror, new("base-files", "1"), new("a-mirrored", "1.0-1", Architecture: "s390x"));
        Offer(machine, new("app bookworm", "app bookworm", "bookworm", "bookworm"), [new("o-vendor", "1.0-1")]);

        Assert.Equal(
            ["a-mirrored:s390x Distribution", "o-vendor Other"],
            (await Check(machine)).List.Packages.Where(package => package.Name[1] is '-')
                .Select(package => $"{package.Name} {package.Origin}"));
    }

    [Long]
    [Fact]
    public async Task Proxmoxs_changelogs_name_what_is_closed_above_the_kernel_that_runs_and_above_other_installed_versions()
    {
        const string Running = "proxmox-kernel-6.8.12-1-pve-signed";
        const string Installed = "proxmox-kernel-6.8.12-2-pve-signed";
        static string Entries(string source, params string[] versions) => string.Concat(versions.Select(version =>
            $"{source} ({version}) stable; urgency=medium\n\n  * fix CVE-2026-100{version[^1]}, and more.\n\n -- {Proxmox}  date\n\n"));
        await using var machine = await DebianMachine.Start(release: "bookworm");
        Pretend(
            machine,
            new(Running, "6.8.12-1", Proxmox, "proxmox-kernel-signed-6.8 (6.8.12+1)"),
            new(Installed, "6.8.12-2", Proxmox, "proxmox-kernel-signed-6.8 (6.8.12+2)"),
            new("proxmox-kernel-6.8", "6.8.12-2", Proxmox, Status: "hold ok installed"),
            new("qemu-a", "9.0-5", Proxmox, "qemu"),
            new("qemu-b", "9.0-5", Proxmox, "qemu"),
            new("without-a-changelog", "1.0-1", Proxmox));
        OfferAs(
            machine,
            Archive.Proxmox("bookworm").Fields + "Changelogs: copy:/srv/changelogs/@CHANGEPATH@\n",
            new("proxmox-kernel-6.8", "6.8.12-3"),
            new("qemu-a", "9.0-7", Source: "qemu"),
            new("qemu-b", "9.0-7", Source: "qemu"),
            new("without-a-changelog", "1.0-2"));
        machine.Write(
            "/srv/changelogs/p/proxmox-kernel-6.8/proxmox-kernel-6.8_6.8.12-3",
            Entries("proxmox-kernel-6.8", "6.8.12-3", "6.8.12-2", "6.8.12-1"));
        machine.Write("/srv/changelogs/q/qemu/qemu_9.0-7", Entries("qemu", "9.0-7", "9.0-6", "9.0-4"));
        machine.Write(
            $"/usr/share/doc/{Installed}/changelog.Debian",
            Entries("proxmox-kernel-signed-6.8", "6.8.12+2") + Entries("proxmox-kernel-6.8", "6.8.12-1", "6.8.12-0"));
        machine.Write("/usr/local/bin/uname", "#!/bin/sh\necho 6.8.12-1-pve\n");
        await machine.Succeed($"chmod +x /usr/local/bin/uname; gzip /usr/share/doc/{Installed}/changelog.Debian");

        var found = await Check(machine);

        Assert.Equal(
            [
                $"{Running} 6.8.12-2 CVE-2026-1002", $"{Running} 6.8.12-3 CVE-2026-1003",
                "qemu-a 9.0-6 CVE-2026-1006", "qemu-a 9.0-7 CVE-2026-1007", "qemu-b 9.0-6 CVE-2026-1006", "qemu-b 9.0-7 CVE-2026-1007",
            ],
            found.Fixes);
        Assert.Contains(
            new(Running, "6.8.12-1", "proxmox-kernel-6.8", "6.8.12-1", PackageOrigin.Proxmox) { Kernel = "6.8.12-1-pve" },
            found.List.Packages);
        Assert.Equal(["6.8.12-0", "6.8.12-1", "6.8.12-2", "6.8.12-3"], found.List.Changelogs.Select(entry => entry.Version));

        await machine.Succeed("rm -r /srv/changelogs");
        Assert.Equal([$"{Running} 6.8.12-2 CVE-2026-1002"], (await Check(machine)).Fixes);
    }

    [Long]
    [Fact]
    public async Task The_list_says_which_kernels_are_still_offered_and_what_the_installed_changelogs_name()
    {
        const string Pinned = "proxmox-kernel-6.8.12-13-pve-signed";
        const string Newest = "proxmox-kernel-6.17.13-21-pve-signed";
        const string Vendor = "Vendor <vendor@example.org>";
        static string Change(string source, string version, string day, string text) =>
            $"{source} ({version}) stable; urgency=medium\n\n  * {text}\n\n -- {Proxmox}  Tue, {day} 12:28:50 +0200\n\n";
        await using var machine = await DebianMachine.Start(release: "trixie");
        Pretend(
            machine,
            new(Pinned, "6.8.12-13", Proxmox, "proxmox-kernel-signed-6.8 (6.8.12+13)"),
            new("proxmox-kernel-6.8", "6.8.12-13", Proxmox),
            new(Newest, "6.17.13-21", Proxmox, "proxmox-kernel-signed-6.17 (6.17.13+21)"),
            new("proxmox-kernel-6.17", "6.17.13-21", Proxmox),
            new("pve-manager", "9.0.3", Proxmox),
            new("linux-image-6.9.1-fast", "6.9.1-1fast", Vendor),
            new("linux-image-6.10.1-fast", "6.10.1-1fast", Vendor),
            new("linux-fast", "6.10.1-1fast", Vendor));
        Offer(machine, Archive.Proxmox("trixie"), new("proxmox-kernel-6.17", "6.17.13-21"), new("pve-manager", "9.0.3"));
        Offer(machine, Archive.Docker("trixie"), [new("linux-fast", "6.10.2-1fast", Vendor)]);
        machine.Write(
            $"/usr/share/doc/{Newest}/changelog.Debian",
            Change("proxmox-kernel-signed-6.17", "6.17.13+21", "28 Jul 2026", "pick relevant commits from Ubuntu-6.17.0-45.45 tag")
            + Change("proxmox-kernel-6.17", "6.17.13-20", "7 Jul 2026", "update sources to\n    Ubuntu-hwe-6.17-6.17.0-42.42i1")
            + Change("proxmox-kernel-6.17", "6.17.13-19", "01 Jul 2026", "update ZFS")
            + Change("proxmox-kernel-6.17", "6.17.13-5", "30 Apr 2026", "fix CVE-2026-1005\n    - CVE-2026-1005, CVE-2026-1006")
            + Change("proxmox-kernel-6.14", "6.14.11-3", "22 Sep 2025", "update kernel to Ubuntu-6.14.0-34.34."));
        machine.Write("/usr/share/doc/pve-manager/changelog", Change("pve-manager", "9.0.2", "01 Aug 2025", "fix CVE-2025-1000"));
        await machine.Succeed($"gzip /usr/share/doc/{Newest}/changelog.Debian /usr/share/doc/pve-manager/changelog");

        var list = (await Check(machine)).List;

        Assert.Equal(
            [new("6.10", "6.10.2-1fast"), new("6.17", "6.17.13-21"), new("6.8", null), new KernelOffer("6.9", null)], list.KernelOffers);
        Assert.Equal(
            [
                "proxmox-kernel-6.17 6.17.13-20 2026-07-07 6.17.0-42.42 ", "proxmox-kernel-6.17 6.17.13-21 2026-07-28  ",
                "proxmox-kernel-6.17 6.17.13-5 2026-04-30  CVE-2026-1005 CVE-2026-1006", "pve-manager 9.0.2 2025-08-01  CVE-2025-1000",
            ],
            list.Changelogs.Select(
                entry => $"{entry.Source} {entry.Version} {entry.Day:O} {entry.UbuntuBase} {string.Join(' ', entry.Cves)}"));
    }

    [Fact]
    public async Task An_installation_lists_what_the_next_check_finds_and_a_known_list_is_not_sent()
    {
        await using var machine = await DebianMachine.Start();
        await machine.Install(new Package("lab-tls", "1.0"));
        await machine.PublishIn(Archive.Security(DebianBase.Release), new Package("lab-tls", "2.0"));

        var list = (await machine.Patch("--security-only")).Succeeded().List;
        await using var check = machine.StartScript($"NANNY_PACKAGES_KNOWN={list.Id}\n{DebianMachine.Script}", "--dry-run");

        Assert.Contains(list.Packages, package => package is { Name: "lab-tls", Version: "2.0", Origin: PackageOrigin.Distribution });
        Assert.Equal(new(list.Id), PatchRun.Of(await check.End()).Succeeded().Installed);
    }

    [Long]
    [Theory]
    [InlineData("sha256sum", "exit 127")]
    [InlineData("sort", "case $* in *listed) sed -i 5d \"$3\" ;; esac; exec /usr/bin/sort \"$@\"")]
    [InlineData("sort", "/usr/bin/sort \"$@\"; case $* in *listed) sed -i '$d' \"$3\" ;; esac")]
    [InlineData("apt-cache", "/usr/bin/apt-cache \"$@\"; case $* in *dpkg*) kill -KILL $$ ;; esac")]
    [InlineData("apt-cache", "case $* in *dpkg*) cat /dev/zero >/tmp/filler ;; esac 2>/dev/null; /usr/bin/apt-cache \"$@\"; exit 0")]
    public async Task A_list_that_is_not_whole_is_left_out_and_fails_nothing(string program, string script)
    {
        await using var machine = await DebianMachine.Start();
        await machine.Publish(new Package("lab-web", "1.0"));
        Assert.NotNull((await Check(machine)).Installed);
        machine.Write($"/usr/local/bin/{program}", $"#!/bin/sh\n{script}\n");
        await machine.Succeed($"chmod +x /usr/local/bin/{program}; mount -t tmpfs -o size=20m tmp /tmp");

        Assert.Null((await Check(machine)).Installed);
    }

    [Long]
    [Theory]
    [InlineData(30, true)]
    [InlineData(150, false)]
    public async Task A_list_of_4000_packages_is_sent_unless_it_would_cost_the_document(int letters, bool fits)
    {
        await using var machine = await DebianMachine.Start();
        var names = Enumerable.Range(0, 4000).Select(number => $"{number}".PadLeft(letters, 'n'));
        Entry[] entries = [.. names.Select(name => new Entry(name, "1:2.38.1-5+deb12u3+b1", Source: $"source-{name} (2.38.1-5+deb12u3)"))];
        Pretend(machine, entries);
        Offer(machine, Archive.Debian(DebianBase.Release), entries);

        var run = await machine.Patch("--dry-run");

        Assert.InRange(run.Text.Length, 1, 1024 * 1024);
        if (fits)
        {
            Assert.InRange(run.Succeeded().List.Packages.Count, 4001, 4500);
            return;
        }

        Assert.Null(run.Succeeded().Installed);
        Assert.StartsWith("The list of installed packages is too long", Assert.Single(run.Document.Warnings), StringComparison.Ordinal);
    }

    [Long]
    [Fact]
    public async Task A_request_to_stop_ends_the_listing_and_an_installation_that_is_done_stays_a_success()
    {
        await using var machine = await DebianMachine.Start();
        await machine.Install(new Package("lab-web", "1.0"));
        await machine.Publish(new Package("lab-web", "2.0"));
        machine.Write("/usr/local/bin/sha256sum", "#!/bin/sh\necho hashing >&2\nexec sleep infinity\n");
        await machine.Succeed("chmod +x /usr/local/bin/sha256sum");

        await using var running = machine.StartPatch();
        await running.HasSaid("hashing");
        await machine.Succeed("kill -TERM -$(cat /run/patch.pid)");

        var found = PatchRun.Of(await running.End()).Succeeded();
        Assert.Equal(["lab-web 1.0 2.0"], found.Changes);
        Assert.Null(found.Installed);
    }

    [Long]
    [Fact]
    public async Task A_package_that_is_half_configured_has_its_files_on_disk_and_is_listed()
    {
        await using var machine = await DebianMachine.Start();
        await machine.Install(new Package("lab-web", "1.0"));
        await machine.Publish(new Package("lab-web", "2.0") { PostInstall = "false" });

        var list = (await machine.Patch()).Failed("hook-failed").List;

        Assert.Contains(list.Packages, package => package is { Name: "lab-web", Version: "2.0" });
    }

    private static PackageOrigin OriginByName(string name) => name[0] switch
    {
        'a' => PackageOrigin.Distribution,
        'p' => PackageOrigin.Proxmox,
        _ => PackageOrigin.Other,
    };

    private static async Task<PatchDocument> Check(DebianMachine machine) => (await machine.Patch("--dry-run")).Succeeded();

    // Into dpkg's database alone: a check needs no files.
    private static void Pretend(DebianMachine machine, params Entry[] entries)
    {
        var records = entries.Select(entry => $"{entry.Control}Status: {entry.Status}\n\n");
        File.AppendAllText(machine.Outside("/var/lib/dpkg/status"), string.Concat(records));
        foreach (var entry in entries)
        {
            machine.Write($"/var/lib/dpkg/info/{entry.Name}.list", "");
        }
    }

    private static void Offer(DebianMachine machine, Archive archive, params Entry[] entries) => OfferAs(machine, archive.Fields, entries);

    private static void OfferAs(DebianMachine machine, string fields, params Entry[] entries)
    {
        static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
        var name = Hash(fields)[..8];
        var index = string.Concat(entries.Select(entry => $"{entry.Control}Filename: ./{entry.Name}.deb\nSize: 1\n\n"));
        machine.Write($"/etc/apt/sources.list.d/{name}.list", $"deb [trusted=yes] file:/srv/{name} ./\n");
        machine.Write($"/srv/{name}/Packages", index);
        machine.Write(
            $"/srv/{name}/Release", $"{fields}Date: Thu, 01 Jan 1970 00:00:00 UTC\nSHA256:\n {Hash(index)} {index.Length} Packages\n");
    }

    private sealed record Entry(
        string Name,
        string Version,
        string Maintainer = Person,
        string? Source = null,
        string Status = "install ok installed",
        string Architecture = "all")
    {
        public string Control => $"Package: {Name}\nVersion: {Version}\nArchitecture: {Architecture}\nMaintainer: {Maintainer}\n"
            + (Source is null ? "" : $"Source: {Source}\n") + "Description: a package for tests\n";
    }
}
