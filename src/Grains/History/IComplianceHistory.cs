using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.History;

/// <summary>Where the days' rosters and the times of pending updates are kept.</summary>
public interface IComplianceHistory
{
    /// <summary>True when this process has stored just this for the day.</summary>
    bool Has(Roster roster, TrendDay day);

    /// <summary>Stores a cluster's roster for today, in one transaction with the entries of the audit log that follow from it.</summary>
    Task Keep(Roster roster, TrendDay day, DateTimeOffset now, IReadOnlyList<AuditEntry>? entries = null);

    /// <summary>Stores an empty roster for each cluster that is not in the fleet any more.</summary>
    Task CloseGone(IReadOnlyList<ClusterId> fleet, DateTimeOffset now);

    /// <summary>The rosters of a day; for a cluster without one, its last as stale.</summary>
    Task<IReadOnlyList<Roster>> Rosters(DateOnly day, IReadOnlyList<string>? clusters);

    /// <summary>What is pending now, by cluster: in some clusters, or with null in all.</summary>
    Task<ILookup<ClusterId, OpenUpdates>> Open(IReadOnlyList<ClusterId>? clusters = null);

    /// <summary>The exposures that touch a period; null when there are more than a report reads.</summary>
    /// <param name="query">The period and its machines.</param>
    /// <param name="earlier">Machines of which the security updates that were closed since an earlier time are read, too.</param>
    Task<IReadOnlyList<Exposure>?> Exposures(ComplianceQuery query, IReadOnlyDictionary<string, DateTimeOffset> earlier);

    /// <summary>Adds the same exposures to sums, however many they are.</summary>
    Task CountExposures(ComplianceQuery query, IReadOnlyDictionary<string, DateTimeOffset> earlier, ComplianceSums sums);

    /// <summary>Counts the installations that ended in a period.</summary>
    Task<int> CountInstalls(ComplianceQuery query);

    /// <summary>The installations that ended in a period, newest first, up to the query's number.</summary>
    Task<IReadOnlyList<InstallRecord>> Installs(ComplianceQuery query, bool withPackages);

    /// <summary>The sums of each day since one.</summary>
    Task<IReadOnlyList<TrendDay>> Trend(DateOnly from, IReadOnlyList<string>? clusters);

    /// <summary>The verdicts of each day from one until before today. A day whose rosters have no verdicts is missing.</summary>
    Task<IReadOnlyList<VerdictDay>> Verdicts(DateOnly from, DateOnly today, IReadOnlyList<string>? clusters);
}
