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
    [InlineData(Schedule + "options:\n      ", "/schedules/0/options/", "packages")]
    [InlineData(Campaign + "options:\n      ", "/schedules/0/options/", "nodes")]
    [InlineData(Freeze, "/freezes/0/", "schedules groups clusters")]
    [InlineData(Rule, "/rules/0/", "kinds groups clusters targets")]
    public async Task In_a_file_it_is_an_error_of_its_field(string entry, string path, string fields)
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

    [Fact]
    public async Task An_empty_list_that_means_none_stays_allowed()
    {
        const string Yaml = Schedule + "options: {exclusions: []}\ngroups:\n  - {name: few, tags: [a], pools: [], after: []}";

        Assert.Empty((await OwnCluster.PlanOf(shared.Admin, Yaml)).Problems);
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
