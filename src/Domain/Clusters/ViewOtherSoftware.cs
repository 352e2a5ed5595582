using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Clusters;

/// <summary>Gathers the images and applications of machines, for a search for a vulnerability.</summary>
public static class ViewOtherSoftware
{
    /// <summary>Those of all machines of a cluster, by their ids.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="nodes">Its nodes as shown.</param>
    /// <param name="now">The server's clock.</param>
    /// <param name="standsFor">For how long what a check has seen stands.</param>
    public static IReadOnlyDictionary<string, OtherSoftware> All(
        ClusterId cluster, IReadOnlyList<NodeView> nodes, DateTimeOffset now, TimeSpan standsFor)
    {
        var all = new Dictionary<string, OtherSoftware>();
        foreach (var node in nodes)
        {
            if (node.Agent is { } agent)
            {
                all.TryAdd(agent.Value, Of(ViewApplications.Of(node, cluster.IsMachine, now, standsFor)));
            }

            foreach (var guest in (node.Guests ?? []).Where(guest => guest is { UpdateStatus: not null, Agent: null }))
            {
                all.TryAdd(guest.Id, Of(ViewApplications.Of(guest, now, standsFor)));
            }
        }

        return all;
    }

    /// <summary>Those of one machine. A list that is too old still names what may be there.</summary>
    public static OtherSoftware Of(ViewApplications known)
    {
        var items = (known.Updates.OtherSources ?? [])
            .SelectMany(summary => summary.Applications ?? [], (summary, item) => (summary.Source, Item: item))
            .ToLookup(found => UpdateSourceKind.Of(found.Source).VersionsAreDigests, found => found.Item);
        var images = items[true];

        // The packages of a managed application are all that it has.
        var applications = items[false].Where(item => item.State is not ApplicationState.Managed);
        var facts = known.Facts();
        var mayHaveMore = facts.Search is SourceSearch.NotChecked or SourceSearch.NotSaid
            || facts.Sources.Any(source => source.WhyUnknown is not null)
            || images.Any(image => image.Origin is null);
        return new(
            [.. images.Select(image => image.Origin).OfType<string>().Distinct()],
            [.. applications.Select(application => application.Name[(application.Name.IndexOf(':') + 1)..])],
            mayHaveMore);
    }
}
