using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging.Abstractions;
using NannyOrleans.Grains;
using NannyOrleans.Grains.History;
using NannyOrleans.Silo.History;
using NannyOrleans.Silo.Storage;
using Npgsql;

namespace NannyOrleans.Silo.Audit;

/// <summary>Writes to the audit log for a command on a server's machine. Servers may run meanwhile.</summary>
public static class AuditCommands
{
    /// <summary>Adds an entry; it is on disk when this returns.</summary>
    /// <exception cref="CannotStartException">The log's key is missing, or is not the one that the log was sealed with.</exception>
    public static async Task Add(SiloOptions options, AuditEntry entry)
    {
        var appending = new AuditAppending(AuditKey.Read(options), NullLogger<AuditAppending>.Instance);
        await using var postgres = options.OnPostgres ? PostgresDatabase.Open(options) : null;
        await using var history = Open(options, postgres);
        await using var transaction = await history.Database.BeginTransactionAsync();
        try
        {
            await appending.Append(history, [entry]);
        }
        catch (NotStoredException refused)
        {
            throw new CannotStartException(refused.Message, refused);
        }

        await transaction.CommitAsync();
    }

    private static HistoryDb Open(SiloOptions options, NpgsqlDataSource? postgres)
    {
        if (postgres is not null)
        {
            return new PostgresHistoryDb(
                new DbContextOptionsBuilder<PostgresHistoryDb>().UseNpgsql(postgres, PostgresVersion.SupportOldest).Options);
        }

        var file = $"Data Source={options.PathOf("history.db")};Mode=ReadWrite;Pooling=False";
        return new(new DbContextOptionsBuilder<HistoryDb>().UseSqlite(file).AddInterceptors(new FullSync()).Options);
    }
}
