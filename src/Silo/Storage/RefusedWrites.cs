using System.Diagnostics;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using NannyOrleans.Grains.Alerts;
using Npgsql;

namespace NannyOrleans.Silo.Storage;

/// <summary>Names a database that answers and takes no writes: nothing new is done then, and what is known is still shown.</summary>
/// <param name="sqliteDirectory">Where the SQLite files are; null with PostgreSQL.</param>
internal sealed class RefusedWrites(string? sqliteDirectory = null) : IHealthCheck, IStorageRoom
{
    private const string DiskFull = "its disk is full";
    private const int LeastFreeBytes = 256 * 1024;

    private static readonly TimeSpan Remembered = TimeSpan.FromMinutes(1);
    private Refusal? last;

    /// <inheritdoc/>
    public bool IsFull => (last is { Why: DiskFull } refusal && Stopwatch.GetElapsedTime(refusal.At) < Remembered)
        || (Directory.Exists(sqliteDirectory) && new DriveInfo(sqliteDirectory).AvailableFreeSpace < LeastFreeBytes);

    /// <summary>Is told of each write that failed, for whatever reason.</summary>
    public void Note(Exception failure) => last = WhyNot(failure) is { } why ? new(why, Stopwatch.GetTimestamp()) : last;

    /// <inheritdoc/>
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(last is { } refusal && Stopwatch.GetElapsedTime(refusal.At) < Remembered
            ? HealthCheckResult.Degraded($"The database refused a write within the last minute: {refusal.Why}.")
            : HealthCheckResult.Healthy());

    private static string? WhyNot(Exception? failure) => failure switch
    {
        SqliteException { SqliteErrorCode: 13 } or PostgresException { SqlState: PostgresErrorCodes.DiskFull } => DiskFull,
        SqliteException { SqliteErrorCode: 8 } or PostgresException { SqlState: PostgresErrorCodes.ReadOnlySqlTransaction } => "it is read-only",
        null => null,
        _ => WhyNot(failure.InnerException),
    };

    private sealed record Refusal(string Why, long At);
}
