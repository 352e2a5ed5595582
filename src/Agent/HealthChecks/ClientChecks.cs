using System.Net;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>
/// Sends the requests that a machine's clients would send. Before a change it finds out what answers, and notes how in
/// <see cref="HealthResult.Run"/>. Afterwards it only repeats the requests that got a good answer.
/// </summary>
/// <remarks>These results have no owner, because the program on a site's port is often a proxy, and the fault is behind it.</remarks>
/// <param name="observed">The machine.</param>
/// <param name="policy">The owner's settings.</param>
/// <param name="process">A process of the container, whose network namespace connects; null for the agent's own.</param>
/// <param name="vmAddresses">The addresses at which a VM's host reaches it; null when the requests come from inside the machine.</param>
/// <param name="stopping">Cancels the requests.</param>
internal sealed class ClientChecks(
    MachineObservation observed, Protection policy, int? process, IReadOnlyList<IPAddress>? vmAddresses, CancellationToken stopping)
{
    private const int AtOnce = 32;

    private readonly RequestPlan plan = new(observed, policy);

    /// <summary>How long a request waits before a change.</summary>
    public TimeSpan FirstTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>How long a request waits afterwards. It is longer, so that a site that was only just in time is not blamed.</summary>
    public TimeSpan LaterTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The port that DNS queries go to.</summary>
    public int DnsPort { get; init; } = 53;

    /// <summary>Knows what <see cref="Discover()"/> has left out.</summary>
    public CheckLimits Limits { get; } = new();

    /// <summary>Finds the sites, DNS server and other known servers, and reports how they answer.</summary>
    public async Task<HealthResult[]> Discover()
    {
        var sites = CreateSiteChecks(observed.Names.Sites);
        var first = plan.ListFirstRequests().ToList();
        var allSites = first.FindAll(request => request.Id.Type is CheckType.Site);
        var omittedSites = allSites.Except(Limits.Take(allSites, CheckLimits.MostDefaultSites, "Default sites", site => site.Id));
        var found = await DiscoverAll(first.Except(omittedSites), "Requests");
        var named = await DiscoverAll(sites.ListNamedSites().Where(site => !plan.IsIgnored(site.Id)), "Requests to named sites");
        return [.. found, .. named];

        Task<HealthResult[]> DiscoverAll(IEnumerable<HealthResult> requests, string title) =>
            SendAll(Limits.Take(requests, CheckLimits.MostRequests, title, request => request.Id), request => Discover(request, sites));
    }

    /// <summary>Repeats the requests that were answered well. One whose port is gone gets no result.</summary>
    public Task<HealthResult[]> Repeat(IReadOnlyList<HealthResult> before)
    {
        var sites = CreateSiteChecks([.. before.Where(old => old.Id.Type is CheckType.Site).Select(site => site.Id.Name)]);
        var answered = before.Where(old => old is { Id.IsRequest: true, Passed: true });
        return SendAll(answered.Take(2 * CheckLimits.MostRequests), old => Repeat(old, sites));
    }

    private static async Task<HealthResult[]> SendAll(IEnumerable<HealthResult> requests, Func<HealthResult, Task<HealthResult?>> send)
    {
        var results = new List<HealthResult?>();
        foreach (var some in requests.Chunk(AtOnce))
        {
            results.AddRange(await Task.WhenAll(some.Select(send)));
        }

        return [.. results.OfType<HealthResult>()];
    }

    private async Task<HealthResult?> Discover(HealthResult request, SiteChecks sites)
    {
        var listeners = plan.FindListeners(request.Id.RequestPort);
        if (ListAddresses(request.Id, listeners) is not [_, ..] addresses)
        {
            return null;
        }

        var network = new MachineNetwork(addresses, process);
        return request.Id.Type switch
        {
            CheckType.Site => await sites.Discover(request, listeners[0], network, FirstTimeout),
            CheckType.Greeting when request.Id.Name is "SSH" && vmAddresses is not null => null, // the VM might ban its host for it
            CheckType.Greeting when request.Id.IsDatabase && !MayGreetDatabase(request.Id, listeners) => null,
            CheckType.Greeting => await Greeting.Discover(request, network, FirstTimeout, stopping),
            _ => await CreateDnsChecks(network, FirstTimeout).Discover(request, observed.Names.Forwarder),
        };
    }

    private async Task<HealthResult?> Repeat(HealthResult old, SiteChecks sites)
    {
        // The owner has switched it off since. It gets no request, and must not count as missing.
        if (plan.IsIgnored(old.Id))
        {
            return old;
        }

        var listeners = plan.FindListeners(old);
        if (old.Id.Type is CheckType.Site && listeners.Any(RequestRules.MayRelayToDevice))
        {
            return old; // its program has opened a serial port since, which is no fault
        }

        // A database may have moved to an address where it can't be asked safely, or behind another first process of its container.
        if (old.Id.IsDatabase && listeners is not [] && !MayGreetDatabase(old.Id, listeners))
        {
            return old;
        }

        var isStillHarmless = old.Id.Type switch
        {
            CheckType.Site => listeners.All(RequestRules.MayBeSite),
            CheckType.Greeting => listeners.All(listener => RequestRules.MayBeGreeted(listener, old.Id.Name)),
            _ => true,
        };
        if (listeners is [] || !isStillHarmless)
        {
            return null;
        }

        var network = new MachineNetwork(ListAddresses(old.Id, listeners), process);
        var result = old.Id.Type switch
        {
            CheckType.Site => await sites.Repeat(old, listeners[0], network, LaterTimeout),
            CheckType.Greeting => await Greeting.Repeat(old, network, LaterTimeout, stopping),
            _ => await CreateDnsChecks(network, LaterTimeout).Repeat(old),
        };

        // The way from a host to its VM can fail by itself.
        var mayBeNetwork = vmAddresses is not null && !network.HasConnected && result.Failure?.Type is FailureType.NoAnswer;
        return mayBeNetwork ? result with { Kind = ProbeKind.Outside } : result;
    }

    private bool MayGreetDatabase(CheckId database, Listener[] listeners) =>
        vmAddresses is null && plan.ListAddresses(database, listeners) is not []
        && listeners.All(listener => listener.IsClosedInside || RequestRules.MayBeGreeted(listener, database.Name));

    private IPAddress[] ListAddresses(CheckId request, Listener[] listeners) => vmAddresses is null
        ? plan.ListAddresses(request, listeners)
        : [.. vmAddresses.Where(address => listeners.Any(listener => listener.IsReachedAt(address)))];

    private SiteChecks CreateSiteChecks(IReadOnlyList<string> names) => new(names, FindSite, Limits, stopping);

    // Where a redirect to another port of the machine leads; null unless that port may get requests too.
    private MachineNetwork? FindSite(CheckId site)
    {
        var listeners = plan.FindListeners(site.RequestPort);
        var isAllowed = listeners is not [] && listeners.All(RequestRules.IsSite) && !plan.IsIgnored(site);
        return isAllowed ? new(ListAddresses(site, listeners), process) : null;
    }

    // A VM names its forwarder itself, so its host must not send anything there.
    private DnsChecks CreateDnsChecks(MachineNetwork network, TimeSpan timeout) =>
        new(network, forwarder => vmAddresses is null ? new([forwarder], process) : null, DnsPort, timeout / 3, stopping);
}
