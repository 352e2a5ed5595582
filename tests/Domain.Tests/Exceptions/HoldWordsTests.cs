using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Protocol.Ids;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Exceptions;

public sealed class HoldWordsTests
{
    private const string Rollback = "Held after the rollback of 23 Nov, ";
    private const string Either = "until a newer version appears or, where versions are not known, until a user releases it";

    private static readonly ExceptionRecord OfAll = new()
    {
        Id = ExceptionId.Parse(Id(1).Value),
        Target = new(Cluster, null, Pve1),
        AgentId = Agent.Value,
        PackageNames = ["*"],
        IsOfRollback = true,
        Reason = "Update 1 was rolled back",
        CreatedBy = "admin",
        CreatedAt = Noon,
    };

    [Theory]
    [InlineData("nginx=2 compose:shop/web=sha256:1", "until a newer version appears")]
    [InlineData("nginx=", "until a user releases it")]
    [InlineData("release:debian=13", "until a user releases it")]
    [InlineData("nginx=2 curl=", Either)]
    [InlineData("application:pihole=6", Either)]
    public void A_hold_says_what_ends_it(string held, string end)
    {
        var versions = held.Split(' ').Select(item => item.Split('=')).ToDictionary(item => item[0], item => item[1]);
        Assert.Equal(Rollback + end, HoldWords.Of(OfAll with { PackageNames = [.. versions.Keys], Versions = versions }));
    }

    [Fact]
    public void A_hold_of_all_packages_ends_only_by_a_person_or_at_its_end()
    {
        Assert.Equal($"{Rollback}until a user releases it", HoldWords.Of(OfAll));
        Assert.EndsWith("releases it, at most until 30 Nov 2026", HoldWords.Of(OfAll with { ExpiresAt = Noon.AddDays(7) }));
    }

    [Fact]
    public void No_rollback_is_named_where_there_was_none() => Assert.StartsWith(
        "Held since 23 Nov after a bad update, ", HoldWords.Of(OfAll with { Reason = "Update 1 has made the machine unhealthy" }));

    [Fact]
    public void A_revert_is_not_called_a_rollback() =>
        Assert.StartsWith("Held since 23 Nov after a bad update, ", HoldWords.Of(OfAll with { IsOfRevert = true }));

    [Fact]
    public void The_roster_has_the_words_for_the_server_s_holds_and_none_for_a_person_s()
    {
        var roster = Roster.Of(View(Lab()), _ => [], new([]), [OfAll, OfAll with { IsOfRollback = false }], _ => (7, 45), Noon);
        Assert.Equal([$"{Rollback}until a user releases it", null], roster.Holds.Select(hold => hold.Summary));
    }
}
