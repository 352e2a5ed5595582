using System.Net;
using NannyOrleans.Health.Observations;

namespace NannyOrleans.Health.Reboots;

/// <summary>A process, and where it runs.</summary>
/// <param name="Name">The name of its program.</param>
/// <param name="Place">
/// One of <c>service</c>, <c>user-unit</c>, <c>container</c>, <c>nested</c> (a guest of the machine) and <c>loose</c>.
/// </param>
/// <param name="Service">Its service, or <c>USER/UNIT</c> for a user unit; empty for none.</param>
/// <param name="Role">Its role in that service, as <c>list_service_processes</c> names it, or <c>prompt</c> for an idle shell.</param>
internal sealed record RunningProgram(string Name, string Place, string Service, string Role);

/// <summary>A service that has processes.</summary>
/// <param name="Name">Its name without <c>.service</c>.</param>
/// <param name="IsActive">False while it starts or stops.</param>
/// <param name="Caution">
/// Why it may not come back: <c>password</c>, <c>sealed</c>, <c>cluster</c> or <c>failed-before</c>; else empty.
/// </param>
/// <param name="Defect">Why it would not start: <c>unit</c>, <c>program</c> or <c>configuration</c>; else empty.</param>
internal sealed record RunningService(string Name, bool IsActive, string Caution, string Defect);

/// <summary>A Docker or Podman container with its restart policy.</summary>
/// <param name="Engine"><c>docker</c> or <c>podman</c>.</param>
/// <param name="Name">Its name in the engine.</param>
/// <param name="State">Its state in the engine.</param>
/// <param name="Policy">Its restart policy, or <c>swarm</c> for a replica of a Swarm service.</param>
/// <param name="Unit">The systemd unit that its label names; empty for none.</param>
internal sealed record EngineContainer(string Engine, string Name, string State, string Policy, string Unit)
{
    public bool IsStopped => State is "exited" or "created" or "dead" or "stopped";
}

/// <summary>The facts that <c>observe-reboot.sh</c> adds to an observation.</summary>
internal sealed class RebootFacts(FactSheet facts)
{
    public RunningProgram[] Programs { get; } =
        [.. facts.Find("@program").Where(row => row.Length is 4).Select(row => new RunningProgram(row[0], row[1], row[2], row[3]))];

    public RunningService[] Services { get; } =
        [.. facts.Find("@service").Where(row => row.Length is 4)
            .Select(row => new RunningService(row[0], row[1] is "active", row[2], row[3]))];

    public EngineContainer[] Containers { get; } =
        [.. facts.Find("@policy").Where(row => row.Length is 5).Select(row => new EngineContainer(row[0], row[1], row[2], row[3], row[4]))];

    /// <summary>The services that a boot starts, named without <c>.service</c>.</summary>
    public HashSet<string> StartedAtBoot { get; } = facts.FindNames("@boot-starts");

    /// <summary>The container engines that start their containers at boot.</summary>
    public HashSet<string> EnginesAtBoot { get; } = facts.FindNames("@engine-at-boot");

    /// <summary>The owner's patterns from <c>/etc/nanny-restart</c>.</summary>
    public HashSet<string> ClearedByOwner { get; } = facts.FindNames("@cleared");

    /// <summary>The programs that supervisord starts automatically and that are stopped now.</summary>
    public HashSet<string> StoppedPrograms { get; } = facts.FindNames("@stopped-program");

    /// <summary>The services of OpenRC's default runlevel that are not started.</summary>
    public HashSet<string> StoppedServices { get; } = facts.FindNames("@stopped-service");

    /// <summary>The encrypted disks that only a passphrase unlocks.</summary>
    public HashSet<string> LockedDisks { get; } = facts.FindNames("@locked-disk");

    /// <summary>The addresses that the network configuration or a command at boot names, in their usual spelling.</summary>
    public HashSet<string> SavedAddresses { get; } =
        [.. facts.FindNames("@saved-address").Select(text => IPAddress.TryParse(text, out var address) ? $"{address}" : text)];

    public bool HasLockedDataset => facts.Has("@locked-dataset");

    /// <summary>True when dockerd runs, and its usual socket or client is missing.</summary>
    public bool HasUnreadEngine => facts.Has("@engine-unread");

    public bool IsBackupServerBusy => facts.Has("@backup-server-busy");

    /// <summary>True when firewall or NAT rules are loaded, and no file that a boot reads mentions such rules.</summary>
    public bool HasUnsavedRules
    {
        get
        {
            var loaded = facts.FindNames("@boot-loads");
            var hasNat = facts.Find("@firewall").Any(row => row is [_, _, "nat"]);
            return (facts.Has("@firewall") && !loaded.Contains("firewall")) || (hasNat && !loaded.Contains("nat"));
        }
    }
}
