namespace NannyOrleans.Chaos.Tests;

/// <summary>What work has left in labs whose guests all ran and had no snapshot, by their configuration files and <c>pct</c>.</summary>
internal sealed class Leftovers
{
    public List<string> Snapshots { get; } = [];

    /// <summary>The snapshots that are kept on purpose.</summary>
    public List<string> Kept { get; } = [];

    public List<string> Locks { get; } = [];

    public List<string> Stopped { get; } = [];

    public int Guests { get; private set; }

    public bool IsClean => Snapshots.Count + Locks.Count + Stopped.Count is 0;

    public static async Task<Leftovers> Of(IEnumerable<Fleet> fleets, IReadOnlySet<string> keptOnPurpose)
    {
        var left = new Leftovers();
        foreach (var fleet in fleets)
        {
            foreach (var host in fleet.Hosts)
            {
                var running = await fleet.Running(host);
                foreach (var file in Directory.GetFiles($"{fleet.RootOf(host)}/etc/pve/nodes/{host}/lxc", "*.conf"))
                {
                    var vmid = Path.GetFileNameWithoutExtension(file);
                    left.Add(vmid, await File.ReadAllLinesAsync(file), running.Contains(vmid), keptOnPurpose);
                }
            }
        }

        return left;
    }

    public void Add(string vmid, string[] configuration, bool isRunning, IReadOnlySet<string> keptOnPurpose)
    {
        Guests++;
        foreach (var line in configuration)
        {
            if (line is ['[', .. var snapshot, ']'])
            {
                (keptOnPurpose.Contains(snapshot) ? Kept : Snapshots).Add($"{vmid} {snapshot}");
            }
            else if (line.Split(':')[0] is "lock" or "snapstate")
            {
                Locks.Add($"{vmid} {line}");
            }
        }

        if (!isRunning)
        {
            Stopped.Add(vmid);
        }
    }
}
