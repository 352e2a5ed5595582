using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using NannyOrleans.Silo.Advisories;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>The way of a list of installed packages, from a script's document to the ledger and out of the database.</summary>
public sealed class InstalledListTests : IAsyncLifetime
{
    private const string Marker = "only-in-the-list";

    private static readonly string Old = ListWith("3.0.9");
    private static readonly string New = ListWith("3.0.17");

    // Whether each report had its text.
    private readonly ConcurrentQueue<bool> sent = [];
    private InProcessFleet fleet = null!;
    private string installed = Old;

    private IPackageLists Lists => fleet.Services.GetRequiredService<IPackageLists>();

    public async ValueTask InitializeAsync() => fleet = await InProcessFleet.Start();

    public ValueTask DisposeAsync() => fleet.DisposeAsync();

    [Fact]
    public async Task A_list_is_sent_when_the_server_lacks_it_and_stays_while_a_ledger_names_it()
    {
        await fleet.AddCluster(1, Guest("web"), Guest("stopped"));
        fleet.Agents[0].Instead = Script;

        var first = await Check("web");
        await Check("web");
        Assert.Equal([true, false], sent);
        Assert.Equal(Old, (await Lists.Read([IdOf(Old)]))[IdOf(Old)]);
        Assert.Equal(IdOf(Old), first.Findings!.InstalledList);
        var output = await fleet.Grains.GetGrain<IOperationGrain>(first.Id.Value).GetOutput();
        Assert.Equal($$"""{"id":"{{IdOf(Old)}}"}""", JsonNode.Parse(output!.StandardOutput)!["installed"]!.ToJsonString());

        // The machine goes to another list and back while a job waits, which has the id of the first.
        var waiting = await Prepare("web", PatchMode.DryRun);
        installed = New;
        await Check("web");
        installed = Old;
        await Run(waiting);
        Assert.Equal((false, IdOf(Old)), (sent.Last(), (await ListsOf("web")).KnownId()));

        installed = "The hash is right, and it is no list.";
        Assert.True(await Check("web") is { Status: OperationStatus.Succeeded, Findings.IsListLost: true });
        Assert.Null((await ListsOf("web")).ConfirmedAt);
        Assert.Empty(await Lists.Read([IdOf(installed)]));

        string[] named = [ListWith("1"), ListWith("2"), Old];
        foreach (var (machine, list) in new[] { "stopped", "pve1", "web" }.Zip(named))
        {
            installed = list;
            await Check(machine);
        }

        await fleet.Restart(offUntil: fleet.Now.AddDays(100), whileOff: data => Lose(data, IdOf(Old)));
        Assert.Empty(await Lists.Read([IdOf(New)]));
        Assert.Equal(2, (await Lists.Read([.. named.Select(IdOf)])).Count);

        sent.Clear();
        Assert.Contains("The next check sends it", Assert.Single((await Check("web")).Findings!.Warnings), StringComparison.Ordinal);
        Assert.Null((await ListsOf("web")).ConfirmedAt);
        await Check("web");
        Assert.Equal([false, true], sent);
        Assert.Equal(IdOf(Old), (await ListsOf("web")).KnownId());
    }

