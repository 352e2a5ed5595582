using NannyOrleans.Api.Tests.Support;

namespace NannyOrleans.Api.Tests.Config;

/// <summary>A choice that is there but empty never means "all".</summary>
[NotQuick]
public sealed class EmptyChoiceTests(SharedServer shared)
{
    private const string Schedule = "schedules:\n  - name: weekly\n    when: Sunday 03:00\n    action: patch-guests\n    ";
    private const string Campaign = "schedules:\n  - name: weekly\n    when: Sunday 03:00\n    action: campaign\n    ";
    private const string Freeze = "freezes:\n  - name: move\n    until: 2900-01-01\n    ";
    private const string Rule = "rules:\n  - name: loud\n    ";

    [Theory]
    [InlineData(Schedule, "/schedules/0/", "tags pools names filter groups clusters")]
    [InlineData(Campaign + "options:\n      ", "/schedules/0/options/", "nodes")]
    [InlineData(Freeze, "/freezes/0/", "schedules groups clusters")]
    [InlineData(Rule, "/rules/0/", "groups clusters")]
    public async Task In_a_new_entry_without_another_choice_it_is_an_error_of_its_field(string entry, string path, string fields)
    {
        foreach (var field in fields.Split(' '))
        {
            foreach (var nothing in (string[])["[]", "\n      # - docs", "null", "''", "['']", "[~]"])
            {
                var plan = await OwnCluster.PlanOf(shared.Admin, $"{entry}{field}: {nothing}");

                Assert.True(plan.Problems.Count > 0, $"'{field}: {nothing}' is taken.");
                Assert.All(plan.Problems, problem => Assert.StartsWith(path + field, problem.Path));
            }
        }
    }

    [Theory]
    [InlineData(Schedule + "tags: [docs]\n    pools: []\n    groups: []\n    filter: null\n    options: {exclusions: []}")]
    [InlineData(Rule + "kinds: []\n    targets: []")]
    [InlineData("groups:\n  - {name: few, tags: [a], pools: [], after: []}")]
    public async Task An_empty_field_that_means_no_more_stays_allowed(string yaml) =>
        Assert.Empty((await OwnCluster.PlanOf(shared.Admin, yaml)).Problems);

    [Theory]
    [InlineData("tags: [OWN-docs]", "tags: []", "/schedules/0/tags")]
    [InlineData("tags: [OWN-docs]", "tags: ", "/schedules/0/tags")]
    [InlineData("tags: [OWN], filter: name=='docs'", "tags: [OWN], filter: null", "/schedules/0/filter")]
    [InlineData("options: {packages: [nginx]}", "options: {packages: null}", "/schedules/0/options/packages")]
    [InlineData("tags: [OWN], names: [docs]", "tags: [], names: [docs]", null)]
    [InlineData("tags: [OWN-docs]", "tags: [OWN], groups: []", null)]
    [InlineData("window_minutes: 60", "groups: [], filter: null", null)]
    public async Task In_a_stored_entry_it_is_an_error_where_emptying_it_means_more(string before, string after, string? path)
    {
        const string Entry = "schedules:\n  - {name: OWN, action: patch-guests, when: 0 0 29 2 *, clusters: [OWN], ";
        await using var cluster = await OwnCluster.Make(shared);
        await cluster.Apply($"{Entry}{before} }}");

        var plan = await cluster.PlanOf($"{Entry}{after} }}");

        Assert.Equal(path, plan.Problems.SingleOrDefault()?.Path);
    }

    [Theory]
    [InlineData("patches", """{"mode":"apply","agent_ids":[]}""", "agent_ids")]
    [InlineData("patches", """{"mode":"apply","filter":" "}""", "filter")]
    [InlineData("patches", """{"mode":"apply","agent_id":null,"agent_ids":null,"filter":null}""", "agent_id")]
    [InlineData("service-restarts", """{"agent_ids":[]}""", "agent_ids")]
    [InlineData("campaigns", """{"mode":"apply","clusters":[""]}""", "clusters")]
    [InlineData("agents/upgrade", """{"filter":""}""", "filter")]
    [InlineData("accepted-risks", """{"cve":"CVE-2099-0001","reason":"a","until":"7d","agent_id":""}""", "agent_id")]
    [InlineData("accepted-risks", """{"cve":"CVE-2099-0001","reason":"a","until":"7d","agent":"shop"}""", "agent")]
    [InlineData("tokens", """{"name":"a","scopes":[],"expires_at":"7d"}""", "scopes")]
    [InlineData("people", """{"user_name":"nobody","roles":[{"role":"operator","cluster":""}]}""", "roles[0].cluster")]
    [InlineData("people", """{"user_name":"nobody","roles":[{"role":"operator","clusters":["a"]}]}""", "roles[0].clusters")]
    [InlineData("groups", """{"name":"nobody","tags":[],"pools":[]}""", "tags")]
    [InlineData("previews/schedule", """{"action":"check","when":"daily 3:00","tags":[""]}""", "tags")]
    [InlineData("previews/schedule", """{"action":"check","when":"daily 3:00","tag":["a"]}""", "tag")]
    public async Task In_a_request_it_is_refused_and_so_is_a_misspelled_one(string route, string body, string field) =>
        (await shared.Admin.PostLikeCurl($"/api/{route}", body)).NamesField(field);
}
