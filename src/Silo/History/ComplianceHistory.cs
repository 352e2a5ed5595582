using System.Collections.Concurrent;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text.Json;
using Microsoft.EntityFrameworkCore;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Grains.History;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Silo.History;

/// <summary>Rosters, exposures and installations in SQL.</summary>
internal sealed class ComplianceHistory(IDbContextFactory<HistoryDb> databases, HistoryWrites writes) : IComplianceHistory
{
    private const int MachinesAtOnce = 500;

    private static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    private readonly ConcurrentDictionary<ClusterId, (TrendDay Day, string Hash)> written = [];

    // The roster of a past day does not change, and a large one takes long to unpack.
    private readonly ConcurrentDictionary<(string Cluster, int Day), VerdictCounts?> counted = [];

    public bool Has(Roster roster, TrendDay day) => written.TryGetValue(roster.Cluster, out var last) && last == (day, HashOf(roster));

    // What was pending on a machine that has left ends with it: the next guest of its number does not inherit the days.
    public async Task Keep(Roster roster, TrendDay day, DateTimeOffset now, IReadOnlyList<AuditEntry>? entries = null)
    {
        var at = now.ToUnixTimeMilliseconds();
        var before = (await Rosters(DateOnly.MaxValue, [roster.Cluster.Value])).SelectMany(one => one.Machines);
        var left = before.Select(one => one.Id).Except(roster.Machines.Select(one => one.Id));
        using var packed = new MemoryStream();
        await using (var packing = new BrotliStream(packed, CompressionLevel.Fastest))
        {
            await JsonSerializer.SerializeAsync(packing, roster, Json);
        }

        await writes.Write(async (database, audit) =>
        {
            foreach (var entry in entries ?? [])
            {
                audit.Add(entry);
            }

            var (cluster, number) = (roster.Cluster.Value, day.Day.DayNumber);
            await database.Execute($"""DELETE FROM "rosters" WHERE "Cluster" = {cluster} AND "Day" = {number}""");
            foreach (var machine in left)
            {
                await database.Execute($"""UPDATE "exposures" SET "Until" = {at} WHERE "Until" IS NULL AND "Target" = {machine}""");
            }

            database.Rosters.Add(
                new(cluster, number, roster.Machines.Count, day.Open, day.Security, day.Overdue, day.Unchecked, packed.ToArray()));
        });
        written[roster.Cluster] = (day, HashOf(roster));
    }

    public async Task CloseGone(IReadOnlyList<ClusterId> fleet, DateTimeOffset now)
    {
        var empty = new TrendDay(DateOnly.FromDateTime(now.UtcDateTime), 0, 0, 0, 0);
        var recorded = await databases.Read(all => Newest(all, int.MaxValue).Where(row => row.Machines > 0).Select(row => row.Cluster));
        foreach (var gone in recorded.Select(id => ClusterId.Parse(id)).Except(fleet))
        {
            await Keep(new Roster(gone, [], [], [], []), empty, now);
            written.TryRemove(gone, out _);
        }
    }

    public async Task<IReadOnlyList<Roster>> Rosters(DateOnly day, IReadOnlyList<string>? clusters) =>
    [
        .. (await databases.Read(all => Newest(all, day.DayNumber).Where(row => clusters == null || clusters.Contains(row.Cluster))))
            .Select(row => row.Day == day.DayNumber ? Unpack(row.Record) : Unpack(row.Record).Stale()),
    ];

    public async Task<ILookup<ClusterId, OpenUpdates>> Open(IReadOnlyList<ClusterId>? clusters = null) =>
        (await databases.Read(all => ExposuresIn(all, clusters).Where(row => row.Until == null)
            .GroupBy(row => new { row.Target, row.Cluster, row.Security, row.Since })
            .Select(rows => new { rows.Key, Count = rows.Count() })))
        .ToLookup(one => ClusterId.Parse(one.Key.Cluster), one =>
            new OpenUpdates(one.Key.Target, one.Key.Security, Time(one.Key.Since), one.Count));

