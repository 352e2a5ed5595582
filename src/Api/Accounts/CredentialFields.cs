using NannyOrleans.Api.Http;

namespace NannyOrleans.Api.Accounts;

/// <summary>
/// The fields by which a person signs in on a page. The code of a second factor is asked for in a second step, after a right password.
/// A program may send all of them at once.
/// </summary>
internal static class CredentialFields
{
    /// <summary>The field that carries a <see cref="PasswordProofs">proof</see> from the first step to the second.</summary>
    public const string Proof = "password_proof";

    /// <summary>True for the name of one of these fields.</summary>
    public static bool Has(string name) => name is "username" or "password" or "totp" or Proof;

    /// <summary>The first step.</summary>
    /// <param name="userName">The name to fill in; null for none.</param>
    /// <param name="takesFocus">False where there is something to read first.</param>
    public static string Password(string? userName, bool takesFocus) =>
        $"""
        <div class="field"><label for="username">User name</label>
        <input id="username" name="username" value="{Pages.Encode(userName)}" required autocomplete="username" {Pages.AsTyped}
        {(takesFocus ? "autofocus" : string.Empty)}></div>
        <div class="field"><label for="password">Password</label>
        <input id="password" name="password" type="password" required autocomplete="current-password"></div>
        """;

    /// <summary>The second step.</summary>
    public static string Code(string proof) =>
        $"""
        <input type="hidden" name="{Proof}" value="{Pages.Encode(proof)}">
        <div class="field"><label for="totp">Code of two-factor authentication</label>
        <input id="totp" name="totp" required autofocus autocomplete="one-time-code" aria-describedby="totp-hint" {Pages.AsTyped}>
        <p id="totp-hint" class="faint">Enter the six digits from your authenticator app, or a recovery code.</p></div>
        """;
}
