using System.Text.Json;
using Microsoft.EntityFrameworkCore;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Silo.Audit;

namespace NannyOrleans.Silo.History;

/// <summary>Alerts and notices in SQL.</summary>
internal sealed class AlertLog(IDbContextFactory<HistoryDb> databases, HistoryWrites writes) : IAlertLog
{
    private const int MostFailures = 5000;
    private static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    public async Task<IReadOnlyList<Alert>> Unsettled() =>
        [.. (await databases.Read(all => all.Alerts.Where(row => !row.Settled))).Select(Read)];

    public Task Keep(AlertChanges changes, long last, DateTimeOffset now) => writes.Write(async database =>
    {
        var rows = await database.Alerts.Where(row => !row.Settled).ToDictionaryAsync(row => row.Id);
        foreach (var alert in changes.Changed)
        {
            var row = rows.GetValueOrDefault(alert.Id)
                ?? database.Alerts.Add(new() { Id = alert.Id, Cluster = alert.Cluster?.Value, Kind = alert.Kind }).Entity;
            (row.Severity, row.Muted, row.Settled) = ((int)alert.Severity, alert.Muted is not null, alert.IsSettled);
            (row.Ended, row.Record) = (alert.EndedAt?.ToUnixTimeMilliseconds(), JsonSerializer.Serialize(alert, Json));
        }

        database.Notices.AddRange(
            changes.News.Select((alert, at) =>
                new NoticeRow(last + 1 + at, now.ToUnixTimeMilliseconds(), JsonSerializer.Serialize(alert, Json))));
    });

    public async Task<long> Last() =>
        (await databases.Read(all => all.Notices.Select(row => row.Number).OrderDescending().Take(1))).FirstOrDefault();

    public async Task<IReadOnlyList<Notice>> After(long cursor, int take) =>
    [
        .. (await databases.Read(all => all.Notices.AsNoTracking().Where(row => row.Number > cursor).OrderBy(row => row.Number).Take(take)))
            .Select(row => new Notice(
                row.Number, DateTimeOffset.FromUnixTimeMilliseconds(row.At), JsonSerializer.Deserialize<Alert>(row.Record, Json)!)),
    ];

    public async Task<PendingPage<Alert>> List(AlertQuery query)
    {
        await using var database = await databases.CreateDbContextAsync();
        var rows = database.Alerts.AsNoTracking();
        rows = query.Clusters is { } seen ? rows.Where(row => seen.Contains(row.Cluster)) : rows;
        rows = query.Id is { } id ? rows.Where(row => row.Id == id) : rows;
        rows = query.IsOpen switch
        {
            true => rows.Where(row => !row.Settled && row.Ended == null).OrderBy(row => row.Muted).ThenByDescending(row => row.Severity)
                .ThenByDescending(row => row.Id),
            false => rows.Where(row => row.Ended != null).OrderByDescending(row => row.Id),
            null => rows.OrderByDescending(row => row.Id),
        };
        return new(await rows.CountAsync(), [.. (await rows.Skip(query.Skip).Take(query.Take).ToListAsync()).Select(Read)]);
    }

    public Task See(string id, string person, DateTimeOffset now) => writes.Write(database => database.Execute(
        $"""UPDATE "alerts" SET "SeenBy" = {person}, "SeenAt" = {now.ToUnixTimeMilliseconds()} WHERE "Id" = {id} AND "SeenBy" IS NULL"""));

    // The audit log has no gaps and is committed in its order, which the operations' own table is not.
    public async Task<(IReadOnlyList<FailedTask> Tasks, long Cursor)> Failures(long? cursor, DateTimeOffset now)
    {
        await using var database = await databases.CreateDbContextAsync();
        var (head, recent) = ((await AuditAppending.Head(database))?.Sequence ?? 0, now.AddHours(-1).ToUnixTimeMilliseconds());
        var rows =
            await (cursor is { } after ? database.Audit.Where(row => row.Sequence > after) : database.Audit.Where(row => row.At > recent))
            .Where(row => row.Sequence <= head && row.Action == "end-job" && row.Result != "succeeded" && row.Result != "cancelled")
            .AsNoTracking().OrderBy(row => row.Sequence).Take(MostFailures).ToListAsync();
        FailedTask[] tasks =
        [
            .. from row in rows
               let found = HistoryEntries.FailedWork().Match(row.Detail ?? string.Empty).Groups
               where found[0].Success
               select new FailedTask(
                   found["id"].Value, ClusterId.Parse(row.Cluster!), row.Target, found["update"].Success, row.Result, found["why"].Value),
        ];
        return (tasks, rows.Count is MostFailures ? rows[^1].Sequence : head);
    }

    public async Task<IReadOnlyDictionary<string, string>> LastGood(IReadOnlyList<string> machines) => machines is [] ? [] :
        (await databases.Read(all => all.Operations
            .Where(row =>
                EF.Parameter(machines).Contains(row.Target) && row.Mode == "Apply" && row.Status == nameof(OperationStatus.Succeeded))
            .GroupBy(row => row.Target).Select(rows => new { rows.Key, Id = rows.Max(row => row.Id)! })))
            .ToDictionary(one => one.Key, one => one.Id);

    private static Alert Read(AlertRow row) => JsonSerializer.Deserialize<Alert>(row.Record, Json)! with
    {
        SeenBy = row.SeenBy,
        SeenAt = row.SeenAt is { } at ? DateTimeOffset.FromUnixTimeMilliseconds(at) : null,
    };
}
