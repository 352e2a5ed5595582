using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Protections;

/// <summary>A guest that can't have its protection, as is known before its update.</summary>
/// <param name="Id">The guest's id, which is also its scope; of a machine outside Proxmox VE its agent's.</param>
/// <param name="Name">Its name.</param>
/// <param name="Cause">Why not, as the end of a sentence.</param>
/// <param name="StopsUpdates">True when it is not updated; false when it is updated without protection.</param>
/// <param name="Choices">What a person can do about it.</param>
public sealed record ProtectionGap(string Id, string Name, string Cause, bool StopsUpdates, IReadOnlyList<ProtectionChoice> Choices)
{
    /// <summary>What becomes of its updates and why, as a sentence.</summary>
    public string Message => StopsUpdates ? $"{Name} will not be updated: {Cause}." : $"{Name} will be updated unprotected: {Cause}.";

    /// <summary>All choices, a sentence each.</summary>
    public string Cure => string.Join(" Or: ", Choices.Select(choice => choice.Text));
}

/// <summary>One choice for a guest that can't have its protection.</summary>
/// <param name="Code">Which one: <c>backup</c>, <c>snapshot</c>, <c>other-storage</c>, <c>without</c>, or <c>remove-cause</c>.</param>
/// <param name="Text">The choice as a sentence.</param>
public sealed record ProtectionChoice(string Code, string Text)
{
    /// <summary>Use a backup where there is no snapshot.</summary>
    public const string Backup = "backup";

    /// <summary>Use a snapshot where there is no backup.</summary>
    public const string Snapshot = "snapshot";

    /// <summary>Write backups to a storage that the host has.</summary>
    public const string OtherStorage = "other-storage";

    /// <summary>Update without a snapshot or backup.</summary>
    public const string Without = "without";

    /// <summary>Change the guest, its host or its agent.</summary>
    public const string RemoveCause = "remove-cause";

    /// <summary>The fields that make this choice in the guest's own protection; null when it is made elsewhere.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Protection? Fields { get; init; }
}
