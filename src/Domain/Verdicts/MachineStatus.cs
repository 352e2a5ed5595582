using System.Text.Json.Serialization;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Health.Observations;

namespace NannyOrleans.Domain.Verdicts;

/// <summary>The facets of a machine, with the few facts behind them that programs ask for.</summary>
/// <param name="Facets">The facets.</param>
public sealed record MachineStatus(Facets Facets)
{
    /// <summary>Its release, such as <c>Debian 12</c>; null when not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Release { get; init; }

    /// <summary>The last day on which that gets updates, paid or not; null when none is known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateOnly? SupportedUntil { get; init; }

    /// <summary>The services that run old code; null when not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? OldServices { get; init; }

    /// <summary>True when only services such as systemd-logind use outdated libraries, which serve nothing on the network.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasOnlyLocalOldCode { get; init; }

    /// <summary>See <see cref="RestartFacts.OldSince"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? OldSince { get; init; }

    /// <summary>The codes of the reasons why fixes can't arrive; null when they can.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Gaps { get; init; }

    /// <summary>What is not known of its images and applications, with cause and cure; null when all is.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ApplicationsUnknown { get; init; }

    /// <summary>Those that are pinned, managed or accepted, in whole sentences; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ApplicationsRemark { get; init; }

    /// <summary>The sums of its open vulnerabilities; null while advisories are off, and for a machine that can't be looked into.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public FindingCounts? Holes { get; init; }

    /// <summary>The software that runs and gets no more updates, in whole sentences; null for none, and where that is accepted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Unmaintained { get; init; }

    /// <summary>True when an empty list of updates is no answer: fixes can't arrive, or none are published any more.</summary>
    [JsonIgnore]
    public bool IsCutOff => Gaps is not null || Facets.Release.Code is FacetCode.ReleaseEnded;

    /// <summary>True when some of its packages have no advisories, while others have.</summary>
    [JsonIgnore]
    public bool HasUncoveredPackages => Holes?.NotCovered > 0;

    /// <summary>What its verdict does not cover.</summary>
    [JsonIgnore]
    public Omissions NotLookedAt => Omissions.Of(Facets, HasUncoveredPackages, ApplicationsRemark is not null);

    /// <summary>A number of pending updates as it is shown: none is not zero where none can come.</summary>
    public static int? Shown(int? pending, MachineStatus? judged) => pending is 0 && judged is { IsCutOff: true } ? null : pending;

    /// <summary>Judges a machine.</summary>
    public static MachineStatus Of(MachineFacts facts, DateOnly today) => new(MachineVerdict.Of(facts, today))
    {
        Release = facts.Release?.Name,
        SupportedUntil = facts.LastDayOn(today),
        OldServices = facts.Restart.Runs is true ? facts.Restart.OldCode?.Services : null,
        OldSince = facts.Restart.OldSince,
        HasOnlyLocalOldCode = facts.Restart.OldCode is { Services.Count: > 0, Others.Count: 0 } old
            && old.Services.All(FixedServices.IsLocal),
        Gaps = facts.Packages.Gaps is [] ? null : [.. facts.Packages.Gaps.Select(gap => gap.Code)],
        ApplicationsUnknown = ApplicationVerdict.WhyUnknown(facts.Applications),
        Holes = facts.Holes is { AreAdvisoriesOff: false } ? facts.Holes.Counts : null,
        Unmaintained = UnmaintainedIn(facts.Holes?.Counts.OpenUnmaintained() ?? []),
        ApplicationsRemark = ApplicationVerdict.Remark(facts.Applications),
    };

    private static string? UnmaintainedIn(UnmaintainedSoftware[] open) =>
        open is [] ? null : string.Join(' ', open.Select(software => software.Reason));
}
