using System.Text.Json;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Forges;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Servers;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.Upgrades;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Silo.Tests.Storage;

/// <summary>One value of everything that is stored, with nothing left at its default that can be set.</summary>
internal static partial class Stored
{
    private static readonly ScriptReading Reading = new(
        "no-update",
        [new("wiki", new("https://github.com/a/b") { IsOfTags = true }, null) { Place = "npm:wiki", Directory = "/opt/wiki" }],
        [new("/opt/board", true)],
        "A hint.")
    {
        SessionCommand = "su",
        BySystem = new Dictionary<PlatformFamily, ScriptReading>
        {
            [PlatformFamily.Debian] = new(
                "releases",
                [new("wiki", new("https://a.example/b/c") { IncludesPrereleases = true, IsOnScriptsOwnForge = true }, null)],
                []),
        },
    };

    private static readonly DateTimeOffset Noon = new(2026, 11, 23, 12, 0, 0, TimeSpan.Zero);
    private static readonly AgentId Agent = AgentId.Parse("01M83HYC366EDV4QB830883JAT");
    private static readonly NodeName Node = NodeName.Parse("pve1");
    private static readonly ClusterId Cluster = ClusterId.Parse("c0123456789abcdef");

    private static readonly GuestSeen Web = new(
        new(100), GuestType.Lxc, "web-server-01", GuestStatus.Running, "debian", new("ubuntu", ["debian"], "24.04", "Ubuntu 24.04 LTS"), "backup", true, "odd")
    {
        Cores = 2,
        MemoryBytes = 536870912,
        SwapBytes = 268435456,
        Disks = [new("rootfs", "local-lvm:vm-100-disk-0", 8589934592, "/")],
        Networks = [new("net0", "bc:24:11:2a:3b:4c", "vmbr0", "dhcp")],
        Addresses = ["192.0.2.10"],
        PrimaryAddress = "192.0.2.10",
        Tags = ["web"],
        Unprivileged = true,
        OnBoot = true,
        HaManaged = true,
        HaState = "started",
        StartedAt = Noon.AddDays(-1),
        SmbiosUuid = "4c4c4544-0042-3510-8054-b4c04f4a4d32",
        Uid = "abcdefghijklmnopqrst",
        QemuAgent = true,
        OldCode = new(["nginx"], ["tmux"]) { StartedAt = Noon.AddDays(-1), Problem = "a process cannot be read" },
        Entrypoint = "/app",
        HasNoShell = true,
    };

    private static readonly HostSeen Hardware = new()
    {
        Os = new("debian", ["linux"], "13", "Debian GNU/Linux 13 (trixie)")
        {
            SupportEnd = new(2030, 7, 1),
            Kernel = "6.12.9-amd64 #1 SMP",
        },
        OldCode = new(["chrony"], []),
        BackupServerVersion = "4.1.0-1",
        PveContainerVersion = "6.1.10",
        HasUnfinishedPackages = true,
        BootPartitions = new(400_000_000, null),
        ZfsPools = new Dictionary<string, string> { ["rpool"] = "ONLINE" },
        RepositoryGaps = [new("proxmox-ve-missing", "Install it.")],
        KernelRunning = "6.17.2-1-pve",
        KernelNewest = "6.17.4-1-pve",
        RebootRequired = true,
        RebootReason = "A newer kernel is installed.",
        BootedAt = Noon.AddDays(-2),
        Cores = 8,
        MemoryBytes = 34359738368,
        SwapBytes = 8589934592,
        Addresses = ["192.0.2.1"],
        PrimaryAddress = "192.0.2.1",
        Macs = ["bc:24:11:00:00:01"],
        SmbiosUuid = "0d8a7d2e-8f0e-4f3c-9a94-3b7c5f2b6a11",
        PendingUpdates = 4,
        PackageListsAt = Noon.AddHours(-3),
        PackagesChangedAt = Noon.AddHours(-2),
        PendingUpdatesProblem = "The lists are old.",
        RepositoryProblems = ["no subscription"],
        Subscription = "notfound",
    };

