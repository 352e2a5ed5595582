using NannyOrleans.Domain.Compliance;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.History;

/// <summary>Where the times of open vulnerabilities are kept.</summary>
public interface IFindingHistory
{
    /// <summary>Runs the work of one portion. Few run at a time in a silo, so that other writes never wait for long.</summary>
    Task InTurn(Func<Task> portion);

    /// <summary>The mark with which the records of each machine of a cluster were last written.</summary>
    Task<Dictionary<string, string>> Marks(ClusterId cluster);

    /// <summary>The open records of a cluster that are or were exploited.</summary>
    Task<IReadOnlyList<FindingRecord>> Exploited(ClusterId cluster);

    /// <summary>The open records of some machines, and their closed ones of some numbers that have not ended for good.</summary>
    Task<IReadOnlyList<FindingRecord>> Read(ClusterId cluster, IReadOnlyCollection<string> machines, IReadOnlyCollection<string> cves);

    /// <summary>Stores new and changed records, and the marks of their machines, all or nothing.</summary>
    Task Keep(ClusterId cluster, IReadOnlyCollection<FindingRecord> records, IReadOnlyDictionary<string, string> marks);

    /// <summary>Ends the records of some machines for good, and forgets their marks. Idempotent.</summary>
    Task Finish(ClusterId cluster, IReadOnlyCollection<string> machines, string endedBy, DateTimeOffset now);

    /// <summary>Does that for each cluster that is not in the fleet any more.</summary>
    Task FinishGone(IReadOnlyList<ClusterId> fleet, DateTimeOffset now);

    /// <summary>The records that were open at the end of a period, or ended in it.</summary>
    Task<FindingRecordPage> Find(ComplianceQuery query);
}
