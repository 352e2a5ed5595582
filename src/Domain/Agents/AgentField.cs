using System.Globalization;
using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Domain.Agents;

/// <summary>What kind of value a field has, and so what it can be compared with.</summary>
internal enum FieldKind
{
    /// <summary>Text; one that is a number is ordered as one, before all that are none, so that vmid 99 comes before 100.</summary>
    Text,

    /// <summary>A number.</summary>
    Number,

    /// <summary>True or false.</summary>
    Flag,

    /// <summary>A point in time.</summary>
    Time,

    /// <summary>Several texts; it equals each of them.</summary>
    List,
}

/// <summary>A field that filters and sorting know.</summary>
/// <param name="Kind">What kind of value it has.</param>
/// <param name="Read">Its value in a row: string, double, bool, DateTimeOffset or a list of texts; null when the row has none.</param>
internal sealed record AgentField(FieldKind Kind, Func<AgentRow, object?> Read)
{
    /// <summary>All of them, by name.</summary>
    public static readonly IReadOnlyDictionary<string, AgentField> All = new Dictionary<string, AgentField>(StringComparer.Ordinal)
    {
        ["id"] = Text(row => row.Id),
        ["name"] = Text(row => row switch { GuestRow guest => guest.Name, HostRow host => host.Hostname, MachineRow machine => machine.Hostname, _ => null }),
        ["hostname"] = Text(row => row switch { HostRow host => host.Hostname, MachineRow machine => machine.Hostname, _ => null }),
        ["os_type"] = Text(row => row.OsType),
        ["os"] = Text(row => row.Os),
        ["os_version"] = Text(row => row.OsVersion),
        ["platform_family"] = Text(row => row.PlatformFamily),
        ["status"] = Text(row => row.Status),
        ["last_seen"] = new(FieldKind.Time, row => row.LastSeen),
        ["proxmox_role"] = Text(row => row.ProxmoxRole),
        ["proxmox_cluster"] = Text(row => row.ProxmoxCluster),
        ["proxmox_node_name"] = Text(row => row.ProxmoxNodeName),
        ["proxmox_parent_host"] = Text(row => row switch { GuestRow guest => guest.ProxmoxParentHost, MachineRow machine => machine.ProxmoxParentHost, _ => null }),
        ["proxmox_type"] = Text(row => (row as GuestRow)?.ProxmoxType),
        ["proxmox_vmid"] = Text(row => row switch { GuestRow guest => guest.ProxmoxVmid, MachineRow machine => machine.ProxmoxVmid, _ => null }),
        ["vm_agent"] = Text(row => (row as GuestRow)?.VmAgent),
        ["replaced_by"] = Text(row => (row as GuestRow)?.ReplacedBy),
        ["ip_address"] = Text(row => row.IpAddress),
        ["ip_addresses"] = new(FieldKind.List, row => row.IpAddresses),
        ["mac_addresses"] = new(FieldKind.List, row => row.MacAddresses),
        ["smbios_uuid"] = Text(row => row.SmbiosUuid),
        ["tags"] = new(FieldKind.List, row => row.Tags),
        ["notes"] = Text(row => row.Notes),
        ["cores"] = Number(row => row.Cores),
        ["cpu_percent"] = Number(row => row.CpuPercent),
        ["memory_bytes"] = Number(row => row.MemoryBytes),
        ["memory_used_bytes"] = Number(row => row.MemoryUsedBytes),
        ["swap_bytes"] = Number(row => row.SwapBytes),
        ["swap_used_bytes"] = Number(row => row.SwapUsedBytes),
        ["disk_bytes"] = Number(row => row.DiskBytes),
        ["disk_used_bytes"] = Number(row => row.DiskUsedBytes),
        ["root_disk_bytes"] = Number(row => row.RootDiskBytes),
        ["network_in_per_second"] = Number(row => row.NetworkInPerSecond),
        ["network_out_per_second"] = Number(row => row.NetworkOutPerSecond),
        ["uptime_seconds"] = Number(row => row.UptimeSeconds),
        ["load1"] = Number(row => row switch { HostRow host => host.Load1, MachineRow machine => machine.Load1, _ => null }),
        ["guest_count"] = Number(row => (row as HostRow)?.GuestCount),
        ["pending_updates"] = Number(row => row.PendingUpdates),
        ["security_updates"] = Number(row => row.SecurityUpdates),
        ["other_updates"] = Number(row => row.OtherUpdates),
        ["other_security_updates"] = Number(row => row.OtherSecurityUpdates),
        ["other_update_status"] = Text(row => row.OtherUpdateStatus),
        ["update_status"] = Text(row => row.UpdateStatus),
        ["update_failure"] = Text(row => row.UpdateFailure?.Code),
        ["reboot_required"] = new(FieldKind.Flag, row => row.RebootRequired),
        ["watch_only"] = new(FieldKind.Flag, row => row.WatchOnly),
        ["update_policy"] = Text(row => row.UpdatePolicy.Spell()),
        ["verdict"] = Text(row => row.Verdict),
        ["packages_state"] = Text(row => row.PackagesState),
        ["restart_state"] = Text(row => row.RestartState),
        ["applications_state"] = Text(row => row.ApplicationsState),
        ["vulnerabilities_state"] = Text(row => row.VulnerabilitiesState),
        ["release_state"] = Text(row => row.ReleaseState),
        ["gaps"] = new(FieldKind.List, row => row.Gaps),
        ["services_to_restart"] = new(FieldKind.List, row => row.ServicesToRestart),
        ["release"] = Text(row => row.Release),
        ["upgrade_to"] = Text(row => (row as GuestRow)?.UpgradeTo),
        ["supported_until"] = Day(row => row.SupportedUntil),
        ["paid_support_until"] = Day(row => row.PaidSupportUntil),
        ["new_config_files"] = new(FieldKind.List, row => row.NewConfigFiles),
        ["entrypoint"] = Text(row => (row as GuestRow)?.Entrypoint),
        ["lock"] = Text(row => (row as GuestRow)?.Lock),
        ["agentless_vm"] = new(FieldKind.Flag, row => (row as GuestRow)?.AgentlessVm),
        ["guest_agent"] = new(FieldKind.Text, row => (row as GuestRow)?.GuestAgent),
        ["not_covered"] = new(FieldKind.Text, row => (row as GuestRow)?.NotCovered),
        ["template"] = new(FieldKind.Flag, row => (row as GuestRow)?.Template),
        ["unprivileged"] = new(FieldKind.Flag, row => (row as GuestRow)?.Unprivileged),
        ["onboot"] = new(FieldKind.Flag, row => (row as GuestRow)?.Onboot),
        ["ha_managed"] = new(FieldKind.Flag, row => (row as GuestRow)?.HaManaged),
        ["ha_state"] = Text(row => (row as GuestRow)?.HaState),
        ["pool"] = Text(row => (row as GuestRow)?.Pool),
        ["deleted_at"] = new(FieldKind.Time, row => (row as GuestRow)?.DeletedAt),
        ["updates_at"] = new(FieldKind.Time, row => row.UpdatesAt),
        ["pve_version"] = Text(row => (row as HostRow)?.PveVersion),
        ["agent_version"] = Text(row => row switch { HostRow host => host.AgentVersion, MachineRow machine => machine.AgentVersion, _ => null }),
        ["kernel"] = Text(row => row switch { HostRow host => host.Kernel, MachineRow machine => machine.Kernel, _ => null }),
        ["problem"] = Text(row => (row as GuestRow)?.Problem),
    };

