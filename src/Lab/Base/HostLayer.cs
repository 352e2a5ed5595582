using System.Security.Cryptography;
using System.Text;
using NannyOrleans.Lab.Hosts;
using NannyOrleans.Lab.Linux;

namespace NannyOrleans.Lab.Base;

/// <summary>Proxmox VE over the base: its packages, installed, and a mirror of the servers it has them from, signed with a key of the lab's.</summary>
internal sealed class HostLayer(string baseDirectory)
{
    public string Ready(PveRelease release)
    {
        var packages = HostPackages.Proxmox(release).Select(p => $"{p.Name}|{p.Version}|{(p.IsInstalled ? "installed" : "repository")}|pve|{p.Depends}|{p.Title}|{p.Kernel}\n");
        var list = string.Concat(packages);
        var files = new[] { "apt-method.pl", "uname.sh", "update-grub.sh" };
        // What the script reads is part of what it makes: it stands in the arguments, too.
        return new Layer(Path.GetDirectoryName(baseDirectory)!, baseDirectory, text => Native.Write(2, $"nanny-lab: {text}\n")).Ready(
            $"host-{release.Name}", Resource.Text("layer/host.sh"), [release.CodeName, .. files.Select(f => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Resource.Text($"layer/{f}"))))), list],
            own =>
            {
                File.WriteAllText($"{own}/packages", list);
                File.WriteAllText($"{own}/removed", HostPackages.Removed(release));
                foreach (var file in files) { File.WriteAllText($"{own}/{file}", Resource.Text($"layer/{file}")); }
            },
            layer => Sign(layer, release));
    }

    /// <summary>Each Release with a key made for this layer, which its hosts trust for whatever they trust Proxmox' and Debian's.</summary>
    private static void Sign(string layer, PveRelease release)
    {
        var keyrings = new[] { "proxmox", "debian" }.Select(name => $"{layer}/upper/usr/share/keyrings/{name}-archive-keyring.gpg").ToList();
        if (release.Major < 9) { keyrings.Add($"{layer}/own/etc/apt/trusted.gpg.d/proxmox-release-{release.CodeName}.gpg"); }
        ArchiveKey.Sign($"{layer}/upper/srv/mirror", keyrings);
    }
}
