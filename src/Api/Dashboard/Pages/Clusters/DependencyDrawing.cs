using NannyOrleans.Contracts.Dependencies;

namespace NannyOrleans.Api.Dashboard.Pages.Clusters;

/// <summary>Lays out dependencies as one row for each guest, providers first, with an arc from each dependent to its provider.</summary>
internal sealed class DependencyDrawing
{
    /// <summary>The height of a row, as in <c>machines.css</c>.</summary>
    public const int RowHeight = 36;

    /// <summary>The width of the arcs' area.</summary>
    public const int Width = 120;

    /// <summary>The horizontal position of the guests' dots.</summary>
    public const int DotX = Width - 8;

    private const int MostRows = 150;

    private readonly ILookup<DependencyEnd, DependencyView> byDependent;
    private readonly Dictionary<DependencyEnd, int> rowOf;

    public DependencyDrawing(IReadOnlyList<DependencyView> dependencies)
    {
        byDependent = dependencies.ToLookup(dependency => dependency.Dependent);
        var all = dependencies.SelectMany(dependency => new[] { dependency.Provider, dependency.Dependent }).Distinct().ToArray();
        Rows = SortProvidersFirst(all.Take(MostRows));
        LeftOut = all.Length - Rows.Count;
        rowOf = Rows.Index().ToDictionary(row => row.Item, row => row.Index);
    }

    public IReadOnlyList<DependencyEnd> Rows { get; }

    /// <summary>The number of guests that are not drawn.</summary>
    public int LeftOut { get; }

    public IEnumerable<DependencyView> ListProviders(DependencyEnd guest) => byDependent[guest];

    public int FindY(DependencyEnd guest) => (rowOf[guest] * RowHeight) + (RowHeight / 2);

    /// <summary>Returns the SVG path of an arrow; null when its provider is not drawn.</summary>
    public string? DrawArrow(DependencyView dependency)
    {
        if (!rowOf.TryGetValue(dependency.Provider, out var providerRow))
        {
            return null;
        }

        const int EndX = DotX - 7;
        var rowsApart = Math.Abs(rowOf[dependency.Dependent] - providerRow);
        var bendX = EndX - (int)(135.0 * rowsApart / (rowsApart + 3));
        var from = FindY(dependency.Dependent) - 3;
        var to = FindY(dependency.Provider) + 3;
        return FormattableString.Invariant($"M{EndX} {from}C{bendX} {from} {bendX} {to} {EndX} {to}m-5 -3l5 3l-5 4");
    }

    // The recursion is at most as deep as there are rows.
    private List<DependencyEnd> SortProvidersFirst(IEnumerable<DependencyEnd> guests)
    {
        var sorted = new List<DependencyEnd>();
        var chosen = guests.ToList();
        var unplaced = chosen.ToHashSet();
        chosen.ForEach(Place);
        return sorted;

        void Place(DependencyEnd guest)
        {
            if (!unplaced.Remove(guest))
            {
                return;
            }

            foreach (var dependency in byDependent[guest])
            {
                Place(dependency.Provider);
            }

            sorted.Add(guest);
        }
    }
}
