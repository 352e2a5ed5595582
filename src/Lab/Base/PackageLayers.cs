using NannyOrleans.Lab.Linux;

namespace NannyOrleans.Lab.Base;

/// <summary>Debian with systemd and the packages that a plan names, each with its services enabled as Debian installs them.</summary>
internal static class PackageLayers
{
    /// <summary>What Debian's template has beyond systemd, as far as tests need it, and the client for a server's backups.</summary>
    public const string OfTemplate = "ca-certificates,postgresql-client";

    private const string Name = "packages";

    /// <summary>The layers and their base, as overlayfs takes them. They are made first when they are not there.</summary>
    /// <param name="baseDirectory">The lab's base.</param>
    /// <param name="packages">As <see cref="PlannedGuest.Packages"/>.</param>
    public static string Over(string baseDirectory, string packages)
    {
        var layers = baseDirectory;
        foreach (var part in packages.Split('+'))
        {
            var layer = new Layer(Path.GetDirectoryName(baseDirectory)!, layers, text => Native.Write(2, $"nanny-lab: {text}\n"));
            string[] arguments = [DebianSystem.Mirror(), BaseRootfs.Release, .. part.Split(',')];
            layers = $"{layer.Ready(Name, Resource.Text("layer/packages.sh"), arguments)}/upper:{layers}";
        }

        return layers;
    }

    /// <summary>True when such a layer, also one of Debian 12, is among some directories that lie over each other.</summary>
    public static bool AreIn(string layers) =>
        layers.Contains($"layer-{Name}-", StringComparison.Ordinal) || Debian12Layer.With("").IsIn(layers);
}
