using NannyOrleans.Domain;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Grains.Updates;

namespace NannyOrleans.Grains.Operations;

/// <summary>Reads what <see cref="ListedDigests"/> decides from.</summary>
internal static class DigestPins
{
    /// <summary>Holds an installation of images to the digests of its plan or last check. Any other order stays as it is.</summary>
    public static async Task<Outcome<PatchOrder>> PinDigests(this IGrainFactory grains, PatchOrder order, Target target)
    {
        if (!ListedDigests.AreFor(order))
        {
            return order;
        }

        if (order.Plan is { } plan)
        {
            return ListedDigests.OfPlan(order, await grains.GetGrain<IOperationGrain>(plan.Operation.Value).Get());
        }

        var pending = await grains.GetGrain<IUpdatesGrain>(0).List(new(0, int.MaxValue) { AgentId = target.Id, Source = order.Source });
        var updates = target.Guest?.Updates ?? target.Node.Updates;
        return ListedDigests.OfLastCheck(order, updates.Of(order.Source), pending.Items);
    }
}
