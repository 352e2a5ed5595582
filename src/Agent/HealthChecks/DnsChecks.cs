using System.Net;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>
/// Queries a machine's own DNS server. A failure that another server may have caused is marked as <see cref="ProbeKind.Outside"/>.
/// </summary>
/// <param name="network">The way to the server.</param>
/// <param name="findForwarder">Finds the way from the machine to its forwarder; null when that must not be queried.</param>
/// <param name="port">The port of both.</param>
/// <param name="timeout">How long one query waits.</param>
/// <param name="stopping">Cancels the queries.</param>
internal sealed class DnsChecks(
    MachineNetwork network, Func<IPAddress, MachineNetwork?> findForwarder, int port, TimeSpan timeout, CancellationToken stopping)
{
    // How the server answered before the change: by itself, possibly through another server, and to the query for its status.
    private const string Own = "own";
    private const string Relayed = "relayed";
    private const string Status = "status";

    private const string Localhost = "localhost";

    /// <summary>Finds out how the server answers; null when it doesn't.</summary>
    public async Task<HealthResult?> Discover(HealthResult query, IPAddress? forwarder)
    {
        if (query.Id.Type is CheckType.DnsLookup)
        {
            // A name that isn't cached yet may take longer than the first query waits.
            var found = await LookUp(query.Id.Name) ?? await LookUp(query.Id.Name);
            if (found is not { HasAnswer: true })
            {
                return null;
            }

            return query with { Run = found.IsAuthoritative ? Own : $"{Relayed} {forwarder}".TrimEnd() };
        }

        var reply = await LookUp(Localhost);
        if (reply is { Failure: null, IsAuthoritative: true })
        {
            return query with { Run = Own };
        }

        var ways = new List<string>();
        if (reply is { Failure: null })
        {
            ways.Add(Relayed);
        }

        if (await DnsQuery.AskStatus(network, port, timeout, stopping) is not null)
        {
            ways.Add(Status);
        }

        return ways is [] ? null : query with { Run = string.Join(' ', ways) };
    }

    /// <summary>Repeats an earlier query.</summary>
    public async Task<HealthResult> Repeat(HealthResult old)
    {
        var ways = (old.Run ?? Relayed).Split(' ');
        if (old.Id.Type is CheckType.DnsLookup)
        {
            return await RepeatLookup(old.Id, ways);
        }

        if (ways.Contains(Status) && await DnsQuery.AskStatus(network, port, timeout, stopping) is null)
        {
            return new(old.Id, FailureType.NoAnswer);
        }

        if (ways is [Status])
        {
            return new(old.Id);
        }

        var reply = await LookUp(Localhost);
        var result = new HealthResult(old.Id, reply is null ? new(FailureType.NoAnswer) : reply.Failure);
        return ways is [Own] ? result : result with { Kind = ProbeKind.Outside };
    }

    private async Task<HealthResult> RepeatLookup(CheckId id, string[] ways)
    {
        var reply = ObservationReader.IsHostName(id.Name) ? await LookUp(id.Name) : null;
        if (reply is { HasAnswer: true })
        {
            return new(id);
        }

        var failure = reply is null or { Code: 0 } ? new CheckFailure(FailureType.NoAnswer) : new(FailureType.DnsStatus, Code: reply.Code);
        var isOwnFault = ways is [Own] || reply?.Code is CheckFailure.Refused || await IsResolvedByForwarder(id.Name, ways);
        return new(id, failure) { Kind = isOwnFault ? null : ProbeKind.Outside };
    }

    // The forwarder from before the change still answering shows that the internet connection is not the cause.
    private async Task<bool> IsResolvedByForwarder(string name, string[] ways)
    {
        if (ways is not [_, var text] || !IPAddress.TryParse(text, out var address) || findForwarder(address) is not { } upstream)
        {
            return false;
        }

        return ObservationReader.IsHostName(name) && await DnsQuery.LookUp(upstream, port, name, timeout, stopping) is { HasAnswer: true };
    }

    private Task<DnsReply?> LookUp(string name) => DnsQuery.LookUp(network, port, name, timeout, stopping);
}
