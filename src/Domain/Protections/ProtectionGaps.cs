using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Protections;

/// <summary>
/// Says beforehand whether a guest can have its protection. Only what is known for sure counts: the agent still decides at each update,
/// and it alone knows whether a storage has room.
/// </summary>
public static class ProtectionGaps
{
    /// <summary>The name of the check that a diagnosis has of this.</summary>
    public const string CheckName = "protection";

    private const string MoveDisk =
        "Remove the cause in Proxmox VE, for example by moving the disk to a storage with snapshots, such as LVM-thin or ZFS.";

    private static readonly ProtectionChoice UseBackup = new(ProtectionChoice.Backup, "Use a backup (method snapshot-or-backup).")
    {
        Fields = new() { Method = ProtectionMethod.SnapshotOrBackup },
    };

    private static readonly ProtectionChoice UseSnapshot = new(ProtectionChoice.Snapshot, "Use a snapshot (method snapshot).")
    {
        Fields = new() { Method = ProtectionMethod.Snapshot },
    };

    private static readonly ProtectionChoice UpdateWithout = new(ProtectionChoice.Without, "Update without protection (need if-possible).")
    {
        Fields = new() { Need = ProtectionNeed.IfPossible },
    };

    /// <summary>Says why a target can't have its protection; null when nothing is known against it.</summary>
    /// <param name="ofScopes">The merged protection of its scopes.</param>
    /// <param name="asked">The fields of a request or schedule, which go before those; null for none.</param>
    /// <param name="updated">The target that gets the update: a guest, or a machine with an agent of its own.</param>
    /// <param name="vm">The VM around that machine; null when there is none.</param>
    public static ProtectionGap? Of(Protection ofScopes, Protection? asked, Target updated, Target? vm = null)
    {
        var policy = GuestAgents.WithSnapshot(asked?.Over(ofScopes) ?? ofScopes, updated.Guest, updated.Node);
        var outside = vm ?? updated;
        if (!IsUpdatedFromHere(updated) || Find(policy, updated, outside) is not { } obstacle)
        {
            return null;
        }

        var choices = new List<ProtectionChoice>(obstacle.Alternatives);
        if (policy.IsRequired() && !obstacle.AlwaysStops)
        {
            choices.Add(UpdateWithout);
        }

        choices.AddRange(obstacle.Repairs.Select(repair => new ProtectionChoice(ProtectionChoice.RemoveCause, repair)));
        var name = outside.Guest?.Name ?? NameOf(outside.Node);
        var stops = policy.IsRequired() || obstacle.AlwaysStops;
        return new(outside.Id, name, obstacle.Cause, stops, [.. choices.Select(choice => WhereItIsMade(choice, asked, outside))]);
    }

    /// <summary>
    /// The refusal of a target's last update for a cause that only its agent sees, such as a full storage; null when there is none.
    /// </summary>
    /// <param name="updated">The target that gets the update.</param>
    /// <param name="vm">The VM around it; null when there is none.</param>
    public static Refusal? LastRefusal(Target updated, Target? vm = null)
    {
        var updates = updated.Guest?.Updates ?? updated.Node.Updates;
        if (updates.Trouble?.Failure is not { Code: JobCode.NoProtection } refusal)
        {
            return null;
        }

        var isInInventory = refusal.Message == (vm ?? updated).Guest?.Seen.NoSnapshot;
        return isInInventory ? null : refusal;
    }

    /// <summary>The check of a diagnosis; null for a target without a protection.</summary>
    /// <param name="ofScopes">The merged protection of its scopes.</param>
    /// <param name="updated">The target that gets the update.</param>
    /// <param name="vm">The VM around it; null when there is none.</param>
    public static Check? CheckOf(Protection ofScopes, Target updated, Target? vm = null)
    {
        if (Of(ofScopes, asked: null, updated, vm) is { } gap)
        {
            return new(CheckName, gap.StopsUpdates ? CheckResult.Problem : CheckResult.Warning, gap.Message, gap.Cure);
        }

        // A request can ask for a protection that no scope has.
        var updates = updated.Guest?.Updates ?? updated.Node.Updates;
        var refusal = ofScopes.Saves() ? LastRefusal(updated, vm) : updates.Trouble?.Failure;
        if (refusal is { Code: JobCode.NoProtection })
        {
            var message = $"Its last update was refused: {refusal.Message.TrimEnd('.')}.";
            return new(CheckName, CheckResult.Warning, message, "If that is still so, remove the cause or change its protection.");
        }

        if (!ofScopes.Saves())
        {
            return null;
        }

        return new(CheckName, CheckResult.Ok, "No problem with its protection is known. Free space is checked at the update.", null);
    }

    /// <summary>Whether a guest has volumes beside the first, which a rollback takes back too; null when its disks are not known.</summary>
    public static bool? HasDataVolumes(IReadOnlyList<GuestDisk>? disks) =>
        disks is null ? null : disks.Count(disk => disk.Key is not ("efidisk0" or "tpmstate0")) > 1;

    internal static bool IsUpdatedFromHere(Target updated)
    {
        if (updated.Node.WatchesOnly)
        {
            return false;
        }

        if (updated.Guest is not { } guest)
        {
            return true;
        }

        var isReachable = guest.Agent is not null || GuestAgents.LeftOut(guest, changes: true) is null;
        return isReachable && guest is { Template: false, DeletedAt: null, ReplacedBy: null, IsImage: false };
    }

