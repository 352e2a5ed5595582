using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Protocol.Protections;

/// <summary>A guest's protection as a job carries it.</summary>
/// <param name="Policy">The fields of all its scopes.</param>
/// <param name="Owner">Who asked.</param>
public sealed record ProtectionOrder(Protection Policy, string Owner)
{
    /// <summary>The guest's address, for probes.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Address { get; init; }

    /// <summary>True for a VM in which its host may run no command.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool FromOutside { get; init; }

    /// <summary>For a job that follows an update: the probes before that update.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ProbeResult>? Before { get; init; }

    /// <summary>For a later look at a guest: what is looked at; null for any other job.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public LaterLook? Look { get; init; }

    /// <summary>True while an earlier update of the guest is not known to be good. The snapshots before this one stay.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool KeepsEarlier { get; init; }

    /// <summary>
    /// All updates of the guest in one run or batch; null unless there are several. The first of their snapshots stays until its end. An
    /// older agent passes it over.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<JobId>? SameBatch { get; init; }

    /// <summary>
    /// True for an update that has no protection and restarts services. Only the units of those services count. The update is never
    /// refused for its probes, and no package is held.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool OnlyRestartedServices { get; init; }

    /// <summary>
    /// When the snapshot was made, for a job that has not made it itself: the update of a VM's own agent, unless its host has already ruled
    /// out a rollback, or a later repair. Null for any other job.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? SnapshotAt { get; init; }

    /// <summary>True when automatic rollback is off because a NannyOrleans server or its database runs in the guest.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HoldsServer { get; init; }

    /// <summary>Why the server doesn't want the guest isolated although its protection asks for that; null for no reason.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? IsolationObstacle { get; init; }

    /// <summary>True in a nightly run. Earlier snapshots then stay until their date.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsNightly { get; init; }

    /// <summary>The guests that this one depends on, directly or through others; null when none is known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<Provider>? Providers { get; init; }
}

/// <summary>A look at a guest some time after its update.</summary>
/// <param name="Probes">The names of the probes in question.</param>
/// <param name="IsUnhealthy">True when these have failed; false for the second look after an update that has passed.</param>
public sealed record LaterLook(IReadOnlyList<string> Probes, [property: JsonPropertyName("is_worse")] bool IsUnhealthy)
{
    /// <summary>True for a look before the restart of the guest's host instead. It only reports all probes.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsBeforeRestart { get; init; }

    /// <summary>True for the look after that restart. All probes count, and the guest may still be booting.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsAfterRestart { get; init; }

    /// <summary>True for either of the two.</summary>
    [JsonIgnore]
    public bool IsAroundReboot => IsBeforeRestart || IsAfterRestart;

    /// <summary>True for the health check at the end of a run, which compares all checks with those from before the run.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsAfterRun { get; init; }

    /// <summary>Allows the check at the end of a run to restart each broken service once; null when it may only report.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ServiceRestart? Repair { get; init; }
}
