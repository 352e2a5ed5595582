using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Schedules;

/// <summary>Batches, runs, rings and holds with several sources.</summary>
public sealed class SourceTests
{
    private static readonly PatchOrder Both = new(PatchMode.Apply, [], "admin") { Sources = [SourceName.Packages, ComposeImages.Name] };

    [Theory]
    [InlineData(OperationStatus.Running, false, "waits")]
    [InlineData(OperationStatus.Succeeded, false, "starts")]
    [InlineData(OperationStatus.Failed, true, "starts")]
    [InlineData(OperationStatus.Failed, false, "stopped")]
    [InlineData(OperationStatus.Interrupted, false, "stopped")]
    [InlineData(OperationStatus.Cancelled, false, "stopped")]
    [InlineData(null, false, "stopped")] // its result is not kept any more
    public void A_further_source_starts_on_the_ticket_of_the_first_when_that_has_ended_well(
        OperationStatus? first, bool isHarmless, string next)
    {
        var packages = new BatchTarget(Some.Id(1), "a", Some.Cluster, new(100), null, BatchStep.Started, null)
        {
            Groups = ["db"],
            Source = SourceName.Packages,
        };
        var compose = packages with { Source = ComposeImages.Name, Operation = Some.Id(2), Step = BatchStep.Waiting };
        var batch = new BatchState { Order = Both, Targets = [packages, compose] };
        var statuses = new Dictionary<string, OperationStatus>();
        var outcomes = new Dictionary<JobId, UpdateOutcome>();
        if (first is { } status)
        {
            statuses[Some.Id(1).Value] = status;
        }

        if (first?.IsFinal() is true)
        {
            var failure = new Refusal(isHarmless ? OperationMachine.PlanChanged : "no-space", "");
            outcomes[Some.Id(1)] = UpdateLedger.OutcomeAtEnd(Some.Operation() with { Status = first.Value, Failure = failure });
        }

        batch = BatchSources.StopAfterFailures(batch, statuses, outcomes);
        var waits = BatchSources.Waits(batch, statuses, new Dictionary<JobId, string>());
        Assert.Equal(next is "starts", BatchTurns.Next(batch, statuses, waits, 4).Any());
        Assert.Equal(next is "stopped" ? BatchSources.Stopped : null, batch.Targets[1].Refusal?.Code);
        Assert.Equal(next is "stopped" ? [] : [Some.Id(1)], BatchTurns.Tickets(batch, statuses).Select(ticket => ticket.Id));
    }

    [Fact]
    public void Each_task_gets_the_names_of_its_source_and_only_packages_get_the_options_about_them()
    {
        var order = Both with { Exclusions = ["nginx*", "compose:shop/*"], SecurityOnly = true, Autoremove = true, RestartServices = true };
        Assert.True(order.For(SourceName.Packages) is { Exclusions: ["nginx*"], SecurityOnly: true, Autoremove: true, Sources: null });
        Assert.True(order.For(ComposeImages.Name)
            is { Exclusions: ["compose:shop/*"], SecurityOnly: false, Autoremove: false, RestartServices: false });
        Assert.Empty((Both with { Source = ComposeImages.Name, Sources = null }).For(ComposeImages.Name).Exclusions);
        Assert.Null(Entry(ComposeImages.Name).WithServiceRestart(byGroup: true, never: []).Operation.ServiceOrder);
    }

    [Theory]
    [InlineData("*", "*", "packages compose podman application")]
    [InlineData("*web*", "*web*", "packages")]
    [InlineData("podman:arm64", "podman:arm64", "packages")]
    [InlineData("compose:*", "compose:*", "compose")]
    [InlineData("docker:shop", "compose:shop/*", "compose")]
    [InlineData("compose:shop/web@sha256:0123456789ab", "compose:shop/web", "compose")]
    [InlineData("podman:app@1.service/web", "podman:app@1.service/web", "podman")]
    [InlineData("application:kuma=1.2", "application:kuma", "application")]
    public void A_hold_reaches_the_jobs_of_its_source_alone(string typed, string held, string reached)
    {
        Assert.Equal(held, SourcePatterns.Read(typed));
        foreach (var source in new[] { SourceName.Packages, ComposeImages.Name, PodmanImages.Name, CommandApplications.Name })
        {
            var job = (PatchJob)PatchEntries.Merge(Entry(source), [], new AppliedHold("group:a", [held], null)).Value!.Job;
            Assert.Equal(reached.Contains(source) ? [held] : [], job.Exclusions);
        }
    }

    [Fact]
    public void The_hold_of_a_rolled_back_digest_ends_with_another_one()
    {
        var undone = Listing("compose:shop/web", "nginx", "1", "2");
        ExceptionRecord[] holds = [RollbackHolds.Of(undone, [undone], [], Some.Noon)!];
        Assert.Same(holds, RollbackHolds.Release(holds, undone));
        Assert.Empty(RollbackHolds.Release(holds, Listing("compose:shop/web", "nginx", "1", "3")));
    }

