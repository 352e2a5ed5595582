using System.Text.Json;
using NannyOrleans.Api.Dashboard.Pages.Schedules;
using NannyOrleans.Contracts.Notifications;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Api.Dashboard.Pages.Clusters;

/// <summary>How far the first-run checklist is, as the API says. So a step that was made elsewhere is done too.</summary>
/// <param name="Protection">The protection of all guests.</param>
/// <param name="Schedules">The schedules.</param>
/// <param name="Targets">The targets of notifications.</param>
public sealed record FirstSteps(Protection Protection, IReadOnlyList<ScheduleView> Schedules, IReadOnlyList<FirstTarget> Targets)
{
    /// <summary>What was found beside packages; null when that was not read.</summary>
    public CoverageView? Coverage { get; init; }

    /// <summary>The Automation form; null when it was not read.</summary>
    public AutomationView? Automation { get; init; }

    /// <summary>True when nothing that was found waits for an answer, or for a host's consent.</summary>
    public bool HasDecidedOnCoverage => Coverage is { Agents: [] } && Coverage.Offers.All(offer => offer.IsDeclined);

    /// <summary>The hosts and machines on which nothing is updated, since they only watch.</summary>
    public IReadOnlyList<string> Watching => Coverage?.Watching ?? [];

    /// <summary>The feeds of advisories; null when they were not read.</summary>
    public AdvisoryStatus? Advisories { get; init; }

    /// <summary>True when advisories are downloaded or imported.</summary>
    public bool HasAdvisories => Advisories is { IsOn: true };

    /// <summary>True when a person has said yes or no to advisories.</summary>
    public bool HasDecidedOnAdvisories => HasAdvisories || Advisories is { IsDecided: true };

    /// <summary>True when the schedule has guests without a snapshot, and nobody has chosen that.</summary>
    public bool LacksProtection =>
        Protection.Method is null && Updating is { WaysBack.Nothing: > 0 } schedule && !ScheduleWords.HasMethod(schedule);

    /// <summary>True when updates are installed on schedule, as protected as a person wants it.</summary>
    public bool HasSundays => Updating is not null && !LacksProtection;

    /// <summary>A schedule that updates hosts again and again; null for none.</summary>
    public ScheduleView? OfHosts => Schedules.FirstOrDefault(
        schedule => schedule is { Spec.Action: "campaign", Next: not null } && !ScheduleWords.IsPlannedOnce(schedule)
            && schedule.Spec.Options?.GetValueOrDefault("debian_security").ValueKind is not JsonValueKind.True);

    /// <summary>A schedule that installs updates on guests or other machines; null for none.</summary>
    public ScheduleView? Updating =>
        Schedules.OrderBy(schedule => schedule.Spec.Options?.ContainsKey(NightlyRuns.Option) is true)
            .FirstOrDefault(schedule => schedule is { Spec.Action: "patch-guests" or "patch-machines", Next: not null });

    /// <summary>True when the setup is done. Offers don't count, because new ones keep coming.</summary>
    public bool AreDone => HasSundays && Targets.Count > 0 && HasDecidedOnAdvisories;
}

/// <summary>A target of notifications, as far as the checklist needs it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Spec">Its fields, without secrets.</param>
/// <param name="Place">Where its messages go.</param>
/// <param name="Failure">Its last answer, while sending fails; null otherwise.</param>
public sealed record FirstTarget(string Name, NotificationTarget Spec, string? Place, string? Failure)
{
    internal static FirstTarget Of(TargetView target) =>
        new(target.Name, target.Spec, target.Spec.Kind is "mail" ? target.Spec.To : target.Host, FailureOf(target.Status));

    private static string? FailureOf(DeliveryStatus status) => status.FailingSince is null ? null : status.Answer ?? "no answer";
}