    private static readonly Inventory Host = new(
        Noon,
        "0.1.0",
        "pve1.lan",
        "pve-manager/9.2.11/0000000000000000",
        "0d8a7d2e-8f0e-4f3c-9a94-3b7c5f2b6a10",
        new("lab", true, [new(Node, true, 1)])
        {
            Clustered = true,
            QDevice = new("net", "192.0.2.9", "ffsplit", 1, true),
            Ha = new(true, Node, true, new Dictionary<string, string> { ["pve1"] = "online" }, ["ct:100"]),
            Ceph = new("HEALTH_WARN", ["OSD_DOWN: 1 osds down"], "slow"),
            GuestsByNode = new Dictionary<NodeName, IReadOnlyList<Vmid>> { [Node] = [new(100)] },
        },
        [Web],
        ["slow"])
    {
        IntervalSeconds = 600,
        Node = Node,
        ClusterId = Cluster,
        Fingerprint = "f2",
        Since = "f1",
        Gone = [new(new(101), NodeName.Parse("pve2"), true)],
        Host = Hardware,
        Storages = [new("local-zfs", "zfspool", ["images", "rootdir"], true, "available", 1073741824, 10737418240, "ONLINE")],
    };

    /// <summary>An operation that is alive.</summary>
    public static readonly OperationRecord Running = new()
    {
        Id = JobId.Parse("01M83HW1FS84TGPXTCYJ45S8G9"),
        Cluster = Cluster,
        Vmid = new(100),
        Name = "web-server-01",
        Node = Node,
        Family = PlatformFamily.Debian,
        Mode = PatchMode.Apply,
        Exclusions = ["nginx", "linux-*"],
        Script = new("apt-update.sh", new string('a', 64)),
        RequestedBy = "admin",
        CreatedAt = Noon,
        Status = OperationStatus.Running,
        StartedAt = Noon.AddSeconds(1),
    };

    /// <summary>An operation at its end, with everything an end can have.</summary>
    public static readonly OperationRecord Ended = Running with
    {
        Status = OperationStatus.Failed,
        CompletedAt = Noon.AddSeconds(3),
        ExitCode = 100,
        Failure = new("packages-failed", "Still pending: openssl."),
        Findings = new(
            PatchMode.Apply,
            [new("nginx", "1.18.0", "1.24.0", true, "Debian-Security"), new("libnew", null, "1.0", false, null)],
            ["kept"],
            [new("nginx", "excluded")],
            ["gone"],
            ["openssl"],
            true,
            ["disk nearly full"],
            new("apt-failed", "apt-get failed.")),
    };

