using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Guests;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Silo;
using Orleans.Core.Internal;
using Orleans.Storage;

namespace NannyOrleans.Bench.Scale;

/// <summary>
/// Stores further clusters as they are after their first check, which for 110,000 machines would take longer than the whole benchmark.
/// Each gets what the server has stored for cluster 0: ledgers, pending updates, and the history of updates and vulnerabilities.
/// </summary>
internal sealed class ClusterCopies(Installation installation, IHost host, IGrainStorage storage) : IDisposable
{
    private static readonly string[] Tables = ["pending_updates", "exposures", "holes", "hole_marks"];

    /// <summary>Opens the grains' storage. The silo around it is never started, so it does not join the others.</summary>
    public static async Task<ClusterCopies> Open(Installation installation)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.AddSilo(new() { DataDirectory = installation.Keys, Postgres = installation.Database, Port = 0 }, withGateway: false);
        var host = builder.Build();
        var storage = host.Services.GetRequiredKeyedService<IGrainStorage>("Npgsql");
        var lifecycle = new SiloLifecycleSubject(NullLogger<SiloLifecycleSubject>.Instance);
        ((ILifecycleParticipant<ISiloLifecycle>)storage).Participate(lifecycle);
        await lifecycle.OnStart(CancellationToken.None);
        return new(installation, host, storage);
    }

    /// <summary>Stores some clusters that follow each other, with the machines inside their VMs. No grain of them may be active.</summary>
    public async Task Store(int[] clusters)
    {
        var grains = installation.Grains;
        var original = await grains.GetGrain<IClusterGrain>(Layout.Cluster(0).Value).Stored();
        var ofHosts = await Task.WhenAll(Layout.HostsOf(0).Select(number => LedgerOf(Layout.Host(number))));
        var ofVms = await Task.WhenAll(Layout.HostsOf(0).Select(number => LedgerOf(Layout.Vm(number))));
        await Parallel.ForEachAsync(clusters, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (cluster, _) =>
        {
            var members = new List<Member>();
            foreach (var (place, number) in Layout.HostsOf(cluster).Index())
            {
                members.Add(await StoreNode(Layout.Host(number), Layout.HostAgent(number), ofHosts[place]));
                var vm = Layout.Vm(number);
                var inside = await StoreNode(vm, Layout.VmAgent(number), ofVms[place]);
                await Write<IClusterGrain, ClusterState>("cluster", vm.Cluster.Value, new() { Name = vm.Node.Value, Nodes = [inside] });
            }

            var id = Layout.Cluster(cluster);
            Member[] byName = [.. members.OrderBy(member => member.Node.Value, StringComparer.Ordinal)];
            var state = new ClusterState { Name = Layout.ClusterName(cluster), Nodes = byName, Guests = original.Guests };
            await Write<IClusterGrain, ClusterState>("cluster", id.Value, state);
            foreach (var note in original.Guests)
            {
                await Write<IGuestGrain, GuestState>("guest", new GuestKey(id, note.Vmid).ToString(), new() { Patches = note.Patches });
            }
        });
        await Task.WhenAll(Tables.Select(table => CopyRows(table, clusters[0], clusters[^1])));
    }

    /// <summary>Adds clusters and machines to the fleet's list in one write. Registrations write the whole list for each.</summary>
    public async Task AddToFleet(IEnumerable<ClusterId> ids)
    {
        var fleet = installation.Grains.GetGrain<IFleetGrain>(0);
        var stored = new GrainState<FleetState>(new());
        await storage.ReadStateAsync("fleet", fleet.GetGrainId(), stored);
        stored.State = new() { Clusters = [.. stored.State!.Clusters, .. ids] };
        await storage.WriteStateAsync("fleet", fleet.GetGrainId(), stored);
        await fleet.AsReference<IGrainManagementExtension>().DeactivateOnIdle();
    }

    public void Dispose() => host.Dispose();

    private async Task<PatchState?> LedgerOf(NodeKey node) =>
        (await installation.Grains.GetGrain<INodeGrain>(node.ToString()).Inventory()).Patches;

    private async Task<Member> StoreNode(NodeKey node, AgentId agent, PatchState? ledger)
    {
        var enrolled = NodeMachine.Enrol(new(), new(agent, node.Node.Value, node.Node.Value));
        await Write<INodeGrain, NodeState>("node", node.ToString(), enrolled);
        await Write<INodeGrain, NodeInventory>("inventory", node.ToString(), new() { Patches = ledger });
        return new(node.Node, agent, node.Node.Value);
    }

    private Task Write<TGrain, TState>(string name, string key, TState state)
        where TGrain : IGrainWithStringKey =>
        storage.WriteStateAsync(name, installation.Grains.GetGrain<TGrain>(key).GetGrainId(), new GrainState<TState>(state));

    private async Task CopyRows(string table, int first, int last)
    {
        var original = Layout.Cluster(0);
        var cluster = "'c' || lpad(to_hex(copy), 16, '0')";
        var number = Layout.Text($"""(right("Target", {Layout.NumberDigits})::bigint + copy * {Layout.HostsPerCluster})""");
        var changed = new Dictionary<string, string>
        {
            ["Cluster"] = $"""CASE WHEN "Cluster" = '{original}' THEN {cluster} ELSE 'm' || lpad(to_hex({number}), 16, '0') END""",
            ["Target"] = Layout.Text($"""
                CASE WHEN "Target" LIKE 'c%' THEN replace("Target", '{original}', {cluster})
                ELSE left("Target", 4) || lpad({number}::text, {Layout.NumberDigits}, '0') END
                """),
        };
        var names = await installation.Sql(
            $"SELECT column_name FROM information_schema.columns WHERE table_name = '{table}' ORDER BY ordinal_position");
        var columns = names.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(name => changed.GetValueOrDefault(name, $"\"{name}\""));
        var originals = Layout.HostsOf(0).Select(place => Layout.Vm(place).Cluster).Append(original).Select(id => $"'{id}'");
        await installation.Sql(Layout.Text($"""
            INSERT INTO {table} SELECT {string.Join(", ", columns)} FROM generate_series({first}, {last}) AS copy, {table}
            WHERE "Cluster" IN ({string.Join(", ", originals)});
            ANALYZE {table}
            """));
    }
}
