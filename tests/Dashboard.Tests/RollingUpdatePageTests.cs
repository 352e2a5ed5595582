using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Playwright;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Browsing;
using NannyOrleans.Dashboard.Tests.Pictures;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using static Microsoft.Playwright.Assertions;

namespace NannyOrleans.Dashboard.Tests;

/// <summary>
/// One rolling update of three played hosts in the browser, from its plan to its end. The pictures go to
/// <c>artifacts/tests/browser/rolling</c>.
/// </summary>
[Long]
public sealed class RollingUpdatePageTests : IAsyncLifetime
{
    private const string NewKernel = "6.17.9-1-pve";
    private static readonly OsRelease Debian = new("debian", [], "13", "Debian GNU/Linux 13 (trixie)");
    private static readonly string[] Names = ["pve1", "pve2", "pve3"];
    private readonly Dictionary<string, HostPeer> hosts = [];
    private readonly ConcurrentDictionary<Vmid, (string Host, GuestSeen Guest)> guests = [];
    private readonly List<string> faults = [];
    private StagedServer staged = null!;
    private volatile Pve1 pve1;
    private volatile TakeDownSeen? answerOfPve1;
    private volatile bool isOver;

    private enum Pve1
    {
        Old,
        Updated,
        Down,
        Restarted,
    }

    private IPage Page => staged.Tab.Page;

    private ILocator Main => Page.GetByRole(AriaRole.Main);

    public async ValueTask InitializeAsync() => staged = await StagedServer.Start();

    public async ValueTask DisposeAsync()
    {
        isOver = true;
        await Task.WhenAll(hosts.Values.Select(host => host.Disconnect()));
        await staged.DisposeAsync();
    }

    [Fact]
    public async Task It_is_planned_approved_halted_and_finished_without_a_host()
    {
        await Stage();
        await ThePlanNamesRestartsAndDowntime();
        await ItIsPlannedForLaterAndCancelled();
        await staged.Tab.Visit(
            "/campaigns/new?set=mode:apply&set=guests:all&set=approve_reboots:true&set=nodes:pve3,pve1,pve2&set=limits.settle_seconds:0");
        await Click("Update home now");
        await Update("pve3", tasks: 3);
        await Update("pve1", tasks: 4);
        await TheRestartIsApprovedAndWatched();
        await TheHostThatHaltsItIsSkipped();
        faults.AddRange(staged.Tab.Complaints);
        Assert.True(faults is [], string.Join('\n', faults));
    }

    [Fact]
    public async Task A_host_is_emptied_and_waits_for_a_person()
    {
        await Stage();
        await staged.Tab.Visit("/campaigns/new?cluster=home&preset=by-hand");
        await Expect(Main).ToContainTextAsync("3 nodes, no time limit");
        await Page.GetByLabel("Nodes to drain").SelectOptionAsync("pve3");
        await Expect(Main).ToContainTextAsync("1 node, no time limit");
        await Inspect("by-hand-plan");
        await Click("Drain pve3 now");
        await Move("pve3");
        await Move("pve3");
        await Expect(Main).ToContainTextAsync("You may upgrade and reboot pve3 now.");
        await Inspect("by-hand-waiting");

        pve1 = Pve1.Down;
        await Task.WhenAll(Report("pve2"), Report("pve3"));
        await Expect(Main).ToContainTextAsync("Do not reboot pve3 now");
        await Inspect("by-hand-unsafe");
        var address = new Uri(Page.Url).AbsolutePath;
        await staged.Tab.Visit("/");
        await Expect(Main).ToContainTextAsync("Do not reboot pve3 now");

        pve1 = Pve1.Old;
        await Task.WhenAll(Names.Select(Report));
        await staged.Tab.Visit(address);
        await Confirm("I am done, go on…", "Go on");
        await Expect(Main).ToContainTextAsync("Migrating the guests back to pve3");
        faults.AddRange(staged.Tab.Complaints);
        Assert.True(faults is [], string.Join('\n', faults));
    }

