using System.Text.RegularExpressions;
using NannyOrleans.Readers;

namespace NannyOrleans.Contracts.Freezes;

/// <summary>Reads the address of a calendar as people paste it. No message repeats it: it may hold a password or a key.</summary>
internal static partial class PastedAddress
{
    private const int Longest = 2000;
    private const string Beginnings = "It must begin with https://, http:// or webcal://.";
    private const string EncodePassword = "In a user name or password, write / as %2F, ? as %3F and # as %23.";

    /// <summary>Gives an address with <c>http</c> or <c>https</c>, whose user and password are percent-encoded.</summary>
    /// <param name="pasted">What was typed.</param>
    /// <param name="stored">The address of the freeze that is edited. It stays possible, also where it is refused for a new one.</param>
    public static Reading<Uri> Read(string pasted, Uri? stored = null)
    {
        if (stored is not null && pasted.Trim() == stored.OriginalString)
        {
            return Reading.Of(stored);
        }

        if (pasted.Length > Longest)
        {
            return Reading.Refused<Uri>($"It may have {Longest} characters at most.");
        }

        var text = Invisible().Replace(pasted, string.Empty).Trim().Trim('"', '\'', '<', '>', '\u201C', '\u201D', '\u201E').Trim();
        if (BeginsWithHost().IsMatch(text))
        {
            text = $"https://{text}";
        }

        var parts = Parts().Match(text);
        if (!parts.Success)
        {
            return Reading.Refused<Uri>(Beginnings);
        }

        var rest = parts.Groups["rest"].Value;
        if (SecondAddress().IsMatch(rest))
        {
            return Reading.Refused<Uri>("It holds several addresses. Create a freeze for each calendar.");
        }

        var scheme = parts.Groups["scheme"].Value.Equals("http", StringComparison.OrdinalIgnoreCase) ? "http" : "https";
        var user = NotEncoded().Replace(parts.Groups["user"].Value, letters => Uri.EscapeDataString(letters.Value));
        var whole = user is "" ? $"{scheme}://{rest}" : $"{scheme}://{user}@{rest}";
        if (!Uri.TryCreate(whole, UriKind.Absolute, out var url))
        {
            var cure = rest.Contains('@', StringComparison.Ordinal) ? EncodePassword : "Copy the address again.";
            return Reading.Refused<Uri>($"Its host or port can't be read. {cure}");
        }

        // What looks like a short host name just before an @ may be a part of a password.
        var isShortName = url is { HostNameType: UriHostNameType.Dns, IsLoopback: false }
            && !url.Host.Contains('.', StringComparison.Ordinal);
        var mayBePassword = user is not "" || !url.IsDefaultPort;
        if (isShortName && mayBePassword && AtSignAfterHost().IsMatch(rest))
        {
            return Reading.Refused<Uri>($"It is not clear where the password ends. {EncodePassword} After the host, write @ as %40.");
        }

        return Reading.Of(url);
    }

    // The line breaks of a mail, and what a web page puts into long words.
    [GeneratedRegex(@"[ \t]*[\r\n]+[ \t]*(?!https?://|webcals?://)|[\t\u00AD\u200B-\u200F\uFEFF]", RegexOptions.IgnoreCase)]
    private static partial Regex Invisible();

    [GeneratedRegex(@"^[\w-]+(\.[\w-]+)+(:\d+)?/")]
    private static partial Regex BeginsWithHost();

    // The last @ before the path ends the password.
    [GeneratedRegex(
        @"^(webcal://)?(?<scheme>https?|webcals?)://((?<user>[^/?#]*)@)?(?<rest>.*)$", RegexOptions.IgnoreCase | RegexOptions.Singleline)]
    private static partial Regex Parts();

    // Deeper in a path, it is the mail address by which CalDAV servers name an account.
    [GeneratedRegex(@"\A[^/?#]*[/?#][^/?#]*@")]
    private static partial Regex AtSignAfterHost();

    [GeneratedRegex(@"\s(https?|webcals?)://", RegexOptions.IgnoreCase)]
    private static partial Regex SecondAddress();

    [GeneratedRegex("[^%:]+|%(?![0-9A-Fa-f]{2})")]
    private static partial Regex NotEncoded();
}
