using System.Net;
using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Protections;
using NannyOrleans.Readers;

namespace NannyOrleans.Health.Observations;

/// <summary>
/// Turns the output of <c>observe.sh</c> into an observation. The machine is not trusted, so all lists and texts are bounded.
/// </summary>
public static class ObservationReader
{
    /// <summary>Reads an observation.</summary>
    /// <param name="facts">The script's output.</param>
    /// <param name="commands">The owner's commands, which the script names by their position.</param>
    public static MachineObservation Read(FactSheet facts, IReadOnlyList<Probe> commands)
    {
        var units = UnitReader.Read(facts);
        var processes = facts.Find("@process").Select(ProcessState.Parse).OfType<ProcessState>().ToList();
        var sockets = facts.Find("@socket").Select(Listener.ParseSocket);
        var published = facts.Find("@published").Select(Listener.ParsePublished);
        var limits = new CheckLimits();
        var allListeners = sockets.Concat(published).OfType<Listener>().OrderBy(listener => listener.Port);
        var listeners = limits.Take(allListeners, CheckLimits.MostResults, "Listening sockets", listener => listener.PortId);
        var names = ReadNames(facts, limits);
        IPAddress[] addresses = [.. facts.Find("@address").Select(ReadAddress).OfType<IPAddress>().Take(CheckLimits.MostNetworkResults)];

        var results = facts.Rows.Select(row => ReadResult(row, commands, addresses)).OfType<HealthResult>().ToList();
        results.AddRange(ReadNetwork(facts, limits));
        var ofUnits = units.Values.SelectMany(unit => new[] { unit.ToResult(), unit.ToReloadResult() }).OfType<HealthResult>();
        results.AddRange(ofUnits.OrderBy(result => result.Id.ToString(), StringComparer.Ordinal));
        results.AddRange(new PortReader(facts, units, processes, listeners).Read());
        var databases = limits.Take(facts.FindNames("@database"), CheckLimits.MostDatabases, "SQLite databases", path => path);
        results.AddRange(databases.Select(path => new HealthResult(CheckId.DatabaseFile(path))));
        var kept = limits.Take(results.DistinctBy(result => result.Id), CheckLimits.MostResults, "Checks", result => result.Id);
        return new(limits.NoteOmitted(kept))
        {
            Units = units,
            Processes = processes,
            ClientProcesses = facts.FindNames("@client-process").Select(CheckId.Process).ToHashSet(),
            Listeners = listeners,
            Load = MachineLoad.Parse(facts.Find("@clock").FirstOrDefault(), facts.Find("@work").Take(CheckLimits.MostResults)),
            Addresses = addresses,
            Names = names,
            IsFirewallKnown = facts.Has("@firewall-read"),
        };
    }

    /// <summary>True for a host name that can be put into a request as it is.</summary>
    public static bool IsHostName(string name) =>
        name.Length is > 0 and <= 200 && Array.TrueForAll(name.Split('.'), IsLabel) && !IPAddress.TryParse(name, out _);

    private static bool IsLabel(string label) =>
        label.Length is > 0 and < 64 && char.IsAsciiLetterOrDigit(label[0])
        && label.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-');

    private static HealthResult? ReadResult(string[] row, IReadOnlyList<Probe> commands, IPAddress[] addresses)
    {
        switch (row)
        {
            case ["@boot", var boot]:
                return new(CheckId.Boot) { Run = PlainText.Of(boot, 60) };
            case ["@route", var origin]:
                return new(CheckId.DefaultRoute) { Kind = origin is "dhcp" ? ProbeKind.Outside : null };
            case ["@engine", var silence, var run]:
                return new(CheckId.Docker, ReadFailure(silence)) { Run = PlainText.Of(run, 32) };
            case ["@dns", var unresolved, var settings, var server]:
                ProbeKind? kind = IsOwnDnsServer(server, addresses) ? null : ProbeKind.Outside;
                return new(CheckId.NameResolution, ReadFailure(unresolved)) { Kind = kind, Run = PlainText.Of(settings, 32) };
        }

        if (row[0].StartsWith('@'))
        {
            return null;
        }

        var name = PlainText.Of(row[0], 100);
        if (FactSheet.ReadNumber(row[0]) is >= 0 and var position && position < commands.Count)
        {
            name = commands[(int)position].ToString();
        }

        return new(CheckText.ReadId(name), ReadFailure(string.Join(' ', row[1..])));
    }

