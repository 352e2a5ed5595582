using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Health.Comparisons;

/// <summary>Compares an observation of a machine with its results from before a change. What failed before doesn't count.</summary>
/// <param name="before">The results before the change.</param>
/// <param name="observed">The machine now.</param>
/// <param name="hasBooted">True when the machine has booted in between.</param>
/// <param name="steadyAfter">How long a unit must have run after systemd had to restart it.</param>
public sealed class HealthComparison(IReadOnlyList<HealthResult> before, MachineObservation observed, bool hasBooted, TimeSpan steadyAfter)
{
    private const int DnsPort = 53;

    private static readonly CheckId DockerService = CheckId.Unit("docker.service");
    private static readonly CheckId DockerProxy = CheckId.Process("docker-proxy");

    private readonly Dictionary<CheckId, HealthResult> earlier = before.DistinctBy(old => old.Id).ToDictionary(old => old.Id);
    private readonly Dictionary<CheckId, HealthResult> present = observed.Results.DistinctBy(now => now.Id).ToDictionary(now => now.Id);

    /// <summary>True when the machine's processes are working as they do while a program starts or converts its data.</summary>
    public bool IsBusy { get; init; }

    /// <summary>The checks that don't count. They say nothing about other checks either.</summary>
    public IReadOnlySet<CheckId> Ignored { get; init; } = new HashSet<CheckId>();

    /// <summary>Lists the checks that passed before and fail now.</summary>
    public List<Finding> FindRegressions()
    {
        if (observed.Silence is { } silence)
        {
            return [new(CheckId.Machine, silence, silence.Type is FailureType.Frozen ? Weight.Doubt : Weight.Evidence)];
        }

        var findings = present.Keys.Union(earlier.Keys).Except(Ignored).Select(Compare).OfType<Finding>().ToList();

        // A container's port is held by its engine, which keeps running when the container has failed.
        if (findings.Exists(finding => finding is { Id.Type: CheckType.Container, Weight: Weight.Evidence or Weight.Unsteady }))
        {
            findings = findings.ConvertAll(finding =>
                finding is { Id.IsPort: true, Weight: Weight.Starting } ? finding with { Weight = Weight.Unsteady } : finding);
        }

        // A DNS server's lookups may come back to it even if they go to another machine, because routers often forward them.
        if (WasDnsServer() && findings.Exists(finding => finding.Weight is Weight.Evidence or Weight.Unsteady))
        {
            findings = findings.ConvertAll(finding =>
            {
                var isOutsideLookup = finding.Id == CheckId.NameResolution && finding.Weight is Weight.Outside;
                return isOutsideLookup ? finding with { Weight = Weight.Doubt } : finding;
            });
        }

        return new AnswerWeighing(earlier, observed, Ignored, IsBusy).Weigh(findings);
    }

    private static Finding FailAnswer(HealthResult old, CheckFailure failure, bool mayBeOutside)
    {
        var isUnclear = mayBeOutside || old.Kind is ProbeKind.Restless;
        return new(old.Id, failure, isUnclear ? Weight.Doubt : Weight.Evidence);
    }

    private static Weight WeighNameResolution(HealthResult now, HealthResult? old)
    {
        if (old?.Run is { } settings && settings != now.Run)
        {
            return Weight.Evidence;
        }

        return now.Kind is ProbeKind.Outside ? Weight.Outside : Weight.Doubt;
    }

    // systemd-resolved listens on loopback in many guests, and only passes queries on.
    private bool WasDnsServer() => earlier.Values.Any(port =>
        port.Id.IsPort && port.Id.Port is DnsPort && !Ignored.Contains(port.Id) && (port.IsPublic || port.Owner != CheckId.Resolver));

