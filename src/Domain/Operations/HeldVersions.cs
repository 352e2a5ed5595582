namespace NannyOrleans.Domain.Operations;

/// <summary>
/// How a check treats the versions that a rollback has put on hold. A routine check ignores the hold and sorts the result afterwards.
/// Other checks and downloads obey it, because their list must match the installation. When they see a newer version, a routine
/// check follows at once, because only that shows whether the package manager would install it or fall back to the bad one.
/// </summary>
public static class HeldVersions
{
    private const string Excluded = "excluded";

    /// <summary>Lists the rolled-back versions as held, or names the newer versions that may release their hold.</summary>
    public static PatchFindings? Sift(OperationRecord check, PatchFindings? found)
    {
        if (found is not { Error: null } || !IsCheckWithHolds(check))
        {
            return found;
        }

        if (!IgnoresHolds(check))
        {
            var notes = FindSuperseded(check, found).Select(DescribeNewerVersion);
            return found with { Warnings = [.. found.Warnings, .. notes] };
        }

        var held = found.Packages.Where(package => check.Exceptions!.Any(hold => Holds(hold.Versions, package) is true)).ToArray();
        return found with
        {
            Packages = [.. found.Packages.Except(held)],
            Held = [.. found.Held, .. held.Select(AsHeld)],
        };
    }

    /// <summary>True for a routine check that looks past a hold of versions, and so can release it.</summary>
    public static bool Watches(OperationRecord check) => IgnoresHolds(check) && IsCheckWithHolds(check);

    /// <summary>True when a check or download has obeyed a hold, and seen a newer version than the one that is held.</summary>
    public static bool NeedsRoutineCheck(OperationRecord check) =>
        check is { Status: OperationStatus.Succeeded, Findings: { } found }
        && IsCheckWithHolds(check) && !IgnoresHolds(check) && FindSuperseded(check, found).Any();

    /// <summary>True when the script is not told about the holds of rolled-back versions.</summary>
    internal static bool IgnoresHolds(OperationRecord check) => check is { IsRoutine: true, Work: not WorkKind.Download };

    private static bool IsCheckWithHolds(OperationRecord check) =>
        (check.IsRoutine || check.Work is WorkKind.Check or WorkKind.Rehearsal or WorkKind.Download)
        && check.Exceptions?.Any(hold => hold.Versions is not null) is true;

    private static IEnumerable<PackageChange> FindSuperseded(OperationRecord check, PatchFindings found)
    {
        foreach (var held in found.Held.Where(held => held is { Reason: Excluded, To.Length: > 0 }))
        {
            var package = new PackageChange(held.Name, held.From, held.To!, held.Security, null);
            var matches = (check.Exceptions ?? []).Select(hold => Holds(hold.Versions, package)).ToList();
            if (matches.Contains(false) && !matches.Contains(true))
            {
                yield return package;
            }
        }
    }

    private static string DescribeNewerVersion(PackageChange package) =>
        $"{package.Name} {package.To} has replaced the version that is on hold. A second check follows at once, and releases the hold "
        + "if that version can be installed.";

    private static HeldPackage AsHeld(PackageChange package) => new(package.Name, Excluded)
    {
        From = package.From,
        To = package.To,
        Security = package.Security,
        SecurityUnknown = package.SecurityUnknown,
    };

    // Null for a package that the hold does not name. One of an unknown version stays held for a person.
    internal static bool? Holds(IReadOnlyDictionary<string, string>? versions, PackageChange package)
    {
        var version = versions?.GetValueOrDefault(package.Name);
        if (version is null)
        {
            return null;
        }

        return version is "" || version == package.To;
    }
}
