using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>Orders versions as each package manager does.</summary>
public static class VersionOrder
{
    private static readonly DpkgOrder Dpkg = new();
    private static readonly RpmOrder Rpm = new();
    private static readonly PacmanOrder Pacman = new();
    private static readonly ApkOrder Apk = new();

    /// <summary>The order of a family; dpkg's for an unknown one. It takes any text, never throws, and allocates nothing.</summary>
    public static IComparer<string> Of(PlatformFamily family) => family switch
    {
        PlatformFamily.Rhel or PlatformFamily.Suse => Rpm,
        PlatformFamily.Arch => Pacman,
        PlatformFamily.Alpine => Apk,
        _ => Dpkg,
    };
}
