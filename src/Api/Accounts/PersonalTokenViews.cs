using NannyOrleans.Contracts.Accounts;

namespace NannyOrleans.Api.Accounts;

/// <summary>Makes the answers about personal tokens.</summary>
internal static class PersonalTokenViews
{
    /// <summary>The view of one.</summary>
    public static PersonalTokenView Of(PersonalToken one) => new(one.Id, one.Name, one.Scopes.Split(' '), one.CreatedAt, one.ExpiresAt, one.LastUsedAt);
}
