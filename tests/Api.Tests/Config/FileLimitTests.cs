using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Ctl.Config;

namespace NannyOrleans.Api.Tests.Config;

/// <summary>The server has the limits of a settings file too, and says each once.</summary>
[NotQuick]
public sealed class FileLimitTests(SharedServer shared)
{
    [Theory]
    [InlineData("plan")]
    [InlineData("apply")]
    public async Task More_values_than_nannyctl_reads_are_refused(string route)
    {
        var answer = await shared.Admin.PostLikeCurl($"/api/config/{route}", GroupWithTags(YamlFile.MostValues));

        Assert.Contains($"{YamlFile.MostValues} values", answer.NamesField("document"));
    }

    [Fact]
    public async Task A_field_that_is_there_twice_is_still_refused() =>
        (await shared.Admin.PostLikeCurl("/api/config/plan", """{"document":{"groups":[],"groups":[]}}""")).Is(400);

    [Fact]
    public async Task Too_many_groups_are_one_error()
    {
        var plan = await OwnCluster.PlanOf(shared.Admin, Section("groups", 1200, number => $"name: many-{number}, tags: [a]"));

        Assert.Equal(new("/groups", "There may be 200 groups at most. Remove some from the file."), Assert.Single(plan.Problems));
    }

    // Their number is no error, since those that are past do not count.
    [Fact]
    [Long]
    public async Task Too_many_freezes_are_one_error_too()
    {
        var plan = await OwnCluster.PlanOf(shared.Admin, Section("freezes", 210, number => $"name: many-{number}, until: 2900-01-01"));

        Assert.StartsWith("There may be 200 freezes", Assert.Single(plan.Problems).Message);
    }

    [Fact]
    public async Task The_list_of_errors_has_an_end()
    {
        var fields = string.Join(", ", Enumerable.Range(0, 1500).Select(number => $"x{number}: a"));

        var plan = await OwnCluster.PlanOf(shared.Admin, Section("groups", 1, _ => fields));

        Assert.Equal((1001, "There are more than 1000 errors. Correct these first."), (plan.Problems.Count, plan.Problems[^1].Message));
    }

    [Fact]
    [Long]
    public async Task A_server_with_the_heap_of_256_MiB_answers_the_largest_documents()
    {
        using var data = new DataDirectory();
        (string, string)[] small = [("DOTNET_GCHeapHardLimit", $"{126 << 20:x}"), ("DOTNET_GCConserveMemory", "7")]; // as SmallMemory
        await using var server = await ServerProcess.Start(data.Path, SharedServer.Password, more: small);
        var admin = await new Caller(server.Url).SignIn("admin", SharedServer.Password);
        const int Most = YamlFile.MostValues - 10;
        var fields = string.Join(',', Enumerable.Range(0, Most).Select(number => $"\"x{number}\":1"));

        (await admin.PostLikeCurl("/api/config/plan", GroupWithTags(980_000))).NamesField("document");
        (await admin.PostLikeCurl("/api/config/plan", GroupWithTags(2_000_000, "1"))).NamesField("document");
        Assert.Contains("/groups/0/tags", (await admin.PostLikeCurl("/api/config/plan", GroupWithTags(Most))).Is(200).Body);
        (await admin.PostLikeCurl("/api/config/plan", $$"""{"document":{"groups":[{ {{fields}} }]} }""")).Is(200);
    }

    private static string GroupWithTags(int count, string tag = "\"a\"") =>
        $$"""{"document":{"groups":[{"name":"a","tags":[{{string.Join(',', Enumerable.Repeat(tag, count))}}]}]} }""";

    private static string Section(string name, int count, Func<int, string> fields) =>
        $"{name}:\n" + string.Concat(Enumerable.Range(0, count).Select(number => $"  - {{{fields(number)}}}\n"));
}
