using NannyOrleans.Domain.Groups;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Schedules;

/// <summary>The rules of a schedule that installs Debian's security fixes on nodes between their full upgrades.</summary>
public static class NightlyNodeRuns
{
    /// <summary>The name of that schedule in the recommended setup.</summary>
    public const string Name = "node-security";

    /// <summary>The reason of a run that is skipped for the sake of an approval.</summary>
    public const string PlanPending = "plan-pending";

    /// <summary>Its window opens this long before the nodes' full upgrade, and ends when the guests' nightly run begins.</summary>
    public static readonly TimeSpan Lead = 2 * NightlyRuns.Lead;

    /// <summary>Lists the fields that such a schedule can't have, each with its fix.</summary>
    internal static IEnumerable<(string Field, string Cure)> FindFaults(Schedule schedule, ScheduleBook book)
    {
        if (schedule.InstallsDebianFixes && (schedule.NeedsPlan || schedule.IsExploitedOnly))
        {
            const string Fix = "It can't be combined with an approval, a test schedule or exploited_only, because one node leads instead.";
            yield return ("options.debian_security", Fix);
        }

        if (schedule.Follows is { } ring && book.Find(ring.Schedule) is { InstallsDebianFixes: true })
        {
            yield return ("follows.schedule", "It installs only Debian's security fixes, so it tests no other update.");
        }
    }

    /// <summary>Skips a run while another schedule's plan is pinned to exact versions, which any installation would void.</summary>
    internal static Refusal? RefuseWhilePlanned(ScheduleContext context)
    {
        var own = context.Schedule;
        var pinned = context.Book.Schedules.FirstOrDefault(other =>
            own.InstallsDebianFixes && other is { Enabled: true, ApprovalLead: not null, Campaign.AcceptNewerVersions: false }
            && (own.Clusters is [] || other.Clusters is [] || own.Clusters.Intersect(other.Clusters).Any())
            && other.WindowsAfter(context.Now).FirstOrDefault()?.Start - other.ApprovalLead <= context.Now + own.Length);
        return pinned is null ? null : new(PlanPending, $"The full upgrade of the schedule {pinned.Name} is next, and brings these fixes.");
    }

    /// <summary>Skips a node whose agent would not know which fixes to install.</summary>
    internal static Refusal? RefuseOldAgent(Schedule schedule, FleetMember member) =>
        schedule.InstallsDebianFixes && member.Target.Node.Means is { InstallsDebianFixes: false }
            ? new(JobCode.UnsupportedJob, $"The agent of {member.Name} is too old for Debian's security fixes alone. Upgrade it.")
            : null;
}
