using System.Globalization;

namespace NannyOrleans.Agent.Inventories;

/// <summary>What a host has installed, as far as that decides which repositories it needs.</summary>
/// <param name="HasMetapackage">Whether <c>proxmox-ve</c> is installed.</param>
/// <param name="Ceph">The first number of the version of Ceph's daemons, 0 when it can't be read; null without any daemon.</param>
internal sealed record ProxmoxPackages(bool HasMetapackage, int? Ceph)
{
    /// <summary>The version of <c>pve-container</c>; null when it is not installed.</summary>
    public string? Container { get; init; }

    /// <summary>Reads the lines of dpkg's status.</summary>
    public static ProxmoxPackages In(IEnumerable<string> status)
    {
        var found = new ProxmoxPackages(HasMetapackage: false, Ceph: null);
        string? package = null;
        var isInstalled = false;
        var number = 0;
        string? version = null;
        foreach (var line in status.Append(string.Empty))
        {
            // Not ceph-common, which every host has.
            if (line is Metapackage or ContainerPackage or "Package: ceph-osd" or "Package: ceph-mon" or "Package: ceph-mds")
            {
                (package, isInstalled, number, version) = (line, false, 0, null);
            }
            else if (package is null)
            {
                continue;
            }
            else if (line.StartsWith("Status: ", StringComparison.Ordinal))
            {
                // While it is updated it is unpacked or half configured, and not missing.
                isInstalled = line.TrimEnd().Split(' ')[^1] is not ("not-installed" or "config-files");
            }
            else if (line.StartsWith(Version, StringComparison.Ordinal))
            {
                version = line[Version.Length..].Trim();
                number = int.TryParse(version.Split('.')[0], CultureInfo.InvariantCulture, out var first) ? first : 0;
            }
            else if (line.Length is 0)
            {
                if (isInstalled)
                {
                    found = package switch
                    {
                        Metapackage => found with { HasMetapackage = true },
                        ContainerPackage => found with { Container = version },
                        _ => found with { Ceph = number },
                    };
                }

                package = null;
            }
        }

        return found;
    }

    private const string Metapackage = "Package: proxmox-ve";
    private const string ContainerPackage = "Package: pve-container";
    private const string Version = "Version: ";
}
