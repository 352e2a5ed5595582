using NannyOrleans.Health.Checks;
using NannyOrleans.Readers;

namespace NannyOrleans.Health.Comparisons;

/// <summary>The conclusion of the health checks after a change.</summary>
/// <param name="Failed">The checks that passed before and fail now.</param>
/// <param name="Doubt">Why these are no evidence against the change; null when they are, or when there are none.</param>
public sealed record HealthOutcome(IReadOnlyList<HealthResult> Failed, string? Doubt)
{
    /// <summary>The <see cref="Doubt"/> about failures that have no other known cause either.</summary>
    public const string Unexplained = "nothing shows that the update is the cause";

    /// <summary>The services that run with another process than before.</summary>
    public IReadOnlyList<CheckId> Restarted { get; init; } = [];

    /// <summary>The services that the owner had stopped and that a boot has started.</summary>
    public IReadOnlyList<CheckId> StartedByBoot { get; init; } = [];

    /// <summary>True when the machine has another boot ID than before the change.</summary>
    public bool HasBooted { get; init; }

    /// <summary>True when a check may only be failing because its service has not finished starting.</summary>
    public bool MayBeStarting { get; init; }

    /// <summary>The warning about <see cref="StartedByBoot"/>; null when there is none.</summary>
    public string? Warning =>
        StartedByBoot is [] ? null : $"the boot has started {Wording.FirstOf([.. StartedByBoot.Select(unit => unit.Name)], 5)}, "
            + "which had been stopped; disable a service to keep it stopped";

    /// <summary>Names the checks that get a second round later; null when there are none.</summary>
    public string[]? ListWatched() => Restarted is [] ? null : [.. Restarted.Select(unit => unit.ToString())];

    /// <summary>Sums up findings.</summary>
    public static HealthOutcome Conclude(IReadOnlyList<Finding> findings) =>
        new([.. findings.Select(finding => finding.Result)], FindDoubt(findings))
        {
            MayBeStarting = findings.Any(finding => finding.Weight is Weight.Starting && !finding.Result.IsBadAnswer),
        };

    private static string? FindDoubt(IReadOnlyList<Finding> findings)
    {
        if (findings.Any(finding => finding.Failure.Type is FailureType.DataLost or FailureType.DataUnknown))
        {
            return LostDatabases.OwnerDecides;
        }

        var weights = findings.Select(finding => finding.Weight).ToHashSet();
        if (weights.Contains(Weight.Password))
        {
            return "a service waits for a password, and would do so after a rollback too; restart it in a terminal of the guest";
        }

        if (weights.Contains(Weight.Outside) && findings.All(finding => finding.Id != CheckId.Resolver))
        {
            return "the cause may be outside the guest, such as a DNS server or DHCP server that does not answer";
        }

        if (weights.Contains(Weight.Starting))
        {
            return "the service runs and may still be starting; raise tries in its protection to wait longer";
        }

        if (weights.Contains(Weight.StartedByBoot))
        {
            return "the boot has started a service that had been stopped, which may be the cause";
        }

        if (findings is [] || weights.Contains(Weight.Evidence) || weights.Contains(Weight.Unsteady))
        {
            return null;
        }

        // An unexplained failure would start a revert, which can't bring the address back.
        var areOnlyAddresses = findings.All(finding => finding.Id.Type is CheckType.SecondAddress);
        return areOnlyAddresses ? "the address may have been added manually; add it to the network configuration" : Unexplained;
    }
}
