using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Batches;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.PackageHolds;
using NannyOrleans.Grains.Requests;
using NannyOrleans.Grains.Scripts;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Silo.Tests.Storage;

// What people set, and the states that follow it: alerts, groups, schedules, scripts and holds.
internal static partial class Stored
{
    private static Dictionary<string, object> OfSettings() => new()
    {
        ["alert-settings"] = new AlertSettings
        {
            Targets = new Dictionary<string, StoredTarget>
            {
                ["chat"] = new("3", new() { Kind = "telegram", To = "-1005", Topic = "7", Fingerprint = "AB:CD" }, null, "AAAA", 3),
                ["mail"] = new("1", new() { Kind = "mail", To = "root", Helo = "nanny.lan", CaCertificate = "PEM" }, "smtp", "AAAA", 3),
            },
            Mutes = new Dictionary<string, Mute> { ["m"] = new() { Kinds = ["load"], Until = Whole.CreatedAt, Reason = "known" } },
            Limits = new Dictionary<string, AlertLimits> { ["default"] = AlertLimits.Usual },
            RemovedTargets = ["2"],
        },
        ["delivery"] = new Delivery
        {
            Cursor = 4,
            ReportedNight = Running.Id,
            Gathered =
            [
                new(Whole.CreatedAt, Whole.CreatedAt, [new("load", AlertLevel.Warning, "key", "text", "/") { Cluster = Cluster }]),
                new(
                    Whole.CreatedAt, Whole.CreatedAt,
                    [new("exploited", AlertLevel.Error, "key", "text", "/") { Cves = ["CVE-1"], Subjects = ["CVE-1", "web"] }]),
            ],
            Outbox = [new("1", AlertLevel.Info, "title", ["line"], "/", [])
            {
                Form = MessageForm.TitleAndLink,
                Since = Whole.CreatedAt,
                Until = Whole.CreatedAt,
            }],
            Digests = new Dictionary<string, DateTimeOffset> { ["weekly"] = Whole.CreatedAt },
            Status = new(Whole.CreatedAt, "503", Whole.CreatedAt, Whole.CreatedAt)
            {
                Problem = SendFailure.Gone,
                Shortened = 2,
                PassedOver = 1,
                RefusedAt = Whole.CreatedAt,
                RefusedWith = "400",
            },
            TriedSince = Whole.CreatedAt,
            TriedWith = "0123456789abcdef",
            FirstRefusal = "413",
        },
        ["groups-state"] = new GroupsState
        {
            Groups =
            [
                new("db")
                {
                    Filter = "name~'db'", Tags = ["db"], Pools = ["acme"], HeldPackages = ["mc"], MaxUnavailable = 1, After = ["dns"],
                    StopAfterFailures = 2, RestartServices = true, Chosen = new([], [], ["db"]),
                },
            ],
            GuestSettings = new Dictionary<string, GuestSettings>
            {
                ["default"] = new()
                {
                    GuestAgent = GuestAgentUse.Checks,
                    AllowCommands = true,
                    AskForges = true,
                    AskRegistries = false,
                    Applications = [new("pi-hole", "pihole -v", "pihole -up") { Repository = "https://github.com/pi-hole/pi-hole" }],
                    Before = new("stop-queue") { TimeoutSeconds = 60, OnFailure = CommandFailure.Warn },
                    After = new("start-queue"),
                },
            },
        },
        ["group-line"] = new GroupLine { Claims = [new("single", [["db"]], [Turn])] },
        ["held-operations"] = new HeldOperations
        {
            Waiting = [new(new RebootGuest(Running.Id, 900, new(100)), Running, null, null, ["db"])],
            Started = [Turn],
        },
        ["schedule-book"] = new ScheduleBook
        {
            Revision = 3,
            Schedules = [Weekly with { Chosen = new(["web"], ["acme"], ["wiki"]), EchoedFilter = "(tags=='web')" }],
            Freezes =
            [
                new("holidays", [new(Noon, Noon.AddDays(1))])
                {
                    Schedules = ["hosts"], Groups = ["db"], Clusters = [Cluster], TimeZone = "Europe/Berlin",
                    Url = new("https://example.org/a.ics"), ReadAt = Noon, Problem = "No answer.", KnownUntil = Noon.AddYears(2),
                    TypedFrom = "2026-12-20", TypedUntil = "2027-01-02", SealedUrl = "c2VhbGVk",
                    Events = new([new(Noon, Noon.AddDays(1))],
                    [
                        new(
                            new(2027, 3, 19),
                            new(RuleUnit.Year, 2)
                            {
                                Months = [3], Weeks = [11], YearDays = [78], MonthDays = [19], Weekdays = [new(DayOfWeek.Friday, 0)],
                                Positions = [1], WeekStart = DayOfWeek.Sunday,
                            },
                            TimeSpan.FromHours(18),
                            new(TimeSpan.FromDays(2), TimeSpan.FromHours(1)),
                            new("Europe/Berlin",
                            [
                                new(new(1601, 1, 1, 2, 0, 0), TimeSpan.FromHours(1), TimeSpan.FromHours(2))
                                {
                                    Rule = new(RuleUnit.Year, 1), LastDay = new(2037, 1, 1),
                                },
                            ]))
                        {
                            LastDay = new(2037, 3, 20), Except = [new(2027, 3, 19)],
                        },
                    ]),
                },
            ],
            PausedBy = "admin",
            PausedAt = Noon,
            Answers = new Dictionary<string, bool> { ["compose"] = true, ["vm"] = false },
            Subscriptions = [new("1", "ab")],
        },
        ["schedule-state"] = new ScheduleState
        {
            Download = new(Running.Id, new(Noon, Noon.AddHours(4)), Noon.AddHours(-6), Noon)
            {
                Freezes = ["holidays"],
                HeldBy = ["shop-hours"],
                IsStarted = true,
                IsWithdrawn = true,
            },
            Handled = Noon,
            Run = new(Running.Id, Weekly, new(Noon, Noon.AddHours(4)), Noon)
            {
                Status = RunStatus.AwaitingApproval,
                IsExtra = true,
                Batch = Running.Id,
                FirstBatch = Running.Id,
                Round = 2,
                Unaffected = 3,
                StartedAt = Noon,
                AnsweredBy = "admin",
                Targets =
                [
                    new("web", "web", new(Cluster, Node))
                    {
                        Vmid = new(100), Around = Cluster, System = "debian 13", CanPin = true, Groups = ["db"], Takes = new(60, 90),
                        IsFirst = true, Status = TargetStatus.Skipped, Reason = new("frozen", "Frozen."), Work = Running.Id,
                        StartBy = Noon, Plan = Running.Id, Packages = 2, Pins = new(["mc=1"], ["nginx"]), Source = "compose",
                        Held = 1, Outcome = Domain.Guests.UpdateOutcome.Unhealthy,
                        Fixes = [Fix], SecondTryOf = ["libtls"],
                    },
                ],
            },
            Past = [new(Running.Id, Weekly, new(Noon, Noon), Noon) { Reason = new("missed", "Off."), EndedAt = Noon }],
            First = ["web"],
            Trials = [new(Noon, ["web"], [new("debian 13", "mc", "1")])],
            Reported = Running.Id,
            Standstill = new(new("disabled", "The schedule is switched off."), Noon),
        },
        ["unfinished-batches-state"] =
            new UnfinishedBatchesState { Batches = [JobId.Parse("01M83HW1FS84TGPXTCYJ45S8GC")], Empty = [Running.Id] },
        ["custom-scripts-state"] = new CustomScriptsState
        {
            Scripts = [new(new("mine.sh", new string('b', 64)) { Signature = "c2ln", Signer = ScriptSigner.Custom },
                PlatformFamily.Debian, "12", 90, "admin", Noon)],
        },
        ["script-content-state"] = new ScriptContentState { Content = "printf 'nanny-patch: started\\n' >&2\n" },
        ["package-exceptions-state"] = new PackageExceptionsState
        {
            Exceptions =
            [
                new()
                {
                    Id = ExceptionId.Parse("01M83HW1FS84TGPXTCYJ45S8GA"),
                    Target = new(Cluster, new(100), null),
                    AgentId = "c0123456789abcdef-lxc-100",
                    PackageNames = ["pve-kernel-*"],
                    Reason = "Until the window.",
                    ExpiresAt = Noon.AddDays(7),
                    CreatedBy = "admin",
                    CreatedAt = Noon,
                },
                new()
                {
                    Id = ExceptionId.Parse("01M83HW1FS84TGPXTCYJ45S8GB"), Target = new(Cluster, null, Node),
                    AgentId = Agent.Value, PackageNames = ["mc"], CreatedBy = "admin", CreatedAt = Noon,
                },
                new()
                {
                    Id = ExceptionId.Parse("01M83HW1FS84TGPXTCYJ45S8GC"),
                    Target = new(Cluster, new(100), null),
                    AgentId = "c0123456789abcdef-lxc-100",
                    PackageNames = ["*"],
                    IsOfRollback = true,
                    Cause = HoldCause.RolledBack,
                    Reason = "Waiting for the vendor.",
                    CreatedBy = "admin",
                    CreatedAt = Noon,
                },
            ],
        },
    };

