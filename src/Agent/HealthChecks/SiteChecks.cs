using System.Collections.Concurrent;
using System.Diagnostics;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Observations;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>Requests the front pages of a machine's sites, and follows redirects that stay on the machine.</summary>
/// <param name="names">The names of the machine's sites.</param>
/// <param name="findSite">Finds the way to another port of the machine; null if that port gets no requests.</param>
/// <param name="limits">Notes the names that are left out.</param>
/// <param name="stopping">Cancels the requests.</param>
internal sealed class SiteChecks(
    IReadOnlyList<string> names, Func<CheckId, MachineNetwork?> findSite, CheckLimits limits, CancellationToken stopping)
{
    private const int FirstRequests = 3;
    private const int MostRedirects = 5;
    private const int TooManyRequests = 429;

    private readonly ConcurrentBag<HealthResult> namedSites = [];

    /// <summary>Lists the named sites to try on the ports whose default sites have been discovered.</summary>
    public IEnumerable<HealthResult> ListNamedSites() =>
        namedSites.DistinctBy(site => site.Id).OrderBy(site => site.Id.Name, StringComparer.Ordinal).ThenBy(site => site.Id.Port);

    /// <summary>Finds out how a site answers; null when the port doesn't answer HTTP for it.</summary>
    public async Task<HealthResult?> Discover(HealthResult site, Listener listener, MachineNetwork network, TimeSpan timeout)
    {
        var began = Stopwatch.GetTimestamp();
        var first = await SendInEitherScheme(site.Id, listener, network, timeout);
        if (site.Id.Name is "" && first.Reply is (SiteReply.Status or SiteReply.Rejected))
        {
            // A server may reject every name that it doesn't know.
            var configured = RequestRules.HasVirtualHosts(listener) ? names : [];
            var others = first.CertificateNames.Except(configured);
            var certified = limits.Take(others, CheckLimits.MostCertificateNames, "Names in a certificate", name => name);
            foreach (var name in configured.Concat(certified))
            {
                namedSites.Add(site with { Id = CheckId.Site(listener.Port, name) });
            }
        }

        if (first.Reply is not SiteReply.Status)
        {
            return null;
        }

        // One good answer may be luck, as with a proxy that has lost one of its servers. A slow site is not kept busy for that.
        var answer = await Follow(first, network, timeout);
        for (var sent = 1; sent < FirstRequests && Judge(answer, null) is null && Stopwatch.GetElapsedTime(began) < timeout / 3; sent++)
        {
            var again = await Follow(await SiteRequest.Send(network, first.Url, timeout, stopping), network, timeout);
            if (again.Status is not TooManyRequests && (again.Reply is not SiteReply.Status || again.Status > answer.Status))
            {
                answer = again;
            }
        }

        return site with
        {
            Failure = Judge(answer, null),
            Run = RequestPlan.DescribeRequest(listener, first.UsesTls),
            Status = answer.Reply is SiteReply.Status ? answer.Status : null,
        };
    }

    /// <summary>Repeats an earlier request.</summary>
    public async Task<HealthResult> Repeat(HealthResult old, Listener listener, MachineNetwork network, TimeSpan timeout)
    {
        // The server only has the name of a check once the update has left its history.
        var answer = old.Run is null
            ? await SendInEitherScheme(old.Id, listener, network, timeout)
            : await SiteRequest.Send(network, BuildUrl(old.Id, listener, RequestPlan.UsesTls(old)), timeout, stopping);

        // An earlier request that stopped at a redirect, as those of older agents do, can't be compared with the page behind it.
        if (old.Status is not (null or (>= 300 and < 400)))
        {
            answer = await Follow(answer, network, timeout);
        }

        return new(old.Id, Judge(answer, old.Status));
    }

    // A success that becomes any error is a failure, unless our own requests have run into a rate limit.
    private static CheckFailure? Judge(SiteRequest answer, int? statusBefore)
    {
        if (answer.Reply is not SiteReply.Status)
        {
            return new(FailureType.NoAnswer);
        }

        var isNewError = statusBefore < 400 && answer.Status is >= 400 and not TooManyRequests;
        return answer.Status >= 500 || isNewError ? new(FailureType.HttpStatus, Code: answer.Status) : null;
    }

    private static Uri BuildUrl(CheckId site, Listener listener, bool usesTls)
    {
        var host = ObservationReader.IsHostName(site.Name) ? site.Name : SiteRequest.DefaultHost;
        return new UriBuilder(usesTls ? "https" : "http", host, listener.Port).Uri;
    }

    // Most servers answer 400 to plain HTTP on a TLS port, whatever the state of their site.
    private async Task<SiteRequest> SendInEitherScheme(CheckId site, Listener listener, MachineNetwork network, TimeSpan timeout)
    {
        var usesTls = listener.InnerPort % 1000 is 443;
        var first = await SiteRequest.Send(network, BuildUrl(site, listener, usesTls), timeout, stopping);
        if (first is not ({ Reply: SiteReply.Rejected } or { Status: 400, UsesTls: false }))
        {
            return first;
        }

        var second = await SiteRequest.Send(network, BuildUrl(site, listener, !usesTls), timeout, stopping);
        return second.Reply is SiteReply.Status ? second : first;
    }

    private async Task<SiteRequest> Follow(SiteRequest answer, MachineNetwork network, TimeSpan timeout)
    {
        var visited = new HashSet<Uri> { answer.Url };
        while (answer.Redirect is { } target && visited.Count <= MostRedirects && visited.Add(target))
        {
            var isOwnName = target.Host == answer.Url.Host || names.Contains(target.Host);
            var isSameSite = target.Host == answer.Url.Host && target.Port == answer.Url.Port;
            var site = CheckId.Site(target.Port, target.Host is SiteRequest.DefaultHost ? "" : target.Host);
            if (!isOwnName || (isSameSite ? network : findSite(site)) is not { } next)
            {
                break;
            }

            var behind = await SiteRequest.Send(next, target, timeout, stopping);

            // Many servers reject the name localhost over TLS, and the redirect itself has worked.
            if (behind.Reply is SiteReply.Rejected && target.Host is SiteRequest.DefaultHost)
            {
                break;
            }

            (answer, network) = (behind, next);
        }

        return answer;
    }
}