    private Finding? Compare(CheckId id)
    {
        var old = earlier.GetValueOrDefault(id);
        if (old is { Passed: false })
        {
            return null;
        }

        var now = present.GetValueOrDefault(id);
        if (now is null || now is { Id.Type: CheckType.Unit, Failure.Type: FailureType.Stopped })
        {
            return old is null ? null : CompareMissing(old);
        }

        if (observed.Units.GetValueOrDefault(id) is { } unit)
        {
            return now.Failure is null ? CompareRunningUnit(unit, old) : CompareFailedUnit(unit, now.Failure, old);
        }

        if (now.Failure is not { } failure)
        {
            return old is null ? null : ComparePassed(old, now);
        }

        if (id.IsDatabase && old is not null)
        {
            return CompareFailedDatabase(old, failure);
        }

        if (id.IsRequest)
        {
            return old is null ? null : FailAnswer(old, failure, mayBeOutside: now.Kind is ProbeKind.Outside);
        }

        return id.Type switch
        {
            CheckType.NameResolution => new(id, failure, WeighNameResolution(now, old)),
            CheckType.ServiceReload => CompareFailedReload(id, failure),
            CheckType.Podman when old is null => new(id, failure, Weight.Doubt), // it wasn't queried before
            CheckType.Storage or CheckType.NetworkPort or CheckType.CorosyncLink or CheckType.GuestDevice when old is null => null,
            CheckType.Storage when hasBooted && id.Name is not "" => new(id, failure, Weight.Starting), // a guest may serve it
            _ => new(id, failure, Weight.Evidence),
        };
    }

    // A port or firewall chain that still exists can have changed for the worse.
    private Finding? ComparePassed(HealthResult old, HealthResult now)
    {
        // A rule may have been removed on purpose, or by a program that manages its own rules.
        if (now.Rules < old.Rules)
        {
            return new(old.Id, FailureType.RulesLost, Weight.Doubt);
        }

        if (!old.Id.IsPort || old.Kind is ProbeKind.Restless)
        {
            return null;
        }

        // A port that wasn't reopened can't have been changed by the update.
        var weight = hasBooted || old.Run != now.Run ? Weight.Evidence : Weight.Doubt;
        if (old.IsPublic && !now.IsPublic)
        {
            return new(old.Id, FailureType.LoopbackOnly, weight);
        }

        return now.HasBacklog && !old.HasBacklog ? new(old.Id, FailureType.NotAccepting, weight) : null;
    }

    private Finding? CompareRunningUnit(UnitState unit, HealthResult? old)
    {
        if (old is null || old.Kind is ProbeKind.Restless || unit.IsOneShot)
        {
            return null;
        }

        var isNew = unit.Age < steadyAfter || unit.IsStarting;
        if (unit.Restarts > 0 && isNew && unit.IsStartedSince(old))
        {
            var keeper = unit.Id.Type is CheckType.Container ? "its engine" : "systemd";
            return new(old.Id, $"it has ended, and {keeper} had to restart it", Weight.Unsteady);
        }

        return unit.IsStarting ? new(old.Id, FailureType.StillStarting, Weight.Starting) : null;
    }

    private Finding? CompareFailedUnit(UnitState unit, CheckFailure failure, HealthResult? old)
    {
        if (unit.IsOneShot && hasBooted && old is null)
        {
            return null;
        }

        if (old is null || unit.IsOneShot || old.Kind is ProbeKind.Restless)
        {
            return new(unit.Id, failure, Weight.Doubt);
        }

        if (unit.AsksForPassword)
        {
            return new(unit.Id, failure, Weight.Password);
        }

        // The old process has given up by itself. A signal would come from inside the machine, or from files replaced under the process.
        var hasGivenUp = !unit.IsStartedSince(old) && unit.Result is not ("signal" or "core-dump");
        return new(unit.Id, failure, hasGivenUp ? Weight.Doubt : Weight.Evidence);
    }

