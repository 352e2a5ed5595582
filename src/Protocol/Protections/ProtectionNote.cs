using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Protocol.Protections;

/// <summary>What protection did to a guest or its storage, and a person must know. Its host reports it for as long as it lasts.</summary>
/// <param name="Vmid">The guest.</param>
/// <param name="Kind">The kind of its alert, such as <c>guest-frozen</c> or <c>removal-failed</c>.</param>
/// <param name="About">The snapshot, backup or backup job.</param>
/// <param name="Text">What happened.</param>
public sealed record ProtectionNote(Vmid Vmid, string Kind, string About, string Text)
{
    /// <summary>A command that freezes the guest was ended in its middle.</summary>
    public const string Frozen = "guest-frozen";

    /// <summary>A snapshot or backup could not be removed from its storage.</summary>
    public const string Left = "removal-failed";

    /// <summary>A restored guest is not in a backup job that the guest it replaces was in.</summary>
    public const string MissingFromJob = "missing-from-backup-job";

    /// <summary>One of the owner's backups was made while the guest had a bad update.</summary>
    public const string BadUpdateSaved = "backup-of-bad-update";

    /// <summary>The most notes of one host.</summary>
    public const int Most = 200;
}
