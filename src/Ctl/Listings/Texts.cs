using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace NannyOrleans.Ctl.Listings;

/// <summary>
/// The API's answers for other programs. What a terminal would obey is escaped, or <c>?</c> where the form has no escapes.
/// </summary>
internal static partial class Texts
{
    private static readonly JsonSerializerOptions Indented = new()
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public static string Json(JsonNode value) => Escaped(value.ToJsonString(Indented)) + "\n";

    /// <summary>YAML 1.2 that a reader of 1.1 takes for the same: a text that could be anything else is quoted.</summary>
    public static string Yaml(JsonNode value)
    {
        var text = new StringWriter { NewLine = "\n" };
        var emitter = new Emitter(text, new EmitterSettings().WithBestWidth(int.MaxValue).WithIndentedSequences());
        emitter.Emit(new StreamStart());
        emitter.Emit(new DocumentStart(null, null, isImplicit: true));
        Emit(emitter, value);
        emitter.Emit(new DocumentEnd(isImplicit: true));
        emitter.Emit(new StreamEnd());
        return Escaped(text.ToString());
    }

    /// <summary>A header first, and then one line for each row: a terminal and a script get no line break inside a cell.</summary>
    public static string Csv(IEnumerable<IEnumerable<string?>> rows) =>
        string.Concat(rows.Select(row => Readers.Csv.Line(row.Select(Safe.Line))));

    private static void Emit(Emitter emitter, JsonNode? value)
    {
        switch (value)
        {
            case JsonObject fields:
                emitter.Emit(new MappingStart(null, null, isImplicit: true, fields.Count is 0 ? MappingStyle.Flow : MappingStyle.Block));
                foreach (var (name, field) in fields)
                {
                    Emit(emitter, JsonValue.Create(name));
                    Emit(emitter, field);
                }

                emitter.Emit(new MappingEnd());
                break;
            case JsonArray items:
                emitter.Emit(new SequenceStart(null, null, isImplicit: true, items.Count is 0 ? SequenceStyle.Flow : SequenceStyle.Block));
                foreach (var item in items)
                {
                    Emit(emitter, item);
                }

                emitter.Emit(new SequenceEnd());
                break;
            case JsonValue said when said.GetValueKind() is JsonValueKind.String:
                var text = said.GetValue<string>();
                emitter.Emit(
                    new Scalar(null, null, text, Plain().IsMatch(text) ? ScalarStyle.Plain : ScalarStyle.DoubleQuoted,
                        isPlainImplicit: true, isQuotedImplicit: true));
                break;
            default:
                emitter.Emit(
                    new Scalar(
                        null, null, value?.ToJsonString() ?? "null", ScalarStyle.Plain, isPlainImplicit: true, isQuotedImplicit: false));
                break;
        }
    }

    // Outside of quoted texts neither form has any of these but line breaks.
    private static string Escaped(string text) =>
        Obeyed().Replace(text, match => string.Concat(match.Value.Select(letter => $"\\u{(int)letter:x4}")));

    // Begins with a letter, has nothing that means something to YAML, and is no word that some reader takes for a truth value or a null.
    [GeneratedRegex(@"^(?!(?:true|false|yes|no|on|off|null|y|n)$)[a-z_][a-z0-9_./@+-]*( [a-z0-9_./@+-]+)*$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Plain();

    [GeneratedRegex(@"[\p{Cc}\p{Cf}\p{Zl}\p{Zp}-[\n]]|\uDB40[\uDC00-\uDFFF]")]
    private static partial Regex Obeyed();
}
