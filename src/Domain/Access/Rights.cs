using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Access;

/// <summary>What somebody may do: what was granted to the person, as far as the token shown reaches.</summary>
/// <param name="Grants">The person's roles.</param>
/// <param name="Scope">What the token is good for at most.</param>
public sealed record Rights(IReadOnlyList<Grant> Grants, Permissions Scope = Permissions.All)
{
    /// <summary>No right at all.</summary>
    public static Rights None { get; } = new([]);

    /// <summary>What may be done on one cluster or machine.</summary>
    public Permissions On(ClusterId cluster) => Sum(Grants.Where(grant => grant.Cluster is null || grant.Cluster == cluster));

    /// <summary>The powers on every one of these clusters; none stands for the whole fleet.</summary>
    public Permissions OnAll(IReadOnlyList<ClusterId> clusters) =>
        clusters is [] ? Everywhere : clusters.Select(On).Aggregate((a, b) => a & b);

    /// <summary>What may be done on all of them, those that are yet to come included.</summary>
    public Permissions Everywhere => Sum(Grants.Where(grant => grant.Cluster is null));

    /// <summary>What may be done on one of them at least.</summary>
    public Permissions Anywhere => Sum(Grants);

    /// <summary>What may be looked at.</summary>
    [JsonPropertyName("sight")]
    public ClusterScope ClusterScope => Allowed(Permissions.View);

    /// <summary>Where something may be done.</summary>
    public ClusterScope Allowed(Permissions permission) => Everywhere.HasFlag(permission) ? ClusterScope.All
        : new(Grants.Select(grant => grant.Cluster).OfType<ClusterId>().Where(cluster => On(cluster).HasFlag(permission)).ToHashSet());

    private Permissions Sum(IEnumerable<Grant> grants) =>
        grants.Aggregate(Permissions.None, (sum, grant) => sum | grant.Permissions) & Scope;
}

/// <summary>Which clusters and machines are there for somebody; the others are as if they were not.</summary>
/// <param name="Clusters">These; null: all.</param>
public sealed record ClusterScope(IReadOnlySet<ClusterId>? Clusters)
{
    /// <summary>Everything.</summary>
    public static ClusterScope All { get; } = new((IReadOnlySet<ClusterId>?)null);

    /// <summary>The clusters as queries take them; null for all.</summary>
    public string[]? Ids() => Clusters?.Select(cluster => cluster.Value).ToArray();

    /// <summary>Whether one is there.</summary>
    public bool Sees(ClusterId cluster) => Clusters is null || Clusters.Contains(cluster);
}
