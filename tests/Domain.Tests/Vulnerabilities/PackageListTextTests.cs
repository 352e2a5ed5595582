using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Domain.Tests.Vulnerabilities;

/// <summary>The text of a package list is a guest's: it is read whole, or not at all.</summary>
public sealed class PackageListTextTests
{
    private const string Head = "packages-1\tapt\t0\tdebian\t13\ttrixie\n";

    private const string Whole = Head
        + "f\tkernel\t6.14.8-3\thigh\tCVE-2026-1000 CVE-2026-123456\n"
        + "p\tbash\t5.2-2+b1\td\tDebian trixie\t\t5.2-2\n"
        + "p\tkernel\t6.14.8-2\tph\t\tlinux\t\t6.14.8-2-pve\n"
        + "p\ttool\t1\to\n"
        + "end\t4\n";

    [Fact]
    public void A_list_is_read_and_written_again_as_it_was()
    {
        var list = PackageListText.Read(Whole)!;

        Assert.Equal(new(PlatformFamily.Debian, "debian", "13", "trixie", false), list.System);
        Assert.Equal(
            [
                new("bash", "5.2-2+b1", "bash", "5.2-2", PackageOrigin.Distribution) { Repository = "Debian trixie" },
                new("kernel", "6.14.8-2", "linux", "6.14.8-2", PackageOrigin.Proxmox) { Kernel = "6.14.8-2-pve", IsHeld = true },
                new InstalledPackage("tool", "1", "tool", "1", PackageOrigin.Other),
            ],
            list.Packages);
        Assert.Equal(
            [new("kernel", "6.14.8-3", "CVE-2026-1000", "high"), new("kernel", "6.14.8-3", "CVE-2026-123456", "high")], list.Fixes);
        Assert.Equal(Whole, PackageListText.Write(list.System, list.Packages.Reverse(), list.Fixes.Reverse()));
    }

    [Theory]
    [InlineData("ds", false, true, false, false)]
    [InlineData("ol", false, false, true, false)]
    [InlineData("ohlr", true, false, true, true)]
    public void Each_flag_has_its_letter(string flags, bool isHeld, bool hasSubscription, bool isLeftOver, bool isInService)
    {
        var text = $"{Head}p\ttool\t1\t{flags}\nend\t1\n";
        var list = PackageListText.Read(text)!;

        var tool = Assert.Single(list.Packages);
        Assert.Equal(
            (isHeld, hasSubscription, isLeftOver, isInService), (tool.IsHeld, tool.HasSubscription, tool.IsLeftOver, tool.IsInService));
        Assert.Equal(text, PackageListText.Write(list.System, list.Packages, []));
    }

    [Fact]
    public void Entries_of_changelogs_and_offers_of_kernels_are_read_and_written_again()
    {
        const string Text = Head
            + "c\tproxmox-kernel-6.8\t6.8.12-9\t2025-03-16\t6.8.0-58.60\nc\tqemu\t9.0-1\t\t\tCVE-2026-2000 CVE-2026-1000\n"
            + "k\t6.5\nk\t6.8\t6.8.12-9\np\ttool\t1\to\nend\t5\n";

        var list = PackageListText.Read(Text)!;

        Assert.Equal((new DateOnly(2025, 3, 16), "6.8.0-58.60"), (list.Changelogs[0].Day!.Value, list.Changelogs[0].UbuntuBase));
        Assert.Equal(["CVE-2026-2000", "CVE-2026-1000"], list.Changelogs[1].Cves);
        Assert.Equal([new("6.5", null), new KernelOffer("6.8", "6.8.12-9")], list.KernelOffers);
        Assert.Equal(Text, PackageListText.Write(list));
        Assert.Null(PackageListText.Read(Text.Replace("c\tqemu", "c\t", StringComparison.Ordinal)));
        Assert.Null(PackageListText.Read(Text.Replace("k\t6.5", "k", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_text_that_is_cut_off_or_lacks_a_line_is_no_list()
    {
        Assert.All(Enumerable.Range(0, Whole.Length), length => Assert.Null(PackageListText.Read(Whole[..length])));
        Assert.All(
            Whole.Split('\n')[..^1], line => Assert.Null(PackageListText.Read(Whole.Replace(line + "\n", "", StringComparison.Ordinal))));
    }

    [Theory]
    [InlineData("packages-1", "packages-2")]
    [InlineData("\tapt\t", "\tbrew\t")]
    [InlineData("\t0\t", "\tyes\t")]
    [InlineData("\tdebian\t", "\t\t")]
    [InlineData("p\ttool\t1\to", "p\ttool\t1\tx")]
    [InlineData("p\ttool\t1\to", "p\ttool\t1\tox")]
    [InlineData("p\ttool\t1\to", "p\t\t1\to")]
    [InlineData("p\ttool\t1\to", "p\ttool\t\to")]
    [InlineData("p\ttool\t1\to", "q\ttool\t1\to")]
    [InlineData("2-pve", "2-pve\tmore")]
    [InlineData("tool", "to\u001bol")]
    [InlineData("tool", "t\u00f6\u00f6l")]
    [InlineData("end\t4\n", "end\t4\nend\t4\n")]
    public void What_no_script_writes_is_no_list(string part, string instead) =>
        Assert.Null(PackageListText.Read(Whole.Replace(part, instead, StringComparison.Ordinal)));

    [Fact]
    public void What_is_no_number_of_a_hole_is_dropped()
    {
        const string Words = "CVE-26-1 <b> CVE-2026-12x4  cve-2026-1000 CVE-2026-123 DSA-2026-1000";
        var list = PackageListText.Read(Whole.Replace("CVE-2026-1000", Words, StringComparison.Ordinal))!;

        Assert.Equal("CVE-2026-123456", Assert.Single(list.Fixes).Cve);
    }

    [Fact]
    public void A_list_has_limits()
    {
        static PackageList? Of(int packages, int letters) => PackageListText.Read(
            Head + string.Concat(Enumerable.Repeat($"p\t{new string('n', letters)}\t1\td\n", packages)) + $"end\t{packages}\n");

        Assert.NotNull(Of(PackageListText.MaxPackages, 1));
        Assert.NotNull(Of(1, PackageListText.MaxFieldLength));
        Assert.Null(Of(0, 1));
        Assert.Null(Of(PackageListText.MaxPackages + 1, 1));
        Assert.Null(Of(1, PackageListText.MaxFieldLength + 1));
        Assert.Null(Of(PackageListText.MaxLength / 100, 100));
    }
}
