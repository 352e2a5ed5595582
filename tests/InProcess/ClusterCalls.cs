using System.Collections.Concurrent;
using NannyOrleans.Grains.Clusters;

namespace NannyOrleans.Tests.InProcess;

/// <summary>Notes which clusters and machines are read.</summary>
internal sealed class ClusterCalls : IIncomingGrainCallFilter
{
    private static readonly string[] Reads = ["View", "Overview", "Find", "List", "Linked", "Links"];

    /// <summary>The id of the cluster or machine, once for each read.</summary>
    public ConcurrentQueue<string> Asked { get; } = [];

    /// <summary>The same with the method, for tests that must not count the survey for metrics.</summary>
    public ConcurrentQueue<(string Method, string Cluster)> Calls { get; } = [];

    public Task Invoke(IIncomingGrainCallContext context)
    {
        if (context.Grain is IClusterGrain && Reads.Contains(context.MethodName))
        {
            Asked.Enqueue(context.TargetId.Key.ToString());
            Calls.Enqueue((context.MethodName, context.TargetId.Key.ToString()));
        }

        return context.Invoke();
    }
}
