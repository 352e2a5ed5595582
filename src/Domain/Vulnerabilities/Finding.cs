using System.Text.Json.Serialization;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>One vulnerability that is open in one source package of one machine.</summary>
/// <param name="Cve">Its number.</param>
/// <param name="Source">The source package.</param>
/// <param name="Packages">The installed packages that have it. To install its fix, these are named.</param>
/// <param name="Installed">The source version that has it: the installed one, or the one that still runs.</param>
/// <param name="Fixed">The version that closes it; null when there is none yet.</param>
/// <param name="State">What it waits for.</param>
public sealed record Finding(string Cve, string Source, IReadOnlyList<string> Packages, string Installed, string? Fixed, FindingState State)
{
    /// <summary>The distribution's word; null when it has none.</summary>
    public string? Severity { get; init; }

    /// <summary>The day on which CISA listed it as exploited; null when it is not listed.</summary>
    public DateOnly? ExploitedSince { get; init; }

    /// <summary>Why there is no fix, or why it can't be installed; null when nothing is said.</summary>
    public string? Note { get; init; }

    /// <summary>The version that closes it with Ubuntu Pro, which the machine lacks; null when there is none, or another fix.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PaidFix { get; init; }

    /// <summary>The earlier release that its packages are from, such as <c>Debian 12</c>; null for the machine's own.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? LeftOverFrom { get; init; }

    /// <summary>True when it is in the kernel that runs. Its fix comes with another package, and needs a restart.</summary>
    public bool InKernel { get; init; }

    /// <summary>True when its packages are Proxmox's own, and no kernel.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsOfProxmox { get; init; }

    /// <summary>The decision to live with it; null without one.</summary>
    public AcceptedRisk? Accepted { get; init; }
}

/// <summary>
/// How a machine stands with one vulnerability, from the worst to the best. An open <see cref="Finding"/> has one of the first five.
/// </summary>
[JsonConverter(typeof(JsonStringEnumConverter<FindingState>))]
public enum FindingState
{
    /// <summary>A fix can be installed.</summary>
    [JsonStringEnumMemberName("fixable")]
    Fixable,

    /// <summary>A fix exists, and its package is held.</summary>
    [JsonStringEnumMemberName("held")]
    Held,

    /// <summary>A fix exists only in the earlier release that its package is from. The package has to be removed or replaced.</summary>
    [JsonStringEnumMemberName("left-over")]
    LeftOver,

    /// <summary>The fix is installed, and old code runs.</summary>
    [JsonStringEnumMemberName("old-code")]
    OldCode,

    /// <summary>There is no fix yet.</summary>
    [JsonStringEnumMemberName("no-fix")]
    NoFix,

    /// <summary>Its packages are not known now, or the data is missing or too old.</summary>
    [JsonStringEnumMemberName("unknown")]
    Unknown,

    /// <summary>No feed speaks for its system, or for the package that the vulnerability is about.</summary>
    [JsonStringEnumMemberName("not-covered")]
    NotCovered,

    /// <summary>It has no such package, or a version without the vulnerability.</summary>
    [JsonStringEnumMemberName("not-affected")]
    NotAffected,
}

/// <summary>The sums of a machine's open vulnerabilities. A number counts once, by its worst state. Accepted ones count apart.</summary>
/// <param name="Fixable">Those with a fix that is not installed, also held and left over ones.</param>
/// <param name="OldCode">Those whose fix is installed while old code runs.</param>
/// <param name="NoFix">Those without a fix.</param>
/// <param name="Accepted">Those that a person has accepted.</param>
/// <param name="NotCovered">The packages that no feed speaks for.</param>
/// <param name="Exploited">Those that are known to be exploited and not accepted, with or without a fix.</param>
public sealed record FindingCounts(int Fixable, int OldCode, int NoFix, int Accepted, int NotCovered, IReadOnlyList<Finding> Exploited)
{
    /// <summary>The date of the oldest data behind them; null when there is none.</summary>
    public DateTimeOffset? DataAt { get; init; }

    /// <summary>Why they may not be all, in whole sentences with the cure; null when they are. What is counted is open anyway.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? WhyUnknown { get; init; }

    /// <summary>The kernel and the services that run and get no more updates, also accepted ones; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<UnmaintainedSoftware>? Unmaintained { get; init; }

    /// <summary>Changes when its vulnerabilities with a fix, its exploited vulnerabilities, their states or their acceptances do.</summary>
    public string Mark { get; init; } = string.Empty;

    /// <summary>Lists the software that gets no more updates, and whose risk is not accepted.</summary>
    public UnmaintainedSoftware[] OpenUnmaintained() => [.. (Unmaintained ?? []).Where(software => software.Accepted is null)];
}
