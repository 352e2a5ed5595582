using NannyOrleans.Contracts.Attention;
using NannyOrleans.Contracts.HostRegistration;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Attention;

/// <summary>What an administrator is asked about new hosts: whether they may connect, and whether they replace silent ones.</summary>
internal static class NewHostNeeds
{
    private const int Most = 10;

    /// <summary>The rows.</summary>
    public static IEnumerable<Need> Of(IReadOnlyList<WaitingHost> waiting, IReadOnlyList<Succession> successions)
    {
        var rows = waiting.Take(Most).Select(OfWaiting).ToList();
        if (waiting.Count > Most)
        {
            var cause = $"{Wording.Count(waiting.Count, "host")} in all ask to connect.";
            rows.Add(new(NeedRank.NewHost, "More hosts", cause, null) { Detail = "nannyctl node waiting lists them." });
        }

        var byClusters = successions.GroupBy(pair => (pair.Predecessor.Cluster ?? pair.Predecessor.Id, pair.Successor.Cluster));
        return rows.Concat(byClusters.Select(pairs => OfSuccession([.. pairs])));
    }

    // Anybody can ask, under any name. So the code stands before all that the host has said of itself.
    private static Need OfWaiting(WaitingHost host)
    {
        var place = host.Cluster.IsMachine ? "No cluster" : $"Host {host.Node} of {PrintableText.Line(host.ClusterName, 60)}";
        NeedHelp help = new("Approve or deny…", $"/device?user_code={host.Code}") { LeavesDashboard = true };
        return new(NeedRank.NewHost, host.Hostname, $"Asks to connect. Approve it only if it shows the code {host.Code}.", help)
        {
            Detail = $"{place}, from {host.Address ?? "an unknown address"} at {host.AskedAt:u}.",
        };
    }

    private static Need OfSuccession(Succession[] pairs)
    {
        var silent = Names([.. pairs.Select(pair => pair.Predecessor)]);
        var fresh = Names([.. pairs.Select(pair => pair.Successor)]);
        var calls = pairs.Select(pair => new NeedCall(
            $"/api/agents/{pair.Predecessor.Id}/replace",
            new Dictionary<string, string> { ["successor"] = pair.Successor.Id },
            $"{PrintableText.Line(pair.Predecessor.Name, 80)} is replaced."));
        NeedHelp help = new("Replace", null) { Calls = [.. calls] };
        return new(NeedRank.NewHost, pairs[0].Successor.Name, $"Replace the silent {silent} with the new {fresh}?", help)
        {
            Detail = "Tags, notes and holds are taken over, also those of guests that are back by now. The silent entry is removed.",
        };
    }

    private static string Names(NamedHost[] hosts)
    {
        var names = string.Join(", ", hosts.Select(host => host.Name));
        return hosts[0].Cluster is { } cluster ? $"{names} of {cluster}" : names;
    }
}
