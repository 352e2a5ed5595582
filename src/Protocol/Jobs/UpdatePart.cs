using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Protocol.Jobs;

/// <summary>
/// One job of an update that a VM's own agent does in several, since the VM's host makes the snapshot in between. The agent finds what the
/// earlier jobs did in its own journal, which a rollback takes back together with the VM.
/// </summary>
/// <param name="Update">The update.</param>
/// <param name="Step">What this job does.</param>
public sealed record UpdatePart(JobId Update, UpdateStep Step)
{
    /// <summary>Of <see cref="UpdateStep.Conclude"/>: how the update has ended, one of <see cref="UpdateResult"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Result { get; init; }

    /// <summary>The id of the job that prepares an update.</summary>
    public static JobId PreparationOf(JobId update) => update.Derive("prepare");
}

/// <summary>What one job of an update in several jobs does.</summary>
[JsonConverter(typeof(WireEnumConverter<UpdateStep>))]
public enum UpdateStep
{
    /// <summary>
    /// The probes, the download and the command before. When it succeeds with evidence, the update is ready for its snapshot. When it
    /// succeeds without, there is nothing to install, and its document is the update's.
    /// </summary>
    [JsonStringEnumMemberName("prepare")]
    Prepare,

    /// <summary>All that follows the snapshot.</summary>
    [JsonStringEnumMemberName("install")]
    Install,

    /// <summary>The command after, if the preparation has left it to be run and no other job has run it.</summary>
    [JsonStringEnumMemberName("conclude")]
    Conclude,
}

/// <summary>The values of <c>NANNY_RESULT</c>, which the command after an update gets.</summary>
public static class UpdateResult
{
    /// <summary>The installation has ended without an error. The probes are still to come.</summary>
    public const string Succeeded = "succeeded";

    /// <summary>The installation has failed, its end is not known, or it could not begin.</summary>
    public const string Failed = "failed";

    /// <summary>A person has cancelled the update.</summary>
    public const string Cancelled = "cancelled";

    /// <summary>The guest is back at the snapshot or backup from before the update.</summary>
    public const string RolledBack = "rolled-back";

    /// <summary>The value for an installation's end.</summary>
    public static string Of(JobOutcome outcome) => outcome switch
    {
        JobOutcome.Succeeded => Succeeded,
        JobOutcome.Cancelled => Cancelled,
        _ => Failed,
    };
}

/// <summary>Says that a command ran just before the snapshot or backup that a guest goes back to.</summary>
/// <param name="Update">The update that it ran for.</param>
/// <param name="Source">That update's source.</param>
public sealed record CommandOwed(JobId Update, string Source)
{
    /// <summary>The command after, as it is set and allowed today; null when there is none that the host may run.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UpdateCommand? Command { get; init; }
}
