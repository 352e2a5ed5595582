using System.Net;
using System.Net.Http.Headers;
using NannyOrleans.Silo.Tests.Shapes;

namespace NannyOrleans.Silo.Tests.Telemetry;

/// <summary>What a silo in a process of its own says of itself over HTTP, and to whom.</summary>
[NotQuick]
public sealed class SiloProcessTests : IDisposable
{
    private const string Listening = "Now listening on: ";
    private const string Token = "a-token-for-scrapers";

    private readonly DataDirectory data = new();

    public void Dispose() => data.Dispose();

    [Fact]
    public async Task A_silo_says_that_it_is_ready_until_its_database_is_gone_and_has_metrics_for_its_own_machine()
    {
        await using var silo = SplitProcesses.StartSilo(data, Port.Free(), "http://127.0.0.1:0");
        var port = await PortOf(silo);
        using var http = new HttpClient { BaseAddress = new($"http://127.0.0.1:{port}") };
        Assert.Equal("ok\n", await http.GetStringAsync("/healthz"));
        Assert.Equal("ready\n", await http.GetStringAsync("/readyz"));
        var metrics = await http.GetStringAsync("/metrics");
        Assert.Contains("orleans_grains{", metrics, StringComparison.Ordinal);
        Assert.Contains("service_name=\"nanny-silo\"", metrics, StringComparison.Ordinal);

        File.Move(data.PathOf("history.db"), data.PathOf("away"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await Waiting.Until(() => Status(http, "/readyz"), status => status is not HttpStatusCode.OK, "the database to be missed"));
        File.Move(data.PathOf("away"), data.PathOf("history.db"));
        await Waiting.Until(() => Status(http, "/readyz"), status => status is HttpStatusCode.OK, "the database to be back");
        Assert.Equal(0, await silo.Terminate());
    }

    [Fact]
    [Long] // ObservedTests has the token of the API
    public async Task Where_there_is_a_token_being_on_the_machine_is_not_enough()
    {
        await using var silo = SplitProcesses.StartSilo(data, Port.Free(), more: ("NANNY_Telemetry__MetricsToken", Token));
        using var http = new HttpClient { BaseAddress = new($"http://127.0.0.1:{await PortOf(silo)}") };
        using (var refused = await http.GetAsync("/metrics"))
        {
            Assert.Equal((HttpStatusCode.Unauthorized, "Bearer"), (refused.StatusCode, refused.Headers.WwwAuthenticate.ToString()));
        }

        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", Token[..^1]);
        Assert.Equal(HttpStatusCode.Unauthorized, await Status(http, "/metrics"));
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", Token);
        Assert.Equal(HttpStatusCode.OK, await Status(http, "/metrics"));
    }

    [Fact] // In a network namespace of its own, where it has a second address that is no loopback address.
    public async Task Without_a_token_its_metrics_are_refused_to_other_machines()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "A network namespace needs root.");
        const string Network = "ip link set lo up && ip address add 192.0.2.1/32 dev lo && exec \"$0\"";
        await using var silo = new RunningProgram(
            ["unshare", "--net", "sh", "-c", Network, BuiltProgram.Of("Silo")],
            new Dictionary<string, string> { ["NANNY_urls"] = "http://*:8091", ["NANNY_Silo__DataDirectory"] = data.Path });
        await silo.Line(Listening);
        Assert.Equal("403", await StatusInside("192.0.2.1:8091/metrics"));
        Assert.Equal("200", await StatusInside("192.0.2.1:8091/readyz"));
        Assert.Equal("200", await StatusInside("127.0.0.1:8091/metrics"));

        async Task<string> StatusInside(string url)
        {
            string[] curl = ["curl", "--silent", "--noproxy", "*", "--output", "/dev/null", "--write-out", "%{http_code}\n", url];
            await using var asking = new RunningProgram(
                ["nsenter", "--net", "--target", $"{silo.Id}", .. curl], new Dictionary<string, string>());
            await asking.Exit();
            return asking.Log;
        }
    }

    private static async Task<int> PortOf(RunningProgram silo)
    {
        var line = await silo.Line(Listening);
        return new Uri(line[(line.IndexOf(Listening, StringComparison.Ordinal) + Listening.Length)..].Replace("[::]", "localhost", StringComparison.Ordinal)).Port;
    }

    private static async Task<HttpStatusCode> Status(HttpClient http, string path)
    {
        using var answer = await http.GetAsync(path);
        return answer.StatusCode;
    }
}
