using System.Net.Sockets;
using Npgsql;

namespace NannyOrleans.Silo.Storage;

/// <summary>
/// Waits for the database before anything needs it: which of them starts first is not for a person to arrange. What time does not mend, such as a
/// wrong password, ends the start.
/// </summary>
internal sealed partial class DatabaseAwaited(NpgsqlDataSource database, ILogger<DatabaseAwaited> logger) : IHostedService
{
    private const int TriesBetweenWords = 30;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        string? said = null;
        for (var tries = 0; await WhyNot(cancellationToken) is { } reason; tries++)
        {
            if (reason != said || tries % TriesBetweenWords is 0)
            {
                Log.Waiting(logger, said = reason);
            }

            await Task.Delay(TimeSpan.FromSeconds(1), cancellationToken);
        }

        if (said is not null)
        {
            Log.There(logger);
        }
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private async Task<string?> WhyNot(CancellationToken cancellationToken)
    {
        try
        {
            await using var connection = await database.OpenConnectionAsync(cancellationToken);
            await using var ask = new NpgsqlCommand("SHOW transaction_read_only", connection);
            return await ask.ExecuteScalarAsync(cancellationToken) is "on" ? "It is read-only." : null; // a standby that takes over, for instance
        }
        catch (Exception away) when (away is SocketException || PostgresDatabase.IsAway(away))
        {
            return PostgresDatabase.Describe(away);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(3002, LogLevel.Warning, "Waiting for the database: {Reason}")]
        public static partial void Waiting(ILogger logger, string reason);

        [LoggerMessage(3003, LogLevel.Information, "The database answers")]
        public static partial void There(ILogger logger);
    }
}
