using System.Linq.Expressions;
using System.Text.Json;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;

namespace NannyOrleans.Ctl;

/// <summary>An answer of the server: its document, and that read as one of the API's records.</summary>
/// <remarks>
/// Decide by <see cref="Value"/>. Ask for a field to get the server's own text: a word that this program does not know, a member that
/// the record computes, or null for a number that an older server does not send.
/// </remarks>
internal sealed class Answer<T>(JsonObject document)
    where T : class
{
    private T? value;
    private Dictionary<Type, object>? others;

    /// <summary>All that the server has sent, also members that this program does not know.</summary>
    public JsonObject Document => document;

    /// <summary>The record. It is read at its first use, since json, yaml and a shell's completion need none.</summary>
    public T Value => value ??= Read();

    /// <summary>The field of a member; null when the server has not sent it.</summary>
    public JsonNode? this[Expression<Func<T, object?>> member] => Find(member);

    /// <summary>Gives a field as text; null when the server has not sent it.</summary>
    public string? Text(Expression<Func<T, object?>> member) => Listing.Plain(Find(member));

    /// <summary>Gives the texts of a list; none when the server has not sent it.</summary>
    public string[] Texts(Expression<Func<T, object?>> list) => [.. (Find(list) as JsonArray ?? []).Select(Listing.Plain).OfType<string>()];

    /// <summary>Gives a member with its own document; null when the server has not sent it.</summary>
    public Answer<TPart>? Part<TPart>(Expression<Func<T, TPart?>> member)
        where TPart : class => Find(member) is JsonObject part ? new(part) : null;

    /// <summary>Gives the items of a list with their own documents; none when the server has not sent it.</summary>
    public Answer<TItem>[] Each<TItem>(Expression<Func<T, IEnumerable<TItem>?>> list)
        where TItem : class => [.. (Find(list) as JsonArray ?? []).OfType<JsonObject>().Select(item => new Answer<TItem>(item))];

    /// <summary>Removes the items of a list that are not wanted, from the document and the record.</summary>
    public void Keep<TItem>(Expression<Func<T, IEnumerable<TItem>?>> list, Func<TItem, bool> isWanted)
        where TItem : class
    {
        (Find(list) as JsonArray)?.RemoveAll(item => !isWanted(new Answer<TItem>(item!.AsObject()).Value));
        value = null;
        others = null;
    }

    /// <summary>Takes the same document for another record, which is read once too.</summary>
    public Answer<TOther> As<TOther>()
        where TOther : class
    {
        others ??= [];
        others.TryAdd(typeof(TOther), new Answer<TOther>(document));
        return (Answer<TOther>)others[typeof(TOther)];
    }

    private JsonNode? Find(LambdaExpression member) => FieldPath.Find(document, FieldPath.Of(member));

    private T Read()
    {
        try
        {
            return ApiJson.Read<T>(document);
        }
        catch (JsonException failure)
        {
            throw new CtlFailure($"The server's answer can't be read: {failure.Message}", failure);
        }
    }
}

/// <summary>Makes answers.</summary>
internal static class Answer
{
    /// <summary>Makes a row of a list that this program has put together.</summary>
    public static Answer<T> Of<T>(T value)
        where T : class => new(ApiJson.WriteWhole(value));

    /// <summary>Reads one object.</summary>
    /// <exception cref="JsonException">It is anything else.</exception>
    public static Answer<T> Parse<T>(string json)
        where T : class => From<T>(JsonNode.Parse(json));

    /// <summary>Reads a list of objects.</summary>
    /// <exception cref="JsonException">It is anything else.</exception>
    public static Answer<T>[] ParseList<T>(string json)
        where T : class => [.. (JsonNode.Parse(json) as JsonArray ?? throw new JsonException("It is no list.")).Select(From<T>)];

    /// <summary>Gives the records of some answers.</summary>
    public static T[] Values<T>(this IEnumerable<Answer<T>> answers)
        where T : class => [.. answers.Select(answer => answer.Value)];

    private static Answer<T> From<T>(JsonNode? node)
        where T : class => new(node as JsonObject ?? throw new JsonException("It is no object."));
}
