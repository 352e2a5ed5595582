using System.Globalization;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>What one run of all probes has found.</summary>
/// <param name="Probes">The results.</param>
/// <param name="Units">The units that run, have failed or are enabled, by the name of their probe.</param>
/// <param name="Processes">The processes that run.</param>
internal sealed record GuestLook(
    IReadOnlyList<ProbeResult> Probes, IReadOnlyDictionary<string, UnitSeen> Units, IReadOnlyList<ProcessSeen> Processes)
{
    private const int MostProbes = 1500;

    /// <summary>The sockets that listen, and the ports that containers publish.</summary>
    public IReadOnlyList<Listener> Listeners { get; init; } = [];

    /// <summary>How much its processes have worked; null when that was not looked at.</summary>
    public GuestLoad? Load { get; init; }

    /// <summary>A look that has nothing but results.</summary>
    public static GuestLook Of(params ProbeResult[] probes) => new(probes, new Dictionary<string, UnitSeen>(), []);

    /// <summary>Reads what <see cref="ProbeScript"/> printed. An answer that was cut off is none.</summary>
    public static GuestLook Parse(string output, IReadOnlyList<Probe> commands)
    {
        var lines = output.TrimEnd().Split('\n');
        if (lines is not [ProbeResult.Guest, .., "end"])
        {
            throw new StepException("the probes' answer cannot be read");
        }

        if (lines.Contains("@unread"))
        {
            throw new StepException("its systemd does not answer");
        }

        var rows = lines[..^1].Select(line => line.Split('\t')).ToArray();
        var units = new Dictionary<string, UnitSeen>();
        var asking = Facts(rows, "@password").SelectMany(fields => fields).Select(UnitSeen.NameOf).ToHashSet();
        foreach (var unit in Facts(rows, "@unit").Select(UnitSeen.Parse).OfType<UnitSeen>())
        {
            units[unit.Name] = unit with { AsksForPassword = asking.Contains(unit.Name) };
        }

        // Of the replicas of a Swarm's service, one that is well stands for all.
        var containers = Facts(rows, "@container").Select(fields => EngineContainers.Parse(fields, units)).OfType<UnitSeen>();
        foreach (var container in containers.OrderBy(container => container.Runs).ToArray())
        {
            units[container.Name] = container;
        }

        var probes = rows.Select(row => ProbeOf(row, commands)).OfType<ProbeResult>().ToList();
        var ofUnits = units.Values.Select(unit => unit.ToProbe()).OfType<ProbeResult>();
        probes.AddRange(ofUnits.OrderBy(probe => probe.Name, StringComparer.Ordinal));
        var firstPicked = FirstPickedPort(rows);
        var processes = Facts(rows, "@process").Select(ProcessSeen.Parse).OfType<ProcessSeen>().ToList();
        probes.AddRange(Facts(rows, "@port").Select(fields => PortOf(fields, units, processes, firstPicked)).OfType<ProbeResult>());
        var sockets = Facts(rows, "@socket").Select(Listener.OfSocket);
        var published = Facts(rows, "@published").Select(Listener.OfContainer);
        return new([.. probes.DistinctBy(probe => probe.Name).Take(MostProbes)], units, processes)
        {
            Listeners = [.. sockets.Concat(published).OfType<Listener>().OrderBy(listener => listener.Port).Take(MostProbes)],
            Load = GuestLoad.Parse(Facts(rows, "@clock").FirstOrDefault(), Facts(rows, "@work").Take(MostProbes)),
        };
    }

    public static bool IsPort(ProbeResult probe) =>
        probe.Name.StartsWith("tcp port ", StringComparison.Ordinal) || probe.Name.StartsWith("udp port ", StringComparison.Ordinal);

    public static bool IsUnit(ProbeResult probe) => probe.Name.StartsWith("unit ", StringComparison.Ordinal) || IsContainer(probe);

    public static bool IsContainer(ProbeResult probe) => probe.Name.StartsWith(ProbeResult.Container, StringComparison.Ordinal);

    /// <summary>Lists the services that run with another process than before.</summary>
    public UnitSeen[] StartedSince(IReadOnlyList<ProbeResult> before)
    {
        var started = new List<UnitSeen>();
        foreach (var probe in Probes.Where(probe => probe is { Problem: null, Run: not null } && IsUnit(probe)))
        {
            var earlier = before.FirstOrDefault(known => known.Name == probe.Name);
            var isRestarted = earlier is { Problem: null, Kind: not ProbeKind.Restless } && earlier.Run != probe.Run;
            var isRenamed = earlier is null && Probes.Any(port => port.Owner == probe.Name && before.Any(old => old.Name == port.Name));
            if ((isRestarted || isRenamed) && Units.TryGetValue(probe.Name, out var unit))
            {
                started.Add(unit);
            }
        }

        return [.. started];
    }

    private static IEnumerable<string[]> Facts(string[][] rows, string mark) => rows.Where(row => row[0] == mark).Select(row => row[1..]);

    private static ProbeResult? ProbeOf(string[] row, IReadOnlyList<Probe> commands)
    {
        if (row is ["@route", var from])
        {
            return new(ProbeScript.Route) { Kind = from is "dhcp" ? ProbeKind.Outside : null };
        }

        if (row is ["@engine", var silence, var run])
        {
            return new(ProbeScript.Docker, ProblemOf(silence)) { Run = PlainText.Of(run, 32) };
        }

        if (row is ["@dns", var unresolved, var settings, var server])
        {
            // 127.0.0.53 is systemd-resolved, which only passes questions on.
            var isOwn = server is "::1" || (server.StartsWith("127.", StringComparison.Ordinal) && server is not "127.0.0.53");
            ProbeKind? kind = isOwn ? null : ProbeKind.Outside;
            return new(ProbeScript.Dns, ProblemOf(unresolved)) { Kind = kind, Run = PlainText.Of(settings, 32) };
        }

        if (row[0].StartsWith('@'))
        {
            return null;
        }

        // The script names a configured command by its number.
        var name = PlainText.Of(row[0], 100);
        if (uint.TryParse(row[0], CultureInfo.InvariantCulture, out var at) && at < commands.Count)
        {
            name = commands[(int)at].ToString();
        }

        return new(name, ProblemOf(string.Join(' ', row[1..])));
    }

    private static string? ProblemOf(string text) => string.IsNullOrWhiteSpace(text) ? null : PlainText.Of(text.Trim(), 200);

    private static int FirstPickedPort(string[][] rows)
    {
        var range = Facts(rows, "@range").FirstOrDefault();
        if (range is [var first, ..] && int.TryParse(first, CultureInfo.InvariantCulture, out var port))
        {
            return port;
        }

        return int.MaxValue;
    }

    private static ProbeResult? PortOf(string[] fields, Dictionary<string, UnitSeen> units, List<ProcessSeen> processes, int firstPicked)
    {
        const int DhcpClient = 68;
        if (fields is not [("tcp" or "udp") and var protocol, var hex, var command, var group, var holder]
            || !ushort.TryParse(hex, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var port))
        {
            return null;
        }

        var isDisplay = port is >= 6010 and <= 6069;
        if (isDisplay || (protocol is "udp" && port is DhcpClient) || group.Contains("/user.slice/", StringComparison.Ordinal))
        {
            return null;
        }

        var owner = command is "" ? null : ProcessSeen.NameOf(command);
        ProbeKind? kind = null;

        // bindresvport(3) gives RPC services a port from 512 to 1023.
        if (port >= firstPicked || port is >= 512 and < 1024)
        {
            kind = ProbeKind.Picked;
        }

        // The innermost: a container may see the units of its host above its own.
        if (Array.FindLast(group.Split('/'), part => part.EndsWith(".service", StringComparison.Ordinal)) is { } service
            && units.TryGetValue(UnitSeen.NameOf(service), out var unit))
        {
            if (unit.IsJob)
            {
                return null;
            }

            owner = unit.IsOneShot ? owner : unit.Name;
            if (unit.ToProbe() is { Kind: ProbeKind.Restless })
            {
                kind = ProbeKind.Restless;
            }
        }

        return new($"{protocol} port {port}") { Owner = owner, Kind = kind, Run = ProcessSeen.RunOfPort(holder, processes) };
    }
}
