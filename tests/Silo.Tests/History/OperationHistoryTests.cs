using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Recurring;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Silo.History;
using NannyOrleans.Silo.Tests.Storage;

namespace NannyOrleans.Silo.Tests.History;

public abstract class OperationHistoryTests(TestSilo shared)
{
    private const string Reporter = "agent 01M83HW1FS84TGPXTCYJ45S8G9";
    private static int used;

    private readonly OperationRecord ended = Stored.Ended with { Id = JobId.Parse($"01M83HW1FS84TG{Interlocked.Increment(ref used):D12}") };

    private IOperationHistory History => shared.Silo.History;

    [Fact]
    public async Task Keeps_what_was_added()
    {
        await History.Add(ended, new("out", "err"), Reporter);
        Assert.Equal(Stored.Json(ended), Stored.Json(await History.Find(ended.Id.Value)));
        Assert.Equal(new("out", "err"), await History.FindOutput(ended.Id.Value));
    }

    [Fact]
    public async Task History_pages_and_searches_changes_including_those_of_an_earlier_release_until_they_are_pruned()
    {
        await using var tables = await shared.NewHistory(); // this test empties and prunes them
        using var writes = tables.Writes();
        var history = new OperationHistory(tables, writes, TimeProvider.System);
        var at = ended.CreatedAt;
        OperationRecord[] tasks = [Update(1, "LibSSL3"), Update(2, "curl"), Update(3, "100%_a"), Update(4)];
        foreach (var task in tasks)
        {
            await history.Add(task, new(string.Empty, string.Empty), Reporter);
        }

        // An earlier release stored its tasks without this index.
        await tables.Tell("DELETE FROM \"changes\"");
        using var indexing = new ChangeIndexing(tables, writes, new Passes(TimeProvider.System, NullLogger<Passes>.Instance));
        await indexing.CatchUp(0, CancellationToken.None);

        HistoryQuery own = new(2) { Parts = [new(tasks[0].Target) { Until = at }] };
        Assert.Equal([3, 2], await List(own));
        Assert.Equal([1], await List(own with { Before = tasks[1].Id.Value }));
        Assert.Equal([1], await List(own with { Package = "ssl" }));
        Assert.Equal([3], await List(own with { Package = "%" }));
        Assert.Empty(await List(own with { Clusters = ["another"] }));

        await history.Prune(at.AddDays(1), 100, _ => Task.CompletedTask, CancellationToken.None);
        Assert.Equal((0, 0), (await tables.Count("changes"), await tables.Count("change_names")));

        async Task<IEnumerable<int>> List(HistoryQuery query) =>
            (await history.ListChanges(query)).Operations.Select(task => Array.FindIndex(tasks, one => one.Id == task.Id) + 1);
    }

    [Fact]
    public async Task Tasks_with_the_same_packages_share_their_names_until_the_last_one_is_pruned()
    {
        await using var tables = await shared.NewHistory();
        using var writes = tables.Writes();
        var history = new OperationHistory(tables, writes, TimeProvider.System);
        await history.Add(Update(1, "curl"), new(string.Empty, string.Empty), Reporter);
        await history.Add(Update(2, "curl"), new(string.Empty, string.Empty), Reporter);
        Assert.Equal(1, await tables.Count("change_names"));

        await history.Prune(ended.CreatedAt.AddDays(1), 1, _ => Task.CompletedTask, CancellationToken.None);

        Assert.Single((await history.ListChanges(new(10) { Package = "curl" })).Operations);
    }

    [Fact]
    public async Task A_search_finds_the_newest_tasks_among_hundreds_of_different_package_lists()
    {
        await using var tables = await shared.NewHistory();
        using var writes = tables.Writes();
        var tasks = Enumerable.Range(1, 600).Select(number => Update(number, $"library-{number}")).Append(Update(601, "curl")).ToList();
        await writes.Write(async database =>
        {
            foreach (var task in tasks)
            {
                await ChangeIndex.Add(database, task);
            }
        });

        await using var reader = tables.CreateDbContext();
        Assert.Equal([tasks[599].Id.Value, tasks[598].Id.Value], await ChangeIndex.Find(reader, new(2) { Package = "library" }));
    }