    public async Task<IReadOnlyList<Exposure>?> Exposures(ComplianceQuery query, IReadOnlyDictionary<string, DateTimeOffset> earlier)
    {
        await using var database = await databases.CreateDbContextAsync();
        var rows = InPeriod(database, query);
        if (await rows.CountAsync() > ComplianceReport.MaxUpdates)
        {
            return null;
        }

        var texts = new SharedTexts();
        var cves = new Dictionary<string, IReadOnlyList<string>>();
        var exposures = await rows.AsAsyncEnumerable().Select(Read).ToListAsync();
        foreach (var machines in earlier.Chunk(MachinesAtOnce))
        {
            var fixes = FixesBefore(database, query, machines).AsAsyncEnumerable().Select(Read);
            await foreach (var closed in fixes.Where(closed => closed.Until > earlier[closed.Machine]))
            {
                exposures.Add(closed);
                if (exposures.Count > ComplianceReport.MaxUpdates)
                {
                    return null;
                }
            }
        }

        return exposures;

        Exposure Read(ExposureRow row)
        {
            var exposure = row.Read();
            var numbers = row.Cves ?? string.Empty;
            cves.TryAdd(numbers, exposure.Cves);
            return exposure with
            {
                Machine = texts.Of(exposure.Machine),
                Package = texts.Of(exposure.Package),
                Installed = texts.Of(exposure.Installed),
                Available = texts.Of(exposure.Available),
                Operation = texts.Of(exposure.Operation),
                Source = texts.Of(exposure.Source),
                Cves = cves[numbers],
            };
        }
    }

    // On the thread pool: SQLite does its work in the caller's thread, which is a grain's.
    public Task CountExposures(ComplianceQuery query, IReadOnlyDictionary<string, DateTimeOffset> earlier, ComplianceSums sums) =>
        Task.Run(async () =>
        {
            await using var database = await databases.CreateDbContextAsync();
            await foreach (var (exposure, count) in Alike(InPeriod(database, query)))
            {
                sums.Add(exposure, count);
            }

            foreach (var machines in earlier.Chunk(MachinesAtOnce))
            {
                await foreach (var (closed, count) in Alike(FixesBefore(database, query, machines)))
                {
                    if (closed.Until > earlier[closed.Machine])
                    {
                        sums.Add(closed, count);
                    }
                }
            }
        });

    public async Task<int> CountInstalls(ComplianceQuery query)
    {
        await using var database = await databases.CreateDbContextAsync();
        return await InstallsOf(database, query).CountAsync();
    }

    public async Task<IReadOnlyList<InstallRecord>> Installs(ComplianceQuery query, bool withPackages)
    {
        await using var database = await databases.CreateDbContextAsync();
        var texts = new SharedTexts();
        return await InstallsOf(database, query)
            .OrderByDescending(row => row.Completed).Take(query.Take).Select(row => row.Record).AsAsyncEnumerable()
            .Select(record => JsonSerializer.Deserialize<OperationRecord>(record, Json)!)
            .Select(one => new InstallRecord(
                one.Id.Value, one.Target, one.Name, one.CompletedAt!.Value, one.RequestedBy, one.ApprovedBy, one.Failure?.Code,
                withPackages && one is { Findings: { } found, Failure: not { Code: OperationMachine.PlanChanged } }
                && one.Evidence is not { RolledBack: true }
                    ? [.. found.Packages.Where(package => !found.Failed.Contains(package.Name)).Select(package => texts.Of($"{package}"))]
                    : [])
            {
                Origin = one.Origin,
                Outcome = UpdateLedger.OutcomeAtEnd(one),
                HadNothing = one is { Failure: null, Findings: { Packages: [], Removed: [] } },
            })
            .ToListAsync();
    }

