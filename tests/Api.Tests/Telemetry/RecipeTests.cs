using System.Text.Json;
using System.Text.RegularExpressions;
using NannyOrleans.Api.Tests.Support;
using YamlDotNet.RepresentationModel;

namespace NannyOrleans.Api.Tests.Telemetry;

/// <summary>The recipes of the manual, against a server whose only host has never been checked.</summary>
[NotQuick]
public sealed class RecipeTests(SharedServer shared)
{
    [Fact]
    public async Task Homepage_and_Home_Assistant_find_their_fields_with_a_token_that_only_reads()
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        await host.ConnectWith(shared.Server.Url);
        var viewer = await shared.SignIn(("viewer", host.Cluster.Value));
        string[] scopes = ["view"];
        var wanted = new { name = "recipes", scopes, expires_at = TimeProvider.System.GetUtcNow().AddDays(365) };
        var token = (await viewer.PostJson("/api/tokens", wanted)).Is(201).Text("token");

        var widget = Recipes.Yaml("homepage.yaml")[0]["Updates"][0]["NannyOrleans"]["widget"];
        var header = $"{widget["headers"]["Authorization"]}"
            .Replace("{{HOMEPAGE_VAR_NANNYORLEANS_TOKEN}}", token, StringComparison.Ordinal);
        var summary = (await Ask(widget["url"], header)).Is(200).Json;
        var shown = ((YamlSequenceNode)widget["mappings"]).ToDictionary(
            mapping => $"{mapping["label"]}", mapping => Field(summary, $"{mapping["field"]}").GetInt32());
        Assert.Equal(new() { ["Urgent"] = 0, ["Needs work"] = 0, ["Not checked"] = 1, ["Fine"] = 0 }, shown);

        var rest = Recipes.Yaml("home-assistant.yaml")["rest"][0];
        Assert.Equal("nannyorleans_authorization", $"{rest["headers"]["Authorization"]}");
        var good = (await Ask(rest["resource"], $"Bearer {token}")).Is(200).Json;
        var refused = (await Ask(rest["resource"], "Bearer expired")).Is(401).Json;
        var states = new List<int>();
        foreach (var sensor in (YamlSequenceNode)rest["sensor"])
        {
            states.Add(Field(good, PathIn(sensor["value_template"], @"^\{\{ value_json\.([\w.]+) \}\}$")).GetInt32());
            var needed = PathIn(sensor["availability"], @"value_json\.(\w+) is mapping");
            Assert.Equal(JsonValueKind.Object, Field(good, needed).ValueKind);
            Assert.False(refused.TryGetProperty(needed, out _));
        }

        Assert.Equal([0, 0, 1], states);
    }

    private static JsonElement Field(JsonElement answer, string path) =>
        path.Split('.').Aggregate(answer, (parent, name) => parent.GetProperty(name));

    private static string PathIn(YamlNode template, string pattern) => Regex.Match($"{template}", pattern).Groups[1].Value;

    private Task<Answer> Ask(YamlNode address, string authorization) =>
        shared.Anonymous.Saying(("Authorization", authorization)).Get(new Uri($"{address}").PathAndQuery);
}
