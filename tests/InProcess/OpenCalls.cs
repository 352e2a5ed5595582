using System.Collections.Concurrent;
using NannyOrleans.Grains.Clusters;

namespace NannyOrleans.Tests.InProcess;

/// <summary>Tracks the grain calls and timers that have not ended.</summary>
internal sealed class OpenCalls : IIncomingGrainCallFilter, IOutgoingGrainCallFilter
{
    private readonly ConcurrentDictionary<IGrainCallContext, string> open = [];
    private readonly string?[] latest = new string?[100];
    private long count;

    public bool IsEmpty => open.IsEmpty;

    /// <summary>A method that a grain has called on itself; null if there was none.</summary>
    public string? SelfCall { get; private set; }

    public Task Invoke(IIncomingGrainCallContext context)
    {
        latest[Interlocked.Increment(ref count) % latest.Length] = context.MethodName;
        return Track(context, "runs");
    }

    public Task Invoke(IOutgoingGrainCallContext context)
    {
        // A cluster reads itself while it starts checks, which none of its calls waits for.
        var isForCheck = context.Grain is IClusterGrain && context.MethodName is nameof(IClusterGrain.Find) or nameof(IClusterGrain.View);
        if (context.SourceId == context.TargetId && !isForCheck)
        {
            SelfCall = $"{context.MethodName} of {context.TargetId}";
        }

        return Track(context, "is awaited");
    }

    /// <summary>The methods of the latest calls, most frequent first. They show which calls an endless loop makes.</summary>
    public string ListLatest() => string.Join(", ", latest.OfType<string>().CountBy(method => method)
        .OrderByDescending(method => method.Value).Select(method => $"{method.Key} ({method.Value})"));

    public override string ToString()
    {
        var calls = open.Select(call => $"\n  {call.Key.MethodName} of {call.Key.TargetId} {call.Value}").Order(StringComparer.Ordinal);
        return open.IsEmpty ? "No grain call is open." : $"These grain calls are open:{string.Concat(calls)}";
    }

    private async Task Track(IGrainCallContext context, string state)
    {
        open[context] = state;
        try
        {
            await context.Invoke();
        }
        finally
        {
            open.TryRemove(context, out _);
        }
    }
}
