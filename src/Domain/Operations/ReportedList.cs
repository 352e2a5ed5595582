using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Operations;

/// <summary>
/// The list of all installed packages in a script's document: <c>"installed":{"id":SHA256,"text":TEXT}</c>. The server takes it out
/// before anything else reads or stores the document. What stays in its place says whether the list is stored.
/// </summary>
public sealed class ReportedList
{
    private const string Member = "installed";
    private const string Missing = "missing";
    private const string Unreadable = "unreadable";

    private readonly byte[] document;
    private readonly List<Range> places;

    private ReportedList(byte[] document, List<Range> places, string? id, string? text)
    {
        this.document = document;
        this.places = places;
        Id = id;
        Text = text;
    }

    /// <summary>Its id; null when that is no SHA-256, or not that of its text.</summary>
    public string? Id { get; }

    /// <summary>Its text; null when the script has left that out.</summary>
    public string? Text { get; }

    /// <summary>Finds the list in the end of a job of packages. Null when it has none, or no readable document.</summary>
    public static ReportedList? Of(Job job, JobReport report)
    {
        var isEndOfPackages = job is PatchJob patch && UpdateSourceKind.Of(patch.Source).ListsInstalledPackages && report.Outcome.IsFinal();
        if (!isEndOfPackages || !MayBeIn(report.StandardOutput))
        {
            return null;
        }

        try
        {
            return Find(Encoding.UTF8.GetBytes(report.StandardOutput));
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>The id of a list's text.</summary>
    public static string IdOf(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    /// <summary>The document with the id of the list, which the server has stored.</summary>
    public string AsStored() => With($$"""{"id":"{{Id}}"}""");

    /// <summary>The document of a list that the server could not take: it is damaged, or came without text and is not stored.</summary>
    public string AsLost() => With($$"""{"lost":"{{(Id is not null && Text is null ? Missing : Unreadable)}}"}""");

    /// <summary>False for output that surely has no list.</summary>
    internal static bool MayBeIn(string? output) => output?.Contains($"\"{Member}\"", StringComparison.Ordinal) is true;

    /// <summary>Adds what the document says in the list's place to its findings.</summary>
    internal static PatchFindings AddTo(PatchFindings found, JsonElement installed)
    {
        try
        {
            // A custom script may mean something else by that name.
            return installed.ValueKind is JsonValueKind.Object ? WithList(found, installed) : found;
        }
        catch (InvalidOperationException)
        {
            return found with { IsListLost = true }; // a name with half of a surrogate pair
        }
    }

    private static PatchFindings WithList(PatchFindings found, JsonElement installed)
    {
        // A silo of an earlier release has passed the text on, and has not stored it.
        if (installed.TryGetProperty("text", out _))
        {
            return found with { IsListLost = true };
        }

        if (TextOf(installed, "lost") is { } why)
        {
            var warning = why is Missing
                ? "The server no longer has the list of installed packages. The next check sends it again."
                : "The list of installed packages is damaged, and was not stored. Check the machine for updates again.";
            return found with { IsListLost = true, Warnings = [.. found.Warnings, warning] };
        }

        var id = TextOf(installed, "id");
        return IsId(id) ? found with { InstalledList = id } : found;
    }

    private static ReportedList? Find(byte[] document)
    {
        var reader = new Utf8JsonReader(document);
        if (!reader.Read() || reader.TokenType is not JsonTokenType.StartObject)
        {
            return null;
        }

        var places = new List<Range>();
        JsonElement list = default;
        while (reader.Read() && reader.TokenType is JsonTokenType.PropertyName)
        {
            var isInstalled = reader.ValueTextEquals(Member);
            reader.Read();
            if (!isInstalled || reader.TokenType is not JsonTokenType.StartObject)
            {
                reader.Skip();
                continue;
            }

            var start = (int)reader.TokenStartIndex;
            var value = JsonElement.ParseValue(ref reader);
            if (value.TryGetProperty("id", out _))
            {
                list = value;
                places.Add(start..(int)reader.BytesConsumed);
            }
        }

        if (places is [])
        {
            return null;
        }

        var id = TextOf(list, "id");
        var text = TextOf(list, "text");
        var fitsText = text is null ? !list.TryGetProperty("text", out _) : IdOf(text) == id;
        var isSound = places is [_] && IsId(id) && fitsText;
        return new(document, places, isSound ? id : null, text);
    }

    private static bool IsId(string? text) => text is { Length: 64 } && text.All(char.IsAsciiHexDigitLower);

    private static string? TextOf(JsonElement list, string name)
    {
        if (!list.TryGetProperty(name, out var value) || value.ValueKind is not JsonValueKind.String)
        {
            return null;
        }

        try
        {
            return value.GetString();
        }
        catch (InvalidOperationException)
        {
            return null; // half of a surrogate pair
        }
    }

    private string With(string replacement)
    {
        var text = new StringBuilder();
        var from = Index.Start;
        foreach (var place in places)
        {
            text.Append(Encoding.UTF8.GetString(document.AsSpan(from..place.Start))).Append(replacement);
            from = place.End;
        }

        return text.Append(Encoding.UTF8.GetString(document.AsSpan(from))).ToString();
    }
}