    [Fact]
    public async Task A_plan_offers_to_remove_the_snapshots_that_keep_a_VM_from_moving()
    {
        Dictionary<NodeName, string> none = [];
        var barred = Names[1..].ToDictionary(name => NodeName.Parse(name), _ => "its disk is in a snapshot");
        var vm = new GuestRoute(new(106), barred) { WithoutOurSnapshots = new(["nanny-01JDMT2Q4N0000000000000001"], none) };
        answerOfPve1 = new([vm, new(new(101), none), new(new(102), none), new(new(103), none), new(new(107), none)]);
        await Stage();

        await staged.Tab.Visit("/campaigns/new");
        await Expect(Main).ToContainTextAsync("Only snapshots of NannyOrleans keep homeassistant from migrating.");
        await Expect(Main).ToContainTextAsync("2 guests are down for about 5 minutes: ");
        await Inspect("snapshot-offer");
        await Click("Remove the snapshots of this guest, and migrate it");
        await Expect(Main).ToContainTextAsync("NannyOrleans removes its snapshots of homeassistant just before the migration");
        await Expect(Main).ToContainTextAsync("1 VM keeps running.");
        await Inspect("snapshot-offer-taken");
        await Click("Keep the snapshots");
        await Expect(Main).ToContainTextAsync("2 guests are down for about 5 minutes: ");
        faults.AddRange(staged.Tab.Complaints);
        Assert.True(faults is [], string.Join('\n', faults));
    }

    private async Task ThePlanNamesRestartsAndDowntime()
    {
        await staged.Tab.Visit("/campaigns/new");
        await Expect(Main).ToContainTextAsync("Reboot expected (new kernel).");
        await Expect(Main).ToContainTextAsync("1 guest is down for about 5 minutes: ");
        await Expect(Main).ToContainTextAsync("3 containers go down twice. 1 VM keeps running.");
        await Expect(Main).ToContainTextAsync("No reboot expected.");
        await Inspect("plan");
    }

    private async Task ItIsPlannedForLaterAndCancelled()
    {
        await staged.Fleet.Send("POST", "/api/freezes", $$"""{"name":"Holidays","until":"{{DateTime.UtcNow.AddDays(8):yyyy-MM-dd}}"}""");
        await Page.GetByLabel("Start", new() { Exact = true }).SelectOptionAsync("later");
        await Expect(Main).ToContainTextAsync("The rolling update will not start.");
        await Page.GetByText("More options").ClickAsync();
        await Inspect("later");
        await Page.GetByRole(AriaRole.Button, new() { Name = "03:00" }).ClickAsync();
        await Expect(Page.GetByRole(AriaRole.Region, new() { Name = "Planned" })).ToContainTextAsync("Holidays");
        await Inspect("list-planned");
        await Confirm("Cancel…", "Cancel the rolling update");
        await Expect(Page.GetByRole(AriaRole.Region, new() { Name = "Planned" })).ToHaveCountAsync(0);
    }

    private async Task TheRestartIsApprovedAndWatched()
    {
        await Expect(Main).ToContainTextAsync("The reboot of pve1 awaits approval");
        await Expect(Page.GetByRole(AriaRole.Group, new() { Name = "pve1" })).ToContainTextAsync("Update skipped. pihole");
        await Expect(Page.GetByRole(AriaRole.Region, new() { Name = "Summary" })).ToContainTextAsync("5 updated, 2 skipped");
        await Inspect("approval");
        await Confirm("Approve…", "Approve the reboot");
        await Move("pve1");
        await Move("pve1");
        await Expect(Main).ToContainTextAsync("2 of 5");
        await Expect(Main).Not.ToContainTextAsync("Votes over time");
        await Inspect("running");
        await Move("pve1");
        await Move("pve1");
        await Power("pve1");

        var restart = await hosts["pve1"].TakeOwn<RebootHost>();
        pve1 = Pve1.Down;
        await Task.WhenAll(Report("pve2"), Report("pve3"));
        await Expect(Main).ToContainTextAsync("Rebooting pve1");
        await Expect(Main).ToContainTextAsync("Votes over time");
        await Inspect("restarting");
        pve1 = Pve1.Restarted;
        await Task.WhenAll(Names.Select(Report));
        await Succeed("pve1", restart);
        var away = guests.Values.Where(placed => placed.Guest.Vmid.Value < 200 && placed.Host is not "pve1").ToArray();

        // The server first asks the hosts that have reported, and the others when that work has ended. So each host answers by itself.
        await Task.WhenAll([Power("pve1"), .. away.Select(placed => Move(placed.Host))]);
    }

