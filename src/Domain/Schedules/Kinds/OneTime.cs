using System.Globalization;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Schedules;

/// <summary>
/// Schedules with one window. A rolling update that starts later is one: so it obeys freezes, the pause and its owner's rights, and a
/// night in which it does not start has an alert.
/// </summary>
public static class OneTime
{
    /// <summary>How far ahead a rolling update may be planned.</summary>
    public static readonly TimeSpan MostAhead = TimeSpan.FromDays(30);

    /// <summary>The longest window.</summary>
    public static readonly TimeSpan LongestWindow = TimeSpan.FromDays(7);

    private const int UsualHours = 4;
    private const int MostOfName = 30;
    private static readonly TimeSpan KeptFor = TimeSpan.FromDays(7);
    private static readonly string[] Forms = ["'once on 'yyyy-MM-dd' at 'HH:mm' UTC'", "'once on 'yyyy-MM-dd' at 'HH:mm:ss' UTC'"];

    /// <summary>The <see cref="Schedule.When"/> of an instant, to the second.</summary>
    public static string When(DateTimeOffset at) => at.UtcDateTime.ToString(Forms[at.Second is 0 ? 0 : 1], CultureInfo.InvariantCulture);

    /// <summary>The instant of such a text; null for any other.</summary>
    public static DateTimeOffset? Parse(string when) =>
        DateTimeOffset.TryParseExact(when, Forms, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at) ? at : null;

    /// <summary>True for a schedule that is one rolling update of one cluster.</summary>
    public static bool IsRollingUpdate(Schedule schedule) =>
        schedule is { Campaign: not null, Clusters.Count: 1 } && Parse(schedule.When) is not null;

    /// <summary>The window of a rolling update: until the end that was asked for, else an hour a host and four at least.</summary>
    public static Period Window(DateTimeOffset start, DateTimeOffset? end, int hosts)
    {
        var hours = Math.Clamp(hosts, UsualHours, (int)LongestWindow.TotalHours);
        return new(start, end ?? start.AddHours(hours));
    }

    /// <summary>The <see cref="Window"/> of an order. Unless it names its end, the time for watching its canary is added.</summary>
    public static Period WindowFor(CampaignOrder order, DateTimeOffset start, int hosts)
    {
        var window = Window(start, order.WindowEnd, hosts);
        if (order.WindowEnd is not null || order.Canary is null)
        {
            return window;
        }

        var end = window.End.AddMinutes(Math.Ceiling(order.SoakSeconds / 60d));
        var latest = start + LongestWindow;
        return new(start, end < latest ? end : latest);
    }

    /// <summary>The schedule of a rolling update that starts later, without its owner's id and its options as text.</summary>
    /// <param name="id">Its id.</param>
    /// <param name="cluster">The cluster.</param>
    /// <param name="clusterName">The cluster's name, which is a stranger's text.</param>
    /// <param name="order">What was asked for.</param>
    /// <param name="window">Its window.</param>
    /// <param name="now">The server's clock.</param>
    public static Schedule RollingUpdate(
        JobId id, ClusterId cluster, string clusterName, CampaignOrder order, Period window, DateTimeOffset now)
    {
        var name = string.Concat(clusterName.Where(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-').Take(MostOfName));
        return new()
        {
            Id = id,
            Name = $"Update {name} once ({id.Value[^6..]})",
            Action = ScheduleAction.Campaign,
            Patch = new(PatchMode.Apply, order.Exclusions, order.RequestedBy) { SecurityOnly = order.SecurityOnly },
            Campaign = order with { WindowEnd = null },
            Clusters = [cluster],
            When = When(window.Start),
            TimeZone = "UTC",
            Length = window.End - window.Start,
            ChangedAt = now,
        };
    }

    /// <summary>True a week after the run in a schedule's only window: then the schedule is deleted.</summary>
    public static bool IsUsedUp(Schedule schedule, ScheduleState state, DateTimeOffset now) =>
        state is { Run: null, Past: [var last, ..] } && now - last.EndedAt >= KeptFor && Parse(schedule.When) <= state.Handled;

    /// <summary>True when a run has started its rolling update, or is starting it.</summary>
    public static bool HasStarted(ScheduleRun run) => run.Targets.Any(host => host.Work is not null);

    /// <summary>Says why an ended run has started no rolling update.</summary>
    public static string WhyNotStarted(ScheduleRun run)
    {
        var reason = run.Reason ?? run.Targets.Select(host => host.Reason).OfType<Refusal>().FirstOrDefault();
        return reason?.Message ?? "The cluster has no node that it could update.";
    }

    /// <summary>Names the freezes of a cluster that reach into a rolling update's window.</summary>
    /// <param name="active">The freezes of all clusters that reach into it.</param>
    /// <param name="cluster">The cluster.</param>
    /// <param name="groups">The groups of its machines.</param>
    /// <param name="window">The window.</param>
    /// <param name="isLater">False when a person starts it now: freezes do not bind people.</param>
    public static PlanFreeze[] Freezes(
        IEnumerable<ActiveFreeze> active, ClusterId cluster, IReadOnlyCollection<string> groups, Period window, bool isLater)
    {
        return [.. active.Where(freeze => Covers(freeze.Freeze)).Select(Named)];

        bool Covers(Freeze freeze) =>
            (freeze.Clusters is [] || freeze.Clusters.Contains(cluster)) && (freeze.Groups is [] || freeze.Groups.Any(groups.Contains));

        PlanFreeze Named(ActiveFreeze freeze)
        {
            var name = freeze.Freeze.Name;
            var holdsAtStart = freeze.From <= window.Start;
            var cause = holdsAtStart ? freeze.Reason.Message : $"The freeze {name} begins at {freeze.From:u}.";
            var effect = (isLater, holdsAtStart) switch
            {
                (false, _) => "A freeze stops schedules, but not a rolling update that you start now.",
                (true, true) => "The rolling update will not start. Choose another time, or change the freeze.",
                (true, false) => "Nodes that would not be done by then are skipped.",
            };
            return new(name, isLater, $"{cause} {effect}");
        }
    }
}
