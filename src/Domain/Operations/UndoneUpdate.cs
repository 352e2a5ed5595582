using NannyOrleans.Domain.Guests;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Operations;

/// <summary>An update that a rollback by hand takes back.</summary>
/// <param name="Update">The update.</param>
/// <param name="Source">The source in whose ledger it is noted.</param>
/// <param name="Items">What it had installed.</param>
public sealed record UndoneUpdate(JobId Update, string Source, IReadOnlyList<MissingItem> Items);
