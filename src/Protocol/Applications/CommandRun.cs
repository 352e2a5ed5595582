using System.Text.Json.Serialization;

namespace NannyOrleans.Protocol.Applications;

/// <summary>How a command around an update has ended. The command itself is not in it: it may have a password.</summary>
/// <param name="When">Which command it was.</param>
/// <param name="Succeeded">True when it ended with exit code 0.</param>
public sealed record CommandRun(CommandMoment When, bool Succeeded)
{
    /// <summary>The most runs of one task.</summary>
    public const int MaxCount = 3;

    /// <summary>The most characters of a <see cref="Problem"/>.</summary>
    public const int MaxProblem = 600;

    /// <summary>Its exit code; null when it did not run to its end.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? ExitCode { get; init; }

    /// <summary>Why it did not succeed, with its last lines; null when it did.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Problem { get; init; }

    /// <summary>Drops what is missing, too long or too much; null when nothing is left. An agent may say anything.</summary>
    public static CommandRun[]? Sound(IReadOnlyList<CommandRun?>? runs)
    {
        var shortRuns = (runs ?? []).OfType<CommandRun>().Where(run => run.Problem is not { Length: > MaxProblem });
        CommandRun[] sound = [.. shortRuns.Take(MaxCount)];
        return sound is [] ? null : sound;
    }

    /// <summary>Names a command as the subject of a sentence.</summary>
    public static string NameOf(CommandMoment when) => when switch
    {
        CommandMoment.Before => "the command before the update",
        CommandMoment.After => "the command after the update",
        _ => "the command after the rollback",
    };

    /// <summary>Says that it has failed, and why; null when it has succeeded.</summary>
    public string? Failure() => Succeeded ? null : $"{NameOf(When)} failed: {Problem}";
}

/// <summary>When a command around an update runs.</summary>
[JsonConverter(typeof(WireEnumConverter<CommandMoment>))]
public enum CommandMoment
{
    /// <summary>Before the snapshot and the installation.</summary>
    [JsonStringEnumMemberName("before")]
    Before,

    /// <summary>After the installation, or in its place.</summary>
    [JsonStringEnumMemberName("after")]
    After,

    /// <summary>The command after, once more in the guest that was rolled back.</summary>
    [JsonStringEnumMemberName("after-rollback")]
    AfterRollback,
}
