using System.Buffers;
using System.Text.Json;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Updates;

/// <summary>Reads the documents of a script's stages. They come out of a guest, which may say anything.</summary>
internal static class StageResult
{
    /// <summary>The plan of the stage <c>fetch</c> as <c>name=version</c>; null when any part of it can't be read.</summary>
    public static List<string>? Plan(string document) => Read(document, root =>
    {
        if (LenientJson.Property(root, "error") is { ValueKind: not JsonValueKind.Null }
            || LenientJson.Property(root, "packages") is not { ValueKind: JsonValueKind.Array } packages)
        {
            return null;
        }

        var pins = new List<string>();
        foreach (var package in packages.EnumerateArray())
        {
            pins.Add($"{LenientJson.Text(package, "name")}={LenientJson.Text(package, "to")}");
        }

        return pins.TrueForAll(PackagePattern.IsPin) ? pins : null;
    });

    /// <summary>Names the packages that an installation has changed or failed on, without their architectures.</summary>
    public static string[] ListChangedPackages(string document) => Read(document, root =>
    {
        string[] lists = ["packages", "removed", "failed"];
        var items = lists.SelectMany(list => LenientJson.Items(LenientJson.Property(root, list)));
        var names = items.Select(item => item.ValueKind is JsonValueKind.String ? item.GetString() : LenientJson.Text(item, "name"));
        return names.OfType<string>().Select(name => name.Split(':')[0]).ToArray();
    }) ?? [];

    /// <summary>The script's own words for its failure; null when it has none.</summary>
    public static string? Error(string document) =>
        Read(document, root => LenientJson.Property(root, "error") is { } error ? LenientJson.Text(error, "message") : null);

    /// <summary>The script's warnings.</summary>
    public static IReadOnlyList<string> Warnings(string document) =>
        Read(document, root => LenientJson.Texts(LenientJson.Property(root, "warnings"))) ?? [];

    /// <summary>
    /// The document of a failed <c>fetch</c> as that of the update; null when it is none. It lists its plan, and the list of an
    /// installation is read as what was installed: so the list is emptied, unless it shows how the plan has changed.
    /// </summary>
    public static byte[]? OfFailedFetch(string document) => Read(document, root =>
    {
        if (LenientJson.Property(root, "error") is not { ValueKind: JsonValueKind.Object } error)
        {
            return null;
        }

        var keepsPlan = LenientJson.Text(error, "code") is "plan-changed";
        var written = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(written))
        {
            writer.WriteStartObject();
            foreach (var member in root.EnumerateObject())
            {
                if (keepsPlan || !member.NameEquals("packages"))
                {
                    member.WriteTo(writer);
                }
            }

            writer.WriteEndObject();
        }

        return written.WrittenSpan.ToArray();
    });

    /// <summary>Reads from a document; null when it is no JSON.</summary>
    public static T? Read<T>(string text, Func<JsonElement, T?> read)
        where T : class
    {
        try
        {
            using var document = JsonDocument.Parse(text);
            return read(document.RootElement);
        }
        catch (Exception e) when (e is JsonException or ArgumentException or InvalidOperationException)
        {
            return null;
        }
    }
}