    // 127.0.0.53 is systemd-resolved, which only passes queries on.
    private static bool IsOwnDnsServer(string server, IPAddress[] addresses) =>
        server is not "127.0.0.53" && IPAddress.TryParse(server, out var address)
        && (IPAddress.IsLoopback(address) || addresses.Contains(address));

    private static CheckFailure? ReadFailure(string text) =>
        string.IsNullOrWhiteSpace(text) ? null : CheckText.ReadFailure(PlainText.Of(text.Trim(), 200));

    private static IEnumerable<HealthResult> ReadNetwork(FactSheet facts, CheckLimits limits)
    {
        var addresses = facts.Find("@address").Where(fields => fields is [_, "static"]).Select(ReadAddress).OfType<IPAddress>();
        foreach (var address in limits.Take(addresses, CheckLimits.MostNetworkResults, "Static addresses", address => address))
        {
            yield return new(new(CheckType.Address, $"{address}"));
        }

        // A failover daemon moves its addresses between machines.
        var second = facts.Find("@address").Where(fields => fields is [_, "second"] && !facts.Has("@moves-addresses")).Select(ReadAddress);
        foreach (var address in limits.Take(second.OfType<IPAddress>(), CheckLimits.MostNetworkResults, "Second addresses", ip => ip))
        {
            yield return new(new(CheckType.SecondAddress, $"{address}"));
        }

        var routes = facts.FindNames("@static-route");
        foreach (var network in limits.Take(routes, CheckLimits.MostNetworkResults, "Static routes", route => route))
        {
            yield return new(new(CheckType.Route, PlainText.Of(network, 60)));
        }

        // nftables and the legacy iptables can each have a chain of the same name.
        var chains = facts.Find("@firewall").Where(fields => fields.Length >= 2).GroupBy(fields => PlainText.Of(fields[0], 80));
        foreach (var chain in limits.Take(chains, CheckLimits.MostNetworkResults, "Firewall chains", chain => chain.Key))
        {
            var rules = chain.Take(2).Sum(fields => (int)Math.Clamp(FactSheet.ReadNumber(fields[1]) ?? 0, 0, 1_000_000));
            yield return new(new(CheckType.FirewallChain, chain.Key)) { Rules = rules };
        }
    }

    private static IPAddress? ReadAddress(string[] fields) =>
        fields is [var text, ..] && IPAddress.TryParse(text, out var address) ? address : null;

    private static ServedNames ReadNames(FactSheet facts, CheckLimits limits)
    {
        var sites = FindHostNames("@site-name").Order(StringComparer.Ordinal);
        var unlisted = facts.FindNames("@unlisted-sites").Select(FactSheet.ReadNumber).FirstOrDefault() ?? 0;
        return new()
        {
            Sites = limits.Take(sites, CheckLimits.MostSiteNames, "Sites", site => site, (int)Math.Clamp(unlisted, 0, 1_000_000)),
            HasRemoteBackends = facts.Has("@remote-backend"),
            Lookups = [.. FindHostNames("@lookup").Take(2)],
            Forwarder = facts.Find("@forwarder").Select(ReadAddress).FirstOrDefault(address => address is not null),
        };

        IEnumerable<string> FindHostNames(string mark) =>
            facts.FindNames(mark).Select(name => name.TrimEnd('.').ToLowerInvariant()).Where(IsHostName).Except(["localhost"]);
    }
}
