using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Protocol.Protections;

/// <summary>What protected an update, what the probes found, and whether the guest went back.</summary>
public sealed record Evidence
{
    /// <summary>The most results in one list.</summary>
    public const int MaxProbes = 2000;

    /// <summary>The most backups that one update removes.</summary>
    public const int MaxRemovedBackups = 20;

    /// <summary><see cref="NoRollback"/> of a run that has only restarted services.</summary>
    public const string NothingInstalled = "nothing was installed that a rollback could undo";

    /// <summary><see cref="NoRollback"/> of a guest that was not isolated, when there is no list of its changed files.</summary>
    public const string ClientsMayHaveWritten = "a client may have written to the guest since its snapshot";

    /// <summary>The snapshot before the update.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RestorePoint? Snapshot { get; init; }

    /// <summary>A backup from before the update, which a person can restore.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RestorePoint? Backup { get; init; }

    /// <summary>The volumes of our older backups that were removed for the new one; null when none was.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? RemovedBackups { get; init; }

    /// <summary>Why there is neither, though one was wanted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Unprotected { get; init; }

    /// <summary>All probes before the update.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ProbeResult>? Before { get; init; }

    /// <summary>The probes that the update made fail; null when none ran after it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ProbeResult>? Failed { get; init; }

    /// <summary>True when the failed probes may have another cause than the update. Nothing is undone or held then.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool InDoubt { get; init; }

    /// <summary>The probes of the units that the update has started again. They are looked at once more; null when none is.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Watched { get; init; }

    /// <summary>The restarts and reverts that were tried before a rollback; null when none was considered.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RepairReport? Repair { get; init; }

    /// <summary>Whether clients were kept out; null unless an application was updated with <see cref="Protection.Isolate"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IsolationReport? Isolation { get; init; }

    /// <summary>Only in stored tasks of earlier builds, in which a VM's own agent paused its services for a rollback.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPaused { get; init; }

    /// <summary>Whether the guest is as before the update again.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RolledBack { get; init; }

    /// <summary>The keys whose pending changes in Proxmox VE the rollback has discarded, separated by commas.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? DiscardedPending { get; init; }

    /// <summary>Why the guest did not, or would not, go back.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? NoRollback { get; init; }

    /// <summary>The probes that fail after going back.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ProbeResult>? StillFailing { get; init; }

    /// <summary>The number of the guest that was restored from the backup.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Vmid? RestoredAs { get; init; }

    /// <summary>The kernel that a node has fallen back from after its trial boot, or that was removed as bad.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? FailedKernel { get; init; }

    /// <summary>True when the checks after a node's reboot have found that the guest booted too.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasBooted { get; init; }

    /// <summary>Adds how the rollback went.</summary>
    public Evidence After(Evidence back) => this with
    {
        RolledBack = back.RolledBack,
        DiscardedPending = back.DiscardedPending,
        NoRollback = back.NoRollback,
        StillFailing = back.StillFailing,
        Backup = back.Backup,
    };

    /// <summary>True when the update has made its guest worse, and the guest has stayed so.</summary>
    public bool LeavesUnhealthy() => Failed is [_, ..] && !RolledBack && !IsReverted();

    /// <summary>True when a revert has made the machine healthy again.</summary>
    public bool IsReverted() => Repair is { IsHealthy: true, Reverted: [_, ..] };

    /// <summary>True when no part is missing or too long. An agent may say anything.</summary>
    public bool IsSound() => new[] { Snapshot, Backup }.All(point => point is null || RestorePoint.IsSound(point))
        && new[] { Unprotected, NoRollback, FailedKernel, DiscardedPending }.All(text => text is not { Length: > 4000 })
        && new[] { Before ?? [], Failed ?? [], StillFailing ?? [] }.All(list => list.Count <= MaxProbes && list.All(IsSound))
        && (RemovedBackups ?? []) is { Count: <= MaxRemovedBackups } removed && removed.All(volume => volume is { Length: <= 500 })
        && Repair?.IsSound() is not false && Isolation?.IsSound() is not false
        && (Watched is null || (Watched.Count <= MaxProbes && Watched.All(name => name is { Length: <= 1000 })));

    private static bool IsSound(ProbeResult? probe) =>
        probe is { Name.Length: <= 1000, Problem: not { Length: > 1000 }, Owner: not { Length: > 1000 }, Run: not { Length: > 100 } }
        && probe.Omitted is not { Length: > 4000 };
}
