namespace NannyOrleans.Domain.Operations;

/// <summary>Splits the order of a batch or schedule into one for each of its sources.</summary>
public static class OrderSources
{
    /// <summary>The names of an order's sources, in the order of their tasks.</summary>
    public static IReadOnlyList<string> SourceNames(this PatchOrder order) => order.Sources ?? [order.Source];

    /// <summary>False when an order of several sources is limited to some items, and none of them is of this source.</summary>
    public static bool Wants(this PatchOrder order, string source) =>
        order.Sources is null || order.Packages?.Any(item => SourcePatterns.IsFor(item, source)) is not false;

    /// <summary>The order of one task: the names of its own source, and the options about packages only for packages.</summary>
    public static PatchOrder For(this PatchOrder order, string source)
    {
        if (order.Sources is not null || order.Source != source)
        {
            order = order with
            {
                Source = source,
                Sources = null,
                Exclusions = [.. order.Exclusions.Where(name => SourcePatterns.IsFor(name, source))],
                Packages = order.Packages?.Where(item => SourcePatterns.IsFor(item, source)).ToArray(),
            };
        }

        return source is SourceName.Packages ? order : (PatchOrder)order.WithoutOptionsOfPackages();
    }
}
