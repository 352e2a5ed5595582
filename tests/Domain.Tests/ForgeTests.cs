using NannyOrleans.Domain.Forges;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Protocol.Applications;

namespace NannyOrleans.Domain.Tests;

/// <summary>What a helper script says of its releases, what a forge answers, and for how long that counts.</summary>
public sealed class ForgeTests
{
    private const string Script = "https://scripts.example/ct/shop.sh";
    private const string Shop = "https://github.com/acme/shop";
    private static readonly DateTimeOffset Noon = new(2027, 2, 2, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("""if check_for_gh_release "My Shop" "acme/shop"; then""", "myshop https://github.com/acme/shop")]
    [InlineData("""[ -d /opt/a ] && check_for_codeberg_release shop acme/shop && X=1""", "shop https://codeberg.org/acme/shop")]
    [InlineData("""if check_for_gl_release "shop" "acme/shop" "" "" "web-v2"; then""", "shop https://gitlab.com/acme/shop web-v2")]
    [InlineData("RELEASE=\"v2.1\"\ncheck_for_gh_release \"shop\" \"acme/shop\" \"${RELEASE}\" \"tested; don't\"", "shop 2.1")]
    [InlineData("R=\"${R:-3.0}\"\ncheck_for_gh_release shop acme/shop \"$R\"", "shop 3.0")]
    [InlineData("R=$(curl x)\ncheck_for_gh_release shop acme/shop \"$R\"", "shop")]
    [InlineData("""check_for_gh_tag "shop" "acme/shop" """, "shop https://github.com/acme/shop  (tags)")]
    [InlineData("""check_for_gh_tag "shop" "acme/shop" "v" """, "shop https://github.com/acme/shop v (tags)")]
    [InlineData("""check_for_gh_release "shop" "acme/shop" "version/2031.5.6" """, "shop 2031.5.6")]
    [InlineData("""check_for_gh_release "shop" "acme/../../user" """, "shop")]
    [InlineData("""check_for_gh_release "../etc/shadow" "acme/shop" """, "")]
    [InlineData("GH_INCLUDE_PRERELEASE=1 check_for_gh_release shop acme/shop", "shop https://github.com/acme/shop  (prereleases)")]
    [InlineData("GITLAB_URL=https://git.example.org check_for_gl_release shop a/shop", "shop https://git.example.org/a/shop  (script)")]
    [InlineData("export GITLAB_URL=http://10.0.0.1\ncheck_for_gl_release shop a/shop", "shop")]
    [InlineData("CHANNEL=beta check_for_gh_release shop acme/shop", "shop")]
    [InlineData("""  #if check_for_gh_release "shop" "acme/shop"; then""", "")]
    [InlineData("check_for_gh_release tool a/b v1\ncheck_for_gh_release s-hop a/c v2", "s-hop 2, tool 1")]
    public void A_script_names_its_releases(string text, string parts)
    {
        var found = new HelperScript(text, "shop").Read(installation: null).Parts
            .Select(part => $"{part.File} {part.Releases?.Key()}{part.Pinned}".TrimEnd());
        Assert.Equal(parts, string.Join(", ", found));
    }

    [Theory]
    [InlineData("""{"tag_name":"v1.2.3"}""", null, "1.2.3")]
    [InlineData("""[{"tag_name":"3","prerelease":true},{"tag_name":"2","upcoming_release":true},{"tag_name":"1"}]""", null, "1")]
    [InlineData("""[{"tag_name":"app-v3"},{"tag_name":"web-v2.5"}]""", "web-v2", "web-v2.5")]
    [InlineData("""[{"tag_name":"v1.9.5"},{"tag_name":"v2.0.0"},{"tag_name":"v2.0.0-rc1"}]""", "v", "2.0.0")]
    [InlineData("""{"tag_name":"shop@2.4"}""", null, "2.4")]
    [InlineData("""{"tag_name":"2/"}""", null, null)]
    [InlineData("""{"tag_name":"latest"}""", null, null)]
    [InlineData("""{"tag_name":"1; reboot"}""", null, null)]
    [InlineData("""{"tag_name":""}""", null, null)]
    [InlineData("""{"tag_name":7}""", null, null)]
    [InlineData("[null]", null, null)]
    [InlineData("[]", null, null)]
    [InlineData("<html>", null, null)]
    public void Only_a_published_version_is_an_answer(string answer, string? prefix, string? version) =>
        Assert.Equal(version, ReleaseLists.Newest(answer, new(Shop, prefix)).Value);

