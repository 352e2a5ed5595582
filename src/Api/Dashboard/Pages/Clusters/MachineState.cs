using NannyOrleans.Api.Dashboard.Pages.Schedules;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Dashboard.Pages.Clusters;

/// <summary>The state of a machine as a user thinks of it: its verdict, refined by its policy and its schedules.</summary>
internal static class MachineState
{
    public static bool NeedsRepair(AgentRow row) => row.UpdateStatus is not null && JobCode.IsUnhealthy(row.UpdateFailure?.Code);

    public static bool IsWaiting(AgentRow row) =>
        row is { Scheduled: not null, Facets.Verdict: FacetState.NeedsWork } && !HasFailed(row);

    /// <summary>True when all that a machine lacks is held packages.</summary>
    public static bool IsOnHold(AgentRow row) =>
        row is { HeldUpdates: > 0, Facets.Packages.Code: FacetCode.Pending } && row.HeldUpdates >= row.PendingUpdates
        && !row.Facets.All.Skip(1).Any(named => named.Facet.NeedsWork) && !HasFailed(row);

    public static (string Word, Mood Mood) Describe(AgentRow row) => row switch
    {
        { UpdatePolicy: UpdatePolicy.Ignored } => ("Ignored", Mood.Neutral),
        HostRow { IsDown: true } => ("Health checks failed", Mood.Bad), // its guests are still running
        { IsDown: true } => ("Down", Mood.Bad),
        _ when NeedsRepair(row) => ("Reload failed", Mood.Bad),
        _ when IsWaiting(row) => ("Scheduled", Mood.Waiting),
        _ when IsOnHold(row) => ("On hold", Mood.Neutral),
        { Facets.Packages: var packages } when Moods.IsNotCovered(packages) => (Moods.WordOf(packages), Mood.Unknown),
        _ => (Moods.WordOf(row.Facets?.Verdict), Moods.Of(row.Facets?.Verdict)),
    };

    /// <summary>Such as <c>scheduled for Sunday 03:00</c>.</summary>
    public static string DescribeWait(ScheduledWork work, DateTimeOffset now, TimeZoneInfo? zone) =>
        $"scheduled for {ScheduleWords.Soon(work.At, now, zone)}";

    private static bool HasFailed(AgentRow row) => row.InstallFailure is { } failure && !JobCode.IsRepair(failure.Code);
}
