using NannyOrleans.Domain.Metrics;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.History;
using NannyOrleans.Protocol.Metrics;

namespace NannyOrleans.Grains.Nodes;

/// <summary>
/// What a host has measured: the samples of the last day, which are in memory alone, and means over five minutes, which go to history.
/// </summary>
internal sealed class NodeSamples(NodeKey node, IMetricsHistory history)
{
    private readonly MetricsRing samples = new();
    private RollupSum? rollup;

    /// <summary>Takes a sample.</summary>
    public void Add(NodeMetrics metrics, DateTimeOffset now)
    {
        var sample = NodeSample.Of(metrics, now);
        samples.Add(sample);
        var start = MetricsRollup.StartOf(now);
        if (rollup is null || rollup.At != start)
        {
            Flush();
            rollup = new(start);
        }

        rollup.Add(sample, metrics);
    }

    /// <summary>Those of a time, the oldest first.</summary>
    public IReadOnlyList<NodeSample> Between(DateTimeOffset from, DateTimeOffset to) => samples.Between(from, to);

    /// <summary>Gives history the mean of what there is of the present five minutes.</summary>
    public void Flush()
    {
        if (rollup is not null)
        {
            history.Add(rollup.Result(node.Cluster, node.Node));
            rollup = null;
        }
    }
}