    [Fact]
    public async Task The_list_of_a_VM_with_its_own_agent_does_not_count_after_its_host_has_rolled_it_back()
    {
        var vm = Guest("own") with { Type = GuestType.Qemu, SmbiosUuid = Guid.NewGuid().ToString() };
        await fleet.AddCluster(1, vm);
        await fleet.AddAgentInside(vm);
        fleet.Agents[0].Instead = Host;
        fleet.Agents[1].Instead = Script;
        var protection = new Protection { Method = ProtectionMethod.Snapshot, Rollback = RollbackRule.WithData };
        await fleet.Grains.GetGrain<IGroupsGrain>(0).Protect("default", protection);
        await Check("own");

        installed = New;
        var undone = await Run(await Prepare("own", PatchMode.Apply));
        Assert.True(undone.Evidence?.RolledBack, undone.Failure?.Message);
        var lists = await ListsOf("own");
        Assert.Equal((IdOf(Old), null), (Assert.Single(lists.Seen).Id, lists.ConfirmedAt));
        var output = await fleet.Grains.GetGrain<IOperationGrain>(undone.Id.Value).GetOutput();
        Assert.DoesNotContain(Marker, output!.StandardOutput, StringComparison.Ordinal);

        await Check("own");
        Assert.Equal(IdOf(New), (await ListsOf("own")).KnownId());
        var option = new RollbackOption(new(RestorePoint.NameFor(undone.Id), fleet.Now), null, []);
        await Run(option.Prepare(fleet.NewId(), await fleet.Machine("own"), "admin", fleet.Now));
        Assert.Null((await ListsOf("own")).ConfirmedAt);
    }

    [Fact]
    public async Task The_feed_of_a_distribution_is_downloaded_only_while_a_machine_has_it()
    {
        using var mirror = new FeedMirror();
        fleet.Services.GetRequiredService<AdvisoryOptions>().UbuntuUrl = $"{mirror.Address}/osv.tar.xz";
        var advisories = fleet.Grains.GetGrain<IAdvisoriesGrain>(0);
        await fleet.AddCluster(1, Guest("web"));
        fleet.Agents[0].Instead = Script;
        await Check("web");
        await advisories.SetDownload(true);
        await fleet.Settle();
        Assert.True(await advisories.Status() is { IsBusy: false, Feeds: [] });
        Assert.Empty(mirror.Requests);

        installed = Old.Replace("debian\t12\tbookworm", "ubuntu\t24.04\tnoble", StringComparison.Ordinal);
        await Check("web");
        await fleet.Until(advisories.Status, status => status.Feeds is [{ Name: "ubuntu" }], "Ubuntu's download");
        await Waiting.Until(advisories.Status, status => status.Feeds is [{ Problem: not null }], "the mirror's answer");
        Assert.Equal([404], mirror.AnswersTo("/osv.tar.xz"));

        installed = Old;
        await Check("web");
        await advisories.DownloadNow();
        await fleet.Settle();
        Assert.True(await advisories.Status() is { IsBusy: false, Feeds: [] });
    }

    [Fact]
    public async Task Leftovers_and_what_Debian_rates_unimportant_are_read_from_the_stored_feed()
    {
        const string InLeftover = "CVE-2030-1000";
        const string Unimportant = "CVE-2030-2000";
        await fleet.AddCluster(1, Guest("web"));
        fleet.Agents[0].Instead = Script;
        installed = PackageListText.Write(
            new(PlatformFamily.Debian, "debian", "13", "trixie", false),
            [
                new("openssh-server", "1", "openssh", "1", PackageOrigin.Distribution),
                new("php8.2-fpm", "8.2.6-1", "php8.2", "8.2.6-1", PackageOrigin.Other) { IsLeftOver = true },
            ],
            []);
        await Check("web");
        AdvisoryEntry[] entries =
        [
            new("debian/bookworm", "php8.2", new(InLeftover, "8.2.24-1~deb12u1", null)),
            new(UnimportantAdvisories.KeyOf("debian/trixie"), "openssh", new(Unimportant, null, UnimportantAdvisories.Severity)),
        ];
        await Store(FeedName.Debian, ["debian/bookworm", "debian/trixie"], new(entries, [new(Unimportant, null, ["openssh"])]));
        await Store(FeedName.Exploited, [], new([], [new(InLeftover, null, []) { ExploitedSince = new(2027, 1, 1) }]));

        var texts = await fleet.Grains.GetGrain<IAdvisoriesGrain>(0).Describe(Unimportant);
        var found = await fleet.Grains.FindCve(CveMerging.Query(Unimportant, texts), [(await fleet.Machine("web")).Cluster]);
        var finding = Assert.Single(found[0].Answers.SelectMany(answer => answer.Holes));
        Assert.Equal("Debian has it open in openssh, and rates it unimportant.", finding.Note);

        var run = await fleet.RunNow(await fleet.Add((fleet.Nightly() with { When = "0 0 29 2 *" }).WithExploitedOnly()));
        Assert.Equal(["web fix-needs-removal"], run.Ends());

        async Task Store(string name, string[] releases, FeedPart part)
        {
            using var writer = new FeedWriter(fleet.Grains);
            await writer.Take(part);
            Assert.Null((await writer.Finish(new(name, releases, 2, fleet.Now, name, new()))).Refusal);
        }
    }

