using NannyOrleans.Lab.Linux;

namespace NannyOrleans.Lab.Base;

/// <summary>Real programs of Debian over the base, as the script of that name in <c>Layers</c> installs them.</summary>
internal sealed record DebianLayer(string Name)
{
    /// <summary>systemd and some services.</summary>
    public static DebianLayer Services { get; } = new("services");

    /// <summary>Docker's engine, Compose and a registry.</summary>
    public static DebianLayer Docker { get; } = new("docker");

    /// <summary>systemd, Podman and a registry.</summary>
    public static DebianLayer Podman { get; } = new("podman");

    public static IReadOnlyList<DebianLayer> All { get; } = [Services, Docker, Podman];

    /// <summary>The layer and its base, as overlayfs takes them. Its first making fetches packages from this machine's mirror.</summary>
    public string Over(string baseDirectory)
    {
        var layer = new Layer(Path.GetDirectoryName(baseDirectory)!, baseDirectory, text => Native.Write(2, $"nanny-lab: {text}\n"));
        var made = layer.Ready(Name, Resource.Text($"layer/{Name}.sh"), [DebianSystem.Mirror(), BaseRootfs.Release]);
        return $"{made}/upper:{baseDirectory}";
    }

    /// <summary>True when it is among some directories that lie over each other.</summary>
    public bool IsIn(string layers) => layers.Contains($"layer-{Name}-", StringComparison.Ordinal);
}
