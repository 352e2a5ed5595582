using NannyOrleans.Domain.Exceptions;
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
        if (!isWanted[true].Any() && fixes is [] && !AsksRepositories(order, script))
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

    /// <summary>Lists the updates that a task has left alone only because it is limited to others; null for none.</summary>
    public static IReadOnlyList<string>? NotAskedFor(OperationRecord task)
    {
        if (task.Only is null || task.Findings is not { Error: null } found)
        {
            return null;
        }

        var holds = (task.Exceptions ?? []).SelectMany(hold => hold.PackageNames);
        string[] patterns = [.. task.Only, .. task.Exclusions, .. holds];
        string[] names = [.. found.Held.Where(held => held.Reason is "excluded" && !IsCovered(held.Name)).Select(held => held.Name)];
        return names is [] ? null : names;

        // A name without an architecture means libc6:i386 too.
        bool IsCovered(string name) => HoldChecks.Covers(patterns, name) || HoldChecks.Covers(patterns, name.Split(':')[0]);
    }

    // Only on request: earlier clients take a check that has found nothing for "up to date". Only our script can be given names, and a
    // long list is cut to those of the last check.
    private static bool AsksRepositories(PatchOrder order, ScriptReference script) =>
        order is { Mode: PatchMode.DryRun, AskRepositories: true } && script.Signer is ScriptSigner.Catalogue
        && !JobExclusions.IsLong(order.Packages!);
}
