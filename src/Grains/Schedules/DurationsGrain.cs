using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Protocol.Jobs;
using Orleans.Concurrency;

namespace NannyOrleans.Grains.Schedules;

/// <summary>Reads from history how long work takes. There is one name, key 0, and as many activations as are needed.</summary>
[GrainInterfaceType("durations")]
public interface IDurationsGrain : IGrainWithIntegerKey
{
    /// <summary>Sums up the recent work of one kind, whoever asked for it.</summary>
    [Alias("Of")]
    Task<Durations> Of(ScheduleAction action);
}

/// <summary>The times that operations took.</summary>
public interface IOperationTimes
{
    /// <summary>
    /// Lists the patches of a mode, or without one the restarts, that have succeeded since a time, by <see cref="Durations.KeyOf"/>.
    /// </summary>
    Task<IEnumerable<(string Target, int Seconds)>> Since(DateTimeOffset since, PatchMode? mode);
}

[Reentrant]
[StatelessWorker]
[GrainType("durations")]
internal sealed class DurationsGrain(IOperationTimes operations, ICampaignHistory campaigns, TimeProvider clock) : Grain, IDurationsGrain
{
    private const int MostCampaigns = 1000;

    public async Task<Durations> Of(ScheduleAction action)
    {
        var since = clock.GetUtcNow() - Durations.Memory;
        var past = action switch
        {
            ScheduleAction.Campaign => await NodeTimes(since),
            ScheduleAction.Reboot => await operations.Since(since, mode: null),
            ScheduleAction.Check => await operations.Since(since, PatchMode.DryRun),
            _ => await operations.Since(since, PatchMode.Apply),
        };
        return Durations.Of(action, past);
    }

    private async Task<IEnumerable<(string Target, int Seconds)>> NodeTimes(DateTimeOffset since)
    {
        var page = await campaigns.Select(new(0, MostCampaigns) { Ended = true });
        return page.Campaigns.Where(ended => ended.Campaign.StartedAt >= since).SelectMany(Durations.OfNodes);
    }
}
