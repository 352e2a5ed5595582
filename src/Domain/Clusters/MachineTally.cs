using System.Text.Json.Serialization;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Clusters;

/// <summary>
/// All machines that have a verdict, also those that can't be updated from here. Templates have none. A VM with an agent inside is
/// counted once, as that agent's machine.
/// </summary>
/// <param name="Hosts">Proxmox VE hosts with an agent.</param>
/// <param name="Containers">Containers.</param>
/// <param name="Vms">VMs without an agent inside.</param>
/// <param name="Others">Machines with an agent of their own that are no hosts.</param>
/// <param name="NotCovered">Those of the guests that can't be updated from here: VMs without an agent, containers from images.</param>
/// <param name="Packages">The other machines by the state of their packages.</param>
/// <param name="Restart">The same by whether old code runs. A stopped guest is in none of the counts.</param>
/// <param name="Release">The same by the support of their release. A rolling release is in none of the counts.</param>
public sealed record MachineTally(
    int Hosts, int Containers, int Vms, int Others, int NotCovered, VerdictCounts Packages, VerdictCounts Restart, VerdictCounts Release)
{
    private static readonly VerdictCounts Nobody = new(0, 0, 0, 0);
    private static readonly MachineTally None = new(0, 0, 0, 0, 0, Nobody, Nobody, Nobody) { Omissions = Omissions.None };

    /// <summary>
    /// The machines by the state of their images and applications. One without any is in none of the counts. One in which no check
    /// has looked for them is unknown.
    /// </summary>
    public VerdictCounts Applications { get; init; } = Nobody;

    /// <summary>The machines by the state of their vulnerabilities. While advisories are off, none is counted.</summary>
    public VerdictCounts Vulnerabilities { get; init; } = Nobody;

    /// <summary>What the verdicts do not cover; null while a part of the servers is of an older release.</summary>
    public Omissions? Omissions { get; init; }

    /// <summary>The pending updates that are known to be for security.</summary>
    public long SecurityUpdates { get; init; }

    /// <summary>Guests that can be updated from here and can't have a snapshot.</summary>
    public int WithoutSnapshot { get; init; }

    /// <summary>The newest check for updates that has succeeded; null when there is none.</summary>
    public DateTimeOffset? CheckedAt { get; init; }

    /// <summary>The ignored machines. They are in none of the counts by facet, and not in <see cref="NotCovered"/>.</summary>
    public int Ignored { get; init; }

    /// <summary>How many of the unknown machines are stopped guests.</summary>
    public StoppedGuests Stopped { get; init; } = StoppedGuests.None;

    /// <summary>All of them.</summary>
    [JsonIgnore]
    public int All => Hosts + Containers + Vms + Others;

    /// <summary>Counts some nodes and their guests.</summary>
    /// <param name="nodes">The nodes.</param>
    /// <param name="isMachine">True outside Proxmox VE.</param>
    public static MachineTally Of(IReadOnlyList<NodeView> nodes, bool isMachine)
    {
        var hosts = nodes.Where(node => node.MachineStatus is not null).ToArray();
        var guests = nodes.SelectMany(node => node.Guests ?? []).Where(guest => guest.MachineStatus is not null).ToArray();
        var covered = guests.Where(guest => guest.UpdateStatus is not null).ToArray();
        var managed = hosts.Where(host => host.UpdateStatus is not null).ToArray();
        var ignoredGuests = guests.Count(guest => guest.Policy is UpdatePolicy.Ignored);
        MachineStatus[] statuses = [.. managed.Select(host => host.MachineStatus!), .. covered.Select(guest => guest.MachineStatus!)];
        var facets = statuses.Select(status => status.Facets).ToArray();
        var containers = guests.Count(guest => guest.Type is GuestType.Lxc);
        var ofHosts = hosts.Where(host => host.UpdateStatus is UpdateStatus.Pending).Sum(host => (long?)UpdateStatuses.SecurityOn(host));
        var ofGuests = covered.Where(guest => guest.UpdateStatus is UpdateStatus.Pending).Sum(guest => (long?)guest.Patches?.Security);
        var checks = hosts.Select(host => host.Patches).Concat(covered.Select(guest => guest.Patches));
        return new(
            isMachine ? 0 : hosts.Length,
            containers,
            guests.Length - containers,
            isMachine ? hosts.Length : 0,
            guests.Length - covered.Length - ignoredGuests,
            VerdictCounts.Of(facets.Select(machine => machine.Packages.State)),
            VerdictCounts.Of(facets.Select(machine => machine.Restart.State)),
            VerdictCounts.Of(facets.Select(machine => machine.Release.State)))
        {
            Applications = VerdictCounts.Of(facets.Select(CountedStateOfApplications)),
            Vulnerabilities = VerdictCounts.Of(facets.Select(machine => machine.Vulnerabilities.State)),
            Omissions = Omissions.Sum(statuses.Select(status => status.NotLookedAt)),
            Ignored = hosts.Length - managed.Length + ignoredGuests,
            Stopped = StoppedGuests.Count(covered),
            SecurityUpdates = ofHosts.GetValueOrDefault() + ofGuests.GetValueOrDefault(),
            WithoutSnapshot = covered.Count(guest => guest.Seen.NoSnapshot is not null),
            CheckedAt = checks.Where(check => check?.Pending is not null).Max(check => check?.At),
        };
    }

    /// <summary>Several together; null when one of them is not known: a sum with a gap is no sum.</summary>
    public static MachineTally? Sum(IEnumerable<MachineTally?> all)
    {
        var sum = None;
        foreach (var tally in all)
        {
            if (tally is null)
            {
                return null;
            }

            sum = sum.Plus(tally);
        }

        return sum;
    }

    internal static FacetState CountedStateOfApplications(Facets machine) =>
        machine.Applications.Code is FacetCode.NotLookedFor ? FacetState.Unknown : machine.Applications.State;

    private MachineTally Plus(MachineTally other) => new(
        Hosts + other.Hosts,
        Containers + other.Containers,
        Vms + other.Vms,
        Others + other.Others,
        NotCovered + other.NotCovered,
        VerdictCounts.Sum([Packages, other.Packages])!,
        VerdictCounts.Sum([Restart, other.Restart])!,
        VerdictCounts.Sum([Release, other.Release])!)
    {
        Applications = VerdictCounts.Sum([Applications, other.Applications])!,
        Vulnerabilities = VerdictCounts.Sum([Vulnerabilities, other.Vulnerabilities])!,
        Omissions = other.Omissions is null ? null : Omissions?.Plus(other.Omissions),
        Ignored = Ignored + other.Ignored,
        Stopped = Stopped.Add(other.Stopped),
        SecurityUpdates = SecurityUpdates + other.SecurityUpdates,
        WithoutSnapshot = WithoutSnapshot + other.WithoutSnapshot,
        CheckedAt = new[] { CheckedAt, other.CheckedAt }.Max(),
    };
}
