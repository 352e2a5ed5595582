using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>Schedules with several sources.</summary>
public sealed class SourceTests : IAsyncLifetime
{
    private const string LeapDay = "0 0 29 2 *";

    // Each machine runs the image nginx, as the service of a project with the machine's name.
    private readonly ConcurrentDictionary<string, string> running = [];
    private readonly ConcurrentQueue<string> begun = [];
    private string offered = Digest('2');
    private string? higherTag;
    private InProcessFleet fleet = null!;

    public async ValueTask InitializeAsync()
    {
        fleet = await InProcessFleet.Start();
        fleet.Publish("openssl");
        fleet.OtherSources = (name, job) => job is PatchJob { Script.Name: "compose-update.sh" or "application-update.sh" } patch
            ? Task.FromResult(Play(name, patch))
            : null;
    }

    public ValueTask DisposeAsync() => fleet.DisposeAsync();

    [Fact]
    public async Task A_machine_keeps_its_turn_for_all_its_sources_also_over_a_restart_and_a_failure_stops_the_rest()
    {
        await fleet.Add(new Group("db") { Tags = ["db"], MaxUnavailable = 1 });
        await AddGuests(["a", "b", "c"], Guest("a", "db"), Guest("b", "db"), Guest("c", "db"), Guest("plain", "db"));
        var release = new TaskCompletionSource<bool>();
        fleet.AtWork = work =>
        {
            begun.Enqueue($"{work.Name} packages");
            return work.Name is "b" ? Task.FromResult(false) : release.Task;
        };
        var schedule = await fleet.Add(With("nightly", SourceName.Packages, ComposeImages.Name));
        var run = await fleet.RunNow(schedule, RunStatus.Running);
        Assert.NotEmpty(begun);
        await fleet.Restart();
        release.SetResult(true);

        run = await fleet.Run(schedule, run.Window.Start);
        Assert.Equal(["a packages", "a compose", "b packages", "c packages", "c compose", "plain packages"], begun);
        Assert.Equal(["a", "a", "b no-space", $"b {BatchSources.Stopped}", "c", "c", "plain"], run.Ends());
        Assert.Equal("3 updated, 1 failed (packages: 3 updated, 1 failed; compose: 2 updated, 1 skipped)", RunSummary.Of(run).Text);

        var times = await fleet.Grains.GetGrain<IDurationsGrain>(0).Of(ScheduleAction.PatchGuests);
        var machine = (await fleet.Machine("a")).Id;
        Assert.Equal(40, times.For(Durations.KeyOf(machine, ComposeImages.Name)).LongSeconds);
        Assert.NotEqual(40, times.For(machine).LongSeconds);
    }

    [Fact]
    public async Task A_ring_passes_a_digest_on_to_another_project_with_the_same_image()
    {
        await AddGuests(["test", "production"], Guest("test"), Guest("production"));
        var test = await fleet.Add(With("test", ComposeImages.Name) with { Filter = "name=='test'" });
        var production = await fleet.Add(
            With("production", ComposeImages.Name) with { Filter = "name=='production'", Follows = new("test", Days: 1) });
        await fleet.RunNow(test);
        offered = Digest('3');
        Assert.Equal(["production not-tested-yet"], (await fleet.RunNow(production)).Ends());

        await fleet.SetClockTo(fleet.Now.AddDays(1));
        Assert.Equal(["production"], (await fleet.RunNow(production)).Ends());
        Assert.Equal(Digest('2'), running["production"]);
        Assert.Empty(fleet.Done); // no package
    }

