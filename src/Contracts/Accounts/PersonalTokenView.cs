namespace NannyOrleans.Contracts.Accounts;

/// <summary>A personal access token as shown.</summary>
/// <param name="Id">Its id, by which it is revoked.</param>
/// <param name="Name">What it is called.</param>
/// <param name="Scopes">What may be done with it.</param>
/// <param name="CreatedAt">When it was made.</param>
/// <param name="ExpiresAt">From when on it opens nothing.</param>
/// <param name="LastUsedAt">When it was last used, give or take a minute; null when never.</param>
/// <param name="Token">The token itself, in the answer that made it alone.</param>
public sealed record PersonalTokenView(
    string Id, string Name, IReadOnlyList<string> Scopes, DateTimeOffset CreatedAt, DateTimeOffset ExpiresAt, DateTimeOffset? LastUsedAt,
    [property: System.Text.Json.Serialization.JsonIgnore(Condition = System.Text.Json.Serialization.JsonIgnoreCondition.WhenWritingNull)] string? Token = null);
