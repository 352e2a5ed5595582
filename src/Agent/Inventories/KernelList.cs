using System.Text;
using NannyOrleans.Agent.Linux;

namespace NannyOrleans.Agent.Inventories;

/// <summary>A list of installed kernels that the agent keeps on disk.</summary>
internal sealed class KernelList(Host host, string file)
{
    /// <summary>The kernels that our own updates have added. Only those are ever removed without being asked for.</summary>
    public static KernelList OfAdded(Host host) => new(host, "/var/lib/nannyagent/added-kernels");

    /// <summary>The kernels that have failed their trial boot. <c>boot-once.sh</c> forgets them once a newer one has passed.</summary>
    public static KernelList OfFailed(Host host) => new(host, "/var/lib/nannyagent/failed-kernels");

    public string[] Read() => (new HostTexts(host).Read(file, []) ?? string.Empty).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    public void Add(IEnumerable<string> releases) => Write(Read().Union(releases));

    /// <summary>Replaces the list, and leaves out the kernels that are no longer installed.</summary>
    public void Write(IEnumerable<string> releases)
    {
        var present = releases.Where(release => File.Exists(host.At($"/boot/vmlinuz-{release}")));
        DurableFile.MakeDirectory(host.State);
        DurableFile.Write(host.At(file), Encoding.UTF8.GetBytes(string.Concat(present.Select(release => $"{release}\n"))));
    }
}
