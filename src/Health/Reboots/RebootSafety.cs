using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Health.Reboots;

/// <summary>A reason not to reboot a machine unattended.</summary>
/// <param name="NeedsPerson">True when only a person can reboot the machine; false when the obstacle may be gone at the next try.</param>
/// <param name="Message">What is in the way, and what to do about it.</param>
public sealed record RebootObstacle(bool NeedsPerson, string Message)
{
    /// <summary>What is in the way without the advice, for the middle of a sentence.</summary>
    public string Cause => Message.Split(". ")[0].TrimEnd('.');
}

/// <summary>Decides whether a boot would start what is running now, and nothing else.</summary>
public sealed class RebootSafety
{
    private const string Override = "or add its name to /etc/nanny-restart";

    // The same lists as own_services in services.sh, and sealed_programs and voting_programs in service-kinds.sh.
    private static readonly string[] OwnServices = ["nannyagent*", "nanny-*", "nannyorleans*", "qemu-guest-agent", "qemu-ga"];
    private static readonly string[] SealedPrograms = ["vault", "openbao", "bao"];
    private static readonly string[] VotingPrograms =
        ["patroni*", "etcd", "consul", "nomad", "zookeeper", "garb*", "*-sentinel", "repmgrd", "pgautofailover", "pg_autoctl"];

    private static readonly string[] Servers = ["nanny-api", "nanny-silo"];

    // Every program that these run is somebody's work.
    private static readonly string[] JobRunners =
    [
        "cron", "crond", "cronie", "dcron", "fcron", "atd", "anacron", "qemu-guest-agent", "qemu-ga", "ssh", "sshd", "dropbear",
        "*getty*",
    ];

    private static readonly string[] ClusterServices =
        ["corosync*", "pacemaker*", "ceph*", "pve-cluster", "k3s*", "k0s*", "rke2*", "kubelet", "snap.microk8s.*", "glusterd"];

    // These only carry a login.
    private static readonly string[] LoginPrograms =
    [
        "sshd", "sshd-session", "sshd-auth", "dropbear", "mosh-server", "login", "*getty", "su", "sudo", "doas", "tmux*", "screen",
        "SCREEN", "systemd", "(sd-pam)", "ssh-agent", "gpg-agent", "dbus-daemon", "dbus-broker*",
    ];

    private readonly MachineObservation observed;
    private readonly RebootFacts facts;
    private readonly RestartCheck order;

    private RebootSafety(FactSheet sheet, RestartCheck order)
    {
        observed = ObservationReader.Read(sheet, []);
        facts = new RebootFacts(sheet);
        this.order = order;
    }

    /// <summary>Lists what a reboot would lose, interrupt or start.</summary>
    /// <param name="sheet">The output of <c>observe-reboot.sh</c>.</param>
    /// <param name="order">The owner's settings.</param>
    public static RebootObstacle[] FindObstacles(FactSheet sheet, RestartCheck order)
    {
        var safety = new RebootSafety(sheet, order);
        RebootObstacle?[] all =
        [
            .. safety.facts.Programs.Select(safety.CheckProgram),
            .. safety.facts.Services.Select(safety.CheckService),
            .. safety.observed.Units.Values.Select(safety.CheckUnit),
            .. safety.facts.Containers.Select(safety.CheckContainer),
            .. safety.CheckMachine(),
        ];
        return [.. all.OfType<RebootObstacle>().Distinct()];
    }

    private static RebootObstacle Refuse(string message) => new(NeedsPerson: true, PlainText.Of(message, 300));

    private static RebootObstacle Postpone(string message) => new(NeedsPerson: false, PlainText.Of(message, 300));

    private static RebootObstacle PostponeForStopped(string name) =>
        Postpone($"{name} is enabled but not running, so a reboot would start it. Start or disable it, {Override}.");

    private static RebootObstacle? CheckProgramInContainer(string program)
    {
        if (ServiceNames.Match(program, SealedPrograms))
        {
            return Refuse(
                $"A container runs {program}, which must be unlocked after each start. Reboot the machine yourself, and unlock it.");
        }

        if (ServiceNames.Match(program, VotingPrograms))
        {
            return Refuse($"A container runs {program}, which may be a member of a cluster. Reboot its machines yourself, one at a time.");
        }

        return null;
    }