    public async Task<IReadOnlyList<TrendDay>> Trend(DateOnly from, IReadOnlyList<string>? clusters) =>
        await databases.Read(all => all.Rosters
        .Where(row => row.Day >= from.DayNumber && (clusters == null || clusters.Contains(row.Cluster)))
        .GroupBy(row => row.Day).OrderBy(rows => rows.Key).Select(rows => new TrendDay(
            DateOnly.FromDayNumber(rows.Key), rows.Sum(row => row.Open), rows.Sum(row => row.Security), rows.Sum(row => row.Overdue),
            rows.Sum(row => row.Unchecked))));

    public async Task<IReadOnlyList<VerdictDay>> Verdicts(DateOnly from, DateOnly today, IReadOnlyList<string>? clusters)
    {
        var recorded = await databases.Read(all => all.Rosters
            .Where(row => row.Day >= from.DayNumber && row.Day < today.DayNumber && (clusters == null || clusters.Contains(row.Cluster)))
            .Select(row => new { row.Day, row.Cluster }));
        var days = new List<VerdictDay>();
        foreach (var day in recorded.GroupBy(row => row.Day, row => row.Cluster).OrderBy(day => day.Key))
        {
            await Count(day.Key, [.. day.Where(cluster => !counted.ContainsKey((cluster, day.Key)))]);
            if (VerdictCounts.Sum(day.Select(cluster => counted.GetValueOrDefault((cluster, day.Key)))) is { } sum)
            {
                days.Add(new(DateOnly.FromDayNumber(day.Key), sum));
            }
        }

        foreach (var old in counted.Keys.Where(key => key.Day < from.DayNumber))
        {
            counted.TryRemove(old, out _);
        }

        return days;
    }

    /// <summary>
    /// Drops rosters, exposures, findings, alerts and notices that ended before a time. The newest notice stays: the next one's number
    /// follows it.
    /// </summary>
    public async Task Prune(DateTimeOffset before)
    {
        await PruneModel(before);
        await FindingHistory.Prune(writes, before);
    }

    private Task PruneModel(DateTimeOffset before) => writes.Write(async database =>
    {
        var (limit, day) = (before.ToUnixTimeMilliseconds(), DateOnly.FromDateTime(before.UtcDateTime).DayNumber);
        await database.Execute($"""DELETE FROM "exposures" WHERE "Until" < {limit}""");
        await database.Execute($"""DELETE FROM "rosters" WHERE "Day" < {day}""");
        await database.Execute($"""DELETE FROM "alerts" WHERE "Settled" AND "Ended" < {limit}""");
        await database.Execute($"""DELETE FROM "notices" WHERE "At" < {limit} AND "Number" < (SELECT MAX("Number") FROM "notices")""");
    });

    private static IQueryable<ExposureRow> InPeriod(HistoryDb database, ComplianceQuery query)
    {
        var (from, at) = (query.From.ToUnixTimeMilliseconds(), query.At.ToUnixTimeMilliseconds());
        return database.Exposures.AsNoTracking().Where(row => row.Since <= at && (row.Until == null || row.Until >= from)
            && (query.Clusters == null || query.Clusters.Contains(row.Cluster)) && (query.Machine == null || row.Target == query.Machine));
    }

    // The security updates of some machines that were closed before the period, since the earliest of their times.
    private static IQueryable<ExposureRow> FixesBefore(
        HistoryDb database, ComplianceQuery query, KeyValuePair<string, DateTimeOffset>[] machines)
    {
        string[] ids = [.. machines.Select(machine => machine.Key)];
        var since = machines.Min(machine => machine.Value).ToUnixTimeMilliseconds();
        var from = query.From.ToUnixTimeMilliseconds();
        return database.Exposures.AsNoTracking()
            .Where(row => row.Security && row.Until > since && row.Until < from && ids.Contains(row.Target));
    }

