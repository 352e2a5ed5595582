using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Updates;

/// <summary>The rows of one machine and source.</summary>
/// <param name="Pending">The updates that it lacks.</param>
/// <param name="Exposures">The times for which updates were pending. Package and beginning tell them apart.</param>
public sealed record LedgerRows(IReadOnlyList<PendingUpdate> Pending, IReadOnlyList<Exposure> Exposures);

/// <summary>The change that an ended operation makes to the rows of its machine.</summary>
public enum RowChange
{
    /// <summary>It says nothing of single updates, or something newer is known.</summary>
    None,

    /// <summary>It lists all that is pending: see <see cref="UpdateLedger.TakeList"/>.</summary>
    Lists,

    /// <summary>It has installed some: see <see cref="UpdateLedger.Installed"/>.</summary>
    Installs,
}

// The row of each update.
public static partial class UpdateLedger
{
    internal const string KeptBack = "kept-back";
    private const int MostRows = 5_000; // an upgrade to the next release of a distribution is half of that
    private const int LongestName = 256; // no package manager has longer ones, and an index takes no text of any length
    private const int MostCves = 200;

    /// <summary>Says what an ended operation changes.</summary>
    /// <param name="ended">The operation.</param>
    /// <param name="others">The machine's other ended operations; those that ended earlier may be left out.</param>
    public static RowChange ChangeOf(OperationRecord ended, IEnumerable<OperationRecord> others)
    {
        var newer = others.Where(other => SourceOf(other) == SourceOf(ended) && EndedBefore(ended, MarkOf(other)));
        return newer.Any(other => ChangeOf(other) is not RowChange.None) ? RowChange.None : ChangeOf(ended);
    }

    /// <summary>Says what an ended operation changes, unless something newer is known.</summary>
    public static RowChange ChangeOf(OperationRecord ended) => AboutMachine(ended) switch
    {
        { Work: WorkKind.ReleaseUpgrade } => HasReplacedPackages(ended) ? RowChange.Installs : RowChange.None,
        { Mode: PatchMode.Apply } when InstalledBy(ended) is not null => RowChange.Installs,
        { Mode: PatchMode.DryRun, Status: OperationStatus.Succeeded, SecurityOnly: false, Findings: not null } => RowChange.Lists,
        _ => RowChange.None,
    };

    /// <summary>Names the updates that an installation has closed.</summary>
    public static IEnumerable<string> Installed(OperationRecord installation)
    {
        var found = installation.Findings!;
        var stillOpen = found.Failed.Concat(FixesThatWait(found)).Concat(found.SecurityLeftOpen ?? []);
        var installed = found.Release?.Packages ?? found.Packages;
        return installed.Select(package => package.Name).Except(stillOpen).Select(name => StorableText.Of(name));
    }

    /// <summary>Names the updates that a check lists.</summary>
    public static IEnumerable<string> Listed(OperationRecord check) => ListOf(check, default).Select(update => update.Package);

    /// <summary>Takes the list of a check.</summary>
    /// <param name="known">The pending updates, the open exposures, and those of listed updates that an installation has closed.</param>
    /// <param name="check">The check.</param>
    /// <param name="now">The server's clock: a host's may be of another year.</param>
    /// <returns>All that is pending now, and each exposure that is open or was open until now.</returns>
    public static LedgerRows TakeList(LedgerRows known, OperationRecord check, DateTimeOffset now)
    {
        var pendingBefore = known.Pending.ToDictionary(update => update.Package);
        var open = known.Exposures.Where(exposure => exposure.Until is null).ToDictionary(exposure => exposure.Package);
        var installed = known.Exposures.Where(exposure => exposure.Operation is not null).ToLookup(exposure => exposure.Package);
        var changes = check.Findings!.Packages.ToLookup(package => package.Name);
        var pending = new List<PendingUpdate>();
        var exposures = new List<Exposure>();
        foreach (var listed in ListOf(check, now))
        {
            var update = WithKnownVersions(listed, pendingBefore.GetValueOrDefault(listed.Package));
            Exposure exposure;
            if (open.TryGetValue(update.Package, out var lasting) && IsSameWait(lasting, update, now))
            {
                open.Remove(update.Package);
                exposure = lasting with { Security = lasting.Security || update.Security };
            }
            else
            {
                exposure = Reopened(installed[update.Package], update) ?? Opened(update);
            }

            exposure = exposure with
            {
                Available = update.Available ?? exposure.Available,
                SecurityUnknown = update.SecurityUnknown && !exposure.Security,
            };
            exposures.Add(WithCves(exposure, changes[update.Package]));
            pending.Add(update with { Since = exposure.Since });
        }

        // An update is not over because its registry is silent, or its container is stopped.
        var items = ByName(check.Findings.Applications);
        foreach (var missing in open.Values)
        {
            var lasts = items.TryGetValue(missing.Package, out var item) && IsUnanswered(item, missing.Installed);
            exposures.Add(lasts ? missing : missing with { Until = now });
            if (lasts && pendingBefore.TryGetValue(missing.Package, out var update))
            {
                pending.Add(update with { CheckedAt = now });
            }
        }

        return new(pending, exposures);
    }

