using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Batches;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Batches;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Batches;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Api.Patches;

/// <summary>From a request for many to a batch whose targets are fixed.</summary>
internal static class BatchStart
{
    /// <summary>So many named targets are looked up one by one; for more, or for a filter, the topology of the whole fleet is read once.</summary>
    private const int Few = 10;

    /// <summary>Starts the batch, or says with a validation problem or another why not.</summary>
    public static async Task<(BatchView? Batch, IResult? Problem)> Start(
        PatchRequest request, JobId id, PatchOrder order, Requester who, IGrainFactory grains, UpdateSources sources, DateTimeOffset now)
    {
        var tasks = new SourceTasks(grains, sources, now);
        var known = request.AgentIds is { Count: <= Few } ? [] : Places(await grains.ReadTopology(ClusterScope.All), who);
        List<BatchTarget> targets;
        if (request.Filter is { } filter)
        {
            var found = await grains.List(new(filter, Sort: null, Take: BatchState.MaxTargets, Deleted: false), who.Reach);
            if (found.Total is 0 or > BatchState.MaxTargets)
            {
                return (null, Problems.Invalid(new Dictionary<string, string[]>
                {
                    ["filter"] = [found.Total is 0 ? "It matches nothing." : $"It matches {found.Total}; the limit is {BatchState.MaxTargets}."],
                }));
            }

            var rows = found.Rows.Where(row => row is not GuestRow { ReplacedBy: not null }).ToArray();
            if (rows is [])
            {
                const string OnlySpares = "It matches only spare guests that a restore has left. They are never updated.";
                return (null, Problems.Invalid(new Dictionary<string, string[]> { ["filter"] = [OnlySpares] }));
            }

            rows = [.. rows.Where(row => row is not GuestRow { Entrypoint: not null, UpdateImage: not true })];
            if (rows is [])
            {
                const string OnlyImages = "It matches only containers that were made from an image. Set update_image to have one updated.";
                return (null, Problems.Invalid(new Dictionary<string, string[]> { ["filter"] = [OnlyImages] }));
            }

            targets = [.. rows.Select(row => Target(row.Id, known.GetValueOrDefault(row.Id), now))];
        }
        else
        {
            var named = new List<(BatchTarget Target, JobId[] Plans)>();
            foreach (var typed in request.AgentIds!.OfType<string>().DistinctBy(text => text.Trim(), StringComparer.Ordinal))
            {
                var text = typed.Trim();
                var target = known.TryGetValue(text, out var place) ? Target(text, place, now) : await Resolve(text, who, grains, now);
                named.Add((target, request.PlansOf(typed)));
            }

            // Two forms of one id are one target.
            targets = [];
            foreach (var (target, plans) in named.DistinctBy(machine => (machine.Target.AgentId, machine.Target.Step)))
            {
                targets.AddRange(plans is [] ? [target] : await tasks.OfPlans(target, plans, request.Sources));
            }
        }

        if (request is { Sources: not null, Plans: null })
        {
            targets = await tasks.OfSources(targets, order);
        }

        if (order.Work.IsOfRelease())
        {
            targets = await tasks.OfRelease(targets, order);
        }

        if (targets.Count > BatchState.MaxTargets)
        {
            var tooMany = $"These machines would get {targets.Count} tasks; the limit is {BatchState.MaxTargets}. Split the request.";
            return (null, Problems.Invalid(new Dictionary<string, string[]> { ["sources"] = [tooMany] }));
        }

        if (order.Protection is not null && who.Reach.Clusters is not null)
        {
            var foreign =
                (await grains.ReadTopology(ClusterScope.All)).Standalone.Where(one => one.Vm is { } vm && !who.Reach.Sees(vm.Cluster));
            if (foreign.Any(machine => targets.Exists(target => target.Cluster == machine.Id)))
            {
                return (null,
                    TypedResults.Problem(Problems.Forbidden("protection: it needs the permission to operate on each VM's cluster.")));
            }
        }

        foreach (var source in targets.Select(target => target.Source ?? order.Source).Distinct())
        {
            if (await grains.RefusedByOlderRelease(order.For(source)) is { } tooNew)
            {
                return (null, TypedResults.Problem(tooNew.ToProblem()));
            }
        }

        var batch = new BatchState { Id = id, Order = order, CreatedAt = now, Targets = targets };
        batch = batch with { TakesTurns = batch.NamesSources };
        try
        {
            await grains.GetGrain<IBatchGrain>(id.Value).Start(batch);
        }
        catch (Exception failure) when (Problems.IsUnavailable(failure))
        {
            // It may be stored and started all the same.
            return (null, TypedResults.Problem(Problems.UnknownOutcome(id, BatchEndpoints.Path)));
        }

        return (BatchViews.Of(new(batch, new OperationStatus?[targets.Count])), null);
    }

