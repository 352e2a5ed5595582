using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace NannyOrleans.Silo.Storage;

/// <summary>Brings tables up to date, before anything reads them: at each start, where it finds nothing to do most of the time.</summary>
public interface ITablesMigration : IHostedService;

/// <summary>How it is done.</summary>
public static class TablesMigration
{
    /// <summary>
    /// Leaves it to the tests to compare the model with the migrations. The answer is the same at each start, and takes two more models.
    /// </summary>
    public static DbContextOptionsBuilder SkipModelCheck(this DbContextOptionsBuilder options) =>
        options.ConfigureWarnings(warnings => warnings.Ignore(RelationalEventId.PendingModelChangesWarning));

    /// <summary>Applies what is missing. What a later release has added stays: it only adds, so that both run side by side for a while.</summary>
    public static async Task Apply(DatabaseFacade database, CancellationToken cancellationToken)
    {
        // On SQLite the lock is a row, and whoever dies while he has it leaves it for ever. There is one server for each file: a row that is there
        // when it starts is a dead one's.
        if (database.IsSqlite())
        {
            await database.ExecuteSqlRawAsync("""DROP TABLE IF EXISTS "__EFMigrationsLock" """, cancellationToken);
        }

        // Made first: looked for in vain, it would be logged as an error.
        await database.GetService<IHistoryRepository>().CreateIfNotExistsAsync(cancellationToken);
        await database.MigrateAsync(cancellationToken);
    }
}
