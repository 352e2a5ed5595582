using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Clusters;

/// <summary>What a host or machine has for protecting updates, as its agent last reported.</summary>
/// <param name="Protects">Whether its agent knows snapshots, backups and probes.</param>
/// <param name="RunsCommands">Whether its agent runs the commands of probes; null when it does not say.</param>
/// <param name="BackupStorages">Its enabled storages that take backups; null when they are not known.</param>
public sealed record ProtectionMeans(bool Protects, bool? RunsCommands, IReadOnlyList<string>? BackupStorages)
{
    /// <summary>True when its configuration allows the commands that update applications.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RunsUpdateCommands { get; init; }

    /// <summary>True when its agent can download updates before their installation.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Downloads { get; init; }

    /// <summary>True when its agent refuses all that changes a machine.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool WatchOnly { get; init; }

    /// <summary>True when its agent can check guests before and after a run.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ChecksClients { get; init; }

    /// <summary>True when its agent can revert updates, and checks what a rollback would discard.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Reverts { get; init; }

    /// <summary>True when its agent has health checks for the node itself.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ChecksNode { get; init; }

    /// <summary>True when its agent keeps the weekly run's restore points in a nightly run.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool KeepsWeeklyPoints { get; init; }

    /// <summary>True when its agent can isolate a guest during the update of an application.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Isolates { get; init; }

    /// <summary>True when its agent can install only Debian's security fixes on the node.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool InstallsDebianFixes { get; init; }

    /// <summary>Reads them from an inventory; null without one.</summary>
    public static ProtectionMeans? Of(Inventory? inventory)
    {
        if (inventory is null)
        {
            return null;
        }

        var watchesOnly = Capability.Has(inventory, Capability.WatchOnly);
        var forBackups = inventory.Storages?.Where(storage => storage.Content.Contains("backup") && storage.Status is not "disabled");
        return new(
            Capability.Has(inventory, Capability.Protection),
            inventory.Capabilities?.Contains(Capability.ProbeCommands),
            forBackups?.Select(storage => storage.Name).ToArray())
        {
            RunsUpdateCommands = Capability.Has(inventory, Capability.UpdateCommands),
            Downloads = Capability.Has(inventory, Capability.Downloads) && !watchesOnly,
            WatchOnly = watchesOnly,
            ChecksClients = Capability.Has(inventory, Capability.ClientChecks),
            Reverts = Capability.Has(inventory, Capability.Reverts),
            ChecksNode = Capability.Has(inventory, Capability.NodeUpdates),
            KeepsWeeklyPoints = Capability.Has(inventory, Capability.NightlyUpdates),
            Isolates = Capability.Has(inventory, Capability.Isolation),
            InstallsDebianFixes = Capability.Has(inventory, Capability.DebianSecurity),
        };
    }
}
