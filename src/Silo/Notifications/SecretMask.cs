using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using NannyOrleans.Domain.Notifications;

namespace NannyOrleans.Silo.Notifications;

/// <summary>Takes a target's secrets out of its answers. Services and proxies repeat what they were sent, in many encodings.</summary>
internal sealed class SecretMask
{
    private const int LongestWord = 7;
    private const int ShortestValue = 4;

    private readonly string[] secrets;

    public SecretMask(NotificationTarget target)
    {
        var spellings = SecretsOf(target).Where(secret => secret is not "").SelectMany(Spellings);

        // The longest first, so that no part of a secret is left beside a shorter one.
        secrets = [.. spellings.Distinct(StringComparer.OrdinalIgnoreCase).OrderByDescending(secret => secret.Length)];
    }

    /// <summary>A stranger's text without the secrets, on one line, and no longer than this. It is masked before it is cut.</summary>
    public string Line(string text, int most)
    {
        foreach (var secret in secrets)
        {
            var stars = secret.StartsWith('/') ? "/***" : "***";
            text = text.Replace(secret, stars, StringComparison.OrdinalIgnoreCase);
        }

        var words = text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        return Message.Line(string.Join(' ', words), most);
    }

    private static IEnumerable<string> SecretsOf(NotificationTarget target)
    {
        if (target.Secret is { } secret)
        {
            yield return secret.Trim();
            yield return JsonEncodedText.Encode(secret).Value; // as in a template's body, which an answer may repeat as a string
            yield return Base64(secret);
            yield return Base64($"{target.User}:{secret}");
            yield return Base64($"\0{target.User}\0{secret}");
            if (target.Kind is "telegram")
            {
                yield return secret.Trim().Split(':')[^1];
            }
        }

        if (!Uri.TryCreate(target.Url, UriKind.Absolute, out var address))
        {
            yield break;
        }

        // Short parts of an address are words such as "hooks". The whole path and a topic are secret at any length.
        var path = address.AbsolutePath.TrimEnd('/');
        var parts = path.Split('/');
        var values = address.Query.TrimStart('?').Split('&').Select(pair => pair.Split('=', 2)[^1]);
        var topics = target.Kind is "ntfy" ? parts.TakeLast(1) : [];
        var hidden = parts.Where(part => part.Length > LongestWord).Concat(values.Where(value => value.Length >= ShortestValue));
        foreach (var part in hidden.Concat(topics).Append(path))
        {
            yield return part;
            yield return Uri.UnescapeDataString(part);
        }
    }

    private static IEnumerable<string> Spellings(string secret)
    {
        var inAddress = Uri.EscapeDataString(secret);
        yield return secret;
        yield return inAddress;
        yield return inAddress.Replace("%20", "+", StringComparison.Ordinal);
        yield return Uri.EscapeDataString(inAddress);
        yield return System.Net.WebUtility.HtmlEncode(secret);
        yield return JsonEncodedText.Encode(secret).Value;

        var inJson = JsonEncodedText.Encode(secret, JavaScriptEncoder.UnsafeRelaxedJsonEscaping).Value;
        yield return inJson;
        yield return inJson.Replace("/", "\\/", StringComparison.Ordinal);
    }

    private static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text)).TrimEnd('=');
}
