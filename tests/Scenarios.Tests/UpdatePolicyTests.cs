using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>A single node with one guest of each policy, two of them by their tags.</summary>
public sealed class UpdatePolicyTests : IAsyncLifetime
{
    private InProcessFleet fleet = null!;
    private IClusterGrain cluster = null!;

    public async ValueTask InitializeAsync()
    {
        fleet = await InProcessFleet.Start();
        var id = await fleet.AddCluster(1, Guest("web"), Guest("db", UpdatePolicies.ReportOnlyTag), Guest("lab", "Nanny-Ignore"));
        cluster = fleet.Grains.GetGrain<IClusterGrain>(id.Value);
        fleet.Publish("openssl");
    }

    public ValueTask DisposeAsync() => fleet.DisposeAsync();

    [Fact]
    public async Task Schedules_update_only_automatic_guests_and_a_tag_cannot_be_overruled()
    {
        await cluster.AnnotateGuest((await fleet.Machine("lab")).Guest!.Vmid, Set(UpdatePolicy.Automatic));
        var check = fleet.Nightly("check") with { Action = ScheduleAction.Check, Patch = new(PatchMode.DryRun, [], "admin") };

        Assert.Equal(["db", "pve1", "web"], (await fleet.RunNow(await fleet.Add(check))).Ends().Order());
        Assert.Equal(["web"], (await fleet.RunNow(await fleet.Add(fleet.Nightly()))).Ends());
        await fleet.End(await fleet.Install("db"));
        await fleet.Batch(PatchMode.Apply, guest => guest.Name is "lab");

        Assert.Equal(["web", "db"], fleet.Done.Select(work => work.Name));
        Assert.True(AgentRow.Of(await fleet.Machine("lab")) is { UpdatePolicy: UpdatePolicy.Ignored, Verdict: "unknown" });
    }

    [Theory]
    [InlineData(ScheduleAction.PatchGuests)]
    [InlineData(ScheduleAction.Campaign)]
    public async Task A_policy_that_is_set_after_the_approval_still_counts(ScheduleAction action)
    {
        var order = action is ScheduleAction.Campaign ? new CampaignOrder(PatchMode.Apply, "admin") : null;
        var schedule = await fleet.Add(fleet.Nightly() with { Action = action, Campaign = order, ApprovalLead = TimeSpan.FromHours(18) });
        var window = fleet.NextWindow(schedule);
        var planned = await fleet.Run(schedule, window, RunStatus.AwaitingApproval);
        Assert.NotNull((await fleet.Grains.RunsOf(schedule).Answer(planned.Id, isApproved: true, "admin")).Value);

        await cluster.AnnotateGuest((await fleet.Machine("web")).Guest!.Vmid, Set(UpdatePolicy.ReportOnly));
        await cluster.AnnotateNode(NodeName.Parse("pve1"), Set(UpdatePolicy.ReportOnly));
        await fleet.SetClockTo(window);

        Assert.Equal(UpdatePolicies.RefusalCode, Assert.Single((await fleet.Run(schedule, window)).Targets).Reason?.Code);
        Assert.Empty(fleet.Done);
    }

    private static AnnotationChange Set(UpdatePolicy policy) => new(null, null, null, null) { Policy = policy };
}
