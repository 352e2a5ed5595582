using System.Globalization;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Releases;

/// <summary>What a check has read inside a machine. Its host can't see that in a VM, nor a Backup Server in a container.</summary>
/// <param name="Id"><c>ID</c> of its <c>os-release</c>.</param>
/// <param name="VersionId"><c>VERSION_ID</c>.</param>
/// <param name="PrettyName"><c>PRETTY_NAME</c>.</param>
/// <param name="SupportEnd"><c>SUPPORT_END</c>, as it is written there.</param>
/// <param name="BackupServer">The version of Proxmox Backup Server; null without one.</param>
public sealed record SystemSeen(
    string? Id = null, string? VersionId = null, string? PrettyName = null, string? SupportEnd = null, string? BackupServer = null)
{
    /// <summary>The release of a guest; null when nobody has read its system. What its host reads now goes before a check's word.</summary>
    public static ReleaseSupport? ReleaseOf(GuestSeen guest, SystemSeen? ofCheck) =>
        ReleaseTable.Of(Of(guest, ofCheck), pveVersion: null, ofCheck?.BackupServer);

    /// <summary>
    /// The system of a guest. A guest agent does not tell the end of support, which a check of the same release has read.
    /// </summary>
    public static OsRelease? Of(GuestSeen guest, SystemSeen? ofCheck)
    {
        var checkedSystem = ofCheck?.AsOsRelease();
        if (guest is { Type: GuestType.Qemu, Os: { } said } && said.Id == checkedSystem?.Id && said.VersionId == checkedSystem.VersionId)
        {
            return said with { SupportEnd = checkedSystem.SupportEnd };
        }

        return guest.Os ?? checkedSystem;
    }

    /// <summary>The release of a host or machine. Only a check tells of the Backup Server beside an older agent.</summary>
    public static ReleaseSupport? ReleaseOf(HostSeen? host, string? pveVersion, SystemSeen? ofCheck) =>
        ReleaseTable.Of(host?.Os, pveVersion, host?.BackupServerVersion ?? ofCheck?.BackupServer);

    private OsRelease? AsOsRelease()
    {
        if (Id is null)
        {
            return null;
        }

        var hasEnd = DateOnly.TryParseExact(SupportEnd, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out var end);
        return new(Id, [], VersionId, PrettyName) { SupportEnd = hasEnd ? end : null };
    }
}
