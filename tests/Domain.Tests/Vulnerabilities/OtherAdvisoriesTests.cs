using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Tests.Vulnerabilities;

/// <summary>Advisories beside the usual ones: those of an earlier release, of Ubuntu Pro, and what Debian rates unimportant.</summary>
public sealed class OtherAdvisoriesTests
{
    private const string Cve = "CVE-2099-0001";
    private const string Bookworm = "debian/bookworm";

    private static readonly DateTimeOffset Noon = new(2026, 11, 23, 12, 0, 0, TimeSpan.Zero);
    private static readonly PackageSystem Debian13 = new(PlatformFamily.Debian, "debian", "13", "trixie", false);
    private static readonly PackageSystem Ubuntu24 = new(PlatformFamily.Debian, "ubuntu", "24.04", "noble", false);
    private static readonly MachineName Name = new("web", "web", ClusterId.Parse("c0123456789abcdef"), IsHost: false);

    private readonly List<AdvisoryEntry> entries = [];
    private readonly List<AdvisoryEntry> unimportant = [];
    private readonly List<CveText> exploited = [];
    private AdvisoryData data = new([]);
    private AdvisoryBook book = new()
    {
        Feeds =
        [
            new(FeedName.Debian, "1", Noon, ["debian/bullseye", Bookworm, "debian/trixie"], 1), new(FeedName.Exploited, "2", Noon, [], 1),
            new(FeedName.Ubuntu, "3", Noon, ["ubuntu/20.04", "ubuntu/22.04", "ubuntu/24.04"], 1),
        ],
    };

    [Theory]
    [InlineData("8.2.6-1", "8.2.24-1~deb12u1")]
    [InlineData("17.0.6+10-1", "17.0.9+9-1~deb12u1")]
    [InlineData("15.3-0+deb12u1", "15.20-0+deb12u1")]
    public void A_leftover_is_compared_with_the_advisories_of_its_release(string installed, string fix)
    {
        entries.Add(new(Bookworm, "old", new(Cve, fix, null)));

        var machine = Match(Debian13, Leftover("old", installed));

        var finding = Assert.Single(Search(machine)!.Holes);
        Assert.Equal((FindingState.LeftOver, fix), (finding.State, finding.Fixed));
        Assert.Equal("It is from Debian 12 and gets no updates. Remove or replace it.", finding.Note);
        var facet = VulnerabilityVerdict.Of(machine);
        Assert.Equal((FacetState.NeedsWork, "1 with a fix"), (facet.State, facet.Summary));
        Assert.StartsWith("old is from Debian 12 and gets no updates. Remove or replace it.", facet.Reason, StringComparison.Ordinal);
        Assert.Empty(FixInstalls.OfNamed([finding], ["old"], PlatformFamily.Debian));
    }

    [Fact]
    public void An_exploited_hole_in_a_leftover_is_urgent_and_a_leftover_without_holes_changes_nothing()
    {
        entries.Add(new(Bookworm, "php8.2", new(Cve, "8.2.24-1~deb12u1", null)));
        Exploit();

        var urgent = VulnerabilityVerdict.Of(Match(Debian13, Leftover("php8.2", "8.2.6-1")));
        var clean = Match(Debian13, Leftover("php8.2", "8.2.24-1~deb12u1"));

        Assert.Equal(FacetState.Urgent, urgent.State);
        Assert.DoesNotContain("Install", urgent.Reason, StringComparison.Ordinal);
        Assert.Contains("Remove or replace it.", urgent.Reason, StringComparison.Ordinal);
        Assert.Equal("no known fix is missing", VulnerabilityVerdict.Of(clean).Summary);
        Assert.Null(Search(clean));
    }