    [Fact]
    public async Task A_limit_is_stored_where_the_release_before_reads_it_too()
    {
        await History.Add(ended with { Only = ["nginx"] }, new(string.Empty, string.Empty), Reporter);

        await using var database = await shared.Silo.Services.GetRequiredService<IDbContextFactory<HistoryDb>>().CreateDbContextAsync();
        var row = await database.Operations.SingleAsync(one => one.Id == ended.Id.Value);
        Assert.Contains("\"only::nginx\"", row.Record, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_time_of_a_routine_check_counts_for_dry_runs_alone()
    {
        var check = ended with
        {
            Kind = OperationKind.Patch,
            Mode = PatchMode.DryRun,
            Origin = OperationOrigin.Automatic,
            Status = OperationStatus.Succeeded,
            StartedAt = ended.CompletedAt!.Value.AddSeconds(-4321),
        };
        await using var tables = await shared.NewHistory(); // the shared silo would prune a check of this age
        await new OperationHistory(tables, tables.Writes(), TimeProvider.System).Add(check, new(string.Empty, string.Empty), Reporter);

        var times = new OperationTimes(tables);
        Assert.Contains((check.Target, 4321), await times.Since(check.CreatedAt, PatchMode.DryRun));
        Assert.DoesNotContain((check.Target, 4321), await times.Since(check.CreatedAt, PatchMode.Apply));
    }

    [Fact]
    public async Task Finds_nothing_under_an_unknown_id()
    {
        Assert.Null(await History.Find("01M83HW1FS84TGZZZZZZZZZZZZ"));
        Assert.Null(await History.FindOutput("01M83HW1FS84TGZZZZZZZZZZZZ"));
        Assert.Null(await History.Find("' OR 1=1 --"));
    }

    [Fact]
    public async Task The_first_stays()
    {
        await History.Add(ended, new("first", string.Empty), Reporter);
        await History.Add(ended with { Status = OperationStatus.Interrupted }, new("second", string.Empty), Reporter);
        Assert.Equal(OperationStatus.Failed, (await History.Find(ended.Id.Value))!.Status);
        Assert.Equal("first", (await History.FindOutput(ended.Id.Value))!.StandardOutput);
    }

    [Fact]
    public async Task Of_many_at_once_one_stays_whole_and_none_fails()
    {
        var statuses = new[] { OperationStatus.Succeeded, OperationStatus.Failed, OperationStatus.Interrupted };
        await Task.WhenAll(Enumerable.Range(0, 24).Select(number => Task.Run(() =>
            History.Add(ended with { Status = statuses[number % 3] }, new($"{statuses[number % 3]}", string.Empty), Reporter)))).Within("24 additions");
        var kept = await History.Find(ended.Id.Value);
        Assert.Equal($"{kept!.Status}", (await History.FindOutput(ended.Id.Value))!.StandardOutput);
    }

    [Fact] // They do not share a queue: the statement itself decides whose end stands.
    public async Task Of_two_writers_with_ways_of_their_own_the_first_stays_whole()
    {
        await using var tables = await shared.NewHistory();
        using var one = tables.Writes();
        using var other = tables.Writes();
        await Task.WhenAll(
            Task.Run(() => new OperationHistory(tables, one, TimeProvider.System).Add(ended with { Status = OperationStatus.Succeeded }, new($"{OperationStatus.Succeeded}", string.Empty), Reporter)),
            Task.Run(() => new OperationHistory(tables, other, TimeProvider.System).Add(ended with { Status = OperationStatus.Failed }, new($"{OperationStatus.Failed}", string.Empty), Reporter))).Within("both");
        var reader = new OperationHistory(tables, one, TimeProvider.System);
        Assert.Equal($"{(await reader.Find(ended.Id.Value))!.Status}", (await reader.FindOutput(ended.Id.Value))!.StandardOutput);
        Assert.Equal(1, await tables.Count("operations"));
    }

    [Fact]
    public async Task Takes_two_megabytes()
    {
        var output = new OperationOutput(new string('ä', 2 * 1024 * 1024), new string('x', 2 * 1024 * 1024));
        await History.Add(ended, output, Reporter);
        Assert.True(output == await History.FindOutput(ended.Id.Value)); // not Equal, which would print four megabytes
    }

    [Theory]
    [InlineData("before\0after", "before\uFFFDafter")]
    [InlineData("\0", "\uFFFD")]
    [InlineData("whole \uD83D\uDE00 pair", "whole \uD83D\uDE00 pair")]
    [InlineData("\u001b[31mred\u001b[0m\r\n\t\u0007", "\u001b[31mred\u001b[0m\r\n\t\u0007")]
    public async Task Takes_what_is_no_text(string printed, string kept)
    {
        await History.Add(ended with { Failure = new("script-failed", printed) }, new(printed, printed), Reporter);
        Assert.Equal(new(kept, kept), await History.FindOutput(ended.Id.Value));
        Assert.Equal(printed, (await History.Find(ended.Id.Value))!.Failure!.Message);
    }

    [Fact] // Not rows of the theory: attributes are UTF-8 themselves.
    public async Task Takes_half_a_surrogate_pair()
    {
        var (high, low) = ("half \uD83D of a pair", "\uDE00 the other half");
        await History.Add(ended with { Failure = new("script-failed", high) }, new(high, low), Reporter);
        Assert.Equal(new("half \uFFFD of a pair", "\uFFFD the other half"), await History.FindOutput(ended.Id.Value));
        Assert.Equal("half \uFFFD of a pair", (await History.Find(ended.Id.Value))!.Failure!.Message);
    }

    [Fact]
    public async Task Refuses_one_that_has_not_ended() =>
        await Assert.ThrowsAsync<ArgumentException>(() => History.Add(ended with { CompletedAt = null }, new(string.Empty, string.Empty), Reporter));

    [Fact]
    public async Task Refuses_to_keep_one_alive_that_has_ended() => await Assert.ThrowsAsync<ArgumentException>(() => History.Keep(ended));

    [Fact]
    public async Task An_operation_is_there_from_its_first_moment_and_changes_until_it_has_ended_and_never_after()
    {
        var alive = ended with { Status = OperationStatus.Pending, CompletedAt = null, Findings = null, Failure = null };
        await History.Keep(alive);
        Assert.Equal((OperationStatus.Pending, null), ((await History.Find(ended.Id.Value))!.Status, await History.FindOutput(ended.Id.Value)));
        await History.Keep(alive with { Status = OperationStatus.Running });
        Assert.Equal(OperationStatus.Running, (await History.Find(ended.Id.Value))!.Status);
        await History.Add(ended, new("out", "err"), Reporter);
        await History.Keep(alive with { Status = OperationStatus.Running }); // a predecessor's late word
        Assert.Equal(OperationStatus.Failed, (await History.Find(ended.Id.Value))!.Status);
        Assert.Equal(new("out", "err"), await History.FindOutput(ended.Id.Value));
    }

    [Fact]
    public async Task A_list_is_filtered_sorted_and_paged()
    {
        await using var tables = await shared.NewHistory();
        var history = new OperationHistory(tables, tables.Writes(), TimeProvider.System);
        for (var number = 1; number <= 5; number++)
        {
            var operation = Stored.Ended with
            {
                Id = JobId.Parse($"01M83HW1FS84TG{number:D12}"),
                Name = $"ct-{6 - number}",
                Vmid = new(100 + number),
                Mode = number % 2 is 0 ? PatchMode.DryRun : PatchMode.Apply,
                Kind = number is 5 ? OperationKind.Reboot : OperationKind.Patch,
                Batch = number is 3 ? JobId.Parse("01M83HW1FS84TGPXTCYJ45S8GC") : null,
                CreatedAt = Stored.Ended.CreatedAt.AddHours(number),
                CompletedAt = Stored.Ended.CreatedAt.AddHours(number is 4 ? 1 : number + 1),
            };
            await (number is 2 ? history.Keep(operation with { Status = OperationStatus.Running, CompletedAt = null }) : history.Add(operation, new(string.Empty, string.Empty), Reporter));
        }

        var all = new OperationQuery(OperationKind.Patch, 0, 100);
        Assert.Equal("4 3 2 1", await Listed(all));
        Assert.Equal("1 2 3 4", await Listed(all with { Descending = false }));
        Assert.Equal("4 3 2 1", await Listed(all with { Order = OperationOrder.Name, Descending = false }));
        Assert.Equal("4 1 3 2", await Listed(all with { Order = OperationOrder.CompletedAt, Descending = false })); // what has not ended comes last
        Assert.Equal("3 1 4 2", await Listed(all with { Order = OperationOrder.CompletedAt }));
        Assert.Equal("2 4 3 1", await Listed(all with { Order = OperationOrder.Status }));
        Assert.Equal("4 3 2 1", await Listed(all with { Order = OperationOrder.Node }));
        Assert.Equal("2", await Listed(all with { Statuses = [OperationStatus.Running] }));
        Assert.Equal("4 3 2 1", await Listed(all with { Statuses = [OperationStatus.Running, OperationStatus.Failed] }));
        Assert.Equal("4 2", await Listed(all with { Mode = PatchMode.DryRun }));
        Assert.Equal("3", await Listed(all with { Batch = JobId.Parse("01M83HW1FS84TGPXTCYJ45S8GC") }));
        Assert.Equal("1", await Listed(all with { Target = $"{Stored.Ended.Cluster}-lxc-101" }));
        Assert.Equal("2 1", await Listed(all with { Until = Stored.Ended.CreatedAt.AddHours(3) }));
        Assert.Equal("4 3", await Listed(all with { Since = Stored.Ended.CreatedAt.AddHours(3) }));
        Assert.Equal(string.Empty, await Listed(all with { RequestedBy = "' OR 1=1 --" }));
        Assert.Equal("5", await Listed(all with { Kind = OperationKind.Reboot }));
        Assert.Equal("3 2", await Listed(all with { Skip = 1, Take = 2 }));
        Assert.Equal(4, (await history.List(all with { Skip = 1, Take = 2 })).Total);

        async Task<string> Listed(OperationQuery query) => string.Join(' ', (await history.List(query)).Operations.Select(operation => int.Parse(operation.Id.Value[^6..])));
    }

    [Fact]
    public async Task A_restart_that_timed_out_is_listed_as_that_and_keeps_its_end_when_its_host_comes_back()
    {
        await using var tables = await shared.NewHistory();
        var history = new OperationHistory(tables, tables.Writes(), TimeProvider.System);
        var restart = ended with { Kind = OperationKind.Reboot, Mode = null, Failure = new(OperationMachine.Timeout, "late") };
        var other = restart with { Id = JobId.Parse("01M83HW1FS84TH000000000001"), Failure = new("script-failed", "It did not start.") };
        var alive = restart with { Id = JobId.Parse("01M83HW1FS84TH000000000002"), Status = OperationStatus.Running, CompletedAt = null, Failure = null };
        await history.Add(restart, new(string.Empty, string.Empty), Reporter);
        await history.Add(other, new(string.Empty, string.Empty), Reporter);
        Assert.Empty(await history.Restarting(CancellationToken.None));
        await history.Keep(alive);
        Assert.Equal(new(alive.Cluster, alive.Node), Assert.Single(await history.Restarting(CancellationToken.None)));

        await history.Amend(restart with { LateAnswer = new(JobOutcome.Succeeded, "came back", restart.CreatedAt) }, Reporter);
        await history.Amend(alive with { LateAnswer = new(JobOutcome.Succeeded, "has no end to be late for", restart.CreatedAt) }, Reporter);
        Assert.Equal("came back", (await history.Find(restart.Id.Value))!.LateAnswer?.Detail);
        Assert.Null((await history.Find(alive.Id.Value))!.LateAnswer);

        var all = new OperationQuery(OperationKind.Reboot, 0, 100);
        Assert.Equal([restart.Id], await Listed(all with { Statuses = [], TimedOut = true }));
        Assert.Equal([other.Id], await Listed(all with { Statuses = [OperationStatus.Failed] }));
        Assert.Equal([alive.Id, restart.Id], (await Listed(all with { Statuses = [OperationStatus.Running], TimedOut = true })).OrderByDescending(id => id.Value == alive.Id.Value));

        async Task<JobId[]> Listed(OperationQuery query) => [.. (await history.List(query)).Operations.Select(operation => operation.Id)];
    }

    [Fact]
    public async Task The_statuses_of_a_batch_are_read_as_one_and_it_is_said_to_be_empty_when_its_last_operation_is_dropped()
    {
        await using var tables = await shared.NewHistory();
        var history = new OperationHistory(tables, tables.Writes(), TimeProvider.System);
        var (batch, other) = (JobId.Parse("01M83HW1FS84TGPXTCYJ45S8GC"), JobId.Parse("01M83HW1FS84TGPXTCYJ45S8GD"));
        OperationRecord Of(int number, JobId? of) => ended with { Id = JobId.Parse($"01M83HW1FS84TM{number:D12}"), Batch = of, CompletedAt = ended.CreatedAt.AddSeconds(number) };
        await history.Add(Of(1, batch), new("out", "err"), Reporter);
        await history.Add(Of(2, batch) with { Status = OperationStatus.Succeeded }, new("out", "err"), Reporter);
        await history.Keep(Of(3, other) with { Status = OperationStatus.Running, CompletedAt = null });
        await history.Add(Of(4, other), new("out", "err"), Reporter);
        await history.Add(Of(5, null), new("out", "err"), Reporter);
        Assert.Equal(["1 Failed", "2 Succeeded"], (await history.StatusesOf(batch)).Select(one => $"{int.Parse(one.Key[^6..])} {one.Value}").Order());
        Assert.Empty(await history.StatusesOf(JobId.Parse("01M83HW1FS84TGPXTCYJ45S8GF")));

        var told = new List<JobId>();
        var now = ended.CreatedAt.AddDays(10);
        Assert.Equal(1, await Prune(1)); // the batch has another one left
        Assert.Empty(told);
        await Assert.ThrowsAsync<IOException>(() => history.Prune(now, 1, _ => throw new IOException("It can't be forgotten now."), CancellationToken.None));
        Assert.Single(await history.StatusesOf(batch)); // so it is told again
        Assert.Equal(3, await Prune(100));
        Assert.Equal([batch], told); // the other one has an operation that is alive

        Task<int> Prune(int atMost) => history.Prune(now, atMost, id => { told.Add(id); return Task.CompletedTask; }, CancellationToken.None);
    }

    [Fact]
    public async Task What_a_machine_lacks_is_what_the_last_whole_look_at_it_found()
    {
        await using var tables = await shared.NewHistory();
        var (now, updates) = (new DateTimeOffset(2026, 12, 23, 4, 0, 0, TimeSpan.Zero), new PendingUpdates(tables));
        var first = Look(
            1, now, [Change("openssl", "3.0.1", security: true), Change("curl", "8.1"), Change(new string('x', 5000), "1"),
                Change("odd\0", "1")], held: ["nginx"]);
        await Add(first, now);
        Assert.Equal(["openssl 3.0.1 ", "curl 8.1 ", "nginx  excluded", "odd\uFFFD 1 "], await Listed());

        // What is held back has the version it was seen with, and each stands since it was first seen, whatever version has come since.
        await Add(
            Look(2, now.AddDays(1), [Change("openssl", "3.0.2", security: true), Change("vim", "9")], held: ["curl"]), now.AddDays(1));
        Assert.Equal(["openssl 3.0.2 ", "curl 8.1 excluded", "vim 9 "], await Listed());
        Assert.Equal([now, now, now.AddDays(1)], (await updates.List(new(0, 10))).Items.Select(one => one.Since));
        Assert.Equal(
            [("openssl", 1)], (await updates.Packages(new(0, 10) { Security = true })).Items.Select(one => (one.Package, one.Machines)));

        // Neither the late end of an older one nor a list of security updates alone says what is pending.
        await Add(first with { Id = JobId.Parse("01M83HW1FS84TR000000000003"), CreatedAt = now.AddHours(1) }, now.AddDays(2));
        await Add(Look(4, now.AddDays(2), []) with { SecurityOnly = true }, now.AddDays(2));
        Assert.Equal(3, (await updates.List(new(0, 10))).Total);
        Assert.Empty((await updates.List(new(0, 10) { Clusters = [] })).Items); // for who sees no cluster

        await Add(Look(5, now.AddDays(3), [Change("openssl", "3.0.1", security: true)]) with { Mode = PatchMode.Apply }, now.AddDays(3));
        Assert.Equal(["curl 8.1 excluded", "vim 9 "], await Listed());
        Assert.Equal(2, await updates.Prune(now.AddDays(9), CancellationToken.None));

        async Task<IEnumerable<string>> Listed() =>
            (await updates.List(new(0, 10))).Items.Select(one => $"{one.Package} {one.Available} {one.Held}");
        Task Add(OperationRecord operation, DateTimeOffset at) =>
            new OperationHistory(tables, tables.Writes(), new FakeTimeProvider(at)).Add(operation, new("out", "err"), Reporter);
        static PackageChange Change(string name, string to, bool security = false) => new(name, "0.9", to, security, null);
        OperationRecord Look(int number, DateTimeOffset at, IReadOnlyList<PackageChange> packages, params string[] held) => ended with
        {
            Id = JobId.Parse($"01M83HW1FS84TR{number:D12}"),
            Kind = OperationKind.Patch,
            Mode = PatchMode.DryRun,
            Status = OperationStatus.Succeeded,
            SecurityOnly = false,
            Failure = null,
            CreatedAt = at,
            CompletedAt = at,
            Findings = new(
                PatchMode.DryRun, packages, [], [.. held.Select(name => new HeldPackage(name, "excluded"))], [], [], null, [], null),
        };
    }

    [Fact]
    public async Task What_ended_longer_ago_than_it_is_kept_is_dropped_with_its_output_and_nothing_else()
    {
        await using var tables = await shared.NewHistory();
        var history = new OperationHistory(tables, tables.Writes(), TimeProvider.System);
        var now = Stored.Ended.CreatedAt.AddDays(10);
        for (var number = 0; number < OperationPruning.AtOnce + 50; number++)
        {
            await history.Add(ended with { Id = JobId.Parse($"01M83HW1FS84TJ{number:D12}") }, new("out", "err"), Reporter);
        }

        await history.Keep(ended with { Id = JobId.Parse("01M83HW1FS84TK000000000001"), Status = OperationStatus.Running, CompletedAt = null });
        await history.Add(ended with { Id = JobId.Parse("01M83HW1FS84TK000000000002"), CreatedAt = now, CompletedAt = DateTimeOffset.UnixEpoch }, new("out", "err"), Reporter); // a host without a clock
        var pruning = new OperationPruning(
            history, new(tables, tables.Writes()), new(tables), new(tables, tables.Writes()), shared.Silo.Grains,
            new() { OperationDays = 9 }, new Passes(new FakeTimeProvider(now), NullLogger<Passes>.Instance),
            NullLogger<OperationPruning>.Instance);
        Assert.Equal(OperationPruning.AtOnce + 50, await pruning.Prune(CancellationToken.None));
        Assert.Equal((2L, 1L), (await tables.Count("operations"), await tables.Count("operation_outputs")));
        Assert.Equal(0, await pruning.Prune(CancellationToken.None));
    }

    // All end in the same millisecond, as in a batch.
    private OperationRecord Update(int number, params string[] packages) => ended with
    {
        Id = JobId.Parse($"01M83HW1FS84TH{number:D12}"),
        Work = WorkKind.Install,
        Status = OperationStatus.Succeeded,
        Failure = null,
        Evidence = null,
        Undoes = null,
        Batch = null,
        CompletedAt = ended.CreatedAt,
        Findings = ended.Findings! with
        {
            Packages = [.. packages.Select(name => new PackageChange(name, "1", "2", false, null))],
            Removed = [],
            Failed = [],
            ServicesRestarted = null,
        },
    };
}

[NotQuick]
public sealed class OperationHistoryOnPostgresTests(SiloOnPostgres silo) : OperationHistoryTests(silo), IClassFixture<SiloOnPostgres>;

public sealed class OperationHistoryOnSqliteTests(SharedSilo silo) : OperationHistoryTests(silo)
{
    [Theory]
    [InlineData("PRAGMA synchronous", "2")] // FULL: an agent forgets a result once it is acknowledged
    [InlineData("PRAGMA journal_mode", "wal")]
    public async Task Syncs_its_commits(string pragma, string value)
    {
        await using var database = await silo.Silo.Services.GetRequiredService<IDbContextFactory<HistoryDb>>().CreateDbContextAsync();
        await database.Database.OpenConnectionAsync();
        await using var command = database.Database.GetDbConnection().CreateCommand();
        command.CommandText = pragma;
        Assert.Equal(value, $"{await command.ExecuteScalarAsync()}");
    }
}
