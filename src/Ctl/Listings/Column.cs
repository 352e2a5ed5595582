using System.Linq.Expressions;
using System.Text.Json.Nodes;

namespace NannyOrleans.Ctl.Listings;

/// <summary>One column of a list, as far as its place and width go.</summary>
/// <param name="Name">What csv calls it.</param>
internal record Column(string Name)
{
    /// <summary>What a table calls it.</summary>
    public string Title { get; init; } = Name.Replace('_', ' ');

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
}

/// <summary>One column of a list of answers. Make columns in a property or method: in a static field they slow down each start.</summary>
internal sealed record Column<T> : Column
    where T : class
{
    /// <summary>Makes a column that has a field as the server has sent it.</summary>
    public Column(string name, Expression<Func<T, object?>> member)
        : base(name)
    {
        var path = FieldPath.Of(member);
        Value = row => FieldPath.Find(row.Document, path);
    }

    /// <summary>Makes a column whose <see cref="Value"/> is computed.</summary>
    public Column(string name)
        : base(name)
    {
    }

    /// <summary>What csv has; null for what is not known.</summary>
    public Func<Answer<T>, JsonNode?> Value { get; init; } = _ => null;

    /// <summary>What a person reads, where that is another text than the value's own.</summary>
    public Func<Answer<T>, string?>? Words { get; init; }
}

/// <summary>How a table outside a terminal writes times.</summary>
internal enum TimeForm
{
    Day,
    Minute,
}
