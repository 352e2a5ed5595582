using System.Text;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Silo.Tests.Advisories;

/// <summary>What each publisher's records mean.</summary>
public sealed class FeedFormatTests
{
    private const string Cve = "CVE-2030-1000";
    private const string Plain = "Ubuntu:24.04:LTS";
    private const string Pro = "Ubuntu:Pro:24.04:LTS";
    private const string Open = """{"introduced":"0"}""";

    [Theory]
    [InlineData("""{"status":"resolved","fixed_version":"1:2.0-1+deb12u1","urgency":"high**"}""", "1:2.0-1+deb12u1", "high", null)]
    [InlineData("""{"urgency":"not yet assigned","fixed_version":"2-1","status":"resolved","nodsa":"Minor issue"}""", "2-1", null, null)]
    [InlineData("""{"status":"open","urgency":"low","repositories":{"bookworm":"1-1"}}""", null, "low", null)]
    [InlineData("""{"status":"open","fixed_version":"0"}""", null, null, null)]
    [InlineData("""{"status":"open","nodsa":"Minor issue","nodsa_reason":""}""", null, null, "Minor issue")]
    [InlineData("""{"status":"open","nodsa":"Minor issue","nodsa_reason":"postponed"}""", null, null, "Minor issue (postponed)")]
    [InlineData("""{"status":"open","nodsa":"","nodsa_reason":"ignored"}""", null, null, "Debian plans no security update (ignored)")]
    [InlineData("""{"status":"open","nodsa":"x","next_point_update":true}""", null, null, "A fix is planned for the next point release")]
    [InlineData("""{"status":"open","urgency":"end-of-life"}""", null, null, "Debian no longer supports this package")]
    [InlineData("""{"status":"undetermined"}""", null, null, "Debian has not yet determined whether it is affected")]
    [InlineData("""{"status":"mitigated","fixed_version":"2-1"}""", null, null, "Debian's status is not understood")]
    [InlineData("""{"status":"resolved"}""", null, null, "Debian's status is not understood")]
    [InlineData("""{"status":"resolved","fixed_version":"<unfixed>"}""", null, null, "Debian's status is not understood")]
    [InlineData("""["resolved"]""", null, null, "Debian's status is not understood")]
    public async Task Debian_has_a_fix_only_where_it_says_resolved_with_a_version(string said, string? fix, string? severity, string? note)
    {
        var feed = await ReadFeed.Of(Debian(said));

        var expected = new AdvisoryEntry("debian/bookworm", "kettle", new Advisory(Cve, fix, severity) { Note = note });
        Assert.Equal(expected, Assert.Single(feed.Entries, entry => entry.Source is "kettle"));
    }

    [Theory]
    [InlineData("""{"status":"resolved","fixed_version":"0","urgency":"high"}""")]
    [InlineData("""{"status":"resolved","fixed_version":"0","urgency":"unimportant"}""")]
    public async Task What_never_matters_in_Debian_leaves_its_number_and_its_release(string said)
    {
        var feed = await ReadFeed.Of(Debian(said));

        Assert.Equal("TEMP-0000000-A1B2C3", Assert.Single(feed.Entries).Advisory.Cve);
        Assert.Equal(["kettle"], Assert.Single(feed.Texts, text => text.Cve is Cve).Sources);
        Assert.Equal(["debian/bookworm", "debian/trixie"], feed.Read.Releases);
        Assert.Equal((FeedName.Debian, 1, 0), (feed.Read.Name, feed.Read.Entries, feed.Read.Skipped));
        Assert.Null(feed.Read.DataAt);
    }

    [Fact]
    public async Task What_Debian_rates_unimportant_is_kept_under_a_release_that_no_machine_has()
    {
        var feed = await ReadFeed.Of(Debian("""{"status":"open","urgency":"unimportant"}"""));

        var expected = new AdvisoryEntry("debian/bookworm/unimportant", "kettle", new Advisory(Cve, null, "unimportant"));
        Assert.Equal(expected, Assert.Single(feed.Entries, entry => entry.Source is "kettle"));
        Assert.Equal(["debian/bookworm", "debian/trixie"], feed.Read.Releases);
    }

    [Fact]
    public async Task A_number_of_two_packages_names_both_even_if_they_are_named_like_members_of_other_feeds()
    {
        var file = GeneratedFeeds.Bytes(file => GeneratedFeeds.Debian(file, 0, new("packages", Cve, "1"), new("count", Cve, null)));

        Assert.Equal(["packages", "count"], Assert.Single((await ReadFeed.Of(file)).Texts).Sources);
    }