    private async Task TheHostThatHaltsItIsSkipped()
    {
        await Fail(await hosts["pve2"].TakeAnyPatch("apply"), "no-space", "No space left on device");
        await Expect(Main).ToContainTextAsync("Skip this node…");
        await Inspect("halted");
        var address = Page.Url;
        await staged.Tab.Visit("/campaigns");
        await Expect(Main.GetByRole(AriaRole.Article)).ToContainTextAsync("Halted");
        await Inspect("list-halted");
        await staged.Tab.Visit(new Uri(address).AbsolutePath);
        await Confirm("Skip this guest: immich", "Skip this guest");
        await Fail(await hosts["pve2"].TakeAnyPatch("apply"), "repository-unreachable", "download.proxmox.com did not answer");
        await Expect(Main).ToContainTextAsync("The update of pve2 failed");
        await Confirm("Skip this node…", "Skip this node");
        await Expect(Main).ToContainTextAsync("Completed in part");
        await Page.GetByText("Options", new() { Exact = true }).ClickAsync();
        await Page.GetByText("Events", new() { Exact = true }).ClickAsync();
        await Inspect("ended");
        await staged.Tab.Visit("/campaigns");
        await Expect(Main).ToContainTextAsync("2 of 3 nodes done, 1 skipped");
        await Inspect("list");

        Task Fail(Job job, string code, string why) =>
            hosts["pve2"].Report(new(job.Id, JobOutcome.Failed, why) { Code = code, StartedAt = DateTimeOffset.UtcNow });
    }

    private async Task Stage()
    {
        const string OnDir = "rootfs is on local, a storage of type dir, which cannot take snapshots";
        Place("pve1", Guest(101, "caddy"), Guest(102, "pihole") with { NoSnapshot = OnDir }, Guest(103, "nextcloud"));
        Place("pve1", Guest(107, "jellyfin") with { Pinned = "it has a bind mount" });
        Place("pve1", Guest(106, "homeassistant") with { Type = GuestType.Qemu, Os = null });
        Place("pve2", Guest(201, "immich"));
        Place("pve3", Guest(301, "wireguard"), Guest(302, "unifi"));
        var cluster = Some.Cluster();
        foreach (var name in Names)
        {
            hosts[name] = await HostPeer.Register(staged.Admin, cluster, name, "home");
            await hosts[name].Connect(staged.Url);
            await Report(name);
            _ = AnswerQuestions(name);
        }

        await staged.Fleet.Send("PUT", "/api/protections/default", """{"method":"snapshot"}""");
        await staged.Fleet.Send("POST", "/api/patches", """{"filter":"proxmox_role=='host'","mode":"dry-run"}""");
        await Task.WhenAll(Names.Select(name => Update(name, tasks: 1, "dry-run")));

        void Place(string host, params GuestSeen[] some) => Array.ForEach(some, guest => guests[guest.Vmid] = (host, guest));

        static GuestSeen Guest(int vmid, string name) =>
            new(new(vmid), GuestType.Lxc, name, GuestStatus.Running, "debian", Debian, null, false, null)
            {
                MemoryBytes = 2L << 30,
                HaManaged = false,
                Snapshots = [],
            };
    }

    private async Task AnswerQuestions(string name)
    {
        while (!isOver)
        {
            if (await Record.ExceptionAsync(hosts[name].NextDiscover) is null && !isOver)
            {
                await Report(name);
            }
        }
    }

