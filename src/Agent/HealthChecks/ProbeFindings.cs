using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>What a probe that is worse says about the update.</summary>
internal enum Weight
{
    /// <summary>It speaks against the update.</summary>
    Evidence,

    /// <summary>systemd has restarted the unit, and it has not run for long since. Once is no evidence; again and again is.</summary>
    Unsteady,

    /// <summary>Its service runs, and may only need time.</summary>
    Starting,

    /// <summary>It may have happened without the update.</summary>
    Doubt,

    /// <summary>Another machine may be the cause, also of all else that fails.</summary>
    Outside,

    /// <summary>The unit needs a person for its start, also for the one after a rollback. That may be the cause of all else.</summary>
    Password,
}

/// <summary>A probe that is worse than before.</summary>
internal sealed record Finding(ProbeResult Probe, Weight Weight);

/// <summary>Compares a look at a guest with the probes before its update.</summary>
/// <param name="before">The probes before.</param>
/// <param name="look">The look.</param>
/// <param name="booted">True when the guest has booted in between.</param>
/// <param name="steadyAfter">How long a unit that systemd has restarted must have run.</param>
internal sealed class ProbeFindings(IReadOnlyList<ProbeResult> before, GuestLook look, bool booted, TimeSpan steadyAfter)
{
    public const string Gone = ProbeResult.Gone;

    private const string Resolver = "unit systemd-resolved.service";

    private readonly Dictionary<string, ProbeResult> earlier = ByName(before);
    private readonly Dictionary<string, ProbeResult> present = ByName(look.Probes);

    /// <summary>True when the guest's processes work as they do while a program starts or converts its data.</summary>
    public bool IsBusy { get; init; }

    /// <summary>The names of the probes that do not count. They say nothing about another one either.</summary>
    public IReadOnlyList<string> Ignored { get; init; } = [];

    /// <summary>Lists what is worse. What failed before is not.</summary>
    public List<Finding> All()
    {
        if (look.Probes is [{ Name: ProbeResult.Guest, Problem: not null } silent])
        {
            return [new(silent, silent.Problem == GuestExec.Frozen.Text ? Weight.Doubt : Weight.Evidence)];
        }

        var findings = new List<Finding>();
        foreach (var name in present.Keys.Union(earlier.Keys).Except(Ignored))
        {
            if (Of(name) is { } finding)
            {
                findings.Add(finding);
            }
        }

        // The process that holds a container's port is its engine's, and goes on running.
        if (findings.Exists(finding => GuestLook.IsContainer(finding.Probe) && finding.Weight is Weight.Evidence or Weight.Unsteady))
        {
            findings = findings.ConvertAll(finding => IsLatePort(finding) ? finding with { Weight = Weight.Unsteady } : finding);
        }

        var others = findings.FindAll(finding => !IsOfAnswer(finding.Probe));
        return findings.ConvertAll(finding => IsOfAnswer(finding.Probe) ? WeighAnswer(finding, others) : finding);
    }

    /// <summary>True for a failure that a service which is starting causes just as one that is broken does.</summary>
    public static bool IsOfAnswer(ProbeResult failed) => AnswerProbes.IsAnswer(failed) || IsUnavailable(failed.Problem);

    /// <summary>Says why the findings are no reason to go back; null when they are one, or there are none.</summary>
    public static string? Doubt(IReadOnlyList<Finding> findings)
    {
        if (findings.Any(finding => finding.Weight is Weight.Password))
        {
            return "a service waits for a password, and would do so after a rollback too; restart it in a terminal of the guest";
        }

        if (findings.Any(finding => finding.Weight is Weight.Outside) && findings.All(finding => finding.Probe.Name is not Resolver))
        {
            return "the cause may be outside the guest, such as a name server or DHCP server that does not answer";
        }

        if (findings.Any(finding => finding.Weight is Weight.Starting))
        {
            return "the service runs and may still be starting; raise tries in its protection to wait longer";
        }

        if (findings is [] || findings.Any(finding => finding.Weight is Weight.Evidence or Weight.Unsteady))
        {
            return null;
        }

        return "nothing shows that the update is the cause";
    }

    private static Dictionary<string, ProbeResult> ByName(IReadOnlyList<ProbeResult> probes) =>
        probes.DistinctBy(probe => probe.Name).ToDictionary(probe => probe.Name);

    private static bool IsUnavailable(string? problem) => problem is "status 502" or "status 503" or "status 504";

    private static bool IsLatePort(Finding finding) => GuestLook.IsPort(finding.Probe) && finding.Weight is Weight.Starting;

    private static Finding Found(ProbeResult probe, string problem, Weight weight) => new(new(probe.Name, problem), weight);

