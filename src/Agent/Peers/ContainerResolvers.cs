using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Agent.Peers;

/// <summary>
/// Reads a container's DNS servers after each job in it, which includes the daily check and the health check before a run. The file
/// belongs to the container and may be a link or hang, so it is read inside by a process with a time limit.
/// </summary>
internal sealed class ContainerResolvers(Host host, TimeProvider clock)
{
    private const int OutputLimit = 16 * 1024;
    private static readonly TimeSpan ReadLimit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RoundLimit = TimeSpan.FromSeconds(15);

    private readonly Programs programs = new(host);
    private readonly HashSet<Vmid> due = [];
    private long roundBegan;

    /// <summary>Starts the time limit that all containers of one inventory share.</summary>
    public void BeginRound() => roundBegan = clock.GetTimestamp();

    /// <summary>Has a container read in the next inventory.</summary>
    public void MarkDue(Vmid vmid) => due.Add(vmid);

    /// <summary>Returns the DNS servers; empty when the container is not due, or can't be read.</summary>
    public async Task<List<string>> ReadIfDue(Vmid vmid, CancellationToken cancellationToken)
    {
        if (clock.GetElapsedTime(roundBegan) > RoundLimit || !due.Remove(vmid) || programs.Find("lxc-attach") is null)
        {
            return [];
        }

        // With systemd-resolved, the first file only names its stub. The exit code does not matter, because most lack the second one.
        string[] arguments = ["-n", vmid.ToString(), "--", "cat", "/etc/resolv.conf", "/run/systemd/resolve/resolv.conf"];
        var end = await programs.Run("lxc-attach", arguments, ReadLimit, OutputLimit, cancellationToken);
        return PeerFiles.FindResolvers(end.Output);
    }
}
