using System.Security.Cryptography;
using System.Text;

namespace NannyOrleans.Scripts.Tests;

/// <summary>Fixes can come from the sources, and the next release does not.</summary>
public sealed class AptSourceTests
{
    private const string Debian12 = "ID=debian\nVERSION_ID=\"12\"\nVERSION_CODENAME=bookworm\n";
    private const string Ubuntu24 = "ID=ubuntu\nVERSION_ID=\"24.04\"\nVERSION_CODENAME=noble\nUBUNTU_CODENAME=noble\n";
    private const string Devuan5 = "ID=devuan\nVERSION_ID=\"5\"\nVERSION_CODENAME=\"daedalus\"\n";
    private const string Mint = "ID=linuxmint\nVERSION_ID=\"22\"\nVERSION_CODENAME=wilma\nUBUNTU_CODENAME=noble\n";
    private const string Raspbian = "ID=raspbian\nVERSION_ID=\"12\"\nVERSION_CODENAME=bookworm\n";
    private const string Enterprise = "deb https://enterprise.proxmox.com/debian";

    // An archive is: its name in the sources, component, origin, label, suite, codename, version.
    private const string Bookworm = "bookworm|main|Debian|Debian|oldstable|bookworm|12.12";
    private const string Security = "bookworm-security|main|Debian|Debian-Security|oldstable-security|bookworm-security|12";
    private const string Stable = "stable|main|Debian|Debian|stable|trixie|13.1";
    private const string Testing = "testing|main|Debian|Debian|testing|forky|";
    private const string Noble = "noble|main|Ubuntu|Ubuntu|noble|noble|24.04";
    private const string NobleSecurity = "noble-security|main|Ubuntu|Ubuntu|noble-security|noble|24.04";
    private const string Daedalus = "daedalus|main|Devuan|Devuan|oldstable|daedalus|5.0";
    private const string Vendor = "stable|main|Vendor|Vendor|stable|trixie|15";
    private const string Pve = "bookworm|pve-no-subscription|Proxmox|Proxmox Debian Repository|stable|bookworm|";

    [Fact]
    public async Task Stable_is_refused_once_it_is_the_next_release_with_old_lists_and_without()
    {
        await using var machine = await Start(Debian12);
        await Offer(machine, "stable|main|Debian|Debian|stable|bookworm|12.11", Security);
        await machine.Succeed("apt-get update");
        await Offer(machine, Stable, Security);

        foreach (var before in (string[])[":", "rm -r /var/lib/apt/lists/*"])
        {
            await machine.Succeed(before);
            var message = (await machine.Patch()).Failed("release-mismatch").Error!.Message;
            Assert.Contains("file:/srv/0 stable in /etc/apt/sources.list is trixie", message, StringComparison.Ordinal);
            Assert.Contains("Write \"bookworm\"", message, StringComparison.Ordinal);
            Assert.DoesNotContain("allow-releaseinfo-change", message, StringComparison.Ordinal);
        }

        Assert.Equal("1.0 installed", await machine.Version("lab-web"));
    }

    [Fact]
    public async Task The_installers_disc_does_not_block_updates()
    {
        await using var machine = await Start(Debian12);
        await Offer(machine, Bookworm, Security);
        var sources = $"deb cdrom:[Debian GNU/Linux 12.0.0 _Bookworm_ - DVD]/ bookworm main\n{machine.Read("/etc/apt/sources.list")}";
        machine.Write("/etc/apt/sources.list", sources);

        var found = (await machine.Patch()).Succeeded();

        Assert.Equal(["lab-web 1.0 2.0"], found.Changes);
        Assert.Contains("cdrom:", Assert.Single(found.Warnings), StringComparison.Ordinal);
        Assert.Equal(sources, machine.Read("/etc/apt/sources.list"));
    }

