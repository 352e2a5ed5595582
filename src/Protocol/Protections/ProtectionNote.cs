using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Protocol.Protections;

/// <summary>What protection did to a guest or its storage, and a person must know. Its host reports it for as long as it lasts.</summary>
/// <param name="Vmid">The guest.</param>
/// <param name="Kind">The kind of its alert: <c>guest-frozen</c> or <c>removal-failed</c>.</param>
/// <param name="About">The snapshot or backup.</param>
/// <param name="Text">What happened.</param>
public sealed record ProtectionNote(Vmid Vmid, string Kind, string About, string Text)
{
    /// <summary>A command that freezes the guest was ended in its middle.</summary>
    public const string Frozen = "guest-frozen";

    /// <summary>A snapshot or backup could not be removed from its storage.</summary>
    public const string Left = "removal-failed";

    /// <summary>The most notes of one host.</summary>
    public const int Most = 200;
}
