using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Operations;

/// <summary>
/// Makes the exclusions of a job. Agents of all releases pass them on to the script, and would drop a member that they do not know. So a
/// job has the items that it is limited to as <c>only::NAME</c>, and one that must install nothing excludes all.
/// </summary>
public static class JobExclusions
{
    // No package manager has a name with two colons.
    private const string Mark = "only::";

    /// <summary>The exclusions of the job for an order.</summary>
    public static IReadOnlyList<string> Of(PatchOrder order)
    {
        // A machine for which no fix was chosen gets none.
        if (order.Work is WorkKind.ServiceRestart || order is { ExploitedOnly: true, Only: null })
        {
            return [.. order.Exclusions.Union(["*"])];
        }

        return With(order.Exclusions, order.Only);
    }

    /// <summary>The items that a job's exclusions limit it to; null when they do not.</summary>
    public static IReadOnlyList<string>? NamedIn(IEnumerable<string> exclusions)
    {
        string[] names = [.. exclusions.Where(IsNamed).Select(exclusion => exclusion[Mark.Length..])];
        return names is [] ? null : names;
    }

    /// <summary>Exclusions with the items that some work is limited to.</summary>
    internal static IReadOnlyList<string> With(IReadOnlyList<string> exclusions, IReadOnlyList<string>? only) =>
        only is null ? exclusions : [.. exclusions, .. only.Select(name => Mark + name)];

    /// <summary>True for an item that a job can be limited to.</summary>
    internal static bool CanName(string item) => PackagePattern.IsItem(Mark + item);

    internal static bool IsNamed(string exclusion) => exclusion.StartsWith(Mark, StringComparison.Ordinal);

    /// <summary>True for a list that is for many machines. A job gets a part of it, to leave room for its machine's holds.</summary>
    internal static bool IsLong(IReadOnlyList<string> packages) => packages.Count > PackagePattern.MaxCount / 2;

    /// <summary>Limits an order to those of its <see cref="PatchOrder.Packages"/> that a job has room for.</summary>
    /// <param name="order">The order.</param>
    /// <param name="pending">Those of its packages that the target's last check lists, or that have a fix.</param>
    internal static Outcome<PatchOrder> Narrow(PatchOrder order, IEnumerable<string> pending)
    {
        var names = IsLong(order.Packages!) ? pending : order.Packages!;
        Func<string, bool> isValid = order.Source is SourceName.Packages ? PackagePattern.IsValid : PackagePattern.IsOfAnySource;
        string[] only = [.. names.Where(name => isValid(Mark + name)).Distinct()];
        if (only is [] || order.Exclusions.Count + only.Length > PackagePattern.MaxCount)
        {
            return new Refusal(
                "too-many-exclusions",
                $"Named, held and skipped packages together may be {PackagePattern.MaxCount} names of "
                + $"{PackagePattern.MaxLength - Mark.Length} characters at most. Name fewer, or install all updates.");
        }

        return order with { Only = only };
    }
}
