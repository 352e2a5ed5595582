using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Hosting;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Tests.Dashboard;
using NannyOrleans.Domain.Access;

namespace NannyOrleans.Api.Tests.Https;

/// <summary>Who gets in by a closed plain port, and when it may be closed.</summary>
public sealed class PlainPortTests : IDisposable
{
    private static readonly ServerPorts BothPorts = new(["http://[::]:8090", "https://[::]:8443"]);
    private static readonly ServerPorts PlainOnly = new(["http://[::]:8090", "http://unix:/run/nanny.sock"]);

    private readonly DataDirectory data = new();
    private readonly ServiceProvider services = new ServiceCollection().AddLogging().BuildServiceProvider();

    public void Dispose()
    {
        services.Dispose();
        data.Dispose();
    }

    [Theory]
    [InlineData("http", "192.0.2.7", "/hubs/agent", 403)]
    [InlineData("http", "::ffff:192.0.2.7", "/install.sh", 403)]
    [InlineData("https", "192.0.2.7", "/hubs/agent", 200)]
    [InlineData("http", "192.0.2.7", "/readyz", 200)]
    [InlineData("http", "::ffff:127.0.0.1", "/api/server", 200)]
    [InlineData("http", "::1", "/api/server", 200)]
    [InlineData("http", "::ffff:10.1.2.3", "/api/server", 200)] // a trusted proxy
    public async Task Closed_it_refuses_other_machines_also_after_a_restart(string scheme, string peer, string path, int status)
    {
        Assert.Equal(200, await Status(Start(BothPorts), Request(scheme, peer, path)));

        Start(BothPorts).Close();
        Assert.Equal(status, await Status(Start(BothPorts), Request(scheme, peer, path)));

        Start(BothPorts).Open();
        Assert.Equal(200, await Status(Start(BothPorts), Request(scheme, peer, path)));
    }

    [Fact]
    public async Task Pages_go_on_and_a_server_that_has_lost_its_https_is_open()
    {
        Start(BothPorts).Close();
        var ofPage = Request("http", "192.0.2.7", "/api/server");
        ofPage.Features.Set(new PageCaller(new()));

        Assert.Equal(200, await Status(Start(BothPorts), ofPage));
        Assert.Equal(200, await Status(Start(PlainOnly), Request("http", "192.0.2.7", "/")));
    }

    [Fact]
    public async Task Closing_ends_a_connection_that_stands()
    {
        var port = Start(BothPorts);
        var request = Request("http", "192.0.2.7", "/hubs/agent");
        var lifetime = new Lifetime();
        request.Features.Set<IHttpRequestLifetimeFeature>(lifetime);
        var serving = port.LetIn(request, _ => lifetime.Aborted.Task);
        Assert.NotNull(request.Features.Get<ByPlainPort>());
        Assert.False(serving.IsCompleted);

        port.Close();

        await serving.Within("the connection's end");
    }

    [Fact]
    public void It_needs_https_and_a_single_server()
    {
        Assert.Null(PlainPortRules.Impossible(BothPorts, isSingleServer: true));
        Assert.Equal("no-https", PlainPortRules.Impossible(PlainOnly, isSingleServer: true)?.Code);
        Assert.Equal("several-servers", PlainPortRules.Impossible(BothPorts, isSingleServer: false)?.Code);
    }

    [Theory]
    [InlineData("https://nanny:8443", false, true, false)]
    [InlineData("http://127.0.0.1:8090", false, false, false)]
    [InlineData("http://nanny:8090", true, false, true)]
    [InlineData("http://nanny:8090", false, true, true)]
    [InlineData("https://nanny", false, true, true)] // a proxy that may come by the plain port
    public void Only_who_has_another_way_in_closes_it(string called, bool isByPlainPort, bool isBrowser, bool isRefused) => Assert.Equal(
        isRefused ? "You may be using the HTTP port yourself. Sign in at https://nanny:8443/, and close it there." : null,
        PlainPortRules.LocksOut(BothPorts, new(called), isByPlainPort, isBrowser)?.Message);

    [Fact]
    public void Agents_that_use_it_or_are_away_are_named()
    {
        Assert.Null(PlainPortRules.CutsOff([("pve1", false)]));
        Assert.Matches(
            @"^These agents use the HTTP port: pve2\. .* may need the HTTP port: pve3\.$",
            PlainPortRules.CutsOff([("pve1", false), ("pve2", true), ("pve3", null)])?.Message);
    }

    [Theory]
    [InlineData(Role.Administrator, true, "http://localhost", "Close the HTTP port")] // the address of the drawn page
    [InlineData(Role.Administrator, true, "https://localhost:8443", "Go to HTTPS")]
    [InlineData(Role.Administrator, false, null, null)]
    [InlineData(Role.Operator, true, "http://localhost", null)]
    public async Task The_checklist_offers_it_to_who_can_close_it(Role role, bool canClose, string? secure, string? button)
    {
        var view = $$"""{"is_open":true,"is_closed":false,"can_close":{{(canClose ? "true" : "false")}},"secure_address":"{{secure}}"}""";
        var client = new SaidClient(_ => new(200, Encoding.UTF8.GetBytes(view))) { Rights = new([new(role, null)]) };
        await using var pages = DrawnPages.With(client);

        var drawn = await pages.Draw<Api.Dashboard.Shell.PlainPort>(new Dictionary<string, object?> { ["InChecklist"] = true });

        Assert.Equal(button is null, drawn.Trim() is "");
        Assert.Contains(button ?? "", drawn, StringComparison.Ordinal);
    }

    private static async Task<int> Status(PlainPort port, HttpContext request)
    {
        await port.LetIn(request, _ => Task.CompletedTask);
        return request.Response.StatusCode;
    }

    private PlainPort Start(ServerPorts ports) => new(data.PathOf("closed"), [IPNetwork.Parse("10.1.0.0/16")], () => ports);

    private DefaultHttpContext Request(string scheme, string peer, string path) => new()
    {
        RequestServices = services,
        Request = { Scheme = scheme, Host = new("nanny"), Path = path },
        Connection = { RemoteIpAddress = IPAddress.Parse(peer) },
    };

    private sealed class Lifetime : IHttpRequestLifetimeFeature
    {
        public TaskCompletionSource Aborted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public CancellationToken RequestAborted { get; set; }

        public void Abort() => Aborted.SetResult();
    }
}
