using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Groups;

namespace NannyOrleans.Domain.Schedules;

/// <summary>The time that work takes.</summary>
/// <param name="UsualSeconds">The median, for forecasts.</param>
/// <param name="LongSeconds">The 95th percentile, which must fit into the window.</param>
public sealed record Estimate(int UsualSeconds, int LongSeconds);

/// <summary>The time that one kind of work took, by target and by kind of target.</summary>
/// <param name="Known">The estimates by a target's id, or by <c>lxc</c>, <c>qemu</c> and <c>other</c>.</param>
/// <param name="Assumed">The estimate without any history.</param>
public sealed record Durations(IReadOnlyDictionary<string, Estimate> Known, Estimate Assumed)
{
    /// <summary>The age of the oldest work that counts: a slow day must not exclude a target for ever.</summary>
    public static readonly TimeSpan Memory = TimeSpan.FromDays(100);

    /// <summary>Sums up work that has succeeded.</summary>
    public static Durations Of(ScheduleAction action, IEnumerable<(string Target, int Seconds)> past) => new(
        past.SelectMany(one => new[] { one, (Target: KindOf(one.Target), one.Seconds) }).GroupBy(one => one.Target, one => one.Seconds)
            .ToDictionary(one => one.Key, one => Percentiles([.. one.Order()])),
        action switch
        {
            ScheduleAction.Check => new(20, 60),
            ScheduleAction.Campaign => new(600, 1800),
            _ => new(120, 300),
        });

    /// <summary>Lists the time that each node of a campaign took, by its <see cref="Nodes.NodeKey"/>.</summary>
    public static IEnumerable<(string Target, int Seconds)> OfNodes(ClusterCampaign one) =>
        one.Campaign.Nodes.Zip(one.Campaign.Nodes.Select(node => node.Since).Prepend(one.Campaign.StartedAt))
            .Where(turn => turn.First is { Step: NodeStep.Done, Unchanged: false, Approved: false, PatchedAt: not null })
            .Select(turn => (Target: $"{one.Cluster}/{turn.First.Node}", Took: turn.First.Since - turn.Second))
            .Where(turn => turn.Took.TotalSeconds <= one.Campaign.Order!.Limits.PatchSeconds) // longer: it waited for a person
            .Select(turn => (turn.Target, (int)turn.Took.TotalSeconds));

    /// <summary>The estimate of a target, else that of its kind.</summary>
    public Estimate For(string target) => Known.GetValueOrDefault(target) ?? Known.GetValueOrDefault(KindOf(target)) ?? Assumed;

    /// <summary>Forecasts a run: groups go one after the other, and the busiest host or tightest group sets the pace.</summary>
    public static TimeSpan Forecast(ScheduleAction action, IEnumerable<RunTarget> targets, GroupRules rules, int perHost)
    {
        var obeyed = action is ScheduleAction.Check ? new([]) : rules;
        return TimeSpan.FromSeconds(action is ScheduleAction.Campaign
            ? targets.GroupBy(target => target.Via.Cluster).Select(hosts => Lanes(hosts, 1)).DefaultIfEmpty().Max()
            : targets.GroupBy(target => obeyed.Before(target.Groups).Count()).Sum(Stage));

        double Stage(IEnumerable<RunTarget> stage)
        {
            var limits = from target in stage from one in obeyed.Limited(target.Groups) group target by one;
            return stage.GroupBy(target => target.Via).Select(guests => Lanes(guests, perHost))
                .Concat(limits.Select(members => Lanes(members, members.Key.MaxUnavailable!.Value))).Max();
        }

        static double Lanes(IEnumerable<RunTarget> some, int lanes) =>
            Math.Max(some.Sum(one => (double)one.Takes.UsualSeconds) / lanes, some.Max(one => one.Takes.UsualSeconds));
    }

    private static Estimate Percentiles(int[] sorted) => new(sorted[sorted.Length / 2], sorted[((sorted.Length * 95) - 1) / 100]);

    private static string KindOf(string target) => target.Split('-') is [_, ("lxc" or "qemu") and var kind, _] ? kind : "other";
}
