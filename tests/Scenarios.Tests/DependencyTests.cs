using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Grains.Batches;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>Runs and batches over a proxy, its application, and that application's database.</summary>
public sealed class DependencyTests
{
    private static readonly ProbeResult[] Healthy = [new("site")];
    private static readonly ProbeResult[] Broken = [new("site", "answers 500")];

    [Fact]
    public async Task A_run_orders_by_the_connections_that_its_first_checks_reveal_and_checks_all_guests_again()
    {
        await using var fleet = await Start();
        var host = fleet.Agents[0].Host;
        var connected = host.Guests;
        host.Guests = [.. connected.Select(guest => guest with { Peers = null })];
        await fleet.ConnectHosts();
        fleet.Agents[0].OnDiscover = _ => host.Guests = connected;
        var database = new TaskCompletionSource<bool>();
        fleet.AtWork = work => work.Name is "db" ? database.Task : Task.FromResult(true);
        var schedule = await fleet.Add(Nightly(fleet) with { Filter = "name!='app'" });

        var run = await fleet.RunNow(schedule, RunStatus.Running);
        await fleet.Until(() => fleet.Grains.RunsOf(schedule).Find(run.Id), shown => shown!.Targets.Any(WaitsForDatabase), "the wait");
        await fleet.Pass(TimeSpan.FromSeconds(3));
        Assert.Equal(["wiki"], NamesOf(fleet, job => job is PatchGuest));
        fleet.Publish("curl");
        await fleet.End(await fleet.Install("wiki"));
        await fleet.Restart(whileOff: _ => database.SetResult(true));
        run = await fleet.Run(schedule, run.Window.Start);

        Assert.Equal("3 updated", RunSummary.Of(run).Text);
        Assert.Equal(["wiki", "wiki", "db", "proxy"], NamesOf(fleet, job => job is PatchGuest));
        Assert.Equal(["db", "app", "proxy"], NamesOf(fleet, IsAfterRun)); // a person has changed wiki meanwhile
        var ofProxy = fleet.Done.Single(work => work.Name is "proxy" && IsAfterRun(work.Job)).Job.Protection!;
        Assert.Equal(Healthy, ofProxy.Before);
        Assert.Equal([("app", false), ("db", true)], ofProxy.Providers!.Select(provider => (provider.Name, provider.WasChanged)));
        Assert.All(ofProxy.Providers!, provider => Assert.True(provider.IsBackend));

        // The schedule does not select app, so it may not restart anything there.
        Assert.Equal(["db", "proxy"], NamesOf(fleet, job => job.Protection?.Look?.Repair is not null).Order());

        static bool WaitsForDatabase(RunTarget target) => target.Reason?.Message is "Waiting for db, which it depends on.";
    }

    [Fact]
    public async Task A_guest_that_a_good_update_of_its_provider_breaks_is_reported_until_it_recovers()
    {
        await using var fleet = await Start();
        fleet.Watches = true;
        var failure = new Evidence { Before = Healthy, StillFailing = Broken };
        fleet.OtherSources = (name, job) => name is "app" && IsAfterRun(job)
            ? Task.FromResult(
                new JobReport(job.Id, JobOutcome.Failed, "db was changed.") { Code = JobCode.UnhealthyAfterRun, Evidence = failure })
            : null;
        var isFixed = false;
        fleet.Probes = (_, job) =>
            new() { Before = job.Protection?.Look is { IsUnhealthy: true } ? null : Healthy, StillFailing = Failing(job) };

        var run = await fleet.RunNow(await fleet.Add(Nightly(fleet) with { Filter = "name=='db'" }));

        Assert.Equal("1 updated; health checks failed afterwards on app", RunSummary.Of(run).Text);
        var alert = Assert.Single(await fleet.OpenAlerts(AlertKind.PatchFailed));
        Assert.Equal(JobCode.UnhealthyAfterRun, alert.Code);
        Assert.EndsWith("app is down. db was changed. Guests that depend on it: proxy.", alert.Text, StringComparison.Ordinal);
        Assert.Empty(await fleet.Grains.GetGrain<IPackageExceptionsGrain>(0).All());

        isFixed = true;
        await fleet.OpenAlerts(AlertKind.PatchFailed, 0);

        ProbeResult[] Failing(Job job) => job.Protection?.Look is { IsUnhealthy: true } && !isFixed ? Broken : [];
    }

