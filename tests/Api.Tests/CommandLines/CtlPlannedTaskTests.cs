using System.Text.Json.Nodes;
using NannyOrleans.Api.Tests.Schedules;

namespace NannyOrleans.Api.Tests.CommandLines;

/// <summary>An installation that was planned for later has to wait when its time has come.</summary>
[NotQuick]
public sealed class CtlPlannedTaskTests(OwnFleet own) : IClassFixture<OwnFleet>
{
    [Fact]
    public async Task It_is_shown_as_waiting_and_its_first_id_still_cancels_it()
    {
        var fleet = own.Fleet;
        await fleet.AddCluster(1, Guest("wiki"));
        var mayEnd = new TaskCompletionSource<bool>();
        fleet.AtWork = _ => mayEnd.Task;
        await fleet.Add("patches", """{"agent_id":"wiki","mode":"apply"}""");
        var start = fleet.Now.AddMinutes(2);
        var order = $$"""{"filter":"name=='wiki'","mode":"apply","start_at":"{{start:o}}"}""";
        var id = $"{JsonNode.Parse((await fleet.Add("patches", order)).Body)!["id"]}";
        await fleet.SetClockTo(start.AddSeconds(1));
        await fleet.Until(() => Count("pending"), count => count is 1, "the planned task to be queued");

        Assert.Matches("Waiting: .* on wiki", await fleet.Ctl("status"));
        Assert.Contains("is cancelled", await fleet.Ctl("task", id, "--cancel"), StringComparison.Ordinal);

        await fleet.Until(() => Count("cancelled"), count => count is 1, "the task to be cancelled");
        mayEnd.SetResult(true);

        async Task<int> Count(string status) =>
            JsonNode.Parse((await fleet.Admin.Get($"/api/patches?status={status}")).Body)!.AsArray().Count;
    }
}
