using Microsoft.AspNetCore.SignalR.Client;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Schedules;

/// <summary>The agent of a played host: it connects to a real server, and reports a job whenever it is sent.</summary>
internal sealed class SimulatedHost(Func<Uri> server, HostPeer peer, PlayedHost host) : IAsyncDisposable
{
    private HubConnection? connection;
    private bool isAway;
    private string refreshToken = peer.RefreshToken;

    public PlayedHost Played => host;

    public Task Connect() => isAway ? Task.CompletedTask : Waiting.Until(TryToConnect, failure => failure is null, $"{peer.Node} to connect");

    /// <summary>Ends its connection, and makes none until <see cref="Return"/>.</summary>
    public ValueTask Leave()
    {
        isAway = true;
        return DisposeAsync();
    }

    public Task Return()
    {
        isAway = false;
        return Connect();
    }

    public Task Report() => Report(connection!);

    public void RollBack() => host.RollBack();

    public ValueTask DisposeAsync() => connection?.DisposeAsync() ?? ValueTask.CompletedTask;

    private async Task<Exception?> TryToConnect() => await Record.ExceptionAsync(async () =>
    {
        await DisposeAsync();
        var tokens = (await new Caller(server()).Refresh(Registration.ClientId, refreshToken)).Is(200);
        refreshToken = tokens.Text("refresh_token");
        var line = connection = HostPeer.Build(server(), tokens.Text("access_token"));
        line.On<Job>(AgentHub.RunJob, job => { _ = Answer(line, job); });
        line.On<CancelJob>(AgentHub.CancelJob, ask => host.Cancel(ask.Id));
        line.On<Discover>(AgentHub.Discover, request => { _ = Report(line); });
        await line.StartAsync();
        await Report(line);
    });

    private Task<InventoryAnswer> Report(HubConnection line) =>
        line.InvokeAsync<InventoryAnswer>(AgentHub.ReportInventory, host.Inventory(peer.ClusterName));

    private async Task Answer(HubConnection line, Job job)
    {
        var end = host.Do(job);
        foreach (var report in new[] { Task.FromResult(new JobReport(job.Id, JobOutcome.Running, null)), end })
        {
            var said = await report;
            await Waiting.Until(
                async () => await Record.ExceptionAsync(() => line.InvokeAsync(AgentHub.ReportJob, said)),
                failure => failure is null || line.State is HubConnectionState.Disconnected, "a report to be taken");
        }
    }
}