    [Theory]
    [InlineData("debian", "3.0.9-1", "Debian 12")]
    [InlineData("debian", "1.1.1k-1", "Debian 11")]
    [InlineData("debian", "1.1.1n-0+deb10u3", null)] // the feed no longer has that release
    [InlineData("debian", "4.0.0-1", null)] // from a file of a later one
    [InlineData("ubuntu", "1.1.1f-1ubuntu2.16", "Ubuntu 20.04")]
    [InlineData("ubuntu", "2.9-0ubuntu0.22.04.1", "Ubuntu 22.04")]
    public void A_leftover_whose_release_is_not_known_to_a_feed_is_not_covered(string system, string installed, string? release)
    {
        entries.Add(new(Bookworm, "openssl", new("CVE-2020-0001", "1.1.1j-1", null)));
        entries.Add(new(Bookworm, "openssl", new(Cve, "3.0.15-1~deb12u1", null)));
        entries.Add(new("debian/bullseye", "openssl", new(Cve, "1.1.1w-0+deb11u2", null)));
        entries.Add(new("ubuntu/22.04", "openssl", new(Cve, "3.0.2-0ubuntu1.18", null)));
        entries.Add(new("ubuntu/20.04", "openssl", new(Cve, "1.1.1f-1ubuntu2.23", null)));

        var answer = Search(Match(system is "debian" ? Debian13 : Ubuntu24, Leftover("openssl", installed)))!;

        Assert.Equal(release is null ? FindingState.NotCovered : FindingState.LeftOver, answer.State);
        Assert.Equal(release, answer.Holes.SingleOrDefault()?.LeftOverFrom);
        Assert.Contains("gets no updates", answer.Reason ?? answer.Holes[0].Note, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_service_that_runs_from_a_leftover_is_not_fine_until_a_person_accepts_it(bool areAdvisoriesOn)
    {
        book = areAdvisoriesOn ? book : new();
        var quiet = areAdvisoriesOn ? FacetState.Fine : FacetState.Off;
        var database = Leftover("postgresql-15", "15.20-0+deb12u1");
        var library = Leftover("icu", "72.1-3+deb12u1");
        Assert.Equal(quiet, VulnerabilityVerdict.Of(Match(Debian13, database, library)).State);

        var facet = VulnerabilityVerdict.Of(Match(Debian13, database with { IsInService = true }, library));

        Assert.Equal((FacetState.NeedsWork, FacetCode.NoUpdates), (facet.State, facet.Code));
        Assert.StartsWith(
            "A service runs postgresql-15 from Debian 12, which gets no more updates. Move", facet.Reason, StringComparison.Ordinal);
        book = book with { Accepted = [new("a", "NO-UPDATES-POSTGRESQL-15", "web", "moves in May", Noon.AddDays(9), "admin", Noon)] };
        Assert.Equal(quiet, VulnerabilityVerdict.Of(Match(Debian13, database with { IsInService = true }, library)).State);
    }

    [Fact]
    public void A_fix_of_Ubuntu_Pro_can_be_installed_where_the_machine_has_that_and_is_named_where_not()
    {
        const string Fix = "1.5.0+dfsg.1-2ubuntu0.1~esm2";
        entries.Add(new("ubuntu/24.04", "webmail", new(Cve, null, null) { PaidFix = Fix, Note = "Fixed only with Ubuntu Pro" }));
        Exploit();
        var webmail = Package("webmail", "1.5.0+dfsg.1-2");

        var with = Match(Ubuntu24, webmail with { HasSubscription = true });
        var without = Match(Ubuntu24, webmail);

        Assert.True(Assert.Single(with.Counts.Exploited) is { State: FindingState.Fixable, Fixed: Fix, PaidFix: null, Note: null });
        Assert.Equal(FacetState.Urgent, VulnerabilityVerdict.Of(with).State);
        Assert.True(Assert.Single(without.Counts.Exploited) is { State: FindingState.NoFix, Fixed: null, PaidFix: Fix });
        var reason = VulnerabilityVerdict.Of(without).Reason;
        Assert.StartsWith("Known to be exploited, and a fix needs Ubuntu Pro:", reason, StringComparison.Ordinal);
    }

    [Fact]
    public void What_Debian_rates_unimportant_is_said_only_by_a_search_and_only_where_it_is_installed()
    {
        unimportant.Add(new("debian/trixie", "openssh", new(Cve, null, "unimportant")));
        unimportant.Add(new("debian/trixie", "linux", new(Cve, null, "unimportant")));
        unimportant.Add(new("debian/trixie", "vim", new(Cve, "2", "unimportant")));
        unimportant.Add(new(Bookworm, "nginx", new(Cve, null, "unimportant")));

        var machine = Match(Debian13, Package("openssh-server", "1:9.2p1-2") with { Source = "openssh" });

        Assert.Equal("Debian has it open in openssh, and rates it unimportant.", Assert.Single(Search(machine)!.Holes).Note);
        Assert.Equal("no known fix is missing", VulnerabilityVerdict.Of(machine).Summary);
        Assert.Equal(FindingState.Fixable, Search(Match(Debian13, Package("vim", "1")))!.State);
        var headers = Package("linux-libc-dev", "1") with { Source = "linux" };
        Assert.Null(Search(Match(Debian13, Package("vim", "2"), Package("nginx", "1"), headers)));
    }

    private static InstalledPackage Package(string name, string version) => new(name, version, name, version, PackageOrigin.Distribution);

    private static InstalledPackage Leftover(string name, string version) =>
        Package(name, version) with { Origin = PackageOrigin.Other, IsLeftOver = true };

    private void Exploit() => exploited.Add(new(Cve, null, []) { ExploitedSince = new(2026, 11, 1) });

    private MachineFindings Match(PackageSystem system, params InstalledPackage[] packages)
    {
        var list = new PackageList("list", system, [Package("bash", "1"), Package("dpkg", "1"), .. packages], []);
        data = new(exploited);
        foreach (var release in AdvisoryData.ReleasesOf(list).Intersect(book.Feeds.SelectMany(feed => feed.Releases)))
        {
            foreach (var source in data.Lacks(release, list))
            {
                var own = entries.Where(entry => entry.Release == release && entry.Source == source);
                data.Add(release, source, [.. own.Select(entry => entry.Advisory)]);
            }
        }

        var matcher = new FindingMatcher(book, data) { Lists = new Dictionary<string, PackageList> { [list.Id] = list } };
        return matcher.Of(new("web", new([new(list.Id, Noon)], Noon), null), Noon);
    }

    // Null: not affected.
    private CveAnswer? Search(MachineFindings machine)
    {
        var text = new CveText(Cve, null, [.. entries.Concat(unimportant).Select(entry => entry.Source)])
        {
            Releases = [.. book.Feeds.SelectMany(feed => feed.Releases)],
            Unimportant = unimportant,
        };
        return new CveSearch(CveMerging.Query(Cve, [text]), data).Of([(Name, machine)]).Answers.SingleOrDefault();
    }
}
