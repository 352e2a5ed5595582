using System.Globalization;
using Microsoft.Data.Sqlite;
using NannyOrleans.Grains.FeatureLevels;

namespace NannyOrleans.Silo.FeatureLevels;

/// <summary>
/// The mark on SQLite: the <c>user_version</c> of <c>grains.db</c>. Releases of level 1 do not read that. But each writes its queries into
/// <c>OrleansQuery</c> before anything else, and prints why that fails: so a trigger refuses them. A file has only one silo.
/// </summary>
internal sealed class SqliteLevelMark(string path) : ILevelMark
{
    private const string RemoveGuard = "DROP TRIGGER IF EXISTS refuse_older_release";

    private const string AddGuard = "CREATE TRIGGER IF NOT EXISTS refuse_older_release BEFORE INSERT ON OrleansQuery "
        + $"BEGIN SELECT RAISE(ABORT, '{NewerData.Message}'); END";

    /// <summary>Runs this release's own statements past the trigger, inside the connection's transaction.</summary>
    /// <exception cref="CannotStartException">The data has a higher level.</exception>
    public static void PassGuard(SqliteConnection connection, string statements)
    {
        var level = LevelOf(connection);
        NewerData.Refuse(level);
        Run(connection, RemoveGuard);
        Run(connection, statements);
        if (level > FeatureLevel.Unnamed)
        {
            Run(connection, AddGuard);
        }
    }

    /// <inheritdoc/>
    public Task<int> Read()
    {
        using var connection = Open();
        return Task.FromResult(LevelOf(connection));
    }

    /// <inheritdoc/>
    public Task<int> Raise()
    {
        Store();
        return Task.FromResult(FeatureLevel.Own);
    }

    private static int LevelOf(SqliteConnection connection)
    {
        using var command = connection.CreateCommand();
        command.CommandText = "PRAGMA user_version";
        return Math.Max(FeatureLevel.Unnamed, Convert.ToInt32(command.ExecuteScalar(), CultureInfo.InvariantCulture));
    }

    private static void Run(SqliteConnection connection, string statements)
    {
        using var command = connection.CreateCommand();
        command.CommandText = statements;
        command.ExecuteNonQuery();
    }

    private void Store()
    {
        using var connection = Open();
        Run(connection, "PRAGMA synchronous=FULL");
        using var transaction = connection.BeginTransaction();
        Run(connection, string.Create(CultureInfo.InvariantCulture, $"PRAGMA user_version = {FeatureLevel.Own}"));
        Run(connection, AddGuard);
        transaction.Commit();
    }

    private SqliteConnection Open()
    {
        var settings = new SqliteConnectionStringBuilder { DataSource = path, Mode = SqliteOpenMode.ReadWrite, Pooling = false };
        var connection = new SqliteConnection(settings.ToString());
        connection.Open();
        return connection;
    }
}
