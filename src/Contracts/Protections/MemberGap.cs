using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Contracts.Protections;

/// <summary>The gap of a guest, with the guest's groups.</summary>
public sealed record MemberGap(ProtectionGap Gap, IReadOnlyList<string> Groups);
