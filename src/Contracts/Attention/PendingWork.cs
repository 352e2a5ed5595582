using NannyOrleans.Domain.Agents;

namespace NannyOrleans.Contracts.Attention;

/// <summary>The machines with pending updates or reboots, by whether a schedule takes care of them.</summary>
/// <param name="Scheduled">The machines that are only waiting for a maintenance window, by id.</param>
/// <param name="Unscheduled">The number of machines with the policy <c>automatic</c> whose work no schedule covers.</param>
/// <param name="NotChecked">The number of running machines whose updates or required restarts are not known.</param>
/// <param name="IsPartial">True when over 300 machines have pending work, so that only the first 300 are counted.</param>
public sealed record PendingWork(
    IReadOnlyDictionary<string, ScheduledWork> Scheduled, int Unscheduled, int NotChecked, bool IsPartial);