    private Finding CompareFailedDatabase(HealthResult old, CheckFailure failure)
    {
        if (failure.Type is FailureType.StillStarting)
        {
            return new(old.Id, failure, Weight.Starting);
        }

        // Its clients can use up all connections of a server that the update hasn't touched.
        var port = earlier.GetValueOrDefault(old.Id.RequestPort);
        var isSameProcess = port is not null && observed.Processes.Any(process => process.Holds(port));
        return FailAnswer(old, failure, mayBeOutside: isSameProcess);
    }

    private Finding? CompareFailedReload(CheckId id, CheckFailure failure)
    {
        // A service that a boot has started has shown that it can load what is installed.
        var unit = earlier.GetValueOrDefault(id.Subject);
        if (hasBooted || unit is not { Passed: true } || Ignored.Contains(id.Subject))
        {
            return null;
        }

        return new(id, failure, unit.Kind is ProbeKind.OneShot or ProbeKind.Restless ? Weight.Doubt : Weight.Evidence);
    }

    private Finding? CompareMissing(HealthResult old)
    {
        if (old.Id.IsRequest)
        {
            return CompareMissingAnswer(old);
        }

        return old.Id.Type switch
        {
            CheckType.Container => CompareMissingContainer(old),
            CheckType.Unit => CompareMissingUnit(old),
            CheckType.TcpPort or CheckType.UdpPort => CompareMissingPort(old),
            CheckType.Forwarding => new(old.Id, FailureType.Off, Weight.Evidence),
            CheckType.FirewallChain when !observed.IsFirewallKnown => new(old.Id, "the firewall rules can't be listed", Weight.Doubt),
            CheckType.SecondAddress when !hasBooted || observed.Addresses.Any(address => $"{address}" == old.Id.Name) => null,
            CheckType.FirewallChain or CheckType.Address or CheckType.SecondAddress or CheckType.Route when hasBooted =>
                new(old.Id, FailureType.Gone, Weight.Doubt), // it may have been set by hand
            CheckType.NameResolution => null, // its package sources no longer name a host
            CheckType.Podman => null, // no container runs, and each container has its own check
            CheckType.Boot or CheckType.DatabaseFile or CheckType.PendingChange => null,
            _ => new(old.Id, FailureType.Gone, old.Kind is ProbeKind.Outside ? Weight.Outside : Weight.Evidence),
        };
    }

    // If its port or a container is gone, that check reports it.
    private Finding? CompareMissingAnswer(HealthResult old)
    {
        var port = old.Id.RequestPort;
        if ((earlier.ContainsKey(port) && !present.ContainsKey(port)) || HasStoppedContainer())
        {
            return null;
        }

        return FailAnswer(old, new(FailureType.NoAnswer), mayBeOutside: false);
    }

    private Finding? CompareMissingContainer(HealthResult old)
    {
        // One without a restart policy may be a job that its runner has removed. An engine that is down has its own check.
        var container = observed.Units.GetValueOrDefault(old.Id);
        if (old.Kind is ProbeKind.Restless || (container is null && old.Kind is ProbeKind.OnDemand))
        {
            return new(old.Id, FailureType.Gone, Weight.Doubt);
        }

        if (container is null || container.IsEnabled || container.IsStartedSince(old))
        {
            return new(old.Id, FailureType.Gone, Weight.Evidence);
        }

        // A rollback reboots the machine, which wouldn't start it either.
        if (hasBooted || present.GetValueOrDefault(CheckId.Docker)?.Run != earlier.GetValueOrDefault(CheckId.Docker)?.Run)
        {
            return new(old.Id, "it was stopped with its engine, and has no restart policy; start it again", Weight.Doubt);
        }

        // It may be a job that has finished.
        return container.Result is "success" ? null : new(old.Id, FailureType.Gone, Weight.Doubt);
    }

