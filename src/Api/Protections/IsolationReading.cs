using NannyOrleans.Contracts.Protections;
using NannyOrleans.Domain.Dependencies;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Health.Isolations;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Api.Protections;

/// <summary>Reads what is known about the isolation of a machine's application updates.</summary>
internal static class IsolationReading
{
    // About a month of nightly and weekly updates.
    private const int RecentUpdates = 40;

    public static async Task<IsolationView> DescribeIsolation(
        this IGrainFactory grains, Target machine, Protection policy, bool holdsServer)
    {
        var obstacle = holdsServer && policy.Isolate is true ? IsolationObstacles.Server : Isolations.FindObstacle(machine, policy);
        obstacle ??= new ConnectedGuests(await grains.ReadRelated([machine.Cluster]), ServerMachine.Macs).FindIsolationObstacle(machine.Id);
        IsolationReport? last = null;
        if (obstacle is null)
        {
            var query = new OperationQuery(OperationKind.Patch, 0, RecentUpdates) { Mode = PatchMode.Apply, Target = machine.Id };
            var updates = await grains.GetGrain<IOperationsGrain>(0).List(query);
            last = updates.Operations.Select(update => update.Evidence?.Isolation).OfType<IsolationReport>().FirstOrDefault();
        }

        return new(obstacle is null && last?.Obstacle is null, Isolations.Describe(obstacle, last, machine.Guest?.PlatformFamily));
    }
}