    private static Obstacle? Find(Protection policy, Target updated, Target outside)
    {
        var hasCommand = policy.Probes?.Any(probe => probe.Command is not null) is true;
        if (hasCommand && updated.Node.Means is { Protects: true, RunsCommands: false })
        {
            var node = NameOf(updated.Node);
            var repair = $"Set custom_scripts: true in the agent's configuration on {node}, or remove that health check.";
            return new($"a health check runs a command, which the agent of {node} does not allow", [], [repair]) { AlwaysStops = true };
        }

        if (!policy.Saves())
        {
            return null;
        }

        if (outside.Node.WatchesOnly)
        {
            var host = NameOf(outside.Node);
            return new($"its host {host} is set to watch only, and makes no snapshot or backup", [], [$"On {host}: {WatchOnly.EndLine}"]);
        }

        NodeView[] involved = [outside.Node, updated.Node];
        if (involved.FirstOrDefault(node => node.Means is { Protects: false }) is { } old)
        {
            return new($"the agent of {NameOf(old)} is too old for snapshots and backups", [], [$"Upgrade the agent of {NameOf(old)}."]);
        }

        if (outside.Guest is { } guest)
        {
            return OfStorages(policy, guest.Seen, outside.Node);
        }

        if (outside.Machine?.Vm is null)
        {
            return new("it is not a container or VM, so it has no snapshots or backups", [], ["Set no protection for it."]);
        }

        return null;
    }

    private static Obstacle? OfStorages(Protection policy, GuestSeen guest, NodeView host)
    {
        var noSnapshot = guest.NoSnapshot;
        var noBackup = guest.NoBackup ?? WhyNoBackup(policy, guest, host);
        var triesSnapshot = policy.Method is not ProtectionMethod.Backup;
        var triesBackup = policy.Method is not ProtectionMethod.Snapshot;
        if ((triesSnapshot && noSnapshot is null) || (triesBackup && noBackup is null))
        {
            return null;
        }

        // Neither another storage nor another method helps against FUSE.
        if (guest.NoBackup?.Contains("FUSE", StringComparison.Ordinal) is true)
        {
            string[] fixes =
            [
                "Turn FUSE off under the container's Options → Features, if it doesn't need it.",
                "Or have a Proxmox Backup Server verify its daily backups. The method snapshot-or-backup then uses the latest one.",
            ];
            return new("it may use FUSE, and a snapshot or backup can freeze such a container permanently", [], fixes);
        }

        var causes = new List<string>();
        var alternatives = new List<ProtectionChoice>();
        var repairs = new List<string>();
        if (triesSnapshot)
        {
            causes.Add($"no snapshot can be taken ({noSnapshot})");
            repairs.Add(MoveDisk);
        }

        if (triesBackup)
        {
            causes.Add($"no backup can be made ({noBackup})");
            var lacksJob = guest.NeedsBackupStorage && policy.Storage is null;
            var addStorage = lacksJob ? "Add it to a backup job in Proxmox VE." : $"Add or enable a storage for backups on {host.Name}.";
            repairs.Add(guest.NoBackup is null ? addStorage : "Remove the cause in Proxmox VE.");
        }

        if (noSnapshot is null)
        {
            alternatives.Add(UseSnapshot);
        }

        if (noBackup is null)
        {
            alternatives.Add(UseBackup);
        }
        else if (guest.NoBackup is null && host.Means?.BackupStorages is [var other, ..])
        {
            alternatives.Add(BackupOn(other, triesBackup));
        }

        return new(string.Join(", and ", causes), alternatives, repairs);
    }

    private static string? WhyNoBackup(Protection policy, GuestSeen guest, NodeView host)
    {
        if (host.Means?.BackupStorages is not { } storages)
        {
            return null;
        }

        if (policy.Storage is { } named && !storages.Contains(named))
        {
            return $"{host.Name} has no enabled storage for backups named {named}";
        }

        if (policy.Storage is null && guest.NeedsBackupStorage)
        {
            return "it is in no backup job, and every backup storage is either remote or has a job that excludes it";
        }

        return storages.Count is 0 ? $"{host.Name} has no enabled storage for backups" : null;
    }

    private static ProtectionChoice BackupOn(string storage, bool triesBackup)
    {
        if (triesBackup)
        {
            return new(ProtectionChoice.OtherStorage, $"Write its backups to storage {storage}.") { Fields = new() { Storage = storage } };
        }

        return new(ProtectionChoice.Backup, $"Use a backup (method snapshot-or-backup, storage {storage}).")
        {
            Fields = new() { Method = ProtectionMethod.SnapshotOrBackup, Storage = storage },
        };
    }

    // The guest's own protection does not help against a field that goes before it.
    private static ProtectionChoice WhereItIsMade(ProtectionChoice choice, Protection? asked, Target outside)
    {
        if (choice.Fields is not { } fields)
        {
            return choice;
        }

        var isOverruled = (fields.Method is not null && asked?.Method is not null)
            || (fields.Need is not null && asked?.Need is not null)
            || (fields.Storage is not null && asked?.Storage is not null);
        if (isOverruled || outside.Guest is null)
        {
            return new(choice.Code, $"{choice.Text} Set that in the schedule's options.");
        }

        return choice;
    }

    private static string NameOf(NodeView node) => node.Hostname ?? node.Name.Value;

    private sealed record Obstacle(string Cause, IReadOnlyList<ProtectionChoice> Alternatives, IReadOnlyList<string> Repairs)
    {
        /// <summary>True when the agent refuses the update also with <c>if-possible</c>.</summary>
        public bool AlwaysStops { get; init; }
    }
}
