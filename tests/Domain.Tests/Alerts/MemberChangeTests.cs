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

    [Fact]
    public void Many_guests_make_one_alert_for_each_direction()
    {
        var now = RosterOf([Member("old"), .. Enumerable.Range(1, 7).Select(number => Member($"ct{number}", "media"))]);
        var alerts = MemberChange.ToAlerts(MemberChange.Between(RosterOf(Member("old", "media")), now, Scopes), now, []);
        Assert.Equal(
            ["old has left group media", "ct1, ct2, ct3, ct4, ct5 and 2 more have joined group media"],
            alerts.Select(alert => alert.Text.Split(", which")[0]));
    }

    private static string KeyOf(Roster before, Roster now, params string[] open) =>
        MemberChange.ToAlerts(MemberChange.Between(before, now, Scopes), now, open).Single().Key;

    private static Roster RosterOf(params RosterMachine[] machines) => new(Some.Cluster, machines, [], [], []);

    private static RosterMachine Member(string name, params string[] groups) => new(name, name, groups, 7, 30, null) { Host = "pve1" };
}