    // No operation is of all kinds at once; its shape is tested as if one were.
    private static readonly OperationRecord Whole = Ended with
    {
        Kind = OperationKind.Diagnosis,
        Agent = Agent,
        Exceptions = [new("01M83HW1FS84TGPXTCYJ45S8GA", ["mysql-*"], "The database is pinned.") { IsOfRollback = true, ExpiresAt = Noon }],
        SecurityOnly = true,
        Autoremove = true,
        StartStopped = true,
        Plan = JobId.Parse("01M83HW1FS84TGPXTCYJ45S8GB"),
        Applications = new(
        [
            new("wiki") { Address = "https://scripts.example/ct/wiki.sh" },
            new("shop") { VersionCommand = "shop --version", UpdateCommand = "shop upgrade" },
        ])
        {
            Approved = [new("shop")],
            IsPrivileged = true,
        },
        Batch = JobId.Parse("01M83HW1FS84TGPXTCYJ45S8GC"),
        Campaign = JobId.Parse("01M83HW1FS84TGPXTCYJ45S8GH"),
        Reason = "A new kernel.",
        Forced = true,
        Fixes = [Fix],
        LeftNodes = [NodeName.Parse("pve3")],
        WaitingFor = "The container is locked (backup).",
        CancelRequested = true,
        Findings = Ended.Findings! with
        {
            Fetched = true,
            DownloadBytes = 31457280,
            ServicesToRestart = ["nginx.service"],
            ServicesRestarted = ["cron"],
            InstalledList = new string('e', 64),
            IsListLost = true,
            ServicesRestartable = ["nginx"],
            ServicesFailed = ["shop"],
            Tried = ["application:wiki"],
            Traits = [new("shop", "2", "shop") { Security = true, Runs = ["unit shop.service"], SetsKernel = true, HalfInstalled = true }],
            Gaps = [new("no-security-archive", "Add it.")],
            Notices = [new("job-interrupted", "Check its result.")],
            MarksNoFixes = true,
            HasPackageBlacklist = true,
            SecurityLeftOpen = ["libtls"],
            KeptBackSecurity = ["libtls"],
            NewConfigFiles = ["/etc/shop.conf.dpkg-dist"],
            System = new("debian", "13", "Debian GNU/Linux 13 (trixie)", "2030-07-01", "4.1.0-1"),
            Release = new("12", "13")
            {
                Packages = [new("libc6", "2.36-9", "2.41-12", false, null)],
                Held = ["mc"],
                DownloadBytes = 100,
                NeededBytes = 300,
                FreeBytes = 900,
                Obstacles = [new("dovecot", "Its configuration is not read any more.", "Convert it.", Blocks: false)],
            },
        },
        RestartServices = true,
        ServicesOnly = true,
        ServiceOrder = new(["mariadb"]) { Alone = true },
        Warning = "the container was stopped before and could not be stopped again: exit code 1",
        LateAnswer = new(JobOutcome.Succeeded, "came back with kernel 6.17.4-1-pve", Noon.AddHours(1)),
        Diagnosis = new([new("disk-space", CheckResult.Problem, "/var has 10 MB left.", "Make room.")]),
        UpgradeCheck = new("pve-manager/8.4.14/0", "6.8.12-17-pve")
        {
            Result = new([new(FindingLevel.Fail, "CLUSTER", "no quorum")]) { Failures = 1, Warnings = 0, Problem = "It was cut." },
        },
    };

    private static readonly PatchState Patches = new(Running.Id, Noon, 3, true, new("interrupted", "Power loss."))
    {
        RestartedBy = JobId.Parse("01M83HW1FS84TGPXTCYJ45S8GH"),
        Applied = true,
        Security = 1,
        InstalledAt = Noon,
        Aftercare = new(JobId.Parse("01M83HW1FS84TGPXTCYJ45S8G9"), Noon, Noon.AddMinutes(2), ["unit shop.service"])
        {
            Problem = "It has failed.",
            IsOfRestart = true,
            Joined = [Running.Id],
        },
        HeldAfterRollback = 1,
        Outcomes =
        [
            new(Running.Id, UpdateOutcome.RolledBack)
            {
                Failure = new("rolled-back", "Update undone."),
                Missing = [new("shop", "2") { IsNotOffered = true }],
                SecurityOnly = true,
                FailedVersions = [new("shop", "2")],
                Reinstalled = ["mc"],
            },
        ],
        Last = new(Running.Id, Noon, Noon.AddSeconds(1)),
        Gaps = [new("no-security-archive", "Add it.")],
        MarksNoFixes = true,
        HasPackageBlacklist = true,
        OldServices = ["nginx"],
        NewConfigFiles = ["/etc/shop.conf.dpkg-dist"],
        System = new("debian", "13"),
        SourcesSeen = ["compose"],
        FailedInstall = new(Running.Id, new("hook-failed", "A script has failed.")) { IsOfRelease = true },
        UnfinishedRelease = "13",
        Installed = new(
            [new(new string('d', 64), Noon.AddDays(-1)) { WasUpdated = true, HadOldCode = true }, new(new string('e', 64), Noon)], Noon),
    };

    private static readonly PatchState PatchesUnderRepair = Patches with
    {
        Boots = new(Noon, Noon),
        Aftercare = Patches.Aftercare! with
        {
            IsStillServing = true,
            IsCleared = true,
            HasBooted = true,
            Attempts = [new(Running.Id, Running.Id, HasFailed: true)],
        },
    };

