using Microsoft.EntityFrameworkCore;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Silo.History;

/// <summary>The times that operations took, from their rows.</summary>
internal sealed class OperationTimes(IDbContextFactory<HistoryDb> databases) : IOperationTimes
{
    private const int MostRead = 200_000;

    /// <summary>
    /// The seconds that an operation took if it has succeeded, by its host's clock; null when that clock was set meanwhile. A
    /// rehearsal or download has none, since it would be counted among the checks.
    /// </summary>
    public static int? SecondsOf(OperationRecord operation) =>
        operation is { Status: OperationStatus.Succeeded, Work: not WorkKind.Download } && !operation.Work.IsRehearsal()
            && operation.CompletedAt - operation.StartedAt is { TotalDays: >= 0 and <= 1 } took
            ? (int)Math.Ceiling(took.TotalSeconds)
            : null;

    public async Task<IEnumerable<(string Target, int Seconds)>> Since(DateTimeOffset since, PatchMode? mode)
    {
        await using var database = await databases.CreateDbContextAsync();
        var kind = mode is null ? nameof(OperationKind.Reboot) : nameof(OperationKind.Patch);
        var (from, name) = (since.ToUnixTimeMilliseconds(), mode?.ToString());
        var withChecks = mode is PatchMode.DryRun;
        var rows = await database.Operations
            .Where(row => row.Kind == kind || (withChecks && row.Kind == OperationHistory.Check))
            .Where(row => row.Created >= from && row.Mode == name && row.Seconds != null)
            .OrderByDescending(row => row.Created).Take(MostRead)
            .Select(row => new { row.Target, row.Source, row.Seconds }).ToListAsync();
        return rows.Select(row => (Durations.KeyOf(row.Target, row.Source), row.Seconds!.Value));
    }
}
