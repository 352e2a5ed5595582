using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Operations;

/// <summary>
/// How tasks treat the versions that are held after a bad update. A routine check ignores the hold and sorts the result afterwards.
/// Every other task excludes the package by name and is told its bad versions, so that our package scripts can take the next one.
/// When a check sees a newer version, a routine check follows to release the hold, because only that shows whether the package manager
/// would fall back to the bad one. Images, applications, custom scripts and older agents have to wait for that release.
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

    /// <summary>True when a check or download has seen a newer version than the one that is held.</summary>
    public static bool NeedsRoutineCheck(OperationRecord check)
    {
        var canLeadToRelease = check.Status is OperationStatus.Succeeded && IsCheckWithHolds(check) && !IgnoresHolds(check);
        return WaitsForRelease(check) || (canLeadToRelease && ListReplaced(check, check.Findings).Length > 0);
    }

    /// <summary>True when a check or download has left out a newer version than the one that is held.</summary>
    public static bool WaitsForRelease(OperationRecord check) =>
        check is { Status: OperationStatus.Succeeded, Findings: { } found }
        && IsCheckWithHolds(check) && !IgnoresHolds(check) && FindSuperseded(check, found).Any();

    /// <summary>True when the script is not told about the holds of rolled-back versions.</summary>
    internal static bool IgnoresHolds(OperationRecord check) => check is { IsRoutine: true, Work: not WorkKind.Download };

    /// <summary>Lists the bad versions of the packages that a job excludes for no other reason; null for none.</summary>
    /// <param name="job">The job, with only the exclusions of its request.</param>
    /// <param name="holds">The holds of its machine.</param>
    internal static string[]? ListReplaceable(PatchJob job, IReadOnlyList<AppliedHold> holds)
    {
        // A truncated list could let a bad version in. Without a list, the script excludes all versions of these packages.
        var pins = job.Source is null ? ListPins(holds, IsReplaceable) : [];
        return pins.Length is 0 or > PackagePattern.MaxCount ? null : pins;

        bool IsReplaceable(string name) => !job.Exclusions.Contains(name) && holds.Where(hold => hold.PackageNames.Contains(name))
            .All(hold => PackagePattern.IsPin($"{name}={hold.Versions?.GetValueOrDefault(name)}"));
    }

    /// <summary>Lists the held versions of some packages as <c>name=version</c>.</summary>
    internal static string[] ListPins(IEnumerable<AppliedHold> holds, Func<string, bool> isWanted)
    {
        var pins = holds.Where(hold => hold.Versions is not null).SelectMany(hold => hold.Versions!)
            .Where(held => PackagePattern.IsName(held.Key) && isWanted(held.Key))
            .Select(held => $"{held.Key}={held.Value}");
        return [.. pins.Where(PackagePattern.IsPin).Distinct()];
    }

    /// <summary>Names the held packages that a task has planned or installed in another version.</summary>
    internal static string[] ListReplaced(OperationRecord task, PatchFindings? found)
    {
        // The document of a failed task isn't validated.
        var packages = (found?.Packages ?? []).Where(package => package is { Name: not null, To: not null });
        return [.. packages.Where(package => IsNextVersion(task, package)).Select(package => package.Name)];
    }

    /// <summary>Lists the exclusions that a task has applied, which an installation inherits from its plan.</summary>
    internal static IReadOnlyList<string> ListAppliedExclusions(OperationRecord task, PatchFindings? found)
    {
        var replaced = ListReplaced(task, found);
        return replaced.Length is 0 ? task.Exclusions : [.. task.Exclusions.Except(replaced)];
    }

    private static bool IsNextVersion(OperationRecord task, PackageChange package)
    {
        var matches = (task.Exceptions ?? []).Select(hold => Holds(hold.Versions, package)).ToList();
        return matches.Contains(false) && !matches.Contains(true);
    }

    private static bool IsCheckWithHolds(OperationRecord check) =>
        (check.IsRoutine || check.Work is WorkKind.Check or WorkKind.Rehearsal or WorkKind.Download)
        && check.Exceptions?.Any(hold => hold.Versions is not null) is true;

    private static IEnumerable<PackageChange> FindSuperseded(OperationRecord check, PatchFindings found)
    {
        foreach (var held in found.Held.Where(held => held is { Reason: Excluded, To.Length: > 0 }))
        {
            var package = new PackageChange(held.Name, held.From, held.To!, held.Security, null);
            if (IsNextVersion(check, package))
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
