using System.Linq.Expressions;
using System.Text.Json.Nodes;

namespace NannyOrleans.Ctl;

/// <summary>
/// The document of a request. A field can be set to what its record can't hold: a null that removes a setting, or a typed word that the
/// server judges. Fields that this program does not know stay.
/// </summary>
internal sealed class Body<T>(JsonObject document)
{
    public JsonObject Document => document;

    public JsonNode? this[Expression<Func<T, object?>> member]
    {
        get => FieldPath.Find(document, FieldPath.Of(member));
        set => FieldPath.Set(document, FieldPath.Of(member), value);
    }

    public static implicit operator JsonObject(Body<T> body) => body.Document;

    /// <summary>Says whether a field is there, also as null.</summary>
    public bool Has(Expression<Func<T, object?>> member) => document.ContainsKey(FieldPath.Of(member).Single());

    public void Remove(Expression<Func<T, object?>> member) => document.Remove(FieldPath.Of(member).Single());
}

/// <summary>Makes the documents of requests.</summary>
internal static class Body
{
    /// <summary>Writes the members of a request that were given.</summary>
    public static Body<T> Of<T>(T request) => new(ApiJson.WriteGiven(request));

    public static JsonArray List(IEnumerable<string> texts) => [.. texts.Select(text => JsonValue.Create(text))];
}
