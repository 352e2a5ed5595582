using System.Text;
using NannyOrleans.Api.Tests.Schedules;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Tests.Postgres;

namespace NannyOrleans.Api.Tests.Upgrades;

/// <summary>The real programs of the release before and of this one, on the same data.</summary>
[Long]
public sealed class SideBySideTests(SharedPostgres postgres) : IAsyncDisposable
{
    private const string Before = "dea34aef";
    private const string Up = "Application started";
    private const string TakenOver = "Older releases no longer start on this data";
    private const string Refused = "A newer release of NannyOrleans has taken over this data";

    // What an earlier release would drop or misread, with the status that it gets afterwards.
    private static readonly (string Method, string Path, string Body, int Status)[] Newer =
    [
        ("PUT", "protections/spare", """{"keep_backups":5}""", 200),
        ("PUT", "protections/spare", """{"block_bad_versions":true}""", 200),
        ("PUT", "protections/spare", """{"isolate":true}""", 200),
        ("PUT", "guest-settings/spare", """{"ask_registries":false}""", 200),
        ("POST", "schedules", """
            {"name":"spare","action":"patch-guests","when":"0 0 29 2 *","names":["spare"],"options":{"protection":{"keep_backups":5}}}
            """, 201),
        ("POST", "schedules", """
            {"name":"spare-hosts","action":"campaign","when":"0 0 29 2 *","enabled":false,"options":{"remove_snapshots":true}}
            """, 201),
        ("PUT", "notifications/targets/hook", """
            {"kind":"webhook","url":"https://hook.invalid/","secret":"0123456789abcdef","template":"{\"key\":\"{{secret}}\"}"}
            """, 200),
    ];

    private readonly DataDirectory data = new();
    private readonly List<RunningProgram> programs = [];
    private string database = string.Empty;

    public async ValueTask DisposeAsync()
    {
        foreach (var program in programs)
        {
            await program.DisposeAsync();
        }

        data.Dispose();
    }