    [Theory]
    [InlineData(Shop, null, """[{"name":"v1.2"},{"name":"v9"}]""", "1.2")]
    [InlineData(Shop, "v", """[{"ref":"refs/tags/v1.10"},{"ref":"refs/tags/v1.9"}]""", "1.10")]
    [InlineData(Shop, "v", "[]", null)]
    [InlineData(Shop, null, "[{}]", null)]
    public void Tags_and_packages_have_a_newest_version_too(string repository, string? prefix, string answer, string? version) =>
        Assert.Equal(version, ReleaseLists.Newest(answer, new(repository, prefix) { IsOfTags = repository is Shop }).Value);

    [Theory]
    [InlineData("1.0.0-beta38 1.0.0-rc.1 1.0.0-dev9", "1.0.0-rc.1")]
    [InlineData("1.0.0-rc.9 1.0.0-rc.10", "1.0.0-rc.10")]
    [InlineData("1.0.0-rc.1 1.0.0", "1.0.0")]
    public void A_script_that_takes_prereleases_gets_the_highest(string tags, string version)
    {
        var releases = tags.Split(' ').Select(tag => $$"""{"tag_name":"{{tag}}","prerelease":true}""");

        Assert.Equal(version, ReleaseLists.Newest($"[{string.Join(',', releases)}]", new(Shop) { IncludesPrereleases = true }).Value);
    }

    [Theory]
    [InlineData(null, "app-1")]
    [InlineData("web-", "web-3")]
    public void The_first_release_of_GitLab_is_its_latest(string? prefix, string version)
    {
        const string Answer = """[{"tag_name":"app-1"},{"tag_name":"web-2"},{"tag_name":"web-3"}]""";

        Assert.Equal(version, ReleaseLists.Newest(Answer, new(Shop, prefix), isOfGitLab: true).Value);
    }

    [Theory]
    [InlineData(PlatformFamily.Debian, "releases 2")]
    [InlineData(PlatformFamily.Alpine, "packages ")]
    [InlineData(PlatformFamily.Unknown, "not-followed ")]
    public void A_guest_gets_the_answer_for_its_own_system(PlatformFamily family, string expected)
    {
        var bySystem = new Dictionary<PlatformFamily, ScriptReading>
        {
            [PlatformFamily.Debian] = new(HelperWay.Releases, [new("shop", new(Shop), null)], []),
            [PlatformFamily.Alpine] = new(HelperWay.Packages, [], []),
        };
        var book = new ForgeBook().Take(Script, new() { Reading = new(HelperWay.NotFollowed, [], []) { BySystem = bySystem } }, Noon);
        book = book.Take(Assert.Single(book.QuestionsOf(Script)).Key(), new("2"), Noon);

        var facts = book.Answers([Script], new GuestSettings(), Noon).SelectSystem(family).ByAddress[Script].Script!;

        Assert.Equal(expected, $"{facts.Way} {facts.Parts.SingleOrDefault()?.Newest}");
    }

