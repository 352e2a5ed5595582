using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Telemetry;

/// <summary>A real server, watched from outside.</summary>
[Long]
public sealed class WatchedServerTests
{
    [Theory]
    [InlineData("OK", null)]
    [InlineData("OK (not found)", "does not know this address")]
    public async Task The_server_calls_its_monitor_says_how_that_went_and_keeps_the_address_secret(string answer, string? problem)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls(ServerProcess.AnyPort);
        await using var monitor = builder.Build();
        monitor.MapGet("/ping/s3cret", () => answer);
        await monitor.StartAsync(TestContext.Current.CancellationToken);

        using var data = new DataDirectory();
        await using var server = await ServerProcess.Start(
            data.Path, SharedServer.Password,
            more: [("NANNY_Heartbeat__Url", $"{monitor.Urls.Single()}/ping/s3cret  # ours"), ("NANNY_Silo__AlertSeconds", "1")]);
        var admin = await new Caller(server.Url).SignIn("admin", SharedServer.Password);
        await server.Program.Line(problem ?? "The monitor has accepted the heartbeat");
        var said = await Waiting.Until(
            () => admin.Get("/api/server"), view => !view.Body.Contains("No heartbeat is sent", StringComparison.Ordinal), "the result");

        Assert.True(said.Json.GetProperty("heartbeat").GetBoolean());
        Assert.Equal(problem is null, said.Json.GetProperty("heartbeat_succeeded_at").ValueKind is JsonValueKind.String);
        Assert.Contains(problem ?? "\"heartbeat_problem\":null", said.Body, StringComparison.Ordinal);
        Assert.Equal("ready\n", (await admin.Get("/readyz")).Is(200).Body);
        Assert.DoesNotContain("s3cret", said.Body + (await admin.Get("/metrics")).Body + server.Program.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Prometheus_with_the_recipe_sees_the_first_failed_update()
    {
        Assert.SkipUnless(
            Environment.GetEnvironmentVariable("CI") is not null || File.Exists("/usr/bin/prometheus"),
            "It needs the Debian package prometheus.");
        using var data = new DataDirectory();
        await using var server = await ServerProcess.Start(
            data.PathOf("server"), SharedServer.Password, more: ("NANNY_Telemetry__MetricsToken", ObservedServer.ScrapeToken));
        var recipe = Recipes.Text("prometheus.yml")
            .Replace("/etc/prometheus", data.Path, StringComparison.Ordinal)
            .Replace("scheme: https", "scheme: http", StringComparison.Ordinal)
            .Replace(Recipes.Host, server.Url.Authority, StringComparison.Ordinal);
        await File.WriteAllTextAsync(data.PathOf("prometheus.yml"), $"global: {{ scrape_interval: 1s }}\n{recipe}");
        await File.WriteAllTextAsync(data.PathOf("nannyorleans.token"), $"{ObservedServer.ScrapeToken}\n");
        File.Copy($"{Recipes.Repository}/deploy/monitoring/alerts.yml", data.PathOf("nannyorleans.rules.yml"));

        var address = $"127.0.0.1:{Port.Free()}";
        await using var prometheus = new RunningProgram(
            [
                "prometheus", $"--config.file={data.PathOf("prometheus.yml")}", $"--storage.tsdb.path={data.PathOf("series")}",
                $"--web.listen-address={address}",
            ],
            new Dictionary<string, string>());
        await prometheus.Line("Server is ready");
        using var http = new HttpClient { BaseAddress = new($"http://{address}") };
        Assert.Contains("NannyOrleansSilent", await Ask("rules"), StringComparison.Ordinal);
        await UntilItHas("up == 1");

        var admin = await new Caller(server.Url).SignIn("admin", SharedServer.Password);
        await using var host = await HostPeer.Register(admin, Some.Cluster());
        var guest = Some.Container();
        await host.ConnectWith(server.Url, guest);
        (await admin.PostLikeCurl("/api/patches", Some.Order(Some.GuestId(host, guest), "apply"))).Is(202);
        await host.Report(new((await host.TakePatch(guest, "apply")).Id, JobOutcome.Failed, "container not running"));

        await UntilItHas("""increase(nanny_jobs_ended_total{nanny_operation_status="failed",nanny_operation_kind!="check"}[1h]) >= 1""");

        Task<string> Ask(string route) => http.GetStringAsync(new Uri($"/api/v1/{route}", UriKind.Relative));

        Task UntilItHas(string query) => prometheus.WithLog(Waiting.Until(
            () => Ask($"query?query={Uri.EscapeDataString(query)}"),
            found => found.Contains("\"value\"", StringComparison.Ordinal), query));
    }
}
