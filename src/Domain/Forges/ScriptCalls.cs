using System.Text.RegularExpressions;

namespace NannyOrleans.Domain.Forges;

/// <summary>One program that a helper script keeps at the newest release of a repository.</summary>
/// <param name="File">The file below <c>/root</c> that has its installed version, without the dot.</param>
/// <param name="Releases">The question for its newest version; null when the script names a version, or can't be followed.</param>
/// <param name="Pinned">The version that the script installs instead of the newest; null for none.</param>
public sealed record ScriptPart(string File, ForgeQuestion? Releases, string? Pinned);

/// <summary>Finds in the text of a helper script which releases it follows. The script is read, and never run.</summary>
public static partial class ScriptCalls
{
    private const int MostParts = 10;
    private const int LongestLine = 2000;

    /// <summary>Lists the parts of a script, the application itself first. Empty when it follows no releases.</summary>
    /// <param name="script">Its text.</param>
    /// <param name="name">Its name, without <c>.sh</c>.</param>
    public static IReadOnlyList<ScriptPart> Read(string script, string name)
    {
        var variables = new Dictionary<string, string?>();
        var parts = new List<ScriptPart>();
        foreach (var line in script.Split('\n').Select(line => line.Trim()))
        {
            if (line.Length > LongestLine || line.StartsWith('#'))
            {
                continue;
            }

            if (Assignment().Match(line) is { Success: true } assigned)
            {
                variables[assigned.Groups["name"].Value] = Value(assigned.Groups["value"].Value, variables);
            }
            else if (Call().Match(line) is { Success: true } call && PartOf(call, variables) is { } part)
            {
                parts.Add(part);
            }
        }

        var letters = Letters(name);
        var distinct = parts.DistinctBy(part => part.File).Take(MostParts);
        return [.. distinct.OrderByDescending(part => Letters(part.File) == letters)
            .ThenByDescending(part => Letters(part.File).StartsWith(letters, StringComparison.Ordinal))];
    }

    private static ScriptPart? PartOf(Match call, Dictionary<string, string?> variables)
    {
        string?[] arguments = [.. call.Groups["argument"].Captures.Select(argument => Value(argument.Value, variables)), "", "", "", ""];
        var file = arguments[0]?.Replace(" ", "", StringComparison.Ordinal).ToLowerInvariant();
        if (file is null || !FileName().IsMatch(file))
        {
            return null;
        }

        var host = call.Groups["kind"].Value switch
        {
            "gh_release" => ForgeQuestion.GitHub,
            "codeberg_release" => "codeberg.org",
            "gl_release" => "gitlab.com",
            _ => null,
        };
        if (host is null || arguments is not [_, { } repository, { } pin, _, { } prefix, ..] || !Repository().IsMatch(repository))
        {
            return new(file, null, null);
        }

        if (pin is not "")
        {
            return new(file, null, ReleaseLists.VersionOf(pin));
        }

        return new(file, new($"https://{host}/{repository}", prefix is "" ? null : prefix), null);
    }

    // Null for what only a shell that runs the script knows.
    private static string? Value(string word, Dictionary<string, string?> variables)
    {
        var text = word.Trim('"', '\'');
        if (Variable().Match(text) is { Success: true } variable)
        {
            var fallback = variable.Groups["fallback"];
            return variables.GetValueOrDefault(variable.Groups["name"].Value) ?? (fallback.Success ? fallback.Value : null);
        }

        return text.Length > 200 || text.AsSpan().ContainsAny('$', '`') ? null : text;
    }

    private static string Letters(string name) => string.Concat(name.Where(char.IsAsciiLetterOrDigit)).ToLowerInvariant();

    [GeneratedRegex("""^(?:local |export |readonly )?(?<name>[A-Za-z_]\w*)=(?<value>"[^"]*"|'[^']*'|\S*)""")]
    private static partial Regex Assignment();

    [GeneratedRegex("""\bcheck_for_(?<kind>[a-z]+_(?:release|tag))(?: +(?<argument>"[^"]*"|'[^']*'|[^\s;&|"']+))+""")]
    private static partial Regex Call();

    [GeneratedRegex("""^\$(?:(?<name>[A-Za-z_]\w*)|\{(?<name>[A-Za-z_]\w*)(?::-(?<fallback>[\w.+-]*))?\})$""")]
    private static partial Regex Variable();

    [GeneratedRegex("^[a-z0-9][a-z0-9._-]{0,63}$")]
    private static partial Regex FileName();

    [GeneratedRegex("^[A-Za-z0-9][A-Za-z0-9._-]{0,99}(/[A-Za-z0-9_][A-Za-z0-9._-]{0,99}){1,3}$")]
    private static partial Regex Repository();
}
