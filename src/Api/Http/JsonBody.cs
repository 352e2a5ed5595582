using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http.Metadata;

namespace NannyOrleans.Api.Http;

/// <summary>A body that was read, of whatever type.</summary>
internal interface IJsonBody
{
    /// <summary>What was read.</summary>
    object Value { get; }
}

/// <summary>
/// A request's body as JSON whatever its content type says: <c>curl -d</c> says "form", and the guide's examples are written with it.
/// </summary>
/// <typeparam name="T">What the JSON describes.</typeparam>
internal sealed record JsonBody<T>(T Value) : IJsonBody, IEndpointParameterMetadataProvider
    where T : class
{
    object IJsonBody.Value => Value;

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,

        // A misspelled field would be a request for something else than the person meant.
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        AllowDuplicateProperties = false,
        NumberHandling = JsonNumberHandling.Strict,
        Converters = { new CountedJson() },
        TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { TargetText.Allow, ReleasedForms.AddWhole } },
    };

    /// <summary>The fields that its sender may not know: see <see cref="ReleasedForms"/>.</summary>
    private JsonPropertyInfo[] Unnamed { get; init; } = [];

    /// <summary>True when it names all fields of its type's first form, also those that are null.</summary>
    private bool NamesFirstForm { get; init; }

    /// <summary>Reads a JSON object that is part of another body.</summary>
    public static T Parse(string json) => JsonSerializer.Deserialize<T>(json, Json)!;

    /// <summary>Called by ASP.NET Core to make the parameter.</summary>
    public static async ValueTask<JsonBody<T>> BindAsync(HttpContext context)
    {
        try
        {
            if (!ReleasedForms.Has(typeof(T)) || context.Features.Get<WholeBodies>() is not null)
            {
                return new(await Read(context.Request.Body, context.RequestAborted));
            }

            using var copy = new MemoryStream();
            await context.Request.Body.CopyToAsync(copy, context.RequestAborted);
            copy.Position = 0;
            var value = await Read(copy, context.RequestAborted);
            copy.Position = 0;
            using var sent = await JsonDocument.ParseAsync(copy, cancellationToken: context.RequestAborted);
            var names = sent.RootElement.EnumerateObject().Select(field => field.Name);
            return new(value) { Unnamed = UnnamedIn(sent.RootElement), NamesFirstForm = ReleasedForms.NamesFirstForm(typeof(T), names) };
        }
        catch (JsonException malformed)
        {
            throw new BadHttpRequestException("The body is not the JSON that is expected.", StatusCodes.Status400BadRequest, malformed);
        }
    }

    /// <inheritdoc/>
    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder) =>
        builder.Metadata.Add(new AcceptsMetadata(["application/json", "*/*"], typeof(T)));

    /// <summary>Gives <see cref="Value"/> the stored values of the fields that its sender may not know, and says so.</summary>
    /// <param name="stored">What the body replaces; null when there is nothing.</param>
    /// <param name="notice">Gets the names of the fields that stay.</param>
    /// <param name="wasRead">True when the body shows in another way that it was made of an answer.</param>
    public void KeepUnnamed(T? stored, AnswerNotice notice, bool wasRead = false)
    {
        if (stored is null)
        {
            return;
        }

        var isReadAndSave = wasRead || NamesFirstForm;
        var kept = Unnamed.Where(field => isReadAndSave || !ReleasedForms.GoesWhenLeftOut(typeof(T), field.Name))
            .Where(field => ReleasedForms.IsSet(field, stored))
            .ToArray();
        foreach (var field in kept)
        {
            field.Set!(Value, field.Get!(stored));
        }

        if (kept.Length > 0)
        {
            var names = string.Join(", ", kept.Select(field => field.Name));
            notice.Say($"The body has the form of an earlier release, so these fields stay: {names}. To remove one, send it as null.");
        }
    }

    private static async Task<T> Read(Stream body, CancellationToken cancellation) =>
        await JsonSerializer.DeserializeAsync<T>(body, Json, cancellation)
            ?? throw new JsonException("The body must be a JSON object, not null.");

    private static JsonPropertyInfo[] UnnamedIn(JsonElement body)
    {
        if (body.TryGetProperty(ReleasedForms.Whole, out var whole) && whole.ValueKind is JsonValueKind.True)
        {
            return [];
        }

        return ReleasedForms.Unnamed(Json.GetTypeInfo<T>(), body.EnumerateObject().Select(field => field.Name));
    }
}
