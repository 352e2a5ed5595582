using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Protections;

/// <summary>
/// Holds the packages of an update that was rolled back or has left its machine worse, each until a newer version appears. Automatic checks
/// look past such a hold, since package managers do not say the version of an excluded update.
/// </summary>
public static class RollbackHolds
{
    /// <summary>What a person must know of the hold of an application.</summary>
    public const string OfApplications =
        "While asking forges is off, or the newest version is not known for another reason, only you can release this hold.";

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
        var versions = VersionsOf(undone, pending);
        if (versions.Count is 0)
        {
            return null;
        }

        var isUndone = by.Work is WorkKind.Rollback || by.Evidence is { RolledBack: true };

        // The container has the new release and keeps it. A hold would only stand in the way of the release after that.
        if (!isUndone && by.Work is WorkKind.ReleaseUpgrade && UpdateLedger.InstalledBy(by) is not null)
        {
            return null;
        }

        var reason = isUndone ? $"Update {undone[^1].Id} {HoldWords.RolledBack}" : $"Update {undone[^1].Id} has made the machine worse";
        if (undone.Any(update => UpdateSourceKind.Of(update.Source).NeedsCommands))
        {
            reason += $". {OfApplications}";
        }

        var hold = new ExceptionRecord
        {
            Id = ExceptionId.Parse(by.Id.Value),
            Target = ExceptionTarget.Of(undone[0]),
            AgentId = undone[0].Target,
            PackageNames = ["*"],
            IsOfRollback = true,
            Reason = reason,
            CreatedBy = by.RequestedBy,
            CreatedAt = now,
        };
        if (versions.Count > MostNamed)
        {
            return hold;
        }

        return hold with { PackageNames = [.. versions.Keys], Versions = versions };
    }

    /// <summary>Releases the packages of which a check has found another version.</summary>
    public static IReadOnlyList<ExceptionRecord> Release(IReadOnlyList<ExceptionRecord> known, OperationRecord check)
    {
        if (check is not { Status: OperationStatus.Succeeded, Findings: { } found })
        {
            return known;
        }

        var target = ExceptionTarget.Of(check);
        var rest = known.Select(hold => WithoutNewer(hold, target, found));
        ExceptionRecord[] next = [.. rest.Where(hold => hold.PackageNames.Count > 0)];
        return next.SequenceEqual(known) ? known : next;
    }

    /// <summary>
    /// Moves the holds of images to the digests that a check has found for the same images. An index gets another digest also when only
    /// another platform was rebuilt, and that must release nothing.
    /// </summary>
    /// <param name="known">All holds.</param>
    /// <param name="check">The check.</param>
    /// <param name="facts">What the manifests of its images say.</param>
    public static IReadOnlyList<ExceptionRecord> FollowImages(
        IReadOnlyList<ExceptionRecord> known, OperationRecord check, IReadOnlyList<string> facts)
    {
        if (check is not { Status: OperationStatus.Succeeded, Findings: { } found })
        {
            return known;
        }

        var target = ExceptionTarget.Of(check);
        ExceptionRecord[] next = [.. known.Select(hold => hold.Target == target ? WithSameImages(hold, found, facts) : hold)];
        return next.SequenceEqual(known) ? known : next;
    }

    private static ExceptionRecord WithSameImages(ExceptionRecord hold, PatchFindings found, IReadOnlyList<string> facts)
    {
        var moved = hold;
        foreach (var image in found.Packages)
        {
            if (moved.Versions is { } versions && versions.TryGetValue(image.Name, out var held) && held != image.To
                && KnownManifests.ShareAnImage(facts, held, image.To))
            {
                moved = moved with { Versions = new Dictionary<string, string>(versions) { [image.Name] = image.To } };
            }
        }

        return moved;
    }

    private static Dictionary<string, string> VersionsOf(IReadOnlyList<OperationRecord> undone, IReadOnlyList<PendingUpdate> pending)
    {
        var offered = pending.ToLookup(update => update.Package, update => update.Available);
        var versions = new Dictionary<string, string>();

        // The document of an upgrade that has failed on its way may name no item, and its packages are not the cause one by one.
        foreach (var upgrade in undone.Where(update => update.Work is WorkKind.ReleaseUpgrade))
        {
            var hasBegun = upgrade.Findings is { Packages: [_, ..] } || upgrade.Evidence is { RolledBack: true } or { Failed: [_, ..] }
                || upgrade is { Status: not OperationStatus.Succeeded, Evidence: { Snapshot: not null } or { Backup: not null } };
            if (hasBegun)
            {
                versions.TryAdd(ReleaseStep.Item, ReleaseStep.PinnedIn(upgrade)?.To ?? string.Empty);
            }
        }

        var installations = undone.Where(update => update.Work is not WorkKind.ReleaseUpgrade);
        foreach (var found in installations.Select(update => update.Findings).OfType<PatchFindings>())
        {
            var installed = found.Packages.OfType<PackageChange>().Select(package => (package.Name, Version: package.To));
            var failed = found.Failed.Select(name => (Name: name, Version: offered[name].FirstOrDefault() ?? string.Empty));
            foreach (var (name, version) in installed.Concat(failed))
            {
                if (PackagePattern.IsItem(name) && version is { Length: <= PackagePattern.MaxLength })
                {
                    versions.TryAdd(name, version);
                }
            }
        }

        return versions;
    }

    private static ExceptionRecord WithoutNewer(ExceptionRecord hold, ExceptionTarget target, PatchFindings found)
    {
        if (hold.Target != target)
        {
            return hold;
        }

        var newer = found.Packages.Where(package => HeldVersions.Holds(hold.Versions, package) is false)
            .Select(package => package.Name).ToArray();
        if (newer is [])
        {
            return hold;
        }

        return hold with
        {
            PackageNames = [.. hold.PackageNames.Except(newer)],
            Versions = hold.Versions!.ExceptBy(newer, version => version.Key).ToDictionary(),
        };
    }
}
