using System.Text.Json.Serialization;
using NannyOrleans.Domain.Releases;
using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Guests;

/// <summary>What is stored of one guest. What its host says of it is stored with the host.</summary>
public sealed record GuestState
{
    /// <summary>What the last finished dry-run or apply said of its updates; null when none has finished.</summary>
    public PatchState? Patches { get; init; }

    /// <summary>The same of each other source of updates; null when none was checked.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<PatchState>? OtherSources { get; init; }

    /// <summary>What is known of the updates of all sources.</summary>
    [JsonIgnore]
    public MachineUpdates Updates => new(Patches, OtherSources);
}

/// <summary>What is known of a guest's pending updates, and from when.</summary>
/// <param name="Operation">The operation that the figures are from.</param>
/// <param name="At">When it ended, by the host's clock.</param>
/// <param name="Pending">Updates pending after it, 0 or more; null when it could not tell (a failed look is never zero).</param>
/// <param name="RebootRequired">Whether the guest asks for a restart; null when it could not tell.</param>
/// <param name="Failure">Why it could not tell; null when it could.</param>
public sealed record PatchState(JobId Operation, DateTimeOffset At, int? Pending, bool? RebootRequired, Refusal? Failure)
{
    /// <summary>For how long the owner's undoing of an update is taken as a decision: a week, and a day for a late run.</summary>
    public static readonly TimeSpan RecentUpdate = TimeSpan.FromDays(8);

    /// <summary>The restart since which nobody has looked, where <see cref="RebootRequired"/> is null because of it; null when there was none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JobId? RestartedBy { get; init; }

    /// <summary>Whether it has installed something: what is pending since has nobody listed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Applied { get; init; }

    /// <summary>How many of <see cref="Pending"/> are security updates; null when it could not tell.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Security { get; init; }

    /// <summary>
    /// The last installation, if it failed. It stays until nothing is pending, another one succeeds, or a person checks the machine.
    /// One whose items are known stays until those are installed: see <see cref="Outcomes"/>.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public FailedPatch? FailedInstall { get; init; }

    /// <summary>Why fixes can't arrive, as the last run that came to its end found; null when they can.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<Refusal>? Gaps { get; init; }

    /// <summary>True when that run found no repository that tells security updates from others; null when it did not say.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? MarksNoFixes { get; init; }

    /// <summary>True when that run found an installed package that is excluded from unattended-upgrades.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasPackageBlacklist { get; init; }

    /// <summary>The services that ran old code at that time; null when it could not tell.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? OldServices { get; init; }

    /// <summary>New versions of configuration files that a person has changed; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? NewConfigFiles { get; init; }

    /// <summary>The system that the last such run was on; null when none has said it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SystemSeen? System { get; init; }

    /// <summary>Of packages: all that are installed; null when no run has listed them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public InstalledLists? Installed { get; init; }

    /// <summary>Of packages: the release, such as <c>13</c>, whose upgrade has stopped on its way; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? UnfinishedRelease { get; init; }

    /// <summary>Of packages: the other sources that the machine has; null when no run has looked for them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? SourcesSeen { get; init; }

    /// <summary>
    /// Of another source: all items of its last check, with what installations have changed since; null when none has a list.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ApplicationSeen>? Applications { get; init; }

    /// <summary>
    /// When that check ended, by the host's clock; null when there was none, or a rollback or failure has made its list wrong.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? ListedAt { get; init; }

    /// <summary>Of another source: true when the check of packages had seen it at the time of this.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool WasSeen { get; init; }

    /// <summary>
    /// Of applications: the <see cref="MachineSources.MarkOf">mark of the settings</see> of the last check; null for none.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? CheckedWith { get; init; }

    /// <summary>The source of these updates.</summary>
    public string Source { get; init; } = SourceName.Packages;

    /// <summary>When the server learned of the last good installation; null when it knows of none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? InstalledAt { get; init; }

    /// <summary>Of packages: the last healthy boot; null before the first boot that was checked.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public BootHistory? Boots { get; init; }

    /// <summary>The last operation that changed any of this; null in data formats 1 and 2.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public LedgerMark? Last { get; init; }

    /// <summary>The update that is not known to be good yet; null when there is none. Read <see cref="Watch"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UpdateWatch? Aftercare { get; init; }

    /// <summary>The updates that have failed, or whose outcome has changed since their end, oldest first; null before the first.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<RecordedOutcome>? Outcomes { get; init; }

    /// <summary>How many of <see cref="Pending"/> are held or kept back, for any reason.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Held { get; init; }

    /// <summary>How many of <see cref="Held"/> are security updates.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int HeldSecurity { get; init; }

    /// <summary>How many of <see cref="Pending"/> are held because they were rolled back.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int HeldAfterRollback { get; init; }

    /// <summary><see cref="Aftercare"/>, also from data format 2, which has a worse machine as its last failure alone.</summary>
    [JsonIgnore]
    public UpdateWatch? Watch
    {
        get
        {
            if (Last is null && Trouble is { Failure.Code: JobCode.ProbeFailed } failed)
            {
                return new(failed.Operation, At, At, [$"{CheckId.Machine}"]) { Problem = failed.Failure.Message };
            }

            return Aftercare;
        }
    }

    /// <summary>The failure that needs a person; null when there is none.</summary>
    [JsonIgnore]
    public FailedPatch? Trouble => Failure is null ? FailedInstall : new(Operation, Failure);
}

/// <summary>A check or install that failed.</summary>
/// <param name="Operation">The operation.</param>
/// <param name="Failure">Why.</param>
public sealed record FailedPatch(JobId Operation, Refusal Failure)
{
    /// <summary>True for a release upgrade. It stays in sight until a person checks or updates the machine.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsOfRelease { get; init; }
}

/// <summary>The place of an operation's end among the other ends of its machine.</summary>
/// <param name="Operation">The operation.</param>
/// <param name="EndedAt">When its work ended, by its host's clock.</param>
/// <param name="ReportedAt">When the server learned that. For one machine and source it only grows.</param>
public sealed record LedgerMark(JobId Operation, DateTimeOffset EndedAt, DateTimeOffset ReportedAt);