    // A bad answer does not say why. The rest of the guest does.
    private Finding WeighAnswer(Finding answer, List<Finding> others)
    {
        if (answer.Weight is not Weight.Evidence)
        {
            return answer;
        }

        var units = look.Units.Values.Where(unit => !Ignored.Contains(unit.Name)).ToList();
        if (units.Exists(unit => unit.AsksForPassword && earlier.GetValueOrDefault(unit.Name)?.Problem is null))
        {
            return answer with { Weight = Weight.Password };
        }

        if (others.Exists(other => other.Weight is Weight.Evidence))
        {
            return answer;
        }

        if (others.Exists(other => other.Weight is Weight.Unsteady))
        {
            return answer with { Weight = Weight.Unsteady };
        }

        var isClosedInside = AnswerProbes.IsAnswer(answer.Probe) && AnswerProbes.IsClosedInside(earlier[answer.Probe.Name], look);
        if (IsBusy || isClosedInside || units.Exists(IsStartingAnew))
        {
            return answer with { Weight = Weight.Starting };
        }

        return others.Exists(HasEndedForUnclearReason) ? answer with { Weight = Weight.Doubt } : answer;
    }

    // A one-shot unit counts, since it may be a migration. A timer's job does not.
    private bool IsStartingAnew(UnitSeen unit) =>
        unit.IsStarting
        && !unit.TriggeredBy.Contains(".timer", StringComparison.Ordinal)
        && earlier.GetValueOrDefault(unit.Name)?.Kind is not ProbeKind.Restless;

    private bool HasEndedForUnclearReason(Finding finding) =>
        finding.Weight is Weight.Doubt
        && earlier.ContainsKey(finding.Probe.Name)
        && look.Units.GetValueOrDefault(finding.Probe.Name) is { IsOneShot: false, IsTimer: false };

    private Finding? Of(string name)
    {
        var old = earlier.GetValueOrDefault(name);
        if (old is { Problem: not null })
        {
            return null;
        }

        if (present.GetValueOrDefault(name) is not { } now)
        {
            return Missing(old!);
        }

        if (look.Units.GetValueOrDefault(name) is { } unit)
        {
            return now.Problem is null ? Running(unit, old) : Failed(unit, now, old);
        }

        if (now.Problem is not { } problem)
        {
            return null;
        }

        if (name is ProbeScript.Dns)
        {
            return Found(now, problem, WeightOfDns(now, old));
        }

        if (name is ProbeScript.Podman && old is null)
        {
            return Found(now, problem, Weight.Doubt); // it was not asked before
        }

        if (AnswerProbes.IsAnswer(now))
        {
            return old is null ? null : BadAnswer(old, problem, mayBeOutside: now.Kind is ProbeKind.Outside);
        }

        return Found(now, problem, Weight.Evidence);
    }

    private static Finding BadAnswer(ProbeResult old, string problem, bool mayBeOutside)
    {
        var isUnclear = mayBeOutside || old.Kind is ProbeKind.Restless;
        return Found(old, problem, isUnclear ? Weight.Doubt : Weight.Evidence);
    }

    private static Weight WeightOfDns(ProbeResult now, ProbeResult? old)
    {
        if (old?.Run is { } settings && settings != now.Run)
        {
            return Weight.Evidence;
        }

        return now.Kind is ProbeKind.Outside ? Weight.Outside : Weight.Doubt;
    }

    private Finding? Running(UnitSeen unit, ProbeResult? old)
    {
        if (old is null || old.Kind is ProbeKind.Restless || unit.IsOneShot)
        {
            return null;
        }

        var isNew = unit.Age < steadyAfter || unit.IsStarting;
        if (unit.Restarts > 0 && isNew && unit.IsStartedSince(old))
        {
            var keeper = unit.IsContainer ? "its engine" : "systemd";
            return Found(old, $"it has ended, and {keeper} had to restart it", Weight.Unsteady);
        }

        return unit.IsStarting ? Found(old, "it is still starting", Weight.Starting) : null;
    }

    private Finding? Failed(UnitSeen unit, ProbeResult now, ProbeResult? old)
    {
        if (unit.IsOneShot && booted && old is null)
        {
            return null;
        }

        if (old is null || unit.IsOneShot || old.Kind is ProbeKind.Restless)
        {
            return Found(now, now.Problem!, Weight.Doubt);
        }

        if (unit.AsksForPassword)
        {
            return Found(now, now.Problem!, Weight.Password);
        }

        // The old process has given up by itself. A signal comes from within the guest, or from files that were replaced under it.
        var endedByItself = !unit.IsStartedSince(old) && unit.Result is not ("signal" or "core-dump");
        return Found(now, now.Problem!, endedByItself ? Weight.Doubt : Weight.Evidence);
    }