    [Fact]
    public void A_forge_whose_limit_is_used_up_gets_no_question_until_its_reset()
    {
        const string Other = "https://github.com/acme/other";
        var book = new ForgeBook().Ask(Shop, Noon)!.Take(Shop, new(Problem: "403") { RetryAt = Noon.AddMinutes(10) }, Noon);

        Assert.Null(book.Ask(Other, Noon.AddMinutes(9)));
        Assert.Null(book.Ask(Shop, Noon.AddMinutes(9)));
        Assert.NotNull(book.Ask("https://codeberg.org/acme/shop", Noon));
        Assert.NotNull(book.Ask(Other, Noon.AddMinutes(10)));
        Assert.Null(book.Ask(Shop, Noon.AddMinutes(10))!.Ask(Shop, Noon.AddMinutes(20)));

        var forEver = book.Take(Shop, new(Problem: "403") { RetryAt = Noon.AddYears(9) }, Noon);
        Assert.NotNull(forEver.Ask(Other, Noon.AddDays(1)));
    }

    [Fact]
    public void A_script_that_an_earlier_release_has_read_is_read_again_at_once()
    {
        var book = new ForgeBook().Take(Script, new(Parts: [new("shop", null, "1")]), Noon);
        Assert.True(book.IsDue(Script, Noon));

        var read = book.Take(Script, new() { Reading = new(HelperWay.Packages, [], []) }, Noon.AddMinutes(2));
        Assert.False(read.IsDue(Script, Noon.AddMinutes(4)));
        Assert.True(new ForgeInterest(Script, [], Noon.AddMinutes(1)).HasNews(read));
    }

    [Theory]
    [InlineData(HelperWay.Releases, true)]
    [InlineData(HelperWay.Packages, false)] // it would take the part for the application
    [InlineData(HelperWay.NoUpdate, false)]
    public void An_older_agent_gets_only_versions_that_it_reads_rightly(string way, bool getsVersions)
    {
        var book = new ForgeBook().Take(Script, new() { Reading = new(way, [new("tool", null, "7")], []) }, Noon);

        var answer = Answer(book, Noon);

        Assert.Equal(getsVersions, answer.Newest is not null);
        Assert.Equal([new HelperPart("tool", "/root/.tool", "7")], answer.Script!.Parts);
    }

    [Fact]
    public void A_question_is_asked_once_a_day_and_six_hours_after_a_failure_or_a_crash()
    {
        var asked = new ForgeBook().Ask(Shop, Noon)!;
        Assert.Null(asked.Ask(Shop, Noon.AddHours(5)));
        Assert.NotNull(asked.Ask(Shop, Noon.AddHours(6)));

        var answered = asked.Take(Shop, new("1"), Noon);
        Assert.Null(answered.Ask(Shop, Noon.AddHours(23)));
        Assert.NotNull(answered.Ask(Shop, Noon.AddDays(1)));
    }

    [Fact]
    public void An_answer_outlives_a_failure_for_two_days_and_is_unknown_then()
    {
        var book = new ForgeBook()
            .Take(Script, new(Parts: [new("shop", new(Shop), null), new("tool", null, "7")]), Noon.AddDays(1))
            .Take(Shop, new("1"), Noon)
            .Take(Shop, new(Problem: "It answers 500."), Noon.AddDays(1));

        Assert.Equal([new NewestVersion("1", "shop"), new("7", "tool")], Answer(book, Noon.AddHours(47)).Newest);
        Assert.Equal(new(null, "It answers 500."), Answer(book, Noon.AddDays(2)));
    }

    [Fact]
    public void Only_another_answer_is_news_for_a_machine()
    {
        var interest = new ForgeInterest(null, [Shop], Noon.AddHours(1));
        var book = new ForgeBook().Take(Shop, new("1"), Noon);

        Assert.False(interest.HasNews(book.Take(Shop, new("1"), Noon.AddDays(1))));
        Assert.True(interest.HasNews(book.Take(Shop, new("2"), Noon.AddDays(1))));
    }

    private static ForgeAnswer Answer(ForgeBook book, DateTimeOffset now) =>
        book.Answers([Script], new GuestSettings(), now).ByAddress[Script];
}
