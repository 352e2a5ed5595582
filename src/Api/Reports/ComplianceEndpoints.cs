using System.ComponentModel;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Schedules;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Grains.Compliance;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Reports;

/// <summary>What an auditor asks.</summary>
internal static class ComplianceEndpoints
{
    public const int TrendDays = 90;

    public static void MapCompliance(this IEndpointRouteBuilder routes)
    {
        var compliance = routes.MapGroup("/api/compliance").Needs(Permissions.View).WithTags("Compliance");
        compliance.MapGet("/", Report).WithName("GetCompliance")
            .WithSummary("Get what was open at the end of a day and for how long, and what was installed in the period before.")
            .Produces<ComplianceReport>().ProducesValidationProblem();
        compliance.MapGet("/trend", Trend).WithName("GetComplianceTrend")
            .WithSummary("Get the pending updates of each of the last 90 days. A day on which the server did not look is missing.");
    }

    internal static async Task<IResult> Report(
        [Description("The day in UTC, such as 2027-03-31; without it, now.")] string? day,
        [Description("The first day of the period; without it, the period has 30 days.")] string? from,
        [Description("Only this cluster, by id or name.")] string? cluster,
        [Description("Only this host, guest or machine, by its id or any short form of it.")] string? machine,
        [Description("json (the usual), csv, or html to print.")] string? format,
        [Description("The most rows of each list; without it, all.")] string? rows,
        [Description("With html: true also prints each installation and each single update.")] string? details,
        HttpContext http, Requester who, ReportOptions options, ReportTurns turns, ReportCalls reports, IGrainFactory grains,
        TimeProvider clock)
    {
        var errors = QueryFields.Odd(http.Request.Query.Keys, ["day", "from", "cluster", "machine", "format", "rows", "details"]);
        var last = Day("day", day, clock.GetUtcNow(), "today") ?? new(clock.GetUtcNow().UtcDateTime.Date, TimeSpan.Zero);
        var first = Day("from", from, last, "the report's day") ?? last.AddDays(-29);
        var take = errors.Number("rows", rows, 0, int.MaxValue) ?? int.MaxValue;
        errors.Check("format", format is null or "json" or "csv" or "html", "It must be json, csv or html.");
        errors.Check("details", details is null or "true" or "false", "It must be true or false.");
        var clusterScope = who.ClusterScope;
        if (!string.IsNullOrEmpty(cluster))
        {
            var clusters = await errors.ReadClusters([cluster], null, who.ClusterScope, grains);
            clusterScope = new ClusterScope(clusters.ToHashSet());
        }

        if (errors.Count > 0)
        {
            return Problems.Invalid(errors.ToDictionary(error => ParameterOf(error.Key), error => error.Value));
        }

        string? only = null;
        if (machine is not null)
        {
            var (target, problem) = await grains.Resolve(machine, who);
            if (problem is not null)
            {
                return problem;
            }

            if (target is not null)
            {
                var inside = await grains.Inside(target);
                only = inside.Id;
            }
        }

        var endOfDay = last.AddDays(1).AddMilliseconds(-1);
        var query = new ComplianceQuery(first, endOfDay, clusterScope.Ids(), only, take);
        await turns.Answer(http, mayBeLarge: take > ReportTurns.ExtractRows && only is null, Make);
        return TypedResults.Empty;

        async Task<(IResult Answer, int Rows)> Make()
        {
            var report = await reports.Get(query);
            if (report.IsRefused)
            {
                return (report.Refusal.ToResult()!, 0);
            }

            var made = report.Value with
            {
                Organisation = string.IsNullOrWhiteSpace(options.Organisation) ? http.Request.Host.Value : options.Organisation,
                MadeBy = who.Name,
                MadeAt = clock.GetUtcNow(),
            };
            IResult answer = format switch
            {
                "csv" => new StreamedText("text/csv; charset=utf-8", ReportTable.Csv(made), $"compliance-{last:yyyy-MM-dd}.csv"),
                "html" => new PrintedReport(made, query, withDetails: details is "true").ToPage(),
                _ => TypedResults.Ok(made),
            };
            return (answer, ReportTurns.RowsOf(made));
        }

        DateTimeOffset? Day(string field, string? text, DateTimeOffset latest, string called)
        {
            if (string.IsNullOrEmpty(text))
            {
                return null;
            }

            var read = Moments.ReadDay(text, TimeZoneInfo.Utc, clock.GetUtcNow(), MomentRole.Past);
            if (read.Problem is { } problem)
            {
                errors[field] = [problem];
                return null;
            }

            var start = new DateTimeOffset(read.Value, TimeOnly.MinValue, TimeSpan.Zero);
            var isInRange = start > DateTimeOffset.UnixEpoch && start <= latest;
            errors.Check(field, isInRange, $"It must be a day in UTC like 2026-03-31, and not after {called}.");
            return isInRange ? start : null;
        }
    }

    internal static async Task<Ok<IReadOnlyList<TrendDay>>> Trend(Requester who, IGrainFactory grains, TimeProvider clock)
    {
        var today = DateOnly.FromDateTime(clock.GetUtcNow().UtcDateTime);
        var days = await grains.GetGrain<IComplianceGrain>(0).Trend(today.AddDays(-TrendDays), who.ClusterScope.Ids());
        return TypedResults.Ok(days);
    }

    private static string ParameterOf(string field) => field is "clusters" ? "cluster" : field;
}
