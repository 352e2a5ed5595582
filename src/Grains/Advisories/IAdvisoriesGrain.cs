using NannyOrleans.Domain.Vulnerabilities;
using Orleans.Concurrency;

namespace NannyOrleans.Grains.Advisories;

/// <summary>Keeps the feeds and the accepted risks, and tells the clusters of each change. There is one, with key 0.</summary>
[GrainInterfaceType("advisories")]
public interface IAdvisoriesGrain : IGrainWithIntegerKey
{
    /// <summary>What is stored.</summary>
    [AlwaysInterleave]
    [Alias("Book")]
    Task<AdvisoryBook> Book();

    /// <summary>What the feeds say of one number; empty when none knows it.</summary>
    [AlwaysInterleave]
    [Alias("Describe")]
    Task<IReadOnlyList<CveText>> Describe(string cve);
}
