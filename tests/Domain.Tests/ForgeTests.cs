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
    [InlineData("""check_for_gh_tag "shop" "acme/shop" """, "shop")]
    [InlineData("""check_for_gh_release "shop" "acme/../../user" """, "shop")]
    [InlineData("""check_for_gh_release "../etc/shadow" "acme/shop" """, "")]
    [InlineData("""  #if check_for_gh_release "shop" "acme/shop"; then""", "")]
    [InlineData("check_for_gh_release tool a/b v1\ncheck_for_gh_release s-hop a/c v2", "s-hop 2, tool 1")]
    public void A_script_names_its_releases(string text, string parts)
    {
        var found = ScriptCalls.Read(text, "shop").Select(part => $"{part.File} {part.Releases?.Key()}{part.Pinned}".TrimEnd());
        Assert.Equal(parts, string.Join(", ", found));
    }

    [Theory]
    [InlineData("""{"tag_name":"v1.2.3"}""", null, "1.2.3")]
    [InlineData("""[{"tag_name":"3","prerelease":true},{"tag_name":"2","upcoming_release":true},{"tag_name":"1"}]""", null, "1")]
    [InlineData("""[{"tag_name":"app-v3"},{"tag_name":"web-v2.5"}]""", "web-v2", "web-v2.5")]
    [InlineData("""{"tag_name":"latest"}""", null, null)]
    [InlineData("""{"tag_name":"1; reboot"}""", null, null)]
    [InlineData("""{"tag_name":""}""", null, null)]
    [InlineData("""{"tag_name":7}""", null, null)]
    [InlineData("[null]", null, null)]
    [InlineData("[]", null, null)]
    [InlineData("<html>", null, null)]
    public void Only_a_published_version_is_an_answer(string answer, string? prefix, string? version) =>
        Assert.Equal(version, ReleaseLists.Newest(answer, new(Shop, prefix)).Value);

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