    [Fact]
    public async Task A_release_that_becomes_oldstable_is_the_same_and_so_are_its_pockets_and_a_vendors_stable()
    {
        await using var machine = await Start(Debian12);
        machine.Write("/etc/apt/apt.conf.d/95old", "Acquire::AllowReleaseInfoChange::Suite \"false\";\n"); // as apt before 2.1.10
        await Offer(machine, "bookworm|main|Debian|Debian|stable|bookworm|12.11");
        await machine.Succeed("apt-get update");
        await Offer(
            machine, Bookworm, Security, Vendor, "bookworm-updates|main|Debian|Debian|oldstable-updates|bookworm-updates|12-updates",
            "bookworm-backports|main|Debian Backports|Debian Backports|oldstable-backports|bookworm-backports|",
            "bullseye|main|Debian|Debian|oldoldstable|bullseye|11.11");

        var found = (await machine.Patch("--dry-run")).Succeeded();

        Assert.Equal(["lab-web 1.0 2.0"], found.Changes);
        Assert.Empty(found.Gaps);
    }

    [Theory]
    [InlineData(Debian12, "forky", Bookworm, Security, Testing)]
    [InlineData(Debian12, "trixie", Bookworm, "trixie|pve-no-subscription|Proxmox|Proxmox Debian Repository|stable|trixie|")]
    [InlineData(Debian12, "trixie", "trixie|main|. trixie|. trixie|trixie|trixie|", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(Debian12, "trixie", "stable|main||||trixie|", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(Ubuntu24, "zesty", Noble, "devel|main|Ubuntu|Ubuntu|zesty|zesty|24.10", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(Debian12, "sid", "unstable|main|Debian|Debian|unstable|sid|", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(Debian12, "unnamed", "testing|main|Debian|Debian|testing|unnamed|", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(
        Debian12, "trixie", Bookworm, "stable-security|main|Debian|Debian-Security|stable-security|trixie-security|13",
        Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(Devuan5, "excalibur", "stable|main|Devuan|Devuan|stable|excalibur|6.0", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(Mint, "plucky", "plucky|main|Ubuntu|Ubuntu|plucky|plucky|25.04", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(Raspbian, "trixie", "stable|main|Raspbian|Raspbian|stable|trixie|", Traits = [TestSize.Trait, TestSize.Long])]
    public async Task A_later_release_is_refused_by_name(string system, string later, params string[] archives)
    {
        await using var machine = await Start(system);
        await Offer(machine, archives);

        var message = (await machine.Patch("--dry-run")).Failed("release-mismatch").Error!.Message;

        Assert.Contains($" is {later}.", message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_later_release_with_a_low_priority_is_accepted_as_long_as_only_what_is_pinned_by_name_comes_from_it()
    {
        await using var machine = await Start(Debian12);
        await Offer(machine, Bookworm, Security, Testing, "testing-updates|main|Debian|Debian|testing-updates|forky-updates|");
        await Publish(machine, 2, Testing, new("lab-web", "3.0"), new("tool", "3.0"));
        machine.Write("/etc/apt/preferences.d/low", "Package: *\nPin: release a=testing\nPin-Priority: 200\n");
        Assert.Equal(["lab-web 1.0 2.0"], (await machine.Patch("--dry-run")).Succeeded().Changes);

        await machine.Install(new Package("tool", "1.0"));
        var message = (await machine.Patch()).Failed("release-mismatch").Error!.Message;
        Assert.Contains("would come from it: tool.", message, StringComparison.Ordinal);

        machine.Write("/etc/apt/preferences.d/chosen", "Package: tool\nPin: release a=testing\nPin-Priority: 600\n");
        Assert.Equal(["lab-web 1.0 2.0", "tool 1.0 3.0"], (await machine.Patch("--dry-run")).Succeeded().Changes);
    }

    [Theory]
    [InlineData("13.8", true)]
    [InlineData("12.99", false, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("25.8.1-12.4-bookworm", false, Traits = [TestSize.Trait, TestSize.Long])] // Armbian's
    public async Task A_mirror_of_any_name_is_told_by_its_base_files_also_when_that_is_excluded(string version, bool isLater)
    {
        const string Mirror = "approved|main|Example|Example|approved|approved|";
        await using var machine = await Start(Debian12);
        await Offer(machine, Mirror);
        await Publish(machine, 0, Mirror, new("base-files", version), new("lab-web", "2.0"));

        var run = await machine.Patch("--exclude", "base-files");

        if (isLater)
        {
            var message = run.Failed("release-mismatch").Error!.Message;
            Assert.Contains("file:/srv/0 approved/main has base-files 13.8.", message, StringComparison.Ordinal);
        }
        else
        {
            Assert.Equal(["lab-web 1.0 2.0"], run.Succeeded().Changes);
        }
    }

    [Fact]
    [Long]
    public async Task Backports_of_the_next_release_are_refused_with_old_lists_and_without()
    {
        const string Next = "stable-backports|main|Debian Backports|Debian Backports|stable-backports|trixie-backports|";
        await using var machine = await Start(Debian12);
        await machine.Install(new Package("tool", "2~bpo12"));
        await Offer(machine, Bookworm, Security, Next.Replace("trixie", "bookworm", StringComparison.Ordinal));
        await machine.Succeed("apt-get update");
        await Publish(machine, 2, Next, new Package("tool", "3~bpo13"));
        await machine.Succeed("sed -i '1i NotAutomatic: yes\\nButAutomaticUpgrades: yes' /srv/2/dists/*/Release");

        foreach (var before in (string[])[":", "rm -r /var/lib/apt/lists/*"])
        {
            await machine.Succeed(before);
            var message = (await machine.Patch()).Failed("release-mismatch").Error!.Message;
            Assert.Contains("stable-backports in /etc/apt/sources.list is trixie", message, StringComparison.Ordinal);
        }
    }

    [Fact]
    [Long]
    public async Task A_new_package_comes_from_a_later_release_only_with_one_that_is_pinned_to_it()
    {
        await using var machine = await Start(Debian12);
        await machine.Install(new Package("tool", "1.0"));
        await Offer(machine, Bookworm, Security, Testing, Vendor);
        await Publish(machine, 2, Testing, new Package("libnext", "1"));
        await Publish(machine, 3, Vendor, AptSecurityTests.Needing("tool", "2.0", "libnext"));
        machine.Write("/etc/apt/preferences.d/low", "Package: *\nPin: release a=testing\nPin-Priority: 50\n");
        var message = (await machine.Patch()).Failed("release-mismatch").Error!.Message;
        Assert.Contains("would come from it: libnext.", message, StringComparison.Ordinal);

        await Publish(machine, 2, Testing, new Package("libnext", "1"), AptSecurityTests.Needing("tool", "3.0", "libnext"));
        machine.Write("/etc/apt/preferences.d/chosen", "Package: tool\nPin: release a=testing\nPin-Priority: 600\n");
        Assert.Equal(["lab-web 1.0 2.0", "libnext - 1", "tool 1.0 3.0"], (await machine.Patch("--dry-run")).Succeeded().Changes);
    }

    [Fact]
    [Long]
    public async Task A_component_needs_its_part_of_the_security_archive_where_a_package_is_of_it()
    {
        const string Firmware = "bookworm|non-free-firmware|Debian|Debian|oldstable|bookworm|12.12";
        await using var machine = await Start(Debian12);
        await machine.Install(new Package("zfs", "2"));
        await Offer(machine, Bookworm, Firmware);
        var missing = Assert.Single((await machine.Patch("--dry-run")).Succeeded().Gaps);
        Assert.EndsWith("bookworm-security main non-free-firmware", missing.Message, StringComparison.Ordinal);

        await Offer(machine, Bookworm, Firmware, Security, Pve);
        await Publish(machine, 1, Firmware, new("intel-microcode", "1"), new("zfs", "1"));
        await Publish(machine, 3, Pve, new Package("zfs", "2"));
        await machine.Succeed("sed -i 's,^Components:.*,Components: updates/main updates/non-free-firmware,' /srv/2/dists/*/Release");
        Assert.Empty(await Gaps(machine));

        await machine.Install(new("intel-microcode", "1"), new("lab-web", "2.0")); // nothing is pending
        var gap = Assert.Single((await machine.Patch("--dry-run")).Succeeded().Gaps);
        Assert.Equal("no-security-archive", gap.Code);
        Assert.EndsWith(
            "intel-microcode. Add \"non-free-firmware\" to the components of file:/srv/2 bookworm-security in /etc/apt/sources.list.",
            gap.Message, StringComparison.Ordinal);

        await Offer(machine, Bookworm, Firmware, Security, Security.Replace("|main|", "|non-free-firmware|", StringComparison.Ordinal));
        await machine.Succeed("rm -r /var/lib/apt/lists/*");
        await Publish(machine, 1, Firmware, new Package("intel-microcode", "1"));
        await machine.Succeed("sed -i 's,^Components:.*,Components: updates/main updates/non-free-firmware,' /srv/[23]/dists/*-*/Release");
        Assert.Empty(await Gaps(machine));
    }

    [Theory]
    [InlineData("ID=debian\nVERSION_CODENAME=forky\n", "unstable|main|Debian|Debian|unstable|sid|")]
    [InlineData(Ubuntu24, Noble, NobleSecurity)]
    [InlineData(Debian12, "testing|main|Debian|Debian|testing|bookworm|", Traits = [TestSize.Trait, TestSize.Long])] // before its release
    [InlineData(Mint, Noble, "wilma|main|linuxmint|linuxmint|wilma|wilma|22", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(Raspbian, "bookworm|main|Raspbian|Raspbian|oldstable|bookworm|", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(
        Devuan5, Daedalus, "daedalus-security|main|Devuan|Devuan-Security|oldstable-security|daedalus-security|5.0",
        Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(
        Debian12, "fixes|main|Debian|Debian-Security|oldstable-security|bookworm-security|12", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(Debian12, "bookworm-security|main|. bookworm-security|||bookworm-security|", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(
        Debian12, "sid|main|. sid|. sid|sid|sid|", "jammy|main|. jammy|||jammy|", Security, Traits = [TestSize.Trait, TestSize.Long])]
    public async Task Sources_that_are_in_order_raise_no_alarm(string system, params string[] archives)
    {
        await using var machine = await Start(system);
        await Offer(machine, archives);

        Assert.Empty((await machine.Patch("--dry-run")).Succeeded().Gaps);
    }

    [Fact]
    [Long]
    public async Task Unstable_is_no_later_release_while_it_has_the_number_of_the_next_one()
    {
        const string Unstable = "sid|main|Debian|Debian|unstable|sid|";
        await using var machine = await Start(Debian12);
        await Offer(machine, Unstable);
        await machine.Succeed("apt-cache show base-files | grep -v '^Status:' >/root/base-files");
        Index(machine, 0, Unstable, machine.Read("/root/base-files").TrimEnd() + "\nFilename: base-files.deb\n");

        Assert.Empty((await machine.Patch("--dry-run")).Succeeded().Gaps);
    }

    [Theory]
    [InlineData(Debian12, "deb http://security.debian.org/debian-security bookworm-security main", Bookworm)]
    [InlineData(
        Debian12, "another release: file:/srv/1 bullseye-security.", Vendor,
        "bullseye-security|main|Debian|Debian-Security|oldoldstable-security|bullseye-security|11")]
    [InlineData(Ubuntu24, " noble-security main", Noble, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(Devuan5, "deb http://deb.devuan.org/merged daedalus-security main", Daedalus, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(
        Debian12, "bookworm-security main", Bookworm, "bookworm-security|contrib|Debian|Debian-Security||bookworm-security|12",
        "bookworm-security|main|turnkeylinux|turnkeylinux||bookworm-security|", Traits = [TestSize.Trait, TestSize.Long])]
    public async Task A_missing_security_archive_is_said_and_the_run_goes_on(string system, string said, params string[] archives)
    {
        await using var machine = await Start(system);
        await Offer(machine, archives);

        var found = (await machine.Patch("--dry-run")).Succeeded();

        Assert.Equal(["lab-web 1.0 2.0"], found.Changes);
        Assert.Equal("no-security-archive", Assert.Single(found.Gaps).Code);
        Assert.Contains(said, found.Gaps[0].Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_host_says_why_no_fix_of_Proxmox_arrives()
    {
        await using var machine = await Start(Debian12);
        await Offer(machine, Bookworm, Security, "bookworm|no-subscription|Proxmox|Proxmox Ceph|stable|bookworm|");
        Assert.Equal(["no-proxmox-repository", "proxmox-ve-missing"], await Gaps(machine, "--host"));

        await machine.Install(new Package("proxmox-ve", "8.4.0"));
        await Offer(machine, Bookworm, Security, "bullseye|pve-no-subscription|Proxmox|Proxmox Debian Repository|stable|bullseye|");
        Assert.Equal(["wrong-proxmox-release"], await Gaps(machine, "--host"));

        await Offer(machine, Bookworm, Security, Pve);
        Assert.Empty(await Gaps(machine, "--host"));
    }

    [Fact]
    [Long]
    public async Task A_host_with_daemons_of_Ceph_needs_the_repository_of_that_Ceph()
    {
        const string Ceph = "bookworm|no-subscription|Proxmox|Proxmox Ceph Debian Repository|stable|bookworm|";
        await using var machine = await Start(Debian12);
        await machine.Install(new("proxmox-ve", "8.4.0"), new("ceph-common", "18.2.7-pve1"));
        await Offer(machine, Bookworm, Security, Pve);
        await Refuse(machine, $"{Enterprise}/ceph-reef bookworm enterprise");
        Assert.Empty(await Gaps(machine, "--host"));

        await machine.Install(new Package("ceph-osd", "18.2.7-pve1"));
        Assert.Equal(["no-proxmox-repository"], await Gaps(machine, "--host"));

        await Offer(machine, Bookworm, Security, Pve, Ceph.Replace("bookworm", "bullseye", StringComparison.Ordinal));
        Assert.Equal(["wrong-proxmox-release"], await Gaps(machine, "--host"));

        await Offer(machine, Bookworm, Security, Pve, Ceph);
        await machine.Succeed("ln -s 3 /srv/ceph-quincy; ln -s 3 /srv/ceph-reef; sed -i s,/srv/3,/srv/ceph-quincy, /etc/apt/sources.list");
        Assert.Equal(["wrong-proxmox-release"], await Gaps(machine, "--host"));

        await machine.Succeed("sed -i s,quincy,reef, /etc/apt/sources.list");
        Assert.Empty(await Gaps(machine, "--host"));
    }

    [Theory]
    [InlineData("proxmox-backup-server", "pbs", "Backup Server")]
    [InlineData("proxmox-datacenter-manager", "pdm", "Datacenter Manager", Traits = [TestSize.Trait, TestSize.Long])]
    public async Task A_product_needs_its_repository_and_a_subscription_for_the_enterprise_one(string package, string product, string title)
    {
        await using var machine = await Start(Debian12);
        await machine.Install(new Package(package, "3.4.1-1"));
        await Offer(machine, Bookworm, Security);
        Assert.Equal(["no-proxmox-repository"], await Gaps(machine));

        await Refuse(machine, $"{Enterprise}/{product} bookworm {product}-enterprise");
        var message = (await machine.Patch("--dry-run")).Failed("subscription-required").Error!.Message;
        Assert.Contains($"no other repository of Proxmox {title}", message, StringComparison.Ordinal);

        await Offer(machine, Bookworm, Security, Pve.Replace("pve", product, StringComparison.Ordinal));
        var found = (await machine.Patch("--dry-run")).Succeeded();
        Assert.Empty(found.Gaps);
        Assert.Contains(found.Warnings, warning => warning.Contains("no valid subscription", StringComparison.Ordinal));
    }

    [Fact]
    [Long]
    public async Task A_missing_subscription_hides_no_other_failure()
    {
        await using var machine = await Start(Debian12);
        await Offer(machine, Bookworm, Security, Pve, Vendor);
        await machine.Succeed("apt-get update");
        await Refuse(machine, $"{Enterprise}/pve bookworm pve-enterprise");
        await Offer(machine, Bookworm, Security, Pve, "stable|main|Vendor|Vendor|stable|other|15");

        (await machine.Patch("--dry-run", "--host")).Failed("repository-changed");
    }

    private static async Task<DebianMachine> Start(string system)
    {
        var machine = await DebianMachine.Start();
        await machine.Install(new Package("lab-web", "1.0"));
        File.Delete(machine.Outside("/etc/os-release"));
        machine.Write("/etc/os-release", system);
        return machine;
    }

    private static async Task<IEnumerable<string>> Gaps(DebianMachine machine, params string[] arguments) =>
        (await machine.Patch(["--dry-run", .. arguments])).Succeeded().Gaps.Select(gap => gap.Code);

    /// <summary>Makes these archives the machine's sources, at /srv/0 and so on. The first one has an update.</summary>
    private static async Task Offer(DebianMachine machine, params string[] archives)
    {
        var sources = new List<string>();
        foreach (var (place, archive) in archives.Index())
        {
            var parts = archive.Split('|');
            sources.Add($"deb [trusted=yes] file:/srv/{place} {parts[0]} {parts[1]}\n");
            await Publish(machine, place, archive, place is 0 ? [new("lab-web", "2.0")] : []);
        }

        machine.Write("/etc/apt/sources.list", string.Concat(sources));
    }

    private static async Task Publish(DebianMachine machine, int place, string archive, params Package[] packages)
    {
        var index = new StringBuilder();
        foreach (var package in packages)
        {
            var file = await package.Build(machine.Outside($"/srv/{place}"));
            var bytes = await File.ReadAllBytesAsync(file);
            index.Append(package.Control + $"Filename: {Path.GetFileName(file)}\nSize: {bytes.Length}\nSHA256: {Sha256(bytes)}\n\n");
        }

        Index(machine, place, archive, index.ToString());
    }

    private static void Index(DebianMachine machine, int place, string archive, string index)
    {
        var parts = archive.Split('|');
        var native = System.Runtime.InteropServices.RuntimeInformation.OSArchitecture.ToString() is "Arm64" ? "arm64" : "amd64";
        var list = $"{parts[1]}/binary-{native}/Packages";
        var fields = ((string[])["Origin", "Label", "Suite", "Codename", "Version"]).Zip(parts[2..])
            .Where(field => field.Second.Length > 0).Select(field => $"{field.First}: {field.Second}\n");
        var bytes = Encoding.UTF8.GetBytes(index);
        machine.Write($"/srv/{place}/dists/{parts[0]}/{list}", index);
        machine.Write(
            $"/srv/{place}/dists/{parts[0]}/Release",
            $"{string.Concat(fields)}Date: Thu, 01 Jan 1970 00:00:00 UTC\nArchitectures: {native}\nComponents: {parts[1]}\n"
            + $"SHA256:\n {Sha256(bytes)} {bytes.Length} {list}\n");
    }

    /// <summary>Adds a source whose server answers 401. apt's method for https plays it: the machine has no network.</summary>
    private static async Task Refuse(DebianMachine machine, string source)
    {
        machine.Write("/etc/apt/sources.list.d/enterprise.list", source + "\n");
        File.Delete(machine.Outside("/usr/lib/apt/methods/https"));
        machine.Write("/usr/lib/apt/methods/https", """
            #!/bin/sh
            printf '100 Capabilities\nVersion: 1.2\nSingle-Instance: true\n\n'
            while read -r key value; do
                [ "$key" != URI: ] || printf '400 URI Failure\nURI: %s\nFailReason: HttpError401\nMessage: 401  Unauthorized\n\n' "$value"
            done
            """);
        await machine.Succeed("chmod +x /usr/lib/apt/methods/https");
    }

    private static string Sha256(byte[] bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes));
}