    private static string? DescribeRisk(RunningService service) => (service.Caution, service.Defect) switch
    {
        ("password", _) => $"{service.Name} needs a passphrase when it starts. Reboot the machine yourself, and enter it.",
        ("sealed", _) => $"{service.Name} must be unlocked after each start. Reboot the machine yourself, and unlock it.",
        ("cluster", _) => $"{service.Name} may be a member of a cluster. Reboot the machines of that cluster yourself, one at a time.",
        (not "", _) => $"{service.Name} did not start by itself after an earlier reboot. Reboot the machine yourself.",
        (_, "unit") => $"{service.Name} would not start again: its unit is masked, gone or faulty. Fix that, and restart it.",
        (_, "program") => $"{service.Name} would not start again: its program is gone. Fix that, and restart it.",
        (_, not "") => $"{service.Name} would not start again: its configuration fails its own test. Fix that, and restart it.",
        _ => null,
    };

    private bool IsCleared(string name) => ServiceNames.Match(name, facts.ClearedByOwner);

    private RebootObstacle? CheckProgram(RunningProgram program)
    {
        if (!order.AllowsServer && ServiceNames.Match(program.Name, Servers))
        {
            return Refuse("The NannyOrleans server runs in it. Reboot it yourself, or turn on reboot_server in the schedule.");
        }

        if (IsCleared(program.Name))
        {
            return null;
        }

        if (program.Place is "nested")
        {
            return Refuse("It runs containers or VMs of its own, which may not start again. Reboot it yourself.");
        }

        if (program.Place is "container")
        {
            return CheckProgramInContainer(program.Name);
        }

        if (program.Service is "nanny-backup")
        {
            return Postpone("The NannyOrleans server is being backed up.");
        }

        // A login that only waits at its prompt loses nothing.
        if (IsStartedAgain(program) || program.Role is "prompt" || ServiceNames.Match(program.Name, LoginPrograms))
        {
            return null;
        }

        return Postpone($"The program {program.Name} runs there, and would not start again by itself. Let it finish, {Override}.");
    }

    // Whether the program is a part of its service. CheckService judges the service itself.
    private bool IsStartedAgain(RunningProgram program)
    {
        if (program.Place is "user-unit")
        {
            // Only the units of users with lingering are observed.
            return observed.Units.GetValueOrDefault(CheckId.Unit(program.Service)) is { IsEnabled: true, IsJob: false };
        }

        if (program.Place is not "service" || program.Role is "apart")
        {
            return false;
        }

        // Without a role, it has started since the roles were listed.
        if (program.Role is "first" or "" || IsCleared(program.Service))
        {
            return true;
        }

        if (ServiceNames.Match(program.Service, JobRunners))
        {
            return false;
        }

        return program.Role is not "supervised" || FixedServices.Has(program.Service);
    }

    private RebootObstacle? CheckService(RunningService service)
    {
        var name = service.Name;
        var isNeverRestarted = ServiceNames.Match(name, order.Never);
        var isOurs = ServiceNames.Match(name, OwnServices) && !(isNeverRestarted && ServiceNames.Match(name, Servers));
        if (name is "systemd" || isOurs)
        {
            return null;
        }

        if (isNeverRestarted)
        {
            return Refuse($"Your settings say never to restart {name}. Reboot the machine yourself.");
        }

        if (ServiceNames.IsStartedBySystem(name))
        {
            return null;
        }

        if (facts.IsBackupServerBusy && name.StartsWith("proxmox-backup", StringComparison.Ordinal))
        {
            return Postpone("Its Backup Server has running tasks.");
        }

        if (ServiceNames.Match(name, ClusterServices))
        {
            return Refuse($"With {name} it is a member of a cluster. Reboot the members yourself, one at a time.");
        }

        if (!service.IsActive || !(facts.StartedAtBoot.Contains(name) || IsCleared(name)))
        {
            return Postpone($"{name} runs there, and may be a job. If it is a service, enable it, so that it starts at boot.");
        }

        return DescribeRisk(service) is { } risk ? Refuse(risk) : null;
    }

