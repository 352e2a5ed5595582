using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using static NannyOrleans.Domain.Tests.Schedules.Scheduled;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Schedules;

public sealed class DownloadTimeTests
{
    private static readonly DateTimeOffset Start = Noon.AddDays(2);
    private static readonly Period Window = new(Start, Start + Daily.Length);

    [Theory]
    [InlineData(null, 361, false)]
    [InlineData(null, 360, true)]
    [InlineData(null, 15, true)] // the server was off until then
    [InlineData(null, 14, false)]
    [InlineData(null, -1, false)]
    [InlineData(0, 60, false)]
    [InlineData(48, (20 * 60) + 1, false)] // the window before is still open
    [InlineData(48, 20 * 60, true)]
    public void A_schedule_downloads_between_its_hours_and_a_quarter_of_an_hour_before(int? hours, int minutesBefore, bool begins)
    {
        var state = Step(new(), Situation(Daily with { DownloadHours = hours }, minutesBefore));
        Assert.Equal(begins ? Window : null, state.Download?.Window);
    }

    [Fact]
    public void Checks_release_upgrades_rings_without_approval_and_halted_schedules_download_nothing()
    {
        ScheduleContext[] idle =
        [
            Situation(Daily with { Patch = Daily.Patch with { Mode = PatchMode.DryRun } }),
            Situation(Daily with { Patch = Daily.Patch with { Source = SourceName.Release } }),
            Situation(Daily with { Follows = new("earlier") }),
            Situation(Daily with { Enabled = false }),
            Situation(Daily) with { Owner = null },
            Situation(Daily) with { Book = new() { PausedBy = "admin" } },
        ];
        Assert.All(idle, context => Assert.Null(Step(new(), context).Download));
    }

    [Theory]
    [InlineData(RunStatus.Planning, false)]
    [InlineData(RunStatus.AwaitingApproval, false)]
    [InlineData(RunStatus.Rejected, false)]
    [InlineData(RunStatus.Ready, true)]
    public void With_approval_only_an_approved_plan_is_downloaded(RunStatus status, bool isWanted)
    {
        var context = Situation(Daily with { ApprovalLead = TimeSpan.FromHours(12) });
        var run = new ScheduleRun(Id(1), context.Schedule, Window, Noon) { Status = status };
        Assert.Equal(isWanted, Step(new() { Run = run }, context).Download is not null);

        var approved = Step(new() { Run = run with { Status = RunStatus.Ready } }, context);
        Assert.Equal(!isWanted, Step(approved with { Run = run }, context).Download!.IsWithdrawn);
    }

    [Fact]
    public void A_download_stays_until_its_window_ends_unless_its_reasons_change()
    {
        var begun = Step(new(), Situation(Daily));
        var started = begun with { Download = begun.Download! with { IsStarted = true } };
        Assert.Same(started, Step(started, Situation(Daily, minutesBefore: 1)));
        Assert.Same(started, Step(started, Situation(Daily, minutesBefore: -239)));
        Assert.Null(Step(started, Situation(Daily, minutesBefore: -240)).Download);

        ScheduleContext[] changed =
        [
            Situation(Daily with { ChangedAt = Start.AddHours(-2) }),
            Situation(Daily) with { Book = new() { PausedBy = "admin" } },
            Situation(Daily) with { Book = new() { Freezes = [new("holidays", [Window])] } },
        ];
        Assert.All(changed, context => Assert.True(Step(started, context).Download!.IsWithdrawn));
        Assert.True(Step(begun, Situation(Daily, minutesBefore: 14)).Download!.IsWithdrawn);
    }

    [Theory]
    [InlineData(200, false)]
    [InlineData(195, false)]
    [InlineData(194, true)] // it would still run when the freeze begins
    [InlineData(121, true)]
    [InlineData(120, false)]
    public void A_freeze_before_the_window_replaces_the_download_at_its_start_and_at_its_end(int minutesBefore, bool isHeld)
    {
        var book = new ScheduleBook { Freezes = [new("shop-hours", [new(Start.AddMinutes(-180), Start.AddMinutes(-120))])] };
        var beforeIt = Step(new(), Situation(Daily, 300) with { Book = book });
        var duringIt = Step(new(), Situation(Daily, 150) with { Book = book });

        var context = Situation(Daily, minutesBefore) with { Book = book };
        Assert.Equal(isHeld, Step(beforeIt, context).Download!.IsWithdrawn);
        Assert.Equal(!isHeld, Step(duringIt, context).Download!.IsWithdrawn);
    }

    [Theory]
    [InlineData(PatchMode.Apply, SourceName.Packages, 361, false)]
    [InlineData(PatchMode.Apply, SourceName.Packages, 360, true)]
    [InlineData(PatchMode.Apply, ComposeImages.Name, 15, true)]
    [InlineData(PatchMode.Apply, SourceName.Packages, 14, false)]
    [InlineData(PatchMode.Apply, CommandApplications.Name, 60, false)]
    [InlineData(PatchMode.DryRun, SourceName.Packages, 60, false)]
    public void A_later_installation_downloads_once_from_six_hours_before(PatchMode mode, string source, int minutesBefore, bool begins)
    {
        var now = Start.AddMinutes(-minutesBefore);
        var planned = BatchDownloads.Plan(Later(new(mode, [], "admin") { Source = source }, machines: 1), now, () => Id(50));
        Assert.Equal(begins, planned.DownloadBatch is not null);
        Assert.Same(planned, BatchDownloads.Plan(planned, now, () => Id(51)));
    }

    [Fact]
    public void Progress_counts_each_machine_once_and_a_late_download_is_no_failure()
    {
        var batch = Later(Daily.Patch, machines: 5);
        batch = BatchDownloads.Of(Id(50), Daily.Patch, batch.Targets, Window.Start, Window.End, Noon);
        batch = batch with { Targets = [.. batch.Targets.Select(target => target with { Step = BatchStep.Started })] };
        OperationRecord[] unsuccessful = [Failed(1, "no-space"), Failed(2, "no-space"), Failed(3, JobCode.TooLate)];
        var statuses = unsuccessful.ToDictionary(download => download.Id.Value, download => download.Status);
        statuses[Id(4).Value] = OperationStatus.Succeeded;
        statuses[Id(5).Value] = OperationStatus.Running;

        var progress = DownloadProgress.Of(batch, statuses, unsuccessful, new HashSet<JobId> { Id(2) });
        Assert.Equal("Downloaded for 2 of 5 machines; 1 failed; 1 under way; 1 skipped", progress.Text);
        Assert.Equal(Id(1), Assert.Single(progress.Failures).OperationId);
        Assert.Equal(Window, new(progress.Start, progress.End));

        static OperationRecord Failed(int number, string code) =>
            Entry(number).Operation with { Status = OperationStatus.Failed, Failure = new(code, "It has failed.") };
    }

    private static BatchState Later(PatchOrder order, int machines) => new()
    {
        Id = Id(0),
        Order = order with { StartAt = Start },
        Targets =
        [
            .. Enumerable.Range(1, machines)
                .Select(number => new BatchTarget(Id(number), $"m{number}", Cluster, new(100 + number), null, BatchStep.Waiting, null)),
        ],
    };

    private static ScheduleContext Situation(Schedule schedule, int minutesBefore = 60) =>
        new(new(), schedule, new Rights([new(Role.Administrator)]), Start.AddMinutes(-minutesBefore));

    private static ScheduleState Step(ScheduleState state, ScheduleContext context) => ScheduleDownloads.Step(state, context, () => Id(50));
}