    private static string IdOf(string text) => PackageListText.IdOf(text);

    private static string ListWith(string version) => PackageListText.Write(
        new(PlatformFamily.Debian, "debian", "12", "bookworm", false),
        [new(Marker, version, Marker, version, PackageOrigin.Distribution)],
        []);

    private static void Lose(string data, string id)
    {
        using var database = new SqliteConnection($"Data Source={Path.Combine(data, "history.db")};Pooling=False");
        database.Open();
        using var command = new SqliteCommand("DELETE FROM package_lists WHERE Id = @id", database);
        command.Parameters.AddWithValue("@id", id);
        command.ExecuteNonQuery();
    }

    private Task<JobReport>? Host(Job job)
    {
        Evidence? evidence = job switch
        {
            ProtectGuest => new() { Snapshot = new(RestorePoint.NameFor(job.Id), fleet.Now) },
            RollBackGuest => new() { RolledBack = true },
            _ => null,
        };
        return evidence is null ? null : Task.FromResult(new JobReport(job.Id, JobOutcome.Succeeded, null) { Evidence = evidence });
    }

    // Each installation fails its probes.
    private Task<JobReport>? Script(Job job)
    {
        if (job is not PatchJob patch)
        {
            return null;
        }

        var list = new JsonObject { ["id"] = IdOf(installed) };
        if (patch.KnownPackages != IdOf(installed))
        {
            list["text"] = installed;
        }

        sent.Enqueue(list.ContainsKey("text"));
        var installs = patch.Mode is PatchMode.Apply;
        return Task.FromResult(new JobReport(job.Id, JobOutcome.Succeeded, null)
        {
            StartedAt = fleet.Now,
            Evidence = installs ? new() { Before = [], Failed = [new("tcp port 80", "gone")] } : null,
            StandardOutput = $$"""
                {"mode":"{{(installs ? "apply" : "dry-run")}}","packages":[],"kept_back":[],"held":[],"removed":[],"failed":[],
                "services_to_restart":[],"reboot_required":false,"installed":{{list.ToJsonString()}}}
                """,
        });
    }

    private async Task<OutboxEntry> Prepare(string name, PatchMode mode)
    {
        var settings = fleet.Services.GetRequiredService<PatchSettings>();
        var machine = await fleet.Machine(name);
        return (await fleet.Grains.PreparePatch(settings, fleet.NewId(), machine, new(mode, [], "admin"), fleet.Now)).Value!;
    }

    private async Task<OperationRecord> Check(string name) => await Run(await Prepare(name, PatchMode.DryRun));

    // Until the cluster's copy of the ledger has the end.
    private async Task<OperationRecord> Run(OutboxEntry entry)
    {
        Assert.Null((await fleet.Grains.Queue(entry)).Refusal);
        await fleet.Until(() => LedgerOf(entry.Operation.Target), known => known?.Last?.Operation == entry.Job.Id, "the ledger");
        return await fleet.End(entry.Job.Id);
    }

    private async Task<PatchState?> LedgerOf(string name)
    {
        var machine = await fleet.Machine(name);
        return machine.Guest is null ? machine.Node.Patches : machine.Guest.Patches;
    }

    private async Task<InstalledLists> ListsOf(string name)
    {
        var machine = await fleet.Grains.Inside(await fleet.Machine(name));
        return (await LedgerOf(machine.Id))!.Installed!;
    }
}
