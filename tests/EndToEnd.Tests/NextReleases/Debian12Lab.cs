using NannyOrleans.EndToEnd.Tests.Protections;

namespace NannyOrleans.EndToEnd.Tests.NextReleases;

/// <summary>
/// One host with small containers of Debian 12. The cluster of <see cref="ProtectionLab"/> will not do: its hosts without an agent block
/// every release upgrade.
/// </summary>
public sealed class Debian12Lab : IAsyncLifetime
{
    /// <summary>The line of a plan for the only host.</summary>
    internal const string Host = "host 1 pve1 10.97.0.11";

    private const int First = 170;

    private int taken;

    internal ProtectionLab Lab { get; } = new()
    {
        Plan =
        [
            Host,
            .. Enumerable.Range(First, TestSize.Of(1, 20)).Select(vmid => $"guest {vmid} lxc pve1 off old-{vmid} debian12"),
            .. Enumerable.Range(300, TestSize.Of(0, 2)).Select(vmid => $"guest {vmid} lxc pve1 off web-{vmid}"),
        ],
    };

    public ValueTask InitializeAsync() => Lab.InitializeAsync();

    public ValueTask DisposeAsync() => Lab.DisposeAsync();

    /// <summary>Starts a container that no test has used.</summary>
    internal Task<OldContainer> Start(string prepare = ":") => OldContainer.Start(Lab, First + taken++, prepare);
}
