using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Schedules;

/// <summary>The context as a schedule decides from it at one moment.</summary>
/// <param name="Book">All schedules and freezes.</param>
/// <param name="Schedule">The schedule as it is now.</param>
/// <param name="Owner">Its owner's rights; null when the account is deleted or disabled.</param>
/// <param name="Now">The server's clock.</param>
public sealed record ScheduleContext(ScheduleBook Book, Schedule Schedule, Rights? Owner, DateTimeOffset Now)
{
    /// <summary>The reason why the earlier ring stops this one; null when it does not.</summary>
    public Refusal? Ring { get; init; }

    /// <summary>The extra window that makes up for a missed rolling update; null for none. Only previews read it.</summary>
    public Period? CatchUpWindow { get; init; }

    /// <summary>The groups.</summary>
    public GroupRules Groups { get; init; } = new([]);

    /// <summary>The reason why the schedule starts nothing; null when it may.</summary>
    public Refusal? Halt => this switch
    {
        { Schedule.Enabled: false } => new("disabled", "The schedule is switched off."),
        { Owner: null } => new("suspended", $"The account {Name} is deleted or disabled. Save the schedule to run it as yourself."),
        _ when !MayOperate => new("suspended", $"{Name} may not operate there any more. Save the schedule to run it as yourself."),
        { Book.PausedBy: { } person } => new("paused", $"{person} has paused all schedules."),
        { Ring.Code: not Schedules.Ring.Unknown } => Ring,
        _ => null,
    };

    private string Name => Schedule.Patch.RequestedBy;

    private bool MayOperate
    {
        get
        {
            if (Schedule.Clusters is [])
            {
                return Owner!.Anywhere.HasFlag(Permissions.Operate);
            }

            return Schedule.Clusters.Any(Allows);
        }
    }

    /// <summary>Says why the owner may not work on a target; null when the owner may.</summary>
    public Refusal? Forbids(RunTarget target)
    {
        if (Allows(target.Via.Cluster) && Allows(target.Around ?? target.Via.Cluster))
        {
            return null;
        }

        return new("forbidden", $"The schedule's owner {Name} may not operate on {target.Name}.");
    }

    private bool Allows(ClusterId cluster) => Owner?.On(cluster).HasFlag(Permissions.Operate) is true;
}