    private static readonly PatchState[] OtherSources =
    [
        new(Running.Id, Noon, 1, false, null)
        {
            Source = "app", ListedAt = Noon, WasSeen = true, CheckedWith = "commands",
            Applications =
            [
                new("app:shop/web", ApplicationState.Newer)
                {
                    Installed = "1", Newest = "2", Origin = "shop:1", LeftAlone = "files-differ", Reason = "Its files differ.",
                    Held = true, Accepted = "known", AcceptedUntil = Noon, WasNewer = true, WhyNoTags = "No list.",
                    NewerTag = new("3.1") { InSameLine = "1.9", File = "/srv/shop/compose.yml", Line = 4, Optional = true },
                },
            ],
        },
    ];

    private static readonly Annotation Said = new()
    {
        PlatformFamily = PlatformFamily.Debian,
        Tags = ["prod"],
        Notes = "Ask before a reboot.",
        Agent = Agent,
        AgentlessVm = true,
        PaidSupportUntil = new(2030, 4, 30),
        PaidSupportFor = "Ubuntu 20.04",
        UpdateImage = true,
    };

    private static GuestIdentity Identity => new(new(100), GuestType.Qemu, "web", "bc:24:11:00:00:01")
    {
        FormerMacs = "bc:24:11:00:00:02",
        Uuid = "8c1a4a3e-0f6b-4c0e-9d55-1f2f3a4b5c6d",
        Uid = "abcdefghijklmnopqrst",
        Since = Noon,
        DeletedAt = Noon,
    };

    /// <summary>By the golden file's name, less its ending.</summary>
    public static readonly IReadOnlyDictionary<string, object> Samples = OfMachinesAndWork().Concat(OfSettings()).ToDictionary();

    /// <summary>For comparing records that hold lists, which compare by reference.</summary>
    public static string Json(object? value) => JsonSerializer.Serialize(value);