    // Units without a process: firewalls, tunnels, sockets and timers, and services that aren't running.
    private RebootObstacle? CheckUnit(UnitState unit)
    {
        var name = unit.Id.Service ?? unit.Id.Name;
        if (!unit.IsUnderOwnersControl || IsCleared(name) || Array.Exists(facts.Services, service => service.Name == name))
        {
            return null;
        }

        if (unit is { IsManual: true, IsRunning: true, IsJob: false })
        {
            return Postpone($"{name} is active but not enabled, so a reboot would lose it. Enable it, {Override}.");
        }

        // A service that already failed during the last boot shows what a boot does.
        var isDown = unit.IsStopped || unit is { HasFailed: true, IsOneShot: false, IsEnabled: true, WasStartedByBoot: false };
        var isStoppedTimer = unit is { IsTimer: true, IsEnabled: true, HasTriedToStart: true, State: "inactive" };
        var startsAtBoot = facts.StartedAtBoot.Contains(name) || unit.Id.IsUserUnit;
        return (isDown && startsAtBoot) || isStoppedTimer ? PostponeForStopped(name) : null;
    }

    private RebootObstacle? CheckContainer(EngineContainer container)
    {
        // podman-compose names a unit in each container, even if that unit was never created.
        var hasKeeper =
            container.Policy is "swarm" || observed.Units.GetValueOrDefault(CheckId.Unit(container.Unit)) is { IsRunning: true };
        if (hasKeeper || IsCleared(container.Name))
        {
            return null;
        }

        var startsEngine = facts.EnginesAtBoot.Contains(container.Engine);
        if (container.IsStopped)
        {
            var wouldStart = startsEngine && container is { Policy: "always", State: not "created" };
            var message = $"The container {container.Name} is stopped, and a reboot would start it. Start or remove it, {Override}.";
            return wouldStart ? Postpone(message) : null;
        }

        // on-failure starts no container after a boot.
        if (container is not ({ Policy: "always" } or { Engine: "docker", Policy: "unless-stopped" }))
        {
            return Postpone($"The container {container.Name} runs there, and has no restart policy that starts it at boot.");
        }

        var unit = container.Engine is "docker" ? "docker.service" : "podman-restart.service";
        return startsEngine ? null : Postpone($"The container {container.Name} would not start again, because {unit} is not enabled.");
    }

    private IEnumerable<RebootObstacle> CheckMachine()
    {
        if (facts.HasUnreadEngine
            || observed.Results.Any(result => result is { Id.Type: CheckType.Docker or CheckType.Podman, Passed: false }))
        {
            yield return Postpone("It is not known which containers run there, because their engine does not answer.");
        }

        foreach (var service in facts.StoppedServices.Where(service => !IsCleared(service)))
        {
            yield return PostponeForStopped(service);
        }

        foreach (var program in facts.StoppedPrograms.Where(program => !IsCleared(program)))
        {
            yield return Postpone($"{program} is stopped in supervisord, and a reboot would start it. Start it, {Override}.");
        }

        if (facts.HasUnsavedRules && !IsCleared("firewall"))
        {
            yield return Postpone(
                "It has firewall or NAT rules that nothing loads at boot. Save them, or add firewall to /etc/nanny-restart.");
        }

        var addresses = observed.Results.Where(result => result.Id.Type is CheckType.SecondAddress).Select(result => result.Id.Name);
        foreach (var address in addresses.Except(facts.SavedAddresses).Where(address => !IsCleared(address)))
        {
            yield return Postpone(
                $"A reboot would lose the address {address}. Add it to the network configuration, or to /etc/nanny-restart.");
        }

        foreach (var disk in facts.LockedDisks.Where(disk => !IsCleared(disk)))
        {
            yield return Refuse($"The disk {disk} needs a passphrase at each boot. Reboot the machine yourself, and enter it.");
        }

        if (facts.HasLockedDataset)
        {
            yield return Refuse("A ZFS dataset needs a passphrase after each boot. Reboot the machine yourself, and enter it.");
        }

        if (observed.Results.Any(result => result is { Id.Type: CheckType.Packages, Passed: false }))
        {
            yield return Postpone("Packages are half installed.");
        }
    }
}
