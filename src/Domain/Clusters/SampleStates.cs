using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Metrics;

namespace NannyOrleans.Domain.Clusters;

/// <summary>The part of a sample that is no measurement: what runs, quorum, maintenance and problems.</summary>
public static class SampleStates
{
    /// <summary>True when two samples differ in their measurements alone.</summary>
    public static bool AreSame(NodeMetrics? before, NodeMetrics now) =>
        before is not null && before.Quorate == now.Quorate && before.HaState == now.HaState
        && (before.Problems ?? []).SequenceEqual(now.Problems ?? [])
        && StatesOfGuests(before).SequenceEqual(StatesOfGuests(now));

    private static IEnumerable<(Vmid, GuestStatus)> StatesOfGuests(NodeMetrics sample) =>
        (sample.Guests ?? []).Select(guest => (guest.Vmid, guest.Status));
}