    [Fact]
    public async Task Applications_are_left_out_where_they_are_not_allowed_and_one_without_a_known_version_is_planned_and_run()
    {
        fleet.OldCode.Findings["allowed"] = fleet.OldCode.Findings["other"] = """{"sources_seen":["application"]}""";
        await AddGuests([], Guest("allowed"), Guest("other"));
        var allowed = (await fleet.Machine("allowed")).Id;
        Assert.Null(await fleet.Grains.GetGrain<IGroupsGrain>(0).SetGuestSettings(allowed, new() { AllowCommands = true }));
        await fleet.Settle();
        Assert.True((await fleet.Machine("allowed")).Access?.AllowsCommands);
        var schedule = await fleet.Add(
            With("nightly", SourceName.Packages, CommandApplications.Name) with { ApprovalLead = TimeSpan.FromHours(1) });

        var run = await fleet.RunNow(schedule, RunStatus.AwaitingApproval);
        Assert.Equal(["allowed", "other"], RunSummary.Of(run).AskedFor);
        Assert.Null((await fleet.Grains.RunsOf(schedule).Answer(run.Id, isApproved: true, "admin")).Refusal);
        run = await fleet.Run(schedule, run.Window.Start);

        Assert.Equal(["allowed", "allowed", "other", $"other {JobCode.CommandsNotAllowed}"], run.Ends());
        Assert.Equal(["allowed application"], begun);
        Assert.Equal((2, 0), (RunSummary.Of(run).Succeeded, RunSummary.Of(run).Skipped));

        var other = await fleet.Machine("other");
        var listed = await fleet.Grains.ListApplications(new(0, 10) { AgentIds = [allowed, other.Id] }, [other.Cluster]);
        var others = await fleet.Grains.ListApplications(new(0, 10) { AgentIds = [other.Id, "gone"] }, [other.Cluster]);
        Assert.Equal(("allowed", 0), (Assert.Single(listed.Items).Machine, others.Total));
    }

    [Fact]
    public async Task A_schedule_installs_new_builds_of_an_old_tag_once_and_fails_for_no_newer_tag()
    {
        higherTag = "2026.8.1";
        await AddGuests(["sso"], Guest("sso"));
        var schedule = await fleet.Add(With("nightly", ComposeImages.Name));

        Assert.Equal(["sso"], (await fleet.RunNow(schedule)).Ends());
        Assert.Equal(Digest('2'), running["sso"]);
        var check = new PatchOrder(PatchMode.DryRun, [], "admin") { Source = ComposeImages.Name };
        var settings = fleet.Services.GetRequiredService<PatchSettings>();
        var entry = await fleet.Grains.PreparePatch(settings, fleet.NewId(), await fleet.Machine("sso"), check, fleet.Now);
        await fleet.End((await fleet.Grains.Queue(entry.Value!)).Value!.Id);
        var second = RunSummary.Of(await fleet.RunNow(schedule));

        Assert.DoesNotMatch("[1-9] (updated|failed|skipped)", second.Text);
        var facet = (await fleet.Machine("sso")).Guest!.MachineStatus!.Facets.Applications;
        Assert.Equal((FacetState.NeedsWork, "1 newer tag"), (facet.State, facet.Summary));
    }

    private static string Digest(char digit) => $"sha256:{new string(digit, 64)}";

    private Schedule With(string name, params string[] sources)
    {
        var order = new PatchOrder(PatchMode.Apply, [], "admin") { Source = sources[0], Sources = sources is [_] ? null : sources };
        return fleet.Nightly(name) with { When = LeapDay, Patch = order };
    }

    [Fact]
    public async Task A_guest_that_may_not_ask_registries_gets_no_task_for_its_images_and_is_not_fine()
    {
        var groups = fleet.Grains.GetGrain<IGroupsGrain>(0);
        var settings = fleet.Services.GetRequiredService<PatchSettings>();
        var check = new PatchOrder(PatchMode.DryRun, [], "admin") { Source = ComposeImages.Name };
        await AddGuests(["asks", "silent"], Guest("asks"), Guest("silent"));
        var schedule = await fleet.Add(With("nightly", SourceName.Packages, ComposeImages.Name));
        await fleet.RunNow(schedule);
        var before = await fleet.Machine("silent");
        await fleet.End((await fleet.Grains.Queue((await Prepare(before, check)).Value!)).Value!.Id);
        Assert.NotEqual(FacetState.Unknown, FacetOf(await fleet.Machine("silent")).State);

        Assert.Null(await groups.SetGuestSettings("default", new() { AskRegistries = false }));
        Assert.Null(await groups.SetGuestSettings((await fleet.Machine("asks")).Id, new() { AskRegistries = true }));
        var facet = FacetOf(await fleet.Machine("silent"));
        Assert.Equal((FacetState.Unknown, ViewApplications.RegistriesOff), (facet.State, facet.Reason));

        // A cluster that can't read the settings shows none, and still asks for its daily check.
        Assert.Equal("registries-off", (await Prepare(before, UpdateChecks.Order(fleet.Now, ComposeImages.Name))).Refusal?.Code);
        Assert.Equal("registries-off", (await Prepare(await fleet.Machine("silent"), check)).Refusal?.Code);

        offered = Digest('3');
        Assert.Equal(["asks", "asks", "silent"], (await fleet.RunNow(schedule)).Ends());
        Assert.Equal((Digest('3'), Digest('2')), (running["asks"], running["silent"]));

        static Facet FacetOf(Target machine) => machine.Guest!.MachineStatus!.Facets.Applications;

        Task<Outcome<OutboxEntry>> Prepare(Target machine, PatchOrder order) =>
            fleet.Grains.PreparePatch(settings, fleet.NewId(), machine, order, fleet.Now);
    }

