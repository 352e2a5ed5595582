using System.Collections.Concurrent;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Batches;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Scenarios.Tests;

public sealed class DownloadScenarioTests : IAsyncLifetime
{
    private readonly ConcurrentDictionary<JobId, (string Name, PatchJob Job)> downloads = [];
    private readonly TaskCompletionSource<JobReport> slow = new();
    private InProcessFleet fleet = null!;
    private string? full = "full";

    public async ValueTask InitializeAsync()
    {
        fleet = await InProcessFleet.Start();
        fleet.Capabilities = [Capability.Protection, Capability.Downloads];
        fleet.OtherSources = Play;
        fleet.Publish("openssl");
    }

    public ValueTask DisposeAsync() => fleet.DisposeAsync();

    [Fact]
    public async Task A_failed_download_is_an_alert_and_its_window_installs_regardless()
    {
        fleet.Watches = true;
        await fleet.AddCluster(1, Guest("a"), Guest("full"), Guest("off") with { Status = GuestStatus.Stopped });
        await fleet.Hold("a", "mc");
        var nightly = fleet.Nightly();
        var protection = new Protection { Method = ProtectionMethod.Snapshot, Need = ProtectionNeed.IfPossible };
        var schedule = await fleet.Add(nightly with { When = "Sunday 00:00", Patch = nightly.Patch with { Protection = protection } });
        var window = fleet.NextWindow(schedule);
        await fleet.SetClockTo(window.AddHours(-6));

        var alert = Assert.Single(await fleet.OpenAlerts(DownloadAlerts.Kind));
        Assert.Equal($"The download for schedule nightly at {window:u} has failed on full. The disk is full", alert.Text);
        await fleet.Restart();
        await fleet.Pass(TimeSpan.FromSeconds(3));
        Assert.Equal("Downloaded for 1 of 2 machines; 1 failed", (await Ended(schedule)).Text);
        Assert.Equal(["a", "full"], Names());
        var job = downloads.Values.Single(download => download.Name is "a").Job;
        Assert.True(job is { Gentle: true, Exclusions: ["mc"], Protection: null });
        Assert.Equal((window, window.AddHours(28)), (job.StartBy!.Value, job.KeepDownloadUntil!.Value));
        Assert.Null((await fleet.Machine("full")).Guest!.Patches);

        await fleet.SetClockTo(window);
        Assert.Equal(["a", "full", "off not-running"], (await fleet.Run(schedule, window)).Ends().Order(StringComparer.Ordinal));
        Assert.Equal(2, fleet.Done.Count(work => work.Job is PatchJob { DownloadsFirst: true }));
        await fleet.SetClockTo(window.AddMinutes(5));
        await fleet.OpenAlerts(DownloadAlerts.Kind, 0);

        full = null;
        await fleet.SetClockTo(window.AddDays(7).AddHours(-1));
        await fleet.Pass(TimeSpan.FromSeconds(2));
        Assert.Equal("Downloaded for 2 of 2 machines", (await Ended(schedule)).Text);
        Assert.Equal(4, downloads.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_fix_that_appears_shortly_before_a_window_is_released_by_its_download_or_plan(bool needsApproval)
    {
        await fleet.AddCluster(1, Guest("shop"));
        fleet.Probes = (_, _) => new() { Failed = [new("tcp port 80", "gone")], RolledBack = true };
        await fleet.End(await fleet.Install("shop"));
        var holds = fleet.Grains.GetGrain<IPackageExceptionsGrain>(0);
        Assert.Single(await holds.All());
        fleet.Publish("openssl");
        const string Fixed = """
            {"mode":"dry-run","packages":[],"kept_back":[],"removed":[],"failed":[],
            "held":[{"name":"openssl","reason":"excluded","from":"0","to":"2"}]}
            """;
        fleet.OtherSources = (_, job) => job is PatchJob { Mode: PatchMode.DryRun, Exclusions: ["openssl"] }
            ? Task.FromResult(new JobReport(job.Id, JobOutcome.Succeeded, null) { StandardOutput = Fixed })
            : null;

        var schedule = await fleet.Add(fleet.Nightly() with { ApprovalLead = needsApproval ? TimeSpan.FromHours(2) : null });
        var window = fleet.NextWindow(schedule);
        await fleet.SetClockTo(window.AddHours(-2));

        await fleet.Until(holds.All, all => all.Count is 0, "the release of the hold");
        if (needsApproval)
        {
            Assert.Equal(1, Assert.Single((await fleet.Run(schedule, window, RunStatus.AwaitingApproval)).Targets).Packages);
        }
    }

    [Fact]
    public async Task An_approved_plan_is_downloaded_and_a_pause_cancels_that()
    {
        await fleet.AddCluster(1, Guest("slow"));
        var schedule = await fleet.Add(fleet.Nightly() with { ApprovalLead = TimeSpan.FromHours(2) });
        var window = fleet.NextWindow(schedule);
        await fleet.SetClockTo(window.AddHours(-2));
        var run = await fleet.Run(schedule, window, RunStatus.AwaitingApproval);
        await fleet.Pass(TimeSpan.FromSeconds(3));
        Assert.Empty(downloads);

        Assert.Null((await fleet.Grains.RunsOf(schedule).Answer(run.Id, isApproved: true, "admin")).Refusal);
        var download = fleet.Grains.GetGrain<IOperationGrain>((await FirstDownload()).Value);
        Assert.Equal(run.Targets[0].Plan, (await download.Get())!.Plan);

        await fleet.Grains.Book().Pause("admin");
        await fleet.Until(download.Get, known => known!.CancelRequested, "the download to be cancelled");
        Assert.Null(await fleet.Grains.RunsOf(schedule).Downloaded());
    }

    [Fact]
    public async Task A_rolling_update_downloads_for_its_hosts_and_their_tagged_guests_but_not_with_an_older_agent()
    {
        await fleet.AddCluster(2, Guest("first", "web"), Guest("old", "web"), Guest("untagged"));
        fleet.Agents[1].Host.Capabilities = null;
        var order = new CampaignOrder(PatchMode.Apply, "admin") { Guests = GuestsFirst.Tagged, GuestTag = "web", SecurityOnly = true };
        var schedule = await fleet.Add(fleet.Nightly() with { Action = ScheduleAction.Campaign, Campaign = order });
        await fleet.SetClockTo(fleet.NextWindow(schedule).AddHours(-1));

        Assert.Equal("Downloaded for 2 of 2 machines", (await Ended(schedule)).Text);
        Assert.Equal(["first", "pve1"], Names());
        Assert.All(downloads.Values, download => Assert.True(download.Job.SecurityOnly));
    }

    [Fact]
    public async Task A_later_installation_downloads_once_and_its_alert_ends_when_a_person_has_installed()
    {
        fleet.Watches = true;
        await fleet.AddCluster(1, Guest("a"), Guest("full"));
        var start = fleet.Now.AddHours(7);
        var batch = await fleet.StartBatch(PatchMode.Apply, startAt: start);
        await fleet.Pass(TimeSpan.FromSeconds(3));
        Assert.Empty(downloads);

        await fleet.SetClockTo(start.AddHours(-6));
        Assert.Contains("the planned installation", Assert.Single(await fleet.OpenAlerts(DownloadAlerts.Kind)).Text);
        await fleet.Restart();
        await fleet.End(await fleet.Install("full"));
        await fleet.OpenAlerts(DownloadAlerts.Kind, 0);

        await fleet.SetClockTo(start);
        await fleet.BatchEnd(batch);
        Assert.Equal(["a", "full"], Names());
        Assert.Equal(3, fleet.Done.Count(work => work.Job is PatchJob { Mode: PatchMode.Apply, DownloadsFirst: false }));
    }

    [Fact]
    public async Task A_download_is_cancelled_with_its_installation()
    {
        await fleet.AddCluster(1, Guest("slow"));
        var batch = await fleet.StartBatch(PatchMode.Apply, startAt: fleet.Now.AddHours(1));
        var download = await FirstDownload();

        await fleet.Grains.GetGrain<IBatchGrain>(batch.Value).Cancel();
        Assert.True((await fleet.Grains.GetGrain<IOperationGrain>(download.Value).Get())!.CancelRequested);
    }

    [Theory]
    [InlineData(ScheduleAction.PatchGuests, "free", "free free frozen")]
    [InlineData(ScheduleAction.Campaign, "", "pve1")]
    public async Task Frozen_machines_download_after_their_freeze(ScheduleAction action, string duringIt, string inAll)
    {
        await fleet.AddCluster(1, Guest("frozen", "web"), Guest("free"));
        await fleet.Add(new Group("web") { Tags = ["web"] });
        var campaign = action is ScheduleAction.Campaign ? new CampaignOrder(PatchMode.Apply, "admin") : null;
        var schedule = await fleet.Add(fleet.Nightly() with { Action = action, Campaign = campaign });
        var window = fleet.NextWindow(schedule);
        await Freeze(new("shop-hours", [new(fleet.Now, window.AddHours(-1))]) { Groups = ["web"] });

        await fleet.SetClockTo(window.AddHours(-3));
        await fleet.Pass(TimeSpan.FromSeconds(5));
        await NamesAre(duringIt);

        await fleet.Restart(offUntil: window.AddHours(-1));
        await NamesAre(inAll);
    }

    [Fact]
    public async Task The_download_of_a_later_installation_waits_for_a_freeze_of_its_machines_and_for_the_pause()
    {
        await fleet.AddCluster(1, Guest("slow", "web"));
        await fleet.Add(new Group("web") { Tags = ["web"] });
        await fleet.Add(new Group("db") { Tags = ["db"] });
        var start = fleet.Now.AddHours(3);
        await Freeze(new("shop-hours", [new(fleet.Now, start.AddHours(-1))]) { Groups = ["web"] });
        await Freeze(new("of-others", [new(fleet.Now, start)]) { Groups = ["db"] });
        await Freeze(new("of-a-schedule", [new(fleet.Now, start)]) { Schedules = ["nightly"] });
        var batch = fleet.Grains.GetGrain<IBatchGrain>((await fleet.StartBatch(PatchMode.Apply, startAt: start)).Value);
        await fleet.Pass(TimeSpan.FromSeconds(3));
        Assert.Null((await batch.Get())!.Batch.DownloadBatch);

        await fleet.SetClockTo(start.AddHours(-1));
        var download = fleet.Grains.GetGrain<IOperationGrain>((await FirstDownload()).Value);

        await fleet.Grains.Book().Pause("admin");
        await fleet.Until(download.Get, known => known!.CancelRequested, "the download to be cancelled");
        await fleet.Until(batch.DownloadBefore, progress => progress is null, "the download to be dropped");

        await fleet.Grains.Book().Pause(null);
        await fleet.Until(batch.DownloadBefore, progress => progress is not null, "another download");
    }

    private async Task Freeze(Freeze freeze) => Assert.Null(await fleet.Grains.Book().PutFreeze(freeze));

    private Task<string> NamesAre(string names) =>
        fleet.Until(() => Task.FromResult(string.Join(' ', Names())), found => found == names, $"downloads of '{names}'");

    private Task<JobReport>? Play(string name, Job job)
    {
        if (job is not PatchJob { KeepDownloadUntil: not null } download)
        {
            return null;
        }

        downloads[job.Id] = (name, download);
        if (name == full)
        {
            return Task.FromResult(new JobReport(job.Id, JobOutcome.Failed, "The disk is full.") { Code = "no-space" });
        }

        return name is "slow" ? slow.Task : null;
    }

    private string[] Names() => [.. downloads.Values.Select(download => download.Name).Order(StringComparer.Ordinal)];

    private async Task<JobId> FirstDownload() =>
        (await fleet.Until(() => Task.FromResult(downloads.Keys), ids => ids.Count > 0, "a download")).Single();

    private async Task<DownloadProgress> Ended(Schedule schedule) =>
        (await fleet.Until(fleet.Grains.RunsOf(schedule).Downloaded, progress => progress is { Waiting: 0 }, "the downloads to end"))!;
}
