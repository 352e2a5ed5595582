using System.Text.Json.Serialization;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Releases;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Agents;

/// <summary>A container or virtual machine.</summary>
public sealed record GuestRow : AgentRow
{
    /// <summary>Its name.</summary>
    [JsonPropertyOrder(-19)]
    public required string Name { get; init; }

    /// <summary>Its number, as text.</summary>
    [JsonPropertyOrder(-11)]
    public required string ProxmoxVmid { get; init; }

    /// <summary><c>lxc</c> or <c>qemu</c>.</summary>
    [JsonPropertyOrder(-10)]
    public required string ProxmoxType { get; init; }

    /// <summary>The agent of the host it is on; null when that has none.</summary>
    [JsonPropertyOrder(-9)]
    public string? ProxmoxParentHost { get; init; }

    /// <summary>The agent inside a VM; null when there is none that is known.</summary>
    public string? VmAgent { get; init; }

    /// <summary>Of the spare guest of a restore: the number of the guest that counts instead. Null for any other.</summary>
    public string? ReplacedBy { get; init; }

    /// <summary>Whether a VM may be patched through its QEMU guest agent; null for a container.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? AgentlessVm { get; init; }

    /// <summary>
    /// What is allowed through a VM's QEMU guest agent: <c>off</c>, <c>checks</c> or <c>updates</c>; null for a container.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? GuestAgent { get; init; }

    /// <summary>Why the system of a VM gets no command, such as Windows or an appliance; null for any other guest.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? NotCovered { get; init; }

    /// <summary>What a person should know of updates through the guest agent; there only where it is allowed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? AgentlessVmWarning => AgentlessVm is true ? GuestAgents.Warning : null;

    /// <summary>What a container that was made from an image runs; null for any other guest.</summary>
    public string? Entrypoint { get; init; }

    /// <summary>Whether the packages of such a container are updated; null for any other guest.</summary>
    public bool? UpdateImage { get; init; }

    /// <summary>The release that a container can be upgraded to, such as <c>Debian 13</c>; null when there is no such upgrade.</summary>
    public string? UpgradeTo { get; init; }

    /// <summary>Proxmox's lock on it; null when there is none.</summary>
    public string? Lock { get; init; }

    /// <summary>Whether it is a template.</summary>
    public required bool Template { get; init; }

    /// <summary>Whether a container is unprivileged; null for a VM, or not known.</summary>
    public bool? Unprivileged { get; init; }

    /// <summary>Whether it starts with its host; null when not known.</summary>
    public bool? Onboot { get; init; }

    /// <summary>Whether HA manages it; null when not known.</summary>
    public bool? HaManaged { get; init; }

    /// <summary>What HA says of it; null when nothing.</summary>
    public string? HaState { get; init; }

    /// <summary>Proxmox VE's resource pool that it is in, such as <c>customers/acme</c>; null when it is in none, or not known.</summary>
    public string? Pool { get; init; }

    /// <summary>Its disks and mount points; null when not known.</summary>
    public IReadOnlyList<GuestDisk>? Disks { get; init; }

    /// <summary>Whether the family is a person's word.</summary>
    public bool PlatformFamilyOverridden { get; init; }

    /// <summary>When it was found deleted; null while it is not.</summary>
    public DateTimeOffset? DeletedAt { get; init; }

    /// <summary>Why something is unknown; null when nothing is.</summary>
    public string? Problem { get; init; }

