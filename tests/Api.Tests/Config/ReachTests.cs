using System.Globalization;
using System.Text.RegularExpressions;
using NannyOrleans.Api.Settings;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Ctl.Config;
using NannyOrleans.Domain.Settings;

namespace NannyOrleans.Api.Tests.Config;

/// <summary>A change that reaches more machines says how many. The dashboard and nannyctl show the notices of the API.</summary>
[NotQuick]
[Collection<Stepped>]
public sealed class ReachTests(SteppedServer server)
{
    private const string Group = "groups:\n  - {name: OWN, tags: [OWN-docs]}\n";
    private const string Schedule = "schedules:\n  - name: OWN\n    when: 0 0 29 2 *\n    clusters: [OWN]\n    ";
    private const string Guests = Schedule + "action: patch-guests\n    ";
    private const string Hosts = Schedule + "action: campaign\n    ";
    private const string Restarts = Schedule + "action: reboot\n    ";
    private const string Freeze = Group + "freezes:\n  - name: OWN\n    until: 2900-01-02\n    from: 2900-01-01\n    clusters: [OWN]\n    ";
    private const string Rule = Group + "rules:\n  - name: OWN\n    digest: 0 0 29 2 *\n    clusters: [OWN]\n    ";

    [Theory]
    [InlineData(Guests, "tags: [OWN-docs]", "# tags: [OWN-docs]", "1 machine -> 5 machines (all in its clusters)")]
    [InlineData(Guests, "tags: [OWN-docs]", "tags: [OWN]", "1 machine -> 5 machines")]
    [InlineData(Guests, "tags: [OWN]", "", "5 machines -> 5 machines (all in its clusters)")] // and each one that comes later
    [InlineData(Guests, "names: [docs]", "filter: name!='docs'", "1 machine -> 4 machines (4 new)")]
    [InlineData(Guests, "tags: [OWN]", "tags: [OWN-docs]", null)]
    [InlineData(Guests, "", "window_minutes: 60", null)]
    [InlineData(Restarts, "names: [docs]", "tags: [OWN]", "1 machine -> 5 machines")] // though none needs a restart now
    [InlineData(Hosts, "names: [pve1]", "names: [pve1]\n    options: {guests: tagged, guest_tag: OWN-docs}", "1 machine -> 2 machines")]
    [InlineData(Freeze, "groups: [OWN]", "", "1 machine -> 6 machines (all in its clusters)")]
    [InlineData(Rule, "groups: [OWN]", "", "1 machine -> 6 machines (all in its clusters)")]
    public async Task The_difference_of_a_file_counts_them(string entry, string before, string after, string? reach)
    {
        await using var cluster = await OwnCluster.Make(server);
        await cluster.Apply(entry + before);

        var plan = await cluster.PlanOf(entry + after);

        Assert.Single(plan.Changes);
        var line = PlanText.Difference(plan).SingleOrDefault(line => line.StartsWith("    reaches: ", StringComparison.Ordinal));
        Assert.Equal(reach, line?["    reaches: ".Length..]);
    }

    [Fact]
    public async Task A_wider_group_names_the_schedules_and_permissions_that_grow_with_it_in_a_file_and_in_a_request()
    {
        await using var cluster = await OwnCluster.Make(server);
        await cluster.Apply(Group + Guests + "groups: [OWN]");
        Assert.Equal(
            "The permission for commands reaches more machines: +1.",
            Growth(await cluster.Put("guest-settings/group:OWN", """{"allow_commands":true,"ask_registries":false}""")));
        string[] consequences =
        [
            "The permission for commands reaches more machines: +4.",
            cluster.Own("Schedule OWN reaches more machines: +4."),
        ];

        var plan = await cluster.PlanOf("groups:\n  - {name: OWN, tags: [OWN]}");
        var notice = await cluster.Put("groups/OWN", """{"tags":["OWN"]}""");

        Assert.Contains("    reaches: 1 machine -> 5 machines", PlanText.Difference(plan));
        Assert.Equal(consequences, plan.Warnings.Where(warning => warning.Path is "").Select(warning => Growth(warning.Message)));
        Assert.Equal(cluster.Own($"Group OWN reaches more machines: +4. {string.Join(' ', consequences)}"), Growth(notice));

        // A smaller group takes its "no" away from the others.
        var smaller = await cluster.Put("groups/OWN", """{"tags":["OWN-docs"]}""");
        Assert.Equal("The permission to ask registries reaches more machines: +4.", Growth(smaller));
        (await server.Admin.Send("DELETE", $"/api/schedules/{cluster.Name}")).Is(204);
        var removed = (await server.Admin.Send("DELETE", $"/api/groups/{cluster.Name}")).Is(204);
        Assert.Equal("The permission to ask registries reaches more machines: +1.", Growth(removed.Header("X-Notice")!));
    }

    [Theory]
    [InlineData("schedules", "Schedule", 5, """ "action":"patch-guests","when":"0 0 29 2 *" """)]
    [InlineData("freezes", "Freeze", 6, """ "from":"2900-01-01","until":"2900-01-02" """)]
    [InlineData("alerts/mutes", "Mute", 6, """ "until":"7d","reason":"a" """)]
    [InlineData("notifications/rules", "Rule", 6, """ "digest":"0 0 29 2 *" """)]
    public async Task A_request_counts_them_in_its_notice(string list, string kind, int all, string fields)
    {
        await using var cluster = await OwnCluster.Make(server);
        await cluster.Apply(Group + Guests + "groups: [OWN]");
        var narrow = $$"""{{{fields}},"clusters":["OWN"],"groups":["OWN"]}""";
        await cluster.Put($"{list}/OWN", narrow);

        var wider = await cluster.Put($"{list}/OWN", $$"""{{{fields}},"clusters":["OWN"],"groups":[]}""");
        var narrower = await cluster.Put($"{list}/OWN", narrow);

        Assert.Contains($"{kind} {cluster.Name} reaches more machines: 1 machine -> {all} machines (all in its clusters).", wider);
        Assert.DoesNotContain("reaches", narrower);
    }

    [Fact]
    public async Task A_change_that_leaves_the_choice_as_it_was_reads_no_machine()
    {
        var before = new Domain.Schedules.Schedule { Filter = "tags=='web'" };
        var after = before with { Enabled = false };
        var count = new ReachCount(grains: null!, []);

        Assert.Null(await count.Of(MachineSelection.Of(before, new([])), MachineSelection.Of(after, new([]))));
    }

    // A permission counts the machines of other tests too, on both sides.
    private static string Growth(string text) => Regex.Replace(
        text, @"([\d,]+) machines? -> ([\d,]+) machines?", counts => $"+{Number(counts.Groups[2]) - Number(counts.Groups[1])}");

    private static int Number(Capture digits) => int.Parse(digits.Value, NumberStyles.AllowThousands, CultureInfo.InvariantCulture);
}