    private Finding? CompareMissingUnit(HealthResult old)
    {
        if (old.IsManual && hasBooted)
        {
            return new(old.Id, FailureType.NotEnabled, Weight.Doubt);
        }

        var unit = observed.Units.GetValueOrDefault(old.Id);
        if (unit is { IsOneShot: true, IsJob: false, IsEnabled: true, IsSkipped: false } && !hasBooted)
        {
            return new(old.Id, FailureType.Gone, Weight.Doubt); // such as a firewall or a tunnel
        }

        if (old.Kind is not null || unit is { IsJob: true } or { IsOneShot: true } || (unit is { IsSkipped: true } && hasBooted))
        {
            return null;
        }

        // Debian's openssh-server leaves its socket closed and its service listening.
        var service = CheckId.Unit(old.Id.Name.Replace(".socket", ".service", StringComparison.Ordinal));
        if (service != old.Id && observed.Units.GetValueOrDefault(service) is { IsRunning: true })
        {
            return null;
        }

        // A package may rename or remove a unit, and a timer may have run out. If a service is missed, so are its ports.
        var ports = earlier.Values.Where(port => port.Owner == old.Id).ToArray();
        if (unit is null && ports is not [] && ports.All(port => present.ContainsKey(port.Id)))
        {
            return null;
        }

        var failure = hasBooted && unit is { HasTriedToStart: false } ? FailureType.NotStarted : FailureType.Gone;
        return new(old.Id, failure, unit is { IsSkipped: false, IsTimer: false } ? Weight.Evidence : Weight.Doubt);
    }

    private Finding? CompareMissingPort(HealthResult old)
    {
        if (old.Kind is ProbeKind.Picked && ListNewPorts(old.Owner).Any(port => port.Kind is ProbeKind.Picked))
        {
            return null;
        }

        // It may belong to a container that was allowed to stop, which the container's own check decides.
        if (old.Kind is not ProbeKind.Restless && (old.Owner == DockerService || old.Owner == DockerProxy) && HasStoppedContainer())
        {
            return null;
        }

        return WeighMissingPort(old) is { } weight ? new(old.Id, FailureType.Gone, weight) : null;
    }

    private Weight? WeighMissingPort(HealthResult old)
    {
        if (old.Kind is ProbeKind.Restless)
        {
            return Weight.Doubt;
        }

        if (old.Owner is not { } owner)
        {
            return Weight.Evidence;
        }

        if (!earlier.TryGetValue(owner, out var unit))
        {
            return observed.Processes.Any(process => process.Name == owner && MayOpen(process, old)) ? Weight.Starting : Weight.Evidence;
        }

        if (Compare(owner) is { } ofOwner)
        {
            return ofOwner.Weight;
        }

        // An idle service that has opened another port instead has finished starting.
        if (present.ContainsKey(owner))
        {
            return !IsBusy && ListNewPorts(owner).Any() ? Weight.Doubt : Weight.Starting;
        }

        // Its unit was allowed to stop, but a fixed port shows that somebody relied on it.
        var isMissed = hasBooted ? unit.Kind is ProbeKind.OnDemand && old.Kind is null : unit.Kind is not null;
        return isMissed ? Weight.Doubt : null;
    }

    // Whether a process with the name of a port's owner can be that port's service, and not another one.
    private bool MayOpen(ProcessState process, HealthResult port)
    {
        if (port.Run is null || process.Holds(port))
        {
            return true;
        }

        if (!hasBooted && !process.IsNewerThan(port))
        {
            return false;
        }

        // A service may open its ports one after another.
        var held = present.Values.Where(other => other.Id.IsPort && process.Holds(other));
        return !held.Any(other => earlier.GetValueOrDefault(other.Id) is { Run: { } run } && run != port.Run);
    }

    private bool HasStoppedContainer() => earlier.Keys.Any(id => id.Type is CheckType.Container && !present.ContainsKey(id));

    private IEnumerable<HealthResult> ListNewPorts(CheckId? owner) =>
        present.Values.Where(port => port.Id.IsPort && port.Owner == owner && !earlier.ContainsKey(port.Id));
}
