using NannyOrleans.Domain.Protections;

namespace NannyOrleans.Contracts.Protections;

/// <summary>The gap of a guest, with the guest's groups.</summary>
public sealed record MemberGap(ProtectionGap Gap, IReadOnlyList<string> Groups);
