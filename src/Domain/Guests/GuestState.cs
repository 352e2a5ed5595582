using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Guests;

/// <summary>What is stored of one guest. What its host says of it is stored with the host.</summary>
public sealed record GuestState
{
    /// <summary>What the last finished dry-run or apply said of its updates; null when none has finished.</summary>
    public PatchState? Patches { get; init; }
}

/// <summary>What is known of a guest's pending updates, and from when.</summary>
/// <param name="Operation">The operation that looked.</param>
/// <param name="At">When it ended, by the host's clock.</param>
/// <param name="Pending">Updates pending after it, 0 or more; null when it could not tell (a failed look is never zero).</param>
/// <param name="RebootRequired">Whether the guest asks for a restart; null when it could not tell.</param>
/// <param name="Failure">Why it could not tell; null when it could.</param>
public sealed record PatchState(JobId Operation, DateTimeOffset At, int? Pending, bool? RebootRequired, Refusal? Failure)
{
    /// <summary>The restart since which nobody has looked, where <see cref="RebootRequired"/> is null because of it; null when there was none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JobId? RestartedBy { get; init; }

    /// <summary>Whether it has installed something: what is pending since has nobody listed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Applied { get; init; }

    /// <summary>How many of <see cref="Pending"/> are security updates; null when it could not tell.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Security { get; init; }

    /// <summary>An earlier install that failed: automatic checks keep it until nothing is pending. Null when there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public FailedPatch? FailedInstall { get; init; }

    /// <summary>The failure that needs a person; null when there is none.</summary>
    [JsonIgnore]
    public FailedPatch? Trouble => Failure is null ? FailedInstall : new(Operation, Failure);

    /// <summary>Whether this is news beside what is known: operations' ids sort by time, and a late word of an old one is none.</summary>
    public bool IsNewerThan(PatchState? known) => known is null || string.CompareOrdinal(known.Operation.Value, Operation.Value) switch
    {
        0 => RestartedBy is not null && known.RestartedBy is null,
        var order => order < 0,
    };
}

/// <summary>A check or install that failed.</summary>
/// <param name="Operation">The operation.</param>
/// <param name="Failure">Why.</param>
public sealed record FailedPatch(JobId Operation, Refusal Failure);
