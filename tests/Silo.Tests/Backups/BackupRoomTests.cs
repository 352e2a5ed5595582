using NannyOrleans.Domain.Alerts;
using NannyOrleans.Silo.Backups;
using NannyOrleans.Tests.Postgres;
using Npgsql;

namespace NannyOrleans.Silo.Tests.Backups;

/// <summary>Backups of about 4 MiB onto a small file system: a tmpfs in a mount namespace of the program's own.</summary>
[NotQuick]
public sealed class BackupRoomTests(SharedPostgres postgres) : IDisposable
{
    private const long Mebibyte = 1024 * 1024;

    private const string OnSmallDisk = """
        mount -t tmpfs -o "size=$1" small "$2" || exit 9
        "$3" backup "$2/saved" 2>&1
        echo "exit $?, left: [$(ls -A "$2")]"
        """;

    private readonly DataDirectory data = new();
    private readonly DataDirectory disk = new();

    public void Dispose()
    {
        data.Dispose();
        disk.Dispose();
    }

    [Theory]
    [InlineData(100 + BackupRoom.Reserve, true)]
    [InlineData(99 + BackupRoom.Reserve, false)]
    public void A_backup_leaves_room_for_the_server(long free, bool isMade) =>
        Assert.Equal(isMade, BackupRoom.Lacking(bytes: 100, free) is null);

    [Fact]
    public async Task A_copy_of_SQLite_that_does_not_fit_is_not_begun_and_is_an_alert_until_one_is_made()
    {
        foreach (var file in BackupContents.Databases)
        {
            data.Tell(file, "CREATE TABLE seen (what blob); INSERT INTO seen VALUES (randomblob(1500000))");
        }

        Assert.Matches(@"(?s)No backup was made: it takes about 5 MiB, and 514 MiB are free.*exit 1, left: \[\]", await Save(roomMiB: 2));
        Assert.Equal("backup-skipped", Assert.Single(Alerts()).Kind);

        Assert.Contains("exit 0, left: [saved]", await Save(roomMiB: 8));
        Assert.Empty(Alerts());
    }

    [Fact]
    public async Task A_dump_is_stopped_at_the_reserve_and_is_not_begun_when_the_last_one_would_not_fit()
    {
        var database = await postgres.NewDatabase();
        await using (var connections = NpgsqlDataSource.Create(database))
        {
            await using var filling = connections.CreateCommand(
                "CREATE TABLE seen AS SELECT sha512(int4send(i)) AS what FROM generate_series(1, 60000) i");
            await filling.ExecuteNonQueryAsync();
        }

        Assert.Matches(@"(?s)No backup was made: it was stopped after [12] MiB.*exit 1, left: \[\]", await Save(roomMiB: 2, database));
        Assert.Single(Alerts());

        Assert.Contains("exit 0, left: [saved]", await Save(roomMiB: 8, database));
        Assert.Empty(Alerts());

        Assert.Matches(@"(?s)No backup was made: it takes about [45] MiB.*exit 1, left: \[\]", await Save(roomMiB: 2, database));
    }

    private async Task<string> Save(int roomMiB, string database = "")
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "A mount namespace needs root.");
        foreach (var key in BackupContents.Keys)
        {
            await File.WriteAllTextAsync(data.PathOf(key), key);
        }

        var size = $"{BackupRoom.Reserve + (roomMiB * Mebibyte)}";
        await using var program = new RunningProgram(
            ["unshare", "--mount", "sh", "-c", OnSmallDisk, "sh", size, disk.Path, BuiltProgram.Of("Silo")],
            new Dictionary<string, string> { ["NANNY_Silo__DataDirectory"] = data.Path, ["NANNY_Silo__Postgres"] = database });
        Assert.True(await program.Exit() is 0, program.Log);
        return string.Join('\n', program.Lines);
    }

    private IEnumerable<Alert> Alerts()
    {
        var now = TimeProvider.System.GetUtcNow();
        var facts = new ServerFacts("server", now, new Dictionary<string, DateTimeOffset>())
        {
            IsBackupSkipped = BackupMarks.IsSkipped(data.Options),
        };
        return ServerAlerts.Of([facts], new AlertSettings(), now);
    }
}
