using System.Globalization;
using NannyOrleans.Domain.Releases;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Tests.Releases;

public sealed class ReleaseTableTests
{
    private const string DistroInfo = "/usr/share/distro-info";

    private static readonly OsRelease Bookworm = new("debian", [], "12", "Debian GNU/Linux 12 (bookworm)");

    [Theory] // Releases that have ended: a refresh of the table does not move their dates.
    [InlineData("debian", "11", null, "Debian 11", "2026-08-31")] // with its LTS
    [InlineData("ubuntu", "20.04", null, "Ubuntu 20.04", "2025-05-31")] // without ESM
    [InlineData("alpine", "3.20.4", null, "Alpine 3.20", "2026-04-01")]
    [InlineData("rhel", "7.9", null, "RHEL 7", "2024-06-30")] // without ELS
    [InlineData("ol", "7.9", null, "Oracle Linux 7", "2024-12-31")]
    [InlineData("centos", "8", "CentOS Linux 8", "CentOS 8", "2021-12-31")]
    [InlineData("centos", "8", "CentOS Stream 8", "CentOS Stream 8", "2024-05-31")]
    [InlineData("amzn", "2018.03", null, "Amazon Linux 2018.03", "2023-12-31")]
    [InlineData("fedora", "41", null, "Fedora 41", "2025-12-15")]
    [InlineData("opensuse-leap", "15.6", null, "openSUSE Leap 15.6", "2026-04-30")]
    [InlineData("devuan", "3", null, "Devuan 3", "2024-06-01")]
    public void A_release_ends_with_its_last_free_update(string id, string version, string? pretty, string name, string lastDay) =>
        Assert.Equal(new(name, ReleaseTerm.Dated, Day(lastDay)), Of(new(id, [], version, pretty)));

    [Theory]
    [InlineData("rocky", "9.6", "Rocky Linux 9")]
    [InlineData("almalinux", "10.0", "AlmaLinux 10")]
    [InlineData("centos", "9", "CentOS Stream 9")]
    [InlineData("amzn", "2023", "Amazon Linux 2023")]
    [InlineData("sles", "15.7", "SLES 15.7")]
    [InlineData("linuxmint", "22", "Linux Mint 22")]
    [InlineData("nixos", "25.11", "NixOS 25.11")]
    public void A_version_is_cut_to_its_release(string id, string version, string name)
    {
        var release = Of(new(id, [], version, null));
        Assert.Equal((name, ReleaseTerm.Dated), (release.Name, release.Term));
    }

    [Theory]
    [InlineData("arch", "20260104.0.477168", "Arch Linux")]
    [InlineData("manjaro", null, "Manjaro Linux")]
    [InlineData("opensuse-tumbleweed", "20260101", "openSUSE Tumbleweed")]
    [InlineData("gentoo", "2.18", "Gentoo Linux")]
    [InlineData("debian", null, "Debian GNU/Linux forky/sid")]
    [InlineData("alpine", "3.22.0_alpha20250108", "Alpine Linux edge")]
    public void A_rolling_system_has_no_end(string id, string? version, string pretty) =>
        Assert.Equal(ReleaseTerm.Rolling, Of(new(id, [], version, pretty)).Term);

    [Theory]
    [InlineData("debian", "99")]
    [InlineData("debian", "4.0")]
    [InlineData("debian", null)]
    [InlineData("debian", "twelve")]
    [InlineData("ubuntu", "24")]
    [InlineData("alpine", "3")]
    [InlineData("raspbian", "12")] // like Debian, and not Debian
    public void What_is_not_in_the_table_is_unknown(string id, string? version)
    {
        var release = Of(new(id, ["debian"], version, null));
        Assert.Equal((ReleaseTerm.Unknown, null), (release.Term, release.LastDay));
    }

    [Theory]
    [InlineData("ubuntu", "26.10", 8)]
    [InlineData("debian", "14", 58)]
    [InlineData("alpine", "3.30.1", 21)]
    public void A_release_that_is_newer_than_the_table_lives_as_long_as_the_shortest_before_it(string id, string version, int months)
    {
        var release = Of(new(id, [], version, null));

        Assert.Equal(ReleaseTerm.NoDateYet, release.On(ReleaseTable.AsOf.AddMonths(months)).Term);
        Assert.Equal(ReleaseTerm.Unknown, release.On(ReleaseTable.AsOf.AddMonths(months + 1)).Term);
    }

    [Fact]
    public void Nothing_is_said_of_a_system_that_was_not_read() => Assert.Null(ReleaseTable.Of(null, null, null));

