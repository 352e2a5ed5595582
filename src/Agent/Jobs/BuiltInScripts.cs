using System.Security.Cryptography;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

/// <summary>
/// The agent's own copy of its release's scripts, for the checks of a host that only watches. A signature would not do there: a server
/// may have the key, and only the script itself makes a dry run harmless.
/// </summary>
internal static class BuiltInScripts
{
    /// <summary>The script of a name; null when this release has none.</summary>
    public static byte[]? Content(string name)
    {
        if (!ScriptParts.IsScript(name) || !typeof(BuiltInScripts).Assembly.GetManifestResourceNames().Contains(name))
        {
            return null;
        }

        var findSources = Read("find-sources.sh");
        var afterComment = Array.IndexOf(findSources, (byte)'\n');
        return ScriptParts.Join(name, Read, findSources[afterComment..]);
    }

    /// <summary>The name and hash of a script; null when this release has none of that name.</summary>
    public static ScriptReference? Reference(string name) =>
        Content(name) is { } content ? new(name, Convert.ToHexStringLower(SHA256.HashData(content))) : null;

    /// <summary>Reads one file of the scripts.</summary>
    public static byte[] Read(string part)
    {
        using var stream = typeof(BuiltInScripts).Assembly.GetManifestResourceStream(part)!;
        var content = new byte[stream.Length];
        stream.ReadExactly(content);
        return content;
    }
}
