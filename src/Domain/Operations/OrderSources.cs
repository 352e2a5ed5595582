namespace NannyOrleans.Domain.Operations;

/// <summary>Splits the order of a batch or schedule into one for each of its sources.</summary>
public static class OrderSources
{
    /// <summary>
    /// The exclusion in stored work that is not for packages. Release 990dc8d knows no sources, and would take it for an update of
    /// packages. This matches all of them, so that release installs nothing. People's own <c>**</c> is read as <c>*</c>. Work that is
    /// limited to <see cref="WantedFixes"/> has it for the same reason.
    /// </summary>
    public const string NoPackages = "**";

    /// <summary>The names of an order's sources, in the order of their tasks.</summary>
    public static IReadOnlyList<string> SourceNames(this PatchOrder order) => order.Sources ?? [order.Source];

    /// <summary>The order as a batch or schedule stores it: see <see cref="NoPackages"/>.</summary>
    public static PatchOrder Guarded(this PatchOrder order)
    {
        if (order.SourceNames().Contains(SourceName.Packages))
        {
            return order;
        }

        return order with { Exclusions = [.. order.Exclusions.Union([NoPackages])] };
    }

    /// <summary>The exclusions of a stored order as they were asked for.</summary>
    public static IReadOnlyList<string> AskedExclusions(this PatchOrder order)
    {
        if (order.SourceNames().Contains(SourceName.Packages) && order.Origin is not OperationOrigin.Schedule)
        {
            return order.Exclusions;
        }

        return [.. order.Exclusions.Except([NoPackages])];
    }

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
                Exclusions = [.. order.Exclusions.Where(name => NamedPackages.IsNamed(name) || SourcePatterns.IsFor(name, source))],
                Packages = order.Packages?.Where(item => SourcePatterns.IsFor(item, source)).ToArray(),
            };
        }

        if (source is SourceName.Packages)
        {
            return order;
        }

        var plain = (PatchOrder)order.WithoutOptionsOfPackages();
        return plain with { Exclusions = [.. order.Exclusions.Except([NoPackages])] };
    }
}