    private static Dictionary<string, object> OfMachinesAndWork() => new()
    {
        ["node-state"] = new NodeState
        {
            Agent = Agent,
            Hostname = "pve1.lan",
            Epoch = 7,
            RevokedAt = Noon,
            Outbox =
            [
                new(new PatchGuest(Running.Id, 3600, new(100), PatchMode.Apply, ["nginx"], Running.Script!), Running, JobOutcome.Running,
                    Agent)
                {
                    Asked = new(["nginx"], null), CancelRequested = true, HeardAt = Noon, Waits = true, IsHeld = true,
                    Trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01", MovedTo = NodeName.Parse("pve2"),
                    Vm = new(Cluster, Node, new(200))
                    {
                        Saved = new() { Snapshot = new("nanny-1", Noon) },
                        Failed = new(Running.Id, JobOutcome.Failed, "A probe fails."),
                        IsPreparing = true,
                        Ending = new(Running.Id, JobOutcome.Cancelled, null) { Commands = [new(CommandMoment.Before, Succeeded: true)] },
                    },
                },
            ],
        },
        ["node-inventory"] = new NodeInventory
        {
            Report = Host,
            ReceivedAt = Noon,
            GuestsAt = Noon.AddMinutes(-5),
            GuestsQuorate = true,
            TakeDownAt = Noon.AddSeconds(-2),
            Patches = Patches,
            OtherSources = OtherSources,
            Departed = [new(Web, NodeName.Parse("pve2"), true, Noon.AddDays(-1))],
        },
        ["guest-state"] = new GuestState { Patches = PatchesUnderRepair, OtherSources = OtherSources },
        ["cluster-state"] = new ClusterState
        {
            Name = "lab",
            MembershipKey = "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=",
            Nodes = [new(Node, Agent, "pve1.lan", Said)],
            Guests = [new(new(100), Said, Patches) { OtherSources = OtherSources, ReplacedBy = new(101), AwaitsSuccessor = true }],
            Identities = [Identity],
            Displaced = [new(Identity, UpdatePolicy.Ignored)],
            Forgotten = [Node],
            Disputed = [new(new(100), [Node, NodeName.Parse("pve2")])],
        },
        ["fleet-state"] = new FleetState { Clusters = [Cluster] },
        ["restore-state"] = new RestoreState
        {
            Backup = new(Noon.AddDays(-1), Noon),
            StartedAt = Noon,
            HasPaused = true,
            IsResumed = true,
            Heard = ["c0123456789abcdef/pve1"],
        },
        ["server-members"] = new ServerMembers
        {
            All = [new("nanny1@192.0.2.11", "server") { Macs = ["bc:24:11:00:00:01"], JoinedAt = Noon, LastSeenAt = Noon }],
            DatabaseAddresses = ["192.0.2.5"],
        },
        ["advisory-book"] = new AdvisoryBook
        {
            Revision = 3,
            Download = true,
            Feeds =
            [
                new("debian", "01M83HW1FS84TGPXTCYJ45S8G9", Noon, ["debian/bookworm"], 2)
                {
                    Content = new(new string('a', 64), Noon, new(new string('b', 64), IsFromPublisher: true, "\"1\"", Noon)),
                },
            ],
            Downloads = [new("ubuntu") { NextAt = Noon, BeganAt = Noon, Problem = "It answers 404.", IsNotFound = true }],
            HasPlan = true,
            Lost = ["exploited"],
            Asked = ["ubuntu"],
            Accepted =
            [
                new("01M83HW1FS84TGPXTCYJ45S8G9", "CVE-2026-1000", Agent.Value, "not reachable", Noon.AddDays(7), "boss", Noon)
                {
                    Cluster = ClusterId.Parse("c0123456789abcdef"),
                    Name = "pve1",
                },
            ],
        },
        ["forge-book"] = new ForgeBook()
            .Take("script", new(Parts: [new("wiki", new("https://github.com/a/b", "web-"), "1")]), Noon)
            .Take("read", new() { Reading = Reading }, Noon)
            .Take("repository", new("2.0"), Noon)
            .Take("repository", new(Problem: "It answers 500.") { RetryAt = Noon.AddMinutes(10) }, Noon),
        ["known-manifests"] = new KnownManifests { Facts = [new("nginx", $"{new string('a', 64)}:linux/amd64:{new string('b', 64)}")] },
        ["known-rollbacks"] = new KnownRollbacks { Jobs = [JobId.Parse("01M83HW1FS84TGPXTCYJ45S8G9")] },
        ["operation-state"] = new OperationState { Operation = Running },
        ["operation-record"] = Whole with
        {
            MayIsolate = true,
            Versions = ["mc=1"],
            ApprovedBy = "boss",
            ScheduleName = "guests",
            RequestedAt = Whole.CreatedAt,
            Source = "app",
            Repositories = new Dictionary<string, string> { ["wiki"] = "https://example.org/wiki" },
            CheckedWith = "commands",
            Origin = OperationOrigin.Schedule,
            IsScheduledCheck = true,
            ReportedAt = Noon.AddSeconds(4),
            Protection = new() { Method = ProtectionMethod.Snapshot, Probes = [new() { Url = "http://localhost/", Text = "ok" }] },
            Evidence = new()
            {
                Snapshot = new("nanny-1", Whole.CreatedAt),
                Backup = new("nas:backup/1", Whole.CreatedAt) { Needs = new("local-lvm", 1) },
                Before = [new("tcp port 80") { Kind = ProbeKind.Picked, Owner = "unit nginx.service", Run = "1/2" }],
                Failed = [new("tcp port 80", "gone")],
                InDoubt = true,
                Watched = ["unit nginx.service"],
                RolledBack = true,
                Isolation = new() { Obstacle = "it is a DNS server", Breach = "a login", IsLossless = true, Blocked = ["192.0.2.1:443"] },
            },
            Commands = [new(CommandMoment.After, Succeeded: false) { ExitCode = 1, Problem = "exit code 1" }],
            Rehearse = true,
            PauseHa = true,
            Download = true,
            Obstacles = [new("nesting-missing", "Nesting is off.", "Switch it on.", Blocks: true)],
            Rehearsal = new(40, [new("unit dovecot.service", "failed")], [new("default route", "no network")], ["/etc/a.dpkg-dist"]),
            Steps = new(["Download", "Install"], 1, 50, "Installing all other packages"),
            Follows = Whole.Id,
            Accepts = true,
            Only = ["nginx"],
            ExploitedOnly = true,
            ChangedByRun = ["db"],
            Undoes = [new(Whole.Id, "packages", [new("shop", "2")])],
            IsRestore = true,
        },
        ["batch-state"] = new BatchState
        {
            Id = JobId.Parse("01M83HW1FS84TGPXTCYJ45S8GC"),
            Order = new(PatchMode.Apply, ["nginx"], "admin")
            {
                Rehearse = true,
                PauseHa = true,
                ChecksRestart = true,
                RebootsServer = true,
                Download = true,
                KeepDownloadUntil = Noon.AddDays(1),
                Plan = new(Running.Id, new string('c', 64))
                {
                    Applications = [new("wiki") { Address = "https://scripts.example/ct/wiki.sh" }],
                },
            },
            CreatedAt = Noon,
            Cancelled = true,
            TakesTurns = true,
            Alone = Running,
            DownloadBatch = Running.Id,
            Checks = new(RunCheckStage.After, Noon)
            {
                Repairable = ["c0123456789abcdef-lxc-100"],
                Dependents = ["c0123456789abcdef-lxc-100"],
            },
            Restart = "Kernel",
            Targets =
            [
                new(JobId.Parse("01M83HW1FS84TGPXTCYJ45S8GD"), "c0123456789abcdef-lxc-100", Cluster, new(100), null, BatchStep.Started,
                    null)
                {
                    Groups = ["db"], Machine = "web", Via = new(Cluster, Node), StartBy = Noon, Plan = Running.Id, Pins = new(["mc=1"], []),
                    Source = "compose", Fixes = [Fix], Only = ["libtls"],
                },
                new(JobId.Parse("01M83HW1FS84TGPXTCYJ45S8GE"), "01M83HYC366EDV4QB830883JAT", Cluster, null, Node, BatchStep.Waiting, null),
                new(JobId.Parse("01M83HW1FS84TGPXTCYJ45S8GF"), "nobody", null, null, null, BatchStep.Refused, new("not-found", "There is none.")),
            ],
        },
        ["campaign-state"] = new CampaignState
        {
            Id = JobId.Parse("01M83HW1FS84TGPXTCYJ45S8GH"),
            Order = new(PatchMode.Apply, "admin")
            {
                Nodes = [Node],
                Canary = Node,
                Fixes = new Dictionary<NodeName, IReadOnlyList<WantedFix>> { [Node] = [Fix] },
                GuestTag = "web",
                Guests = GuestsFirst.Tagged,
                Drain = DrainPolicy.ShutDown,
                HaPinned = HaPinned.Stop,
                RemoveSnapshots = true,
                Reboot = RebootPolicy.Always,
                OnFailure = FailurePolicy.SkipNode,
                WithoutQuorum = WithoutQuorum.PatchOnly,
                ApproveReboots = true,
                ByHand = true,
                AcceptRepositoryProblems = true,
                RestartCeph = true,
                RemoveOldKernels = true,
                RemoveBadKernels = true,
                RemoveKernel = "7.0.14-1-pve",
                DebianSecurity = true,
                AcceptNewerVersions = true,
                WithoutReboot = [NodeName.Parse("pve1")],
                AcceptWarnings = ["OSD_NEARFULL"],
                SecurityOnly = true,
                WindowEnd = Noon.AddHours(6),
                Exclusions = ["nginx"],
                Plans = new Dictionary<NodeName, JobId> { [Node] = JobId.Parse("01M83HW1FS84TGPXTCYJ45S8GB") },
            },
            Status = CampaignStatus.Halted,
            Reason = "pve1: The patch failed.",
            StartedAt = Noon,
            EndedAt = Noon.AddHours(2),
            Nodes =
            [
                new(Node, NodeStep.Drain)
                {
                    Since = Noon,
                    Deadline = Noon.AddHours(1),
                    WaitsFor = [new("votes", GateVerdict.Wait, "Only 1 vote.")],
                    Work = [
                        new(JobId.Parse("01M83HW1FS84TGPXTCYJ45S8GJ"), NodeWork.MoveGuest, Node)
                        {
                            Vmid = new(100),
                            Target = NodeName.Parse("pve2"),
                            NotBefore = Noon,
                            End = new(false, "It is locked.")
                            {
                                NeverRan = true,
                                TooLate = true,
                                StayedUp = true,
                                HasFailedChecks = true,
                                NeedsPassphrase = true,
                                WasLocked = true,
                                IsUnapproved = true,
                            },
                        },
                    ],
                    BootId = "0d8a7d2e-8f0e-4f3c-9a94-3b7c5f2b6a10",
                    PatchedAt = Noon,
                    Rebooted = true,
                    Maintenance = true,
                    Approved = true,
                    Guests = [
                        new(
                            new(100), GuestType.Lxc, "web-server-01",
                            GuestWay.Migrate, NodeName.Parse("pve2"), "It moves.")
                        {
                            ThroughHa = true,
                            Barred = [NodeName.Parse("pve3")],
                            DownSince = Noon,
                            StartupOrder = 1,
                            IsRefusedAtHome = true,
                            IsRecalled = true,
                        },
                    ],
                    Note = "It failed.",
                    Failed = true,
                    Halts = true,
                    PartlyUpdated = true,
                    SnapshotsRemoved = [new(100)],
                    CephDaemons = ["mon.pve1", "osd.0"],
                    RestartedDaemons = ["mon.pve1"],
                    MissesDaemons = true,
                    RunsOwnReboot = true,
                    TriesKernelSeries = true,
                    HasNewKernel = true,
                    BadKernel = "7.0.14-1-pve",
                    HasFailedChecks = true,
                    NeedsPassphrase = true,
                    WaitsForOthers = true,
                    MissesReboot = true,
                    Agent = AgentId.Parse("01M83HW1FS84TGPXTCYJ45S8G9"),
                    Kernel = "6.17.4-1-pve",
                },
            ],
            CephFlags = ["noout"],
            CephOsds = ["osd.0"],
            Probing = new()
            {
                Stage = ProbingStage.After,
                Round = JobId.Parse("01M83HW1FS84TGPXTCYJ45S8GM"),
                Node = Node,
                Since = Noon,
                Guests = [new(new(100), "web-server-01", "It is stopped.")],
                FailedGroups = ["db"],
                HaltsFor = "It is worse.",
                IsRepeat = true,
            },
            Harm = new(Node, "Its storage is gone.", [Node], AgentId.Parse("01M83HW1FS84TGPXTCYJ45S8G9")),
            Votes = new(3, 2, 2),
            News =
            [
                new(1, Noon, Node, NodeStep.Drain, "It is drained.", [new("votes", GateVerdict.Pass, "2 votes.")])
                {
                    Work = [new(JobId.Parse("01M83HW1FS84TGPXTCYJ45S8GK"), NodeWork.StopGuest, Node) { Vmid = new(100) }],
                },
                new(2, Noon, null, null, "2 of 3 votes are online; 2 are needed.", null) { Votes = new(3, 2, 2) },
            ],
            Events = 2,
        },
        ["agent-upgrades"] = new AgentUpgrades
        {
            Waiting = [new(new UpgradeAgent(Running.Id, 900, "0.2.0-1"), Running with { Kind = OperationKind.AgentUpgrade }, null, null)],
            IsCleared = true,
        },
    };
}
