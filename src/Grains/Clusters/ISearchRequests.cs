using NannyOrleans.Protocol.Ids;
using Orleans.Concurrency;

namespace NannyOrleans.Grains.Clusters;

/// <summary>What clusters see of the grain that searches for alerts. There is one, key 0.</summary>
[GrainInterfaceType("search-requests")]
public interface ISearchRequests : IGrainWithIntegerKey
{
    /// <summary>Has the next search take a cluster. In a large fleet it would wait for its moment, up to some minutes.</summary>
    [OneWay]
    [AlwaysInterleave]
    [Alias("SearchSoon")]
    Task SearchSoon(ClusterId cluster);

    /// <summary>The same behind clusters that have news of their own.</summary>
    [OneWay]
    [AlwaysInterleave]
    [Alias("SearchAfterOthers")]
    Task SearchAfterOthers(ClusterId cluster);
}