    [Fact]
    public async Task The_task_of_a_second_source_names_the_updates_of_its_run_whose_first_snapshot_stays()
    {
        var installations = new ConcurrentQueue<PatchJob>();
        var play = fleet.OtherSources;
        fleet.OtherSources = (name, job) =>
        {
            if (name is "shop" && job is PatchJob { Mode: PatchMode.Apply } installation)
            {
                installations.Enqueue(installation);
            }

            return play(name, job);
        };
        await AddGuests(["shop"], Guest("shop"), Guest("other"));
        await fleet.Grains.GetGrain<IGroupsGrain>(0).Protect(ProtectionScopes.Default, new() { Method = ProtectionMethod.Snapshot });
        await fleet.End(await fleet.Install("shop"));
        fleet.Publish("libtls");

        await fleet.RunNow(await fleet.Add(With("nightly", SourceName.Packages, ComposeImages.Name)));

        var jobs = installations.ToArray();
        Assert.Equal(3, jobs.Length);
        Assert.Null(jobs[0].Protection!.SameBatch);
        Assert.Equal(new HashSet<JobId> { jobs[1].Id, jobs[2].Id }, jobs[2].Protection!.SameBatch!.ToHashSet());
    }

    private async Task AddGuests(string[] withCompose, params GuestSeen[] guests)
    {
        foreach (var name in withCompose)
        {
            fleet.OldCode.Findings[name] = """{"sources_seen":["compose"]}""";
        }

        await fleet.AddCluster(1, guests);
        fleet.Agents[0].Host.Capabilities = [Capability.Protection, Capability.Applications, Capability.UpdateCommands];
        await fleet.ConnectHosts();
        await fleet.Batch(PatchMode.DryRun);
    }

    private JobReport Play(string machine, PatchJob job)
    {
        var source = job.Script.Name.Split('-')[0];
        List<object> packages = [];
        object[] applications = [new { name = "application:kuma", state = "unknown", origin = "https://example.org/ct/kuma.sh" }];
        if (source is ComposeImages.Name)
        {
            var name = $"compose:{machine}/web";
            var from = running.GetValueOrDefault(machine, Digest('1'));
            var to = job.Versions?.SingleOrDefault()?.Split('=')[1] ?? offered;
            var state = from == to ? "current" : "newer";
            applications = higherTag is null || job.Mode is PatchMode.Apply
                ? []
                : [new { name, state, installed = from, newest = to, newer_tag = new { tag = higherTag } }];
            if (from != to && !Domain.Exceptions.HoldChecks.Covers(job.Exclusions, name))
            {
                packages.Add(new { name, from, to, origin = machine is "test" ? "nginx" : "docker.io/library/nginx:latest" });
                running[machine] = job.Mode is PatchMode.Apply ? to : from;
            }
        }

        if (job.Mode is PatchMode.Apply)
        {
            begun.Enqueue($"{machine} {source}");
        }

        string[] none = [];
        var document = new { mode = job.Mode, packages, applications, kept_back = none, held = none, removed = none, failed = none };
        return new(job.Id, JobOutcome.Succeeded, null)
        {
            StartedAt = fleet.Now.AddSeconds(-40),
            CompletedAt = fleet.Now,
            StandardOutput = JsonSerializer.Serialize(document),
        };
    }
}
