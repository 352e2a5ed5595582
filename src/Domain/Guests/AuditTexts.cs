using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace NannyOrleans.Domain.Guests;

/// <summary>
/// Keeps passwords out of the audit log, which is never shortened and goes to auditors. Any part of a command line may be one, also the
/// path of an address.
/// </summary>
public static partial class AuditTexts
{
    private const int DigestDigits = 32;

    /// <summary>Gives the start of a line's SHA-256, and the servers in its addresses.</summary>
    public static string DigestOf(string line)
    {
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(line)));
        string[] servers = [.. Address().Matches(line).Select(found => ServerOf(found.Value)).OfType<string>().Distinct()];
        var digest = $"sha256:{hash[..DigestDigits]}";
        return servers is [] ? digest : $"{digest} (names {string.Join(", ", servers)})";
    }

    /// <summary>Copies settings with digests for the commands and addresses of probes, for ignored probes, and for a template.</summary>
    public static JsonNode? WithDigests(JsonNode? settings) => WithDigests(settings, isInProbes: false);

    /// <summary>
    /// Takes probes' commands and all of an address but its server out of the message of a failure. Nothing marks the end of a command,
    /// so the message ends at the first one. The task has all of it.
    /// </summary>
    public static string WithoutProbes(string message) =>
        Address().Replace(ProbeCommand().Replace(message, "a probe's command …"), found => $"{ServerOf(found.Value)}…");

    private static JsonNode? WithDigests(JsonNode? node, bool isInProbes)
    {
        if (node is JsonArray items)
        {
            return new JsonArray([.. items.Select(item => WithDigests(item, isInProbes))]);
        }

        if (node is not JsonObject fields)
        {
            return node?.DeepClone();
        }

        var copy = new JsonObject();
        foreach (var (name, value) in fields)
        {
            if (name is "ignore" && value is JsonArray ignored)
            {
                // A probe's name is its whole command or address.
                copy[name] = new JsonArray([.. ignored.Select(probe => JsonValue.Create(DigestOf($"{probe}")))]);
                continue;
            }

            var isFree = name is "template" || (isInProbes && name is "command" or "url");
            copy[name] = isFree && value is JsonValue ? DigestOf(value.ToString()) : WithDigests(value, name is "probes");
        }

        return copy;
    }

    // What stands before the last @ may be a password with any character in it.
    private static string? ServerOf(string address)
    {
        var scheme = address.IndexOf("://", StringComparison.Ordinal) + "://".Length;
        var rest = address[Math.Max(scheme, address.LastIndexOf('@') + 1)..];
        return Server().Match(rest) is { Success: true } server ? address[..scheme] + server.Value : null;
    }

    [GeneratedRegex(@"\bhttps?://\S+", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Address();

    [GeneratedRegex(@"^[A-Za-z0-9][A-Za-z0-9.-]*")]
    private static partial Regex Server();

    // A probe's name, where CheckText.Summarize puts it.
    [GeneratedRegex(@"(?<=^|[:;] |\()command .*", RegexOptions.Singleline)]
    private static partial Regex ProbeCommand();
}
