using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Protections;

/// <summary>
/// Keeps a machine's own unattended-upgrades from installing a bad version again. Every check and update carries the whole list, so
/// the machine's copy follows the holds.
/// </summary>
public static class VersionBlocks
{
    /// <summary>The package whose installations are blocked.</summary>
    public const string Updater = "unattended-upgrades";

    /// <summary>Adds the versions to block to a job that has got its holds.</summary>
    public static OutboxEntry AddTo(OutboxEntry entry)
    {
        if (entry.Operation.IsOfHost || entry.Job is not PatchJob { Source: null } job)
        {
            return entry;
        }

        var pins = HeldVersions.ListPins(entry.Operation.Exceptions ?? [], _ => true).TakeLast(PackagePattern.MaxCount).ToArray();
        return pins.Length is 0 ? entry : entry with { Job = job with { BlockedVersions = pins } };
    }

    /// <summary>The other direction: has a job hold the packages that the machine excludes from unattended-upgrades.</summary>
    public static OutboxEntry UseBlacklist(OutboxEntry entry)
    {
        if (entry.Operation.IsOfHost || entry.Job is not PatchJob { Source: null } job)
        {
            return entry;
        }

        return entry with { Job = job with { UsesPackageBlacklist = true } };
    }

    /// <summary>True when a task may have removed a bad version that isn't blocked yet.</summary>
    public static bool MayBeOutdatedBy(OperationRecord ended) =>
        ended.Work is WorkKind.Revert || ended.Evidence is { RolledBack: true } or { Repair.Reverted: [_, ..] };
}
