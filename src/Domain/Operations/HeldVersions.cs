namespace NannyOrleans.Domain.Operations;

/// <summary>How a check treats the versions that a hold of a rollback names.</summary>
public static class HeldVersions
{
    /// <summary>Lists as held what a check found in the very versions that were rolled back.</summary>
    public static PatchFindings? Sift(OperationRecord check, PatchFindings? found)
    {
        if (found is not { Error: null } || !Watches(check))
        {
            return found;
        }

        var held = found.Packages.Where(package => check.Exceptions!.Any(hold => Holds(hold.Versions, package) is true)).ToArray();
        return found with
        {
            Packages = [.. found.Packages.Except(held)],
            Held = [.. found.Held, .. held.Select(AsHeld)],
        };
    }

    /// <summary>True for an automatic check that looks past a hold of versions.</summary>
    public static bool Watches(OperationRecord check) =>
        check is { IsRoutine: true, Work: not WorkKind.Download }
        && check.Exceptions?.Any(hold => hold.Versions is not null) is true;

    private static HeldPackage AsHeld(PackageChange package) => new(package.Name, "excluded")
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
