using Microsoft.EntityFrameworkCore;
using NannyOrleans.Silo;
using NannyOrleans.Silo.Backups;
using NannyOrleans.Silo.Settings;
using NannyOrleans.Silo.Storage;
using Npgsql;

namespace NannyOrleans.Api.Accounts;

/// <summary><c>nanny-api move-to-postgres</c>. It belongs to this program, because only this one knows the accounts' tables.</summary>
internal static class PostgresMoveVerb
{
    public const string Verb = "move-to-postgres";

    /// <returns>The exit code: 0 when it is done, 1 when it can't be, 2 for wrong arguments.</returns>
    public static async Task<int> Run(string[] args)
    {
        if (args is [Verb, BackupVerbs.Check])
        {
            return await ServerProcess.RunCommand(() => PostgresMove.Check(ServerSettings.ForCommand()));
        }

        if (args is not [Verb])
        {
            await Console.Error.WriteLineAsync($"usage: nanny-api {Verb}, with the new database in NANNY_Silo__Postgres");
            return 2;
        }

        return await ServerProcess.RunCommand(async () =>
        {
            var options = ServerSettings.ForCommand();
            await PostgresMove.Run(options, database => MigrateAccounts(options, database), Console.Out);
            await Console.Out.WriteLineAsync(
                $"All data is in PostgreSQL. The *.db files in {Path.GetFullPath(options.DataDirectory)} can be deleted once it works.");
        });
    }

    private static async Task MigrateAccounts(SiloOptions options, NpgsqlDataSource database)
    {
        var onSqlite = new DbContextOptionsBuilder<AccountsDb>().UseSqlite(SqliteFiles.Existing(options.PathOf("accounts.db")));
        var onPostgres = new DbContextOptionsBuilder<PostgresAccountsDb>()
            .UseNpgsql(database, PostgresAccountsDb.Configure);
        onSqlite.UseOpenIddict().SkipModelCheck();
        onPostgres.UseOpenIddict().SkipModelCheck();
        await using var source = new AccountsDb(onSqlite.Options);
        await using var target = new PostgresAccountsDb(onPostgres.Options);
        await TablesMigration.Apply(source.Database, CancellationToken.None);
        await TablesMigration.Apply(target.Database, CancellationToken.None);
    }
}