    // One exposure for all that one check has found and one installation has closed, without package and version.
    private static async IAsyncEnumerable<(Exposure Exposure, int Count)> Alike(IQueryable<ExposureRow> rows)
    {
        var groups = rows
            .GroupBy(row => new { row.Target, row.Security, row.SecurityUnknown, row.Since, row.Until, IsHeld = row.Available == null })
            .Select(same => new { same.Key, Count = same.Count() });
        await foreach (var same in groups.AsAsyncEnumerable())
        {
            var exposure = new Exposure(same.Key.Target, string.Empty, same.Key.Security, Time(same.Key.Since))
            {
                SecurityUnknown = same.Key.SecurityUnknown,
                Available = same.Key.IsHeld ? null : string.Empty,
                Until = same.Key.Until is { } until ? Time(until) : null,
            };
            yield return (exposure, same.Count);
        }
    }

    private static IQueryable<OperationRow> InstallsOf(HistoryDb database, ComplianceQuery query)
    {
        var (from, at) = (query.From.ToUnixTimeMilliseconds(), query.At.ToUnixTimeMilliseconds());
        return database.Operations.Where(row => row.Mode == "Apply" && row.Completed >= from && row.Completed <= at
            && (query.Clusters == null || query.Clusters.Contains(row.Cluster)) && (query.Machine == null || row.Target == query.Machine));
    }

    private async Task Count(int day, string[] clusters)
    {
        foreach (var some in clusters.Chunk(MachinesAtOnce))
        {
            var rows = await databases.Read(all => all.Rosters.AsNoTracking().Where(row => row.Day == day && some.Contains(row.Cluster)));
            foreach (var row in rows)
            {
                counted[(row.Cluster, day)] = await Task.Run(() => VerdictsOf(Unpack(row.Record)));
            }
        }
    }

    // Data formats 1 and 2 have no facets.
    private static VerdictCounts? VerdictsOf(Roster roster)
    {
        var judged = roster.Machines.Where(machine => machine.Facets is not null).ToArray();
        var isOfOldFormat = judged is [] && roster.Machines.Any(machine => machine.Unchecked is not Roster.NoAgent);
        return isOfOldFormat ? null : VerdictCounts.Of(judged.Select(machine => machine.Verdict));
    }

    // As a table, which both databases join by a hash. PostgreSQL may compare each row with each member of an array.
    private static IQueryable<ExposureRow> ExposuresIn(HistoryDb all, IReadOnlyList<ClusterId>? clusters)
    {
        if (clusters is null)
        {
            return all.Exposures;
        }

        var ids = JsonSerializer.Serialize(clusters);
        if (all is PostgresHistoryDb)
        {
            return all.Exposures.FromSql(
                $"""SELECT * FROM "exposures" WHERE "Cluster" IN (SELECT value FROM json_array_elements_text({ids}::json))""");
        }

        return all.Exposures.FromSql($"""SELECT * FROM "exposures" WHERE "Cluster" IN (SELECT value FROM json_each({ids}))""");
    }

    private static IQueryable<RosterRow> Newest(HistoryDb all, int day) => all.Rosters.AsNoTracking()
        .Where(row => row.Day == all.Rosters.Where(other => other.Cluster == row.Cluster && other.Day <= day).Max(other => other.Day));

    private static Roster Unpack(byte[] packed)
    {
        using var unpacking = new BrotliStream(new MemoryStream(packed), CompressionMode.Decompress);
        return JsonSerializer.Deserialize<Roster>(unpacking, Json)!;
    }

    // Through a stream: a large cluster's JSON would be garbage on the large object heap at each look.
    private static string HashOf(Roster roster)
    {
        using var hash = SHA256.Create();
        using var stream = new CryptoStream(Stream.Null, hash, CryptoStreamMode.Write);
        JsonSerializer.Serialize(stream, roster, Json);
        stream.FlushFinalBlock();
        return Convert.ToHexString(hash.Hash!);
    }

    private static DateTimeOffset Time(long milliseconds) => DateTimeOffset.FromUnixTimeMilliseconds(milliseconds);
}