    private static async Task<BatchTarget> Resolve(string text, Requester who, IGrainFactory grains, DateTimeOffset now) => await grains.Find(text, who.ClusterScope) switch
    {
        [] or [{ Guest: null, Node.Agent: null }] => Refused(text, NotFound(text), now),
        [var one] => await PlaceOf(one, who, grains) is var place && (place.Allowed || one.Id == text)
            ? Target(one.Id, place, now)
            : Refused(text, NotFound(text), now),
        var several => Refused(text, new("ambiguous-id", $"'{text}' matches more than one machine: {string.Join(", ", several.Take(10).Select(one => one.Id))}."), now),
    };

    private static async Task<Place> PlaceOf(Target one, Requester who, IGrainFactory grains)
    {
        var inside = await grains.Inside(one);
        return new(one.Cluster, one.Node.Name, one.Guest?.Vmid, who.Reach.Sees(one.Cluster) && who.Reach.Sees(inside.Cluster));
    }

    private static BatchTarget Target(string id, Place? place, DateTimeOffset now) => place switch
    {
        null => Refused(id, NotFound(id), now),
        { Allowed: false } =>
            Refused(id, new("forbidden", $"It needs the permission to operate on {place.Cluster}, and on the machine inside the VM."), now),
        _ => new(NewId(now), id, place.Cluster, place.Vmid, place.Vmid is null ? place.Node : null, BatchStep.Waiting, null),
    };

    private static Refusal NotFound(string text) => new("not-found", $"There is no host or guest '{text}'.");

    private static BatchTarget Refused(string text, Refusal why, DateTimeOffset now) => new(NewId(now), text, null, null, null, BatchStep.Refused, why);

    private static JobId NewId(DateTimeOffset now) => JobId.Parse(Ulid.NewUlid(now).ToString());

    // Of what is seen alone; but what is inside a VM may be a machine that is not.
    private static Dictionary<string, Place> Places(Topology topology, Requester who)
    {
        var places = new Dictionary<string, Place>(StringComparer.Ordinal);
        var machines = topology.Standalone.Where(machine => machine.Node.Agent is not null).ToDictionary(machine => machine.Node.Agent!.Value, machine => machine.Id);
        foreach (var (cluster, node) in topology.Clusters.SelectMany(cluster => cluster.Nodes.Select(node => (cluster.Id, node))).Concat(topology.Standalone.Select(machine => (machine.Id, machine.Node))))
        {
            if (!who.ClusterScope.Sees(cluster))
            {
                continue;
            }

            if (node.Agent is { } agent)
            {
                places[agent.Value] = new(cluster, node.Name, null, who.Reach.Sees(cluster));
            }

            foreach (var guest in node.Guests ?? [])
            {
                var inside = guest.Agent is { } own && machines.TryGetValue(own, out var machine) ? machine : cluster;
                places[guest.Id] = new(cluster, node.Name, guest.Vmid, who.Reach.Sees(cluster) && who.Reach.Sees(inside));
            }
        }

        return places;
    }

    private sealed record Place(ClusterId Cluster, NodeName Node, Vmid? Vmid, bool Allowed);
}
