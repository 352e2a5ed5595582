using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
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
        fleet.Capabilities = [Capability.Protection, Capability.NightlyUpdates];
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

    [Fact]
    public async Task A_nightly_run_takes_a_stopped_container_only_if_it_may_start_it()
    {
        var other = await fleet.AddCluster(1, Guest("off") with { Status = GuestStatus.Stopped });
        var nightly = fleet.Nightly() with { Clusters = [other], Patch = new(PatchMode.Apply, [], "admin") { IsNightly = true } };
        var starting = nightly with { Id = fleet.NewId(), Name = "starting", Patch = nightly.Patch with { StartStopped = true } };

        Assert.Equal(["off not-nightly"], (await fleet.RunNow(await fleet.Add(nightly))).Ends());
        Assert.Equal(["off"], (await fleet.RunNow(await fleet.Add(starting))).Ends());
    }

    [Theory]
    [InlineData("false", "web")]
    [InlineData("true", "web not-nightly")]
    public async Task A_nightly_run_goes_by_the_repositories_and_lists_what_it_leaves_out(string marksNoFixes, string end)
    {
        var document = $$"""
            {"mode":"dry-run","packages":[{"name":"docker-ce","from":"1","to":"2","security_unknown":true}],"kept_back":[],"held":[],
            "removed":[],"failed":[],"marks_no_fixes":{{marksNoFixes}}}
            """;
        fleet.OtherSources = (_, job) => Task.FromResult(new JobReport(job.Id, JobOutcome.Succeeded, null) { StandardOutput = document });
        await fleet.Batch(PatchMode.DryRun, guest => guest.Name is "web");
        Assert.True((await fleet.Machine("web")).Guest!.Patches is { Pending: 1, Security: null });
        fleet.OtherSources = (_, _) => null;

        var order = new PatchOrder(PatchMode.Apply, [], "admin") { IsNightly = true, SecurityOnly = true };
        var run = await fleet.RunNow(await fleet.Add(fleet.Nightly() with { Patch = order }));

        Assert.Equal(["db update-policy", end], run.Ends().Order());
        Assert.NotEqual("schedule-missed", ServerAlerts.Of(run.Schedule, RunSummary.Of(run), fleet.Now)?.Kind);
    }

    [Theory]
    [InlineData("job-interrupted", "Tuesday's updates may have interrupted a job on web", "Updated")]
    [InlineData("restart-postponed", "Tuesday's updates ended with a note about web", "Skipped")]
    public async Task The_report_repeats_what_an_update_did_to_the_owners_work(string code, string title, string topic)
    {
        var document = $$"""
            {"mode":"apply","packages":[],"kept_back":[],"held":[],"removed":[],"failed":[],"notices":[{"code":"{{code}}","message":"Hm."}]}
            """;
        fleet.OtherSources = (_, job) => Task.FromResult(new JobReport(job.Id, JobOutcome.Succeeded, null) { StandardOutput = document });

        var report = new ResultReport([], []).Build([await fleet.RunNow(await fleet.Add(fleet.Nightly()))]);

        Assert.Equal((title, $"{topic}: web. Hm."), (report.Title, Assert.Single(report.Lines).Format()));
    }

    [Fact]
    public async Task The_queued_update_of_a_node_is_refused_once_the_node_is_ignored()
    {
        var mayEnd = new TaskCompletionSource<bool>();
        fleet.AtWork = _ => mayEnd.Task;
        await fleet.Install("web");
        var queued = await fleet.Install("pve1");

        await cluster.AnnotateNode(NodeName.Parse("pve1"), Set(UpdatePolicy.Ignored));
        mayEnd.SetResult(true);

        Assert.Equal(UpdatePolicies.RefusalCode, (await fleet.End(queued)).Failure?.Code);
    }

    [Fact]
    public async Task A_queued_update_waits_while_its_policy_cannot_be_read()
    {
        fleet.HostsReport = false;
        await fleet.Restart();
        var queued = await fleet.Install("web");
        var web = await fleet.Machine("web");
        await fleet.Grains.GetGrain<IClusterGrain>(web.Cluster.Value).AnnotateGuest(web.Guest!.Vmid, Set(UpdatePolicy.Ignored));
        fleet.Failing.Method = "Inventory";
        await fleet.Restart();

        await fleet.Agents[0].Attach();
        await fleet.Pass(TimeSpan.FromSeconds(5));
        Assert.Empty(fleet.Done);

        fleet.Failing.Method = null;
        fleet.HostsReport = true;
        Assert.Equal(UpdatePolicies.RefusalCode, (await fleet.End(queued)).Failure?.Code);
    }

    private static AnnotationChange Set(UpdatePolicy policy) => new(null, null, null, null) { Policy = policy };
}
