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

    /// <summary>The estimate for Debian's security fixes on a node, which take a fraction of its full upgrade.</summary>
    public static readonly Estimate OfDebianFixes = new(120, 600);

    private static readonly Estimate AssumedOfRelease = new(900, 1800);

    /// <summary>Sums up work that has succeeded.</summary>
    public static Durations Of(ScheduleAction action, IEnumerable<(string Target, int Seconds)> past)
    {
        var byTargetAndKind = past
            .SelectMany(work => new[] { work, (Target: KindOf(work.Target), work.Seconds) })
            .GroupBy(work => work.Target, work => work.Seconds);
        var known = byTargetAndKind.ToDictionary(times => times.Key, times => Percentiles([.. times.Order()]));
        var assumed = action switch
        {
            ScheduleAction.Check => new Estimate(20, 60),
            ScheduleAction.Campaign => new Estimate(600, 1800),
            _ => new Estimate(120, 300),
        };
        return new(known, assumed);
    }

    /// <summary>Lists the time that each node of a campaign took, by its <see cref="Nodes.NodeKey"/>.</summary>
    public static IEnumerable<(string Target, int Seconds)> OfNodes(ClusterCampaign one)
    {
        var campaign = one.Campaign;
        var turnBegan = campaign.StartedAt;
        foreach (var node in campaign.Order is { DebianSecurity: true } ? [] : campaign.Nodes)
        {
            var seconds = (node.Since - turnBegan).TotalSeconds;
            turnBegan = node.Since;
            if (node is not { Step: NodeStep.Done, Unchanged: false, Approved: false, PatchedAt: not null })
            {
                continue;
            }

            // If it took longer, it waited for a person.
            if (seconds <= campaign.Order!.Limits.PatchSeconds)
            {
                yield return ($"{one.Cluster}/{node.Node}", (int)seconds);
            }
        }
    }

    /// <summary>Names a target's work of one source. Each source has its own times, also for a kind of targets.</summary>
    public static string KeyOf(string target, string? source) => source is null or SourceName.Packages ? target : $"{source}:{target}";

    /// <summary>The estimate of a target, else that of its kind.</summary>
    public Estimate For(string target)
    {
        var assumed = SourceName.IsPrefixOf(SourceName.Release, target) ? AssumedOfRelease : Assumed;
        return Known.GetValueOrDefault(target) ?? Known.GetValueOrDefault(KindOf(target)) ?? assumed;
    }

    /// <summary>Forecasts a run: groups go one after the other, and the busiest host or tightest group sets the pace.</summary>
    public static TimeSpan Forecast(ScheduleAction action, IEnumerable<RunTarget> targets, GroupRules rules, int perHost)
    {
        if (action is ScheduleAction.Campaign)
        {
            var clusters = targets.GroupBy(target => target.Via.Cluster);
            return TimeSpan.FromSeconds(clusters.Select(hosts => SecondsInLanes(hosts, 1)).DefaultIfEmpty().Max());
        }

        var obeyed = rules;
        if (action is ScheduleAction.Check)
        {
            obeyed = new GroupRules([]);
        }

        var stages = RunMachines.Of(targets).GroupBy(target => obeyed.Before(target.Groups).Count());
        return TimeSpan.FromSeconds(stages.Sum(stage => SecondsOfStage(stage, obeyed, perHost)));
    }

    private static double SecondsOfStage(IEnumerable<RunTarget> stage, GroupRules rules, int perHost)
    {
        var limitedGroups =
            from target in stage
            from limited in rules.Limited(target.Groups)
            group target by limited;
        var ofHosts = stage.GroupBy(target => target.Via).Select(guests => SecondsInLanes(guests, perHost));
        var ofGroups = limitedGroups.Select(members => SecondsInLanes(members, members.Key.MaxUnavailable!.Value));
        return ofHosts.Concat(ofGroups).Max();
    }

    private static double SecondsInLanes(IEnumerable<RunTarget> targets, int lanes)
    {
        var total = targets.Sum(target => (double)target.Takes.UsualSeconds);
        var longest = targets.Max(target => target.Takes.UsualSeconds);
        return Math.Max(total / lanes, longest);
    }

    private static Estimate Percentiles(int[] sorted) => new(sorted[sorted.Length / 2], sorted[((sorted.Length * 95) - 1) / 100]);

    private static string KindOf(string target)
    {
        var source = target[..(target.IndexOf(':') + 1)];
        var parts = target[source.Length..].Split('-');
        if (parts is [_, "lxc" or "qemu", _])
        {
            return source + parts[1];
        }

        return $"{source}other";
    }
}
