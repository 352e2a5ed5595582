using System.Net;
using System.Net.WebSockets;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Identity;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using NannyOrleans.Silo;
using NannyOrleans.Tests.InProcess;

namespace NannyOrleans.Api.Tests.Support;

/// <summary>A fleet whose silo runs inside the API. It is called through memory, so settling includes requests and the hub.</summary>
internal sealed class ApiFleet : InProcessFleet
{
    private static int count;

    private readonly string password;

    // SignalR compares a token's expiry with the real clock, so this one starts at the real time.
    private ApiFleet(string password)
        : base(DateTimeOffset.FromUnixTimeSeconds(TimeProvider.System.GetUtcNow().ToUnixTimeSeconds())) => this.password = password;

    public Uri Url { get; } = new($"http://server-{Interlocked.Increment(ref count)}.invalid/");

    public static async Task<ApiFleet> Start(string adminPassword)
    {
        var fleet = new ApiFleet(adminPassword);
        await fleet.StartSilo();
        MemoryLine.Register(fleet, (TestServer)fleet.Services.GetRequiredService<IServer>());
        return fleet;
    }

    protected override IHost BuildHost(SiloOptions options, Action<IHostApplicationBuilder> configure)
    {
        string[] settings =
        [
            $"applicationName={typeof(ApiHost).Assembly.GetName().Name}", "hostBuilder:reloadConfigOnChange=false",
            $"Silo:DataDirectory={options.DataDirectory}", "Silo:Port=0", $"Silo:UpdateChecks={options.UpdateChecks}",
            $"ADMIN_PASSWORD={password}", "Limits:RequestsPerSecond=100000", "Limits:RegistrationsPerMinute=100000", .. NoFeeds,
        ];
        return ApiHost.Build(settings, builder =>
        {
            configure(builder);
            builder.WebHost.UseTestServer();
            builder.Services.Configure<PasswordHasherOptions>(hasher => hasher.IterationCount = 1000);
        });
    }

    // The API's own background passes do this.
    protected override Task TickAsApi() => Task.CompletedTask;

    private sealed class MemoryLine(ApiFleet fleet, TestServer server) : ServerLine(server.CreateHandler(FromLoopback))
    {
        public override DateTimeOffset Now => fleet.Now;

        public static void Register(ApiFleet fleet, TestServer server) => Registered[fleet.Url.Host] = new MemoryLine(fleet, server);

        public override async ValueTask<WebSocket> OpenWebSocket(Uri url, string token, CancellationToken cancellation)
        {
            var client = server.CreateWebSocketClient();
            client.ConfigureRequest = request =>
            {
                request.Headers.Authorization = $"Bearer {token}";
                FromLoopback(request.HttpContext);
            };
            return await client.ConnectAsync(url, cancellation);
        }

        public override Task Await(Task work, string waitedFor) => fleet.Await(work, waitedFor);

        public override Task<T> Until<T>(Func<Task<T>> ask, Func<T, bool> isThere, string waitedFor) =>
            fleet.Until(ask, isThere, waitedFor);

        public override Task NextMoment() => fleet.NextStep();

        private static void FromLoopback(HttpContext http) => http.Connection.RemoteIpAddress = IPAddress.Loopback;
    }
}