    [Fact]
    public async Task No_update_is_lost_doubled_or_widened_in_a_rolling_upgrade_on_PostgreSQL()
    {
        var old = $"{await BuiltRelease.Of(Before)}/Api";
        database = await postgres.NewDatabase();
        var (first, second) = (SiloSettings(), SiloSettings());
        var silo1 = await Started($"{old}/nanny-silo", first);
        var silo2 = await Started($"{old}/nanny-silo", second);
        (string, string)[] client = [.. Settings("data").Select(one => (one.Key, one.Value)), ("NANNY_Silo__Embedded", "false")];
        await using var fleet = await SimulatedFleet.StartProgram($"{old}/nanny-api", client);
        var work = new WorkUnderWay(fleet);
        await fleet.AddCluster(1, Guest("spare"));
        await work.StoreWaiting("early");
        await work.StoreWaiting("late");
        await work.StartNarrowBatches();
        await work.PrepareNarrowWork("after");
        foreach (var wave in new[] { "migrate", "silo1", "mixed", "back", "bounce", "silo2", "old-api", "api" })
        {
            await work.Begin(wave);
        }

        await work.During("migrate", () => Ends(0, "The tables are up to date.", [BuiltProgram.Of("Silo"), "migrate"], first));
        await work.During("silo1", async () => silo1 = await Replace(silo1, first));

        // A silo of each release. An API process of this one is there too early.
        await using var early = await ServerProcess.Start(data.PathOf("data"), SharedServer.Password, more: client);
        var earlyAdmin = new Caller(early.Url, fleet.Admin.Token) { IsDuringUpgrade = true };
        await work.During("mixed", () => AssertNewerIsRefused(earlyAdmin));

        // The second's new version does not start. The new silo has all work for a while, and stores it in its own form.
        await work.During("back", async () =>
        {
            Assert.Equal(0, await silo2.Terminate());
            await Ends(1, "OperationDays", [BuiltProgram.Of("Silo")], new(second) { ["NANNY_Silo__OperationDays"] = "many" });
            await work.EndTurn();
            await work.StoreAgain("early");
            await AssertNewerIsRefused(earlyAdmin);
            silo2 = await Started($"{old}/nanny-silo", second);
        });
        Assert.Equal(0, await early.Program.Terminate());
        Assert.DoesNotContain(TakenOver, silo1.Log, StringComparison.Ordinal);

        // The new silo is restarted, so the old one goes on with what the new one has stored.
        await work.During("bounce", async () =>
        {
            Assert.True(await silo1.Terminate() is 0, silo1.Log);
            await work.EndTurn();
            await work.Finish("early");
            silo1 = await Started(BuiltProgram.Of("Silo"), first);
        });

        await work.During("silo2", async () => silo2 = await Replace(silo2, second));
        await silo2.Line(TakenOver);
        await Ends(1, Refused, [$"{old}/nanny-silo"], SiloSettings());

        // The old API process works on, and may even start again. What the silos begin now waits for the new one.
        await work.During("old-api", () => fleet.Replace($"{old}/nanny-api"));
        await work.During("api", work.UpgradeApi);
        await work.EndTurn();
        await work.StoreAgain("late");
        await work.Finish("late");
        await work.AskNarrowWork("after");
        await work.AssertEachWasDoneOnceAndAsAsked();

        foreach (var (method, path, body, status) in Newer)
        {
            (await fleet.Admin.Send(method, $"/api/{path}", Encoding.UTF8.GetBytes(body))).Is(status);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_release_before_refuses_newer_data_and_backups_and_the_way_back_is_its_own_backup(bool isOnPostgres)
    {
        var old = $"{await BuiltRelease.Of(Before)}/Api/nanny-api";
        var newer = BuiltProgram.Of("Api");
        var (before, after) = (data.PathOf("before"), data.PathOf("after"));
        database = isOnPostgres ? await postgres.NewDatabase() : string.Empty;
        var settings = SiloSettings();
        var server = await Started(old, settings);
        await Ends(0, "Saved to", [old, "backup", before], settings);
        Assert.Equal(0, await server.Terminate());

        // This start fails last of all: its own silo has the port by then.
        var taken = $"http://127.0.0.1:{settings["NANNY_Silo__Port"]}";
        await Ends(1, "address already in use", [newer], new(settings) { ["NANNY_urls"] = taken });
        Assert.Equal(0, await (await Started(old, settings)).Terminate());

        server = await Started(newer, settings);
        await server.Line(TakenOver);
        await Ends(0, "Saved to", [newer, "backup", after], settings);
        Assert.Equal(0, await server.Terminate());
        await Ends(1, Refused, [old], settings);
        Assert.Equal(0, await (await Started(newer, settings)).Terminate());

        foreach (var (restorer, backup, runner) in new[] { (old, before, old), (newer, before, old), (newer, after, newer) })
        {
            database = isOnPostgres ? await postgres.NewDatabase() : string.Empty;
            var fresh = SiloSettings($"fresh-{programs.Count}");
            await Ends(1, "is a backup of a newer release", [old, "restore", after], fresh);
            await Ends(0, "The backup of", [restorer, "restore", backup], fresh);
            if (backup == after)
            {
                await Ends(1, Refused, [old], fresh); // the mark is in the backup
            }

            Assert.Equal(0, await (await Started(runner, fresh)).Terminate());
        }
    }

    private static async Task AssertNewerIsRefused(Caller admin)
    {
        await WorkUnderWay.AssertNarrowWorkIsRefused("after", admin);
        foreach (var (method, path, body, _) in Newer)
        {
            (await admin.Send(method, $"/api/{path}", Encoding.UTF8.GetBytes(body))).IsProblem(503, "older-release");
        }
    }

    private Dictionary<string, string> Settings(string directory) => new()
    {
        ["NANNY_Silo__DataDirectory"] = data.PathOf(directory),
        ["NANNY_Silo__Postgres"] = database,
    };

    private Dictionary<string, string> SiloSettings(string directory = "data") => new(Settings(directory))
    {
        ["NANNY_urls"] = ServerProcess.AnyPort,
        ["NANNY_Silo__Port"] = $"{Port.Free()}",
        ["NANNY_Silo__GatewayPort"] = $"{Port.Free()}",
        ["NANNY_Silo__GuestJobsAtOnce"] = "8",
        ["NANNY_Silo__ProbeSeconds"] = "3", // the tests beside this one take the processor for seconds
    };

    private async Task<RunningProgram> Replace(RunningProgram silo, Dictionary<string, string> settings)
    {
        Assert.Equal(0, await silo.Terminate());
        return await Started(BuiltProgram.Of("Silo"), settings);
    }

    private async Task<RunningProgram> Started(string program, Dictionary<string, string> settings)
    {
        var running = new RunningProgram([program], settings);
        programs.Add(running);
        await running.Line(Up);
        return running;
    }

    private static async Task Ends(int code, string saying, string[] command, Dictionary<string, string> settings)
    {
        await using var program = new RunningProgram(command, settings);
        Assert.True(await program.Exit() == code, program.Log);
        Assert.True(program.Log.Contains(saying, StringComparison.Ordinal), program.Log);
    }
}
