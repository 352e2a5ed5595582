using NannyOrleans.Lab.Guests;
using NannyOrleans.Lab.Linux;

namespace NannyOrleans.Lab.Base;

/// <summary>
/// Debian 12 that can be upgraded to 13. Its archive lies beside the layer, outside the container, and is reached over the lab's bridge.
/// </summary>
/// <param name="Name">Its name in the cache and on the bridge.</param>
/// <param name="Script">The script in <c>Layers</c> that makes it.</param>
/// <param name="Packages">What that script installs instead of its usual services; empty for those.</param>
internal sealed record Debian12Layer(string Name, string Script, string Packages = "")
{
    private const string Release = "bookworm";

    /// <summary>Without services. Its archive is tiny, and its Debian 13 is made up.</summary>
    public static Debian12Layer Small { get; } = new("debian12-small", "debian12-small.sh");

    /// <summary>systemd, nginx, PostgreSQL, MariaDB and Dovecot. Its archive has the real packages of Debian 13.</summary>
    public static Debian12Layer Services { get; } = new("debian12-services", "debian12-services.sh");

    public static IReadOnlyList<Debian12Layer> All { get; } = [Small, Services];

    /// <summary>As <see cref="Services"/>, with other packages, which a plan names.</summary>
    public static Debian12Layer With(string packages) =>
        Services with { Name = "debian12-packages", Packages = packages.Replace(',', ' ').Replace('+', ' ') };

    /// <summary>The layer and its base, as overlayfs takes them, and its archive. They are made first when they are not there.</summary>
    public (string Layers, string Archive) Ready(string cache, string? mirror = null)
    {
        var debian = new DebianSystem(new(cache, Say), mirror).Ready(Release, CancellationToken.None).GetAwaiter().GetResult();
        var script = Resource.Text("layer/debian12-archive.sh") + Resource.Text($"layer/{Script}");
        var packages = Packages.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        string[] arguments = [$"http://{Bridge.Address}/{Name}", DebianSystem.Mirror(), .. packages];
        var made = new Layer(cache, debian, Say).Ready(Name, script, arguments, complete: layer =>
            ArchiveKey.Sign($"{layer}/own/archive", [$"{layer}/upper/etc/apt/trusted.gpg.d/lab-archive.gpg"]));
        return ($"{made}/upper:{debian}", $"{made}/own/archive");
    }

    /// <summary>True when it is among some directories that lie over each other.</summary>
    public bool IsIn(string layers) => layers.Contains($"layer-{Name}-", StringComparison.Ordinal);

    private static void Say(string text) => Native.Write(2, $"nanny-lab: {text}\n");
}
