using System.Net;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Protections;
using NannyOrleans.Readers;

namespace NannyOrleans.Health.Isolations;

/// <summary>
/// Decides from a guest's health checks and the facts of <c>observe-isolation.sh</c> whether isolating it harms nobody, and whether its
/// snapshot then has everything that an update can change.
/// </summary>
public sealed class IsolationSafety(IReadOnlyList<HealthResult> checks, FactSheet facts)
{
    // Their clients can't wait, and most of them aren't guests, so the dependencies between guests don't show them.
    private static readonly (CheckId Port, string Role)[] SharedServices =
    [
        (CheckId.UdpPort(53), "a DNS server"), (CheckId.UdpPort(67), "a DHCP server"), (CheckId.TcpPort(445), "a file server"),
        (CheckId.TcpPort(2049), "an NFS server"), (CheckId.TcpPort(3260), "an iSCSI target"), (CheckId.TcpPort(8007), "a Backup Server"),
    ];

    // These only use raw sockets to get an address or to announce the link.
    private static readonly string[] NetworkManagers = ["dhclient", "dhcpcd", "udhcpc", "systemd-network*", "NetworkManager", "lldpd"];

    // Syslog, SNMP traps, flow exports and metrics. Their senders never learn that a message was dropped.
    private static readonly int[] OneWayUdpPorts =
        [162, 514, 1514, 2003, 2055, 4739, 5140, 5514, 6343, 8089, 8094, 8125, 9995, 12201, 25826];

    private static readonly string[] SyslogServers = ["rsyslog*", "syslog*"];

    private static readonly string[] DatabaseServers = ["postgres*", "mysql*", "mariadb*", "mongod*", "redis*", "valkey*", "keydb*"];

    // These have no clients' data.
    private static readonly string[] NeedNoStop =
        ["ssh", "sshd", "dropbear", "cron", "crond", "cronie", "atd", "anacron", "polkit", "rsyslog"];

    /// <summary>The services that are stopped for the snapshot, so that it has what they only had in memory.</summary>
    public string[] Services => [.. ListServices().Except(Databases)];

    /// <summary>The database servers, which are stopped after those. A snapshot of a running one would be the image of a crash.</summary>
    public string[] Databases => [.. ListServices().Where(name => ServiceNames.Match(name, DatabaseServers))];

    /// <summary>The containers that are stopped, as <c>ENGINE:ID</c>. One that a unit runs is stopped with that unit.</summary>
    public string[] Containers =>
        [.. ListContainers().Where(container => !IsRunByService(container)).Select(container => $"{container.Engine}:{container.Id}")];

    /// <summary>The control group of commands from the host, as seen inside a container; null when it has no group of its own.</summary>
    public string? UpdateGroup => facts.FindNames("@own-group").FirstOrDefault(group => group is not "/" && group != InitGroup);

    /// <summary>The control group of the container's init, as seen inside it.</summary>
    public string? InitGroup => facts.FindNames("@init-group").FirstOrDefault();

    /// <summary>Says why the guest has to be updated live; null when it may be isolated.</summary>
    /// <param name="uplinks">The interfaces that the filter covers.</param>
    /// <param name="runsCommand">True for a helper script or an update command, which downloads while it runs.</param>
    public string? FindObstacle(IReadOnlyList<string> uplinks, bool runsCommand)
    {
        var obstacle = FindOtherUsers(uplinks) ?? FindEscapingState() ?? FindUnsavedMemory() ?? FindBypass(uplinks);
        if (obstacle is null && runsCommand && facts.Has("@engine"))
        {
            obstacle = "its update command may download images through its container engine, which would be cut off too";
        }

        return obstacle is null ? null : PlainText.Of(obstacle, 400);
    }

    /// <summary>Says which of these applications would have its own downloads refused by the filter; null if none is known to.</summary>
    public static string? FindEscapingCommand(IEnumerable<ApplicationOrder> applications)
    {
        foreach (var application in applications)
        {
            var command = application.Script?.SessionCommand ?? SessionCommands.Find(application.UpdateCommand ?? string.Empty);
            if (command is not null)
            {
                return $"the update of {application.Name} runs {PlainText.Of(command, 20)}, whose downloads would be cut off too";
            }
        }

        return null;
    }

    private static bool IsLocal(string host, HashSet<string> ownNames, bool isOfContainer)
    {
        if (host is "localhost" || ownNames.Contains(host))
        {
            return true;
        }

        // Containers reach each other by the names of their services.
        return isOfContainer && !IPAddress.TryParse(host, out _) && (!host.Contains('.') || host is "host.docker.internal");
    }

    private static bool IsOfSystem(string service) =>
        FixedServices.Has(service) || ServiceNames.IsStartedBySystem(service) || ServiceNames.Match(service, NeedNoStop);

