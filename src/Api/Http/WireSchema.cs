using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Api.Http;

/// <summary>How the protocol's enums and ids look in the OpenAPI document: their converters' own schemas say nothing.</summary>
internal sealed class WireSchema : IOpenApiSchemaTransformer
{
    /// <summary>Says which JSON type it is, and names an enum's members.</summary>
    public async Task TransformAsync(OpenApiSchema schema, OpenApiSchemaTransformerContext context, CancellationToken cancellationToken)
    {
        // Where a value may be null, the type is another one, with a converter around the one that matters.
        var type = Nullable.GetUnderlyingType(context.JsonTypeInfo.Type) ?? context.JsonTypeInfo.Type;
        if (type.IsEnum || IsTextId(type))
        {
            schema.Type = JsonSchemaType.String;
        }
        else if (type == typeof(Vmid))
        {
            schema.Type = JsonSchemaType.Integer;
        }

        if (context.JsonTypeInfo.Options.GetConverter(type) is IWireNames wire)
        {
            schema.Enum = [.. wire.Names.Select(name => (JsonNode)name)];
        }

        if (ReleasedForms.Has(type))
        {
            schema.Properties?.Remove(ReleasedForms.Whole);
        }

        // The generator leaves out what a list or dictionary is of, where the converter of that said nothing.
        if (context.JsonTypeInfo is { ElementType: { } element, Kind: var kind } && IsTextId(element))
        {
            var each = await context.GetOrCreateSchemaAsync(element, cancellationToken: cancellationToken);
            schema.Items = kind is JsonTypeInfoKind.Enumerable ? each : null;
            schema.AdditionalProperties = kind is JsonTypeInfoKind.Dictionary ? each : null;
        }
    }

    private static bool IsTextId(Type type) =>
        type.GetInterfaces().Any(one => one.IsGenericType && one.GetGenericTypeDefinition() == typeof(ITextId<>));
}
