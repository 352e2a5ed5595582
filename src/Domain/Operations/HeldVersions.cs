using NannyOrleans.Domain.UpdateSourceKinds;

namespace NannyOrleans.Domain.Operations;

/// <summary>
/// How a check treats the versions that a rollback has put on hold. A routine check ignores the hold and sorts the result afterwards.
/// Other checks and downloads obey it, because their list must match the installation, and read newer versions from the held packages.
/// </summary>
public static class HeldVersions
{
    private const string Excluded = "excluded";

    /// <summary>Lists the rolled-back versions as held, and explains why a released package is not in the list of updates yet.</summary>
    public static PatchFindings? Sift(OperationRecord check, PatchFindings? found)
    {
        if (found is not { Error: null } || !CanRelease(check))
        {
            return found;
        }

        if (!IgnoresHolds(check))
        {
            var notes = FindSuperseded(check, found).Select(package => DescribeRelease(package, check.Source));
            return found with { Warnings = [.. found.Warnings, .. notes] };
        }

        var held = found.Packages.Where(package => check.Exceptions!.Any(hold => Holds(hold.Versions, package) is true)).ToArray();
        return found with
        {
            Packages = [.. found.Packages.Except(held)],
            Held = [.. found.Held, .. held.Select(AsHeld)],
        };
    }

    /// <summary>True for a check or download on a machine that has rolled-back versions on hold.</summary>
    public static bool CanRelease(OperationRecord check) =>
        (check.IsRoutine || check.Work is WorkKind.Check or WorkKind.Rehearsal or WorkKind.Download)
        && check.Exceptions?.Any(hold => hold.Versions is not null) is true;

    /// <summary>Lists the versions that can release a hold: the planned updates, and newer versions of held packages.</summary>
    public static PackageChange[] ListAvailable(OperationRecord check) =>
        check.Findings is { } found ? [.. found.Packages, .. FindSuperseded(check, found)] : [];

    /// <summary>True when the script is not told about the holds of rolled-back versions.</summary>
    internal static bool IgnoresHolds(OperationRecord check) => check is { IsRoutine: true, Work: not WorkKind.Download };

    /// <summary>Finds the packages that a check has skipped for a hold, although the held version has been replaced.</summary>
    internal static IEnumerable<PackageChange> FindSuperseded(OperationRecord check, PatchFindings found)
    {
        foreach (var held in found.Held.Where(held => held is { Reason: Excluded, To.Length: > 0 }))
        {
            var origin = found.Applications?.FirstOrDefault(item => item.Name == held.Name)?.Origin;
            var package = new PackageChange(held.Name, held.From, held.To!, held.Security, origin);
            var matches = (check.Exceptions ?? []).Select(hold => Holds(hold.Versions, package)).ToList();
            if (matches.Contains(false) && !matches.Contains(true))
            {
                yield return package;
            }
        }
    }

    private static string DescribeRelease(PackageChange package, string source)
    {
        const string Next = "Check again to add it to the list of updates.";
        if (UpdateSourceKind.Of(source).VersionsAreDigests)
        {
            return $"{package.Name} has a new digest, so the rollback's hold is released unless the image is the same. {Next}";
        }

        return $"{package.Name} {package.To} replaces the version that was rolled back, so that hold is released. {Next}";
    }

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
