using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Updates;

/// <summary>
/// The sources of images and applications, for what is needed before a server has answered, or from an older one. The server decides
/// what a name means. A test holds this list equal to the server's.
/// </summary>
internal static class KnownUpdateSources
{
    public const string OfGuestSettings = "application";

    public static readonly (ItemPrefix Prefix, bool VersionsAreDigests)[] All =
    [
        (new("compose", ["docker"], HasProjects: true), true),
        (new("podman", [], HasProjects: true), true),
        (new(OfGuestSettings, ["applications"], HasProjects: false), false),
    ];

    public static string[] Names => [.. All.Select(source => source.Prefix.Source)];

    public static bool VersionsAreDigests(string? name) => All.Any(source => source.Prefix.Source == name && source.VersionsAreDigests);

    /// <summary>Spells a held name as the server stores it.</summary>
    public static string ReadHeld(string typed) => HeldNames.Read(typed, [.. All.Select(source => source.Prefix)]);
}
