using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Fleet;

namespace NannyOrleans.Grains.Nodes;

/// <summary>
/// Has hosts query silent QEMU guest agents again before work on their VMs is refused, because a host backs off for up to six hours.
/// An instance serves one piece of work and queries each VM once. Nothing is stored, since repeating a query is harmless.
/// </summary>
public sealed class GuestAgentRetries(IGrainFactory grains, TimeProvider clock)
{
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(25);
    private static readonly TimeSpan QueueTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<string, Task> retries = [];

    // A host queries only one guest agent per inventory, so the VMs of a host take turns.
    private readonly Dictionary<NodeKey, Task> lastOfHost = [];

    /// <summary>True while an answer is outstanding. Grains poll this instead of blocking their turn.</summary>
    public bool IsWaiting => lastOfHost.Values.Any(retry => !retry.IsCompleted);

    /// <summary>Starts the retry that a target needs, if any. Read the target again when the task has completed.</summary>
    public Task Retry(Target target)
    {
        if (target.Guest is not { } vm || !GuestAgents.NeedsRetry(vm))
        {
            return Task.CompletedTask;
        }

        if (!retries.TryGetValue(vm.Id, out var retry))
        {
            var host = new NodeKey(target.Cluster, target.Node.Name);
            retry = Query(host, vm, lastOfHost.GetValueOrDefault(host, Task.CompletedTask));
            retry.Ignore(); // after a failure, the VM is refused as silent
            retries[vm.Id] = retry;
            lastOfHost[host] = retry;
        }

        return retry;
    }

    /// <summary>True while the answer for one machine is outstanding.</summary>
    public bool IsWaitingFor(string id) => retries.GetValueOrDefault(id) is { IsCompleted: false };

    /// <summary>Starts the retries that these targets need and have not had. True if it has started any.</summary>
    public bool Start(params IEnumerable<Target> targets)
    {
        var before = retries.Count;
        foreach (var target in targets)
        {
            _ = Retry(target);
        }

        return retries.Count > before;
    }

    private async Task Query(NodeKey host, GuestView vm, Task previous)
    {
        var queuedAt = clock.GetUtcNow();
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        var askedAt = clock.GetUtcNow();
        var node = grains.GetGrain<INodeGrain>(host.ToString());
        if (await node.Discover(new(vm.Vmid)) is not null || askedAt - queuedAt > QueueTimeout)
        {
            return;
        }

        while ((clock.GetUtcNow() - askedAt).Duration() < AnswerTimeout)
        {
            await Task.Delay(PollInterval, clock);
            if (await grains.Find(vm.Id, ClusterScope.All) is not [{ Guest: { } current }] || !GuestAgents.NeedsRetry(current))
            {
                return;
            }

            var report = (await node.Inventory()).Report;
            var isStillSilent = report?.AskedAt >= askedAt && report.Guests?.FirstOrDefault(guest => guest.Vmid == vm.Vmid)?.Os is null;
            if (isStillSilent)
            {
                return;
            }
        }
    }
}
