using System.Diagnostics.CodeAnalysis;
using Orleans.Metadata;
using Orleans.Runtime.Placement;

namespace NannyOrleans.Silo;

/// <summary>
/// Puts the grains of one Proxmox VE cluster on one silo. Between them go each sample and, for each search for alerts, the whole cluster.
/// Within a silo that needs no JSON. It only saves work: a grain stays where it is, also when a silo joins or has another release.
/// </summary>
internal sealed class ClusterPlacement : PlacementStrategy, IPlacementStrategyResolver, IPlacementDirector
{
    // Their keys begin with the cluster's id.
    private static readonly HashSet<GrainType> Grains =
    [
        GrainType.Create("cluster"), GrainType.Create("cluster-watch"), GrainType.Create("node"), GrainType.Create("guest"),
    ];

    // No attribute names it: silos read each other's attributes, and one of an earlier release would not know this one.
    public static void AddTo(ISiloBuilder silo)
    {
        silo.AddPlacementDirector<ClusterPlacement, ClusterPlacement>();
        silo.Services.AddSingleton<IPlacementStrategyResolver, ClusterPlacement>();
    }

    public bool TryResolvePlacementStrategy(
        GrainType grainType, GrainProperties? properties, [NotNullWhen(true)] out PlacementStrategy? result)
    {
        result = Grains.Contains(grainType) ? this : null;
        return result is not null;
    }

    public Task<SiloAddress> OnAddActivation(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context)
    {
        var silos = context.GetCompatibleSilos(target);
        var asked = IPlacementDirector.GetPlacementHint(target.RequestContextData, silos);
        return Task.FromResult(asked ?? SiloOf(target.GrainIdentity.Key.ToString()!, silos));
    }

    // When a silo goes, the clusters of the others keep theirs.
    private static SiloAddress SiloOf(string key, IEnumerable<SiloAddress> silos)
    {
        var cluster = key.Split('/')[0];
        return silos.MaxBy(silo => StableHash.ComputeHash($"{cluster} {silo.Endpoint}"))!;
    }
}
