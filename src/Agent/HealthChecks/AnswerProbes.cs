using System.Diagnostics;
using System.Net;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>
/// Asks a guest's sites and its name server as their users do. The first look finds out what answers, and notes how in
/// <see cref="ProbeResult.Run"/>. A later one asks only what has answered well then.
/// </summary>
/// <remarks>These probes have no owner: the program on a site's port is often a proxy, and the fault is behind it.</remarks>
/// <param name="policy">The protection.</param>
/// <param name="process">A process of the container, whose network namespace connects; null for this machine's own.</param>
/// <param name="vmAddresses">The addresses at which a VM's host reaches it; null when the questions come from within the guest.</param>
/// <param name="stopping">Ends the questions.</param>
internal sealed class AnswerProbes(Protection policy, int? process, IReadOnlyList<IPAddress>? vmAddresses, CancellationToken stopping)
{
    /// <summary>The name in <c>ignore</c> that stands for all sites.</summary>
    public const string AllSites = "sites";

    public const string NoAnswer = "no answer";

    private const int MostSites = 64;
    private const int FirstRequests = 3;

    // How a name server has answered at first: by itself, perhaps through another one, and to the question for its status.
    private const string Own = "own";
    private const string Relayed = "relayed";
    private const string Status = "status";

    /// <summary>How long the first look waits for an answer.</summary>
    public TimeSpan FirstTime { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>How long a later look waits. It is longer, so that a site that was only just in time is not blamed.</summary>
    public TimeSpan LaterTime { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Where the questions to a name server go.</summary>
    public int NamePort { get; init; } = 53;

    public static bool IsAnswer(ProbeResult probe) => IsSite(probe) || probe.Name is ProbeResult.NameServer;

    /// <summary>The name of the probe that the port of a site or name server listens.</summary>
    public static string PortOf(ProbeResult probe) => IsSite(probe) ? $"tcp port {probe.Name[ProbeResult.Site.Length..]}" : "udp port 53";

    /// <summary>Finds the sites and the name server, and says how they answer.</summary>
    public async Task<ProbeResult[]> First(GuestLook look)
    {
        var questions = new List<Task<ProbeResult?>>();
        foreach (var port in look.Listeners.Select(listener => listener.PortProbe).Distinct())
        {
            var listeners = On(port, look);
            if (listeners is [] || KeeperOf(listeners[0], look) is not { } keeper || Addresses(listeners) is [])
            {
                continue;
            }

            var site = new ProbeResult($"{ProbeResult.Site}{listeners[0].Port}") { Kind = keeper.Kind };
            if (listeners.All(AskedPorts.LooksLikeSite) && !IsOff(site) && questions.Count < MostSites)
            {
                questions.Add(FirstOfSite(site, listeners));
            }

            var nameServer = new ProbeResult(ProbeResult.NameServer) { Kind = keeper.Kind };
            if (listeners.All(AskedPorts.IsNameServer) && !IsOff(nameServer))
            {
                questions.Add(FirstOfNameServer(nameServer, listeners));
            }
        }

        return [.. (await Task.WhenAll(questions)).OfType<ProbeResult>()];
    }

    /// <summary>Asks again. What has no port any more gets no result.</summary>
    public async Task<ProbeResult[]> Again(GuestLook look, IReadOnlyList<ProbeResult> before)
    {
        var good = before.Where(probe => IsAnswer(probe) && probe.Problem is null).Take(MostSites + 1);
        return [.. (await Task.WhenAll(good.Select(old => Again(old, look)))).OfType<ProbeResult>()];
    }

    /// <summary>True when the container that publishes a site runs, and has not opened the port behind it.</summary>
    public static bool IsClosedInside(ProbeResult old, GuestLook look) => Array.Exists(Find(old, look), found => found.IsClosedInside);

    private static bool IsSite(ProbeResult probe) => probe.Name.StartsWith(ProbeResult.Site, StringComparison.Ordinal);

    // A port that is no probe comes and goes by itself, as that of a login or a job does.
    private static ProbeResult? KeeperOf(Listener listener, GuestLook look) =>
        look.Probes.FirstOrDefault(probe => probe.Name == (listener.Container ?? listener.PortProbe));

    // The socket of a published port is its engine's, and says nothing about what is behind it.
    private static Listener[] On(string port, GuestLook look)
    {
        var all = look.Listeners.Where(listener => listener.PortProbe == port && !listener.Address.IsIPv6LinkLocal).ToList();
        if (all.Exists(listener => listener.Container is not null))
        {
            all.RemoveAll(listener => listener.Container is null);
        }

        all.RemoveAll(listener => listener.Protocol is "udp" && !AskedPorts.IsNameServer(listener));
        return
        [
            .. all.OrderBy(listener => listener.Address.AddressFamily)
                .ThenByDescending(listener => listener.IsOnAllAddresses || IPAddress.IsLoopback(listener.Address))
                .ThenBy(listener => listener.Address.ToString(), StringComparer.Ordinal),
        ];
    }

    // An engine that picks a container's port picks another one at each start.
    private static Listener[] Find(ProbeResult old, GuestLook look)
    {
        var port = PortOf(old);
        var ofContainer = look.Listeners
            .Where(listener => listener is { Container: not null, Protocol: "tcp" })
            .Where(listener => old.Run == RunOf(listener, UsesTls(old)))
            .Select(listener => listener.PortProbe)
            .ToList();
        if (ofContainer is [var moved, ..] && !ofContainer.Contains(port))
        {
            port = moved;
        }

        return On(port, look);
    }

    private static string RunOf(Listener listener, bool usesTls)
    {
        var scheme = usesTls ? "https" : "http";
        return listener.Container is null ? scheme : PlainText.Of($"{scheme} {listener.InnerPort} {listener.Container}", 99);
    }

    private static bool UsesTls(ProbeResult site) => site.Run?.StartsWith("https", StringComparison.Ordinal) is true;

    private static string? ProblemOf(SiteRequest request)
    {
        if (request.IsGood)
        {
            return null;
        }

        return request.Reply is SiteReply.Status ? $"status {request.Status}" : NoAnswer;
    }

    private bool IsOff(ProbeResult probe) =>
        policy.Ignores(probe.Name) || policy.Ignores(PortOf(probe)) || (IsSite(probe) && policy.Ignores(AllSites));

    private IPAddress[] Addresses(Listener[] listeners)
    {
        if (vmAddresses is null)
        {
            return [.. listeners.SelectMany(listener => listener.AddressesInside()).Distinct()];
        }

        return [.. vmAddresses.Where(address => listeners.Any(listener => listener.IsOnAllAddresses || listener.Address.Equals(address)))];
    }

    private async Task<ProbeResult?> FirstOfSite(ProbeResult site, Listener[] listeners)
    {
        var began = Stopwatch.GetTimestamp();
        var network = new NetworkProbes(Addresses(listeners), process);
        var request = await InEitherScheme(network, listeners[0], FirstTime);
        if (request.Reply is not SiteReply.Status)
        {
            return null;
        }

        // One good answer may be luck, as with a proxy that has lost one of its servers. A slow site is not kept busy for that.
        for (var sent = 1; sent < FirstRequests && request.IsGood && Stopwatch.GetElapsedTime(began) < FirstTime / 3; sent++)
        {
            request = await SiteRequest.Send(network, listeners[0].Port, request.UsesTls, FirstTime, stopping);
        }

        return site with { Problem = ProblemOf(request), Run = RunOf(listeners[0], request.UsesTls) };
    }

    // Most servers answer 400 to plain HTTP on a port of TLS, however their site is.
    private async Task<SiteRequest> InEitherScheme(NetworkProbes network, Listener listener, TimeSpan time)
    {
        var first = await SiteRequest.Send(network, listener.Port, usesTls: listener.InnerPort % 1000 is 443, time, stopping);
        if (first is not ({ Reply: SiteReply.Rejected } or { Status: 400, UsesTls: false }))
        {
            return first;
        }

        var second = await SiteRequest.Send(network, listener.Port, !first.UsesTls, time, stopping);
        return second.Reply is SiteReply.Status ? second : first;
    }

    private async Task<ProbeResult?> FirstOfNameServer(ProbeResult nameServer, Listener[] listeners)
    {
        var network = new NetworkProbes(Addresses(listeners), process);
        var reply = await NameQuestion.Localhost(network, NamePort, FirstTime / 3, stopping);
        if (reply is { Problem: null, IsOwn: true })
        {
            return nameServer with { Run = Own };
        }

        var ways = new List<string>();
        if (reply is { Problem: null })
        {
            ways.Add(Relayed);
        }

        if (await NameQuestion.Status(network, NamePort, FirstTime / 3, stopping) is not null)
        {
            ways.Add(Status);
        }

        return ways is [] ? null : nameServer with { Run = string.Join(' ', ways) };
    }

    private async Task<ProbeResult?> Again(ProbeResult old, GuestLook look)
    {
        // It was switched off since the first look. It is not asked, and must not count as missing.
        if (IsOff(old))
        {
            return old;
        }

        var listeners = Find(old, look);
        if (listeners is [] || (IsSite(old) && !listeners.All(AskedPorts.MayBeSite)))
        {
            return null;
        }

        var network = new NetworkProbes(Addresses(listeners), process);
        if (!IsSite(old))
        {
            return await AgainOfNameServer(old, network);
        }

        // The server has only a probe's name once the update has left its history.
        var request = old.Run is null
            ? await InEitherScheme(network, listeners[0], LaterTime)
            : await SiteRequest.Send(network, listeners[0].Port, UsesTls(old), LaterTime, stopping);
        var mayBeNetwork = request.Reply is SiteReply.Unreachable && vmAddresses is not null;
        return new(old.Name, ProblemOf(request)) { Kind = mayBeNetwork ? ProbeKind.Outside : null };
    }

    private async Task<ProbeResult> AgainOfNameServer(ProbeResult old, NetworkProbes network)
    {
        var ways = (old.Run ?? Relayed).Split(' ');
        var silent = new ProbeResult(old.Name, NoAnswer) { Kind = vmAddresses is null ? null : ProbeKind.Outside };
        if (ways.Contains(Status) && await NameQuestion.Status(network, NamePort, LaterTime / 3, stopping) is null)
        {
            return silent;
        }

        if (ways is [Status])
        {
            return new(old.Name);
        }

        var reply = await NameQuestion.Localhost(network, NamePort, LaterTime / 3, stopping);
        var result = reply is null ? silent : new(old.Name, reply.Problem);
        return ways is [Own] ? result : result with { Kind = ProbeKind.Outside };
    }
}
