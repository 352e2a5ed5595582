using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Protections;

/// <summary>An update whose previous versions its machine should still have. The machine has the last word on that.</summary>
/// <param name="Update">The update.</param>
/// <param name="Packages">Its packages that have not been reverted or updated again since.</param>
/// <param name="Until">When the saved versions expire; null while the machine is broken and keeps them for longer.</param>
public sealed record RevertOption(OperationRecord Update, IReadOnlyList<PackageChange> Packages, DateTimeOffset? Until)
{
    private const int Seconds = 3600;
    private const int LockWaitSeconds = 900;
    private static readonly TimeSpan StartWithin = TimeSpan.FromHours(1);

    // Quorum and HA were checked when it was requested.
    private static readonly TimeSpan StartWithinOnNode = TimeSpan.FromMinutes(5);

    /// <summary>Lists the updates that can be reverted, newest first.</summary>
    /// <param name="updates">The machine's installations, newest first.</param>
    /// <param name="ledger">Its ledger.</param>
    /// <param name="now">When.</param>
    public static RevertOption[] List(IEnumerable<OperationRecord> updates, MachineUpdates ledger, DateTimeOffset now)
    {
        var options = new List<RevertOption>();
        var updatedSince = new HashSet<string>();
        var undone = UpdateLedger.LaterOutcomes(ledger).Where(recorded => recorded.Outcome is UpdateOutcome.RolledBack)
            .ToLookup(recorded => recorded.Update);
        foreach (var update in updates.Where(update => update is { Findings: not null, Evidence: not { RolledBack: true } }))
        {
            if (update.Work is WorkKind.ReleaseUpgrade)
            {
                break;
            }

            var packages = ListChanges(update).Where(package => updatedSince.Add(package.Name)).ToArray();
            if (update.Findings!.Saved is not { } saved)
            {
                continue;
            }

            var isKept = ledger.Watch is { IsUnhealthy: true } watch && watch.Updates.Contains(update.Id);
            var days = Reverts.HasBootedHealthySince(update, ledger) ? saved.Days : Math.Max(saved.Days, saved.BootDays);
            var until = (update.ReportedAt ?? update.CreatedAt).AddDays(days);
            var gone = undone[update.Id].SelectMany(recorded => recorded.Missing ?? []).Select(item => item.Name).Concat(saved.Missing);
            PackageChange[] left = [.. packages.ExceptBy(gone, package => package.Name)];
            if (left is not [] && (isKept || now < until))
            {
                options.Add(new(update, left, isKept ? null : until));
            }
        }

        return [.. options];
    }

    /// <summary>Chooses the update that a user has named, or else the newest one that has all the named packages.</summary>
    public static Outcome<RevertOption> Choose(IReadOnlyList<RevertOption> options, string? update, IReadOnlyList<string>? packages)
    {
        var named = options.Where(option => update is null || option.Update.Id.Value.EndsWith(update, StringComparison.OrdinalIgnoreCase));
        if (named.FirstOrDefault(option => !ListMissing(option).Any()) is { } chosen)
        {
            return chosen;
        }

        if (named.FirstOrDefault() is { } newest)
        {
            var missing = ListMissing(newest).First();
            return new Refusal(Reverts.NotRevertible, $"packages: No previous version of {missing} is saved with the same update.");
        }

        return new Refusal(
            Reverts.NotRevertible,
            update is null ? "No update of this machine has saved versions to revert to." : "update: This update has no saved versions.");

        IEnumerable<string> ListMissing(RevertOption option) => (packages ?? []).Except(option.Packages.Select(package => package.Name));
    }

    /// <summary>Says why a package of a node is only reverted when it is named and forced; null for any other package.</summary>
    public string? FindRisk(PackageChange package) =>
        Update.IsOfHost ? NodePackages.FindRevertRisk(package.Name, package.From ?? string.Empty, package.To) : null;

