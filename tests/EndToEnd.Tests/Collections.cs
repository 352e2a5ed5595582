using NannyOrleans.EndToEnd.Tests;
using NannyOrleans.EndToEnd.Tests.Packages;
using NannyOrleans.EndToEnd.Tests.Protections;
using Xunit.Sdk;
using Xunit.v3;

// They wait most of the time: for containers that start, hosts that restart, packages that are slow on purpose.
[assembly: Parallelization(MaxThreads = 4)]
[assembly: TestCollectionOrderer(typeof(LongestFirst))]

namespace NannyOrleans.EndToEnd.Tests;

// A lab is made when its first test begins, and removed after its last.
[CollectionDefinition(nameof(Cluster))]
public sealed class ClusterUsers : ICollectionFixture<Cluster>;

[CollectionDefinition(nameof(GuestLab))]
public sealed class GuestLabUsers : ICollectionFixture<GuestLab>;

[CollectionDefinition(nameof(ProtectionLab))]
public sealed class ProtectionLabUsers : ICollectionFixture<ProtectionLab>;

/// <summary>The tests of a collection run one after the other. If a long one began last, all would wait for it alone.</summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    private static readonly string[] Longest =
    [
        nameof(UnattendedYearTests), nameof(CampaignFaultTests), nameof(Cluster), nameof(PackageTests), nameof(ProtectionLab),
        nameof(GuestLab),
    ];

    public IReadOnlyCollection<T> OrderTestCollections<T>(IReadOnlyCollection<T> testCollections)
        where T : ITestCollection => [.. testCollections.OrderBy(collection => Rank(collection.TestCollectionDisplayName))];

    private static int Rank(string name) => Longest.Contains(name) ? Array.IndexOf(Longest, name) : Longest.Length;
}
