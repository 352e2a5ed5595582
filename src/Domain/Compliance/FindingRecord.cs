using System.Text.Json.Serialization;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Domain.Compliance;

/// <summary>The time for which one vulnerability was open in one source package of one machine.</summary>
/// <param name="Machine">The machine's id.</param>
/// <param name="Name">Its name when the record was last written.</param>
/// <param name="Cve">The vulnerability's number.</param>
/// <param name="Source">The source package.</param>
/// <param name="Phases">How it stood, the oldest first, at least one.</param>
public sealed record FindingRecord(string Machine, string Name, string Cve, string Source, IReadOnlyList<FindingPhase> Phases)
{
    /// <summary>It is not open any more, as a check with current data has shown. Only such a record is opened again.</summary>
    public const string Closed = "closed";

    /// <summary>Its machine has left. The next guest of its number does not inherit the days.</summary>
    public const string MachineRemoved = "machine-removed";

    /// <summary>Nobody looks any more.</summary>
    public const string AdvisoriesOff = "advisories-off";

    /// <summary>When the server first knew it.</summary>
    public DateTimeOffset Since => Phases[0].From;

    /// <summary>When it ended; null while it is open.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>Why it ended, as one of the constants; null while it is open.</summary>
    public string? EndedBy { get; init; }

    /// <summary>True when it is known to be exploited, or was.</summary>
    public bool WasExploited => Phases.Any(phase => phase.ExploitedSince is not null);

    /// <summary>How it stood at a time.</summary>
    public FindingPhase At(DateTimeOffset time) => Phases.LastOrDefault(phase => phase.From <= time) ?? Phases[0];

    /// <summary>For how long it had been exploited, with a fix and not accepted, at a time.</summary>
    public TimeSpan CountedAt(DateTimeOffset time) => At(time).CountedAt(time);

    /// <summary>True when it counts at a time, and has counted for longer than it may.</summary>
    public bool IsOverdue(int? allowedDays, DateTimeOffset time) => At(time).Counts(time) && CountedAt(time).TotalDays > allowedDays;
}

/// <summary>How a vulnerability stood from one time on.</summary>
/// <param name="From">That time.</param>
/// <param name="State">What it waited for.</param>
/// <param name="Installed">The version that had it.</param>
/// <param name="Fixed">The version that closes it; null without one.</param>
public sealed record FindingPhase(DateTimeOffset From, FindingState State, string Installed, string? Fixed)
{
    /// <summary>The distribution's word; null when it has none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Severity { get; init; }

    /// <summary>The day on which CISA listed it as exploited; null when it is not listed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateOnly? ExploitedSince { get; init; }

    /// <summary>The decision to live with it; null without one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RiskAcceptance? Accepted { get; init; }

    /// <summary>What earlier phases have counted against the limit for exploited vulnerabilities.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public TimeSpan CountedBefore { get; init; }

    private bool IsExploitedWithFix => ExploitedSince is not null && State is not FindingState.NoFix;

    /// <summary>True when it is exploited, has a fix, and is not accepted at a time.</summary>
    public bool Counts(DateTimeOffset time) => IsExploitedWithFix && !(Accepted?.Until > time);

    /// <summary>What has counted up to a time. An acceptance ends at its end, also when the server is off then.</summary>
    public TimeSpan CountedAt(DateTimeOffset time)
    {
        var start = Accepted?.Until > From ? Accepted.Until : From;
        if (!IsExploitedWithFix || time <= start)
        {
            return CountedBefore;
        }

        return CountedBefore + (time - start);
    }
}

/// <summary>A person's decision to live with a vulnerability.</summary>
/// <param name="By">Who has decided.</param>
/// <param name="Reason">Why.</param>
/// <param name="Until">Its end.</param>
public sealed record RiskAcceptance(string By, string Reason, DateTimeOffset Until);
