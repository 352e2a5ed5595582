using System.Diagnostics;
using System.Text;
using NannyOrleans.Silo.Backups;
using NannyOrleans.Tests.Postgres;
using Npgsql;

namespace NannyOrleans.Silo.Tests.Backups;

/// <summary>Backups of the oldest supported PostgreSQL, with a released dump as their data.</summary>
[NotQuick]
public sealed class PostgresRestoreTests(SharedPostgres postgres) : IDisposable
{
    private const string CountTables = "SELECT count(*) FROM pg_tables WHERE tableowner = 'nanny'";
    private const string AddNeighbour = "CREATE SCHEMA shop; CREATE TABLE shop.orders (id integer)";

    private static readonly string Released = Path.Combine(RestoredRelease.FolderOf("0.1.0-05759771-postgres"), "data");

    private readonly DataDirectory data = new();
    private readonly DataDirectory files = new();
    private string programPath = Environment.GetEnvironmentVariable("PATH")!;

    private string Saved => files.PathOf("saved");

    public void Dispose()
    {
        data.Dispose();
        files.Dispose();
    }

    [Fact]
    [Long]
    public async Task The_newest_client_restores_a_released_dump_and_its_own_into_the_oldest_server()
    {
        programPath = $"{await InstallNewestClient()}:{programPath}";
        var (source, target) = (await postgres.NewDatabase(), await postgres.NewDatabase());

        await Run(0, source, "restore", Released);
        await Run(0, source, "backup", Saved);
        await Run(0, target, "restore", Saved);

        Assert.StartsWith("15.", await Query(target, "SHOW server_version"), StringComparison.Ordinal);
        await AssertRestored(source, target, "public");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true, Traits = [TestSize.Trait, TestSize.Long])]
    public async Task Only_our_schema_of_a_shared_database_is_saved_and_restored(bool isSchemaPrepared)
    {
        var (source, target) = (await postgres.NewDatabase(), await postgres.NewDatabase());
        await Run(0, source, "restore", Released);
        await Query(source, $"ALTER SCHEMA public RENAME TO patching; {AddNeighbour}");
        await Query(target, isSchemaPrepared ? $"{AddNeighbour}; CREATE SCHEMA patching AUTHORIZATION nanny" : AddNeighbour);

        await Run(0, $"{source};Search Path=patching", "backup", Saved);
        Assert.Contains("Search Path=patching", await Run(1, target, "restore", Saved), StringComparison.Ordinal);
        await Run(0, $"{target};Search Path=patching", "restore", Saved);

        await AssertRestored(source, target, "patching");
    }

    [Theory]
    [InlineData("pg_restore", """/usr/bin/pg_restore "$@"; [ "$1" = --list ]""", "pg_restore exited with 1")]
    [InlineData("psql", """sed -u 's/^BEGIN;/& wrong;/' | /usr/bin/psql "$@" """, "wrong", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("psql", """sed -u 's/^COMMIT;/wrong;/' | /usr/bin/psql "$@" """, "wrong", Traits = [TestSize.Trait, TestSize.Long])]
    public async Task A_failed_restore_leaves_the_database_empty_and_the_keys_unchanged(string program, string standIn, string message)
    {
        var target = await postgres.NewDatabase();
        var key = data.PathOf(BackupContents.Keys[0]);
        await File.WriteAllTextAsync(key, "current");
        await File.WriteAllTextAsync(files.PathOf(program), $"#!/bin/sh\n{standIn}\n");
        File.SetUnixFileMode(files.PathOf(program), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        programPath = $"{files.Path}:{programPath}";

        Assert.Contains(message, await Run(1, target, "restore", Released, "--replace"), StringComparison.Ordinal);

        Assert.Equal("0", await Query(target, CountTables));
        Assert.Equal([key], Directory.GetFileSystemEntries(data.Path));
        Assert.Equal("current", await File.ReadAllTextAsync(key));
    }

    [Fact]
    public async Task Settings_of_a_later_client_are_dropped_but_data_that_looks_like_one_is_kept()
    {
        const string Rest = "SET lock_timeout = 0;\n\nCOPY notes (text) FROM stdin;\nSET future = 0;\nGrüße\r\n\\.\n";
        using var script = new MemoryStream(Encoding.UTF8.GetBytes($"--\n\\restrict key\nSET future = 0;\n{Rest}"));
        using var copy = new MemoryStream();

        await PostgresDump.CopyScript(script, copy, ["lock_timeout"]);

        Assert.Equal($"--\n\\restrict key\n{Rest}", Encoding.UTF8.GetString(copy.ToArray()));
    }

    private static async Task<string> InstallNewestClient()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess && File.Exists("/usr/bin/mmdebstrap"), "The client needs root and mmdebstrap.");

        // There is no time limit, because the first run depends on the mirror's speed.
        var start = new ProcessStartInfo(BuiltProgram.Of("Lab"), ["bases", "postgres-client"]) { RedirectStandardOutput = true };
        using var lab = Process.Start(start)!;
        var directory = (await lab.StandardOutput.ReadToEndAsync()).Trim();
        await lab.WaitForExitAsync();
        Assert.True(File.Exists($"{directory}/pg_restore"), $"`nanny-lab bases postgres-client` ended with {lab.ExitCode}.");
        return directory;
    }

    private async Task AssertRestored(string source, string target, string schema)
    {
        var checksum = $"SELECT md5(string_agg(state::text, '' ORDER BY state::text)) FROM {schema}.orleansstorage state";
        Assert.NotEmpty(await Query(target, checksum));
        Assert.Equal(await Query(source, checksum), await Query(target, checksum));
        Assert.Equal(await Query(source, CountTables), await Query(target, CountTables));
        Assert.Equal("1", await Query(target, $"SELECT count(*) FROM {schema}.{RestoreMarkTable.Name}"));
    }

    private async Task<string> Query(string database, string statement) =>
        await (await postgres.Server).Psql(new NpgsqlConnectionStringBuilder(database).Database!, statement);

    private async Task<string> Run(int code, string database, params string[] arguments)
    {
        var settings = new Dictionary<string, string>
        {
            ["NANNY_Silo__DataDirectory"] = data.Path,
            ["NANNY_Silo__Postgres"] = database,
            ["PATH"] = programPath,
        };
        await using var program = new RunningProgram([BuiltProgram.Of("Api"), .. arguments], settings);
        Assert.True(code == await program.Exit(), program.Log);
        return program.Log;
    }
}
