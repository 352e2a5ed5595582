using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Notifications;

namespace NannyOrleans.Silo.Notifications;

/// <summary>Brings a pasted fingerprint or authority into the one form that is stored and compared.</summary>
internal static partial class PastedTrust
{
    private const int LongestText = 64_000;
    private const int MostCertificates = 8;
    private const int LongestStored = 16_000;
    private const string PrintIt = "openssl x509 -in FILE -noout -fingerprint -sha256";

    /// <summary>Upper-case pairs with colons; empty for an empty text.</summary>
    public static Outcome<string> Fingerprint(string text)
    {
        if (PastedText.Value(text) is not { } value)
        {
            return string.Empty;
        }

        if (value.Contains("-----BEGIN", StringComparison.Ordinal))
        {
            return new Refusal("fingerprint", "This is a PEM file. A certificate goes into ca_certificate.");
        }

        var digits = Separator().Replace(FingerprintLead().Replace(value, string.Empty), string.Empty);
        if (digits.Length is not 2 * SHA256.HashSizeInBytes || !digits.All(char.IsAsciiHexDigit))
        {
            return new Refusal("fingerprint", $"It must be a SHA-256 fingerprint: 64 hex digits, not SHA-1. To print it: {PrintIt}");
        }

        return TargetTrust.FingerprintOf(Convert.FromHexString(digits));
    }

    /// <summary>The certificates alone, as PEM; empty for an empty text.</summary>
    public static Outcome<string> Authorities(string text)
    {
        if (string.IsNullOrWhiteSpace(text))
        {
            return string.Empty;
        }

        if (text.Contains("PRIVATE KEY", StringComparison.OrdinalIgnoreCase))
        {
            return Wrong("It has a private key, which must stay on its server. Give only the CERTIFICATE parts.");
        }

        var tooMany = Wrong($"It must have at most {MostCertificates} certificates. Give only the CA of this target.");
        if (text.Length > LongestText)
        {
            return tooMany;
        }

        // A text that was copied out of JSON has \n for its line ends.
        var blocks = Block().Matches(EscapedLineEnd().Replace(text, "\n"));
        if (blocks.Count is 0)
        {
            return Wrong("It must be the text of a PEM file, from -----BEGIN CERTIFICATE----- to -----END CERTIFICATE-----.");
        }

        var certificates = blocks.Select(block => PemOf(block.Groups[1].Value)).ToArray();
        if (certificates.Contains(null) || Border().Count(text) != 2 * blocks.Count)
        {
            return Wrong("A certificate in it is damaged or not complete. Copy the whole file again.");
        }

        var stored = string.Concat(certificates.Distinct());
        if (certificates.Length > MostCertificates || stored.Length > LongestStored)
        {
            return tooMany;
        }

        return stored;
    }

    private static Refusal Wrong(string cure) => new("ca_certificate", cure);

    private static string? PemOf(string base64)
    {
        try
        {
            var bytes = Convert.FromBase64String(string.Concat(base64.Where(letter => !char.IsWhiteSpace(letter))));
            using var certificate = X509CertificateLoader.LoadCertificate(bytes);
            return $"{certificate.ExportCertificatePem()}\n";
        }
        catch (Exception failure) when (failure is FormatException or CryptographicException)
        {
            return null;
        }
    }

    [GeneratedRegex(@"\A(sha-?256|fingerprint|thumbprint|0x|[\s():=])*", RegexOptions.IgnoreCase)]
    private static partial Regex FingerprintLead();

    [GeneratedRegex(@"[\s:-]|\.\z")]
    private static partial Regex Separator();

    [GeneratedRegex(@"\\[rn]")]
    private static partial Regex EscapedLineEnd();

    [GeneratedRegex("-----BEGIN CERTIFICATE-----([^-]*)-----END CERTIFICATE-----")]
    private static partial Regex Block();

    [GeneratedRegex("(BEGIN|END) CERTIFICATE-")]
    private static partial Regex Border();
}
