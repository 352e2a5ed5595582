using NannyOrleans.Domain.Clusters;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Contracts.Clusters;

/// <summary>A guest and where it is.</summary>
/// <param name="Node">The node it is on.</param>
/// <param name="Guest">The guest.</param>
public sealed record PlacedGuestView(NodeName Node, GuestView Guest);
