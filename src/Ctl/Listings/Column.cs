using System.Text.Json.Nodes;

namespace NannyOrleans.Ctl.Listings;

/// <summary>One column of a list.</summary>
/// <param name="Name">What csv calls it.</param>
/// <param name="Value">What the API says; null for what is not known.</param>
internal sealed record Column(string Name, Func<JsonObject, JsonNode?> Value)
{
    /// <summary>What a table calls it.</summary>
    public string Title { get; init; } = Name.Replace('_', ' ');

    /// <summary>What a person reads, where that is another text than the value's own.</summary>
    public Func<JsonObject, string?>? Words { get; init; }

    /// <summary>On a narrow terminal the column of the highest rank goes first; 0 stays.</summary>
    public int Rank { get; init; }

    /// <summary>Whether it holds times, and how exactly a table outside a terminal has them.</summary>
    public TimeForm? Time { get; init; }

    /// <summary>Whether a part of it is of no use, as of an id.</summary>
    public bool IsWhole { get; init; }

    /// <summary>Whether it holds ids. A table has them last, and on a terminal only their beginnings.</summary>
    public bool IsId { get; init; }

    /// <summary>The most lines of a cell. With more than one, a long text is broken between its words.</summary>
    public int Lines { get; init; } = 1;

    /// <summary>The width that it keeps while a column with a rank can be left out.</summary>
    public int Least { get; init; } = 16;

    /// <summary>The column that it follows in a table; null for its place in the list. In csv a new column comes last.</summary>
    public string? After { get; init; }

    /// <summary>False for what only csv has, because the table says it in another column.</summary>
    public bool IsInTable { get; init; } = true;

    /// <summary>Whether its words are states, which have colours.</summary>
    public bool IsState { get; init; }

    /// <summary>A column of a field of a named thing's settings.</summary>
    public static Column OfSpec(string field) => new(field, row => row["spec"]![field]);

    /// <summary>A field of the API under its own name.</summary>
    public static Column Of(string field, int rank = 0) => new(field, row => row[field]) { Rank = rank };
}

/// <summary>How a table outside a terminal writes times.</summary>
internal enum TimeForm
{
    Day,
    Minute,
}
