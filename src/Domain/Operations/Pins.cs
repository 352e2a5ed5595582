namespace NannyOrleans.Domain.Operations;

/// <summary>The limits that a ring sets for one target.</summary>
/// <param name="Versions">Tested versions that are older than the newest, as <c>name=version</c>.</param>
/// <param name="Excluded">Packages without a tested version that can be had.</param>
public sealed record Pins(IReadOnlyList<string> Versions, IReadOnlyList<string> Excluded)
{
    /// <summary>Packages without a tested version that can be had.</summary>
    public IReadOnlyList<string> Excluded { get; init; } = StoredWork.Asked(Excluded);
}