    [Fact]
    public async Task A_guest_that_is_down_with_its_provider_has_no_notification_until_the_provider_has_recovered()
    {
        await using var fleet = await Start();
        await fleet.Grains.Alerting().PutTarget("mail", new() { Kind = "mail" });
        fleet.Watches = true;
        string[] down = ["app", "proxy"];
        var failure = new Evidence { Before = Healthy, StillFailing = Broken };
        fleet.OtherSources = (name, job) => down.Contains(name) && IsAfterRun(job)
            ? Task.FromResult(new JobReport(job.Id, JobOutcome.Failed, "Why.") { Code = JobCode.UnhealthyAfterRun, Evidence = failure })
            : null;
        fleet.Probes = (name, job) => job.Protection?.Look is { IsUnhealthy: true }
            ? new() { StillFailing = down.Contains(name) ? Broken : [] }
            : new() { Before = Healthy, StillFailing = [] };

        await fleet.RunNow(await fleet.Add(Nightly(fleet) with { Filter = "name=='db'" }));
        await fleet.OpenAlerts(AlertKind.PatchFailed, 2);
        Assert.Equal(["app"], await AwaitNotified(1));

        down = ["proxy"];
        Assert.Equal(["app", "proxy"], await AwaitNotified(2));

        Task<string[]> AwaitNotified(int count) =>
            fleet.Until(() => Task.FromResult(ListNotified()), names => names.Length >= count, $"{count} alerts");

        string[] ListNotified() =>
            [.. fleet.Inbox.Received.SelectMany(sent => sent.Message.Alerts, (_, alert) => alert.Cause!.Split(' ')[0])];
    }

    [Theory]
    [InlineData("db", false, true, "app proxy")]
    [InlineData("db", true, true, "app proxy")]
    [InlineData("proxy", false, true, "")] // nothing depends on it
    [InlineData("db", false, false, "")]
    [InlineData("db", true, false, "")]
    public async Task A_manual_update_that_may_isolate_a_guest_checks_its_dependents_before_and_afterwards(
        string name, bool isBatch, bool isolates, string expected)
    {
        await using var fleet = await Start();
        var groups = fleet.Grains.GetGrain<IGroupsGrain>(0);
        await groups.Protect(ProtectionScopes.Default, new() { Method = ProtectionMethod.Snapshot, Revert = true, Isolate = isolates });
        await groups.Protect((await fleet.Machine("proxy")).Id, new() { Revert = false });

        if (isBatch)
        {
            await fleet.Batch(PatchMode.Apply, guest => guest.Name == name);
        }
        else
        {
            await fleet.End(await fleet.Install(name));
        }

        await fleet.Until(fleet.Grains.GetGrain<IUnfinishedBatchesGrain>(0).All, batches => batches.Count is 0, "the end of the checks");
        var checkedBefore = fleet.Done.TakeWhile(work => work.Job is not PatchGuest).Select(work => work.Name);
        Assert.Equal(expected, string.Join(' ', checkedBefore.Order()));
        Assert.Equal(expected, string.Join(' ', NamesOf(fleet, IsAfterRun)));
        Assert.All(fleet.Done.Where(work => IsAfterRun(work.Job)), work =>
        {
            var order = work.Job.Protection!;
            Assert.Equal(Healthy, order.Before);
            Assert.Equal(work.Name is "app", order.Look!.Repair is not null);
            Assert.True(order.Providers!.Single(provider => provider.Name is "db").WasChanged);
        });
    }

    [Fact]
    public async Task Dependents_are_checked_even_if_the_update_is_cancelled_and_its_batch_is_done_without_them()
    {
        await using var fleet = await Start();
        var isolating = new Protection { Method = ProtectionMethod.Snapshot, Isolate = true };
        await fleet.Grains.GetGrain<IGroupsGrain>(0).Protect(ProtectionScopes.Default, isolating);
        var updating = new TaskCompletionSource<bool>();
        fleet.AtWork = work => work.Job is PatchGuest ? updating.Task : Task.FromResult(true);
        var checking = new TaskCompletionSource<JobReport>();
        Job? check = null;
        fleet.OtherSources = (_, job) => IsAfterRun(job) ? Hang(job) : null;
        var batch = fleet.Grains.GetGrain<IBatchGrain>((await fleet.Install("app")).Value);
        await fleet.Until(batch.Get, progress => BatchMachine.HasStarted(progress!.Batch), "the update");

        await batch.Cancel();
        updating.SetResult(true);

        var progress = await fleet.Until(batch.Get, _ => check is not null, "the check of the proxy");
        Assert.True(progress!.Batch.HasChecksLeft && progress.IsDone);

        Task<JobReport> Hang(Job job)
        {
            check = job;
            return checking.Task;
        }
    }

