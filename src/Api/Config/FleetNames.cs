using System.Text.Json.Nodes;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.PackageHolds;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Config;

/// <summary>From names to clusters and machines, and back. The fleet is read once, since a document may name thousands.</summary>
internal sealed class FleetNames(Topology fleet, bool hasUnreadHost)
{
    private const int MostSuggestions = 20;

    private readonly Dictionary<string, Target[]> matching = [];
    private int suggestions;

    public Target[] All => field ??=
    [
        .. from cluster in fleet.Clusters
           from node in cluster.Nodes
           from guest in (node.Guests ?? []).Prepend(null)
           select new Target(cluster.Id, cluster.Name, node, guest),
        .. fleet.Standalone.Select(machine => new Target(machine.Id, machine.Node.Name.Value, machine.Node, null, machine)),
    ];

    private ILookup<string, Target> ById => field ??= All.ToLookup(target => target.Id);

    private ILookup<ExceptionTarget, Target> ByKey => field ??= All.ToLookup(HoldReading.KeyOf);

    public static async Task<FleetNames> Read(IGrainFactory grains, ClusterScope clusterScope) =>
        new(await grains.ReadTopology(clusterScope), await grains.HasUnreadNode(clusterScope));

    /// <summary>The machine of an id; null when it is gone.</summary>
    public Target? WithId(string id) => ById[id].FirstOrDefault();

    /// <summary>The machine of a hold; null when it is gone.</summary>
    public Target? WithKey(ExceptionTarget key) => ByKey[key].FirstOrDefault();

    /// <summary>A cluster's name, or its id where the name is not its alone.</summary>
    public string Cluster(string id)
    {
        var name = fleet.Clusters.FirstOrDefault(cluster => cluster.Id.Value == id)?.Name;
        var isUnique = fleet.Clusters.Count(cluster => cluster.Name == name || cluster.Id.Value == name) is 1;
        return isUnique ? name! : id;
    }

    /// <summary>The fields <c>machine</c> and <c>cluster</c> that mean a machine and nothing else, as short as they can be.</summary>
    /// <param name="target">The machine; null when it is gone.</param>
    /// <param name="id">Its id, for when no name will do.</param>
    public JsonObject Machine(Target? target, string id)
    {
        if (target is null)
        {
            return new() { ["machine"] = id };
        }

        var name = HoldReading.NameOf(target);
        var cluster = Cluster(target.Cluster.Value);
        var number = target.Guest?.Vmid.ToString() ?? target.Node.Name.Value;
        (string Text, string? Cluster)[] forms = [(name, null), (name, cluster), (number, cluster)];
        foreach (var form in forms)
        {
            if (Meant(form.Text, form.Cluster) is [var meant] && (meant.Id == target.Id || meant.Id == target.Machine?.Vm?.Guest))
            {
                return Fields.Tidy(new JsonObject { ["machine"] = form.Text, ["cluster"] = form.Cluster });
            }
        }

        return new() { ["machine"] = id };
    }

    /// <summary>The machine that an entry's <c>machine</c> and <c>cluster</c> mean; null when an error says why there is none.</summary>
    public Target? Find(Entry entry)
    {
        var cluster = entry.Text("cluster");
        if (entry.Text("machine") is not { } text)
        {
            entry.Errors["machine"] = ["It is missing. Give the name of the machine."];
            return null;
        }

        var meant = Meant(text, cluster);
        if (meant is [var one])
        {
            return one;
        }

        if (meant.Count > 1)
        {
            var candidates = string.Join(", ", meant.Take(5).Select(target => $"{target.Id} in {target.ClusterName}"));
            entry.Errors["machine"] = [$"Several machines are called '{text}'. Add cluster, or use an id: {candidates}."];
        }
        else if (hasUnreadHost)
        {
            entry.Errors["machine"] = [Problems.Unread(text).Detail!];
        }
        else if (cluster is not null && !All.Any(target => IsIn(target, cluster)))
        {
            var cure = Spelling.Cure(cluster, fleet.Clusters.Select(view => view.Name));
            entry.Errors["cluster"] = [$"There is no cluster '{cluster}'. {cure}"];
        }
        else
        {
            // Each suggestion looks at every name of the fleet.
            var names = suggestions++ < MostSuggestions ? All.Select(HoldReading.NameOf).Where(name => name != text) : [];
            var where = cluster is null ? string.Empty : $" in cluster {cluster}";
            entry.Errors["machine"] = [$"There is no machine '{text}'{where}. {Spelling.Cure(text, names)}"];
        }

        return null;
    }

    private static bool IsIn(Target target, string cluster) => target.ClusterName == cluster || target.Cluster.Value == cluster;

    private IReadOnlyList<Target> Meant(string text, string? cluster)
    {
        if (!matching.TryGetValue(text, out var found))
        {
            var inClusters = fleet.Clusters.SelectMany(view => Targets.Matching(view.Id, view.Name, view.Nodes, text));
            found = [.. inClusters, .. fleet.Standalone.SelectMany(machine => Targets.Matching(machine, text))];
            matching[text] = found;
        }

        return Targets.Meant(found.Where(target => cluster is null || IsIn(target, cluster)), text);
    }
}
