using Microsoft.Data.Sqlite;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Health.Observations;

namespace NannyOrleans.Scripts.Tests;

/// <summary>Real SQLite files before and after an update. The fresh database has the same size and defaults as the used one.</summary>
public sealed class LostDatabaseTests
{
    private const string Fresh = """
        CREATE TABLE settings(name); INSERT INTO settings VALUES ('theme'), ('language');
        CREATE TABLE notes(id INTEGER PRIMARY KEY, text);
        WITH n(i) AS (VALUES (1) UNION SELECT i + 1 FROM n WHERE i < 300)
        INSERT INTO notes SELECT i, printf('note %d %.*c', i, 2000 * (i % 4), 'x') FROM n;
        PRAGMA secure_delete = OFF; DELETE FROM notes;
        """;

    private const string Used = Fresh + """
        WITH n(i) AS (VALUES (1) UNION SELECT i + 1 FROM n WHERE i < 300)
        INSERT INTO notes SELECT i, printf('note %d %.*c', i, 2000 * (i % 4), 'x') FROM n;
        """;

    private const string Rewritten = $"PRAGMA page_size = 1024; PRAGMA journal_mode = WAL; PRAGMA wal_autocheckpoint = 0; {Used}"
        + "CREATE TABLE pages AS SELECT 'draft', text FROM notes; DROP TABLE notes;";

    private const string Application = """
        set -e; cd /srv
        start() { sleep infinity 3<>"$1" </dev/null >/dev/null 2>&1 & echo $! >pid; until grep -qx sleep /proc/$!/comm; do :; done; }

        """;

    private const string Replace = "rm -r data; cp -r new data; start data/app.db";

    [Theory]
    [InlineData(Fresh + "INSERT INTO notes(text) VALUES ('written since');", Replace, true)]
    [InlineData(Rewritten, Replace, false)]
    [InlineData(Fresh, "cat new/app.db >data/app.db; start data/app.db", true, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(Fresh, "rm -r data; start /dev/null", true, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(Used + "DELETE FROM notes WHERE id < 298; VACUUM;", Replace, false, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(Used, "rm -r data; start new/app.db", false, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(Used, "mv data/app.db data/renamed; start /dev/null", false, Traits = [TestSize.Trait, TestSize.Long])]
    public async Task A_database_is_only_lost_if_its_rows_are_gone(string newDatabase, string update, bool isLost)
    {
        await using var machine = await DebianMachine.Start();
        CreateDatabase(machine.Outside("/srv/data"), Used);
        CreateDatabase(machine.Outside("/srv/new"), newDatabase);
        await machine.Succeed(Application + "start data/app.db");
        var found = ObservationReader.Read(await Observe(machine, "is_first=1 has_no_network=1; observe_machine"), []);
        var database = Assert.Single(found.Results, result => result.Id.Type is CheckType.DatabaseFile).Id;
        var before = await Observe(machine, $"observe_databases {database.Name}");

        await machine.Succeed($"{Application}kill $(cat pid); {update}");

        var lost = LostDatabases.Find(before, await Observe(machine, $"observe_databases {database.Name}"), isHealthy: true);
        Assert.Equal(isLost ? "the database /srv/data/app.db has lost its data" : "", CheckText.Summarize(lost));
    }

    [Fact]
    public async Task A_deleted_database_is_lost_while_its_service_is_still_down()
    {
        var (before, after) = await ObserveAround("kill $(cat pid); rm -r data");

        Assert.Single(LostDatabases.Find(before, after, isHealthy: false));
    }

    [Fact]
    public async Task A_database_that_does_not_answer_in_time_is_unknown()
    {
        var (before, after) = await ObserveAround("rm data/app.db; mkfifo data/app.db");

        Assert.Equal(FailureType.DataUnknown, Assert.Single(LostDatabases.Find(before, after, isHealthy: true)).Failure!.Type);
    }

    private static async Task<(FactSheet Before, FactSheet After)> ObserveAround(string update)
    {
        await using var machine = await DebianMachine.Start();
        CreateDatabase(machine.Outside("/srv/data"), Used);
        await machine.Succeed(Application + "start data/app.db");
        var before = await Observe(machine, "observe_databases /srv/data/app.db");
        await machine.Succeed(Application + update);
        return (before, await Observe(machine, "observe_databases /srv/data/app.db"));
    }

    // The files are copied while the connection is open, because closing it would empty the write-ahead log.
    private static void CreateDatabase(string directory, string sql)
    {
        var scratch = Directory.CreateTempSubdirectory();
        using var connection = new SqliteConnection($"Data Source={scratch.FullName}/app.db;Pooling=false");
        connection.Open();
        using var command = new SqliteCommand($"PRAGMA synchronous = OFF; {sql}", connection);
        command.ExecuteNonQuery();
        Directory.CreateDirectory(directory);
        foreach (var file in scratch.GetFiles())
        {
            file.CopyTo(Path.Combine(directory, file.Name));
        }

        connection.Close();
        scratch.Delete(recursive: true);
    }

    private static async Task<FactSheet> Observe(DebianMachine machine, string call)
    {
        string[] parts = ["observe.sh", "observe-databases.sh"];
        var script = string.Concat(parts.Select(part => File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Scripts", part))));
        await using var command = machine.StartScript($"{script}{call}\n", []);
        return FactSheet.Parse((await command.End()).Output);
    }
}