    [Fact]
    public async Task A_description_becomes_one_short_plain_line()
    {
        var hostile = await ReadFeed.Of(Debian("{}", @" a\u0000\n b\u202e\u001b[2J "));
        var halved = await ReadFeed.Of(Debian("{}", @"half \ud83d"));
        var lengthy = await ReadFeed.Of(Debian("{}", string.Concat(Enumerable.Repeat("😀", 50_000))));

        Assert.Equal("a b [2J", hostile.Texts[0].Summary);
        Assert.Equal(@"half \ud83d", halved.Texts[0].Summary);
        Assert.Equal(string.Concat(Enumerable.Repeat("😀", 149)) + "…", lengthy.Texts[0].Summary);
    }

    [Theory]
    [InlineData(7, null)]
    [InlineData(8, "feed-not-understood")]
    public async Task A_few_odd_records_are_counted_and_many_refuse_the_file(int odd, string? code)
    {
        string[] odds = ["""{"releases":[]}""", """{"releases":{"sid":{"state":"open"}}}""", """{"releases":{"../x":{}}}""", "7"];
        const string Good = """{"releases":{"sid":{"status":"open"}}}""";
        var records = Enumerable.Range(0, 200)
            .Select(index => $"\"CVE-2030-{1000 + index}\":" + (index < odd ? odds[index % 4] : Good));

        var feed = await ReadFeed.Of("{\"kettle\":{" + string.Join(',', records) + "}}");

        Assert.Equal(code, feed.Code);
        Assert.True(feed.Outcome.Value?.Skipped == odd || feed.Outcome.Refusal!.Message.StartsWith("8 of 200", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Cisa_s_list_gives_numbers_with_their_days_and_its_own_date()
    {
        var feed = await ReadFeed.Of("""
            {"vulnerabilities":[
              {"cveID":"CVE-2030-1000","dateAdded":"2030-01-02","shortDescription":"Boils over.","cwes":["CWE-1"]},
              {"cveID":"CVE-2030-1000","dateAdded":"2030-01-03"},
              {"cveID":" cve-2030-1001","dateAdded":"2030-01-04","vulnerabilityName":"Kettle"},
              {"cveID":"CVE-2030-1002","dateAdded":"soon"},
              {"cveID":"none","dateAdded":"2030-01-04"}],
             "count":5,"catalogVersion":"2030.02.01","dateReleased":"2030-02-01T17:04:19.5000Z"}
            """);

        Assert.Equal((FeedName.Exploited, 3, 2), (feed.Read.Name, feed.Read.Entries, feed.Read.Skipped));
        Assert.Equal(new DateTimeOffset(2030, 2, 1, 17, 4, 19, 500, TimeSpan.Zero), feed.Read.DataAt);
        Assert.Empty(feed.Read.Releases);
        Assert.Equal(
            [(Cve, "Boils over.", new(2030, 1, 2)), ("CVE-2030-1001", "Kettle", new(2030, 1, 4)), ("CVE-2030-1002", null, new(2030, 2, 1))],
            feed.Texts.Select(text => (text.Cve, text.Summary, text.ExploitedSince)));
    }

    [Theory]
    [InlineData(1, null)]
    [InlineData(2, "feed-damaged")]
    public async Task Cisa_s_list_has_as_many_records_as_it_says_and_is_dated_by_its_version_if_need_be(int count, string? code)
    {
        var feed = await ReadFeed.Of($$"""
            {"catalogVersion":"2030.02.01","count":{{count}},"vulnerabilities":[{"cveID":"{{Cve}}","dateAdded":"2030-01-02"}]}
            """);

        Assert.Equal(code, feed.Code);
        Assert.True(code is not null || feed.Read.DataAt == new DateTimeOffset(2030, 2, 1, 0, 0, 0, TimeSpan.Zero));
    }

    [Fact]
    public async Task Alpine_s_lines_are_read_as_people_have_typed_them()
    {
        var feed = await ReadFeed.Of("""
            {"packages":[{"pkg":{"secfixes":{
               "0":["CVE-2030-1000","CVE-2030-1001"],
               "1.10-r0":["CVE-2030-1001 (again, see CVE-2030-9999)","CVE-2030-1002 CVE-2030-1003 XSA-900","XSA-901 no number yet"],
               "1.9-r0":["CVE-2030-1001","XSA-902 CVE-2030-1004","cve_2030-1005."],
               "1.11-r0":{},"1.12-r0":null,"1.13-r0":"CVE-2030-1006","next":["CVE-2030-1007"],"1.14-r0":["???"]},
              "name":"kettle"}},{"pkg":{"name":"lid","secfixes":{}}}],
             "archs":["x86_64"],"reponame":"community","distroversion":"v3.22"}
            """);

        Assert.Equal(("alpine-3.22-community", 2), (feed.Read.Name, feed.Read.Skipped));
        Assert.Equal(["alpine/3.22"], feed.Read.Releases);
        Assert.All(feed.Entries, entry => Assert.Equal(("alpine/3.22", "kettle"), (entry.Release, entry.Source)));
        Assert.Equal(
            [
                "CVE-2030-1001 1.10-r0", "CVE-2030-1002 1.10-r0", "CVE-2030-1003 1.10-r0", "CVE-2030-1004 1.9-r0", "CVE-2030-1005 1.9-r0",
                "CVE-2030-1006 1.13-r0", "XSA-901 1.10-r0",
            ],
            feed.Entries.Select(entry => $"{entry.Advisory.Cve} {entry.Advisory.Fixed}").Order(StringComparer.Ordinal));
        Assert.Contains(feed.Texts, text => text.Cve is Cve);
    }

    [Theory]
    [InlineData("../3.22", "main")]
    [InlineData("v3.22", "main/..")]
    public async Task Alpine_s_file_must_name_its_release_and_repository(string version, string repository)
    {
        var feed = await ReadFeed.Of($$$$"""
            {"distroversion":"{{{{version}}}}","reponame":"{{{{repository}}}}","packages":[{"pkg":{"name":"a","secfixes":{"1":["XSA-1"]}}}]}
            """);

        Assert.Equal("feed-not-understood", feed.Code);
    }

    [Fact]
    public async Task Of_Ubuntu_s_archive_the_records_of_CVEs_count_that_are_not_withdrawn()
    {
        var fix = Affected(Plain, Fixed("2-1"));
        var feed = await ReadFeed.Of(ReadFeed.Tar(
            ("osv/usn/USN-9000-1.json", Record("USN-9000-1", fix, $"\"upstream\":[\"{Cve}\"],\"modified\":\"2031-01-01T00:00:00Z\",")),
            ("osv/cve/2030/._a.json", "\0\u0005"),
            ("README", "text"),
            ("osv/cve/2030/a.json", Record($"UBUNTU-{Cve}", fix, """
                "severity":[{"type":"Ubuntu","score":"High"},{"type":"CVSS_V3","score":"CVSS:3.1/AV:N"}],"details":"Boils\nover.",
                "modified":"2030-01-05T00:00:00Z","upstream":["CVE-2030-9999"],
                """)),
            ("b.json", Record("UBUNTU-CVE-2030-1001", Affected("Ubuntu:22.04:LTS", Open), "\"withdrawn\":\"2030-01-01T00:00:00Z\",")),
            ("c.json", Record("UBUNTU-77", fix, "\"upstream\":[\"GHSA-x\",\"CVE-2030-1002\"],\"modified\":\"2030-01-07T01:00:00+01:00\",")),
            ("d.json", Record("UBUNTU-78", fix, "\"aliases\":[\"CVE-2030-1003\"],\"modified\":\"2030-01-06T00:00:00Z\",")),
            ("e.json", "{\"id\":")));

        Assert.Equal((FeedName.Ubuntu, 1), (feed.Read.Name, feed.Read.Skipped));
        Assert.Equal(new DateTimeOffset(2030, 1, 7, 0, 0, 0, TimeSpan.Zero), feed.Read.DataAt);
        Assert.Equal(["ubuntu/24.04"], feed.Read.Releases);
        Assert.Equal(
            [new(Cve, "2-1", "high"), new("CVE-2030-1002", "2-1", null), new("CVE-2030-1003", "2-1", null)],
            feed.Entries.Select(entry => entry.Advisory));
        Assert.Equal("Boils over.", feed.Texts[0].Summary);
        Assert.Contains(feed.Texts, text => text.Cve is "CVE-2030-1001");
    }

    [Fact]
    public async Task A_fix_that_needs_Ubuntu_Pro_is_no_fix()
    {
        var onlyPro = new Advisory(Cve, null, null) { PaidFix = "2-1+esm1", Note = "Fixed only with Ubuntu Pro, in version 2-1+esm1" };
        var pro = Affected(Pro, Fixed("2-1+esm1"));

        Assert.Equal([onlyPro], await Ubuntu(pro));
        Assert.Equal([onlyPro], await Ubuntu(Affected(Plain, Open), pro));
        Assert.Equal([onlyPro], await Ubuntu(Affected(Plain, Fixed("2-1+esm1"), "Available with Ubuntu Pro")));
        Assert.Equal([new(Cve, null, null)], await Ubuntu(Affected(Pro, Open)));
        Assert.Equal([new(Cve, "2-2", null)], await Ubuntu(pro, Affected(Plain, Fixed("2-2"))));
        Assert.Equal([new(Cve, "2-2", null)], await Ubuntu(Affected(Pro, Fixed("2-2"), "No subscription required")));
    }

    [Fact]
    public async Task Other_builds_of_Ubuntu_and_what_is_left_of_removed_releases_say_nothing()
    {
        string[] others =
            ["Ubuntu:Pro:FIPS-updates:24.04:LTS", "Ubuntu:Pro:24.04:LTS:Realtime:Kernel", "Ubuntu:25.10", "Ubuntu:25.04", "Ubuntu:24.10"];

        var advisories = await Ubuntu([.. others.Select(other => Affected(other, Fixed("3"))), Affected("Ubuntu:24.04", Open)]);

        Assert.Equal([new(Cve, null, null)], advisories);
    }

    [Theory]
    [InlineData("""{"introduced":"3"},{"fixed":"2"},{"introduced":"0"},{"fixed":"10"}""", "..2 3..10")]
    [InlineData("""{"introduced":"1"},{"fixed":"2"},{"introduced":"3"}""", "1..2 3..")]
    [InlineData("""{"introduced":"0"},{"fixed":"0~git1"}""", "..0~git1")]
    [InlineData("""{"introduced":"1"},{"last_affected":"2"}""", "1..")]
    [InlineData("""{"introduced":"1"},{"repaired":"2"}""", "..")]
    [InlineData("""{"introduced":"0"},{"fixed":""}""", "..")]
    [InlineData("", "..")]
    public async Task Ranges_are_paired_and_one_that_is_not_understood_has_no_fix(string events, string expected)
    {
        var advisories = await Ubuntu(Affected(Plain, events));

        Assert.Equal(expected, string.Join(' ', advisories.Select(advisory => $"{advisory.Introduced}..{advisory.Fixed}")));
    }

    [Fact]
    public async Task A_record_of_Ubuntu_s_may_be_much_larger_than_what_is_in_memory()
    {
        var versions = new StringBuilder("\"versions\":[").Insert(12, "\"6.8.0-31.31\",", 150_000).Append("\"1\"],").ToString();

        var feed = await ReadFeed.Of(ReadFeed.Tar(("a.json", Record($"UBUNTU-{Cve}", Affected(Plain, Open), versions))));

        Assert.Equal(Cve, Assert.Single(feed.Entries).Advisory.Cve);
    }

    private static string Debian(string said, string description = "Boils over.") => $$"""
        {"kettle":{"{{Cve}}":{"debianbug":1,"releases":{"bookworm":{{said}} },"description":"{{description}}"} },
         "lid":{"TEMP-0000000-A1B2C3":{"releases":{"trixie":{"status":"open"} } } } }
        """;

    private static string Fixed(string version) => $$"""{{Open}},{"fixed":"{{version}}"}""";

    private static string Record(string id, string affected, string members = "") =>
        $$"""{ {{members}} "affected":[{{affected}}],"id":"{{id}}"}""";

    private static string Affected(string ecosystem, string events, string availability = "") => $$"""
        {"ranges":[{"events":[{{events}}],"type":"ECOSYSTEM"},{"type":"GIT","events":[{"fixed":"abc"}]}],
         "package":{"ecosystem":"{{ecosystem}}","name":"kettle"},
         "ecosystem_specific":{"availability":"{{availability}}","binaries":[{"name":"libkettle1"}]} }
        """;

    /// <summary>The advisories of one record, which are all for kettle in 24.04. A good record stands beside it.</summary>
    private static async Task<List<Advisory>> Ubuntu(params string[] affected)
    {
        var feed = await ReadFeed.Of(ReadFeed.Tar(
            ("a.json", Record($"UBUNTU-{Cve}", string.Join(',', affected))),
            ("b.json", Record("UBUNTU-CVE-2030-2000", Affected(Plain, Open)))));

        Assert.Equal(["ubuntu/24.04"], feed.Read.Releases);
        Assert.All(feed.Entries, entry => Assert.Equal("kettle", entry.Source));
        return [.. feed.Entries.Select(entry => entry.Advisory).Where(advisory => advisory.Cve is Cve)];
    }
}
