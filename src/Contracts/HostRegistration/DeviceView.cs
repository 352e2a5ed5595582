namespace NannyOrleans.Contracts.HostRegistration;

/// <summary>Who asks with a code, for a command line that is to approve it: what the page shows.</summary>
/// <param name="Hostname">What it says it is called.</param>
/// <param name="Node">The node of a host, or the machine; null for a command line that asks to sign in.</param>
/// <param name="Cluster">The host's cluster by name; null for a machine outside Proxmox VE, and for a command line.</param>
public sealed record DeviceView(string Hostname, string? Node, string? Cluster);
