using NannyOrleans.Api.Dashboard.Calls;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Contracts.Protections;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Api.Dashboard.Pages.Patching;

/// <summary>Whether a machine gets a snapshot or backup before its updates.</summary>
/// <param name="IsSaved">True only when that is known.</param>
/// <param name="Words">The same in whole sentences.</param>
public sealed record UpdateSaving(bool IsSaved, string Words)
{
    /// <summary>Its icon.</summary>
    public Glyph Icon => IsSaved ? Glyph.Snapshot : Glyph.Info;

    /// <summary>True for a role of a machine that has a protection.</summary>
    public static bool IsForRole(string role) => role is "guest" or "vm";

    /// <summary>The address of a guest's protection.</summary>
    public static string PathOf(string id) => $"/api/protections/{Uri.EscapeDataString(id)}";

    /// <summary>That of a machine.</summary>
    /// <param name="role">Its role: host, guest, vm or standalone.</param>
    /// <param name="protection">What was read from <see cref="PathOf"/>.</param>
    /// <param name="updates">What would be installed; null for packages.</param>
    public static UpdateSaving Of(string role, Reading<ProtectionView> protection, FreeUpdate[]? updates = null) => protection switch
    {
        _ when role is "host" => new(false, "No snapshot is taken, and the node is not rebooted. A rolling update can reboot it."),
        _ when !IsForRole(role) => new(false, "No snapshot can be taken outside Proxmox VE."),
        { Problem: not null } => new(false, "Whether a snapshot is taken first is not known: its protection can't be read."),
        { Value: null } => new(false, "Reading its protection…"),
        { Value.Unprotected: [var gap, ..] } => new(false, gap.Message),
        { Value: var own } => Of(own, updates ?? []),
    };

    private static UpdateSaving Of(ProtectionView own, FreeUpdate[] updates)
    {
        // An application gets a snapshot or backup without any setting.
        var onlyCommands = updates is not [] && updates.All(update => UpdateSourceKind.Of(update.Source).NeedsProtection);
        var effective = own.Effective ?? own.Spec;
        var condition = effective.IsRequired() || onlyCommands ? string.Empty : ", if possible";
        var method = effective.Method ?? (onlyCommands ? ProtectionMethod.SnapshotOrBackup : ProtectionMethod.None);
        return method switch
        {
            ProtectionMethod.Snapshot => new(true, $"A snapshot is taken first{condition}."),
            ProtectionMethod.SnapshotOrBackup when own.NoSnapshot is null => new(true, $"A snapshot is taken first{condition}."),
            ProtectionMethod.Backup or ProtectionMethod.SnapshotOrBackup =>
                new(true, $"A backup is made first{condition}, unless a recent one is verified."),
            _ => new(false, "No snapshot is taken first, so a bad update can't be rolled back."),
        };
    }
}
