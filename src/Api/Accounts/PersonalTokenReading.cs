using NannyOrleans.Contracts;
using NannyOrleans.Contracts.Accounts;

namespace NannyOrleans.Api.Accounts;

/// <summary>Makes a personal token from its request.</summary>
internal static class PersonalTokenReading
{
    /// <summary>The longest name, in characters.</summary>
    public const int MaxName = 100;

    /// <summary>The token, or what is wrong with each field.</summary>
    public static (PersonalToken? Row, string Token, IReadOnlyDictionary<string, string[]> Errors) Read(
        this PersonalTokenRequest request, string personId, DateTimeOffset now)
    {
        var errors = new Dictionary<string, string[]>();
        var name = request.Name?.Trim();
        if (name is not { Length: > 0 and <= MaxName } || name.Any(char.IsControl))
        {
            errors["name"] = [$"It must be a text of 1 to {MaxName} characters on one line: what the token is for."];
        }

        if (request.Scopes is not { Count: > 0 } || request.Scopes.Any(scope => (scope is null || !TokenSetup.Scopes.ContainsKey(scope))))
        {
            errors["scopes"] = [$"It must be a list of one or more of {string.Join(", ", TokenSetup.Scopes.Keys)}."];
        }

        var end = errors.TimeAhead("expires_at", request.ExpiresAt, now);
        if (request.ExpiresAt is null)
        {
            errors["expires_at"] = [$"It must be {TimeFields.Examples}."];
        }
        else if (end <= now || end > now.AddYears(1))
        {
            errors["expires_at"] = ["It must be in the future, and in a year at the latest."];
        }

        var token = PersonalToken.Make();
        return errors.Count > 0 ? (null, string.Empty, errors) : (new()
        {
            Id = Ulid.NewUlid(now).ToString(),
            PersonId = personId,
            Name = name!,
            Hash = PersonalToken.HashOf(token),
            Scopes = string.Join(' ', TokenSetup.Scopes.Keys.Where(scope => request.Scopes!.Contains(scope))),
            CreatedAt = now,
            ExpiresAt = end!.Value,
        }, token, errors);
    }
}
