using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Protocol.Protections;

/// <summary>What protected an update, what the probes found, and whether the guest went back.</summary>
public sealed record Evidence
{
    /// <summary>The most results in one list.</summary>
    public const int MaxProbes = 2000;

    /// <summary>The snapshot before the update.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RestorePoint? Snapshot { get; init; }

    /// <summary>A backup from before the update, which a person can restore.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RestorePoint? Backup { get; init; }

    /// <summary>Why there is neither, though one was wanted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Unprotected { get; init; }

    /// <summary>All probes before the update.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ProbeResult>? Before { get; init; }

    /// <summary>The probes that the update made fail; null when none ran after it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ProbeResult>? Failed { get; init; }

    /// <summary>Whether the guest is as before the update again.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RolledBack { get; init; }

    /// <summary>Why the guest did not, or would not, go back.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? NoRollback { get; init; }

    /// <summary>The probes that fail after going back.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ProbeResult>? StillFailing { get; init; }

    /// <summary>The number of the guest that was restored from the backup.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Vmid? RestoredAs { get; init; }

    /// <summary>Adds how the rollback went.</summary>
    public Evidence After(Evidence back) =>
        this with { RolledBack = back.RolledBack, NoRollback = back.NoRollback, StillFailing = back.StillFailing, Backup = back.Backup };

    /// <summary>The code and message of an update that made its guest worse; null when it did not.</summary>
    public (string Code, string Message)? Verdict() => this switch
    {
        { Failed: null or [] } => null,
        { RolledBack: true } => (JobCode.RolledBack, $"Rolled back, since probes failed after the update: {ProbeResult.Summary(Failed)}."),
        _ => (JobCode.ProbeFailed,
            $"Probes failed after the update: {ProbeResult.Summary(Failed)}. Not rolled back: {NoRollback ?? "there is no snapshot"}."),
    };

    /// <summary>True when no part is missing or too long. An agent may say anything.</summary>
    public bool IsSound() => new[] { Snapshot, Backup }.All(point => point is null || RestorePoint.IsSound(point))
        && new[] { Unprotected, NoRollback }.All(text => text is not { Length: > 4000 })
        && new[] { Before ?? [], Failed ?? [], StillFailing ?? [] }.All(list =>
            list.Count <= MaxProbes && list.All(one => one is { Name.Length: <= 1000, Problem: not { Length: > 1000 } }));
}
