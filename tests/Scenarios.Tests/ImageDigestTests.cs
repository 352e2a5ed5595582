using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Tests.Registry;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>What checks of images cost at a registry, and which digests an installation gets. The real registry.sh runs.</summary>
public sealed class ImageDigestTests : IAsyncLifetime
{
    private readonly CountingRegistry registry = new();
    private readonly ConcurrentQueue<string> states = [];
    private readonly ConcurrentQueue<Task> scripts = [];
    private readonly ConcurrentQueue<PatchJob> installations = [];
    private readonly ConcurrentDictionary<JobId, Lazy<Task<JobReport>>> journal = [];
    private ImageMachine machine = null!;
    private InProcessFleet fleet = null!;
    private PushedImage[] running = [];

    public async ValueTask InitializeAsync()
    {
        machine = new(registry);
        fleet = await InProcessFleet.Start();
    }

    public async ValueTask DisposeAsync()
    {
        await fleet.DisposeAsync();
        machine.Dispose();
        registry.Dispose();
    }

    [Fact]
    public async Task One_guest_reads_the_manifests_for_all_hosts_and_an_installation_gets_the_listed_digest()
    {
        var guests = await AddGuests(hosts: 2, guests: 2, images: 1);
        var listed = registry.Push("image0", "two");

        var checks = await CheckAll(guests, "newer");
        Assert.Equal(2, registry.Pulls);

        registry.Push("image0", "three");
        var install = new PatchOrder(PatchMode.Apply, [], "admin") { Source = ComposeImages.Name };
        await fleet.End((await Start(guests[0], install)).Value!.Id);
        var plan = await fleet.End(checks[1]);
        await fleet.End((await Start(guests[1], install.HeldTo(plan.Id, plan, plan.Target).Value!)).Value!.Id);
        Assert.Equal(2, installations.Count);
        Assert.All(installations, job =>
        {
            Assert.Equal([$"compose:shop/0={listed.Index}"], job.Versions);
            Assert.Equal(["only::compose:shop/0"], job.Exclusions);
            Assert.True(job.HasStages);
        });

        fleet.Agents[1].Host.Capabilities = null;
        await fleet.ConnectHosts();
        var refused = await Start(guests[1], install.HeldTo(plan.Id, plan, plan.Target).Value!);
        Assert.EndsWith("Upgrade it first.", refused.Refusal?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_schedule_waits_for_the_minimum_age_and_then_installs_the_digest_that_has_aged()
    {
        var guests = await AddGuests(hosts: 1, guests: 1, images: 1);
        await fleet.Grains.GetGrain<IGroupsGrain>(0).SetGuestSettings("default", new() { MinimumAgeDays = 1 });
        var aged = registry.Push("image0", "two");
        await CheckAll(guests, "newer");
        var install = new PatchOrder(PatchMode.Apply, [], "admin") { Source = ComposeImages.Name };
        var schedule = await fleet.Add(fleet.Nightly() with { When = "Sunday 03:00", Patch = install });
        Assert.Equal(["shop0 too-new"], (await fleet.RunNow(schedule)).Ends());

        await fleet.SetClockTo(fleet.Now.AddDays(1));
        registry.Push("image0", "three");
        await fleet.RunNow(schedule);

        Assert.Equal([$"compose:shop/0={aged.Index}"], Assert.Single(installations).Versions);
    }

    [Fact]
    [Long]
    public async Task A_hundred_guests_with_ten_images_stay_within_the_limit_of_Docker_Hub()
    {
        var guests = await AddGuests(hosts: 5, guests: 100, images: 10);
        var figures = new List<string>();

        await Measure("all current", "current", pulls: 0);
        Rebuild("one", arm: "second");
        await Measure("another platform rebuilt", "current", pulls: 20);
        Rebuild("two", arm: "second");
        await Measure("all ten new", "newer", pulls: 20);
        registry.Tags = ["1", .. Enumerable.Range(0, 2500).Select(build => $"pr-{build}"), "2"];
        await Measure("all ten new, with a higher version among 2,500 tags", "newer", pulls: 0, pages: 3);

        var report = string.Join('\n', figures);
        TestContext.Current.TestOutputHelper!.WriteLine(report);
        await File.WriteAllTextAsync(Path.Combine(AppContext.BaseDirectory, "registry-requests.txt"), report);

        void Rebuild(string amd64, string arm)
        {
            for (var index = 0; index < running.Length; index++)
            {
                registry.Push($"image{index}", amd64, arm);
            }
        }

        async Task Measure(string what, string state, int pulls, int pages = 1)
        {
            await fleet.SetClockTo(fleet.Now.AddHours(1));
            registry.Requests.Clear();
            var before = registry.Pulls;
            await CheckAll(guests, state);
            var heads = registry.Requests.Count(request => request.Method is "HEAD");
            var tokens = registry.Requests.Count(request => request.IsForToken);
            var lists = registry.Requests.Count(request => request.IsForTags);
            figures.Add($"{what}: {heads} HEAD, {tokens} tokens, {lists} pages of tags, {registry.Pulls - before} GET");
            Assert.Equal(guests.Length * running.Length * pages, lists);
            Assert.Equal(pulls, registry.Pulls - before);
        }
    }

    internal static JobReport Succeeded(Job job, string document) =>
        new(job.Id, JobOutcome.Succeeded, null) { StartedAt = InProcessFleet.Noon, StandardOutput = document };

    internal static string NothingPending(PatchMode mode) =>
        $$"""{"mode":{{JsonSerializer.Serialize(mode)}},"packages":[],"kept_back":[],"held":[],"removed":[],"failed":[]""";

    private async Task<string[]> AddGuests(int hosts, int guests, int images)
    {
        string[] names = [.. Enumerable.Range(0, guests).Select(index => $"shop{index}")];
        running = [.. Enumerable.Range(0, images).Select(index => registry.Push($"image{index}", "one"))];
        await fleet.AddCluster(hosts, [.. names.Select(name => Guest(name))]);
        foreach (var agent in fleet.Agents)
        {
            agent.Host.Capabilities = [Capability.Protection, Capability.Applications];
            agent.Instead = job => job is PatchJob patch ? journal.GetOrAdd(job.Id, _ => new(() => Run(patch))).Value : null;
        }

        await fleet.ConnectHosts();
        await fleet.Batch(PatchMode.DryRun);
        return names;
    }

    private async Task<JobReport> Run(PatchJob job)
    {
        if (job.Script.Name is not "compose-update.sh")
        {
            return Succeeded(job, NothingPending(job.Mode) + ""","sources_seen":["compose"]}""");
        }

        if (job.Mode is PatchMode.Apply)
        {
            installations.Enqueue(job);
            return Succeeded(job, NothingPending(job.Mode) + "}");
        }

        var checking = Check(job);
        scripts.Enqueue(checking);
        return await checking;
    }

    // The states are recorded before this task ends: CheckAll counts them right after it.
    private async Task<JobReport> Check(PatchJob job)
    {
        var check = await machine.Check(running.Select(image => image.Pulled), job.Manifests);
        Array.ForEach(check.States, states.Enqueue);
        return Succeeded(job, check.Document);
    }

    private async Task<Outcome<OperationRecord>> Start(string guest, PatchOrder order)
    {
        var settings = fleet.Services.GetRequiredService<PatchSettings>();
        var entry = await fleet.Grains.PreparePatch(settings, fleet.NewId(), await fleet.Machine(guest), order, fleet.Now);
        Assert.Null(entry.Refusal);
        return await fleet.Grains.Queue(entry.Value!);
    }

    // All are queued at once, so each host runs as many as it may. The clock stands while scripts run.
    private async Task<JobId[]> CheckAll(string[] guests, string state)
    {
        states.Clear();
        var order = new PatchOrder(PatchMode.DryRun, [], "admin") { Source = ComposeImages.Name };
        var started = await Task.WhenAll(guests.Select(guest => Start(guest, order)));
        JobId[] checks = [.. started.Select(check => check.Value!.Id)];
        while (states.Count < guests.Length * running.Length)
        {
            var next = await fleet.Until(() => Task.FromResult(scripts.FirstOrDefault()), script => script is not null, "a check to start");
            await next!;
            scripts.TryDequeue(out _);
            if (scripts.IsEmpty)
            {
                await fleet.Pass(InProcessFleet.Step);
            }
        }

        foreach (var check in checks)
        {
            Assert.Null((await fleet.End(check)).Failure);
        }

        scripts.Clear();
        Assert.Equal([state], states.Distinct());
        return checks;
    }
}