    [Fact]
    public void The_hold_stays_when_only_another_platform_was_rebuilt()
    {
        var undone = Listing("compose:shop/web", "nginx", "1", "2");
        ExceptionRecord[] holds = [RollbackHolds.Of(undone, [undone], [], Some.Noon)!];
        string[] facts = ["2:linux/amd64:bad", "3:linux/amd64:bad", "4:linux/amd64:good"];
        var same = Listing("compose:shop/web", "nginx", "1", "3");
        var rebuilt = Listing("compose:shop/web", "nginx", "1", "4");

        var kept = RollbackHolds.Release(RollbackHolds.FollowImages(holds, same, facts), same);

        Assert.Equal("sha256:3", Assert.Single(kept).Versions!["compose:shop/web"]);
        Assert.Empty(RollbackHolds.Release(RollbackHolds.FollowImages(kept, rebuilt, facts), rebuilt));
    }

    [Theory] // The test ring has gone from digest 1 to 2 of nginx:1, as compose:test/web.
    [InlineData("docker.io/library/nginx:1", "1", "2", "planned")]
    [InlineData("nginx:1", "1", "3", "compose:test/web=sha256:2")]
    [InlineData("nginx:1", "3", "4", "excluded")] // it may run a newer one than the tested
    [InlineData("nginx:1", "2", "3", "excluded")]
    [InlineData("nginx:2", "1", "3", "excluded")]
    [InlineData("caddy:1", "1", "2", "excluded")]
    [InlineData(null, "1", "2", "excluded")]
    public void A_digest_is_tested_for_its_image_and_is_never_a_step_back(string? image, string from, string to, string result)
    {
        var tested = RingVersions.InstalledBy(Listing("compose:test/web", "nginx:1", "1", "2"), "compose").ToArray();
        var run = Scheduled.Run(new RunTarget("a", "a", Some.Key) { Work = Some.Id(1), CanPin = true, System = "compose" });
        var target = RunPlans.Take(run, new(), [Listing("compose:test/web", image, from, to)], tested).Targets[0];
        Assert.Equal(result, target.Plan is null ? target.Pins!.Versions.SingleOrDefault("excluded") : "planned");
    }

    [Fact]
    public void An_application_without_a_known_version_is_planned_but_never_counts_as_tested()
    {
        var check = Listing("application:kuma", null, "1", "2") with { Source = CommandApplications.Name };
        check = check with
        {
            Findings = check.Findings! with { Packages = [], Applications = [new("application:kuma", ApplicationState.Unknown)] },
        };
        var run = Scheduled.Run(new RunTarget("a", "a", Some.Key) { Work = Some.Id(1) });
        Assert.True(RunPlans.Take(run, new(), [check], tested: null).Targets[0] is { IsOpen: true, Packages: 1 });
        Assert.False(RunPlans.Take(run, new(), [check with { Exclusions = ["application:*"] }], tested: null).Targets[0].IsOpen);
        Assert.Equal(["application:kuma"], RunPlans.Take(run, new(), [check], tested: []).Targets[0].Pins!.Excluded);
    }

    [Fact]
    public void An_update_that_an_advisory_holds_is_in_the_report_of_a_run_that_installs_nothing()
    {
        var check = Listing("application:kuma", null, "1", "2") with { Source = CommandApplications.Name };
        check = check with { Findings = check.Findings! with { Packages = [], Notices = [new("update-held", "Export first.")] } };
        var run = RunPlans.Take(Scheduled.Run(new RunTarget("a", "a", Some.Key) { Work = Some.Id(1) }), new(), [check], tested: null);

        var line = Assert.Single(new ResultReport([], []).Build([run]).Lines);

        Assert.Equal((ReportTopic.Skipped, "Export first."), (line.Topic, line.Text));
        Assert.Equal(1, run.Targets[0].Held);
    }

    [Fact]
    public void A_preview_counts_a_machine_once_adds_up_its_times_and_names_a_source_that_is_left_out()
    {
        var packages = new RunTarget("a", "a", Some.Key) { Source = SourceName.Packages, Takes = new(120, 120) };
        var application = (packages with { Source = CommandApplications.Name }).Skip(new(JobCode.CommandsNotAllowed, "Not allowed."));
        RunTarget[] targets = [packages, packages with { Source = ComposeImages.Name }, application];
        var context = new ScheduleContext(new(), Scheduled.Daily, new([new(Role.Administrator)]), Some.Noon);
        var coming = new Preview(context, targets, new GroupRules([]), perHost: 4).NextRuns(1).Single();
        Assert.Equal((1, 0, 4), (coming.Targets, coming.Skipped, coming.Minutes));
        Assert.Equal(["Skips the source application on a: Not allowed."], coming.Notes);
    }

    private static OutboxEntry Entry(string source) => new PatchOrder(PatchMode.Apply, [], "admin") { Source = source }
        .At(Some.Id(1), Some.Cluster, new(Some.Pve1, new(100), "a", PlatformFamily.Debian), Some.Script, Some.Noon);

    private static OperationRecord Listing(string name, string? image, string from, string to) => Entry(ComposeImages.Name).Operation with
    {
        Status = OperationStatus.Succeeded,
        Findings = new(PatchMode.DryRun, [new(name, $"sha256:{from}", $"sha256:{to}", false, image)], [], [], [], [], false, [], null),
    };
}
