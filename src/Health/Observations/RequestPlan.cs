using System.Net;
using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Protections;
using NannyOrleans.Readers;

namespace NannyOrleans.Health.Observations;

/// <summary>Decides which requests a machine gets, and finds the sockets that they go to.</summary>
/// <param name="observed">The machine.</param>
/// <param name="policy">The owner's settings, of which only the ignored checks count.</param>
public sealed class RequestPlan(MachineObservation observed, Protection policy)
{
    /// <summary>The name in <c>ignore</c> that stands for all sites.</summary>
    public const string AllSites = "sites";

    private readonly ILookup<CheckId, Listener> byPort = observed.Listeners.ToLookup(listener => listener.PortId);

    /// <summary>True when the last request to a site used TLS.</summary>
    public static bool UsesTls(HealthResult site) => site.Run?.StartsWith("https", StringComparison.Ordinal) is true;

    /// <summary>Builds the <see cref="HealthResult.Run"/> of a site, which lets a later check repeat the same request.</summary>
    public static string DescribeRequest(Listener listener, bool usesTls)
    {
        var scheme = usesTls ? "https" : "http";
        return listener.Container is null ? scheme : PlainText.Of($"{scheme} {listener.InnerPort} {listener.Container}", 99);
    }

    /// <summary>Lists the default sites, DNS queries and greetings to try before a change, each with the kind of its port.</summary>
    public IEnumerable<HealthResult> ListFirstRequests()
    {
        var results = observed.Results.DistinctBy(result => result.Id).ToDictionary(result => result.Id);
        foreach (var port in byPort.Select(group => group.Key))
        {
            // A port without a check comes and goes by itself, like that of a login or a job.
            var listeners = FindListeners(port);
            if (listeners is [] || !results.TryGetValue(listeners[0].Container ?? port, out var keeper))
            {
                continue;
            }

            foreach (var id in ListRequests(listeners).Where(id => !IsIgnored(id)))
            {
                yield return new(id) { Kind = keeper.Kind };
            }
        }
    }

    /// <summary>True when the owner has switched off a request, its port or all sites.</summary>
    public bool IsIgnored(CheckId request)
    {
        if (policy.Ignores($"{request}") || policy.Ignores($"{request.RequestPort}"))
        {
            return true;
        }

        return request.Type switch
        {
            CheckType.Site => policy.Ignores(AllSites) || policy.Ignores($"{CheckId.Site(request.Port)}"),
            CheckType.DnsLookup => policy.Ignores($"{CheckId.DnsServer}"),
            _ => false,
        };
    }

    /// <summary>Lists the sockets that an earlier request goes to now.</summary>
    public Listener[] FindListeners(HealthResult request)
    {
        // An engine that picks a container's port picks another one at each start.
        var port = request.Id.RequestPort;
        var published = observed.Listeners
            .Where(listener => listener is { Container: not null, Protocol: "tcp" })
            .Where(listener => request.Run == DescribeRequest(listener, UsesTls(request)))
            .Select(listener => listener.PortId)
            .ToList();
        if (published is [var moved, ..] && !published.Contains(port))
        {
            port = moved;
        }

        return FindListeners(port);
    }

    /// <summary>Lists the sockets of a port, in the order in which they are tried.</summary>
    public Listener[] FindListeners(CheckId port)
    {
        // The socket of a published port belongs to the engine, and says nothing about what is behind it.
        var all = byPort[port].Where(listener => !listener.Address.IsIPv6LinkLocal).ToList();
        if (all.Exists(listener => listener.Container is not null))
        {
            all.RemoveAll(listener => listener.Container is null);
        }

        all.RemoveAll(listener => listener.Protocol is "udp" && !RequestRules.IsDnsServer(listener));
        return
        [
            .. all.OrderBy(listener => listener.Address.AddressFamily)
                .ThenByDescending(listener => listener.IsOnAllAddresses || listener.IsLoopback)
                .ThenBy(listener => listener.Address.ToString(), StringComparer.Ordinal),
        ];
    }

    /// <summary>
    /// Lists the addresses to try from inside the machine. Named sites and lookups go to the address that clients use, because access
    /// rules and virtual hosts depend on it.
    /// </summary>
    public IPAddress[] ListAddresses(CheckId request, Listener[] listeners)
    {
        var local = listeners.SelectMany(listener => listener.ListLocalAddresses());
        if (request is { IsDatabase: true, Name: CheckId.MySql })
        {
            // It blocks any other address after max_connect_errors handshakes without a login, and a container would see its gateway's.
            var isPublished = listeners.Any(listener => listener.Container is not null);
            return isPublished ? [] : [.. local.Intersect([IPAddress.Loopback, IPAddress.IPv6Loopback])];
        }

        if (request.Name is "" || request.Type is CheckType.Greeting)
        {
            return [.. local.Distinct()];
        }

        var ofClients = observed.Addresses.Where(address => listeners.Any(listener => listener.IsReachedAt(address))).Take(1);
        return [.. ofClients.Concat(local).Distinct()];
    }

    private List<CheckId> ListRequests(Listener[] listeners)
    {
        var port = listeners[0].Port;
        if (listeners.All(RequestRules.IsSite))
        {
            return [CheckId.Site(port)];
        }

        if (listeners.All(RequestRules.IsDnsServer))
        {
            return [CheckId.DnsServer, .. observed.Names.Lookups.Select(name => new CheckId(CheckType.DnsLookup, name))];
        }

        // Proxmox's templates run a Postfix on localhost in every container, and no client depends on that one.
        var protocols = listeners.Select(RequestRules.FindGreetingProtocol).Distinct().ToArray();
        var hasClients = listeners.Any(listener => !listener.IsLoopback) || protocols is [CheckId.PostgreSql or CheckId.MySql];
        return hasClients && protocols is [{ } protocol] ? [new(CheckType.Greeting, protocol, port)] : [];
    }
}
