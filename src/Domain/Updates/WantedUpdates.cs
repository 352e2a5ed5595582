using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Updates;

/// <summary>Checks an order for some packages against the pending updates.</summary>
public static class WantedUpdates
{
    /// <summary>Excludes all but <see cref="PatchOrder.Packages"/>.</summary>
    /// <param name="order">The order.</param>
    /// <param name="name">The target's name.</param>
    /// <param name="pending">The updates of its last check.</param>
    /// <param name="script">The script that runs. Any but our own only gets the other updates of that check excluded.</param>
    public static Outcome<PatchOrder> Narrow(
        this PatchOrder order, string name, IReadOnlyList<PendingUpdate> pending, ScriptReference script)
    {
        var isWanted = pending.ToLookup(one => order.Packages!.Contains(one.Package));

        // An advisory may be newer than the last check. Our script looks at the repositories itself.
        var fixes = script.Signer is ScriptSigner.Catalogue ? WantedFixes.PackagesOf(order.Fixes ?? []) : [];
        if (!isWanted[true].Any() && fixes is [])
        {
            return new Refusal("not-pending", $"The last check of {name} lists none of these packages. Check it for updates first.");
        }

        if (script.Signer is ScriptSigner.Catalogue)
        {
            return JobExclusions.Narrow(order, isWanted[true].Select(one => one.Package).Union(fixes));
        }

        // A package that is not installed comes only with an update that needs it.
        var others = isWanted[false].Where(one => one.Installed is not null || one.Held is not null).Select(one => one.Package);
        string[] exclusions = [.. order.Exclusions.Union(others)];
        return exclusions.Length > PackagePattern.MaxCount
            ? new Refusal("too-many-exclusions", $"{name} lacks more than {PackagePattern.MaxCount} other updates. Install all of them.")
            : order with { Exclusions = exclusions };
    }
}