    /// <summary>The fields that each sample of a host changes.</summary>
    public static readonly IReadOnlySet<string> Measured = new HashSet<string>(StringComparer.Ordinal)
    {
        "last_seen", "cores", "cpu_percent", "memory_bytes", "memory_used_bytes", "swap_bytes", "swap_used_bytes", "disk_bytes",
        "disk_used_bytes", "root_disk_bytes", "network_in_per_second", "network_out_per_second", "uptime_seconds", "load1",
    };

    /// <summary>Orders two known values of one field. Of texts those that are numbers come first, by size.</summary>
    public static int Compare(object? one, object? other) => (one, other) switch
    {
        (string a, string b) => Compare(a, b),
        (double a, double b) => a.CompareTo(b),
        (bool a, bool b) => a.CompareTo(b),
        (DateTimeOffset a, DateTimeOffset b) => a.CompareTo(b),
        (IReadOnlyList<string> a, IReadOnlyList<string> b) => string.CompareOrdinal(string.Join(',', a), string.Join(',', b)),
        _ => 0,
    };

    // Numbers apart from texts: 2, 10, 1a would otherwise go round in a circle, and a sort by it is none.
    private static int Compare(string one, string other) => (AsNumber(one), AsNumber(other)) switch
    {
        ({ } a, { } b) => a.CompareTo(b),
        (null, null) => string.CompareOrdinal(one, other),
        (var a, _) => a is null ? 1 : -1,
    };

    private static double? AsNumber(string text)
    {
        // A sort of 100,000 names asks this a million times. The parser would also take the names "nan" and "infinity".
        if (text is [var first, ..] && char.IsAsciiLetter(first))
        {
            return null;
        }

        return double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number : null;
    }

    private static AgentField Text(Func<AgentRow, string?> read) => new(FieldKind.Text, read);

    private static AgentField Day(Func<AgentRow, DateOnly?> read) =>
        new(FieldKind.Time, row => read(row) is { } day ? new DateTimeOffset(day, TimeOnly.MinValue, TimeSpan.Zero) : null);

    private static AgentField Number(Func<AgentRow, double?> read) => new(FieldKind.Number, row => read(row));
}
