using NannyOrleans.Domain.Guests;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Guests;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Nodes;

/// <summary>References to the grains that several parts of a node call.</summary>
internal static class GrainLookups
{
    public static IOperationGrain GetOperation(this IGrainFactory grains, JobId id) => grains.GetGrain<IOperationGrain>(id.Value);

    public static IClusterGrain GetCluster(this IGrainFactory grains, ClusterId id) => grains.GetGrain<IClusterGrain>(id.Value);

    public static IGuestGrain GetGuest(this IGrainFactory grains, ClusterId cluster, Vmid vmid) =>
        grains.GetGrain<IGuestGrain>(new GuestKey(cluster, vmid).ToString());

    public static IPackageExceptionsGrain GetHolds(this IGrainFactory grains) => grains.GetGrain<IPackageExceptionsGrain>(0);
}