    private static WantedFix Fix =>
        new("linux", ["linux-image-amd64"], "6.12.48-1", ["CVE-2025-1000"]) { InKernel = true, AwaitsRestart = true, WasHeld = true };

    private static Ticket Turn => new(Running.Id, "web", ["db"]) { IsStarted = true, IsUnordered = true, StartBy = Noon };

    private static Schedule Weekly => new()
    {
        Id = Running.Id,
        Name = "hosts",
        Action = ScheduleAction.Campaign,
        Patch = new(PatchMode.Apply, ["mc"], "admin") { Sources = ["packages", "compose"] },
        Campaign = new(PatchMode.Apply, "admin") { Scheduled = [new(Node, Noon, true)] },
        RestartReason = "Kernel",
        Options = """{"exclusions":["mc"]}""",
        Filter = "name~'pve'",
        Groups = ["db"],
        Clusters = [Cluster],
        When = "Sunday 02:00",
        TimeZone = "Europe/Berlin",
        Length = TimeSpan.FromHours(4),
        CancelsAtEnd = true,
        ApprovalLead = TimeSpan.FromHours(18),
        DownloadHours = 12,
        Follows = new("test", 5, 1),
        Enabled = false,
        OwnerId = "1",
        ChangedAt = Noon,
    };
}
