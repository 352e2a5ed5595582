using System.Net;
using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Health.Observations;

/// <summary>The state of one machine at one moment. A machine is a container, a VM or a host.</summary>
/// <param name="Results">The results of its health checks.</param>
public sealed record MachineObservation(IReadOnlyList<HealthResult> Results)
{
    /// <summary>The units and containers that are running, have failed or are enabled.</summary>
    public IReadOnlyDictionary<CheckId, UnitState> Units { get; init; } = new Dictionary<CheckId, UnitState>();

    /// <summary>The newest processes of each name.</summary>
    public IReadOnlyList<ProcessState> Processes { get; init; } = [];

    /// <summary>The names of the processes that have a TCP connection to a service on another machine.</summary>
    public IReadOnlySet<CheckId> ClientProcesses { get; init; } = new HashSet<CheckId>();

    /// <summary>The listening sockets, and the ports that containers publish.</summary>
    public IReadOnlyList<Listener> Listeners { get; init; } = [];

    /// <summary>How much its processes have worked; null when unknown.</summary>
    public MachineLoad? Load { get; init; }

    /// <summary>The addresses at which clients reach it, the one on the interface of the default route first.</summary>
    public IReadOnlyList<IPAddress> Addresses { get; init; } = [];

    /// <summary>What its web and DNS servers are configured to serve.</summary>
    public ServedNames Names { get; init; } = new();

    /// <summary>True when its firewall rules could be listed.</summary>
    public bool IsFirewallKnown { get; init; }

    /// <summary>Why the machine did not answer; null when it did.</summary>
    public CheckFailure? Silence => Results is [{ Id.Type: CheckType.Machine } only] ? only.Failure : null;

    /// <summary>
    /// True while systemd still has units to start. Units start one after another, and one that waits for its turn looks stopped.
    /// </summary>
    public bool IsStartingUnits => Units.Values.Any(unit => (unit.IsStarting || unit.IsQueued) && !unit.IsTimerJob && unit.Restarts is 0);

    /// <summary>Creates the observation of a machine that did not answer.</summary>
    public static MachineObservation CreateSilent(CheckFailure why) => new([new(CheckId.Machine, why)]);

    /// <summary>True when the machine is known to have booted since earlier results.</summary>
    public bool HasBootedSince(IReadOnlyList<HealthResult> before)
    {
        var earlier = before.FirstOrDefault(result => result.Id == CheckId.Boot)?.Run;
        var present = Results.FirstOrDefault(result => result.Id == CheckId.Boot)?.Run;
        return earlier is not null && present is not null && earlier != present;
    }

    /// <summary>Lists the services that run with another process than before.</summary>
    public UnitState[] FindRestarted(IReadOnlyList<HealthResult> before)
    {
        var earlier = before.DistinctBy(result => result.Id).ToDictionary(result => result.Id);
        var ownersOfKnownPorts = Results.Where(port => earlier.ContainsKey(port.Id)).Select(port => port.Owner).ToHashSet();
        var restarted = new List<UnitState>();
        foreach (var result in Results.Where(result => result is { Passed: true, Run: not null }))
        {
            var old = earlier.GetValueOrDefault(result.Id);
            var isRestarted = old is { Passed: true, Kind: not ProbeKind.Restless } && old.Run != result.Run;
            var isRenamed = old is null && ownersOfKnownPorts.Contains(result.Id);
            if ((isRestarted || isRenamed) && Units.TryGetValue(result.Id, out var unit))
            {
                restarted.Add(unit);
            }
        }

        return [.. restarted];
    }
}

/// <summary>
/// What the configuration of a machine's web and DNS servers says. Only the first observation of a change reads the names.
/// </summary>
public sealed record ServedNames
{
    /// <summary>The names of its sites.</summary>
    public IReadOnlyList<string> Sites { get; init; } = [];

    /// <summary>True when a web server passes requests on to other machines.</summary>
    public bool HasRemoteBackends { get; init; }

    /// <summary>Names that its DNS server should resolve: that of the package repository, and one of its own records.</summary>
    public IReadOnlyList<string> Lookups { get; init; } = [];

    /// <summary>The server that its DNS server forwards queries to; null when unknown.</summary>
    public IPAddress? Forwarder { get; init; }
}
