using NannyOrleans.Contracts.Audit;
using NannyOrleans.Grains.History;

namespace NannyOrleans.Api.Audit;

/// <summary>Makes the answers of the audit log.</summary>
internal static class AuditViews
{
    /// <summary>The view of an entry.</summary>
    public static AuditView Of(AuditRecord record) => new(
        record.Sequence, record.Entry.At, record.Entry.Actor, record.Entry.Address, record.Entry.Action, record.Entry.Target, record.Entry.Cluster?.Value, record.Entry.Result, record.Entry.Detail,
        record.PreviousHash, record.Hash);
}
