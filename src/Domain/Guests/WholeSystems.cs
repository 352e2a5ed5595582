using System.Buffers;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Guests;

/// <summary>
/// Systems that are one image, or a snapshot that the next boot brings: a package manager may be there, and what it installs is refused, or gone after
/// the next restart. They are left alone.
/// </summary>
public static class WholeSystems
{
    /// <summary>The refusal to patch one.</summary>
    public const string Refused = "image-based";

    /// <summary>What such a system is updated with; null when it is none.</summary>
    public static string? UpdateOf(OsRelease os) =>
        OfId(os.Id) ?? os.IdLike.Select(OfId).FirstOrDefault(update => update is not null)
        ?? (os.Ostree || os.PrettyName.AsSpan().ContainsAny(OstreeNames) ? "bootc upgrade, or rpm-ostree upgrade" : null);

    private static string? OfId(string id) => id.ToLowerInvariant() switch
    {
        "opensuse-microos" or "microos" or "opensuse-leap-micro" or "leap-micro" or "sle-micro" or "sl-micro" or "opensuse-aeon" or "aeon" or "opensuse-kalpa" or "kalpa" => "transactional-update",
        "rhcos" or "scos" => "the cluster that it is part of (OpenShift)",
        "flatcar" or "coreos" => "update_engine_client -update",
        "ubuntu-core" => "snap refresh",
        "endless" => "eos-updater",
        "vanilla" => "abroot upgrade",
        "steamos" => "steamos-update",
        "hassos" or "haos" => "ha os update",
        "talos" => "talosctl upgrade",
        "bottlerocket" => "apiclient update",
        _ => null,
    };

    // As Fedora calls its own, for agents that do not say more.
    private static readonly SearchValues<string> OstreeNames =
        SearchValues.Create(["Silverblue", "Kinoite", "CoreOS", " Atomic)", "IoT Edition"], StringComparison.Ordinal);
}