    [Fact]
    public async Task The_dependents_of_a_guest_that_its_update_has_broken_are_skipped()
    {
        await using var fleet = await Start();
        var usual = fleet.Probes;
        fleet.Probes = (name, job) => name is "db" && job is PatchGuest ? new() { Before = Healthy, Failed = Broken } : usual(name, job);

        var run = await fleet.RunNow(await fleet.Add(Nightly(fleet)));

        Assert.Equal(["app provider-failing", "db probe-failed", "proxy provider-failing", "wiki"], run.Ends().Order());
        Assert.DoesNotContain("db", NamesOf(fleet, IsAfterRun));
    }

    [Fact]
    public async Task A_guest_that_hangs_does_not_hold_up_the_run_and_a_run_without_changes_is_not_checked_again()
    {
        await using var fleet = await Start();
        fleet.Published.Clear();
        fleet.OtherSources = (name, _) => name is "wiki" ? new TaskCompletionSource<JobReport>().Task : null;

        var run = await fleet.RunNow(await fleet.Add(Nightly(fleet) with { Filter = "name=='db'" }));

        Assert.Equal(["db"], run.Ends());
        Assert.Empty(NamesOf(fleet, IsAfterRun));
    }

    [Theory]
    [InlineData(false, "db app proxy")] // a dependent does not take the only room of its provider's group
    [InlineData(true, "app proxy db")] // explicit groups win
    public async Task A_batch_follows_dependencies_and_groups_together(bool isDatabaseLast, string expected)
    {
        await using var fleet = await Start();
        await fleet.Add(new Group("first") { Filter = isDatabaseLast ? "name!='db'" : "name!=''", MaxUnavailable = 1 });
        await fleet.Add(new Group("last") { Filter = isDatabaseLast ? "name=='db'" : "name==''", After = ["first"] });

        await fleet.Batch(PatchMode.Apply, guest => guest.Name is not "wiki");

        Assert.Equal(expected, string.Join(' ', NamesOf(fleet, job => job is PatchGuest)));
    }

    [Fact]
    public async Task A_run_that_is_still_under_way_says_why_a_reboot_was_postponed()
    {
        await using var fleet = await Start();
        var host = fleet.Agents[0].Host;
        host.Guests = [.. host.Guests.Select(guest => guest with { OldCode = new(["dbus"], []) })];
        await fleet.ConnectHosts();
        fleet.AtWork = _ => new TaskCompletionSource<bool>().Task;
        fleet.OtherSources = (name, job) => name is "wiki" && job is RebootGuest
            ? Task.FromResult(new JobReport(job.Id, JobOutcome.Cancelled, "A job runs there.") { Code = JobCode.RebootPostponed })
            : null;
        var patch = new PatchOrder(WorkKind.Reboot, "admin") { ChecksRestart = true };
        var schedule = await fleet.Add(Nightly(fleet) with { Action = ScheduleAction.Reboot, Patch = patch, RestartReason = "Old code" });

        var id = (await fleet.RunNow(schedule, RunStatus.Running)).Id;
        var run = await fleet.Until(() => fleet.Grains.RunsOf(schedule).Find(id), shown => shown!.Targets.Any(IsSkipped), "the skip");

        Assert.Equal("A job runs there.", run!.Targets.Single(IsSkipped).Reason?.Message);

        static bool IsSkipped(RunTarget target) => target.Status is TargetStatus.Skipped;
    }

    private static async Task<InProcessFleet> Start()
    {
        var fleet = await InProcessFleet.Start();
        fleet.Capabilities = Capability.All.Except([Capability.Rollbacks]).ToArray();
        fleet.Probes = (_, job) => new() { Before = Healthy, StillFailing = job is LookAgain ? [] : null };
        fleet.Publish("libc6");
        await fleet.AddCluster(
            1,
            Guest("proxy") with { Addresses = ["10.0.0.1"] },
            Guest("app") with
            {
                Addresses = ["10.0.0.2"],
                Peers = [new(GuestPeer.Client, "10.0.0.1") { Port = 8000 }, new(GuestPeer.Server, "10.0.0.3") { Port = 5432 }],
            },
            Guest("db") with { Addresses = ["10.0.0.3"] },
            Guest("wiki"));
        fleet.Agents[0].EchoesRequests = true;
        await fleet.Grains.GetGrain<IGroupsGrain>(0).Protect(ProtectionScopes.Default, new() { Method = ProtectionMethod.Snapshot });
        return fleet;
    }

    private static Schedule Nightly(InProcessFleet fleet) =>
        fleet.Nightly() with { DownloadHours = 0, Patch = new(PatchMode.Apply, [], "admin") { RestartServices = true } };

    private static bool IsAfterRun(Job job) => job.Protection?.Look is { IsAfterRun: true };

    private static string[] NamesOf(InProcessFleet fleet, Func<Job, bool> isWanted) =>
        [.. fleet.Done.Where(work => isWanted(work.Job)).Select(work => work.Name)];
}
