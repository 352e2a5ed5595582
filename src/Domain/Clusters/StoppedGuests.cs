using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Clusters;

/// <summary>Counts the guests whose state is unknown and that are stopped, so that no check could tell more.</summary>
/// <param name="Machines">Those with an unknown verdict.</param>
/// <param name="Packages">Those whose packages are unknown.</param>
/// <param name="Applications">Those whose images and applications are unknown.</param>
/// <param name="Vulnerabilities">Those whose vulnerabilities are unknown.</param>
/// <param name="Release">Those whose release is unknown.</param>
public sealed record StoppedGuests(int Machines, int Packages, int Applications, int Vulnerabilities, int Release)
{
    /// <summary>No such guest.</summary>
    public static StoppedGuests None { get; } = new(0, 0, 0, 0, 0);

    internal static StoppedGuests Count(IEnumerable<GuestView> guests)
    {
        Facets[] stopped = [.. guests.Where(guest => guest.Status is GuestStatus.Stopped).Select(guest => guest.MachineStatus!.Facets)];
        return new(
            CountUnknown(facets => facets.Verdict),
            CountUnknown(facets => facets.Packages.State),
            CountUnknown(MachineTally.CountedStateOfApplications),
            CountUnknown(facets => facets.Vulnerabilities.State),
            CountUnknown(facets => facets.Release.State));

        int CountUnknown(Func<Facets, FacetState> state) => stopped.Count(facets => state(facets) is FacetState.Unknown);
    }

    internal StoppedGuests Add(StoppedGuests other) => new(
        Machines + other.Machines, Packages + other.Packages, Applications + other.Applications,
        Vulnerabilities + other.Vulnerabilities, Release + other.Release);
}
