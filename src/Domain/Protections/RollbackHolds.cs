using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Protections;

/// <summary>
/// Holds the packages of an update that was undone or has left its machine broken, each until a newer version appears. Automatic checks
/// look past such a hold, since package managers do not say the version of an excluded update.
/// </summary>
public static class RollbackHolds
{
    /// <summary>What a person must know of the hold of an application.</summary>
    public const string OfApplications =
        "While asking forges is off, or the newest version is not known for another reason, only you can release this hold.";

    // More would leave no room for a person's own exclusions.
    private const int MostNamed = 200;

    /// <summary>The hold for some updates, newest first; null when they changed nothing known.</summary>
    /// <param name="by">The operation that takes them back.</param>
    /// <param name="undone">The updates.</param>
    /// <param name="pending">What the target's last check listed: it has the versions of packages that failed to install.</param>
    /// <param name="now">When.</param>
    public static ExceptionRecord? Of(
        OperationRecord by, IReadOnlyList<OperationRecord> undone, IReadOnlyList<PendingUpdate> pending, DateTimeOffset now)
    {
        var isReverted = by.Evidence?.IsReverted() is true || by.Evidence?.FailedKernel is not null;
        if (isReverted && by.Work is WorkKind.Install && !UpdateSourceKind.Of(by.Source).HasProjects)
        {
            return OfRevert(by, now);
        }

        // A node has no snapshot that somebody could roll back, so a hold would only be in the way of finishing its update.
        if (by.IsOfHost)
        {
            return null;
        }

        // The command has failed while the filter refused new connections, which may have been its own downloads.
        var hasCommandFailed = UpdateSourceKind.Of(by.Source).NeedsCommands && by.Findings?.Error is not null;
        if (hasCommandFailed && by.Evidence is { RolledBack: true, Isolation.Blocked: [_, ..] })
        {
            return null;
        }

        var versions = new Dictionary<string, string>();
        foreach (var update in undone)
        {
            // A later rollback also takes back the projects that had kept their updates.
            var images = update.HasUndoneProject() && update.Id != by.Id ? null : FailedProjects.FindImages(update);
            foreach (var (name, version) in VersionsOf([update], pending).Where(item => images?.Contains(item.Key) is not false))
            {
                versions.TryAdd(name, version);
            }
        }

        foreach (var name in ListCleared(by))
        {
            versions.Remove(name);
        }

        return Holding(versions, by, undone, now);
    }

    /// <summary>The hold for what a task had to revert; null when it has reverted nothing.</summary>
    public static ExceptionRecord? OfRevert(OperationRecord task, DateTimeOffset now)
    {
        if (Holding(task.Evidence?.Repair?.ListHeldVersions() ?? [], task, [task], now) is not { } hold)
        {
            return null;
        }

        // What was bad for one node must not reach the others.
        var what = task.Evidence!.FailedKernel is { } kernel ? $"Kernel {kernel} on {task.Node}" : $"Update {task.Follows ?? task.Id}";
        var reason = $"{what} was reverted{(task.IsOfHost ? ", so it is held on all nodes" : null)}";
        return hold with { Cause = HoldCause.RolledBack, IsOfRevert = true, Reason = reason, IsClusterWide = task.IsOfHost };
    }

    /// <summary>The cluster's hold for the kernel that a node has fallen back from; null when its reboot did not end that way.</summary>
    public static ExceptionRecord? OfFailedKernel(OperationRecord reboot, DateTimeOffset now)
    {
        if (reboot is not { IsOfHost: true, Evidence.FailedKernel: { } kernel }
            || KernelHolds.FindMetapackage(kernel) is not var (name, version) || version.Length > PackagePattern.MaxLength)
        {
            return null;
        }

        var hold = Holding(new() { [name] = version }, reboot, [reboot], now)!;
        return hold with { Reason = $"Kernel {kernel} has failed on {reboot.Node}, so it is held on all nodes", IsClusterWide = true };
    }

    /// <summary>The cluster's hold for the kernels that a user reverts. It comes first, so that it lasts if the revert halts.</summary>
    /// <param name="step">The reboot or removal that is about to be queued.</param>
    /// <param name="kernels">The kernels, oldest first.</param>
    /// <param name="now">The server's clock.</param>
    public static ExceptionRecord? OfRevertedKernels(OperationRecord step, IReadOnlyList<string> kernels, DateTimeOffset now)
    {
        var versions = new Dictionary<string, string>();
        foreach (var kernel in kernels)
        {
            if (KernelHolds.FindMetapackage(kernel) is var (name, version) && version.Length <= PackagePattern.MaxLength)
            {
                versions[name] = version;
            }
        }

        return Holding(versions, step, [step], now) is { } hold
            ? hold with { Reason = $"Kernel {kernels[0]} was rejected on {step.Node}, so it is held on all nodes", IsClusterWide = true }
            : null;
    }

    /// <summary>The hold for the versions of an update that a task has found to be undone: see <see cref="OwnerRollbacks"/>.</summary>
    internal static ExceptionRecord OfOwner(
        Dictionary<string, string> versions, OperationRecord task, OperationRecord update, DateTimeOffset now) =>
        Holding(versions, task, [task], now)! with
        {
            Id = ExceptionId.Parse(task.Id.Derive("undone").Value),
            IsOfRevert = false,
            Cause = HoldCause.RolledBack,
            Reason = $"Update {update.Id} was undone outside NannyOrleans",
            CreatedBy = OperationRecord.AutomaticCheck,
        };

