using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Protections;

/// <summary>
/// Holds the packages of an update that was rolled back, each until a newer version appears. Automatic checks look past such a hold, since
/// package managers do not say the version of an excluded update.
/// </summary>
public static class RollbackHolds
{
    // More would leave no room for a person's own exclusions.
    private const int MostNamed = 200;

    /// <summary>The hold for the packages of some updates, newest first; null when they changed none that is known.</summary>
    /// <param name="by">The operation that takes them back.</param>
    /// <param name="undone">The updates.</param>
    /// <param name="pending">What the target's last check listed: it has the versions of packages that failed to install.</param>
    /// <param name="now">When.</param>
    public static ExceptionRecord? Of(
        OperationRecord by, IReadOnlyList<OperationRecord> undone, IReadOnlyList<PendingUpdate> pending, DateTimeOffset now)
    {
        var offered = pending.ToLookup(one => one.Package, one => one.Available);
        var versions = undone.Select(one => one.Findings).OfType<PatchFindings>()
            .SelectMany(found => found.Packages.OfType<PackageChange>().Select(one => (one.Name, one.To))
                .Concat(found.Failed.Select(name => (Name: name, To: offered[name].FirstOrDefault() ?? string.Empty))))
            .Where(one => PackagePattern.IsName(one.Name) && one.To is { Length: <= PackagePattern.MaxLength })
            .DistinctBy(one => one.Name).Take(MostNamed + 1).ToDictionary();
        return versions.Count is 0 ? null : new()
        {
            Id = ExceptionId.Parse(by.Id.Value),
            Target = ExceptionTarget.Of(undone[0]),
            AgentId = undone[0].Target,
            PackageNames = versions.Count > MostNamed ? ["*"] : [.. versions.Keys],
            Versions = versions.Count > MostNamed ? null : versions,
            Reason = $"Update {undone[^1].Id} was rolled back",
            CreatedBy = by.RequestedBy,
            CreatedAt = now,
        };
    }

    /// <summary>Lists as held what a check found in the very versions that were rolled back.</summary>
    public static PatchFindings? Sift(OperationRecord check, PatchFindings? found)
    {
        if (found is not { Error: null } || !Watches(check))
        {
            return found;
        }

        var isHeld = found.Packages.ToLookup(package => check.Exceptions!.Any(hold => Holds(hold.Versions, package) is true));
        return found with
        {
            Packages = [.. isHeld[false]],
            Held = [.. found.Held, .. isHeld[true].Select(package => new HeldPackage(package.Name, "excluded"))],
        };
    }

    /// <summary>True for an automatic check that looks past such a hold.</summary>
    public static bool Watches(OperationRecord check) => check.IsCheck && check.Exceptions?.Any(one => one.Versions is not null) is true;

    /// <summary>Releases the packages of which a check has found another version.</summary>
    public static IReadOnlyList<ExceptionRecord> Release(IReadOnlyList<ExceptionRecord> known, OperationRecord check)
    {
        ExceptionRecord[] next = [.. known.Select(Rest).Where(hold => hold.PackageNames.Count > 0)];
        return next.SequenceEqual(known) ? known : next;

        ExceptionRecord Rest(ExceptionRecord hold) =>
            check is { Status: OperationStatus.Succeeded, Findings: { } found } && hold.Target == ExceptionTarget.Of(check)
            && found.Packages.Where(one => Holds(hold.Versions, one) is false).Select(one => one.Name).ToArray() is [_, ..] newer
                ? hold with
                {
                    PackageNames = [.. hold.PackageNames.Except(newer)],
                    Versions = hold.Versions!.ExceptBy(newer, one => one.Key).ToDictionary(),
                }
                : hold;
    }

    // Null for a package that the hold does not name. One of an unknown version stays held for a person.
    private static bool? Holds(IReadOnlyDictionary<string, string>? versions, PackageChange package) =>
        versions?.GetValueOrDefault(package.Name) is { } version ? version is "" || version == package.To : null;
}
