using Npgsql;

namespace NannyOrleans.Silo.Storage;

/// <summary>Keeps a server from starting on an empty PostgreSQL database while its real data lies beside it in SQLite.</summary>
internal sealed class LeftoverSqliteCheck(SiloOptions options, NpgsqlDataSource database) : IHostedService
{
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await using var connection = await database.OpenConnectionAsync(cancellationToken);
        if (await MoveMark.Exists(connection))
        {
            await MoveMark.SetUsed(connection);
        }
        else if (File.Exists(options.PathOf("grains.db")) && !await MoveMark.HasData(connection))
        {
            throw Section.Wrong(
                "Silo:Postgres",
                $"That database is empty, but {Path.GetFullPath(options.DataDirectory)} has this server's SQLite data. "
                + "To keep the data, run: nanny-api move-to-postgres. To start without it, move the *.db files away.");
        }
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
