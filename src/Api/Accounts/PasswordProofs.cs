using System.Security.Cryptography;
using System.Text.Json;
using Microsoft.AspNetCore.DataProtection;

namespace NannyOrleans.Api.Accounts;

/// <summary>
/// Stands for a right password while a page asks for the code of the second factor, so that the password is not sent back to the browser.
/// A proof lets nobody in without that code. It ends after five minutes, and with any change of the password or the second factor.
/// </summary>
internal sealed class PasswordProofs(IDataProtectionProvider protection, TimeProvider clock)
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(5);

    private readonly IDataProtector protector = protection.CreateProtector("password-proof");

    /// <summary>Makes one for a person who has just given the right password.</summary>
    public string Make(Person person) =>
        protector.Protect(JsonSerializer.Serialize(new Proven(person.Id, person.SecurityStamp, clock.GetUtcNow() + Lifetime)));

    /// <summary>What a proof says; null when it is too old, or was not made by this installation.</summary>
    public Proven? Read(string proof)
    {
        try
        {
            var proven = JsonSerializer.Deserialize<Proven>(protector.Unprotect(proof));
            return proven?.Until > clock.GetUtcNow() ? proven : null;
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    /// <summary>An account, the state of its secrets when its password was right, and the proof's end.</summary>
    internal sealed record Proven(string PersonId, string? Stamp, DateTimeOffset Until);
}
