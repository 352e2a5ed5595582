using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Protocol.Jobs;

/// <summary>Makes a patch job revert packages of an earlier update instead of installing anything.</summary>
/// <param name="Update">The update whose previous versions the machine has saved.</param>
public sealed record RevertOrder(JobId Update)
{
    /// <summary>The packages that a user has chosen; null for all, and for an automatic repair.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Packages { get; init; }

    /// <summary>True when a user wants the old versions even if their data may have been migrated.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Force { get; init; }

    /// <summary>True for the repair of a failure that was found after the update had ended. The agent chooses the steps.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsAutomatic { get; init; }

    /// <summary>True when something other than the update may have caused the failure, such as a reboot.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsUncertain { get; init; }

    /// <summary>True when an earlier repair helped only for a while, so that another restart would prove nothing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRepeat { get; init; }

    /// <summary>True when a newer update was examined in vain, so nothing is restarted unless this one has a suspect.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsContinued { get; init; }

    /// <summary>True when there is nothing to revert. For older agents, <see cref="Update"/> then names no saved update.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool OnlyRestarts { get; init; }
}

/// <summary>The input for one run of a script's stage <c>survey</c> or <c>revert</c>.</summary>
/// <param name="Update">The update whose saved versions are used.</param>
/// <param name="Packages">The packages to revert.</param>
/// <param name="Services">The services to start or restart afterwards.</param>
public sealed record RevertStep(JobId Update, IReadOnlyList<string> Packages, IReadOnlyList<string> Services);
