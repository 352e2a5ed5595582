using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Troubles;

/// <summary>Somebody sets the clock of the server's machine while it works.</summary>
[NotQuick]
public sealed class ClockTests : IDisposable
{
    private readonly DataDirectory data = new();

    public void Dispose() => data.Dispose();

    [Theory]
    [InlineData("+3600", "was set forward by 60 min", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("-3600", "was set back")]
    public async Task Nothing_is_lost_or_doubled_when_it_is_set_by_an_hour(string by, string said)
    {
        var clock = await SetClock.Begin(data.PathOf("clock"));
        await using var server = await ServerProcess.Start(data.PathOf("data"), SharedServer.Password, more: clock.Environment);
        var anonymous = new Caller(server.Url);
        var admin = await anonymous.SignIn("admin", SharedServer.Password);
        await using var host = await HostPeer.Register(admin, Some.Cluster());
        var (web, database) = (Some.Container(), Some.Container());
        await host.ConnectWith(server.Url, web, database);
        var running = (await admin.PostLikeCurl("/api/patches", Some.Order(Some.GuestId(host, web)))).Is(202).Text("operation_id");
        var job = await host.TakePatch(web, "dry-run");
        await host.Report(new(job.Id, JobOutcome.Running, null));

        await clock.Set(by);
        await Waiting.Until(() => anonymous.Get("/readyz"), answer => answer.Body.Contains(said, StringComparison.Ordinal), "its word on the clock");
        await server.Program.Line(said);
        admin = await anonymous.SignIn("admin", SharedServer.Password);
        await host.Report(Some.Success(job));
        Assert.Equal("succeeded", (await admin.Get($"/api/patches/{running}")).Is(200).Text("status"));
        Assert.True(host.HasNoJob());

        // What is new works, too: jobs, renewed tokens, and hosts that were never there.
        (await admin.PostLikeCurl("/api/patches", Some.Order(Some.GuestId(host, database)))).Is(202);
        await host.Report(Some.Success(await host.TakePatch(database, "dry-run")));
        (await anonymous.Refresh(Registration.ClientId, host.RefreshToken)).Is(200);
        await using var another = await HostPeer.Register(admin, Some.Cluster());
        await another.ConnectWith(server.Url, Some.Container());
    }
}
