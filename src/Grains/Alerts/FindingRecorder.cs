using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.History;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Alerts;

/// <summary>
/// Keeps the history of one cluster's findings. A machine's records are stored together with its mark, so the marks say what is due, also
/// after a crash. It belongs to one grain, whose searches go on between the steps of <see cref="Record"/>.
/// </summary>
internal sealed class FindingRecorder(ClusterId cluster, IFindingHistory history, IGrainFactory grains, TimeProvider clock)
{
    // The records of a cluster that is removed are ended by another grain, and the cluster may come back.
    private static readonly TimeSpan CopyStands = TimeSpan.FromMinutes(10);

    private Dictionary<string, string> marks = [];
    private Dictionary<string, FindingRecord[]> exploited = [];
    private DateTimeOffset? readAt;

    /// <summary>The open records of exploited vulnerabilities.</summary>
    public IEnumerable<FindingRecord> Exploited => exploited.Values.SelectMany(records => records);

    /// <summary>Reads what is stored, unless its copy is new. Not while <see cref="Record"/> runs.</summary>
    public async Task Refresh(DateTimeOffset now)
    {
        if (readAt <= now && now - readAt < CopyStands)
        {
            return;
        }

        marks = await history.Marks(cluster);
        var records = marks.Count is 0 ? [] : await history.Exploited(cluster);
        exploited = records.GroupBy(record => record.Machine).ToDictionary(machine => machine.Key, machine => machine.ToArray());
        readAt = now;
    }

    /// <summary>The book, where a machine with records can't be seen. Only it tells "off" from "unknown". Else null.</summary>
    public async Task<AdvisoryBook?> BookFor(IReadOnlyList<WatchedFindings> machines)
    {
        if (!machines.Any(watched => watched.IsUnknown && marks.ContainsKey(watched.Machine.Id)))
        {
            return null;
        }

        return await grains.GetGrain<IAdvisoriesGrain>(0).Book();
    }

    /// <summary>True when <see cref="Record"/> has something to do.</summary>
    public bool IsBehind(IReadOnlyList<WatchedFindings> machines, bool areAdvisoriesOff) =>
        areAdvisoriesOff || Gone(machines) is not [] || FindingRecords.Portions(machines, marks).Any();

    /// <summary>Writes what has changed, a portion at a time.</summary>
    /// <param name="machines">All machines of the cluster.</param>
    /// <param name="areAdvisoriesOff">True when nobody looks for vulnerabilities any more.</param>
    public async Task Record(IReadOnlyList<WatchedFindings> machines, bool areAdvisoriesOff)
    {
        try
        {
            await Finish(Gone(machines), FindingRecord.MachineRemoved);
            if (areAdvisoriesOff)
            {
                await Finish([.. marks.Keys], FindingRecord.AdvisoriesOff);
                return;
            }

            foreach (var portion in FindingRecords.Portions(machines, marks).ToArray())
            {
                await history.InTurn(() => Write(portion));
            }
        }
        catch (Exception)
        {
            readAt = null; // a write that has failed may be stored
            throw;
        }
    }

    private string[] Gone(IReadOnlyList<WatchedFindings> machines) =>
        marks.Count is 0 ? [] : [.. marks.Keys.Except(machines.Select(watched => watched.Machine.Id))];

    private async Task Finish(string[] machines, string endedBy)
    {
        foreach (var portion in machines.Chunk(FindingRecords.MachinesAtOnce))
        {
            await history.InTurn(() => history.Finish(cluster, portion, endedBy, clock.GetUtcNow()));
            foreach (var machine in portion)
            {
                marks.Remove(machine);
                exploited.Remove(machine);
            }
        }
    }

    // A machine that the cluster does not list now keeps its mark, and is asked for again.
    private async Task Write(IReadOnlyList<WatchedFindings> portion)
    {
        var asked = portion.ToDictionary(watched => watched.Machine.Id);
        var links = cluster.IsMachine ? [] : (await grains.Links().Inside([cluster]))[0].Links;
        var answer = await grains.GetGrain<IClusterGrain>(cluster.Value).ListHoles(new() { AgentIds = [.. asked.Keys] }, links);
        var lists = answer.Where(list => asked.ContainsKey(list.Machine.AgentId)).DistinctBy(list => list.Machine.AgentId)
            .ToDictionary(list => list.Machine.AgentId);
        if (lists.Count is 0)
        {
            return;
        }

        var cves = lists.Values.SelectMany(list => list.Holes).Select(finding => finding.Cve).ToHashSet();
        var known = (await history.Read(cluster, lists.Keys, cves)).ToLookup(record => record.Machine);
        var now = DateTimeOffset.FromUnixTimeMilliseconds(clock.GetUtcNow().ToUnixTimeMilliseconds());
        var changes =
            lists.ToDictionary(list => list.Key, list => FindingRecords.Changes(asked[list.Key], list.Value, known[list.Key], now));
        var written = lists.ToDictionary(list => list.Key, list => FindingRecords.MarkOf(list.Value.Counts, asked[list.Key].Held));
        await history.Keep(cluster, [.. changes.Values.SelectMany(records => records)], written);

        foreach (var (machine, mark) in written)
        {
            var stored = changes[machine].UnionBy(known[machine], record => (record.Cve, record.Source, record.Since));
            exploited[machine] = [.. stored.Where(record => record is { Until: null, WasExploited: true })];
            marks[machine] = mark;
        }
    }
}