    /// <summary>The hold for all packages of an update. Agents remember this one: a restored server may lack earlier updates.</summary>
    public static ExceptionRecord? OfAll(OperationRecord update, DateTimeOffset now) =>
        Holding(VersionsOf([update], []), update, [update], now);

    /// <summary>True when the installed packages of an ended task may release something: see <see cref="ReleaseInstalled"/>.</summary>
    public static bool MayShowInstalled(OperationRecord ended) =>
        ended is { Status: OperationStatus.Succeeded, Findings.InstalledList: not null }
        && ended.Exceptions?.Any(hold => hold.Versions is not null) is true;

    /// <summary>Releases the packages that have been installed since their rollback, in the held version or a later one.</summary>
    /// <param name="known">All holds.</param>
    /// <param name="ended">A task of the machine. Only the holds that it has got are older than its list.</param>
    /// <param name="isInstalled">True when the machine has a package in a version, or in a later one, at the end of that task.</param>
    public static IReadOnlyList<ExceptionRecord> ReleaseInstalled(
        IReadOnlyList<ExceptionRecord> known, OperationRecord ended, Func<string, string, bool> isInstalled)
    {
        var older = (ended.Exceptions ?? []).Select(hold => hold.Id).ToHashSet();
        var replaced = ended.Work is WorkKind.Install ? HeldVersions.ListReplaced(ended, ended.Findings) : [];
        ExceptionRecord[] next = [.. known.Select(WithoutInstalled).Where(hold => hold.PackageNames.Count > 0)];
        return next.SequenceEqual(known) ? known : next;

        // A machine that has stayed worse has the held versions all along. Somebody may still roll it back in Proxmox VE.
        ExceptionRecord WithoutInstalled(ExceptionRecord hold)
        {
            var isRolledBack = HoldRules.FindCause(hold) is HoldCause.RolledBack;
            if (hold.Versions is not { } versions || !older.Contains(hold.Id.Value) || IsOfOtherNode(hold))
            {
                return hold;
            }

            var installed = versions.Where(held => held.Value is not "" && !IsOffered(held) && isInstalled(held.Key, held.Value));
            return Without(hold, [.. installed.Select(held => held.Key).Where(name => isRolledBack || replaced.Contains(name))]);
        }

        // A node that was updated earlier has these versions all along.
        bool IsOfOtherNode(ExceptionRecord hold) => hold.IsClusterWide && hold.Target != ExceptionTarget.Of(ended);

        // A pin of the machine may ask for an older version than it has.
        bool IsOffered(KeyValuePair<string, string> held) =>
            ended.Findings!.Held.Any(package => package.Name == held.Key && package.To == held.Value);
    }

    /// <summary>Names the packages that a repair has reverted in vain, and that have nothing to do with the failed service.</summary>
    public static string[] ListCleared(OperationRecord task)
    {
        // If a rollback has helped where the reverts didn't, any package may have done the damage.
        if (task.Evidence?.Repair is not { } repair || repair.IsHealthy || task.Evidence.RolledBack)
        {
            return [];
        }

        return [.. repair.Reverted.Where(package => !package.IsHeld).Select(package => package.Name), .. repair.Reinstalled ?? []];
    }

    /// <summary>Removes the packages that a late repair has cleared from the hold on their whole update.</summary>
    public static IReadOnlyList<ExceptionRecord> ReleaseCleared(IReadOnlyList<ExceptionRecord> known, OperationRecord repair)
    {
        var rest = known.Select(hold => IsOfUpdate(hold) ? Without(hold, ListCleared(repair)) : hold);
        ExceptionRecord[] next = [.. rest.Where(hold => hold.PackageNames.Count > 0)];
        return next.SequenceEqual(known) ? known : next;

        bool IsOfUpdate(ExceptionRecord hold) => hold.Id.Value == repair.Follows?.Value && hold.Versions is not null;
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

    private static ExceptionRecord? Holding(
        Dictionary<string, string> versions, OperationRecord by, IReadOnlyList<OperationRecord> undone, DateTimeOffset now)
    {
        if (versions.Count is 0)
        {
            return null;
        }

        var isUndone = by.Work is WorkKind.Rollback || by.IsUndone();

        // The container has the new release and keeps it. A hold would only stand in the way of the release after that.
        if (!isUndone && by.Work is WorkKind.ReleaseUpgrade && UpdateLedger.InstalledBy(by) is not null)
        {
            return null;
        }

        var reason = isUndone ? $"Update {undone[^1].Id} was rolled back" : $"Update {undone[^1].Id} has made the machine unhealthy";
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
            IsOfRevert = by.Evidence is { RolledBack: false } evidence && evidence.IsReverted(),
            Cause = isUndone ? HoldCause.RolledBack : HoldCause.StillInstalled,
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
            var planned = (found.Traits ?? []).ToLookup(traits => traits.Name, traits => traits.Version);
            var failed = (found.Tried ?? found.Failed)
                .Select(name => (Name: name, Version: planned[name].FirstOrDefault() ?? offered[name].FirstOrDefault() ?? string.Empty));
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
        return Without(hold, newer);
    }

    private static ExceptionRecord Without(ExceptionRecord hold, string[] names)
    {
        if (names is [])
        {
            return hold;
        }

        return hold with
        {
            PackageNames = [.. hold.PackageNames.Except(names)],
            Versions = hold.Versions!.ExceptBy(names, version => version.Key).ToDictionary(),
        };
    }
}
