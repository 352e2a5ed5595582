using System.Text.Json.Nodes;
using NannyOrleans.Lab.Commands;
using NannyOrleans.Lab.Guests;

namespace NannyOrleans.Lab.Hosts;

/// <summary>
/// Where a host's own jobs run when guests are simulated: a directory like a simulated guest's, with Proxmox VE's packages.
/// </summary>
internal sealed class SimulatedHostSystem(LabDirectory directory, PlannedHost host)
{
    private readonly PveRelease release = PveRelease.Of(host.Release);

    private string Folder => $"{directory.Path}/guests/host-{host.Name}";

    /// <summary>Makes it where it is missing, with all updates pending.</summary>
    public void Make() => SimulatedGuests.MakeSystem(
        Folder, host.Name, Updates().Select(update => (update.Installed.Name, update.Installed.Version, update.Pending.Version)));

    /// <summary>Throws away what jobs have installed.</summary>
    public void Reset()
    {
        if (Directory.Exists(Folder)) { Directory.Delete(Folder, recursive: true); }
        HostFiles.LayAgain(directory.Host(host.Name), host);
        Make();
    }

    /// <summary>Writes what jobs have installed into the host's files: dpkg's status, the new kernel, the list of updates.</summary>
    public void Publish()
    {
        var versions = File.ReadLines($"{Folder}/packages").Select(line => line.Split(' ')).ToDictionary(part => part[0], part => part[1]);
        var pending = Updates().Where(update => versions[update.Pending.Name] != update.Pending.Version).ToArray();
        if (pending.Length == Updates().Count())
        {
            return;
        }

        var root = directory.Host(host.Name);
        var installed = HostPackages.Proxmox(release).Where(package => versions.GetValueOrDefault(package.Name) == package.Version).ToList();
        installed.AddRange(HostPackages.Proxmox(release).Where(package => package.IsInstalled && !versions.ContainsKey(package.Name)));
        if (!pending.Any(update => update.Pending.Name == release.KernelSeries))
        {
            var kernel = HostPackages.NextKernel(release);
            installed.Add(HostPackages.Proxmox(release).Single(package => package.Kernel == kernel));
            new HostKernels(root).Add(kernel);
        }

        LabDirectory.Replace($"{root}/var/lib/dpkg/status", HostPackages.DpkgStatus(release, installed), LabDirectory.Readable);
        JsonNode[] rows =
        [
            .. pending.Select(update => HostPackages.Row(
                update.Pending.Name, update.Installed.Version, update.Pending.Version, "Proxmox", update.Pending.Title, "admin", "all")),
        ];
        LabDirectory.Replace($"{root}/var/lib/pve-manager/pkgupdates", PerlJson.Line(new JsonArray(rows)), LabDirectory.Readable);
    }

    private IEnumerable<(HostPackage Installed, HostPackage Pending)> Updates() =>
        from installed in HostPackages.Proxmox(release)
        join pending in HostPackages.Proxmox(release) on installed.Name equals pending.Name
        where installed.IsInstalled && !pending.IsInstalled
        select (installed, pending);
}
