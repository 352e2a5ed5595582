using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.History;
using NannyOrleans.Protocol.Ids;
using Orleans.Concurrency;

namespace NannyOrleans.Grains.Compliance;

/// <summary>Makes compliance reports. Key 0.</summary>
[GrainInterfaceType("compliance")]
public interface IComplianceGrain : IGrainWithIntegerKey
{
    /// <summary>Makes a report; for a time that has not come, of now.</summary>
    [Alias("Report")]
    Task<Outcome<ComplianceReport>> Report(ComplianceQuery query);

    /// <summary>Makes the same report for a caller in another process.</summary>
    [Alias("Packed")]
    Task<Outcome<PackedReport>> Packed(ComplianceQuery query);

    /// <inheritdoc cref="IComplianceHistory.Trend"/>
    [AlwaysInterleave]
    [Alias("Trend")]
    Task<IReadOnlyList<TrendDay>> Trend(DateOnly from, IReadOnlyList<string>? clusters);

    /// <inheritdoc cref="IComplianceHistory.Verdicts"/>
    [AlwaysInterleave]
    [Alias("Verdicts")]
    Task<IReadOnlyList<VerdictDay>> Verdicts(DateOnly from, DateOnly today, IReadOnlyList<string>? clusters);
}

[StatelessWorker]
[GrainType("compliance")]
internal sealed class ComplianceGrain(IComplianceHistory history, IFindingHistory findings, IAuditLog audit, TimeProvider clock)
    : Grain, IComplianceGrain
{
    private static readonly Refusal TooLarge =
        new("report-too-large", "That is too much for one report. Choose one cluster, or a shorter period.");

    public async Task<Outcome<ComplianceReport>> Report(ComplianceQuery query)
    {
        var now = clock.GetUtcNow();
        var clusterScope = new ClusterScope(query.Clusters?.Select(id => ClusterId.Parse(id)).ToHashSet());
        IReadOnlyList<Roster> rosters;
        if (query.At < now)
        {
            rosters = await history.Rosters(DateOnly.FromDateTime(query.At.UtcDateTime), query.Clusters);
            if (rosters is [])
            {
                return new Refusal("not-recorded", "day: nothing was recorded up to that day. Choose a later one.");
            }

            rosters = await WithNames(rosters, clusterScope);
        }
        else
        {
            query = query with { At = now };
            var stored = (await history.Rosters(DateOnly.MaxValue, query.Clusters)).ToDictionary(roster => roster.Cluster);
            var current = await GrainFactory.ReadRosters(clusterScope, now);
            rosters = [.. current.Select(roster => roster.After(stored.GetValueOrDefault(roster.Cluster), now))];
        }

        if (query.Take is 0)
        {
            return await SumUp(query, rosters);
        }

        if (await history.Exposures(query, ComplianceReport.WithOldCode(query, rosters)) is not { } exposures)
        {
            return TooLarge;
        }

        var installs = await history.Installs(query with { Take = ComplianceReport.MaxInstalls + 1 }, withPackages: true);
        if (installs.Count > ComplianceReport.MaxInstalls)
        {
            return TooLarge;
        }

        var records = await findings.Find(query);
        var seal = await ReadSeal();
        return ComplianceReport.Of(query, rosters, exposures, installs, seal, records);
    }

    public async Task<Outcome<PackedReport>> Packed(ComplianceQuery query)
    {
        var report = await Report(query);
        if (report.IsRefused)
        {
            return report.Refusal;
        }

        return await PackedReport.Of(report.Value);
    }

    public Task<IReadOnlyList<TrendDay>> Trend(DateOnly from, IReadOnlyList<string>? clusters) => history.Trend(from, clusters);

    public Task<IReadOnlyList<VerdictDay>> Verdicts(DateOnly from, DateOnly today, IReadOnlyList<string>? clusters) =>
        history.Verdicts(from, today, clusters);

    private async Task<ComplianceReport> SumUp(ComplianceQuery query, IReadOnlyList<Roster> rosters)
    {
        var sums = new ComplianceSums(query, rosters);
        await history.CountExposures(query, ComplianceReport.WithOldCode(query, rosters), sums);
        var installs = await history.CountInstalls(query);
        var records = await findings.Find(query);
        return sums.ToReport(installs, await ReadSeal(), records);
    }

    // Earlier releases kept no name of a cluster: it gets today's.
    private async Task<IReadOnlyList<Roster>> WithNames(IReadOnlyList<Roster> rosters, ClusterScope clusterScope)
    {
        if (rosters.All(roster => roster.Name is not null || roster.Cluster.IsMachine))
        {
            return rosters;
        }

        var names = (await GrainFactory.ReadClusters(clusterScope)).ToDictionary(cluster => cluster.Id, cluster => cluster.Name);
        return [.. rosters.Select(roster => roster with { Name = roster.Name ?? names.GetValueOrDefault(roster.Cluster) })];
    }

    private async Task<string?> ReadSeal()
    {
        var newest = await audit.Find(new(1));
        if (newest is [var head])
        {
            return $"{head.Sequence}:{head.Hash}";
        }

        return null;
    }
}
