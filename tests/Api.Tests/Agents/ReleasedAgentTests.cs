using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using NannyOrleans.Api.Tests.Support;

namespace NannyOrleans.Api.Tests.Agents;

/// <summary>
/// Agents of a release go on working with each later server. What one said while it patched a container is played back byte for byte;
/// what it was sent and understood is in each job of today.
/// </summary>
[NotQuick]
[Golden]
public sealed partial class ReleasedAgentTests(SharedServer shared)
{
    private const string FromServer = "< ";

    [Theory]
    [InlineData("0.1.0-38e5b6a.txt")]
    public async Task A_released_agent_registers_and_patches_a_container(string conversation)
    {
        var file = Path.Combine(AppContext.BaseDirectory, "Golden", conversation);
        var lines = await File.ReadAllLinesAsync(file, TestContext.Current.CancellationToken);
        var cluster = ClusterId().Match(string.Concat(lines)).Groups[1].Value;
        using var agent = await RawPeer.Connect(shared.Server.Url, await Register(cluster));
        var (job, steps) = ("", 0);
        foreach (var line in lines)
        {
            var said = line[FromServer.Length..];
            if (line.StartsWith(FromServer, StringComparison.Ordinal))
            {
                var understood = JsonNode.Parse(said)!["arguments"]![0]!;
                var sent = await Order(agent, $"{cluster}-lxc-{understood["vmid"]}", understood);
                AssertHas(sent, understood, "job");
                (job, steps) = ((string)sent["id"]!, steps + 1);
                continue;
            }

            var message = JsonNode.Parse(said)!;
            var recorded = (string?)message["arguments"]![0]!["id"];
            await agent.Send(Encoding.UTF8.GetBytes((recorded is null ? said : said.Replace(recorded, job, StringComparison.Ordinal)) + RawPeer.End));
            if ((string?)message["invocationId"] is { } id)
            {
                var answer = await agent.AnswerTo(id);
                Assert.False(answer?.Contains("\"error\"", StringComparison.Ordinal) ?? true, answer ?? "it was cut off");
            }

            if ((string?)message["arguments"]![0]!["outcome"] is "succeeded")
            {
                var operation = (await shared.Admin.Get($"/api/patches/{job}")).Is(200);
                Assert.Equal("succeeded", operation.Text("status"));
                var result = operation.Json.GetProperty(steps is 1 ? "packages_to_upgrade" : "packages_upgraded");
                Assert.Equal(steps is 1 ? 4 : 3, result.GetArrayLength());
            }
        }

        Assert.Equal(2, steps);
    }

    /// <summary>The device flow in the words of that release, which no constant of today may change.</summary>
    private async Task<string> Register(string cluster)
    {
        var host = shared.Admin.With(null);
        var code = (await host.PostForm(
            "/connect/device",
            ("client_id", "nannyagent"),
            ("scope", "agent offline_access"),
            ("hostname", "pve1"),
            ("node", "pve1"),
            ("cluster", cluster),
            ("cluster_name", "pve1"))).Is(200);
        (await shared.Admin.PostForm("/device", ("user_code", code.Text("user_code")), ("decision", "approve"))).Is(302);
        return (await host.PostForm(
            "/connect/token",
            ("grant_type", "urn:ietf:params:oauth:grant-type:device_code"),
            ("device_code", code.Text("device_code")),
            ("client_id", "nannyagent"),
            ("membership_key", Convert.ToBase64String(HostPeer.MembershipKey)))).Is(200).Text("access_token");
    }

    /// <summary>Asks for the same patch as then, and gives the job that the agent is sent for it.</summary>
    private async Task<JsonNode> Order(RawPeer agent, string guest, JsonNode job)
    {
        var order = new JsonObject { ["agent_id"] = guest, ["mode"] = job["mode"]!.DeepClone(), ["exclusions"] = job["exclusions"]!.DeepClone() };
        (await shared.Admin.PostLikeCurl("/api/patches", order.ToJsonString())).Is(202);
        return JsonNode.Parse(await agent.Heard("\"RunJob\"") ?? "{}")!["arguments"]![0]!;
    }

    /// <summary>All that was there then is there now, and of the same kind; what is new is for those who know it.</summary>
    private static void AssertHas(JsonNode? now, JsonNode? then, string where)
    {
        Assert.True(now?.GetValueKind() == then?.GetValueKind(), $"{where} was {then} and is {now}");
        foreach (var (name, value) in then as JsonObject ?? [])
        {
            AssertHas(now![name], value, $"{where}.{name}");
        }
    }

    [GeneratedRegex("\"cluster_id\":\"([^\"]+)\"")]
    private static partial Regex ClusterId();
}
