using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using NannyOrleans.Grains.Batches;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Silo.Tests.History;

/// <summary>The grains that pruning calls: batches that can be forgotten, and a fleet without clusters.</summary>
[SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
internal class PlayedBatches : DispatchProxy
{
    private HashSet<string> stored = [];
    private string? key;

    /// <summary>Gives the grains, and the ids of the batches that are stored.</summary>
    public static (IGrainFactory Grains, HashSet<string> Batches) Start()
    {
        var grains = Create<IGrainFactory, PlayedBatches>();
        return (grains, ((PlayedBatches)grains).stored);
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        switch (targetMethod!.Name)
        {
            case nameof(IGrainFactory.GetGrain):
                var grain = (PlayedBatches)Create(targetMethod.ReturnType, typeof(PlayedBatches));
                grain.stored = stored;
                grain.key = args![0] as string;
                return grain;
            case nameof(IBatchGrain.Forget):
                stored.Remove(key!);
                return Task.CompletedTask;
            case nameof(IFleetGrain.Clusters):
                return Task.FromResult<IReadOnlyList<ClusterId>>([]);
            default:
                throw new NotSupportedException(targetMethod.Name);
        }
    }
}
