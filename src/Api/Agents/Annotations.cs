using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Operations;

namespace NannyOrleans.Api.Agents;

/// <summary>Stores what a user sets for one machine.</summary>
internal static class Annotations
{
    public static async Task<Refusal?> Annotate(this IGrainFactory grains, Target target, AnnotationChange change)
    {
        if (change.Policy is null)
        {
            return await Store(target, change);
        }

        if (await grains.RefusedByOlderRelease("Setting update_policy") is { } tooEarly)
        {
            return tooEarly;
        }

        // A VM and the agent inside it are one machine, so either page must be able to lift the policy again.
        var other = await grains.Inside(target);
        if (target.Machine?.Vm is { } vm && await grains.Find(vm.Guest, ClusterScope.All) is [var around])
        {
            other = around;
        }

        var refusal = await Store(target, change);
        return refusal is null && other.Id != target.Id ? await Store(other, CreateChange(change.Policy.Value)) : refusal;

        Task<Refusal?> Store(Target machine, AnnotationChange wanted)
        {
            var cluster = grains.GetGrain<IClusterGrain>(machine.Cluster.Value);
            return machine.Guest is { } guest ? cluster.AnnotateGuest(guest.Vmid, wanted) : cluster.AnnotateNode(machine.Node.Name, wanted);
        }
    }

    public static AnnotationChange CreateChange(UpdatePolicy policy) => new(null, null, null, null) { Policy = policy };
}
