using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Contracts.Scripts;

/// <summary>A script as shown. Its text is left out of lists.</summary>
public sealed record ScriptView(
    string Id,
    bool Custom,
    string? PlatformFamily,
    string? OsVersion,
    string Sha256,
    int Size,
    string Signature,
    string SignedBy,
    string? CreatedBy,
    DateTimeOffset? CreatedAt)
{
    /// <summary>The distribution it is for that belongs to no family; null where it is for a family.</summary>
    public string? OsId { get; init; }

    /// <summary>Its text; null in lists.</summary>
    public string? Content { get; init; }
}

/// <summary>What <c>POST /api/scripts/{id}/validate</c> answers.</summary>
/// <param name="Id">The script.</param>
/// <param name="Valid">Whether every check is ok; what could not be looked at is not.</param>
/// <param name="Checks">Each check.</param>
public sealed record ScriptValidation(string Id, bool Valid, IReadOnlyList<Check> Checks);
