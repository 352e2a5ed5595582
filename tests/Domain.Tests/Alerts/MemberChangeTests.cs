using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Domain.Tests.Alerts;

public sealed class MemberChangeTests
{
    private static readonly Dictionary<string, GuestSettings> Scopes = new() { ["group:media"] = new() { AllowCommands = true } };

    [Fact]
    public void A_new_guest_joins_but_a_host_and_a_guest_that_is_gone_are_no_news()
    {
        var host = Member("pve1", "media") with { Host = null };
        var changes = MemberChange.Between(RosterOf(Member("gone", "media")), RosterOf(host, Member("clone", "media", "plain")), Scopes);
        Assert.Equal("clone has joined group media, which allows commands as root", Assert.Single(changes).Text);
    }

    [Fact]
    public void A_change_that_is_found_again_keeps_its_key_and_the_next_one_gets_another()
    {
        var (outside, inside) = (RosterOf(Member("wiki")), RosterOf(Member("wiki", "media")));
        var joined = KeyOf(outside, inside);
        var left = KeyOf(inside, outside, joined);

        Assert.Equal(joined, KeyOf(outside, inside, joined));
        Assert.Equal(left, KeyOf(inside, outside, left, joined));
        Assert.Distinct([joined, left, KeyOf(outside, inside, joined, left)]);
    }

    private static string KeyOf(Roster before, Roster now, params string[] open) =>
        MemberChange.Between(before, now, Scopes).Single().ToAlert(now, open).Key;

    private static Roster RosterOf(params RosterMachine[] machines) => new(Some.Cluster, machines, [], [], []);

    private static RosterMachine Member(string name, params string[] groups) => new(name, name, groups, 7, 30, null) { Host = "pve1" };
}
