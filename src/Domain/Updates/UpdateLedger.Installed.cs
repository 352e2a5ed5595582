using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Updates;

// The lists of all installed packages.
public static partial class UpdateLedger
{
    // An agent reports old code some time after the installation that has replaced it.
    private static readonly TimeSpan OldCodeSeenWithin = TimeSpan.FromHours(1);

    // Gives the known lists themselves when the operation says nothing about them.
    private static InstalledLists? InstalledAfter(InstalledLists? known, OperationRecord ended, HostSeen? host)
    {
        if (HasReplacedPackages(ended))
        {
            return null;
        }

        var lists = known;
        if (ListFoundBy(ended) is { } id)
        {
            lists = new(WithList(known?.Seen ?? [], id, ended), ended.CompletedAt);

            // A rollback may have begun, and failed on its way.
            if (ended.Evidence is { Failed: [_, ..], NoRollback: not null, Snapshot: not null })
            {
                lists = lists with { ConfirmedAt = null };
            }
        }
        else if (known is { ConfirmedAt: not null } && MayHaveOtherPackages(ended))
        {
            lists = known with { ConfirmedAt = null };
        }

        if (lists is not { Seen.Count: > 1 })
        {
            return lists;
        }

        var inEffect = RunsNoOldCode(ended) ? [lists.Seen[^1]] : StillInEffect(lists.Seen, InEffectUntil(host, ended));
        return inEffect.Length == lists.Seen.Count ? lists : lists with { Seen = inEffect };
    }

    private static IReadOnlyList<ListSeen> WithList(IReadOnlyList<ListSeen> seen, string id, OperationRecord ended)
    {
        var found = new ListSeen(id, ended.CompletedAt!.Value);
        if (seen is not [.., var newest])
        {
            return [found with { HadOldCode = ended.Findings!.ServicesToRestart is [_, ..] }];
        }

        return newest.Id == id ? seen : [.. seen.SkipLast(1), newest with { WasUpdated = ended.Mode is PatchMode.Apply }, found];
    }

    // The list of an update that was undone is not the machine's. A restart of services asks no repository for origins.
    private static string? ListFoundBy(OperationRecord ended)
    {
        var hasLasted = ended.Status is not OperationStatus.Interrupted && ended.Evidence is not { RolledBack: true };
        return hasLasted && ended.Mode is not null ? ended.Findings?.InstalledList : null;
    }

    private static bool MayHaveOtherPackages(OperationRecord ended) => ended switch
    {
        { Work: WorkKind.Rollback, Status: OperationStatus.Succeeded } or { Evidence.RolledBack: true } => true,
        { Evidence.Repair.Reverted: [_, ..] } => true,
        { Work: WorkKind.ServiceRestart } => false,
        { Findings.IsListLost: true } => true,

        // Of an end that was lost, not even the start may be known.
        { Work: WorkKind.Rollback } or { Mode: PatchMode.Apply } =>
            ended.StartedAt is not null || ended.Status is OperationStatus.Interrupted or OperationStatus.Succeeded,
        _ => false,
    };

    private static bool RunsNoOldCode(OperationRecord ended)
    {
        if (ended.Work is WorkKind.Reboot)
        {
            return ended.Status is OperationStatus.Succeeded;
        }

        // Only its agent sees the old code of a Proxmox VE host, such as that of running VMs.
        if (ended.IsOfHost || ended.Evidence is { RolledBack: true } || ended.Findings is not { Error: null, ServicesToRestart: [] } found)
        {
            return false;
        }

        var hasOwnKernel = ended.Type is not GuestType.Lxc;
        return hasOwnKernel ? found.RebootRequired is false : found.RebootRequired is not true;
    }

    // All that was installed before this time is in effect. Else a later kernel would bring back each vulnerability since the boot.
    private static DateTimeOffset? InEffectUntil(HostSeen? host, OperationRecord ended)
    {
        var isAllInEffect = host is { RebootRequired: false, OldCode: { Services: [], Others: [], Problem: null } };
        DateTimeOffset?[] times = [host?.BootedAt, isAllInEffect ? ended.CompletedAt - OldCodeSeenWithin : null];
        return times.Max();
    }

    // Code that started under a list which goes for lack of room is taken for that of the oldest one. Its vulnerabilities then stay open.
    private static ListSeen[] StillInEffect(IReadOnlyList<ListSeen> seen, DateTimeOffset? inEffectUntil)
    {
        var replaced = seen.Skip(1).TakeWhile(next => next.Since <= inEffectUntil).Count();
        ListSeen[] left = [.. seen.Skip(replaced)];
        if (left.Length <= InstalledLists.MostKept)
        {
            return left;
        }

        var between = left[1..^1];
        var going = between.FirstOrDefault(list => !list.WasUpdated) ?? between[0];
        return [.. left.Where(list => !ReferenceEquals(list, going))];
    }

    // For an end that changes no other figure: a check of security updates, a restart, a rollback that has failed.
    private static PatchState? WithOnlyInstalled(PatchState? known, InstalledLists? installed, BootHistory? boots, OperationRecord ended)
    {
        if (known is null || (ReferenceEquals(installed, known.Installed) && boots == known.Boots))
        {
            return null;
        }

        return known with
        {
            Installed = installed,
            Boots = boots,
            OldServices = ListFoundBy(ended) is null ? known.OldServices : ended.Findings!.ServicesToRestart,
            Last = NextMark(MarkOf(known), ended),
            Aftercare = known.Watch,
        };
    }
}
