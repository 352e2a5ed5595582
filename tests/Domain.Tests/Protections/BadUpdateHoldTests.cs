using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Tests.Alerts;
using NannyOrleans.Domain.Tests.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Protections;

/// <summary>Which packages of a bad update are held, and what its run tries next.</summary>
public sealed class BadUpdateHoldTests
{
    private static readonly PackageTraits[] Base =
    [
        Fix("libc6", "glibc"), Fix("libc-bin", "glibc"), Fix("libssl3t64", "openssl"), Fix("openssl", "openssl"), Plain("tzdata"),
    ];

    private static readonly PackageTraits Curl = Fix("curl", "curl");
    private static readonly PackageTraits Nginx = Fix("nginx", "nginx") with { Runs = ["unit nginx.service"] };
    private static readonly PackageTraits Php = Fix("php8.4-fpm", "php8.4") with { Runs = ["unit php8.4-fpm.service"] };
    private static readonly ProbeResult BadGateway = new("site on port 80", "status 502");

    private static readonly ProbeResult[] Before =
    [
        new("tcp port 80") { Owner = "unit nginx.service" }, new("udp port 53") { Owner = "process dnsmasq" },
    ];

    private int number;

    [Fact]
    public void A_rollback_holds_the_whole_update_because_it_shows_no_single_package_to_be_at_fault() =>
        Assert.Equal("libc6 libc-bin libssl3t64 openssl tzdata nginx curl", Held(Undone(BadGateway, Nginx, Curl)));

    [Fact]
    public void A_late_failure_of_a_container_holds_only_its_project()
    {
        var update = UndoneProjects();
        PackageTraits[] images =
            [new("compose:books/web", "2", "books") { Runs = ["container books-web-1"] }, new("compose:db/main", "2", "db")];
        update = update with { Findings = update.Findings! with { Traits = images }, Evidence = new() { Failed = [] } };

        Assert.Equal("compose:books/web", Held(FailedProjects.WithLateFailure(update, [new("container books-web-1", "gone")])));
    }

    [Theory]
    [InlineData("NannyOrleans server", true)]
    [InlineData("guest", false)]
    public void The_rollback_of_the_servers_own_guest_is_recognised(string probe, bool rewindsServer)
    {
        var update = PassedAndWatched() with { Evidence = new() { Before = [new(probe)] } };

        Assert.Equal(rewindsServer, new RollbackOption(new(RestorePoint.NameFor(update.Id), Noon), update, [update]).RewindsServer());
    }

    [Fact]
    public void Another_bad_update_is_news_while_the_alert_is_open_and_a_second_try_is_not()
    {
        var view = View(Lab((Pve1, Taken(Pve1, Inventory(Container())))));
        var alerts = new FleetAlerts(view, new Roster(view.Id, [], [], [], []), new());

        Assert.Equal([1, 0, 1], Searches.News(Of(Php, Curl), Of(Curl), Of(Nginx)));

        Alert Of(params PackageTraits[] packages)
        {
            var update = Undone(BadGateway, packages) with { Failure = new(JobCode.RolledBack, "Undone.") };
            return alerts.OfFailure(FailedTask.Of(update, Noon)!);
        }
    }

    [Fact]
    public void A_held_version_that_a_person_has_installed_is_released_unless_the_guest_was_not_rolled_back()
    {
        var update = Undone(BadGateway, Nginx, Php);
        var hold = HoldOf(update);
        var check = update with { Exceptions = [new(hold.Id.Value, hold.PackageNames, null)] };
        Assert.Equal(hold.PackageNames.Except(["nginx"]), Left(hold, check));
        Assert.Equal(hold.PackageNames, Left(hold, check with { Exceptions = [] }));
        Assert.Equal(hold.PackageNames, Left(HoldOf(update with { Evidence = update.Evidence! with { RolledBack = false } }), check));

        static IReadOnlyList<string> Left(ExceptionRecord hold, OperationRecord check) =>
            RollbackHolds.ReleaseInstalled([hold], check, (name, _) => name is "nginx").Single().PackageNames;
    }

    [Theory]
    [InlineData(true, "Waiting for the vendor")]
    [InlineData(true, null)]
    [InlineData(false, "Nothing was rolled back")]
    public void Editing_the_reason_of_a_hold_does_not_change_its_behaviour(bool isRolledBack, string? reason)
    {
        var update = Undone(BadGateway, Nginx, Php);
        var hold = HoldOf(update with { Evidence = update.Evidence! with { RolledBack = isRolledBack } });

        var edited = EditReason(hold, reason);

        Assert.Equal(reason, edited.Reason);
        Assert.Equal(isRolledBack, IsReleasedByInstalling(edited));
        Assert.Equal(HoldWords.Of(hold), HoldWords.Of(edited));
    }

    [Theory]
    [InlineData("Update 1 was rolled back", false, true)] // 990dc8d stored only the versions
    [InlineData("Update 1 was rolled back. Suspected is nginx", true, true)]
    [InlineData("Update 1 has made the machine unhealthy", true, false)]
    [InlineData("Task 1 rolled its guest back. The server had lost it, and the agent of pve1 remembered it", true, true)]
    [InlineData("Task 1 left its guest unhealthy. The server had lost it, and the agent of pve1 remembered it", true, false)]
    [InlineData("Edited before the upgrade", true, false)]
    public void A_released_version_s_hold_keeps_its_behaviour_when_its_reason_is_edited(string reason, bool isMarked, bool isReleased)
    {
        var current = HoldOf(Undone(BadGateway, Nginx, Php));
        var stored = new ExceptionRecord
        {
            Id = current.Id,
            Target = current.Target,
            AgentId = current.AgentId,
            PackageNames = current.PackageNames,
            Versions = current.Versions,
            IsOfRollback = isMarked,
            Reason = reason,
            CreatedBy = current.CreatedBy,
            CreatedAt = current.CreatedAt,
        };
        var editedOnce = EditReason(stored, "Waiting for the vendor");
        var editedTwice = EditReason(editedOnce, "I think it was rolled back");

        Assert.All([stored, editedOnce, editedTwice], hold => Assert.Equal(isReleased, IsReleasedByInstalling(hold)));
        Assert.All([editedOnce, editedTwice], hold => Assert.Equal(HoldWords.Of(stored), HoldWords.Of(hold)));
    }