    private async Task Report(string name)
    {
        var stage = name is "pve1" ? pve1 : Pve1.Old;
        if (stage is Pve1.Down)
        {
            return;
        }

        var report = Some.Healthy(hosts[name], [.. guests.Values.Where(placed => placed.Host == name).Select(placed => placed.Guest)]);
        MemberSeen[] members =
            [.. Names.Select(member => new MemberSeen(NodeName.Parse(member), member is not "pve1" || pve1 is not Pve1.Down, 1))];
        var host = report.Host! with { Os = Debian, PendingUpdates = 2, RebootRequired = stage is Pve1.Updated };
        host = host with { HasUnfinishedPackages = false };
        var answer = name is "pve1" ? answerOfPve1 : null;
        await hosts[name].ReportInventory(report with
        {
            BootId = stage is Pve1.Restarted ? "boot-2" : "boot-1",
            Cluster = report.Cluster! with { Members = members, Clustered = true },
            Capabilities = answer is null ? [Capability.Protection] : [Capability.Protection, Capability.TakeDown],
            TakeDown = answer,
            Host = stage switch
            {
                Pve1.Updated => host with { KernelNewest = NewKernel, RebootReason = $"{NewKernel} is installed" },
                Pve1.Restarted => host with { KernelNewest = NewKernel, KernelRunning = NewKernel },
                _ => host,
            },
        });
        await hosts[name].ReportMetrics(Some.Metrics() with { CollectedAt = report.CollectedAt, IntervalSeconds = 600 });
    }

    private async Task Update(string name, int tasks, string mode = "apply")
    {
        for (var done = 0; done < tasks; done++)
        {
            var job = await hosts[name].TakeAnyPatch(mode);
            var isPve1 = name is "pve1" && job is PatchHost;
            StagedUpdate[] packages = [new("pve-manager", "9.2.10", "9.2.11"), new(isPve1 ? "proxmox-kernel-6.17" : "tzdata", "1", "2")];
            string[] none = [];
            var findings =
                new { job.Mode, packages, kept_back = none, held = none, removed = none, failed = none, reboot_required = false };
            if (isPve1 && job.Mode is PatchMode.Apply)
            {
                pve1 = Pve1.Updated;
            }

            await hosts[name].Report(Some.Success(job) with
            {
                StandardOutput = JsonSerializer.Serialize(findings, JsonSerializerOptions.Web),
                StartedAt = DateTimeOffset.UtcNow,
                CompletedAt = DateTimeOffset.UtcNow,
            });
        }
    }

    private async Task Move(string from)
    {
        var job = await hosts[from].Take<MigrateGuest>("a migration", _ => true);
        Assert.False(hosts[from].HasJob<RebootHost>());
        guests[job.Vmid] = (job.To.Value, guests[job.Vmid].Guest);
        await Succeed(from, job);
    }

    private async Task Power(string host)
    {
        var job = await hosts[host].Take<PowerGuest>("a start or shutdown", _ => true);
        Assert.False(hosts[host].HasJob<RebootHost>());
        var guest = guests[job.Vmid].Guest;
        guests[job.Vmid] = (host, guest with { Status = guest.Status is GuestStatus.Running ? GuestStatus.Stopped : GuestStatus.Running });
        await Succeed(host, job);
    }

    private Task Succeed(string host, Job job) =>
        hosts[host].Report(new(job.Id, JobOutcome.Succeeded, null)
        {
            StartedAt = DateTimeOffset.UtcNow,
            CompletedAt = DateTimeOffset.UtcNow
        });

    private Task Click(string name) => Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true }).ClickAsync();

    private async Task Confirm(string button, string sure)
    {
        await Click(button);
        await Page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = sure, Exact = true }).ClickAsync();
    }

    private async Task Inspect(string name)
    {
        foreach (var look in new[] { Look.NarrowPhone, Look.Dark, Look.Light })
        {
            await staged.TakePicture($"rolling/{name}", look, wholePage: true);
            if (await staged.Tab.IsTooWide())
            {
                faults.Add($"{name} is wider than the window ({look.Name}).");
            }
        }

        if (await Record.ExceptionAsync(Page.HasNoViolation) is { } violation)
        {
            faults.Add($"{name}: {violation.Message}");
        }
    }
}
