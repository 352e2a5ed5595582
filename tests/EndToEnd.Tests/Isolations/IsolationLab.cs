using NannyOrleans.EndToEnd.Tests.Protections;

namespace NannyOrleans.EndToEnd.Tests.Isolations;

/// <summary>A node whose guests have systemd and are on the bridge, where clients can reach them.</summary>
public sealed class IsolationLab : IAsyncLifetime
{
    private const int First = 101;
    private const int FirstWithJobs = 131;
    private const string Packages = "packages=iproute2,nftables";

    private int taken;
    private int takenWithJobs;

    internal ProtectionLab Node { get; } = new()
    {
        Plan =
        [
            "host 1 pve1 10.97.0.11",
            .. Enumerable.Range(First, TestSize.Of(usual: 1, whenLong: 27)).Select(id => $"guest {id} lxc pve1 off notes-{id} {Packages}"),
            .. Enumerable.Range(FirstWithJobs, TestSize.Of(usual: 0, whenLong: 3))
                .Select(id => $"guest {id} lxc pve1 off notes-{id} {Packages},cron,postgresql"),
        ],
    };

    public ValueTask InitializeAsync() => Node.InitializeAsync();

    public ValueTask DisposeAsync() => Node.DisposeAsync();

    internal Task<NotesGuest> StartContainer() => Start(First + Interlocked.Increment(ref taken) - 1);

    /// <summary>Starts one that also runs cron and PostgreSQL.</summary>
    internal Task<NotesGuest> StartContainerWithJobs() => Start(FirstWithJobs + Interlocked.Increment(ref takenWithJobs) - 1);

    private async Task<NotesGuest> Start(int vmid)
    {
        Cluster.NeedContainers();
        await Node.Lab.Verb("conf", $"{vmid}", "rootfs", $"thin:vm-{vmid}-disk-0,size=4G");
        await Node.Pct("start", $"{vmid}");

        // Until the next inventory, the server still plans with the old storage, which has no snapshots.
        await Node.Server.Until(
            () => Node.Server.Get($"/api/agents/{vmid}/repairs"), repairs => (bool)repairs["isolation"]!["isolated"]!, "its new storage");
        var network = await Node.Lab.Verb("serve", "files", Node.State(""));
        return await NotesGuest.Create(vmid, command => Node.Lab.Inside(vmid, command), network.Trim());
    }
}
