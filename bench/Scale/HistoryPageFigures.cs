using System.Diagnostics;
using System.Text.Json;

namespace NannyOrleans.Bench.Scale;

/// <summary>Times pages of History after one real update was copied to every guest, once for each week.</summary>
internal sealed class HistoryPageFigures(WholeFleet fleet, int weeks, int samples)
{
    private const int PageSize = 50;

    private static readonly TimeSpan UpdateTimeout = TimeSpan.FromMinutes(2);

    private BenchServer Server => fleet.Installation.People;

    private int Guests => fleet.Hosts * Layout.GuestsPerHost;

    public async Task Measure()
    {
        var model = await UpdateOneGuest();
        await CopyToAllGuests(model.GetProperty("id").GetString()!, model.GetProperty("agent_id").GetString()!);
        var oldest = CreateId(week: weeks - 1, guest: 0);
        (string Name, Func<int, string> Query, int Entries)[] pages =
        [
            ("newest", _ => string.Empty, PageSize),
            ("oldest", _ => $"before={oldest}", PageSize),
            ("machine", number => $"agent_id={FindContainer(number)}", Math.Min(weeks, PageSize)),
            ("package", _ => "package=library-7", PageSize),
            ("rare-package", _ => "package=rare-", Math.Min(weeks, PageSize)),
            ("old-package", _ => Layout.Text($"package=week-{weeks}-"), PageSize),
            ("unknown-package", number => Layout.Text($"package=absent-{number}"), 0),
        ];

        using var stop = new CancellationTokenSource();
        var checking = fleet.CheckDaily(stop.Token);
        foreach (var (name, query, entries) in pages)
        {
            var times = new Times();
            for (var number = 0; number < samples; number++)
            {
                var began = Stopwatch.GetTimestamp();
                var page = await Server.Get($"/api/history?{query(number)}");
                times.Add(Stopwatch.GetElapsedTime(began));
                if (page.GetArrayLength() != entries)
                {
                    throw new InvalidOperationException(Layout.Text($"{query(number)} has {page.GetArrayLength()} of {entries} entries."));
                }
            }

            Figures.Say($"  {name}: p50 {times.At(50):F0} ms, p99 {times.At(99):F0} ms, slowest {times.At(100):F0} ms of {times.Count}");
            Figures.AtMost(Layout.Text($"scale-{Guests}-guests-history-{name}-p99"), times.At(99), "ms", 300);
        }

        await stop.CancelAsync();
        await checking;
    }

    private static string CreateId(int week, int guest) => Layout.Text($"01K9{week:D11}{guest:D11}");

    private string FindContainer(int number)
    {
        var host = number * fleet.Hosts / samples;
        return Layout.Text($"{Layout.Host(host).Cluster}-lxc-{100 + (host % Layout.HostsPerCluster * Layout.GuestsPerHost)}");
    }

    private async Task<JsonElement> UpdateOneGuest()
    {
        await fleet.StartUpdate(host: 0);
        var watch = Stopwatch.StartNew();
        while (watch.Elapsed < UpdateTimeout)
        {
            var history = await Server.Get("/api/history");
            if (history.GetArrayLength() > 0)
            {
                return history[0];
            }

            await Task.Delay(TimeSpan.FromSeconds(1));
        }

        throw new TimeoutException("The first update is not in History.");
    }

    // Each copy is indexed under eleven more package names, as a usual weekly update is. The guests are of 500 kinds, each with a
    // different list in every week, and one guest has a package of its own.
    private async Task CopyToAllGuests(string id, string target)
    {
        const int PerCluster = Layout.HostsPerCluster * Layout.GuestsPerHost;
        var watch = Stopwatch.StartNew();
        for (var week = 1; week <= weeks; week++)
        {
            await fleet.Installation.Sql(Layout.Text($"""
                WITH guests AS (
                    SELECT number, '01K9' || lpad('{week}', 11, '0') || lpad(number::text, 11, '0') AS id, cluster,
                        cluster || '-lxc-' || (100 + number % {PerCluster}) AS target,
                        CASE number WHEN 0 THEN 500 ELSE number % 500 END AS kind
                    FROM generate_series(0, {Guests - 1}) AS number,
                        LATERAL (SELECT 'c' || lpad(to_hex(number / {PerCluster}), 16, '0') AS cluster) AS named),
                model AS MATERIALIZED (SELECT to_jsonb(operations)::text AS json FROM operations WHERE "Id" = '{id}'),
                copied AS (
                    INSERT INTO operations SELECT copy.* FROM guests, model, LATERAL jsonb_populate_record(
                        NULL::operations, replace(replace(json, '{id}', id), '{target}', target)::jsonb) AS copy),
                lists AS (
                    INSERT INTO change_names ("Id", "Names")
                    SELECT {week} * 1000 + kind, "Names" || CASE kind WHEN 500 THEN E'\nrare-tool' ELSE E'\nweek-{week}-tool' END ||
                        (SELECT string_agg(E'\nlibrary-' || (kind + step) % 500, '') FROM generate_series(1, 10) AS step)
                    FROM generate_series(0, 500) AS kind, change_names
                    WHERE "Id" = (SELECT "NameList" FROM changes WHERE "Id" = '{id}'))
                INSERT INTO changes ("Id", "At", "Cluster", "Target", "Work", "NameList")
                SELECT id, "At" - {week}::bigint * 604800000 - number, cluster, target, "Work", {week} * 1000 + kind
                FROM guests, changes WHERE "Id" = '{id}'
                """));
        }

        await fleet.Installation.Sql("VACUUM ANALYZE changes, change_names, operations");
        Figures.Say($"{Guests} guests with {weeks} updates each, copied in {watch.Elapsed.TotalSeconds:F0} s");
    }
}
