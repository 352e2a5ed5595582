using System.Text.Json.Serialization;

namespace NannyOrleans.Domain.Agents;

/// <summary>Which rows are wanted and in what order. It has been checked: its filter and its sorting parse.</summary>
/// <param name="Filter">An <see cref="AgentFilter"/>; null for all rows.</param>
/// <param name="Sort">An <see cref="AgentOrder"/>; null for the order of the topology.</param>
/// <param name="Take">How many rows at most from the beginning; null for all.</param>
/// <param name="Deleted">Whether guests that were deleted lately are listed too.</param>
public sealed record AgentQuery(string? Filter, string? Sort, int? Take, bool Deleted)
{
    /// <summary>Whether the ids of all matches are wanted, however few rows are taken.</summary>
    public bool WithIds { get; init; }

    /// <summary>Whether the spare guests of restores are left out.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool WithoutSpares { get; init; }

    /// <summary>True when it selects or sorts by a field that each sample of a host changes.</summary>
    [JsonIgnore]
    public bool NamesMeasurement =>
        (Filter is not null && AgentFilter.NamesMeasurement(Filter))
        || (Sort is not null && Sort.Split(',').Any(name => AgentField.Measured.Contains(name.Trim().TrimStart('-', '+'))));

    /// <summary>What of these rows is wanted.</summary>
    public AgentPage Of(IEnumerable<AgentRow> rows) => Of(rows, row => row).Page;

    /// <summary>The same for things that each have a row. It also gives the thing of each row of the page.</summary>
    public (AgentPage Page, T[] Items) Of<T>(IEnumerable<T> items, Func<T, AgentRow> rowOf)
    {
        var test = Filter is null ? null : AgentFilter.ParseStored(Filter).Test ?? throw new FormatException("The filter was not checked.");
        var first = new FirstRows<T>(Order(), Take);
        var ids = new List<string>();
        var total = 0;
        foreach (var item in items)
        {
            var row = rowOf(item);
            if (IsLeftOut(row) || test?.Invoke(row) is false)
            {
                continue;
            }

            total++;
            first.Add(item, row);
            if (WithIds)
            {
                ids.Add(row.Id);
            }
        }

        var taken = first.InOrder();
        return (new(total, [.. taken.Select(rowOf)]) { Ids = [.. ids] }, taken);
    }

    /// <summary>Several answers to this query as one.</summary>
    public AgentPage Merge(IReadOnlyList<AgentPage> pages)
    {
        var first = new FirstRows<AgentRow>(Order(), Take);
        foreach (var row in pages.SelectMany(page => page.Rows))
        {
            first.Add(row, row);
        }

        return new(pages.Sum(page => page.Total), [.. first.InOrder()]) { Ids = [.. pages.SelectMany(page => page.Ids)] };
    }

    private bool IsLeftOut(AgentRow row) =>
        row is GuestRow guest && ((WithoutSpares && guest.ReplacedBy is not null) || (!Deleted && guest.DeletedAt is not null));

    private IComparer<AgentRow>? Order() =>
        Sort is null ? null : AgentOrder.Parse(Sort).Order ?? throw new FormatException("The order was not checked.");
}

/// <summary>An answer to a query.</summary>
/// <param name="Total">How many rows there are in all.</param>
/// <param name="Rows">The first of them.</param>
public sealed record AgentPage(int Total, IReadOnlyList<AgentRow> Rows)
{
    /// <summary>The ids of all matches, where the query asks for them.</summary>
    public IReadOnlyList<string> Ids { get; init; } = [];
}

/// <summary>An order of rows: fields separated by commas, each the other way round with a minus before it.</summary>
public static class AgentOrder
{
    /// <summary>The most fields in one order.</summary>
    public const int MaxFields = 8;

    /// <summary>The order a text means, or what is wrong with it. What is not known comes last either way; ties go by id.</summary>
    public static (IComparer<AgentRow>? Order, string? Problem) Parse(string text)
    {
        var fields = new List<(AgentField Field, bool Down)>();
        foreach (var part in text.Split(',', StringSplitOptions.TrimEntries))
        {
            var name = part.TrimStart('-', '+');
            if (!AgentField.All.TryGetValue(name, out var field))
            {
                return (null, $"Unknown field '{name}'; the fields are {string.Join(", ", AgentField.All.Keys)}.");
            }

            fields.Add((field, part.StartsWith('-')));
        }

        return fields.Count > MaxFields
            ? (null, $"It may have {MaxFields} fields at most.")
            : (Comparer<AgentRow>.Create((one, other) => Compare(fields, one, other)), null);
    }

    private static int Compare(List<(AgentField Field, bool Down)> fields, AgentRow one, AgentRow other)
    {
        foreach (var (field, down) in fields)
        {
            var (a, b) = (field.Read(one), field.Read(other));
            if (a is null || b is null)
            {
                if (a is null != b is null)
                {
                    return a is null ? 1 : -1;
                }

                continue;
            }

            if (AgentField.Compare(a, b) is not 0 and var order)
            {
                return down ? -order : order;
            }
        }

        return string.CompareOrdinal(one.Id, other.Id);
    }
}