    [Fact]
    public void A_guests_text_is_bounded_in_the_name()
    {
        Assert.InRange(Of(new(new('x', 900), [], new('1', 900), null)).Name.Length, 1, 100);
        Assert.InRange(Of(new("debian", [], new('1', 900), null)).Name.Length, 1, 100);
        Assert.DoesNotContain('\u001b', Of(new("x\u001b[2J", [], "1", null)).Name);
    }

    [Theory]
    [InlineData("debian", "2027-01-01", "2026-12-31")]
    [InlineData("not-listed", "2027-03-01", "2027-02-28")]
    [InlineData("debian", "0001-01-01", "0001-01-01")]
    public void The_systems_own_date_goes_first_and_is_the_first_day_without_support(string id, string supportEnd, string lastDay)
    {
        var release = Of(Bookworm with { Id = id, SupportEnd = Day(supportEnd) });
        Assert.Equal((ReleaseTerm.Dated, Day(lastDay)), (release.Term, release.LastDay));
    }

    [Fact]
    public void A_host_and_a_Backup_Server_are_judged_by_the_release_of_Proxmox()
    {
        var (os, end) = (Bookworm with { SupportEnd = new(2040, 1, 1) }, new DateOnly(2026, 8, 31));
        Assert.Equal(new("Proxmox VE 8", ReleaseTerm.Dated, end), ReleaseTable.Of(os, "pve-manager/8.4.14/b502d23c55afcba1", "3.4.1-1"));
        Assert.Equal(new("Proxmox Backup Server 3", ReleaseTerm.Dated, end), ReleaseTable.Of(os, null, "3.4.1-1"));
        Assert.All(["", "pve-manager/", "ipcc_send_rec[1]", "pve-manager/80.1/0"],
            version => Assert.Equal(ReleaseTerm.Unknown, ReleaseTable.Of(os, version, null)!.Term));
    }

    [Fact]
    public void No_date_yet_is_not_believed_for_ever()
    {
        var undated = Enumerable.Range(1, 30).Select(major => ReleaseTable.Of(null, $"pve-manager/{major}.0.1/0", null)!)
            .Where(release => release is { Term: ReleaseTerm.NoDateYet, IsNewerThanTable: false })
            .Append(new("Some 1", ReleaseTerm.NoDateYet) { TrustedUntil = ReleaseTable.AsOf.AddYears(1) });
        foreach (var release in undated)
        {
            Assert.InRange(release.TrustedUntil!.Value, ReleaseTable.AsOf.AddYears(1), ReleaseTable.AsOf.AddMonths(30));
            Assert.Equal(ReleaseTerm.NoDateYet, release.On(release.TrustedUntil.Value).Term);
            Assert.Equal(ReleaseTerm.Unknown, release.On(release.TrustedUntil.Value.AddDays(1)).Term);
        }

        Assert.Equal(ReleaseTerm.Dated, Of(Bookworm).On(DateOnly.MaxValue).Term);
    }

    [Theory]
    [InlineData("debian", "eol-lts")]
    [InlineData("ubuntu", "eol")]
    public void Debians_distro_info_data_agrees_with_the_table(string id, string column)
    {
        Assert.SkipUnless(Directory.Exists(DistroInfo), "The package distro-info-data is not installed.");
        var lines = File.ReadAllLines($"{DistroInfo}/{id}.csv").Select(line => line.Split(',')).ToArray();
        var (released, end) = (Array.IndexOf(lines[0], "release"), Array.IndexOf(lines[0], column));

        // A release that came after the table, or whose end the package does not know, is left out.
        var judged = lines.Skip(1).Where(row => row.ElementAtOrDefault(end) is { Length: > 0 })
            .Where(row => Day(row[released]) <= ReleaseTable.AsOf && Day(row[end]).Year >= 2016).ToArray();
        Assert.True(judged.Length >= 5);
        foreach (var row in judged)
        {
            var ours = Of(new(id, [], row[0].Split(' ')[0], null));
            var daysLater = ours.LastDay?.DayNumber - Day(row[end]).DayNumber;

            // Too early is the safe side. The sources are two months apart for Ubuntu 22.04.
            Assert.True(daysLater is >= -62 and <= 31, $"{ours.Name}: the table says {ours.LastDay:O}, distro-info-data {row[end]}");
        }
    }

    private static ReleaseSupport Of(OsRelease os) => ReleaseTable.Of(os, null, null)!;

    private static DateOnly Day(string text) => DateOnly.Parse(text, CultureInfo.InvariantCulture);
}
