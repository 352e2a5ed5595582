namespace NannyOrleans.Contracts.Accounts;

/// <summary>What <c>POST /api/account/password</c> takes; the others but the first three fields.</summary>
/// <param name="Password">The password as it is.</param>
/// <param name="Code">The second factor's code, where there is one.</param>
/// <param name="RecoveryCode">Or a recovery code.</param>
/// <param name="NewPassword">The password as it is to be.</param>
/// <param name="RevokeTokens">Whether one's personal access tokens end too.</param>
public sealed record PasswordRequest(string? Password = null, string? Code = null, string? RecoveryCode = null, string? NewPassword = null, bool RevokeTokens = false);

/// <summary>What confirms a second factor.</summary>
/// <param name="Code">A code of the new secret.</param>
public sealed record ConfirmRequest(string? Code = null);

/// <summary>Whether there is a second factor.</summary>
/// <param name="Enabled">Whether it is asked for.</param>
/// <param name="RecoveryCodesLeft">How many recovery codes were not used.</param>
public sealed record SecondFactorView(bool Enabled, int RecoveryCodesLeft);

/// <summary>What an authenticator program needs.</summary>
/// <param name="Secret">The secret, in Base32.</param>
/// <param name="OtpauthUri">The same as an address, of which a QR code can be made.</param>
public sealed record NewSecondFactorView(string Secret, string OtpauthUri);

/// <summary>The recovery codes.</summary>
/// <param name="RecoveryCodes">Each is good once, in place of a code.</param>
public sealed record RecoveryCodesView(IReadOnlyList<string> RecoveryCodes);
