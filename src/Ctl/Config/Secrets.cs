using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace NannyOrleans.Ctl.Config;

/// <summary>Puts the environment's variables into the secret fields of a file, and into no others.</summary>
internal static partial class Secrets
{
    private static readonly (string Section, string Field)[] Places = [("targets", "url"), ("targets", "secret"), ("freezes", "url")];

    /// <summary>
    /// Replaces each <c>${NAME}</c>, and lists what is wrong. A field that is just one variable stays so while that is not set: the server
    /// then keeps what it has.
    /// </summary>
    public static List<Remark> Fill(YamlFile file, Func<string, string?> environment)
    {
        var problems = new List<Remark>();
        foreach (var (section, field) in Places)
        {
            foreach (var (index, entry) in (file.Document![section] as JsonArray ?? []).Index())
            {
                if ((entry as JsonObject)?[field] is not JsonValue value)
                {
                    continue;
                }

                var text = value.ToString().Trim();
                if (Problem(field, text, environment) is { } problem)
                {
                    problems.Add(file.At($"/{section}/{index}/{field}", problem));
                    entry[field] = "${WRONG}";
                }
                else
                {
                    // A secret that was read from a file ends with that file's line break.
                    entry[field] = Variable()
                        .Replace(text, found => environment(found.Groups[1].Value)?.TrimEnd('\r', '\n') ?? found.Value);
                }
            }
        }

        return problems;
    }

    /// <summary>Warns of fields that are a variable, but no secret. Call it before <see cref="Fill"/>.</summary>
    public static IEnumerable<Remark> Unread(YamlFile file) =>
        from section in file.Document!
        from entry in (section.Value as JsonArray ?? []).Index()
        from field in entry.Item as JsonObject ?? []
        where field.Value is JsonValue && IsOneVariable(field.Value.ToString()) && !Places.Contains((section.Key, field.Key))
        select file.At(
            YamlFile.Below($"{YamlFile.Below(string.Empty, section.Key)}/{entry.Index}", field.Key),
            "This is taken as it is written. Variables are read only in url and secret.");

    private static string? Problem(string field, string text, Func<string, string?> environment)
    {
        var isOneVariable = IsOneVariable(text);
        if (field is "secret" && !isOneVariable)
        {
            return "A secret does not belong in the file. Write ${NAME}, and set the environment variable NAME.";
        }

        if (text is ['$', not '{', ..] || Variable().Replace(text, string.Empty).Contains("${", StringComparison.Ordinal))
        {
            return "Write a variable as ${NAME}, with letters, digits and _ in its name.";
        }

        foreach (var name in Variable().Matches(text).Select(found => found.Groups[1].Value))
        {
            var value = environment(name);
            if (name is "NANNY_TOKEN")
            {
                return "NANNY_TOKEN is your own sign-in, and is not given to others. Use another variable.";
            }

            if (value is null && !isOneVariable)
            {
                return $"The variable {name} is not set. Set it, or put the whole address into one variable.";
            }

            if (value is not null && (string.IsNullOrWhiteSpace(value) || IsOneVariable(value)))
            {
                return $"The variable {name} is set, but has no secret. Give it one, or unset it to keep the stored secret.";
            }
        }

        return null;
    }

    private static bool IsOneVariable(string text) => Variable().Match(text) is { Success: true } found && found.Length == text.Length;

    [GeneratedRegex(@"\$\{([A-Za-z_][A-Za-z0-9_]{0,127})\}")]
    private static partial Regex Variable();
}
