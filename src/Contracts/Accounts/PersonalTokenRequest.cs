namespace NannyOrleans.Contracts.Accounts;

/// <summary>What <c>POST /api/tokens</c> takes.</summary>
public sealed record PersonalTokenRequest : IAudited
{
    /// <summary>What it is called: what it is for, or where it lies.</summary>
    public string? Name { get; init; }

    /// <summary>What may be done with it, at most what its owner may: view, operate, approve, administer, force.</summary>
    public IReadOnlyList<string?>? Scopes { get; init; }

    /// <summary>From when on it opens nothing: a time (UTC unless it names a zone) or a length such as 90d; a year at most.</summary>
    public string? ExpiresAt { get; init; }
}
