using System.Globalization;
using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Health.Observations;

/// <summary>Reads the open ports from the output of <c>observe.sh</c>, without those that come and go by themselves.</summary>
internal sealed class PortReader(FactSheet facts, Dictionary<CheckId, UnitState> units, List<ProcessState> processes, Listener[] listeners)
{
    private const int DhcpClient = 68;

    private readonly ILookup<CheckId, Listener> socketsByPort =
        listeners.Where(listener => listener.Container is null).ToLookup(listener => listener.PortId);

    private readonly long firstEphemeralPort =
        FactSheet.ReadNumber(facts.Find("@range").FirstOrDefault()?.FirstOrDefault() ?? "") ?? int.MaxValue;

    public IEnumerable<HealthResult> Read() => facts.Find("@port").Select(ReadPort).OfType<HealthResult>();

    private HealthResult? ReadPort(string[] fields)
    {
        if (fields is not [("tcp" or "udp") and var protocol, var hex, var program, var controlGroup, var holder]
            || !ushort.TryParse(hex, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var port))
        {
            return null;
        }

        var isForwardedDisplay = port is >= 6010 and <= 6069;
        var unit = FindUnit(controlGroup);
        var isOfLogin = unit is null && controlGroup.Contains("/user.slice/", StringComparison.Ordinal);
        if (isForwardedDisplay || isOfLogin || (protocol is "udp" && port is DhcpClient) || unit is { IsJob: true })
        {
            return null;
        }

        // A session opens a port for each passive transfer.
        if (port >= 1024 && RequestRules.IsFtpServer(program) && IsSession(holder, unit))
        {
            return null;
        }

        var owner = program is "" ? null : CheckId.Process(program);
        if (unit is { IsOneShot: false })
        {
            owner = unit.Id;
        }

        var id = protocol is "tcp" ? CheckId.TcpPort(port) : CheckId.UdpPort(port);
        return new(id)
        {
            Owner = owner,
            Kind = FindKind(port, unit),
            Run = ProcessState.IdentifyHolder(holder, processes),
            IsPublic = socketsByPort[id].Any(socket => !socket.IsLoopback),
            HasBacklog = socketsByPort[id].Any(socket => socket.HasBacklog),
        };
    }

    private bool IsSession(string holder, UnitState? unit)
    {
        var process = processes.Find(candidate => candidate.Id == FactSheet.ReadNumber(holder));
        return process is not null && unit?.MainProcess != holder
            && processes.Exists(server => server.Name == process.Name && server.Start < process.Start);
    }

    private ProbeKind? FindKind(int port, UnitState? unit)
    {
        if (unit?.ToResult() is { Kind: ProbeKind.Restless })
        {
            return ProbeKind.Restless;
        }

        // bindresvport(3) gives RPC services a port from 512 to 1023.
        return port >= firstEphemeralPort || port is >= 512 and < 1024 ? ProbeKind.Picked : null;
    }

    // The innermost service counts, because a container may see the units of its host above its own.
    private UnitState? FindUnit(string controlGroup)
    {
        var parts = controlGroup.Split('/');
        if (Array.FindLast(parts, part => part.EndsWith(".service", StringComparison.Ordinal)) is not { } service)
        {
            return null;
        }

        if (parts.Contains("user.slice"))
        {
            var user = facts.Find("@user").FirstOrDefault(fields => fields is [var uid, _] && parts.Contains($"user@{uid}.service"));
            return user is null ? null : units.GetValueOrDefault(CheckId.Unit($"{user[1]}/{service}"));
        }

        return units.GetValueOrDefault(CheckId.Unit(service));
    }
}
