using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Contracts.HostRegistration;

/// <summary>A host that waits for approval. All but code, address and time is what the host says of itself.</summary>
/// <param name="Code">The code that the host shows.</param>
/// <param name="Hostname">The host's name.</param>
/// <param name="Node">Its node's name.</param>
/// <param name="Cluster">Its cluster, or the machine that it is.</param>
/// <param name="ClusterName">The cluster's name.</param>
/// <param name="Address">Where the request came from.</param>
/// <param name="AskedAt">When; a code is good for 15 minutes.</param>
/// <param name="AsMember">Whether the approval of another member of its cluster is enough.</param>
public sealed record WaitingHost(
    string Code, string Hostname, NodeName Node, ClusterId Cluster, string ClusterName, string? Address, DateTimeOffset AskedAt,
    bool AsMember);