    internal static GuestRow Of(string clusterName, NodeView node, GuestView guest)
    {
        var (seen, metrics) = (guest.Seen, guest.Metrics);
        return new()
        {
            Id = guest.Id,
            Name = guest.Name,
            OsType = guest.Type is GuestType.Lxc || guest.PlatformFamily is not Guests.PlatformFamily.Unknown || seen.OsType is "l24" or "l26" ? "linux"
                : seen.OsType is ['w', ..] || seen.Os?.Id is "mswindows" ? "windows"
                : "unknown",
            PlatformFamily = Spell(guest.PlatformFamily),
            ProxmoxRole = "guest",
            ProxmoxCluster = clusterName,
            ProxmoxNodeName = node.Name.Value,
            ProxmoxVmid = guest.Vmid.ToString(),
            ProxmoxType = GuestIds.Spell(guest.Type),
            ProxmoxParentHost = node.Agent?.Value,
            VmAgent = guest.Agent?.Value,
            WatchOnly = node.WatchesOnly && guest.Agent is null,
            UpdatePolicy = guest.Policy,
            HeldUpdates = guest.Patches?.Held ?? 0,
            HeldSecurityUpdates = guest.Patches?.HeldSecurity ?? 0,
            OtherUpdateSources = guest.Updates.ListInstallableSources(guest.Access?.AllowsCommands is true),
            OtherUpdatesDueAt = MinimumAge.FindLastDue(guest.Updates, guest.Access?.MinimumAgeDays),
            ReplacedBy = guest.ReplacedBy?.ToString(),
            AgentlessVm = guest.Type is GuestType.Qemu ? GuestAgents.UseOf(guest) is GuestAgentUse.Updates : null,
            GuestAgent = guest.Type is GuestType.Qemu ? GuestAgents.UseOf(guest).ToString().ToLowerInvariant() : null,
            NotCovered = GuestAgents.Uncovered(guest)?.Reason,
            Status = guest.DeletedAt is not null ? "deleted" : guest.Status.ToString().ToLowerInvariant(),
            LastSeen = guest.LastSeen,
            IpAddress = guest.IpAddress,
            IpAddresses = seen.Addresses,
            MacAddresses = seen.Networks is null ? null : [.. seen.Networks.Select(network => network.Mac).OfType<string>()],
            Os = guest.Os,
            OsVersion = seen.Os?.VersionId,
            Cores = seen.Cores,
            CpuPercent = metrics?.CpuCores is { } used && seen.Cores is > 0 and var cores ? Math.Round(100 * used / cores, 2) : null,
            MemoryBytes = seen.MemoryBytes,
            MemoryUsedBytes = metrics?.Memory?.UsedBytes,
            SwapBytes = seen.SwapBytes,
            SwapUsedBytes = metrics?.Swap?.UsedBytes,
            DiskBytes = Totals.DiskBytes(seen),
            DiskUsedBytes = metrics?.Disk?.UsedBytes,
            RootDiskBytes = metrics?.Disk?.TotalBytes,
            NetworkInPerSecond = metrics?.NetworkInPerSecond,
            NetworkOutPerSecond = metrics?.NetworkOutPerSecond,
            UptimeSeconds = guest.UptimeSeconds,
            PendingUpdates = guest.PendingUpdates,
            SecurityUpdates = MachineStatus.Shown(guest.Patches?.Security, guest.MachineStatus),
            Gaps = guest.MachineStatus?.Gaps,
            OtherUpdates = OthersPending(guest.Updates, guest.MachineStatus),
            OtherSecurityUpdates = guest.Updates.SumOfOthers(source => source.Security),
            OtherUpdateFailure = WhyOthersAreUnknown(guest.Updates, guest.MachineStatus),
            UpdateStatus = Spell(guest.UpdateStatus),
            RebootRequired = guest.RebootRequired,
            Facets = guest.MachineStatus?.Facets,
            NotLookedAt = guest.MachineStatus?.NotLookedAt.OnMachine(),
            ServicesToRestart = guest.MachineStatus?.OldServices,
            Release = guest.MachineStatus?.Release,
            UpgradeTo = NextReleaseOf(guest),
            SupportedUntil = guest.MachineStatus?.SupportedUntil,
            PaidSupportUntil = guest.PaidSupportUntil,
            NewConfigFiles = guest.Patches?.NewConfigFiles,
            Entrypoint = seen.Entrypoint,
            UpdateImage = seen.Entrypoint is null ? null : !guest.IsImage,
            UpdatesAt = guest.Patches?.At,
            UpdateFailure = guest.Updates.Trouble?.Failure,
            InstallFailure = guest.Updates.InstallFailure,
            UpdateOperation = (guest.Updates.Trouble?.Operation ?? guest.Patches?.Operation)?.Value,
            SmbiosUuid = seen.SmbiosUuid,
            Lock = guest.Lock,
            Template = guest.Template,
            Unprivileged = seen.Unprivileged,
            Onboot = seen.OnBoot,
            HaManaged = seen.HaManaged,
            HaState = seen.HaState,
            Pool = seen.Pool,
            Disks = seen.Disks,
            Tags = guest.Tags,
            Notes = guest.Notes,
            PlatformFamilyOverridden = guest.FamilyOverridden,
            DeletedAt = guest.DeletedAt,
            Problem = guest.Problem,
        };
    }

    // Templates, spare and deleted guests have no standing.
    private static string? NextReleaseOf(GuestView guest) =>
        guest is { Type: GuestType.Lxc, Seen.Entrypoint: null, MachineStatus.Release: not null }
            ? NextRelease.Of(SystemSeen.ReleaseOf(guest.Seen, guest.Patches?.System), guest.Patches?.UnfinishedRelease)
            : null;
}