    /// <summary>Selects the packages of a user's revert.</summary>
    /// <param name="named">The packages that the user has named; null for the whole update.</param>
    /// <param name="isForced">True when the user accepts the risks.</param>
    public Outcome<IReadOnlyList<string>> Select(IReadOnlyList<string>? named, bool isForced)
    {
        if (named is null)
        {
            string[] safe = [.. Packages.Where(package => FindRisk(package) is null).Select(package => package.Name)];
            const string AllRisky = "All packages of this update are risky to revert on a node. Name the ones you want, and use --force.";
            return safe is [] ? new Refusal(Reverts.NotRevertible, AllRisky) : safe;
        }

        if (!isForced && Packages.FirstOrDefault(package => named.Contains(package.Name) && FindRisk(package) is not null) is { } risky)
        {
            return new Refusal(Reverts.NotRevertible, $"packages: {risky.Name} is not reverted without --force. {FindRisk(risky)}");
        }

        return named.ToArray();
    }

    /// <summary>Creates the order for an automatic repair.</summary>
    public RevertOrder OrderRepair(UpdateWatch watch) => new(Update.Id)
    {
        IsAutomatic = true,
        IsContinued = watch.HasFailedRepair,
        IsUncertain = watch.IsOfRestart || !watch.Updates.Contains(Update.Id) || Update.Evidence is { InDoubt: true },
        IsRepeat = watch.Repairs > 0
            || (!watch.IsOfRestart && watch.Updates.Contains(Update.Id) && Update.Evidence?.Repair is { IsHealthy: true }),
    };

    /// <summary>Creates the revert, ready to be queued.</summary>
    /// <param name="id">The id it gets.</param>
    /// <param name="carrier">Who carries it out.</param>
    /// <param name="script">The catalogue's script for the machine.</param>
    /// <param name="order">What is reverted.</param>
    /// <param name="checks">The health checks around it, and who has asked for it.</param>
    /// <param name="never">The services that are never restarted.</param>
    /// <param name="now">When.</param>
    public OutboxEntry Prepare(
        JobId id, OperationTarget carrier, ScriptReference script, RevertOrder order, ProtectionOrder checks, IReadOnlyList<string> never,
        DateTimeOffset now)
    {
        // It excludes everything, so that it can never be taken for an installation.
        PatchJob job = carrier switch
        {
            { Vmid: null } => new PatchHost(id, Seconds, PatchMode.Apply, ["*"], script),
            { Vmid: { } vmid, Type: GuestType.Lxc } =>
                new PatchGuest(id, Seconds, vmid, PatchMode.Apply, ["*"], script) { WaitSeconds = LockWaitSeconds },
            { Vmid: { } vmid } => new PatchVm(id, Seconds, vmid, PatchMode.Apply, ["*"], script) { WaitSeconds = LockWaitSeconds },
        };
        string[] spared = never.Count > ServiceRestart.MaxNever || Update.RestartsNoService ? ["*"] : [.. never];
        var startBy = now + (Update.IsOfHost ? StartWithinOnNode : StartWithin);
        job = job with { Revert = order, Protection = checks, StartBy = startBy, NeverRestart = spared };
        if (Update.ServiceOrder is not null)
        {
            job = job with { RestartServices = new(spared), NeverRestart = null };
        }

        var entry = carrier.Protect(job, now);
        var operation = entry.Operation with
        {
            Work = WorkKind.Revert,
            Follows = Update.Id,
            Origin = order.IsAutomatic ? OperationOrigin.Automatic : OperationOrigin.Person,
            Reason = order.IsAutomatic ? $"Repair after update {Update.Id}" : $"Revert of update {Update.Id}",
        };
        if (order.OnlyRestarts)
        {
            // Its end must reach the ledger that has the failure.
            operation = operation with { Source = UpdateLedger.SourceOf(Update), Reason = $"Service restart after task {Update.Id}" };
        }

        return entry with { Operation = operation };
    }

    // A newly installed package has no previous version. One that failed to install may be half installed, unless it was reverted.
    private static IEnumerable<PackageChange> ListChanges(OperationRecord update)
    {
        var found = update.Findings!;
        var reverted = (update.Evidence?.Repair?.Reverted ?? []).Select(package => package.Name);
        var planned = (found.Traits ?? []).ToLookup(traits => traits.Name, traits => traits.Version);
        var failed = found.Failed.OfType<string>().Except(reverted)
            .Select(name => new PackageChange(name, "", planned[name].FirstOrDefault() ?? "", Security: false, Origin: null));
        return found.Packages.Where(package => package is { Name: not null, From: not null }).Concat(failed);
    }
}
