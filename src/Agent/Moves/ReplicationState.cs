using System.Text.Json;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Agent.Moves;

/// <summary>Which replication jobs of this host's guests work, by the file in which Proxmox VE notes their runs.</summary>
internal sealed class ReplicationState
{
    private const string Path = "/var/lib/pve-manager/pve-replication-state.json";

    // A job fails once or twice while its target restarts, as each target does in a rolling update.
    private const int MostFailures = 2;

    private readonly HashSet<string> working = [];

    /// <summary>Reads the file. If it can't be read, no job is known to work.</summary>
    public static ReplicationState Read(Host host)
    {
        try
        {
            return Parse(HaFiles.Text(host, Path) ?? "{}");
        }
        catch (Exception e) when (e is JsonException or UnreadableException)
        {
            return new(); // the inventory says why
        }
    }

    /// <exception cref="JsonException">It is not such a file.</exception>
    public static ReplicationState Parse(string json) => LenientJson.Read(json, Path, root =>
    {
        var state = new ReplicationState();
        foreach (var guest in LenientJson.Members(root))
        {
            var jobs = LenientJson.Members(guest.Value).Where(job => IsWorking(job.Value));
            state.working.UnionWith(jobs.Select(job => $"{guest.Name} {job.Name}"));
        }

        return state;
    });

    /// <summary>Whether a job has brought the guest's volumes to this node, and does not keep failing.</summary>
    public bool Reaches(Vmid vmid, NodeName node) => working.Contains($"{vmid} local/{node}");

    private static bool IsWorking(JsonElement job) =>
        LenientJson.Number(job, "last_sync") > 0 && LenientJson.Number(job, "fail_count") is null or <= MostFailures;
}
