namespace NannyOrleans.Contracts.People;

/// <summary>What <c>POST /api/session</c> takes.</summary>
/// <param name="UserName">The account's name.</param>
/// <param name="Password">Its password.</param>
/// <param name="Code">Its second factor's code, where it has one.</param>
/// <param name="RecoveryCode">Or a recovery code.</param>
public sealed record SessionRequest(string? UserName = null, string? Password = null, string? Code = null, string? RecoveryCode = null);

/// <summary>Who somebody is.</summary>
/// <param name="UserName">The account's name.</param>
/// <param name="Scopes">What the token or cookie is good for: <c>api</c> is all that the person may do.</param>
/// <param name="Roles">What was granted to the person.</param>
public sealed record SessionView(string UserName, IReadOnlyList<string> Scopes, IReadOnlyList<RoleView> Roles);