    private Finding? Missing(ProbeResult old)
    {
        if (GuestLook.IsContainer(old))
        {
            var engine = present.GetValueOrDefault(ProbeScript.Docker);
            var isEngineNew = booted || engine?.Run != earlier.GetValueOrDefault(ProbeScript.Docker)?.Run;
            return EngineContainers.Stopped(old, look.Units.GetValueOrDefault(old.Name), isEngineNew);
        }

        if (GuestLook.IsUnit(old))
        {
            return MissingUnit(old);
        }

        if (GuestLook.IsPort(old))
        {
            return MissingPort(old);
        }

        if (AnswerProbes.IsAnswer(old))
        {
            return MissingAnswer(old);
        }

        if (old.Name is ProbeScript.Forwarding or ProbeScript.Forwarding6)
        {
            return Found(old, "it is off", Weight.Evidence);
        }

        if (old.Name is ProbeScript.Dns)
        {
            return null; // its sources name no host any more
        }

        if (old.Name is ProbeScript.Podman)
        {
            return null; // no container runs; each one's own probe says whether it should
        }

        return Found(old, Gone, old.Kind is ProbeKind.Outside ? Weight.Outside : Weight.Evidence);
    }

    // Where its port or a container is gone, that probe is the one to say so.
    private Finding? MissingAnswer(ProbeResult old)
    {
        var port = AnswerProbes.PortOf(old);
        if ((earlier.ContainsKey(port) && !present.ContainsKey(port)) || HasStoppedContainer())
        {
            return null;
        }

        return BadAnswer(old, AnswerProbes.NoAnswer, mayBeOutside: false);
    }

    private Finding? MissingUnit(ProbeResult old)
    {
        var unit = look.Units.GetValueOrDefault(old.Name);
        if (unit is { IsOneShot: true, IsJob: false, IsEnabled: true, IsSkipped: false } && !booted)
        {
            return Found(old, Gone, Weight.Doubt); // such as a firewall or a tunnel
        }

        if (old.Kind is not null || unit is { IsJob: true } or { IsOneShot: true })
        {
            return null;
        }

        if (unit is { IsSkipped: true } && booted)
        {
            return null;
        }

        // Debian's openssh-server leaves its socket closed and its service listening.
        var service = old.Name.Replace(".socket", ".service", StringComparison.Ordinal);
        if (service != old.Name && look.Units.GetValueOrDefault(service) is { Runs: true })
        {
            return null;
        }

        // A package may rename or drop a unit, and a timer may have run out. If a service is missed, so are its ports.
        var ports = earlier.Values.Where(probe => probe.Owner == old.Name).ToArray();
        if (unit is null && ports is not [] && ports.All(port => present.ContainsKey(port.Name)))
        {
            return null;
        }

        var isStopped = unit is { IsSkipped: false, IsTimer: false };
        return Found(old, Gone, isStopped ? Weight.Evidence : Weight.Doubt);
    }

    private Finding? MissingPort(ProbeResult old)
    {
        if (old.Kind is ProbeKind.Picked && present.Values.Any(port => IsPickedInstead(port, old)))
        {
            return null;
        }

        if (old.Kind is ProbeKind.Restless)
        {
            return Found(old, Gone, Weight.Doubt);
        }

        // It may be the port of a container that has stopped or ended as it may. That container's probe is the one to say so.
        if (old.Owner is "unit docker.service" or "process docker-proxy" && HasStoppedContainer())
        {
            return null;
        }

        if (old.Owner is not { } owner)
        {
            return Found(old, Gone, Weight.Evidence);
        }

        if (earlier.GetValueOrDefault(owner) is not { } unit)
        {
            var mayBeStarting = look.Processes.Any(process => process.Name == owner && MayOpen(process, old));
            return Found(old, Gone, mayBeStarting ? Weight.Starting : Weight.Evidence);
        }

        if (Of(owner) is { } ofOwner)
        {
            return Found(old, Gone, ofOwner.Weight);
        }

        if (present.ContainsKey(owner))
        {
            return Found(old, Gone, Weight.Starting);
        }

        // Its unit has ended as it may, and nothing starts such a unit at a boot.
        return booted || unit.Kind is null ? null : Found(old, Gone, Weight.Doubt);
    }

    // Whether a process with the name of a port's owner can be that port's service, and not another one.
    private bool MayOpen(ProcessSeen process, ProbeResult port)
    {
        if (port.Run is null || process.Holds(port))
        {
            return true;
        }

        if (!booted && !process.IsNewerThan(port))
        {
            return false;
        }

        // A service may open its ports one after the other.
        var held = present.Values.Where(other => GuestLook.IsPort(other) && process.Holds(other));
        return !held.Any(other => earlier.GetValueOrDefault(other.Name) is { Run: { } run } && run != port.Run);
    }

    private bool HasStoppedContainer() => earlier.Values.Any(probe => GuestLook.IsContainer(probe) && !present.ContainsKey(probe.Name));

    private bool IsPickedInstead(ProbeResult port, ProbeResult old) =>
        port.Kind is ProbeKind.Picked && port.Owner == old.Owner && !earlier.ContainsKey(port.Name);
}