    [Theory]
    [InlineData("well", "compose:books/web compose:wiki/web")]
    [InlineData("unwell", "none")]
    [InlineData("planned", "none")]
    [InlineData("released", "none")]
    [InlineData("paused", "paused")]
    [InlineData("late", JobCode.TooLate)]
    [InlineData("stopped", "group-stopped")]
    public void A_run_tries_the_other_projects_once_where_it_may(string situation, string expected)
    {
        var update = UndoneProjects();
        update = update with { Evidence = update.Evidence! with { StillFailing = situation is "unwell" ? [new("guest", "silent")] : [] } };
        var run = Scheduled.Run(new RunTarget(update.Target, "web", Key)
        {
            Status = TargetStatus.Failed,
            Work = update.Id,
            Plan = situation is "planned" ? Id(7) : null,
            Groups = ["web"],
        });
        run = run with { Batch = Id(8) };
        var book = new ScheduleBook { PausedBy = situation is "paused" ? "admin" : null };
        var now = situation is "late" ? run.Window.End : Noon;
        var context = new ScheduleContext(book, run.Schedule, new([new(Domain.Access.Role.Administrator)]), now)
        {
            Groups = new([new Group("web") { StopAfterFailures = situation is "stopped" ? 1 : 2 }]),
        };
        ExceptionRecord[] holds = situation is "released" ? [] : [HoldOf(update)];

        var next = SecondTries.Add(run, [update], new Dictionary<JobId, UpdateOutcome>(), holds, context, () => Id(++number));

        var second = Assert.Single(SecondTries.Paired(next)).Second;
        Assert.Equal(expected, second is null ? "none" : second.Reason?.Code ?? string.Join(' ', second.SecondTryOf!));
        Assert.Equal(situation is "well", next.FirstBatch == run.Batch);
        Assert.False(situation is "well" && SecondTries.AreDue(next, [update]));
        Assert.Equal(1, RunSummary.Of(next).Total);
    }

    private OperationRecord UndoneProjects()
    {
        PackageTraits[] images =
        [
            new("compose:books/web", "2", "books"),
            new("compose:db/main", "2", "db") { HalfInstalled = true },
            new("compose:db/copy", "2", "db") { HalfInstalled = true },
            new("compose:wiki/web", "2", "wiki"),
        ];
        PackageChange[] tried = [.. images.Take(2).Select(image => new PackageChange(image.Name, "1", image.Version, false, null))];
        return Undone(BadGateway) with
        {
            Source = "compose",
            Findings = new(PatchMode.Apply, tried, [], [], [], [], false, [], null) { Traits = images },
        };
    }

    private static PackageTraits Fix(string name, string source) => new(name, "2", source) { Security = true };

    private static PackageTraits Plain(string name) => new(name, "2", name);

    private static ExceptionRecord HoldOf(OperationRecord update) => RollbackHolds.Of(update, [update], [], Noon)!;

    private static ExceptionRecord EditReason(ExceptionRecord hold, string? reason) =>
        HoldRules.Change([hold], hold.Id, new(PackageNames: null, new(reason), ExpiresAt: null), Noon).Value!.Single();

    private bool IsReleasedByInstalling(ExceptionRecord hold)
    {
        var check = Undone(BadGateway, Nginx, Php) with { Exceptions = [new(hold.Id.Value, hold.PackageNames, null)] };
        return RollbackHolds.ReleaseInstalled([hold], check, (_, _) => true) is [];
    }

    private static string Held(OperationRecord update) => string.Join(' ', HoldOf(update).PackageNames);

    // As the server stores it.
    private static OperationRecord PassedAndWatched()
    {
        const string Packages = """
            [{"name":"nginx","from":"1","to":"2"},{"name":"curl","from":"1","to":"2"},{"name":"libc6","from":"1","to":"2"}],
            "package_traits":[{"name":"nginx","version":"2","source":"nginx","runs":["unit nginx.service"]}]
            """;
        var entry = Entry(1, PatchMode.Apply);
        var report = new JobReport(entry.Job.Id, JobOutcome.Succeeded, null)
        {
            StandardOutput = Findings("apply", Packages.ReplaceLineEndings(string.Empty)),
            Evidence = new() { Before = Before, Failed = [], Watched = ["unit nginx.service"] },
        };
        return OperationMachine.Report(entry.Operation, report, Noon);
    }

    private OperationRecord Undone(ProbeResult failed, params PackageTraits[] others)
    {
        PackageTraits[] all = [.. Base, .. others];
        var packages = all.Select(package => new PackageChange(package.Name, "1", package.Version, package.Security, null));
        return Entry(++number, PatchMode.Apply).Operation with
        {
            Status = OperationStatus.Failed,
            Findings = new(PatchMode.Apply, [.. packages], [], [], [], [], false, [], null) { Traits = all },
            Evidence = new() { Before = Before, Failed = [failed], RolledBack = true, StillFailing = [] },
        };
    }
}
