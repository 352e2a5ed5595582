using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Protocol.Jobs;

/// <summary>What an agent says about one job. A final report is sent until the server has stored it and answered.</summary>
/// <param name="Id">The job.</param>
/// <param name="Outcome">How far it is, or how it ended.</param>
/// <param name="Detail">Why it did not succeed, or while it is accepted what it waits for, in a person's words; null when there is nothing to say.</param>
public sealed record JobReport(JobId Id, JobOutcome Outcome, string? Detail)
{
    /// <summary>The <see cref="Detail"/> of a job that failed and of which it is certain that nothing of it was or will be run: it may be asked for again.</summary>
    public const string NeverRan = "could not be started: the agent ended just before it ran";

    /// <summary>The <see cref="Detail"/> of an update that downloads before its snapshot. It keeps its place on its host.</summary>
    public const string Downloading = "its download";

    /// <summary>
    /// Why it did not succeed, for programs, such as <c>container-not-running</c>; null when there is nothing to say, and from an agent of the first release.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Code { get; init; }

    /// <summary>The node that has the job's guest now, where <see cref="Code"/> says that this one has not; null when no other node has it, or that is not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public NodeName? MovedTo { get; init; }

    /// <summary>What its protection did and found; null without one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Evidence? Evidence { get; init; }

    /// <summary>How the commands around it have ended, in order; null when none was due.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<CommandRun>? Commands { get; init; }

    /// <summary>What the host sees in the way of a release upgrade; null for nothing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<Obstacle>? Obstacles { get; init; }

    /// <summary>What the update did to a copy; null when none was tried.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RehearsalReport? Rehearsal { get; init; }

    /// <summary>How far a running job is; null when it has no steps.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public StepProgress? Steps { get; init; }

    /// <summary>True while a running update has finished installing, and only watches whether its guest stays healthy.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsSettling { get; init; }

    /// <summary>The script's exit code; null when it did not run to its end.</summary>
    public int? ExitCode { get; init; }

    /// <summary>What the script wrote to standard output, as far as kept (<see cref="StandardOutputCut"/>).</summary>
    public string StandardOutput { get; init; } = string.Empty;

    /// <summary>What the script wrote to standard error, as far as kept (<see cref="StandardErrorCut"/>).</summary>
    public string StandardError { get; init; } = string.Empty;

    /// <summary>Bytes left out of <see cref="StandardOutput"/>; 0 when it is whole.</summary>
    public long StandardOutputCut { get; init; }

    /// <summary>Bytes left out of <see cref="StandardError"/>; 0 when it is whole.</summary>
    public long StandardErrorCut { get; init; }

    /// <summary>What is not as it was before, although the job itself is over, in a person's words; null when nothing is.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Warning { get; init; }

    /// <summary>When it was started, by the host's clock; null when it was not.</summary>
    public DateTimeOffset? StartedAt { get; init; }

    /// <summary>When it ended, by the host's clock; null while it has not.</summary>
    public DateTimeOffset? CompletedAt { get; init; }
}

/// <summary>How far a job is, or how it ended.</summary>
[JsonConverter(typeof(WireEnumConverter<JobOutcome>))]
public enum JobOutcome
{
    /// <summary>In the agent's journal on disk; not started yet.</summary>
    [JsonStringEnumMemberName("accepted")]
    Accepted,

    /// <summary>Started, no end yet.</summary>
    [JsonStringEnumMemberName("running")]
    Running,

    /// <summary>Final: it ran to its end with exit code 0.</summary>
    [JsonStringEnumMemberName("succeeded")]
    Succeeded,

    /// <summary>Final: it was refused, could not be started, or ended with another exit code.</summary>
    [JsonStringEnumMemberName("failed")]
    Failed,

    /// <summary>Final: it was started and its end is unknown (power loss, a killed host). Never taken for success.</summary>
    [JsonStringEnumMemberName("interrupted")]
    Interrupted,

    /// <summary>Final: it ended and was reported before; the agent has dropped its output since.</summary>
    [JsonStringEnumMemberName("already-reported")]
    AlreadyReported,

    /// <summary>Final: it was ended because a person asked for it. What it had done by then stays done; the detail says how far it was.</summary>
    [JsonStringEnumMemberName("cancelled")]
    Cancelled,
}

/// <summary>Questions about outcomes that both sides ask.</summary>
public static class JobOutcomes
{
    /// <summary>Whether nothing more will come after this outcome.</summary>
    public static bool IsFinal(this JobOutcome outcome) => outcome is not (JobOutcome.Accepted or JobOutcome.Running);
}