    // A syslog server also has a port that the kernel has picked, if it forwards its own messages.
    private static bool IsOneWayReceiver(HealthResult check)
    {
        if (check.Id.Type is not CheckType.UdpPort || !check.IsPublic)
        {
            return false;
        }

        var isSyslog = check.Kind is not ProbeKind.Picked && ServiceNames.Match(check.Owner?.Name ?? string.Empty, SyslogServers);
        return isSyslog || OneWayUdpPorts.Any(port => check.Id == CheckId.UdpPort(port));
    }

    private IEnumerable<string> ListServices() => checks.Where(check => check is { Passed: true, Kind: not ProbeKind.OneShot })
        .Select(check => check.Id.Service).OfType<string>()
        .Where(name => !IsOfSystem(name));

    private string? FindOtherUsers(IReadOnlyList<string> uplinks)
    {
        foreach (var (port, role) in SharedServices)
        {
            if (checks.Any(check => check.Id == port && check.IsPublic))
            {
                return $"it is {role}";
            }
        }

        if (checks.FirstOrDefault(IsOneWayReceiver) is { } receiver)
        {
            return $"it receives messages on UDP port {receiver.Id.Port}, which are never sent again";
        }

        // A container engine turns forwarding on by itself, so with one, only a second interface or the owner's own setting shows a router.
        var isOnlyForEngine = facts.Has("@engine") && uplinks.Count <= 1 && !facts.Has("@forwarding-configured");
        if (checks.Any(check => check.Id.Type is CheckType.Forwarding) && !isOnlyForEngine)
        {
            return "it forwards the traffic of other machines";
        }

        return facts.FindNames("@tunnel").FirstOrDefault() is { } tunnel ? $"it runs a tunnel ({tunnel})" : null;
    }

    private string? FindEscapingState()
    {
        if (facts.FindNames("@share").FirstOrDefault() is { } share)
        {
            return $"its snapshot doesn't include the share {share}";
        }

        if (facts.FindNames("@device").FirstOrDefault() is { } device)
        {
            return $"its snapshot doesn't include the state of the device {device}";
        }

        var ownNames = facts.FindNames("@own-name");
        var database = facts.Find("@database-host")
            .FirstOrDefault(row => row.Length is 2 && !IsLocal(row[0], ownNames, row[1] is "container"));
        return database is null ? null : $"it uses a database on {database[0]}";
    }

    private string? FindUnsavedMemory()
    {
        if (facts.FindNames("@unsaved").FirstOrDefault() is { } program)
        {
            return $"{program} may keep its data only in memory";
        }

        if (checks.FirstOrDefault(check => check is { Id.IsUserUnit: true, Passed: true }) is { } unit)
        {
            return $"the user service {unit.Id.Name} can't be restarted to save its data";
        }

        // Stopping and starting such a unit would run the owner's boot script again.
        var unstopped = facts.FindNames("@unsupervised").Except(ListServices());
        if (unstopped.FirstOrDefault(name => name is "rc-local" || !IsOfSystem(name)) is { } starter)
        {
            return $"{starter}.service has left a program running that can't be restarted to save its data";
        }

        if (facts.FindNames("@stored").FirstOrDefault() is { } keeper)
        {
            return $"stopping {keeper} would delete the files that its container keeps outside its volumes";
        }

        if (ListContainers().Any(container => container.IsRemovedOnStop && !IsRunByService(container)))
        {
            return "one of its containers was started with --rm, so stopping it would remove it";
        }

        var hasSharedNetwork = ListContainers().Any(container => container.Network.StartsWith("container:", StringComparison.Ordinal));
        return hasSharedNetwork ? "some of its containers use the network of another, so they can't be restarted together" : null;
    }

    private string? FindBypass(IReadOnlyList<string> uplinks)
    {
        if (facts.Has("@swarm"))
        {
            return "it is a member of a Docker swarm";
        }

        if (uplinks.Except(facts.FindNames("@plain-interface")).FirstOrDefault() is { } uplink)
        {
            return $"its interface {uplink} is renamed, or carries a bridge or VLAN, which would bypass the filter";
        }

        if (facts.FindNames("@direct-network").FirstOrDefault() is { } network)
        {
            return $"its container network {network} would bypass the filter";
        }

        var sniffer = facts.FindNames("@raw-socket").FirstOrDefault(program => !ServiceNames.Match(program, NetworkManagers));
        return sniffer is null ? null : $"{sniffer} has a raw socket, which would bypass the filter";
    }

    private bool IsRunByService(RunningContainer container) =>
        checks.Any(check => check.Passed && check.Id == CheckId.Unit(container.Unit));

    private IEnumerable<RunningContainer> ListContainers() =>
        facts.Find("@running").Where(row => row.Length is 5)
            .Select(row => new RunningContainer(row[0], row[1], row[2] is not "false", row[3], row[4]));

    private sealed record RunningContainer(string Engine, string Id, bool IsRemovedOnStop, string Network, string Unit);
}
