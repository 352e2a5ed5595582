using System.Text;
using System.Text.Json.Nodes;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Contracts.Config;
using NannyOrleans.Ctl.Config;

namespace NannyOrleans.Api.Tests.Config;

/// <summary>
/// A cluster on a test server with five containers. In a text, OWN stands for its name. The container docs has the tag OWN-docs, and
/// all have OWN.
/// </summary>
internal sealed class OwnCluster(Caller admin, HostPeer host) : IAsyncDisposable
{
    // In an order in which nothing is deleted while another thing names it.
    private static readonly string[] Lists = ["freezes", "schedules", "alerts/mutes", "notifications/rules", "groups"];

    public string Name => host.ClusterName;

    public static async Task<OwnCluster> Make(TestedServer server)
    {
        var host = await HostPeer.Register(server.Admin, Some.Cluster());
        var name = host.ClusterName;
        var others = Enumerable.Range(0, 4).Select(_ => Some.Container() with { Tags = [name] });
        await host.ConnectWith(server.Url, [Some.Container("docs") with { Tags = [name, $"{name}-docs"] }, .. others]);
        return new(server.Admin, host);
    }

    public static JsonObject Request(string yaml) => new() { ["document"] = YamlFile.Read(Encoding.UTF8.GetBytes(yaml)).Document };

    public static async Task<ConfigPlan> PlanOf(Caller who, string yaml) =>
        Ctl.Answer.Parse<ConfigPlan>((await who.PostJson("/api/config/plan", Request(yaml))).Is(200).Body).Value;

    public string Own(string text) => text.Replace("OWN", Name, StringComparison.Ordinal);

    public Task<ConfigPlan> PlanOf(string yaml) => PlanOf(admin, Own(yaml));

    public async Task Apply(string yaml) => (await admin.PostJson("/api/config/apply", Request(Own(yaml)))).Is(200);

    /// <summary>Saves a thing, and gives the answer's notice.</summary>
    public async Task<string> Put(string path, string json)
    {
        var answer = await admin.Send("PUT", Own($"/api/{path}"), Encoding.UTF8.GetBytes(Own(json)));
        return Uri.UnescapeDataString(answer.Is(200).Header("X-Notice") ?? string.Empty);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var list in Lists)
        {
            await admin.Send("DELETE", $"/api/{list}/{Name}");
        }

        await host.DisposeAsync();
    }
}
