using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Operations;

/// <summary>
/// The packages that an update is limited to, as exclusions of the form <c>only::NAME</c>, which our scripts understand. An older agent or
/// silo would drop a member of their own, and install everything. Exclusions it passes on.
/// </summary>
public static class NamedPackages
{
    // No package manager has a name with two colons.
    private const string Mark = "only::";

    /// <summary>True for an exclusion that names a wanted package.</summary>
    public static bool IsNamed(string exclusion) => exclusion.StartsWith(Mark, StringComparison.Ordinal);

    /// <summary>The exclusion that names a wanted package.</summary>
    public static string Of(string name) => Mark + name;

    /// <summary>The packages that exclusions limit an update to; null when they do not.</summary>
    public static IReadOnlyList<string>? In(IEnumerable<string> exclusions)
    {
        string[] names = [.. exclusions.Where(IsNamed).Select(exclusion => exclusion[Mark.Length..])];
        return names is [] ? null : names;
    }

    /// <summary>The order with its <see cref="PatchOrder.Packages"/> among its exclusions.</summary>
    /// <param name="order">The order.</param>
    /// <param name="pending">Those of its packages that the target's last check lists, or that have a fix.</param>
    internal static Outcome<PatchOrder> Narrow(PatchOrder order, IEnumerable<string> pending)
    {
        // A long list is for many machines. It must leave room for this one's holds.
        var isLong = order.Packages!.Count > PackagePattern.MaxCount / 2;
        var names = isLong ? pending : order.Packages;
        Func<string, bool> isValid = order.Source is SourceName.Packages ? PackagePattern.IsValid : PackagePattern.IsOfAnySource;
        string[] named = [.. names.Select(Of).Where(isValid)];
        string[] exclusions = [.. order.Exclusions.Where(exclusion => !IsNamed(exclusion)).Union(named)];
        if (named is [] || exclusions.Length > PackagePattern.MaxCount)
        {
            return new Refusal(
                "too-many-exclusions",
                $"Named, held and skipped packages together may be {PackagePattern.MaxCount} names of "
                + $"{PackagePattern.MaxLength - Mark.Length} characters at most. Name fewer, or install all updates.");
        }

        return order with { Exclusions = exclusions };
    }
}
