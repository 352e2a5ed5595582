using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Protocol.Jobs;

/// <summary>
/// Everything that an agent needs to finish a node's reboot without the server, which may depend on one of the node's guests.
/// </summary>
/// <param name="Guests">The guests that stay on the node. Those that are running now are started again afterwards.</param>
/// <param name="ShutdownSeconds">How long they may take to shut down; 0 leaves that to Proxmox VE, during the reboot.</param>
/// <param name="RebootSeconds">How long the reboot itself may take.</param>
/// <param name="VotesNeeded">The votes that must stay online without this node.</param>
public sealed record RebootPlan(IReadOnlyList<Vmid> Guests, int ShutdownSeconds, int RebootSeconds, int VotesNeeded)
{
    /// <summary>True when the node must still be in HA's maintenance mode.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool NeedsMaintenance { get; init; }

    /// <summary>True when Ceph's <c>noout</c> must still be set.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool NeedsNoOut { get; init; }

    /// <summary>The OSDs that have that flag; null when it is the whole cluster's.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Osds { get; init; }

    /// <summary>True when Ceph must still agree to stop the node's daemons.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AsksCeph { get; init; }
}