    private static IEnumerable<PendingUpdate> ListOf(OperationRecord check, DateTimeOffset now)
    {
        var found = check.Findings!;
        var row = new PendingUpdate(
            check.Target, StorableText.Of(check.Name), check.Cluster, string.Empty, null, null, false, null, null, now, now)
        {
            Source = check.Source,
        };
        var waiting = FixesThatWait(found).ToHashSet();
        var offered = found.Packages.Select(package => row with
        {
            Package = StorableText.Of(package.Name),
            Installed = StorableText.Of(package.From),
            Available = StorableText.Of(package.To),
            Security = package.Security || waiting.Contains(package.Name),
            SecurityUnknown = package.SecurityUnknown,
            Origin = StorableText.Of(package.Origin),
        });
        var notAskedFor = (WantedUpdates.NotAskedFor(check) ?? []).ToHashSet();
        var held = found.Held.Select(package => row with
        {
            Package = StorableText.Of(package.Name),
            Installed = StorableText.Of(package.From),
            Available = StorableText.Of(package.To),
            Security = package.Security,
            SecurityUnknown = package.SecurityUnknown,
            Held = notAskedFor.Contains(package.Name) ? null : StorableText.Of(package.Reason) ?? KeptBack,
        });
        var keptBack = found.KeptBack.Select(
            name => row with { Package = StorableText.Of(name), Security = waiting.Contains(name), Held = KeptBack });
        var items = ByName(found.Applications);
        return offered.Concat(held.Concat(keptBack).Select(update => WithVersionsOf(items.GetValueOrDefault(update.Package), update)))
            .Where(update => update.Package.Length <= LongestName).DistinctBy(update => update.Package).Take(MostRows);
    }

    private static PendingUpdate WithVersionsOf(ApplicationSeen? item, PendingUpdate update) => update with
    {
        Installed = update.Installed ?? StorableText.Of(item?.Installed),
        Available = update.Available ?? StorableText.Of(item?.Newest),
        Origin = update.Origin ?? StorableText.Of(item?.Origin),
    };

    // Of what is held back the package manager may say the name alone: the rest is then as it was seen last.
    private static PendingUpdate WithKnownVersions(PendingUpdate listed, PendingUpdate? known)
    {
        if (listed.Held is null || listed.Available is not null || known is null)
        {
            return listed;
        }

        return listed with
        {
            Installed = known.Installed,
            Available = known.Available,
            Security = listed.Security || known.Security,
            SecurityUnknown = known.SecurityUnknown,
            Origin = known.Origin,
        };
    }

    // A newer version does not make a package's wait shorter. A security update has an age of its own.
    private static bool IsSameWait(Exposure open, PendingUpdate update, DateTimeOffset now)
    {
        if (update.Held is not null || open.Available is null || open.Since >= now)
        {
            return true;
        }

        var isSameInstalled = open.Installed is null || open.Installed == update.Installed;
        return isSameInstalled && (open.Security || !update.Security);
    }

    // The update was installed and is pending again: it was rolled back, or a ring installed an older version.
    private static Exposure? Reopened(IEnumerable<Exposure> installed, PendingUpdate update)
    {
        var undone = installed.Where(exposure => exposure.Available == update.Available && exposure.Security == update.Security)
            .MaxBy(exposure => exposure.Since);
        return undone is null ? null : undone with { Until = null, Operation = null };
    }

    private static Exposure Opened(PendingUpdate update) =>
        new(update.AgentId, update.Package, update.Security, update.Since) { Installed = update.Installed, Source = update.Source };

    private static Exposure WithCves(Exposure exposure, IEnumerable<PackageChange> changes)
    {
        string[] cves = [.. changes.SelectMany(change => change.Cves ?? []).Where(PackageChange.IsCve).Distinct().Take(MostCves)];
        return cves is [] ? exposure : exposure with { Cves = cves };
    }
}
